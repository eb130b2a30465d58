#include "daemon/node/keyspace/reads/read_path.hpp"

#include "consensus/types/planted.hpp"
#include "daemon/node/keyspace/reads/later_pages.hpp"

#include <memory>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {
constexpr std::size_t visit_cost = 32; // a visited record costs as much as so many bytes of a reply
constexpr read_server::slice waits_for_room{.done = false, .waits = true};

std::size_t found_bytes(const kv::result<kv::range_reply>& found) {
  std::size_t sum = 0;
  if (found)
    for (const kv::key_value_view& v : found->kvs) sum += kv::item_bytes(v);
  return sum;
}

/// Whether a reply of that size must wait. A reply that can continue in pages never does.
bool must_wait(const read_request& r, std::size_t bytes) {
  return r.answers && !r.range.count_only && r.paging.measure == nullptr && !has_room_for(r.to, bytes);
}

/// Whether the client gets only a cursor in place of a reply of that size.
bool gets_cursor(const read_request& r, std::size_t bytes) {
  if (r.paging.measure == nullptr || bytes <= small_reply_bytes) return false;
  const bool asked_for_less = r.paging.room < kv::reply_bytes_max && bytes > r.paging.room; // the first key is larger
  return asked_for_less || (r.to.sink != nullptr && !r.to.sink->has_spare_room(r.to, bytes));
}

} // namespace

read_path::read_path(const seams& s, log_index recovered, std::size_t slice_cost, const revision_pin_options& pins)
    : seams_(s)
    , recovered_(recovered)
    , slice_cost_(slice_cost)
    , queue_([this](const read_request& r, request_errc why) { seams_.sinks.failed(r.to, why); },
             [this](read_request r) { take(std::move(r)); })
    , pins_(pins)
    , ready_([this](read_request& r) { return serve(r); },
             [this](const read_request& r, request_errc why) { seams_.sinks.failed(r.to, why); }) {}

void read_path::add(read_request r, coro::boot_point now) {
  if (r.stale && seams_.state.applied() < recovered_ && !planted(bug::stale_after_start))
    queue_.wait_for(recovered_, std::move(r));
  else if (r.stale || (r.max_age.count() > 0 && queue_.has_all_since(now - r.max_age)))
    take(std::move(r));
  else
    queue_.add(std::move(r));
}

/// The state has reached the read's index.
void read_path::take(read_request r) {
  // A healthy member can also serve from its own state. So a health check waits while such a read would.
  if (!r.needs_data && !r.stale && seams_.accounts.lags_for({}))
    return queue_.wait_for(seams_.state.applied().next(), std::move(r));
  if (!r.stale || !seams_.accounts.lags_for(r) || planted(bug::stale_after_start)) return ready_.add(std::move(r));
  r.stale = false;
  queue_.add(std::move(r));
  seams_.wake.set();
}

void read_path::serve(coro::duration at_most) {
  const coro::time_point until = seams_.loop.now() + at_most;
  ready_.serve([&] { return seams_.loop.now() < until; });
  if (ready_.has_work()) seams_.wake.set();
}

read_server::slice read_path::serve(read_request& r) {
  if ((r.question || r.about_auth) && must_wait(r, kv::reply_bytes_max)) return waits_for_room;
  if (r.question) {
    if (const auto denied = seams_.accounts.objection_to_question(r)) return refuse(r, *denied);
    seams_.leases.answer(r);
    return {};
  }
  if (r.about_auth) {
    seams_.accounts.answer(r);
    return {};
  }
  kv::store& store = seams_.state.store();
  if (!r.under_way && r.transaction.empty() && r.range.range_end.empty()) { // one key
    seams_.loop.worked(1);
    if (const auto denied = seams_.accounts.objection_to(r, nullptr)) return refuse(r, *denied);
    const auto found = store.range(r.range);
    const std::size_t bytes = found_bytes(found);
    if (must_wait(r, bytes)) return waits_for_room;
    if (!gets_cursor(r, bytes)) return answer(r, found);
  }
  // Without room for a large reply, a read has one slice to show that its reply is small.
  const bool on_trial = !r.under_way && must_wait(r, kv::reply_bytes_max);
  if (!r.under_way) {
    r.under_way = std::make_unique<read_under_way>(store, r);
    if (const auto denied = seams_.accounts.objection_to(r, r.under_way->transaction())) {
      r.under_way.reset();
      return refuse(r, *denied);
    }
    pins_.keep(store, r, store.current(), seams_.loop.now());
  }
  kv::reading& reading = r.under_way->reading();
  const std::size_t before = reading.visits();
  const bool done = reading.proceed(slice_cost_);
  const std::size_t visits = reading.visits() - before + 1;
  seams_.loop.worked(visits);
  if (on_trial && (!done || r.range.kind != kv::range_kind::keys || must_wait(r, reading.reply_bytes()))) {
    r.under_way.reset();
    return waits_for_room;
  }
  read_server::slice s{.bytes = visits * visit_cost, .done = done};
  if (!done) return s;
  if (r.transaction.empty()) {
    auto found = reading.take_range();
    if (gets_cursor(r, found_bytes(found))) leave_to_pages(*found, r.range, r.paging);
    pins_.keep_rest(store, r, found, seams_.loop.now());
    s.bytes += answer(r, found).bytes;
  } else {
    auto found = reading.take_txn();
    if (found && gets_cursor(r, reading.reply_bytes()))
      leave_to_pages(std::get<kv::txn_reply>(found->body), std::get<kv::txn>(*r.under_way->transaction()), r.paging);
    pins_.keep_rest(store, r, found, seams_.loop.now());
    seams_.sinks.wrote(r.to, found);
    seams_.stages.read_served(r);
    s.bytes += reading.reply_bytes();
  }
  r.under_way.reset();
  return s;
}

read_server::slice read_path::refuse(const read_request& r, const kv::error& why) {
  if (r.transaction.empty())
    seams_.sinks.ranged(r.to, why);
  else
    seams_.sinks.wrote(r.to, why);
  return {};
}

read_server::slice read_path::answer(const read_request& r, const kv::result<kv::range_reply>& found) {
  if (!found && r.to.continues && found.error().code() == kv::errc::compacted && r.range.revision <= replaced_at_) {
    // The client asked for nothing that was compacted, so it may simply ask again.
    seams_.sinks.failed(r.to, request_errc::timeout, "this member installed a snapshot during the answer: ask again");
    return {};
  }
  // Again, for the client's next read of that revision.
  if (found) pins_.keep(seams_.state.store(), r, found->revision, seams_.loop.now());
  seams_.sinks.ranged(r.to, found);
  seams_.stages.read_served(r);
  read_server::slice s;
  if (found)
    for (const kv::key_value_view& k : found->kvs) s.bytes += k.key.size() + k.value.size();
  return s;
}

void read_path::begin_anew() {
  replaced_at_ = seams_.state.store().current();
  ready_.begin_anew();
  pins_.clear(seams_.state.store());
}

void read_path::expire(coro::time_point now) {
  queue_.expire(now);
  ready_.expire(now);
}

void read_path::refuse(request_errc why, std::string_view /*detail*/) {
  queue_.clear(why);
  ready_.clear(why);
}

} // namespace quorumd::node
