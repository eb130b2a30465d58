#include "daemon/api/etcd/calls/call_intake.hpp"

#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/services/services.hpp"

#include <format>
#include <string_view>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// Renewals get this many more in each turn, because a late one can cost a lease.
constexpr std::size_t extra_renewals = 256;
/// About the memory of a renewal in flight.
constexpr std::size_t bytes_of_renewal = 256;

grpc_status compressed_message() {
  return {grpc_code::internal, "grpc: compressed flag set with identity or empty encoding"};
}

} // namespace

void call_intake::data(call& c, std::span<const std::byte> bytes) {
  service_.rights().meet(c.head.by);
  const bool is_stream = is_client_streaming(c.head.what);
  // The call may have been answered before its request was complete.
  if (c.ended() || (c.stage != call_stage::opened && !is_stream)) return;
  if (const auto refused = calls_.append(c, bytes)) return output_.finish(c.id, *refused);
  service_.metrics().calls.received_bytes += bytes.size();
  if (!is_stream) return;
  c.since = service_.read_at();
  take_stream(c);
}

void call_intake::whole(call& c) {
  c.whole = true;
  if (is_client_streaming(c.head.what)) return take_stream(c);
  if (c.stage != call_stage::opened) return;
  if (has_waiting() || !may_take(c)) return wait(c);
  take_unary(c);
}

void call_intake::end_trial(call& c, bool is_too_large) {
  c.stage = call_stage::running;
  const bool writes = c.head.what == method::txn || c.head.what == method::delete_range;
  const call_request r(context_, c, std::string_view(c.body).substr(prefix_bytes));
  if (is_too_large) (writes ? serve_large_write : serve_lease_pages)(r);
  calls_.drop_body(c);
}

std::vector<std::int32_t> call_intake::late(coro::time_point now, coro::duration timeout) const {
  std::vector<std::int32_t> all;
  for (const auto& [id, c] : calls_) {
    const bool incomplete = !c.whole && (c.stage == call_stage::opened || !c.body.empty());
    const bool is_text_late = c.json && c.json->is_within_object() && now - c.json->last_text_at() >= timeout;
    if (is_text_late || (incomplete && !c.queued && now - c.since >= timeout)) all.push_back(id);
  }
  return all;
}

bool call_intake::may_take(const call& c) const {
  const admission_control& admission = service_.admission();
  if (admission.awaits_authorization()) return false;
  if (!renews(c.head.what)) return admission.has_bytes() && admission.has_slot();
  const bool has_turn = others_.empty() || renewals_due_ != 0;
  return admission.may_renew() || (has_turn && admission.has_memory() && admission.has_slot());
}

void call_intake::wait(call& c) {
  if (!std::exchange(c.queued, true)) queue_of(c).push_back(c.id);
}

void call_intake::take_waiting() {
  while (take_first(renewals_) || take_first(others_)) {
  }
  end_of_read();
}

bool call_intake::take_first(call_queue& waiting) {
  if (waiting.empty()) return false;
  call* const c = calls_.find(waiting.front());
  if (c != nullptr && !may_take(*c)) return false;
  waiting.pop_front();
  if (c == nullptr) return true;
  c->queued = false;
  if (!renews(c->head.what)) renewals_due_ = c->body.size() / bytes_of_renewal + extra_renewals;
  if (is_client_streaming(c->head.what))
    take_stream(*c, true);
  else
    take_unary(*c);
  return true;
}

void call_intake::refuse_waiting(const grpc_status& s) {
  others_.append_range(std::exchange(renewals_, {}));
  for (const std::int32_t id : std::exchange(others_, {})) {
    call* const c = calls_.find(id);
    if (c == nullptr) continue;
    c->queued = false;
    if (!c->holds_slot() && !c->ended()) output_.finish(id, s);
  }
}

void call_intake::forget_waiting() {
  renewals_.clear();
  others_.clear();
}

bool call_intake::start(call& c) {
  c.stage = call_stage::running;
  if (const auto refused = admit(c)) {
    output_.finish(c.id, *refused);
    return false;
  }
  output_.count_start(c);
  return true;
}

/// Returns the status of a call that is refused whatever its messages say.
std::optional<grpc_status> call_intake::admit(call& c) {
  const call_head& head = c.head;
  if (service_.options().only_health && head.what != method::health_check && head.what != method::status) {
    service_.watcher().too_many(service_.client());
    return grpc_status{grpc_code::unavailable, std::format("etcdserver: {}", too_many_clients)};
  }
  if (head.is_misdirected) return grpc_status{grpc_code::failed_precondition, misdirected_request};
  if (!head.encoding.empty())
    return grpc_status{grpc_code::unimplemented,
                       std::format("grpc: Decompressor is not installed for grpc-encoding \"{}\"", head.encoding)};
  if (head.what == method::none) return grpc_status{grpc_code::unimplemented, unknown_call(head.path)};
  // etcdctl gives up its watch at this error, also during an election. So a watch waits for a while (watch_stream), and
  // so does the log-in that comes before it.
  const bool waits = head.what == method::watch || head.what == method::authenticate;
  if (head.needs_leader && !waits && !service_.node().leader().known()) return no_leader();
  return may_last(head.what) ? calls_.admit_lasting(c) : std::nullopt;
}

/// Nothing closes the call before this function returns.
void call_intake::take_unary(call& c) {
  if (start(c)) take_only_message(c);
  if (c.stage != call_stage::trial) calls_.drop_body(c);
}

void call_intake::take_only_message(call& c) {
  output_.count_received(c);
  if (c.body.size() < prefix_bytes)
    return output_.finish(c.id, {grpc_code::internal, "grpc: the call ended without a message"});
  if (c.body[0] != 0) return output_.finish(c.id, compressed_message());
  const std::string_view message = std::string_view(c.body).substr(prefix_bytes);
  if (message_length(c.body) != message.size())
    return output_.finish(c.id, {grpc_code::internal, "grpc: the message's length differs from its prefix"});
  dispatch({context_, c, message});
}

/// Takes complete messages while the budget allows their requests.
void call_intake::take_stream(call& c, bool in_turn) {
  if (c.queued) return;
  if (c.stage == call_stage::opened) {
    if (service_.admission().awaits_authorization()) return wait(c);
    if (start(c)) c.handler = c.head.what == method::watch ? open_watch(context_, c) : open_keep_alive(context_, c);
  }
  std::string_view rest = c.body;
  while (!c.ended() && rest.size() >= prefix_bytes && rest.size() - prefix_bytes >= message_length(rest)) {
    const bool is_behind = !in_turn && (renews(c.head.what) ? !renewals_.empty() : has_waiting());
    if (is_behind || !may_take(c)) {
      wait(c);
      break;
    }
    if (rest[0] != 0) {
      output_.finish(c.id, compressed_message());
      break;
    }
    const std::string_view message = rest.substr(prefix_bytes, message_length(rest));
    output_.count_received(c);
    if (renews(c.head.what) && renewals_due_ != 0 && !service_.admission().may_renew()) --renewals_due_;
    c.handler->take_message(message);
    rest.remove_prefix(prefix_bytes + message.size());
  }
  if (c.ended()) return calls_.drop_body(c);
  calls_.consume(c, c.body.size() - rest.size());
  if (c.is_drained()) output_.finish(c.id, {});
}

} // namespace quorumd::api::etcd
