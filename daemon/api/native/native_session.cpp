#include "daemon/api/native/native_session.hpp"

#include "daemon/api/auth/jwt.hpp"
#include "daemon/api/native/errands.hpp"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

namespace quorumd::api {
namespace {

constexpr std::size_t read_bytes = std::size_t{64} * 1024;
/// The memory that a request for the status table takes for each member's row.
constexpr std::size_t status_row_bytes = std::size_t{2} * 1024;
/// How long a client may pause within a request while other clients need its memory.
constexpr auto stall_when_full = std::chrono::seconds(1);

/// A password in clear, on its way to the group.
node::password_request owned(const client::password_request& p) {
  using kind = node::password_request::kind;
  const kind what = p.what == client::password_use::log_in     ? kind::log_in
                    : p.what == client::password_use::add_user ? kind::add_user
                                                               : kind::set_password;
  return {.what = what, .name = std::string(p.name), .password = std::string(p.password)};
}

/// The hashes tell about all keys, so they need the right to inspect. A member that does not know the users shows only
/// those of members that say that authentication is off.
std::vector<client::status_row> shown_to(const node::credentials_ref& by, node::group& g,
                                         std::vector<client::status_row> rows) {
  const kv::caller who = node::caller_of(by);
  const bool known = g.auth().known();
  if (who.how == kv::caller::kind::member || (known && g.state().store().allows(who, kv::errand::inspect))) return rows;
  for (client::status_row& r : rows) {
    if (!known && r.open) continue;
    r.marks.clear();
    r.keys_hash = 0;
  }
  return rows;
}

std::size_t request_frame_max(const session_options& o) {
  constexpr std::size_t operation_bytes = 128;
  return std::max(client::client_request_frame_max,
                  o.request_bytes_max + operation_bytes * std::max<std::size_t>(o.txn_operations_max, 1024));
}

} // namespace

native_session::native_session(const service::parts& p, std::unique_ptr<coro::stream> s, const session_options& o,
                               observer& watcher, const helpers& h, std::span<const std::byte> begun)
    : connection(p, std::move(s), o, watcher)
    , helpers_(h)
    , by_(o.own)
    , waits_(std::make_shared<watch_waits>(the_service()))
    , reader_(request_frame_max(the_service().options()), read_bytes)
    , listens_since_(since())
    , more_frames_(!begun.empty()) {
  if (begun.empty()) return;
  const std::span<std::byte> into = reader_.prepare();
  std::memcpy(into.data(), begun.data(), begun.size());
  reader_.commit(begun.size());
  the_service().read_at(since());
}

native_session::~native_session() {
  the_service().memory().requests.give(frame_bytes_);
}

coro::task<void> native_session::turn_away(std::unique_ptr<coro::stream> s, wire::request_errc code, std::string text) {
  wire::byte_buffer out;
  client::encode_reply(out, 0, client::client_error{.code = code, .text = text, .leader = {}, .store = {}});
  if (auto written = s->write_some(out.bytes()); !written) co_return; // the client has left
  s->close();
}

coro::task<bool> native_session::read_once() {
  if (!the_service().may_ask()) {
    co_await resumed();
    co_return true;
  }
  if (more_frames_) {
    const bool all_good = take_frames();
    the_service().submit();
    if (!out().empty()) wake_writer();
    co_return all_good;
  }
  if (!make_room_for_frame()) {
    co_await resumed();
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
bool native_session::make_room_for_frame() {
  const std::size_t wanted = reader_.wanted();
  if (wanted <= read_bytes || frame_bytes_ != 0) return true;
  if (!the_service().has_room_for(wanted, 0)) return false;
  frame_bytes_ = wanted;
  the_service().memory().requests.take(wanted);
  return true;
}

bool native_session::take_frames() {
  more_frames_ = false;
  for (;;) {
    if (!the_service().may_ask()) {
      more_frames_ = true;
      return true;
    }
    const auto frame = reader_.next();
    if (!frame && frame.error().code() == wire::codec_errc::frame_too_large) {
      if (reader_.front().size() < wire::frame_reader::front_bytes) return true; // the request's id has not arrived yet
      if (refuse_too_large("the request is larger than limits.request_bytes_max, which is " +
                           std::to_string(the_service().options().request_bytes_max) + " bytes"))
        continue;
    }
    if (!frame) {
      bad(frame.error().what());
      return false;
    }
    if (!*frame) return true;
    heard();
    if (frame_bytes_ != 0) the_service().memory().requests.give(std::exchange(frame_bytes_, 0));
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
  const auto request = client::decode_request(frame);
  if (request) {
    if (has_place(*request)) take(*request);
    return;
  }
  const auto id = client::request_id(frame);
  refuse(id.value_or(0), wire::request_errc::invalid, request.error().what());
}

bool native_session::has_place(const client::client_request& r) {
  const bool costs_a_place =
      std::holds_alternative<kv::command>(r.body) || std::holds_alternative<client::range_read>(r.body) ||
      std::holds_alternative<client::watch_request>(r.body) || std::holds_alternative<client::snapshot_request>(r.body);
  if (!the_service().options().only_health || !costs_a_place) return true;
  watcher().too_many(remote());
  refuse(r.id, wire::request_errc::overloaded, too_many_clients);
  refused_ = true;
  return false;
}

void native_session::take(const client::client_request& r) {
  const service::time_limits until = the_service().limits(r.limits.remaining, r.limits.leader_wait);
  if (!token_.empty()) by_ = the_service().caller_with(token_); // a JWT may have expired meanwhile
  the_service().meet(by_);
  constexpr auto plain = static_cast<std::uint32_t>(asked::plain);
  if (const auto* c = std::get_if<kv::command>(&r.body)) {
    the_service().write(r.id, plain, until, by_, *c, r.call);
  } else if (const auto* read = std::get_if<client::range_read>(&r.body)) {
    the_service().range(r.id, plain, until, by_, *read);
  } else if (const auto* s = std::get_if<client::status_request>(&r.body)) {
    take_status(r.id, s->all);
  } else if (std::holds_alternative<client::metrics_request>(r.body)) {
    take_metrics(r.id);
  } else if (take_members(r, until)) {
    return;
  } else if (const auto* profile = std::get_if<client::profile_request>(&r.body)) {
    take_profile(r.id, *profile);
  } else if (const auto* copy = std::get_if<client::snapshot_request>(&r.body)) {
    take_snapshot(r.id, *copy);
  } else if (const auto* p = std::get_if<client::password_request>(&r.body)) {
    the_service().password(r.id, plain, until, by_, owned(*p));
  } else if (const auto* w = std::get_if<client::watch_request>(&r.body)) {
    take_watch(r.id, *w);
  } else if (const auto* invitation = std::get_if<client::invitation_request>(&r.body)) {
    take_invitation(r.id, *invitation);
  } else if (const auto* who = std::get_if<client::watchers_request>(&r.body)) {
    take_watchers(r.id, std::string(who->key));
  } else if (std::holds_alternative<client::health_request>(r.body)) {
    const client::range_read any{.request = {.key = std::string_view("\0", 1), .count_only = true, .skip_count = true},
                                 .serializable = false};
    the_service().range(r.id, static_cast<std::uint32_t>(asked::health), until, by_, any, true);
  } else {
    const auto& h = std::get<client::client_hello>(r.body);
    if (h.version_min > client::client_version_max || h.version_max < client::client_version_min)
      return refuse(r.id, wire::request_errc::invalid, "this node does not support the client's protocol versions");
    the_service().yields(h.bulk);
    if (!h.token.empty()) token_ = h.token.substr(0, 2 * jwt_keys::token_bytes_max); // still too long to be valid
    if (!token_.empty()) the_service().meet(the_service().caller_with(token_));
    const wire::local_identity& self = the_service().node().self();
    reply_at_once(r.id, client::hello_reply{.version = std::min(h.version_max, client::client_version_max),
                                            .software = self.software,
                                            .node_name = self.name,
                                            .cluster_name = self.cluster_name});
  }
}

void native_session::take_status(std::uint64_t id, bool all) {
  const std::size_t held = the_service().node().members().size() * status_row_bytes;
  the_service().call(id, 0, held, true, {by_, errand_of(client::status_request())},
                     [this, all, by = by_](node::group& g, const node::reply_to& to) {
                       const auto reply = [this, to, &g, by](const std::vector<client::status_row>& whole) {
                         const std::vector<client::status_row> rows = shown_to(by, g, whole);
                         the_service().reply(g, to, [&](wire::byte_buffer& b) {
                           client::encode_reply(b, to.id, client::status_reply{.rows = rows});
                         });
                       };
                       if (all)
                         g.status().collect(g.now(), reply);
                       else
                         reply({g.status().own_row()});
                     });
}

/// How long the client may pause within a large request.
coro::duration native_session::frame_patience() {
  const bool wanted = the_service().memory().requests.left() < request_frame_max(the_service().options());
  return wanted ? coro::duration(stall_when_full) : coro::duration(the_service().options().handshake_timeout);
}

std::string native_session::complaint(coro::time_point now) {
  if (frame_bytes_ == 0 || !the_service().may_ask())
    listens_since_ = now; // the session waits for the node, not for the client
  if (frame_bytes_ != 0 && now - std::max(the_service().read_at(), listens_since_) >= frame_patience())
    return "it did not complete a large request in time";
  return connection::complaint(now);
}

void native_session::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) {
  client::encode_reply(out, to.id, r);
}

void native_session::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  if (static_cast<asked>(to.slot) == asked::health)
    client::encode_reply(out, to.id, client::health_reply{.serving = true, .reason = {}});
  else
    client::encode_reply(out, to.id, r);
}

void native_session::encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why,
                            std::string_view text, std::string_view leader) {
  if (static_cast<asked>(to.slot) == asked::health)
    client::encode_reply(out, to.id, client::health_reply{.serving = false, .reason = text});
  else
    client::encode_reply(out, to.id, client::client_error{.code = why, .text = text, .leader = leader, .store = {}});
}

void native_session::refuse(std::uint64_t id, node::request_errc why, std::string_view text) {
  reply_at_once(id, client::client_error{.code = why, .text = text, .leader = {}, .store = {}});
}

void native_session::refuse(std::uint64_t id, const kv::error& why) {
  reply_at_once(id, kv::result<kv::reply>(why));
}

void native_session::bad(const std::string& why) {
  watcher().bad_client(remote(), why);
  refuse(0, wire::request_errc::invalid, why);
}

} // namespace quorumd::api
