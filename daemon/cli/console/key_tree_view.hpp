#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"

#include <boost/system/result.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// A key, or a folder: all keys with the same prefix up to the next slash.
struct tree_entry {
  std::string key;         ///< complete; a folder ends with its slash
  bool folder = false;     ///< other keys begin with this one
  std::uint64_t count = 1; ///< how many keys the folder has

  friend bool operator==(const tree_entry&, const tree_entry&) = default;
};

struct tree_page {
  std::vector<tree_entry> entries;
  std::uint64_t total = 0; ///< keys that begin with the prefix
  std::string next;        ///< the key where the next page begins; empty at the end
  bool stale = false;      ///< the answering member's own state, because there is no leader
};

/// Reads one page of the entries below a prefix, beginning at the key `from`, or at the start if that is empty. The
/// cluster counts the keys, so the size of a folder does not matter.
[[nodiscard]] coro::task<boost::system::result<tree_page, client::call_error>>
read_tree_page(command_context* s, std::string prefix, std::string from, bool stale);

/// Turns keys into the entries below a prefix, and says what to read next. Does no I/O.
class tree_walk {
 public:
  tree_walk(std::string prefix, std::string from, std::size_t entries_max);

  /// Where to read next, and how many keys.
  [[nodiscard]] const std::string& from() const { return from_; }
  [[nodiscard]] std::size_t limit() const { return limit_; }
  /// Takes keys in their order. `more` is whether others follow.
  void take(const std::vector<std::string_view>& keys, bool more);
  /// The page is full, or there are no more keys.
  [[nodiscard]] bool done() const { return ended_ || entries_.size() >= entries_max_; }
  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] std::vector<tree_entry>& entries() { return entries_; }

 private:
  const std::string prefix_;
  std::string from_;
  const std::size_t entries_max_;
  std::size_t limit_;
  std::vector<tree_entry> entries_;
  bool ended_ = false;
};

/// One part of a search through all keys.
struct search_page {
  /// Keys that contain the text, in upper or lower case. The first part also has keys that begin with it, so a key can
  /// appear twice.
  std::vector<std::string> keys;
  std::uint64_t searched = 0; ///< how many keys were compared
  std::string next;           ///< the key to continue from; empty at the end
};
[[nodiscard]] coro::task<boost::system::result<search_page, client::call_error>>
search_keys(command_context* s, std::string text, std::string from, bool stale);

} // namespace quorumd::cli
