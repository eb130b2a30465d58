#include "daemon/api/native/native_session.hpp"

#include "consensus/types/overloaded.hpp"
#include "daemon/api/auth/jwt.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <format>
#include <string>
#include <utility>
#include <variant>

namespace quorumd::api {
namespace {

constexpr std::size_t read_bytes = std::size_t{64} * 1024;
/// How long a client may pause within a request while other clients need its memory.
constexpr auto stall_when_full = std::chrono::seconds(1);
/// About the rate at which a fast cluster answers large writes.
constexpr std::size_t freed_bytes_per_ms = std::size_t{512} * 1024;
constexpr std::size_t memory_pause_max_ms = 100;
// The kind of a request, in the slot of its reply_to.
constexpr std::uint32_t native_plain_slot = 0;
constexpr std::uint32_t native_health_slot = 1;

/// A password in clear, on its way to the group.
node::password_request owned(const client::password_request& p) {
  using kind = node::password_request::kind;
  const kind what = p.what == client::password_use::log_in     ? kind::log_in
                    : p.what == client::password_use::add_user ? kind::add_user
                                                               : kind::set_password;
  return {.what = what, .name = std::string(p.name), .password = std::string(p.password)};
}

std::size_t request_frame_max(const session_options& o) {
  constexpr std::size_t operation_bytes = 128;
  return std::max(client::client_request_frame_max,
                  o.request_bytes_max + operation_bytes * std::max<std::size_t>(o.txn_operations_max, 1024));
}

/// Links take the time of their checkpoints from it. On the group's loop.
client::health_reply with_time(client::health_reply r, node::keyspace_host& host, const coro::clock& c) {
  r.unix_ms =
      host.keyspace_id() ? c.calendar_ms() : host.the_keyspace().cluster().calendar(c.calendar_ms()).earliest_ms;
  r.boot_ms = c.boot_us() / 1000;
  return r;
}

} // namespace

native_session::native_session(const session_resources& p, std::unique_ptr<coro::stream> s, const session_options& o,
                               observer& watcher, const helpers& h, std::span<const std::byte> begun)
    : connection(p, std::move(s), o, watcher)

    , admin_(the_service(), *this, h.invited, h.survey)
    , diagnostics_(the_service(), *this, h.reports, h.profiles)
    , watches_(the_service())
    , reader_(request_frame_max(the_service().options()), read_bytes)
    , listens_since_(since())
    , more_frames_(!begun.empty()) {
  the_service().attach(*this, *this);
  if (begun.empty()) return;
  const std::span<std::byte> into = reader_.prepare();
  std::memcpy(into.data(), begun.data(), begun.size());
  reader_.commit(begun.size());
  the_service().read_at(since());
}

coro::task<void> native_session::turn_away(std::unique_ptr<coro::stream> s, wire::request_errc code, std::string text) {
  wire::byte_buffer out;
  client::encode_reply(out, 0, client::client_error{.code = code, .text = text, .leader = {}, .store = {}});
  if (auto written = s->write_some(out.bytes()); !written) co_return; // the client has left
  s->close();
}

coro::task<bool> native_session::read_once() {
  if (!the_service().admission().has_memory()) {
    turn_.leave();
    co_await resumed();
    co_return true;
  }
  if (more_frames_) {
    const bool all_good = take_frames();
    the_service().submit();

    co_return all_good;
  }
  if (!reserve_large_frame()) {
    co_await wait_for_memory();
    co_return true;
  }
  auto reading = read_into(reader_.prepare());
  const auto n = co_await std::move(reading);
  if (!n) co_return false;
  if (*n == 0) co_return true;
  reader_.commit(*n);
  const bool good = take_frames();
  auto turn = end_turn();
  co_await std::move(turn);
  co_return good;
}

/// A frame that is larger than one read needs memory of its own, from the pool of all clients. Until there is enough,
/// the frame waits in the socket.
bool native_session::reserve_large_frame() {
  const std::size_t wanted = reader_.wanted();
  if (wanted <= read_bytes || large_frame_) return true;
  const std::size_t ahead = turn_.bytes_ahead(the_service().shared().request_bytes.available());
  if (!the_service().admission().may_buffer(ahead + wanted)) return false;
  large_frame_.resize(wanted);
  turn_.leave();
  return true;
}

/// Other loops free memory without a signal. So a request looks again, and does so sooner near the front of the queue.
coro::task<void> native_session::wait_for_memory() {
  const pool& shared = the_service().shared().request_bytes;
  // Neither a guest nor a request that cannot fit may hold others up.
  if (the_service().rights().guest().is_guest() || reader_.wanted() > shared.used() + shared.available()) {
    turn_.leave();
    co_await resumed();
    co_return;
  }
  turn_.enter(reader_.wanted());
  const std::size_t ahead = turn_.bytes_ahead(memory_pause_max_ms * freed_bytes_per_ms);
  const std::chrono::milliseconds pause(static_cast<std::int64_t>(1 + ahead / freed_bytes_per_ms));
  co_await the_service().loop().timers().sleep_for(pause);
}

bool native_session::take_frames() {
  more_frames_ = false;
  for (;;) {
    if (!the_service().admission().has_memory()) {
      more_frames_ = true;
      return true;
    }
    const auto frame = reader_.next();
    if (!frame && frame.error().code() == wire::codec_errc::frame_too_large) {
      if (reader_.front().size() < wire::frame_reader::front_bytes) return true; // the request's id has not arrived yet
      if (refuse_too_large(std::format("the request is larger than limits.request_bytes_max, which is {} bytes",
                                       the_service().options().request_bytes_max)))
        continue;
    }
    if (!frame) {
      bad(frame.error().what());
      return false;
    }
    if (!*frame) return true;
    heard();
    large_frame_.release();
    take(**frame);
    if (refused_) return false;
  }
}

/// False: the frame is larger than any request, or is no request.
bool native_session::refuse_too_large(const std::string& why) {
  const auto id = client::request_id_at_front(reader_.front());
  if (!reader_.skip(client::client_request_skip_max)) return false;
  refuse(id.value_or(0), wire::request_errc::too_large, why);
  return true;
}

void native_session::take(std::span<const std::byte> frame) {
  auto request = client::decode_request(frame);
  if (request) {
    if (admits(*request)) dispatch(*request);
    return;
  }
  const auto id = client::request_id(frame);
  refuse(id.value_or(0), wire::request_errc::invalid, request.error().what());
}

void native_session::dispatch(client::client_request& r) {
  service& s = the_service();
  const service::time_limits until = s.limits(r.limits.remaining, r.limits.leader_wait);
  if (!token_.empty()) by_ = s.rights().caller_with(token_); // a JWT may have expired meanwhile
  s.rights().meet(by_);
  const overloaded route{
      [&](const kv::command& c) { s.write(r.id, native_plain_slot, until, by_, c, r.call); },
      [&](const client::range_read& read) { s.range(r.id, native_plain_slot, until, by_, read); },
      [&](const client::password_request& p) { s.password(r.id, native_plain_slot, until, by_, owned(p)); },
      [&](const client::health_request&) { s.check_health(r.id, native_health_slot, until, by_); },
      [&](const client::watch_request& w) { watches_.take(r.id, by_, w); },
      [&](const client::metrics_request&) { diagnostics_.take_metrics(r.id); },
      [&](const client::profile_request& p) { diagnostics_.take_profile(r.id, p); },
      [&](const client::client_hello& h) { greet(r.id, h); },
      [&](const client::admin_request auto&) {
        admin_.take({.id = r.id, .by = by_, .deadline = until.deadline}, std::move(r.body));
      }};
  std::visit(route, r.body);
}

void native_session::greet(std::uint64_t id, const client::client_hello& h) {
  if (h.version_min > client::client_version_max || h.version_max < client::client_version_min)
    return refuse(id, wire::request_errc::invalid, "this node does not support the client's protocol versions");
  service& s = the_service();
  s.set_bulk(h.bulk);
  s.profile().set_agent(h.software);
  if (!h.token.empty()) token_ = h.token.substr(0, 2 * jwt_keys::token_bytes_max); // still too long to be valid
  if (!token_.empty()) s.rights().meet(s.rights().caller_with(token_));
  const wire::local_identity& self = s.node().self();
  send(id, client::hello_reply{.version = std::min(h.version_max, client::client_version_max),
                               .software = self.software,
                               .node_name = self.name,
                               .cluster_name = self.cluster_name,
                               .cluster = self.cluster,
                               .boot = self.boot,
                               .hotstuff = self.by_charter,
                               .lacks_quorum = self.by_charter && !s.node().leader().known()});
}

void native_session::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) {
  client::encode_reply(out, to.id, r);
}

void native_session::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  if (to.slot != native_health_slot) return client::encode_reply(out, to.id, r);
  client::encode_reply(out, to.id, with_time({.serving = true, .reason = {}}, the_service().node(), clock_));
}

void native_session::encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why,
                            std::string_view text, std::string_view leader) {
  if (to.slot == native_health_slot && why == node::request_errc::no_quorum) // perhaps only in another group
    client::encode_reply(out, to.id, with_time({.serving = false, .reason = text}, the_service().node(), clock_));
  else if (to.slot == native_health_slot)
    client::encode_reply(out, to.id, client::health_reply{.serving = false, .reason = text});
  else
    client::encode_reply(out, to.id, client::client_error{.code = why, .text = text, .leader = leader, .store = {}});
}

bool native_session::admits(const client::client_request& r) {
  const bool needs_slot =
      std::holds_alternative<kv::command>(r.body) || std::holds_alternative<client::range_read>(r.body) ||
      std::holds_alternative<client::watch_request>(r.body) ||
      std::holds_alternative<client::receipt_request>(r.body) ||
      std::holds_alternative<client::snapshot_request>(r.body) || std::holds_alternative<client::log_request>(r.body);
  if (!the_service().options().only_health || !needs_slot) return true;
  watcher().too_many(remote());
  refuse(r.id, wire::request_errc::overloaded, too_many_clients);
  refused_ = true;
  return false;
}

/// The client has left, so nobody would read its profile or its events.
void native_session::reading_ended() {
  turn_.leave();
  diagnostics_.cancel();
  watches_.end_all();
}

/// Tells the client that its unanswered requests had no effect.
void native_session::encode_farewell(wire::byte_buffer& last) {
  client::encode_reply(
      last, 0, client::client_error{.code = wire::request_errc::shutting_down, .text = {}, .leader = {}, .store = {}});
}

/// How long the client may pause within a large request.
coro::duration native_session::frame_timeout() {
  const bool wanted = the_service().shared().request_bytes.available() < request_frame_max(the_service().options());
  return wanted ? coro::duration(stall_when_full) : coro::duration(the_service().options().handshake_timeout);
}

std::optional<connection::overdue> native_session::close_reason(coro::time_point now) {
  if (!large_frame_ || !the_service().admission().has_memory())
    listens_since_ = now; // the session waits for the node, not for the client
  if (large_frame_ && now - std::max(the_service().read_at(), listens_since_) >= frame_timeout())
    return overdue::large_request;
  return connection::close_reason(now);
}

void native_session::bad(const std::string& why) {
  watcher().bad_client(remote(), why);
  refuse(0, wire::request_errc::invalid, why);
}

} // namespace quorumd::api
