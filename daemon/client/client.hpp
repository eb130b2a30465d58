#pragma once

#include "coro/entropy.hpp"
#include "coro/event.hpp"
#include "coro/net.hpp"
#include "coro/task_group.hpp"
#include "daemon/client/calls.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/frame.hpp"

#include <boost/assert/source_location.hpp>
#include <boost/system/result.hpp>

#include <chrono>
#include <cstdint>
#include <format>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::client {

/// The address of a server: a host and port, or the path of a Unix socket.
struct client_endpoint {
  coro::endpoint tcp;
  std::string socket_path; ///< if not empty, used instead of `tcp`

  /// The name of the endpoint in messages.
  [[nodiscard]] std::string name() const { return socket_path.empty() ? coro::to_string(tcp) : socket_path; }
  friend bool operator==(const client_endpoint&, const client_endpoint&) = default;
};

struct client_options {
  std::vector<client_endpoint> endpoints; ///< at least one; if one fails, the client tries the next
  std::string software = "quorumd " QUORUMD_VERSION;
  bool bulk = false;  ///< let other clients go first
  std::string user{}; ///< logs in on every connection, if authentication is on; empty: does not
  std::string password{};
  /// Returns the newest token, which is shown instead of a log-in. The client asks for each connection, and after a
  /// refusal.
  std::function<std::string()> token{};
  /// Every connection selects this keyspace. Empty or `default`: the port, the TLS server name or the certificate
  /// decides.
  std::string keyspace{};
  /// Keep dialing until a call's deadline. Otherwise a call fails after every endpoint was tried once.
  bool patient = false;
  /// For a long or slow line. The client dials only `endpoints`, and never a leader that a server names. It leaves a
  /// silent server only on hang_up(). While bytes cross the line, the time limit of a request that was sent begins
  /// anew. It looks at deadlines only ten times a second.
  bool far = false;
  /// For a client that outlives members. It leaves a server that lets a call expire. A single endpoint may stand for
  /// several members, so the client dials it again if the server is frozen or finds no leader.
  bool lasting = false;
  std::chrono::milliseconds connect_timeout{2000}; ///< maximum for dialing one endpoint, and for its hello
  std::chrono::milliseconds backoff_min{20};       ///< between rounds of dialing, and between attempts of a call
  std::chrono::milliseconds backoff_max{500};
};

/// An answer and the bytes that its views refer to.
struct client_answer {
  client_reply reply;
  chunk_ref bytes;
  std::vector<chunk_ref> pages{}; ///< further bytes, if the answer came in pages
};

/// Why the endpoints of a round gave no connection.
struct dial_failures {
  bool log_in_failed = false;
  bool is_denied = false; ///< an admin socket does not admit this user
  std::vector<boost::system::error_code> of_streams{};
};

/// Why a call failed.
class call_error {
 public:
  call_error() = default;
  call_error(request_errc code, std::string endpoint, const std::string& what, kv::error store = {},
             dial_failures dial = {})
      : code_(code)
      , endpoint_(std::move(endpoint))
      , message_(endpoint_.empty() ? what : std::format("{}: {}", endpoint_, what))
      , store_(store)
      , dial_(std::move(dial)) {}

  /// The server's error code. If the client gave up: `unknown`, `not_applied` or `timeout`; `none` if no endpoint could
  /// be reached. Only after `unknown` a command may have taken effect, or may yet do so.
  [[nodiscard]] request_errc code() const { return code_; }
  [[nodiscard]] const std::string& endpoint() const { return endpoint_; }
  /// One line that names the endpoint.
  [[nodiscard]] const std::string& message() const { return message_; }
  /// The store's error, if the code is `store`.
  [[nodiscard]] const kv::error& store() const { return store_; }
  /// Empty unless the call found no connection.
  [[nodiscard]] const dial_failures& dial() const { return dial_; }
  /// Whether the cluster has refused the request itself, so that a retry would not help.
  [[nodiscard]] bool is_refusal() const {
    return code_ == request_errc::store || code_ == request_errc::denied || code_ == request_errc::no_space ||
           code_ == request_errc::too_large || code_ == request_errc::invalid || code_ == request_errc::refused;
  }
  /// Whether a member or its connection has failed, so that a request that may be repeated can succeed later.
  [[nodiscard]] bool is_transient() const {
    return code_ == request_errc::none || code_ == request_errc::timeout || code_ == request_errc::unknown ||
           wire::worth_retrying(code_);
  }
  /// Whether the cluster has refused the user's password. The code is then `none`.
  [[nodiscard]] bool refuses_log_in() const { return is_refused_log_in(store_); }
  [[nodiscard]] static bool is_refused_log_in(const kv::error& e) {
    return e.code() == kv::errc::log_in_failed || e.code() == kv::errc::password_not_set;
  }

 private:
  request_errc code_ = request_errc::none;
  std::string endpoint_;
  std::string message_;
  kv::error store_;
  dial_failures dial_;
};
[[noreturn]] void throw_exception_from_error(const call_error& e, const boost::source_location& where);

using call_result = boost::system::result<client_answer, call_error>;
using client_body = request_body;

struct client_counters {
  std::uint64_t connections = 0; ///< connections made, including the hello
  std::uint64_t retries = 0;     ///< requests sent again
  /// The part of them that were commands with an unknown outcome (client::repeat::idempotent).
  std::uint64_t repeats = 0;
  std::uint64_t writes = 0; ///< system calls
  std::uint64_t frames_out = 0;
  std::uint64_t bytes = 0; ///< written and read
};

/// The server of a connection, as its hello describes it.
struct server_identity {
  std::string node_name;
  std::string cluster_name;
  cluster_id cluster;
  boot_id boot;
  bool hotstuff = false;
};

/// A session with the cluster over one connection at a time. Any number of coroutines may call at once: their requests
/// leave in one write, one reader completes them in the order of the replies, and one timer watches all deadlines.
///
/// The client moves to the leader that a server names. It moves to the next endpoint if one fails, is silent, or finds
/// no leader during its share of the time. Until the deadline it repeats requests that certainly had no effect: reads,
/// requests that were never sent, and requests that the server did not apply. If the connection breaks during a
/// command, the outcome is `unknown`, and the caller decides. The client does not leave a silent server while such a
/// command waits for its answer.
///
/// Belongs to one loop. Call stop() before destroying it; by then every call must have ended or its coroutine been
/// cancelled.
class client {
 public:
  client(coro::loop& l, coro::network& n, coro::entropy& e, client_options o);
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  ~client();

  /// Whether the client may repeat a command whose outcome is unknown.
  enum class repeat : std::uint8_t {
    certain,    ///< no: repeat only what certainly had no effect
    idempotent, ///< yes: repeating it has no further effect
  };

  /// Sends a request and returns its answer. A client_error becomes a call_error. The bytes that `body` refers to must
  /// live until then. If a server gave a reason for a failure, the client's own timeout does not replace it. `as`
  /// identifies a session's command.
  [[nodiscard]] coro::task<call_result> call(client_body body, coro::time_point deadline, repeat r = repeat::certain,
                                             kv::session_call as = {});

  // --- for one coroutine that keeps many requests in flight; nothing is repeated ---

  struct completion {
    std::uint64_t tag = 0;
    /// `none`: success; not_applied: the connection broke before the request was sent.
    request_errc code = request_errc::none;
  };
  /// Connects, unless the client is connected.
  [[nodiscard]] coro::task<boost::system::result<void, call_error>> connect(coro::time_point deadline);
  [[nodiscard]] bool connected() const { return up_ && !moving_; }
  /// Sends a request. take_completions() reports its outcome with the tag. Returns false and does nothing if there is
  /// no connection. The request is not repeated, but the client moves to another endpoint if this one cannot serve it.
  [[nodiscard]] bool submit(const client_body& body, coro::time_point deadline, std::uint64_t tag);
  /// Waits until requests have ended and appends their outcomes to `out`, which must outlive the wait. One waiter at a
  /// time.
  [[nodiscard]] coro::task<void> take_completions(std::vector<completion>& out);

  /// The endpoint of the current or last connection; empty before the first.
  [[nodiscard]] const std::string& endpoint() const { return endpoint_name_; }
  /// Whether that endpoint is a Unix socket.
  [[nodiscard]] bool uses_socket() const { return !current_.socket_path.empty(); }
  /// The server's name from its hello; empty before the first.
  [[nodiscard]] const std::string& node_name() const { return server_.node_name; }
  /// Just after a call, this is the server that answered it.
  [[nodiscard]] const server_identity& server() const { return server_; }
  [[nodiscard]] const client_counters& counters() const { return counters_; }

  /// Shows the newest token to the server, if it has changed. It counts for all later requests.
  void refresh_token();
  /// Under HotStuff, a lease or a session works only at the member that made it. Call this just after that member's
  /// answer: the client then takes requests back to it that others deny. Does nothing under Raft.
  void remember_owner();
  [[nodiscard]] const std::optional<client_endpoint>& owner() const { return owner_; }
  /// Resets the connection, so that the next call dials the next endpoint. A dial under way continues.
  void hang_up();
  /// Ends the connection. Waiting calls fail.
  [[nodiscard]] coro::task<void> stop();

 private:
  class call_scope;
  struct verdict;

  coro::task<void> run_connection();
  coro::task<void> run_writer();
  coro::task<void> run_sweeper();

  coro::task<std::string> establish(client_endpoint to);
  coro::task<std::string> await_hello();
  coro::task<std::string> log_in(std::chrono::milliseconds limit);
  void repeat_hello();
  coro::task<std::string> read_replies();
  coro::task<bool> wait_readable(std::shared_ptr<coro::stream> s);
  coro::task<void> wait_for_connection(client_call* c);
  coro::task<void> back_off(unsigned attempt, coro::time_point deadline);

  std::string note_error(std::uint64_t id, const client_error& e);
  std::string take_bytes();
  std::string take_frames();
  void take_reply(client_reply reply);
  bool flush(coro::stream& s);
  void encode(client_call& c, const client_body& body, const kv::session_call& as = {});
  void complete(client_call& c, call_end how);
  void wake_ready();
  void sweep();
  void follow_progress(coro::time_point now);
  bool take_back(const client_call& c);
  [[nodiscard]] unsigned patience() const;
  [[nodiscard]] bool is_silent(coro::time_point now);
  [[nodiscard]] bool is_worth_waiting() const;
  void end_silence(coro::time_point now);
  /// Whether another dial of the only endpoint may reach another member.
  [[nodiscard]] bool redials() const {
    return options_.lasting && options_.endpoints.size() == 1 && options_.endpoints.front().socket_path.empty();
  }
  [[nodiscard]] bool has_alternative() const { return options_.endpoints.size() > 1 || redials(); }
  void leave(const std::string& why);
  void close_stream();
  [[nodiscard]] std::chrono::milliseconds share_of(std::chrono::milliseconds left) const;
  [[nodiscard]] std::chrono::milliseconds dial_limit();
  std::string note_stream_error(const boost::system::error_code& e);
  void dial_failed(const client_endpoint& at, const std::string& why);
  void lose_connection(const std::string& why);
  void follow(std::string_view leader);
  void move_to(std::optional<client_endpoint> first);
  void move_on();
  [[nodiscard]] bool needs_owner(const client_error& e) const;
  void finish_move();
  [[nodiscard]] bool wanted() const { return calls_.open_count() != 0; }
  [[nodiscard]] verdict judge(client_call& c) const;

  // All members belong to the loop. The first four never change.
  coro::loop& loop_;
  coro::network& network_;
  coro::entropy& entropy_;
  const client_options options_;

  coro::task_group tasks_;
  coro::event demand_; ///< a call waits for a connection
  coro::event output_; ///< there are bytes to write
  coro::event sweep_wanted_;
  client_calls calls_;
  std::vector<std::uint64_t> ready_; ///< ids of calls to resume
  std::vector<std::uint64_t> waking_;
  std::vector<completion> completions_;
  client_waiter completed_;
  bool waking_now_ = false;
  bool stopped_ = false;

  // The connection.
  std::shared_ptr<coro::stream> stream_;
  wire::frame_reader reader_;
  byte_buffer out_;
  std::uint64_t enqueued_bytes_ = 0; ///< bytes appended to this connection's stream
  std::uint64_t written_bytes_ = 0;
  std::uint64_t crossed_bytes_ = 0; ///< see follow_progress()
  std::size_t in_flight_ = 0;
  bool heard_farewell_ = false; ///< the server has read none of the unanswered requests
  bool given_up_ = false;       ///< a request was sent whose reply nobody waits for any more
  coro::time_point heard_at_;   ///< when bytes last arrived, or were written while the server owed no answer
  bool owes_answer_ = false;    ///< a whole request was written since bytes last arrived
  std::size_t silences_ = 0;    ///< servers that were left because they did not answer; see patience()
  bool up_ = false;             ///< connected, and the hello is complete
  bool moving_ = false;         ///< to another endpoint, after everything in flight has ended
  std::optional<coro::time_point> hello_deadline_;
  std::optional<coro::time_point> probe_deadline_; ///< see end_silence()
  std::string endpoint_name_;
  server_identity server_;
  std::string token_; ///< from the options or the last log-in; empty: none is needed
  std::uint64_t token_changes_ = 0;
  client_endpoint current_;

  // Where to dial next.
  std::size_t next_ = 0;
  std::optional<client_endpoint> redirect_;
  std::optional<client_endpoint> owner_; ///< see remember_owner()
  std::optional<std::string> sent_away_; ///< a reply without a caller said to leave: to this leader, if not empty
  unsigned redirects_ = 0;               ///< redirects followed since the last success
  unsigned rounds_ = 0;                  ///< rounds of dialing without success
  std::size_t failed_in_round_ = 0;
  kv::error log_in_error_; ///< from the endpoint that was dialed last
  /// `refused` or `denied` if that endpoint turned the client away from its keyspace.
  request_errc turned_away_ = request_errc::none;
  std::string failures_; ///< the errors of this round
  dial_failures causes_; ///< the same, for programs
  std::string last_failure_;
  dial_failures last_causes_;
  std::string why_lost_;
  client_counters counters_;
};

} // namespace quorumd::client
