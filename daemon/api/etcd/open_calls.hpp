#pragma once

#include "consensus/types/spare_list.hpp"
#include "daemon/api/etcd/call_counts.hpp"
#include "daemon/api/etcd/carrier.hpp"
#include "daemon/api/etcd/event_encoder.hpp"
#include "daemon/api/etcd/grpc_status.hpp"
#include "daemon/api/etcd/grpc_text.hpp"
#include "daemon/api/etcd/methods.hpp"
#include "daemon/api/etcd/paged_answer.hpp"
#include "daemon/api/etcd/recipe.hpp"
#include "daemon/api/etcd/responses.hpp"
#include "daemon/api/etcd/staging.hpp"
#include "daemon/api/etcd/watch_stream.hpp"
#include "daemon/api/service.hpp"

#include <google/protobuf/arena.h>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::api::etcd {

/// The largest protobuf message that a request may have.
[[nodiscard]] std::size_t message_bytes_max(const session_options& o);

/// The head of a call, which comes before its messages.
struct call_head {
  std::string path; ///< only if the path names no known call
  method what = method::none;
  std::chrono::milliseconds timeout{0}; ///< 0: the client gave none
  std::string encoding;                 ///< the compression of the messages, if any
  node::credentials_ref by{};           ///< the caller
  enum class shown : std::uint8_t { nothing, token, first_token };
  shown by_header = shown::nothing; ///< the header that `by` is from
  bool needs_leader = false; ///< the call is refused without a leader. One that lasts ends if there is none for long
  // For the carrier.
  bool is_head = false; ///< the client wants only the answer's head
  std::size_t header_bytes = 0;
  bool is_grpc = false;
  bool is_post = false;

  /// A header with a token, of which the first counts. One that is `first` goes before the others. Returns whether
  /// this one counts.
  bool show_token(service& asks, std::string_view text, bool first);
};

/// The calls of etcd's API that one connection has under way, over any transport. It carries out each call and encodes
/// the answer. Messages in both directions have gRPC's prefix. The requests of one read are parsed into one arena and
/// passed to the group as one batch.
class open_calls {
 public:
  /// All connections share the encoder.
  open_calls(service& asks, carrier& by, event_encoder& events)
      : service_(asks)
      , carrier_(*this, by)
      , events_(events) {}
  ~open_calls();
  open_calls(const open_calls&) = delete;
  open_calls& operator=(const open_calls&) = delete;

  // --- on the connection's loop ---
  /// Begins a call. The carrier fills the head before it passes the first bytes.
  call_head& begin(std::int32_t id);
  /// Null: there is no such call.
  [[nodiscard]] call_head* find(std::int32_t id);
  /// Takes bytes of the call's messages. This and the functions below may answer the call before they return.
  void data(std::int32_t id, std::span<const std::byte> bytes);
  /// The request is complete.
  void whole(std::int32_t id);
  /// The client gave the call up, or has the whole answer.
  void closed(std::int32_t id);
  /// The socket took so many bytes of the call's answer. 0 bytes: it took a part of a message that counts when it is
  /// whole.
  void left(std::int32_t id, std::size_t bytes);
  /// The requests of this read were passed on.
  void end_of_read() { arena_.Reset(); }
  /// Continues calls that waited for room.
  void take_left();
  /// Takes the replies that arrived, which must belong to calls. Returns how many requests they answer.
  std::size_t take_from(service& s, std::size_t& bytes);
  /// Whether no call waits for room or for its next page.
  [[nodiscard]] bool settled() const { return waiting_.empty() && paged_ == 0; }
  /// The group may make replies that has_room() denied.
  void reply_room_came();
  /// The node stops. Ends the calls that last.
  void stop();
  /// The reader has ended. Closes the calls that last.
  void close_streams();
  /// Drops all answers that are still to be sent.
  void drop();
  /// Checks all calls regularly. With many calls it checks only once a second, and returns false in between.
  bool look(coro::time_point now);
  /// Bytes that answers in pages hold, besides those that the carrier has.
  [[nodiscard]] std::size_t page_bytes() const { return page_bytes_; }
  /// The calls whose request is incomplete and has not continued for so long.
  [[nodiscard]] std::vector<std::int32_t> late(coro::time_point now, coro::duration patience) const;
  // See service::protocol.
  void refuse(std::uint64_t id, node::request_errc why, std::string_view text);
  void refuse(std::uint64_t id, const kv::error& why);

  // --- on the group's loop: see service::protocol ---
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r);
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r);
  void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text);

 private:
  struct pages_under_way;
  /// A call that is not closed yet.
  struct call {
    call_head head;
    std::string body; ///< messages that were not taken yet
    coro::time_point began;
    coro::time_point since;     ///< when the call began, or when the last bytes of a call with many messages came
    bool whole = false;         ///< the request is complete
    bool asked = false;         ///< passed on, or answered
    bool over = false;          ///< its end was sent
    bool counted = false;       ///< counted as started, and not yet as ended
    std::size_t unanswered = 0; ///< messages without an answer, of a LeaseKeepAlive
    bool waits = false;         ///< the call is in waiting_
    bool looks = false;         ///< the call's command is in `body`, and is written if the answer is small enough
    std::shared_ptr<watch_stream> watches;  ///< for a Watch
    std::shared_ptr<recipe> steps;          ///< for a call that takes several steps
    std::shared_ptr<pages_under_way> pages; ///< for an answer that is sent in pages
    bool lasts = false;                     ///< counts in lasting_
    shared_pool* charged = nullptr;         ///< the pool that counts the call's own memory
  };

  /// Counts messages and ends of calls for metrics.
  class counting final : public carrier {
   public:
    counting(open_calls& of, carrier& to)
        : of_(of)
        , to_(to) {}
    [[nodiscard]] bool is_open(std::int32_t id) const override { return to_.is_open(id); }
    void answer(std::int32_t id, std::span<const std::byte> message) override {
      of_.count_sent(id);
      of_.service_.metrics().calls.sent_bytes += message.size();
      to_.answer(id, message);
    }
    void add(std::int32_t id, std::span<const std::byte> piece) override {
      of_.service_.metrics().calls.sent_bytes += piece.size();
      to_.add(id, piece);
    }
    void end(std::int32_t id, const grpc_status& s) override {
      of_.count_end(id, s.code);
      to_.end(id, s);
    }
    void cut_off(std::int32_t id, const grpc_status& s) override {
      of_.count_end(id, s.code);
      to_.cut_off(id, s);
    }
    void no_place() override { to_.no_place(); }
    void run(coro::task<void> t) override { to_.run(std::move(t)); }
    void said() override { to_.said(); }

   private:
    open_calls& of_;
    carrier& to_;
  };

  [[nodiscard]] service& the_service() { return service_; }
  [[nodiscard]] call_counts::of_method& counts_of(const call& c) { return service_.metrics().calls[c.head.what]; }
  void count_start(call& c);
  void count_sent(std::int32_t id);
  void count_end(std::int32_t id, grpc_code code);
  void count_end(call& c, grpc_code code);
  void take_call(std::int32_t id, call& c);
  void answer_or_ask(std::int32_t id, call& c);
  [[nodiscard]] bool refuse_call(std::int32_t id, call& c);
  [[nodiscard]] bool refuse_lasting(std::int32_t id, call& c);
  static void charge(call& c, shared_pool* to);
  /// Whether there is memory and a place for one more request.
  [[nodiscard]] bool may_take() const {
    return service_.may_ask() && service_.has_place() && !service_.awaits_its_standing();
  }
  void wait(std::int32_t id, call& c);
  void dispatch(std::int32_t id, call& c, std::string_view message);
  template <class Message, class Use>
  void parse(std::int32_t id, std::string_view message, Use use);
  // Calls about the node and its cluster (group_calls.cpp).
  void ask_group(std::int32_t id, const call& c, service::time_limits until, std::string_view message);
  void ask_auth(std::int32_t id, const call& c, service::time_limits until, std::string_view message);
  void move_leader(std::int32_t id, const service::access& a, service::time_limits until, std::uint64_t target);
  [[nodiscard]] static std::optional<grpc_status> objection_to(node::group& g, const client::member_change& c,
                                                               const client::member_row* whose);
  void change_members(node::group& g, const node::reply_to& to, const service::access& a, service::time_limits until,
                      const client::member_change& change);
  void add_member(std::int32_t id, const service::access& a, service::time_limits until, const std::string& address,
                  bool promote);
  void change_member(std::int32_t id, const service::access& a, service::time_limits until, std::uint64_t member,
                     client::member_change change);
  template <class Answer>
  void reply_message(node::group& g, const node::reply_to& to, const Answer& r);
  void reply_status(node::group& g, const node::reply_to& to, const grpc_status& s);
  /// Answers with what `make` fills in after the header, or with the status that it returns.
  template <class Response>
  void report(std::int32_t id, const service::access& a,
              std::function<std::optional<grpc_status>(node::group&, Response&)> make);
  void say_not_serving(std::int32_t id);
  void begin_recipe(std::int32_t id, call& c, std::string_view message);
  [[nodiscard]] kv::paging measured() const;
  void take_txn(std::int32_t id, call& c, service::time_limits until, std::string_view message);
  [[nodiscard]] bool look_first(std::int32_t id, call& c, service::time_limits until, const kv::txn& t);
  void write_looked(std::int32_t id);
  // Answers in pages (open_calls_pages.cpp).
  void take_pages(const staged& s);
  void add_piece(std::int32_t id, call& c, std::span<const std::byte> bytes);
  void ask_for_pages();
  void page_left(call& c, std::size_t bytes);
  void cut_off(std::int32_t id, call& c, const grpc_status& s);
  void cut_off_slow(coro::time_point now);
  void drop_pages(std::int32_t id, call& c);

  // Calls with many requests (streams.cpp).
  /// `in_turn`: the calls that waited before this one were served.
  void take_messages(std::int32_t id, call& c, bool in_turn = false);
  void begin_stream(std::int32_t id, call& c);
  void begin_watches(std::int32_t id, call& c);
  void take_message(std::int32_t id, call& c, std::string_view message);
  void take_watch_message(std::int32_t id, call& c, std::string_view message);
  void end_lasting(std::int32_t id, call& c, const grpc_status& s);
  void take_renewal(std::int32_t id, call& c, std::string_view message);
  [[nodiscard]] bool last_answer(std::int32_t id);
  template <class Do>
  void ask_watches(std::int32_t id, call& c, std::size_t held, Do act, std::optional<std::int64_t> cancels = {});

  void finish(std::int32_t id, const grpc_status& s);
  void refuse_with(std::int32_t id, const grpc_status& s);
  /// The message is invalid.
  void refuse_message(std::int32_t id) { finish(id, {grpc_code::internal, "grpc: error unmarshalling request"}); }
  void drop_body(call& c);

  service& service_;
  counting carrier_;
  event_encoder& events_;
  std::map<std::int32_t, call> calls_;
  spare_list<std::map<std::int32_t, call>::node_type> spare_; ///< nodes of closed calls, to be used again
  std::deque<std::int32_t> waiting_;                          ///< complete requests that wait for room
  google::protobuf::Arena arena_;
  wire::byte_buffer came_;     ///< records that the group staged
  std::size_t page_bytes_ = 0; ///< see page_bytes()
  std::size_t paged_ = 0;      ///< number of answers in pages
  std::size_t body_bytes_ = 0; ///< the size of incomplete requests
  std::size_t lasting_ = 0;    ///< number of calls that may last
  coro::time_point looked_at_; ///< when look() last checked all calls

  // The group's loop.
  void complete(wire::byte_buffer& out, const node::reply_to& to, std::size_t record, std::uint64_t bytes);
  response_writer responses_;
};

template <class Message, class Use>
void open_calls::parse(std::int32_t id, std::string_view message, Use use) {
  auto* const m = google::protobuf::Arena::CreateMessage<Message>(&arena_);
  if (m->ParseFromArray(message.data(), static_cast<int>(message.size()))) return use(*m);
  refuse_message(id);
}

} // namespace quorumd::api::etcd
