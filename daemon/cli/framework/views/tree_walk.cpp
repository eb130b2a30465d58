#include "daemon/cli/framework/views/tree_walk.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::cli {

tree_walk::tree_walk(std::string prefix, std::string from, std::size_t entries_max)
    : prefix_(std::move(prefix))
    , from_(std::move(from))
    , entries_max_(entries_max)
    , limit_(entries_max) {
  if (from_.empty()) from_ = prefix_;
  if (from_.empty()) from_ += '\0'; // the lowest key
}

void tree_walk::take(const std::vector<std::string_view>& keys, bool more) {
  const std::size_t before = entries_.size();
  for (const std::string_view key : keys) {
    if (key < from_) continue; // in the last folder
    if (entries_.size() >= entries_max_) return;
    const std::size_t slash = key.find('/', prefix_.size());
    if (slash == std::string_view::npos) {
      entries_.push_back({.key = std::string(key)});
      from_ = std::string(key) + '\0';
      continue;
    }
    const std::string_view folder = key.substr(0, slash + 1);
    entries_.push_back({.key = std::string(folder), .folder = true});
    from_ = kv::prefix_end(folder);
  }
  if (!more || keys.empty()) ended_ = true;
  // If most of the keys were in one folder, the next one is probably large too: read less.
  const std::size_t brought = entries_.size() - before;
  limit_ = brought * 4 < keys.size() ? std::max<std::size_t>(limit_ / 8, 2) : std::min(limit_ * 4, entries_max_);
}

coro::task<client::call_result> read_keys(command_context* s, std::string from, std::string end, std::uint64_t limit,
                                          bool stale) {
  kv::range_request r{.key = from, .range_end = end, .limit = limit, .keys_only = true};
  r.skip_count = true;
  client::client_body body = client::range_read{.request = r, .serializable = stale};
  client::call_result answer = co_await s->call(std::move(body));
  if (answer.has_value() && body_of<kv::range_reply>(answer) == nullptr) co_return unexpected_answer(s->client);
  co_return answer;
}

coro::task<std::optional<client::call_error>> advance_walk(command_context* s, tree_walk* walk, bool stale) {
  const client::call_result answer =
      co_await read_keys(s, walk->from(), kv::prefix_end(walk->prefix()), walk->limit(), stale);
  if (answer.has_error()) co_return answer.error();
  const kv::range_reply& found = *body_of<kv::range_reply>(answer);
  std::vector<std::string_view> keys;
  for (const auto& v : found.kvs) keys.push_back(v.key);
  walk->take(keys, found.more);
  co_return std::nullopt;
}

} // namespace quorumd::cli
