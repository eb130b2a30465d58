#pragma once

#include "coro/task.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/views/tree_walk.hpp"

#include <boost/system/result.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::cli {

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
