#include "daemon/api/session/reply_outbox.hpp"

#include "daemon/marks/copy_report.hpp"
#include "daemon/node/keyspace/keyspace.hpp"

#include <utility>

namespace quorumd::api {
namespace {

void move_replies(wire::byte_buffer& from, wire::byte_buffer& to) {
  if (to.empty())
    to.swap(from);
  else
    to.append(from.bytes());
  from.clear();
}

} // namespace

/// The group keeps the revision of a list for its later pages. A client that has left asks for none.
template <class Reply>
void reply_outbox::encode_or_drop(const node::reply_to& to, const Reply& r) {
  if (gone_) return session_.node.the_keyspace().answer_ended(node::answer_id::of(to));
  // As text, because the error names the home.
  if (!r && r.error().code() >= kv::errc::is_copy) [[unlikely]]
    return encoder_->encode(staged_, to, node::request_errc::refused,
                            link::explain(r.error(), session_.node.the_keyspace().store()), {});
  encoder_->encode(staged_, to, r);
}

void reply_outbox::wrote(const node::reply_to& to, const kv::result<kv::reply>& r) {
  if (r) log_.wrote(to, *r);
  if (const std::size_t more = node::unreserved_bytes(to, r); more != 0) {
    if (session_.shared.is_overdrawn()) {
      session_.node.the_keyspace().answer_ended(node::answer_id::of(to));
      return failed(to, node::request_errc::unknown, wire::reply_dropped);
    }
    backpressure_.expect(more);
  }
  const std::size_t before = staged_.size();
  encode_or_drop(to, r);
  answer_made(to, before, !r);
}

void reply_outbox::ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  const std::size_t before = staged_.size();
  encode_or_drop(to, r);
  answer_made(to, before, !r);
}

void reply_outbox::failed(const node::reply_to& to, node::request_errc why, std::string_view detail) {
  const std::string_view text = detail.empty() ? node::describe(why) : detail;
  if (client::is_dropped_reply(why, detail)) ++staged_batch_.dropped; // here or by the leader
  const bool elsewhere = why == node::request_errc::not_leader;
  const std::string_view leader =
      elsewhere ? session_.node.the_keyspace().cluster().leader_address() : std::string_view();
  const std::size_t before = staged_.size();
  if (!gone_) encoder_->encode(staged_, to, why, text, leader);
  answer_made(to, before, true);
}

/// Called exactly once for each request, even if its client has left.
void reply_outbox::answer_made(const node::reply_to& to, std::size_t staged_before, bool failed) {
  if (to.slot == long_call_slot) {
    ++staged_batch_.long_calls;
    return;
  }
  log_.answered(to, staged_.size() - staged_before, failed);
  backpressure_.remove_estimate(to.reserved);
  ++staged_batch_.requests;
  staged_batch_.request_bytes += to.held_bytes;
  if (to.held_bytes == 0) ++staged_batch_.renewals;
}

bool reply_outbox::has_room(const node::reply_to& to) const {
  if (to.continues) return session_.shared.reply_bytes.available() != 0; // page_sender bounds this client's pages
  return backpressure_.admits(staged_.size());
}

bool reply_outbox::has_spare_room(const node::reply_to& to, std::size_t bytes) const {
  if (to.continues) return false;
  if (bytes <= node::small_reply_bytes) return backpressure_.admits_small(staged_.size(), bytes);
  return backpressure_.admits(staged_.size(), reply_backpressure::kind::pageable);
}

void reply_outbox::flush() {
  session_.node.the_keyspace().assert_here();
  reservation memory = backpressure_.end_turn(staged_.size());
  const coro::time_point now = session_.loop.now();
  const trace_list traces = log_.flush(now);
  {
    const std::lock_guard lock(mutex_);
    flushed_batch_.requests += std::exchange(staged_batch_.requests, 0);
    flushed_batch_.request_bytes += std::exchange(staged_batch_.request_bytes, 0);
    flushed_batch_.renewals += std::exchange(staged_batch_.renewals, 0);
    flushed_batch_.long_calls += std::exchange(staged_batch_.long_calls, 0);
    flushed_batch_.dropped += std::exchange(staged_batch_.dropped, 0);
    flushed_batch_.memory.absorb(std::move(memory));
    flushed_batch_.traces.prepend(traces);
    move_replies(staged_, flushed_);
    if (std::exchange(notified_, true)) return;
    flushed_batch_.made_at = now;
  }
  if (session_.loop.here())
    session_.connection.replies_arrived();
  else
    session_.loop.post([this] { session_.connection.replies_arrived(); });
}

reply_batch reply_outbox::take(wire::byte_buffer& out) {
  const std::lock_guard lock(mutex_);
  QUORUMD_INVARIANT(notified_, "a connection takes replies only after the outbox has told it");
  QUORUMD_INVARIANT(flushed_batch_.memory.amount() == flushed_.size(), "a batch has a reservation for all its bytes");
  move_replies(flushed_, out);
  notified_ = false;
  return std::exchange(flushed_batch_, {.memory = reservation(session_.budget.reply_bytes)});
}

} // namespace quorumd::api
