#include "daemon/api/etcd/open_calls.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// The buffer of a closed call is kept if it is not larger.
constexpr std::size_t spare_body_max = 1024;
/// The memory of a call with its HTTP/2 stream. It counts for calls that last, and for others if a connection has more
/// than calls_uncharged.
constexpr std::size_t call_bytes = 1024;
constexpr std::size_t calls_uncharged = 1000;
constexpr std::size_t guests_calls_uncharged = 100;
/// A connection with more calls is checked once a second.
constexpr std::size_t calls_looked_after_often = 1000;
constexpr auto look_seldom = std::chrono::seconds(1);

grpc_status no_room_for_guests() {
  return {grpc_code::resource_exhausted,
          "etcdserver: the long calls of clients without a role use their half of limits.watches_bytes_max"};
}

} // namespace

std::size_t message_bytes_max(const session_options& o) {
  constexpr std::size_t overhead = std::size_t{512} * 1024; // for everything besides keys and values
  return o.request_bytes_max + overhead;
}

bool call_head::show_token(service& asks, std::string_view text, bool first) {
  if (by_header == shown::first_token || (by_header == shown::token && !first)) return false;
  by_header = first ? shown::first_token : shown::token;
  by = asks.caller_with(text);
  return true;
}

open_calls::~open_calls() {
  for (auto& [id, c] : calls_) {
    count_end(c, grpc_code::canceled);
    charge(c, nullptr);
  }
  the_service().memory().requests.give(body_bytes_);
}

call_head& open_calls::begin(std::int32_t id) {
  auto spare = spare_.take();
  if (spare) spare->key() = id;
  call& c = spare ? calls_.insert(std::move(*spare)).position->second : calls_[id];
  c.began = c.since = the_service().read_at();
  c.head.by = the_service().options().own;
  if (calls_.size() - lasting_ <= (the_service().guest().is_guest() ? guests_calls_uncharged : calls_uncharged))
    return c.head;
  charge(c, &the_service().memory().requests);
  if (the_service().left_in(the_service().memory().requests) == 0) finish(id, no_room_for_request());
  return c.head;
}

/// Moves the call's own memory to that pool. Null: the memory is returned.
void open_calls::charge(call& c, shared_pool* to) {
  if (c.charged != nullptr) c.charged->give(call_bytes);
  if (to != nullptr) to->take(call_bytes);
  c.charged = to;
}

call_head* open_calls::find(std::int32_t id) {
  const auto found = calls_.find(id);
  return found != calls_.end() ? &found->second.head : nullptr;
}

void open_calls::data(std::int32_t id, std::span<const std::byte> bytes) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  call& c = found->second;
  the_service().meet(c.head.by);
  if (c.over || (c.asked && !goes_on(c.head.what))) return; // the call was answered before its request was complete
  const std::size_t most = message_bytes_max(the_service().options()) + prefix_bytes;
  if (c.body.size() + bytes.size() > most) {
    drop_body(c);
    finish(id, {grpc_code::resource_exhausted, "grpc: received message larger than max (" +
                                                   std::to_string(c.body.size() + bytes.size()) + " vs. " +
                                                   std::to_string(most - prefix_bytes) + ")"});
    return;
  }
  // Incomplete requests have a limit for each client, and one for all clients.
  if (body_bytes_ + bytes.size() > the_service().options().queue_bytes_max / 2 + most ||
      !the_service().has_room_for(bytes.size(), body_bytes_)) {
    drop_body(c);
    finish(id, no_room_for_request());
    return;
  }
  c.body.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  body_bytes_ += bytes.size();
  the_service().metrics().calls.received_bytes += bytes.size();
  the_service().memory().requests.take(bytes.size());
  if (!goes_on(c.head.what)) return;
  c.since = the_service().read_at();
  take_messages(id, c);
}

void open_calls::drop_body(call& c) {
  body_bytes_ -= c.body.size();
  the_service().memory().requests.give(c.body.size());
  c.body.clear();
}

void open_calls::whole(std::int32_t id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  call& c = found->second;
  c.whole = true;
  if (goes_on(c.head.what)) return take_messages(id, c);
  if (c.asked) return;
  if (!waiting_.empty() || !may_take()) return wait(id, c);
  take_call(id, c);
}

void open_calls::wait(std::int32_t id, call& c) {
  if (!std::exchange(c.waits, true)) waiting_.push_back(id);
}

void open_calls::take_left() {
  ask_for_pages();
  while (!waiting_.empty() && may_take()) {
    const auto found = calls_.find(waiting_.front());
    waiting_.pop_front();
    if (found == calls_.end()) continue;
    call& c = found->second;
    c.waits = false;
    if (goes_on(c.head.what))
      take_messages(found->first, c, true);
    else
      take_call(found->first, c);
  }
  end_of_read();
}

void open_calls::count_start(call& c) {
  if (std::exchange(c.counted, true)) return;
  ++counts_of(c).started;
}

void open_calls::count_sent(std::int32_t id) {
  if (const auto found = calls_.find(id); found != calls_.end()) ++counts_of(found->second).sent;
}

void open_calls::count_end(std::int32_t id, grpc_code code) {
  if (const auto found = calls_.find(id); found != calls_.end()) count_end(found->second, code);
}

void open_calls::count_end(call& c, grpc_code code) {
  if (!std::exchange(c.counted, false)) return;
  the_service().metrics().calls.times[c.head.what].record(the_service().loop().now() - c.began);
  ++counts_of(c).ended[std::min(static_cast<std::size_t>(code), call_counts::codes - 1)];
}

void open_calls::closed(std::int32_t id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  count_end(found->second, grpc_code::canceled); // has no effect if the call has ended
  drop_body(found->second);
  drop_pages(id, found->second);
  if (found->second.watches) found->second.watches->close();
  if (found->second.steps) found->second.steps->cancel();
  if (found->second.lasts) --lasting_;
  charge(found->second, nullptr);
  auto node = calls_.extract(found);
  std::string body = std::move(node.mapped().body);
  node.mapped() = {};
  if (body.capacity() <= spare_body_max) node.mapped().body = std::move(body);
  spare_.give(std::move(node));
}

void open_calls::drop() {
  waiting_.clear(); // their clients have left
  for (auto& [id, c] : calls_) drop_pages(id, c);
}

std::vector<std::int32_t> open_calls::late(coro::time_point now, coro::duration patience) const {
  std::vector<std::int32_t> all;
  for (const auto& [id, c] : calls_)
    if (!c.whole && !c.waits && (!c.asked || !c.body.empty()) && now - c.since >= patience) all.push_back(id);
  return all;
}

void open_calls::take_call(std::int32_t id, call& c) {
  c.asked = true;
  answer_or_ask(id, c);
  if (!c.looks) drop_body(c); // the call still exists: nothing closes it before this function returns
}

/// Answers a call that is refused whatever its message says. Returns whether it did.
bool open_calls::refuse_call(std::int32_t id, call& c) {
  if (the_service().options().only_health && c.head.what != method::health_check && c.head.what != method::status) {
    carrier_.no_place();
    finish(id, {grpc_code::unavailable, std::string("etcdserver: ") + too_many_clients});
    return true;
  }
  if (!c.head.encoding.empty()) {
    finish(id, {grpc_code::unimplemented,
                "grpc: Decompressor is not installed for grpc-encoding \"" + c.head.encoding + "\""});
    return true;
  }
  if (c.head.what == method::none) {
    finish(id, {grpc_code::unimplemented, unknown_call(c.head.path)});
    return true;
  }
  // etcdctl gives up its watch at this error, also during an election. So a watch waits for a while (watch_stream), and
  // so does the log-in that comes before it.
  const bool waits = c.head.what == method::watch || c.head.what == method::authenticate;
  if (c.head.needs_leader && !waits && !the_service().node().leader().known()) {
    finish(id, no_leader());
    return true;
  }
  return may_last(c.head.what) && refuse_lasting(id, c);
}

/// Calls that last may use only a part of a connection's streams, so that short calls always find one.
bool open_calls::refuse_lasting(std::int32_t id, call& c) {
  const std::size_t streams = the_service().options().streams_max;
  const std::size_t most = streams - std::max<std::size_t>(streams / 8, 1);
  if (lasting_ >= most) {
    finish(id, {grpc_code::resource_exhausted,
                "etcdserver: this connection has " + std::to_string(lasting_) +
                    " watches and other long calls, as many as limits.streams_per_connection_max "
                    "allows; use another connection for more"});
    return true;
  }
  if (the_service().guest().is_guest() && the_service().left_in(the_service().memory().watches) < call_bytes) {
    finish(id, no_room_for_guests());
    return true;
  }
  c.lasts = true;
  ++lasting_;
  charge(c, &the_service().memory().watches);
  return false;
}

void open_calls::answer_or_ask(std::int32_t id, call& c) {
  if (refuse_call(id, c)) return;
  count_start(c);
  ++counts_of(c).received;
  if (c.body.size() < prefix_bytes) return finish(id, {grpc_code::internal, "grpc: the call ended without a message"});
  if (c.body[0] != 0)
    return finish(id, {grpc_code::internal, "grpc: compressed flag set with identity or empty encoding"});
  const std::string_view message = std::string_view(c.body).substr(prefix_bytes);
  if (message_length(c.body) != message.size())
    return finish(id, {grpc_code::internal, "grpc: the message's length differs from its prefix"});
  dispatch(id, c, message);
}

void open_calls::finish(std::int32_t id, const grpc_status& s) {
  if (const auto found = calls_.find(id); found != calls_.end()) found->second.asked = found->second.over = true;
  carrier_.end(id, s);
}

void open_calls::refuse(std::uint64_t id, node::request_errc why, std::string_view text) {
  refuse_with(static_cast<std::int32_t>(id), status_of(why, text));
}

void open_calls::refuse(std::uint64_t id, const kv::error& why) {
  refuse_with(static_cast<std::int32_t>(id), status_of(why));
}

void open_calls::refuse_with(std::int32_t id, const grpc_status& s) {
  const auto found = calls_.find(id);
  if (found != calls_.end() && found->second.steps) return found->second.steps->refused(s);
  finish(id, s);
}

bool open_calls::look(coro::time_point now) {
  if (calls_.size() > calls_looked_after_often && now - looked_at_ < look_seldom) return false;
  looked_at_ = now;
  spare_.trim();
  cut_off_slow(now);
  // A call that lasts outlives its JWT, but not the trust in the JWT's key.
  const bool new_keys = the_service().tokens().keys_changed();
  std::map<const node::credentials*, bool> verified;
  const auto is_signed = [&](const node::credentials& by) {
    const auto [known, is_new] = verified.try_emplace(&by);
    if (is_new) known->second = the_service().tokens().is_still_signed(by);
    return known->second;
  };
  const bool leaderless = the_service().node().leader().missed(now);
  const bool all_sent = the_service().reply_bytes() == 0;
  // Strangers may have opened their calls before this member knew that it needs users.
  const bool sheds = the_service().node().auth().needs_users() && the_service().memory().watches.nearly_full() &&
                     the_service().guest().is_guest();
  for (auto& [id, c] : calls_) {
    if (sheds && c.lasts && !c.over && !node::caller_of(c.head.by)) end_lasting(id, c, no_room_for_guests());
    if (new_keys && c.lasts && !c.over && c.head.by && !is_signed(*c.head.by)) end_lasting(id, c, token_is_over());
    if (c.steps) c.steps->look(now);
    // If other clients' replies took the memory, no event of this connection tells when it is free again.
    if (c.watches && all_sent) c.watches->room_came();
    if (!leaderless || !c.head.needs_leader || !c.lasts || c.over || c.watches)
      continue; // watches notice it themselves
    end_lasting(id, c, no_leader());
  }
  return true;
}

/// Passes the staged answers on to their calls.
std::size_t open_calls::take_from(service& s, std::size_t& bytes) {
  came_.clear();
  const std::size_t answered = s.take(came_);
  bytes = came_.size();
  for (std::span<const std::byte> rest = came_.bytes(); !rest.empty();) {
    const staged next = next_staged(rest);
    const bool in_pages = next.kind == staged_kind::begun || next.kind == staged_kind::page;
    if (!carrier_.is_open(next.stream)) { // the client gave the call up
      if (in_pages) the_service().list_ended(static_cast<std::uint64_t>(next.stream));
      continue;
    }
    if (const auto found = calls_.find(next.stream); found != calls_.end() && found->second.steps) {
      found->second.steps->take(next);
      continue;
    }
    if (in_pages) {
      take_pages(next);
      continue;
    }
    if (next.kind == staged_kind::looked) {
      write_looked(next.stream);
      continue;
    }
    if (next.kind == staged_kind::end) {
      const grpc_status why{next.code,
                            std::string(reinterpret_cast<const char*>(next.content.data()), next.content.size())};
      if (const auto found = calls_.find(next.stream); found != calls_.end() && found->second.pages)
        cut_off(next.stream, found->second, why);
      else
        finish(next.stream, why);
      continue;
    }
    carrier_.answer(next.stream, next.content);
    if (next.kind == staged_kind::answer || last_answer(next.stream)) carrier_.end(next.stream, {});
  }
  came_.clear();
  return answered;
}

void open_calls::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) {
  const method what = method_in(to.slot);
  const bool too_large = !r && r.error().code() == kv::errc::reply_too_large;
  if (what == method::look && !too_large)
    return stage_looked(out, to.id); // other errors depend on the state when the command is applied
  if (!r) return stage_end(out, to.id, status_of(r.error()));
  const auto* lease = std::get_if<kv::lease_answer>(&r->body);
  if (lease != nullptr && lease->more) return stage_end(out, to.id, lease_too_large());
  const response_header h = header_now(the_service().node());
  const staged_kind kind = goes_on(what) ? staged_kind::part : staged_kind::answer;
  const std::size_t record = out.size();
  std::uint64_t bytes = 0;
  stage_message(out, kind, to.id, [&](wire::byte_buffer& b) { return bytes = responses_.append(b, h, *r, what); });
  complete(out, to, record, bytes);
}

/// Completes the message staged at `record`, whose ranges may continue in later pages.
void open_calls::complete(wire::byte_buffer& out, const node::reply_to& to, std::size_t record, std::uint64_t bytes) {
  if (bytes <= answer_bytes_max) return stage_rest(out, record, responses_.gaps());
  out.erase(record, out.size() - record);
  service_.node().the_group().answer_ended(to); // no page of this answer will be read
  stage_end(out, to.id, answer_too_large(bytes));
}

void open_calls::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  if (method_in(to.slot) == method::health_check)
    return stage_message(out, staged_kind::answer, to.id, [](wire::byte_buffer& b) { return write_serving(b, true); });
  if (!r) return stage_end(out, to.id, status_of(r.error()));
  if (method_in(to.slot) == method::page) return stage_page(out, to.id, *r);
  // A recipe must not take a part of a range for the whole.
  const std::uint32_t limit = limit_in(to.slot);
  if (method_in(to.slot) == method::step && r->more && (limit == 0 || r->kvs.size() < limit))
    return stage_end(out, to.id, range_too_large());
  const response_header h = header_now(the_service().node());
  const std::size_t record = out.size();
  std::uint64_t bytes = 0;
  stage_message(out, staged_kind::answer, to.id,
                [&](wire::byte_buffer& b) { return bytes = responses_.append(b, h, *r); });
  complete(out, to, record, bytes);
}

void open_calls::encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why,
                        std::string_view text) {
  if (method_in(to.slot) == method::health_check)
    return stage_message(out, staged_kind::answer, to.id, [](wire::byte_buffer& b) { return write_serving(b, false); });
  grpc_status s = status_of(why, text);
  // etcd's client knows the usual texts, and gives up the stream that needs the log-in. After another it tries again.
  if (method_in(to.slot) == method::authenticate && s.code == grpc_code::unavailable) s.text += "; log in again";
  stage_end(out, to.id, s);
}

} // namespace quorumd::api::etcd
