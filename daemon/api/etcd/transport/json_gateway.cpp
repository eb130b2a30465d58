#include "daemon/api/etcd/transport/json_gateway.hpp"

#include "daemon/api/etcd/calls/carrier.hpp"
#include "daemon/api/etcd/calls/json_call.hpp"
#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/calls/open_calls.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// Translates between the JSON of an HTTP/1.1 connection and the messages of open_calls.
class json_gateway final : public etcd_gateway, private carrier {
 public:
  json_gateway(service& s, host& h, http_routes& routes, observer& log, event_encoder& events)
      : service_(s)
      , host_(h)
      , observer_(log)
      , calls_(s, *this, routes, events) {}
  ~json_gateway() override { charge_text(0); }

  /// JSON is longer than protobuf.
  [[nodiscard]] std::size_t text_bytes_max() const override { return 2 * message_bytes_max(service_.options()); }

  [[nodiscard]] call_traits begin(const request_head& request, call_sink& sink) override;
  void take_text(std::string_view text, bool last) override;
  [[nodiscard]] bool awaits_text() const override { return call_ && (call_->needs_end || call_->json.bytes() != 0); }
  void reject(std::string_view why) override { fail({grpc_code::invalid_argument, std::string(why)}); }
  void cancel() override;
  void sent(std::int32_t id, std::size_t message_bytes) override { calls_.left(id, message_bytes); }

  answered take_replies() override { return calls_.take_replies(); }
  void close_ended() override;
  void resume() override;
  void look_after(coro::time_point now) override { static_cast<void>(calls_.look(now)); }
  void stop() override { calls_.stop(); }
  void reading_ended() override { calls_.close_streams(); }
  void drop_replies() override { calls_.drop(); }
  [[nodiscard]] bool settled() const override { return calls_.settled(); }

 private:
  struct current_call {
    std::int32_t id;
    json_call json;
    call_sink& sink;
    bool has_no_end; ///< see request_head
    bool needs_end;  ///< the call starts only when its request is complete
  };

  // carrier
  [[nodiscard]] bool is_open(std::int32_t id) const override { return is_current(id); }
  void answer(std::int32_t id, std::span<const std::byte> message) override;
  void add(std::int32_t id, std::span<const std::byte> piece) override;
  void end(std::int32_t id, const grpc_status& s) override;
  void cut_off(std::int32_t id, const grpc_status& s) override;
  void no_place() override { observer_.too_many(service_.client()); }
  void run(coro::task<void> t) override { host_.spawn(std::move(t)); }
  void said() override { close_ended(); }

  [[nodiscard]] bool is_current(std::int32_t id) const { return call_ && call_->id == id; }
  void fail(const grpc_status& s);
  void release();
  void charge_text(std::size_t bytes);

  service& service_;
  host& host_;
  observer& observer_;
  open_calls calls_;
  std::optional<current_call> call_;
  std::int32_t last_id_ = 0;
  std::optional<std::int32_t> ended_; ///< a call that has ended, and that open_calls still has
  std::size_t charged_bytes_ = 0;     ///< incomplete JSON that counts as memory for requests
};

etcd_gateway::call_traits json_gateway::begin(const request_head& request, call_sink& sink) {
  close_ended();
  const method what = find_json_method(request.path);
  call_.emplace(current_call{.id = ++last_id_,
                             .json = json_call(what),
                             .sink = sink,
                             .has_no_end = request.has_no_end,
                             .needs_end = !goes_on(what) && !request.has_no_end});
  const call_traits traits{.id = call_->id, .streams = call_->json.answers_go_on(), .lasts = call_->json.lasts()};
  call_head& head = calls_.begin(traits.id);
  head.path = request.path;
  head.what = what;
  if (const auto timeout = parse_timeout(request.timeout)) head.timeout = *timeout;
  for (const auto& token : {request.metadata_token, request.authorization})
    if (token) head.show_token(service_, *token, true);
  head.needs_leader = request.needs_leader;
  return traits;
}

void json_gateway::take_text(std::string_view text, bool last) {
  const std::int32_t id = call_->id;
  json_call& json = call_->json;
  if (const call_head* const head = calls_.find(id)) service_.rights().meet(head->by);
  if (json.bytes() + text.size() > text_bytes_max()) return fail(request_too_large());
  if (!service_.budget().has_room_for(text.size(), json.bytes())) return fail(no_room_for_request());
  std::string messages;
  bool valid = json.take(std::as_bytes(std::span(text)), messages);
  const bool complete = last || (call_->has_no_end && json.has_all());
  if (valid && complete) valid = json.finish(messages);
  charge_text(json.bytes());
  if (complete) call_->sink.request_complete();
  if (!valid) return fail({grpc_code::invalid_argument, json.wrong()});
  if (!messages.empty()) calls_.data(id, std::as_bytes(std::span(messages)));
  if (complete) calls_.whole(id);
  calls_.end_of_read();
  close_ended();
}

void json_gateway::fail(const grpc_status& s) {
  end(call_->id, s);
  close_ended();
}

void json_gateway::cancel() {
  release();
  close_ended();
}

void json_gateway::resume() {
  calls_.take_left();
  close_ended();
}

void json_gateway::answer(std::int32_t id, std::span<const std::byte> message) {
  if (is_current(id)) call_->sink.send_message(call_->json.answer(message), message.size());
}

void json_gateway::add(std::int32_t id, std::span<const std::byte> piece) {
  if (!is_current(id)) return;
  std::string text;
  if (!call_->json.add(piece, text))
    return cut_off(id, {grpc_code::internal, "etcdserver: the answer is no valid message"});
  call_->sink.send_piece(text, piece.size());
}

void json_gateway::end(std::int32_t id, const grpc_status& s) {
  if (!is_current(id)) return;
  std::optional<failure> error;
  if (s.code != grpc_code::ok) {
    const std::string last_line = json_call::last_line(s);
    error = failure{http_status_of(s.code), call_->json.answers_go_on() ? last_line : json_error(s), last_line};
  }
  call_->sink.end(error);
  release();
}

void json_gateway::cut_off(std::int32_t id, const grpc_status& s) {
  if (!is_current(id)) return;
  observer_.bad_client(service_.client(), "its answer ended early: " + s.text);
  call_sink& sink = call_->sink;
  release();
  sink.cut_off();
}

/// open_calls may be the caller here, and must not lose a call then. So close_ended() closes the call later.
void json_gateway::release() {
  if (!call_) return;
  ended_ = call_->id;
  call_.reset();
  charge_text(0);
}

void json_gateway::close_ended() {
  if (const auto id = std::exchange(ended_, std::nullopt)) calls_.closed(*id);
}

void json_gateway::charge_text(std::size_t bytes) {
  if (bytes > charged_bytes_)
    service_.memory().requests.take(bytes - charged_bytes_);
  else
    service_.memory().requests.give(charged_bytes_ - bytes);
  charged_bytes_ = bytes;
}

} // namespace

std::unique_ptr<etcd_gateway> make_json_gateway(service& s, etcd_gateway::host& host, http_routes& routes,
                                                observer& log, event_encoder& events) {
  return std::make_unique<json_gateway>(s, host, routes, log, events);
}

bool known_paths::has_call(std::string_view path) const {
  return known_to(as_, find_json_method(path)) != method::none;
}

std::optional<etcd_paths::refusal> known_paths::refusal_of(std::string_view path) const {
  if (!is_json_path(path)) return std::nullopt;
  if (has_call(path)) return refusal{405, json_error({grpc_code::unimplemented, "Method Not Allowed"})};
  return refusal{404, json_error({grpc_code::not_found, "Not Found"})};
}

std::string_view known_paths::grpc_type_of(std::string_view grpc_path) const {
  const method m = find_method(grpc_path);
  return goes_on(m) ? "bidi_stream" : answers_go_on(m) ? "server_stream" : "unary";
}

} // namespace quorumd::api::etcd
