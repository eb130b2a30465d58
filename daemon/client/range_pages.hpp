#pragma once

#include "coro/task.hpp"
#include "daemon/client/context.hpp"
#include "daemon/kv/command.hpp"

#include <cstdint>
#include <string>

namespace quorumd::client {

/// As in kv::range_request.
struct key_range {
  std::string key;
  std::string range_end; ///< empty: a single key

  [[nodiscard]] bool single() const { return range_end.empty(); }
};

/// Reads a range page by page, all at one revision: the given one, or the first page's.
class range_pages {
 public:
  struct what {
    std::string key;
    std::string range_end;
    quorumd::revision revision;
    std::uint64_t limit = 0;
    bool keys_only = false;
    bool serializable = false;
    std::chrono::milliseconds max_age{0}; ///< see range_read
    bool count = false;                   ///< count the whole range with the first page
    bool keep = false;                    ///< keep the revision readable from the first page on
  };

  range_pages(context& s, what w)
      : cluster_(s)
      , what_(std::move(w)) {}

  [[nodiscard]] bool done() const { return done_; }
  /// The revision that is read. Known after the first page.
  [[nodiscard]] quorumd::revision revision() const { return what_.revision; }
  /// The number of keys in the whole range, regardless of the limit. Known after the first page if `count` is set.
  [[nodiscard]] std::uint64_t count() const { return count_; }
  /// Reads the next page. The answer is a kv::range_reply.
  [[nodiscard]] coro::task<call_result> next();

 private:
  coro::task<call_result> ask(client_body body, coro::time_point deadline);

  context& cluster_;
  what what_;
  std::uint64_t count_ = 0;
  bool begun_ = false; ///< the first page has arrived
  bool done_ = false;
};

/// Sets the range of all keys with the prefix.
void set_prefix(std::string& key, std::string& range_end, std::string_view prefix);

} // namespace quorumd::client
