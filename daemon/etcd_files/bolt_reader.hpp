#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::etcd_files {

/// Whether the file begins as a bbolt database does.
[[nodiscard]] bool is_bolt(storage::file& f);

/// Reads a bbolt database. It holds one path of the tree at a time and reads no page twice, whatever the file contains.
/// Blocking.
class bolt_reader {
 public:
  /// The views are valid during the call. Each bucket begins with a pair whose key is empty.
  struct pair {
    std::string_view bucket;
    std::string_view key;
    std::string_view value;
    std::uint64_t value_at = 0; ///< in the file
  };
  using visitor = std::function<storage::result<void>(const pair&)>;

  /// Checks the two meta pages and the file's length. The file must outlive the reader.
  [[nodiscard]] static storage::result<bolt_reader> open(storage::file& f);

  /// The size of the pages in use. The file may be longer.
  [[nodiscard]] std::uint64_t bytes() const { return pages_ * page_bytes_; }
  /// Grows with every commit.
  [[nodiscard]] std::uint64_t transaction() const { return transaction_; }
  /// Visits all pairs by bucket and key, until the first error. With `only`, it skips the other buckets.
  [[nodiscard]] storage::result<void> walk(const visitor& v, std::string_view only = {});

 private:
  struct tree {
    const visitor& visit;
    std::string last_key{};
  };
  explicit bolt_reader(storage::file& f)
      : file_(&f) {}
  [[nodiscard]] storage::result<void> take_meta(std::uint64_t at);
  [[nodiscard]] storage::result<void> walk_bucket(const pair& bucket, const visitor& v);
  [[nodiscard]] storage::result<void> walk_page(std::uint64_t id, unsigned depth, tree& t);
  [[nodiscard]] storage::result<void> walk_node(std::string_view node, std::uint64_t at, unsigned depth, tree& t);
  [[nodiscard]] storage::error damaged(std::uint64_t at, const std::string& what) const;

  storage::file* file_;
  std::uint64_t page_bytes_ = 0;
  std::uint64_t pages_ = 0;
  std::uint64_t root_ = 0;
  std::uint64_t transaction_ = 0;
  std::vector<bool> seen_; ///< by page
};

} // namespace quorumd::etcd_files
