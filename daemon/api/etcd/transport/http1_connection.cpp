#include "daemon/api/etcd/transport/http1_connection.hpp"

#include "wire/uri/uri.hpp"

#include <format>
#include <utility>

namespace quorumd::api::etcd {
namespace {

constexpr std::size_t http1_read_bytes = std::size_t{16} * 1024;
/// The id of every plain request, because one at a time is in flight.
constexpr std::int32_t only_plain_id = 0;

routed_request routed(const http1::server& http) {
  const uri::request_target target = uri::target_of(http.target());
  // The target's host overrides the header (RFC 9112, 3.2.2).
  const std::string_view host = target.host.empty() ? http.field("Host").value_or("") : target.host;
  return {.method = std::string(http.method()),
          .host = std::string(host),
          .path = std::string(target.path),
          .query = std::string(target.query),
          .origin = std::string(http.field("Origin").value_or(""))};
}

} // namespace

http1_connection::http1_connection(const session_resources& p, std::unique_ptr<coro::stream> s,
                                   const session_options& o, observer& watcher, const http_router::helpers& helpers,
                                   event_encoder& events, std::span<const std::byte> begun)
    : connection(p, std::move(s), o, watcher)
    , routes_(the_service(), *this, helpers)
    , exchange_(p.loop, out(), json_call::text_bytes_max(o), *this)
    , calls_(the_service(), exchange_, routes_, events) {
  the_service().read_at(since());
  http_.input().append(begun);
}

coro::task<bool> http1_connection::read_once() {
  // While a client's answers or requests take all its memory, nothing more is read from it.
  if ((exchange_.pending && !lasts()) || !the_service().admission().has_memory()) {
    co_await exchange_.may_read.wait();
    co_return true;
  }
  if (std::exchange(pipelined_, false)) {
    const bool good = take_input();
    the_service().submit();
    co_return good;
  }
  if (!wants_input()) co_return false;
  std::byte* const buffer = http_.input().prepare(http1_read_bytes);
  auto reading = read_into({buffer, http1_read_bytes});
  const auto n = co_await std::move(reading);
  if (!n) co_return false;
  if (*n == 0) co_return true;
  http_.input().commit(*n);
  const bool good = take_input();
  auto turn = end_turn();
  co_await std::move(turn);
  co_return good;
}

bool http1_connection::take_input() {
  if (calls_.is_websocket()) return calls_.take_frames();
  while ((!exchange_.pending || calls_.takes_more()) && wants_input() && !http_.input().empty()) {
    if (!http_.has_begun()) exchange_.restart_timeout(); // the idle time before a request does not count
    const http1::server::progress step = http_.parse();
    if (step.error) return reject(step.error->status, step.error->why);
    if (step.head_arrived) {
      take_head();
      if (exchange_.pending) heard(); // the request of a stream may never be complete
    }
    if (calls_.is_websocket()) return calls_.take_frames();
    if (http_.has_head() && !take_parsed()) return false;
    if (step.needs_input) break;
  }
  pipelined_ = exchange_.pending && !lasts() && !http_.input().empty();
  if (http_.input().size() <= http1_read_bytes) return true;
  watcher().bad_client(remote(), "it sent too much data while a request was in flight");
  break_off();
  return false;
}

/// A call of etcd's API begins with its head, because its body may never end.
void http1_connection::take_head() {
  the_service().profile().set_agent(http_.field("User-Agent").value_or(""));
  const routed_request asked = routed(http_);
  const http_router::verdict verdict = routes_.judge(asked);
  exchange_.cors_origin = verdict.shares_body ? asked.origin : std::string();
  if (verdict.may_call) {
    if (http_.asks_for_websocket()) return calls_.begin_websocket();
    if (asked.method == "POST") calls_.begin_post();
  }
  if (http_.is_http_1_0() || http_.field("Expect") != "100-continue") return;
  http_.inform(100);
  flush();
}

/// Handles the parsed part of a request whose head is complete.
bool http1_connection::take_parsed() {
  const bool complete = http_.is_complete();
  if (complete) heard();
  const std::size_t body_bytes = http_.body().size();
  if (calls_.is_open()) {
    if (!complete && body_bytes == 0) return true;
    calls_.take_body();
    if (!wants_input()) return false;
    if (complete) exchange_.next_request();
    return true;
  }
  if (body_bytes > plain_body_bytes_max) return reject(413, "body limit exceeded");
  if (!complete) return true;
  exchange_.pending = true;
  const routed_request asked = routed(http_);
  exchange_.next_request();
  routes_.serve(only_plain_id, asked);
  return true;
}

void http1_connection::respond(std::int32_t, const http_response& r) {
  const bool lasted = std::exchange(plain_lasts_, false);
  exchange_.finish();
  if (broken()) return;
  exchange_.respond(r);
  if (lasted) end_input();
}

/// The connection reads on, to notice that the client leaves. So it can serve no request afterwards.
void http1_connection::will_last(std::int32_t) {
  plain_lasts_ = true;
  http_.close_afterwards();
  exchange_.may_read.set();
}

/// Refuses a request that breaks the HTTP/1.1 protocol.
bool http1_connection::reject(unsigned status, std::string_view why) {
  http_.close_afterwards();
  if (!http_.has_head()) exchange_.cors_origin.clear(); // it belongs to the previous request
  watcher().bad_client(remote(), std::format("it broke the HTTP/1.1 protocol: {}", why));
  if (calls_.is_open())
    calls_.reject(why);
  else
    exchange_.respond({status, "text/plain", std::string(why) + "\n"});
  return false;
}

reply_batch http1_connection::take_replies() {
  reply_batch came = calls_.all().take_replies();
  calls_.flush();
  return came;
}

void http1_connection::resume_waiting() {
  if (the_service().admission().has_memory()) exchange_.may_read.set();
  calls_.all().resume_waiting();
  calls_.flush();
}

void http1_connection::stop_reading() {
  stopping_ = true;
  calls_.all().stop();
  connection::stop_reading();
}

/// A request that lasts must end when its client leaves, but not when the node stops.
void http1_connection::reading_ended() {
  const bool client_left = lasts() && !stopping_;
  routes_.cancel(only_plain_id);
  if (client_left) break_off();
  calls_.all().close_streams();
}

std::optional<connection::overdue> http1_connection::close_reason(coro::time_point now) {
  static_cast<void>(calls_.all().check_deadlines(now));
  const bool late = now - exchange_.waiting_since >= the_service().options().handshake_timeout;
  const bool incomplete =
      lasts() ? calls_.takes_more() && calls_.awaits_text() : http_.has_begun() && !exchange_.pending;
  if (late && incomplete) return overdue::request;
  return connection::close_reason(now);
}

} // namespace quorumd::api::etcd
