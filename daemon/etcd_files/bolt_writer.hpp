#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::etcd_files {

/// Makes a bbolt database from sorted pairs, from the leaves up. It holds about two pages for each level of the tree.
/// No I/O: the file is the result of finish(), followed by everything that take() returns.
class bolt_writer {
 public:
  /// Buckets must come in the order of their names, and their keys in order too.
  void begin_bucket(std::string name);
  void add(std::string key, std::string value);
  /// Completes the last pages, and returns the first ones.
  [[nodiscard]] std::string finish();

  /// The complete pages since the last call.
  [[nodiscard]] std::string take() { return std::exchange(pages_, {}); }
  [[nodiscard]] std::size_t waiting_bytes() const { return pages_.size(); }
  /// The size of the file so far.
  [[nodiscard]] std::uint64_t bytes() const { return next_page_ * page_bytes; }

 private:
  static constexpr std::size_t page_bytes = 4096;
  struct item {
    std::string key;
    std::string value{};
    std::uint64_t child = 0; ///< in a branch
    bool is_bucket = false;
    [[nodiscard]] std::size_t bytes() const;
  };
  struct level {
    std::deque<item> items;
    std::size_t bytes = 0;
  };
  void push(std::size_t height, item i);
  [[nodiscard]] item write_node(std::size_t height, std::size_t count);
  [[nodiscard]] std::uint64_t end_tree();
  void end_bucket();

  std::deque<level> levels_{1}; ///< leaves first
  std::vector<item> buckets_;
  std::string pages_;
  std::uint64_t next_page_ = 3; ///< after the meta pages and the empty list of free pages
};

} // namespace quorumd::etcd_files
