#include "daemon/node/control/members/member_relay.hpp"

#include "wire/frame.hpp"

#include <chrono>
#include <format>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

using wire::request_errc;

/// The content of a frame, without its header.
std::vector<std::byte> content(const wire::byte_buffer& frame) {
  const auto bytes = frame.bytes().subspan(wire::frame_header_bytes);
  return {bytes.begin(), bytes.end()};
}

bool fits_relay(const wire::byte_buffer& frame) {
  return frame.size() - wire::frame_header_bytes <= wire::relayed_bytes_max;
}

client::client_error relay_error(request_errc code, std::string_view text) {
  return {.code = code, .text = text};
}

/// Nothing if the smaller variant lacks the alternative.
template <class Smaller, class Larger>
std::optional<Smaller> narrowed(Larger from) {
  const auto take = []<class Body>(Body& body) -> std::optional<Smaller> {
    if constexpr (requires { Smaller(std::in_place_type<Body>); })
      return Smaller(std::move(body));
    else
      return std::nullopt;
  };
  return std::visit(take, from);
}

wire::relay_reply relayed_answer(std::uint64_t id, const relayed_reply& r) {
  wire::byte_buffer frame;
  std::visit([&](const auto& body) { client::encode_reply(frame, id, body); }, r);
  if (fits_relay(frame)) return {.id = id, .reply = content(frame)};
  // The asking member has the sites in its own store.
  if (const auto* l = std::get_if<client::links_reply>(&r); l != nullptr && !l->sites.empty())
    return relayed_answer(id, client::links_reply{l->rows, l->more, l->runs});
  return relayed_answer(id, relay_error(request_errc::too_large, "the answer is too large for the members' stream"));
}

} // namespace

void member_relay::ask(node_id member, const relayed_request& r, coro::time_point now, coro::time_point deadline,
                       relayed_receiver done) {
  const auto remaining = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - now);
  const auto* change = std::get_if<client::member_change>(&r);
  if (const auto excess = change == nullptr ? std::nullopt : client::beyond_bounds(*change))
    return done(relay_error(request_errc::invalid, excess->message())); // the leader could not read it
  if (remaining.count() <= 0)
    return done(relay_error(request_errc::timeout, "the time was up before the other member was asked"));
  if (waiting_.size() >= waiting_max)
    return done(relay_error(request_errc::overloaded, "too many requests wait for other members"));
  const std::uint64_t id = next_id_++;
  const std::chrono::milliseconds its = wire::remaining_behind(remaining);
  wire::byte_buffer frame;
  std::visit([&](const auto& body) { client::encode_request(frame, id, its, body); }, r);
  if (!fits_relay(frame))
    return done(relay_error(request_errc::too_large, "the request is too large for the members' stream"));
  const bool changes = change != nullptr || std::holds_alternative<client::leader_transfer>(r);
  waiting_.emplace(id, question{.member = member, .deadline = deadline, .changes = changes, .done = std::move(done)});
  transport_.send(member, wire::relay_request{.id = id, .group = group_, .remaining = its, .request = content(frame)});
}

void member_relay::answered(node_id from, const wire::relay_reply& m) {
  const auto found = waiting_.find(m.id);
  if (found == waiting_.end() || found->second.member != from) return;
  const relayed_receiver done = std::move(found->second.done);
  waiting_.erase(found);
  auto reply = client::decode_reply(m.reply);
  const auto body = reply ? narrowed<relayed_reply>(std::move(reply->body)) : std::nullopt;
  done(body.value_or(relay_error(request_errc::unknown, "the other member's answer cannot be read")));
}

std::optional<relayed_request> member_relay::accept(node_id from, const wire::relay_request& m) {
  auto request = client::decode_request(m.request);
  auto body = request && m.group == group_ ? narrowed<relayed_request>(std::move(request->body)) : std::nullopt;
  if (!body) answer_to(from, m)(relay_error(request_errc::invalid, "members do not pass this request on"));
  return body;
}

relayed_receiver member_relay::answer_to(node_id from, const wire::relay_request& m) {
  return [&transport = transport_, from, id = m.id](const relayed_reply& r) {
    transport.send(from, relayed_answer(id, r));
  };
}

template <class Over>
void member_relay::fail_if(Over over, const char* why) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    if (!over(it->second)) {
      ++it;
      continue;
    }
    const question q = std::move(it->second);
    it = waiting_.erase(it);
    if (q.changes)
      q.done(relay_error(request_errc::unknown,
                         std::format("the leader {}: the list of members shows whether the change was made", why)));
    else
      q.done(relay_error(request_errc::timeout, std::format("the member {}", why)));
  }
}

void member_relay::broken(node_id member) {
  fail_if([member](const question& q) { return q.member == member; }, "was lost");
}

void member_relay::expire(coro::time_point now) {
  fail_if([now](const question& q) { return q.deadline <= now; }, "did not answer in time");
}

void member_relay::end() {
  fail_if([](const question&) { return true; }, "did not answer before this node stopped");
}

relayed_receiver from_relay(member_receiver done) {
  return [done = std::move(done)](const relayed_reply& r) {
    if (const auto* members = std::get_if<client::members_reply>(&r))
      return done({.error = request_errc::none, .text = {}, .reply = *members});
    if (const auto* e = std::get_if<client::client_error>(&r))
      return done({.error = e->code, .text = std::string(e->text), .detail = e->detail});
    done({.error = request_errc::unknown, .text = "the leader answered another question", .reply = {}});
  };
}

member_receiver to_relay(relayed_receiver done) {
  return [done = std::move(done)](const member_answer& a) {
    done(a.error == request_errc::none ? relayed_reply(a.reply)
                                       : client::client_error{.code = a.error, .text = a.text, .detail = a.detail});
  };
}

} // namespace quorumd::node
