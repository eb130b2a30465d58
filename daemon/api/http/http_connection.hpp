#pragma once

#include "daemon/api/connection.hpp"
#include "daemon/api/etcd/json_call.hpp"
#include "daemon/api/etcd/open_calls.hpp"
#include "daemon/api/http/pprof.hpp"
#include "daemon/api/http/websocket.hpp"
#include "daemon/api/profiler.hpp"
#include "daemon/api/reporter.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::api {

/// A connection that speaks HTTP/1.1. It serves /health, /livez, /readyz, /version, /metrics and /debug/pprof, and
/// etcd's API in JSON, also over a WebSocket. One request at a time is under way.
class http_connection final : public connection, private etcd::carrier {
 public:
  /// Sources of data about the whole process.
  struct helpers {
    reporter* reports = nullptr;  ///< null: there are no metrics
    profiler* profiles = nullptr; ///< null: this client may take no profile
  };
  /// `begun` has the bytes that were read before. All connections share the encoder.
  http_connection(const service::parts& p, std::unique_ptr<coro::stream> s, const session_options& o, observer& watcher,
                  const helpers& h, etcd::event_encoder& events, std::span<const std::byte> begun);
  ~http_connection() override;

  void stop_reading() override;

 private:
  /// The form of a health check's answer.
  enum class asked : std::uint32_t { health, health_but_for_space, live, ready, live_verbose, ready_verbose };
  /// The id of a health check. Calls have other ids.
  static constexpr std::int32_t health_id = 0;

  // service::protocol
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text,
              std::string_view leader) override;
  void refuse(std::uint64_t id, node::request_errc why, std::string_view text) override;
  void refuse(std::uint64_t id, const kv::error& why) override;
  void reply_room_came() override { calls_.reply_room_came(); }

  // connection
  [[nodiscard]] coro::task<bool> read_once() override;
  std::size_t take_from(service& s) override;
  [[nodiscard]] bool all_made() const override { return broken() || calls_.settled(); }
  void take_left() override;
  [[nodiscard]] bool reads_always() const override { return true; }
  void sent(std::size_t bytes) override;
  void drop_replies() override;
  void reading_ended() override;
  [[nodiscard]] std::string complaint(coro::time_point now) override;

  // etcd::carrier (gateway.cpp)
  [[nodiscard]] bool is_open(std::int32_t id) const override;
  void answer(std::int32_t id, std::span<const std::byte> message) override;
  void add(std::int32_t id, std::span<const std::byte> piece) override;
  void end(std::int32_t id, const etcd::grpc_status& s) override;
  void cut_off(std::int32_t id, const etcd::grpc_status& s) override;
  void no_place() override { watcher().too_many(remote()); }
  void run(coro::task<void> t) override { connection::run(std::move(t)); }
  void said() override;

  using parser = boost::beast::http::request_parser<boost::beast::http::string_body>;

  void expect_request();
  [[nodiscard]] bool take_bytes();
  [[nodiscard]] bool take_parsed();
  [[nodiscard]] etcd::method find_call(std::string_view path);
  void take_head();
  void take_web_rules();
  void take(const parser::value_type& request);
  bool reject(unsigned status, std::string_view why);
  void ask_health(asked how, bool serializable);
  void ask_metrics();
  void take_pprof(bool is_read, std::string_view path, std::string_view query);
  void serve_pprof(bool is_read, std::string_view path, std::string_view query);
  void answer_pprof(const pprof_page& page);
  void say_health(asked how, std::string_view trouble);
  void stage_health(wire::byte_buffer& out, const node::reply_to& to, std::string_view trouble);
  /// `more` has whole lines for the head.
  void answer(unsigned status, std::string_view type, std::string_view body, std::string_view more = {});
  void answered();
  /// Tells the service how many bytes this client's answers take.
  void recount();

  /// A call of etcd's API in JSON (gateway.cpp).
  struct json_request {
    std::int32_t id = 0;
    etcd::json_call json;
    bool whole = false;     ///< the whole request was read
    bool begun = false;     ///< the head of the answer was written
    bool chunked = false;   ///< the answer has a length in front of each part
    bool in_pieces = false; ///< the answer is one object, written while it is made
  };
  /// A part of an answer that the socket has not taken yet.
  struct part {
    std::size_t end; ///< its end, counted from the connection's first byte
    std::size_t message_bytes;
    std::int32_t id;
  };
  void begin_call(etcd::method what);
  void begin_socket(etcd::method what);
  [[nodiscard]] bool take_frames();
  void take_text(std::string_view text);
  void flush_socket();
  [[nodiscard]] bool feed_call(std::string& body, bool whole);
  bool fail_call(const etcd::grpc_status& s);
  void say(std::string_view text, std::size_t message_bytes);
  void said_part(std::size_t message_bytes);
  void end_call();
  void close_ended();
  void hold_text(std::size_t bytes);
  [[nodiscard]] bool goes_on() const { return call_ && call_->json.answers_go_on(); }
  /// Whether the request may take long. The connection then reads on, at least to notice that the client leaves.
  [[nodiscard]] bool lasts() const { return profiling_ || (call_ && (socket_ || call_->json.lasts())); }
  /// Whether the call may get more messages.
  [[nodiscard]] bool takes_more() const { return call_ && lasts() && !call_->whole; }

  reporter* const reports_;
  profiler* const profiles_;
  etcd::open_calls calls_;
  coro::event answered_; ///< the request under way was answered
  std::optional<parser> parser_;
  wire::byte_buffer read_;
  coro::time_point since_; ///< when the connection began to wait for the request, or to read it
  bool begun_ = false;     ///< some bytes of the request arrived
  bool routed_ = false;    ///< the request's head was handled
  bool under_way_ = false; ///< a request is being answered
  bool profiling_ = false; ///< the request under way is a profile
  bool more_ = false;      ///< bytes of the next request were read
  bool keep_ = true;       ///< the connection stays open after this request
  bool stopping_ = false;  ///< the node stops
  bool only_head_ = false; ///< the request asks only for the answer's head
  bool astray_ = false;    ///< the request's host is not on the whitelist
  bool foreign_ = false;   ///< the request comes from a web page that may not call this node
  std::string cors_;       ///< lines in the answer's head for pages of other origins
  std::optional<json_request> call_;
  std::unique_ptr<websocket> socket_; ///< carries the call's messages, if it is a WebSocket
  std::int32_t last_call_ = 0;        ///< the id of the newest call
  std::optional<std::int32_t> ended_; ///< an ended call, which is to be closed
  std::size_t text_held_ = 0;         ///< bytes of incomplete JSON that the service counts
  std::size_t left_ = 0;              ///< bytes that the socket took since the connection's beginning
  std::deque<part> parts_;            ///< parts that the socket has not taken yet
};

} // namespace quorumd::api
