#include "daemon/cli/console/key_tree_view.hpp"

#include "coro/task_group.hpp"
#include "daemon/cli/framework/access/command_context.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::size_t page_entries = 100;
/// Each folder takes a read of its own. A page ends early if the cluster is far away.
constexpr std::chrono::milliseconds page_time{1500};
/// How many keys one request of a search compares.
constexpr std::uint64_t search_keys_max = 20'000;
constexpr std::size_t search_found_max = 200;
constexpr std::uint64_t search_begins_max = 100;

const std::string zero_byte(1, '\0'); // as a key the lowest one, as a range_end the end of all keys

std::string end_of(std::string_view prefix) {
  return prefix.empty() ? zero_byte : kv::prefix_end(prefix);
}

bool contains(std::string_view key, std::string_view text) {
  return std::search(key.begin(), key.end(), text.begin(), text.end(),
                     [](char a, char b) { return absl::ascii_tolower(a) == absl::ascii_tolower(b); }) != key.end();
}

/// Reads keys without their values. keys_in() has them if there is no error.
coro::task<client::call_result> read_keys(command_context* s, std::string from, std::string end, std::uint64_t limit,
                                          bool stale) {
  kv::range_request r{.key = from, .range_end = end, .limit = limit, .keys_only = true};
  r.skip_count = true;
  client::client_body body = client::range_read{.request = r, .serializable = stale};
  client::call_result answer = co_await s->call(std::move(body));
  if (answer.has_value() && body_of<kv::range_reply>(answer) == nullptr) co_return unexpected_answer(*s);
  co_return answer;
}
const kv::range_reply& keys_in(const client::call_result& answer) {
  return *body_of<kv::range_reply>(answer);
}

/// Sets the count of an entry, or `failed`.
coro::task<void> count_entry(command_context* s, tree_entry* e, bool stale, std::optional<client::call_error>* failed) {
  const std::string begin = e->key.empty() ? zero_byte : e->key;
  const std::string end = end_of(e->key);
  client::client_body body =
      client::range_read{.request = {.key = begin, .range_end = end, .count_only = true}, .serializable = stale};
  const client::call_result answer = co_await s->call(std::move(body));
  if (answer.has_error())
    *failed = answer.error();
  else if (const auto* found = body_of<kv::range_reply>(answer))
    e->count = found->count;
}

} // namespace

tree_walk::tree_walk(std::string prefix, std::string from, std::size_t entries_max)
    : prefix_(std::move(prefix))
    , from_(from.empty() ? prefix_ : std::move(from))
    , entries_max_(entries_max)
    , limit_(entries_max) {
  if (from_.empty()) from_ = zero_byte;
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

coro::task<boost::system::result<tree_page, client::call_error>> read_tree_page(command_context* s, std::string prefix,
                                                                                std::string from, bool stale) {
  const std::string end = end_of(prefix);
  const coro::time_point enough = s->loop.now() + page_time;
  tree_walk walk(prefix, std::move(from), page_entries);
  while (!walk.done() && s->loop.now() < enough) {
    const client::call_result answer = co_await read_keys(s, walk.from(), end, walk.limit(), stale);
    if (answer.has_error()) co_return answer.error();
    const kv::range_reply& found = keys_in(answer);
    std::vector<std::string_view> keys;
    for (const auto& v : found.kvs) keys.push_back(v.key);
    walk.take(keys, found.more);
  }
  tree_page page{.entries = std::move(walk.entries()), .next = {}, .stale = stale};
  if (!walk.ended()) page.next = walk.from();
  tree_entry all{.key = prefix, .folder = true, .count = 0};
  std::optional<client::call_error> failed;
  coro::task_group counting(s->loop);
  counting.spawn(count_entry(s, &all, stale, &failed));
  for (tree_entry& e : page.entries)
    if (e.folder) counting.spawn(count_entry(s, &e, stale, &failed));
  co_await counting.join();
  if (failed) co_return *failed;
  page.total = all.count;
  std::erase_if(page.entries,
                [](const tree_entry& e) { return e.count == 0; }); // folders whose keys were deleted meanwhile
  co_return std::move(page);
}

coro::task<boost::system::result<search_page, client::call_error>> search_keys(command_context* s, std::string text,
                                                                               std::string from, bool stale) {
  search_page page;
  if (from.empty()) { // keys that begin with the text need no search
    const client::call_result answer = co_await read_keys(s, text, end_of(text), search_begins_max, stale);
    if (answer.has_error()) co_return answer.error();
    for (const auto& v : keys_in(answer).kvs) page.keys.emplace_back(v.key);
    from = zero_byte;
  }
  while (page.searched < search_keys_max) {
    const client::call_result answer = co_await read_keys(s, from, zero_byte, search_keys_max, stale);
    if (answer.has_error()) co_return answer.error();
    const kv::range_reply& found = keys_in(answer);
    for (const auto& v : found.kvs) {
      ++page.searched;
      from = std::string(v.key) + '\0';
      if (contains(v.key, text)) page.keys.emplace_back(v.key);
      if (page.keys.size() >= search_found_max) {
        page.next = from;
        co_return std::move(page);
      }
    }
    if (!found.more || found.kvs.empty()) co_return std::move(page);
  }
  page.next = from;
  co_return std::move(page);
}

} // namespace quorumd::cli
