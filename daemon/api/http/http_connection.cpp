#include "daemon/api/http/http_connection.hpp"

#include "daemon/api/http/etcd_metrics.hpp"
#include "daemon/api/http/http_text.hpp"
#include "daemon/api/http/prometheus.hpp"
#include "daemon/api/web_rules.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/verb.hpp>
#include <boost/beast/websocket/rfc6455.hpp>

#include <algorithm>
#include <cstring>
#include <utility>

namespace quorumd::api {
namespace {

namespace http = boost::beast::http;

constexpr std::size_t read_room = std::size_t{16} * 1024;
constexpr std::uint32_t header_bytes_max = 16 * 1024;
/// For requests other than calls of etcd's API.
constexpr std::size_t body_bytes_max = std::size_t{64} * 1024;

/// As etcd answers.
std::string version_text(const emulated_etcd& as) {
  return std::string(R"({"etcdserver":")") + as.version + R"(","etcdcluster":")" + as.cluster_version() + "\"}";
}

/// Makes a text safe within a JSON string. Quotes and backslashes become apostrophes.
std::string json_text(std::string_view text) {
  std::string out;
  for (const char c : text)
    if (static_cast<unsigned char>(c) >= 0x20) out += c == '"' || c == '\\' ? '\'' : c;
  return out;
}

// etcd's texts.
constexpr std::string_view corrupt_trouble = "ALARM CORRUPT";
constexpr std::string_view leader_trouble = "RAFT NO LEADER";

/// One line for each check, in etcd's form. Checks after a failed one are left out.
std::string checks_text(bool live, std::string_view trouble) {
  const std::string_view read = live ? "serializable_read" : "linearizable_read";
  const auto passed = [](std::string_view check) { return "[+]" + std::string(check) + " ok\n"; };
  const auto failed = [&](std::string_view check) {
    return "[-]" + std::string(check) + " failed: " + std::string(trouble) + "\n";
  };
  if (trouble == corrupt_trouble) return failed("data_corruption");
  return (live ? std::string() : passed("data_corruption")) + (trouble.empty() ? passed(read) + "ok\n" : failed(read));
}

} // namespace

http_connection::http_connection(const service::parts& p, std::unique_ptr<coro::stream> s, const session_options& o,
                                 observer& watcher, const helpers& h, etcd::event_encoder& events,
                                 std::span<const std::byte> begun)
    : connection(p, std::move(s), o, watcher)
    , reports_(h.reports)
    , profiles_(h.profiles)
    , calls_(the_service(), *this, events)
    , answered_(p.loop)
    , since_(since()) {
  the_service().read_at(since());
  expect_request();
  read_.append(begun);
}

http_connection::~http_connection() {
  hold_text(0);
}

void http_connection::expect_request() {
  parser_.emplace();
  parser_->eager(true);
  parser_->header_limit(header_bytes_max);
  parser_->body_limit(2 * etcd::message_bytes_max(the_service().options())); // JSON is longer than protobuf
  begun_ = false;
  routed_ = false;
  since_ = the_service().loop().now();
}

coro::task<bool> http_connection::read_once() {
  // While a client's answers or requests take all its memory, nothing more is read from it.
  if ((under_way_ && !lasts()) || !the_service().may_ask()) {
    co_await answered_.wait();
    co_return true;
  }
  if (std::exchange(more_, false)) { // bytes that were read with the previous request
    const bool good = take_bytes();
    the_service().submit();
    co_return good;
  }
  if (!keep_ && !lasts()) co_return false;
  std::byte* const room = read_.prepare(read_room);
  auto reading = read_into({room, read_room});
  const auto n = co_await std::move(reading);
  if (!n) co_return false;
  if (*n == 0) co_return true;
  read_.commit(*n);
  const bool good = take_bytes();
  auto turn = end_turn();
  co_await std::move(turn);
  co_return good;
}

/// False: nothing more is to be read.
bool http_connection::take_bytes() {
  if (socket_) return take_frames();
  while ((!under_way_ || takes_more()) && (keep_ || lasts()) && !read_.empty()) {
    begun_ = true;
    boost::system::error_code wrong;
    const std::size_t used = parser_->put(boost::asio::buffer(read_.bytes().data(), read_.size()), wrong);
    read_.consume(used);
    const bool large = wrong == http::error::header_limit || wrong == http::error::body_limit;
    if (wrong && wrong != http::error::need_more) return reject(large ? 413 : 400, wrong.message());
    if (parser_->is_header_done() && !std::exchange(routed_, true)) take_head();
    if (socket_) return take_frames();
    if (!take_parsed()) return false;
    if (used == 0 || wrong) break;
  }
  more_ = under_way_ && !lasts() && !read_.empty();
  if (read_.size() <= read_room) return true;
  watcher().bad_client(remote(), "it sent too much data while a request was under way");
  break_off();
  return false;
}

/// Handles the parsed part of the request. False: nothing more is to be read.
bool http_connection::take_parsed() {
  if (!routed_) return true;
  const bool whole = parser_->is_done();
  if (whole) {
    heard();
    keep_ = keep_ && parser_->keep_alive();
  }
  if (call_) {
    std::string& body = parser_->get().body();
    if ((whole || !body.empty()) && !feed_call(body, whole)) return false;
    if (whole) expect_request();
    return true;
  }
  if (parser_->get().body().size() > body_bytes_max) return reject(413, "body limit exceeded");
  if (!whole) return true;
  const parser::value_type request = parser_->release();
  expect_request();
  take(request);
  return true;
}

etcd::method http_connection::find_call(std::string_view path) {
  return etcd::known_to(the_service().options().etcd, etcd::find_json_method(path));
}

/// The request's head is complete. Begins a call, if it is one of etcd's API.
void http_connection::take_head() {
  const auto& request = parser_->get();
  only_head_ = request.method() == http::verb::head;
  const etcd::method what = find_call(target_of({request.target().data(), request.target().size()}).path);
  take_web_rules();
  if (what != etcd::method::none && !the_service().options().only_watched && !astray_ && !foreign_) {
    if (boost::beast::websocket::is_upgrade(request)) return begin_socket(what);
    if (request.method() == http::verb::post) begin_call(what);
  }
  if (request.version() < 11 || request[http::field::expect] != "100-continue") return;
  write_text(out(), "HTTP/1.1 100 Continue\r\n\r\n");
  recount();
  wake_writer();
}

/// Checks the request's host, and the rights of the web page that sent it.
void http_connection::take_web_rules() {
  const auto& request = parser_->get();
  static const web_rules none;
  const web_rules& rules = the_service().options().web ? *the_service().options().web : none;
  const auto text_of = [&](http::field f) {
    const auto text = request[f];
    return std::string_view(text.data(), text.size());
  };
  cors_.clear();
  const request_target target = target_of({request.target().data(), request.target().size()});
  const std::string_view host = target.host.empty() ? text_of(http::field::host) : target.host; // RFC 9112, 3.2.2
  const std::string_view origin = text_of(http::field::origin);
  astray_ = !rules.is_called(host);
  foreign_ = !rules.may_call(origin, host);
  if (astray_ || !rules.reads(origin)) return;
  cors_ = "Access-Control-Allow-Origin: " + std::string(origin) +
          "\r\nAccess-Control-Allow-Methods: POST, GET, OPTIONS\r\n"
          "Access-Control-Allow-Headers: accept, content-type, authorization\r\nVary: Origin\r\n";
}

/// Refuses a request that breaks the HTTP/1.1 protocol.
bool http_connection::reject(unsigned status, std::string_view why) {
  keep_ = false;
  if (!routed_) only_head_ = false; // it belongs to the previous request
  watcher().bad_client(remote(), "it broke the HTTP/1.1 protocol: " + std::string(why));
  if (call_)
    fail_call({etcd::grpc_code::invalid_argument, std::string(why)});
  else
    answer(status, "text/plain", std::string(why) + "\n");
  return false;
}

void http_connection::take(const parser::value_type& request) {
  const auto [host, path, query] = target_of({request.target().data(), request.target().size()});
  const bool is_read = request.method() == http::verb::get || only_head_;
  if (astray_) return answer(421, "text/plain", "the request's host is not in http.host_whitelist\n");
  if (!cors_.empty() && request.method() == http::verb::options) return answer(200, "text/plain", {});
  const bool only_watched = the_service().options().only_watched;
  if (foreign_ && etcd::is_json_path(path))
    return answer(403, "text/plain", "http.cors_origins does not allow pages of this origin to call this node\n");
  if (etcd::is_json_path(path) && !only_watched) {
    const bool known = find_call(path) != etcd::method::none;
    const etcd::grpc_status why = known ? etcd::grpc_status{etcd::grpc_code::unimplemented, "Method Not Allowed"}
                                        : etcd::grpc_status{etcd::grpc_code::not_found, "Not Found"};
    return answer(known ? 405 : 404, "application/json", etcd::json_error(why));
  }
  if (is_pprof_path(path)) return take_pprof(is_read, path, query);
  const bool known =
      path == "/health" || path == "/livez" || path == "/readyz" || path == "/version" || path == "/metrics";
  if (!known)
    return answer(404, "text/plain",
                  std::string("unknown path; this port serves ") + (only_watched ? "" : "/v3, ") +
                      "/health, /livez, /readyz, /version, /metrics and /debug/pprof\n");
  if (!is_read) return answer(405, "text/plain", "this path accepts only GET\n");
  if (path == "/version") return answer(200, "application/json", version_text(the_service().options().etcd));
  if (path == "/metrics") return ask_metrics();
  if (path != "/health") {
    const bool live = path == "/livez";
    if (has_parameter(query, "verbose") || parameter_of(query, "verbose"))
      return ask_health(live ? asked::live_verbose : asked::ready_verbose, live);
    return ask_health(live ? asked::live : asked::ready, live);
  }
  const bool but_space = has_parameter(query, "exclude=NOSPACE");
  ask_health(but_space ? asked::health_but_for_space : asked::health, has_parameter(query, "serializable=true"));
}

void http_connection::ask_health(asked how, bool serializable) {
  if (!serializable && !the_service().node().leader().known()) return say_health(how, leader_trouble);
  under_way_ = true;
  const client::range_read any{.request = {.key = std::string_view("\0", 1), .count_only = true, .skip_count = true},
                               .serializable = serializable};
  const auto patience = std::min(health_patience, the_service().options().timeout_default);
  the_service().range(health_id, static_cast<std::uint32_t>(how), the_service().limits(patience), {}, any, true);
}

void http_connection::ask_metrics() {
  if (reports_ == nullptr || the_service().options().only_health)
    return answer(503, "text/plain", "this node cannot serve metrics on this connection\n");
  if (!the_service().take_place(health_id)) return;
  under_way_ = true;
  const bool begun = reports_->report(the_service().loop(), [this](const client::metrics_reply& m) {
    the_service().leave_place();
    answered();
    if (broken()) return;
    const std::string more = etcd_metrics_text(m, the_service().options().etcd.version);
    answer(200, "text/plain; version=0.0.4; charset=utf-8", prometheus_text(m) + process_metrics_text(m) + more);
  });
  if (begun) return;
  the_service().leave_place();
  answered();
  answer(503, "text/plain", "too many requests for metrics are under way; try again\n");
}

void http_connection::answer(unsigned status, std::string_view type, std::string_view body, std::string_view more) {
  const std::string lines = cors_ + std::string(more);
  write_head(out(), {.status = status, .type = type, .length = body.size(), .keep = keep_, .more = lines});
  if (!only_head_) write_text(out(), body);
  recount();
  wake_writer();
}

/// The connection may take the next request.
void http_connection::answered() {
  under_way_ = false;
  answered_.set();
}

void http_connection::say_health(asked how, std::string_view trouble) {
  const bool healthy = trouble.empty();
  const unsigned status = healthy ? 200 : 503;
  if (how == asked::live || how == asked::ready)
    return answer(status, "text/plain", healthy ? "ok" : std::string(trouble) + "\n");
  if (how == asked::live_verbose || how == asked::ready_verbose)
    return answer(status, "text/plain", checks_text(how == asked::live_verbose, trouble));
  std::string body = std::string(R"({"health":")") + (healthy ? "true" : "false") + '"';
  if (!the_service().options().etcd.before_3_5()) body += R"(,"reason":")" + json_text(trouble) + '"';
  answer(status, "application/json", body + '}');
}

/// Stages the arguments of say_health(). On the group's loop.
void http_connection::stage_health(wire::byte_buffer& out, const node::reply_to& to, std::string_view trouble) {
  node::group& g = the_service().node().the_group();
  const auto how = static_cast<asked>(to.slot);
  if (!g.corrupt().empty()) trouble = corrupt_trouble;
  if (trouble.empty() && how == asked::health && g.is_full()) trouble = "ALARM NOSPACE";
  etcd::stage_message(out, etcd::staged_kind::answer, health_id, [&](wire::byte_buffer& b) {
    const auto first = static_cast<std::byte>(to.slot);
    b.append({&first, 1});
    write_text(b, trouble);
    return 1 + trouble.size();
  });
}

void http_connection::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  if (to.id == health_id) return stage_health(out, to, {});
  calls_.encode(out, to, r);
}

void http_connection::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) {
  calls_.encode(out, to, r);
}

void http_connection::encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why,
                             std::string_view text, std::string_view) {
  if (to.id == health_id) return stage_health(out, to, text);
  calls_.encode(out, to, why, text);
}

void http_connection::refuse(std::uint64_t id, node::request_errc why, std::string_view text) {
  if (id != health_id) return calls_.refuse(id, why, text);
  answered();
  answer(503, "text/plain", std::string(text) + "\n");
}

void http_connection::refuse(std::uint64_t id, const kv::error& why) {
  if (id != health_id) return calls_.refuse(id, why);
  answered();
  answer(503, "text/plain", why.message() + "\n");
}

std::size_t http_connection::take_from(service& s) {
  std::size_t bytes = 0;
  const std::size_t answers = calls_.take_from(s, bytes);
  answers_came(bytes);
  recount();
  close_ended();
  return answers;
}

void http_connection::stop_reading() {
  stopping_ = true;
  calls_.stop();
  connection::stop_reading();
}

/// A request that lasts must end when its client leaves, but not when the node stops.
void http_connection::reading_ended() {
  const bool nobody_hears = lasts() && !stopping_;
  if (profiling_) profiles_->cancel(this);
  if (nobody_hears) break_off();
  calls_.close_streams();
}

void http_connection::sent(std::size_t bytes) {
  answers_left(bytes);
  left_ += bytes;
  for (; !parts_.empty() && parts_.front().end <= left_; parts_.pop_front())
    calls_.left(parts_.front().id, parts_.front().message_bytes);
  // The client may need long for one part. While the socket takes bytes of it, the client reads.
  if (!parts_.empty()) calls_.left(parts_.front().id, 0);
}

void http_connection::recount() {
  answers_hold(out().size() + calls_.page_bytes());
}

void http_connection::drop_replies() {
  calls_.drop();
  parts_.clear();
  left_ += out().size();
  out().clear();
  recount();
}

std::string http_connection::complaint(coro::time_point now) {
  static_cast<void>(calls_.look(now));
  const bool late = now - since_ >= the_service().options().handshake_timeout;
  const bool waits = lasts() ? takes_more() && call_->json.bytes() != 0 : begun_ && !under_way_;
  if (late && waits) return "it did not complete a request in time";
  return connection::complaint(now);
}

} // namespace quorumd::api
