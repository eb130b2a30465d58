#include "daemon/client/large_answer.hpp"

#include "daemon/client/context.hpp"
#include "daemon/kv/split_answer.hpp"

#include <chrono>
#include <format>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::client {
namespace {

/// How long the member keeps the history after each request.
constexpr std::chrono::seconds history_kept_for{30};

/// A key that the command's caller may read. Empty: it reads none.
std::string_view key_read_by(const kv::txn& t) {
  for (const auto* list : {&t.success, &t.failure})
    for (const kv::operation& o : *list) {
      if (const auto* r = std::get_if<kv::range_request>(&o.what)) return r->key;
      if (const auto* p = std::get_if<kv::put>(&o.what); p != nullptr && p->prev_kv) return p->key;
      if (const auto* d = std::get_if<kv::delete_range>(&o.what); d != nullptr && d->prev_kv) return d->key;
      const auto* nested = std::get_if<kv::txn>(&o.what);
      if (const std::string_view key = nested != nullptr ? key_read_by(*nested) : ""; !key.empty()) return key;
    }
  return {};
}

coro::task<call_result> pin_revision(client* c, std::string_view key, revision at, coro::time_point deadline) {
  return c->call(range_read{.request = {.key = key, .revision = at, .count_only = true, .next_changes = 0},
                            .keep = history_kept_for},
                 deadline);
}

/// Reads all pages of a range. Their bytes are added to `pages`.
coro::task<boost::system::result<kv::range_reply, call_error>>
read_all_pages(coro::loop* l, client* c, kv::range_request r, std::vector<chunk_ref>* pages, coro::duration timeout) {
  const kv::range_request asked = r;
  kv::range_reply all;
  do {
    const bool is_first = all.kvs.empty();
    client_body body = range_read{.request = r, .keep = history_kept_for, .after = is_first ? "" : all.kvs.back().key};
    call_result answer = co_await c->call(std::move(body), l->now() + timeout);
    if (!answer) co_return answer.error();
    const auto* const page = std::get_if<kv::range_reply>(&answer->reply.body);
    if (page == nullptr || (page->more && page->kvs.empty())) co_return unexpected_answer(*c);
    all.kvs.insert(all.kvs.end(), page->kvs.begin(), page->kvs.end());
    all.more = page->more;
    if (is_first || asked.skip_count) all.count += page->count;
    pages->push_back(std::move(answer->bytes));
    r.skip_count = true;
    if (asked.limit != 0) r.limit = asked.limit - all.kvs.size();
  } while (all.more && asked.page_bytes_max == 0 && (asked.limit == 0 || all.kvs.size() < asked.limit));
  co_return all;
}

} // namespace

coro::task<bool> prepare_large_answer(client* c, const kv::command* refused, const call_result* failure,
                                      coro::time_point deadline) {
  if (failure->has_value() || failure->error().code() != request_errc::store) co_return false;
  if (!kv::has_read_too_much(failure->error().store()) || !kv::may_read_too_much(*refused)) co_return false;
  const auto* const t = std::get_if<kv::txn>(refused);
  const std::string_view key = t != nullptr ? key_read_by(*t) : std::get<kv::delete_range>(*refused).key;
  const call_result pinned = co_await pin_revision(c, key, {}, deadline);
  if (!pinned) co_return false;
  if (const revision oldest = kv::oldest_read(*refused)) {
    const call_result ignored = co_await pin_revision(c, key, oldest, deadline); // that range may not run
  }
  co_return true;
}

coro::task<call_result> read_large_answer(coro::loop* l, client* c, const kv::command* whole, client_answer outcome,
                                          coro::duration timeout) {
  auto* const done = std::get_if<kv::reply>(&outcome.reply.body);
  const auto reads = done != nullptr ? kv::reads_for_answer(*whole, *done) : std::nullopt;
  if (!reads) co_return unexpected_answer(*c);
  const auto* const t = std::get_if<kv::txn>(whole);
  kv::txn_reply read;
  for (const kv::operation& o : reads->success) {
    auto range = co_await read_all_pages(l, c, std::get<kv::range_request>(o.what), &outcome.pages, timeout);
    if (!range && t != nullptr && kv::only_reads(*t)) co_return range.error();
    if (!range)
      co_return call_error(request_errc::store, "",
                           std::format("the command took effect at revision {}, but its answer could not be read: {}",
                                       done->revision.value(), range.error().message()),
                           kv::error(kv::errc::answer_not_kept, done->revision));
    read.responses.push_back({std::move(*range)});
  }
  *done = kv::join_answer(*whole, std::move(*done), read); // whole reads leave no view of `read`
  co_return outcome;
}

} // namespace quorumd::client
