#include "daemon/node/keyspace/reads/read_path.hpp"

#include "daemon/kv/reading.hpp"
#include "daemon/kv/split_answer.hpp"
#include "daemon/kv/standby_writer.hpp"
#include "daemon/node/keyspace/reads/later_pages.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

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

void hide_savings(kv::range_reply& found) {
  auto rows = std::make_shared<std::vector<kv::folder_usage>>(*found.usage);
  for (kv::folder_usage& row : *rows) row.saved_bytes = 0;
  found.usage = std::move(rows);
}

/// A standby cannot tell whether its source has later revisions.
bool standby_refuses(const kv::standby_state& s, const read_request& r) {
  if (!s.is_active() || !r.needs_data || r.under_way) return false;
  // Health checks and backups ask so for a barrier. The answer has no key and no count.
  if (r.transaction.empty() && r.range.range_end.empty() && r.range.count_only && r.range.skip_count) return false;
  const bool describes = r.range.kind == kv::range_kind::usage || r.range.kind == kv::range_kind::versions;
  return s.is_copying() || !(r.may_be_stale || r.range.revision || describes);
}

const char* standby_text(const kv::standby_state& s) {
  return s.is_copying() ? "this keyspace is a standby that is still copying its source. See 'quorumd standby status'"
                        : "this keyspace is a standby, which may lag behind its source. Use the source, or ask for a "
                          "serializable read (--stale)";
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

read_path::read_path(const keyspace_context& c, const cluster_view& cluster, account_service& accounts,
                     lease_service& leases, log_index recovered, std::size_t slice_cost,
                     const revision_pin_options& pins)
    : context_(c)
    , cluster_(cluster)
    , accounts_(accounts)
    , leases_(leases)
    , recovered_(recovered)
    , slice_cost_(slice_cost)
    , queue_(c.sinks)
    , pins_(pins)
    , ready_(c.sinks) {}

void read_path::add(read_request r, coro::boot_point now) {
  r.may_be_stale = r.stale || r.outcome;
  if (r.outcome) r.stale = r.outcome->revision <= context_.state.store().current(); // a follower may lag
  if (r.stale && context_.state.applied() < recovered_)
    queue_.wait_for(recovered_, std::move(r));
  else if (r.stale || (r.max_age.count() > 0 && queue_.has_all_since(now - r.max_age)))
    take(std::move(r));
  else
    queue_.add(std::move(r));
}

void read_path::applied(log_index index) {
  queue_.applied(index);
  take_released();
}

void read_path::confirmed(std::uint64_t number, std::optional<log_index> index) {
  if (index && *index > context_.state.applied() && leases_.keeper().has_holds())
    queue_.release_early(number, [this](const read_request& r) { return leases_.needs_no_entries(r); });
  queue_.answered(number, index, context_.state.applied());
  take_released();
}

void read_path::take_released() {
  for (read_request& r : queue_.released()) take(std::move(r));
  queue_.released().clear();
}

/// The state has reached the read's index.
void read_path::take(read_request r) {
  // A healthy member can also serve from its own state. So a health check waits while such a read would.
  if (!r.needs_data && !r.stale && accounts_.lags_for({}))
    return queue_.wait_for(context_.state.applied().next(), std::move(r));
  r.to.enter(request_stage::read, context_.stages.turn());
  if (!r.stale || !accounts_.lags_for(r)) return ready_.add(std::move(r));
  r.stale = false;
  queue_.add(std::move(r));
  context_.wake.set();
}

void read_path::serve(coro::duration at_most) {
  if (!ready_.has_work()) return;
  const coro::time_point until = context_.loop.now() + at_most;
  while (read_request* const r = ready_.next()) {
    const read_server::slice s = serve(*r);
    ready_.served(*r, s);
    if (!s.waits && context_.loop.now() >= until) break;
  }
  if (ready_.has_work()) context_.wake.set();
}

read_server::slice read_path::serve(read_request& r) {
  // Only a liveness probe is answered without the keys. begin_anew() lets the others continue.
  if (context_.state.is_loading() && (r.needs_data || !r.stale)) return waits_for_room;
  if ((r.question || r.about_auth) && must_wait(r, kv::reply_bytes_max)) return waits_for_room;
  if (r.question) {
    if (const auto denied = accounts_.objection_to_question(r)) return refuse(r, *denied);
    leases_.answer(r);
    return {};
  }
  if (r.about_auth) {
    accounts_.answer(r);
    return {};
  }
  kv::store& store = context_.state.store();
  if (r.about_standby) {
    const kv::command question = kv::standby_question();
    if (const auto denied = accounts_.objection_to(r, &question)) return refuse(r, *denied);
    context_.sinks.wrote(r.to, kv::describe_standby(store));
    context_.stages.read_served(r);
    return {};
  }
  if (standby_refuses(store.standby(), r)) {
    context_.sinks.failed(r.to, request_errc::refused, standby_text(store.standby()));
    return {};
  }
  if (!r.under_way && r.transaction.empty() && r.range.range_end.empty()) { // one key
    context_.loop.worked(1);
    if (const auto denied = accounts_.objection_to(r, nullptr)) return refuse(r, *denied);
    const auto found = store.range(r.range);
    const std::size_t bytes = found_bytes(found);
    if (must_wait(r, bytes)) return waits_for_room;
    if (!gets_cursor(r, bytes)) return answer(r, found);
  }
  // Without room for a large reply, a read has one slice to show that its reply is small.
  const bool on_trial = !r.under_way && must_wait(r, kv::reply_bytes_max);
  if (!r.under_way) {
    r.under_way = std::make_unique<read_under_way>(store, r);
    if (const auto denied = accounts_.objection_to(r, r.under_way->transaction())) {
      r.under_way.reset();
      return refuse(r, *denied);
    }
    pins_.keep(store, r, store.current(), context_.loop.now());
  }
  kv::reading& reading = r.under_way->reading();
  const std::size_t before = reading.visits();
  const bool done = reading.proceed(slice_cost_);
  const std::size_t visits = reading.visits() - before + 1;
  context_.loop.worked(visits);
  if (on_trial && (!done || r.range.kind != kv::range_kind::keys || must_wait(r, reading.reply_bytes()))) {
    r.under_way.reset();
    return waits_for_room;
  }
  read_server::slice s{.bytes = visits * visit_cost, .done = done};
  if (!done) return s;
  if (r.transaction.empty()) {
    auto found = reading.take_range();
    if (found && found->usage && !accounts_.may_see_savings(r)) hide_savings(*found);
    if (gets_cursor(r, found_bytes(found))) leave_to_pages(*found, r.range, r.paging);
    pins_.keep_rest(store, r, found, context_.loop.now());
    s.bytes += answer(r, found).bytes;
  } else {
    auto found = reading.take_txn();
    if (found && gets_cursor(r, reading.reply_bytes()))
      leave_to_pages(std::get<kv::txn_reply>(found->body), std::get<kv::txn>(*r.under_way->transaction()), r.paging);
    if (r.outcome) answer_ended(answer_id::of(r.to)); // the pins of its pages replace that of keep_history()
    pins_.keep_rest(store, r, found, context_.loop.now());
    if (r.outcome && found)
      context_.sinks.wrote(r.to,
                           kv::join_answer(r.under_way->answered(), *r.outcome, std::get<kv::txn_reply>(found->body)));
    else
      context_.sinks.wrote(r.to, found);
    context_.stages.read_served(r);
    s.bytes += reading.reply_bytes();
  }
  r.under_way.reset();
  return s;
}

read_server::slice read_path::refuse(const read_request& r, const kv::error& why) {
  if (r.transaction.empty())
    context_.sinks.ranged(r.to, why);
  else
    context_.sinks.wrote(r.to, why);
  return {};
}

read_server::slice read_path::answer(const read_request& r, const kv::result<kv::range_reply>& found) {
  if (!found && r.to.continues && found.error().code() == kv::errc::compacted && r.range.revision <= replaced_at_) {
    // The client asked for nothing that was compacted, so it may simply ask again.
    context_.sinks.failed(r.to, request_errc::timeout, "this member installed a snapshot during the answer: ask again");
    return {};
  }
  // Again, for the client's next read of that revision.
  if (found) pins_.keep(context_.state.store(), r, found->revision, context_.loop.now());
  context_.sinks.ranged(r.to, found);
  context_.stages.read_served(r);
  read_server::slice s;
  if (found)
    for (const kv::key_value_view& k : found->kvs) s.bytes += k.key.size() + k.value.size();
  return s;
}

void read_path::keep_history(const answer_id& a, revision oldest) {
  if (context_.state.is_loading()) return; // the store is about to be replaced
  kv::store& s = context_.state.store();
  const revision from = oldest ? std::clamp(oldest, s.compacted(), s.current()) : s.current();
  pins_.keep(s, from, context_.loop.now(), coro::duration::max(), a);
}

void read_path::begin_anew() {
  replaced_at_ = context_.state.store().current();
  ready_.begin_anew();
  pins_.clear(context_.state.store());
}

void read_path::expire(coro::time_point now) {
  const char* const why =
      context_.state.is_loading() ? "this member loads a snapshot: wait, or ask another member" : "";
  queue_.expire(now, why, cluster_.reads_await_commit());
  ready_.expire(now, why);
}

void read_path::refuse(request_errc why, std::string_view /*detail*/) {
  queue_.clear(why);
  ready_.clear(why);
}

} // namespace quorumd::node
