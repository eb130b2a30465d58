#pragma once

#include "consensus/types/chunk.hpp"
#include "coro/loop.hpp"
#include "daemon/api/auth/early_writes.hpp"
#include "daemon/api/auth/tokens.hpp"
#include "daemon/api/emulated.hpp"
#include "daemon/api/guest_status.hpp"
#include "daemon/api/reply_account.hpp"
#include "daemon/api/reply_channel.hpp"
#include "daemon/api/request_limiter.hpp"
#include "daemon/api/session_metrics.hpp"
#include "daemon/api/shared_memory.hpp"
#include "daemon/client/protocol.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"
#include "daemon/node/requests/request.hpp"
#include "wire/byte_buffer.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::api {

/// The time limit of a health check without one. It is short because health checkers give up soon.
inline constexpr std::chrono::milliseconds health_patience{1'000};
/// The error for clients beyond limits.clients_max.
inline constexpr const char* too_many_clients = "this node has as many clients as limits.clients_max allows";

class keyspace_hosts;
class keyspace_route;
struct web_rules;

struct session_options {
  std::chrono::milliseconds timeout_default{5'000}; ///< for requests without a time limit
  std::chrono::milliseconds timeout_max{60'000};
  std::size_t inflight_max = 4'096; ///< requests of one connection
  /// HTTP/2 streams of one connection. Calls that last may use seven eighths of them, so that a put always finds one.
  std::uint32_t streams_max = 32'768;
  /// Memory for one connection: half for requests under way, half for replies that the socket has not taken.
  std::size_t queue_bytes_max = std::size_t{16} * 1024 * 1024;
  std::size_t request_bytes_max = kv::request_bytes_max; ///< keys and values of one command
  std::size_t txn_operations_max = kv::operations_max;
  /// A range that is not sorted by key fails if its answer takes more. Only in etcd's API.
  std::size_t sorted_bytes_max = std::size_t{64} * 1024 * 1024;
  std::chrono::milliseconds handshake_timeout{10'000};  ///< until the first whole request
  std::chrono::milliseconds progress_interval{600'000}; ///< for watches with progress_notify
  emulated_etcd etcd{};
  std::shared_ptr<const web_rules> web{}; ///< none: any host is accepted, and no other origin
  bool only_watched = false;              ///< only health and metrics may be read, no keys
  bool profiles = false;                  ///< this client may take profiles over HTTP
  bool only_health =
      false; ///< this client is beyond limits.clients_max: it may ask for health and status, and is closed soon
  /// The caller of requests that name none: the administrator, or the user of a client certificate.
  node::credentials_ref own{};
  std::optional<kv::admin_level> admin{}; ///< set on the admin socket
  const live_jwt_keys* jwt = nullptr;
  bool open_members_and_renewals = false;           ///< etcd's MemberList and LeaseKeepAlive need no user
  const node::auth_view* open_if_lenient = nullptr; ///< likewise, if this store is lenient
  bool https_clients = false;                       ///< the scheme of the members' client URLs
  bool https_peers = false;                         ///< the scheme of their peer URLs
  std::shared_ptr<const keyspace_route> route{};    ///< null: the members' usual addresses serve this client
  std::shared_ptr<const keyspace_hosts> hosts{};    ///< set if a request's host can name a keyspace

  [[nodiscard]] bool opens_members_and_renewals() const {
    return open_members_and_renewals || (open_if_lenient != nullptr && open_if_lenient->is_lenient());
  }
};

/// Connects one client connection of any protocol with the group. It checks requests and their deadlines, limits their
/// memory, passes the requests of each read to the group as one batch, and brings the answers back.
///
/// A client may use only a part of this node's memory. While its requests or replies take all of that, the connection
/// must not read (may_ask()), and the group makes no large reply for it. Every request that was passed on is answered
/// exactly once, at its deadline at the latest. The service must exist until then.
class service final : public node::reply_sink {
 public:
  /// Encodes answers for a connection. `id` and `slot` of a reply_to are those that the protocol gave to the request.
  class protocol {
   public:
    // On the group's loop. Each call appends one reply. The views are valid during the call.
    virtual void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) = 0;
    virtual void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) = 0;
    /// `leader` is the client address of the leader, if another node leads and its address is known.
    virtual void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text,
                        std::string_view leader) = 0;
    // On the connection's loop.
    /// The request was refused before the group got it.
    virtual void refuse(std::uint64_t id, node::request_errc why, std::string_view text) = 0;
    virtual void refuse(std::uint64_t id, const kv::error& why) = 0;
    /// Replies have arrived. The protocol must call service::take() at once.
    virtual void replies_came() = 0;
    /// The connection's requests or replies take less memory than before.
    virtual void room_came() = 0;
    /// The group may make a reply that has_room() denied.
    virtual void reply_room_came() {}

   protected:
    ~protocol() = default;
  };
  struct time_limits {
    coro::time_point deadline;
    coro::time_point leader_by;
  };
  struct parts {
    coro::loop& loop; ///< the connection's loop
    node::keyspace_host& node;
    request_limiter& limiter;
    shared_memory& memory;
    session_metrics& measured;
    std::shared_ptr<keyspace_pass> pass{}; ///< it owns the three parts of a keyspace other than `default`
  };

  /// `client` is the client's address, for people.
  service(const parts& p, const session_options& o, protocol& by, std::string client);

  // --- on the connection's loop ---
  /// The deadlines of a request. 0 means that the client gave no time.
  [[nodiscard]] time_limits limits(std::chrono::milliseconds remaining,
                                   std::chrono::milliseconds leader_wait = {}) const;
  /// Sets when the bytes of the following requests arrived.
  void read_at(coro::time_point t) { read_at_ = t; }
  [[nodiscard]] coro::time_point read_at() const { return read_at_; }
  /// Bulk requests yield to those of other clients.
  void yields(bool bulk) { bulk_ = bulk; }

  /// The caller who shows this token.
  [[nodiscard]] const node::credentials_ref& caller_with(std::string_view token) {
    return tokens_.read(token, read_at_, node_.auth().revision());
  }
  [[nodiscard]] token_reader& tokens() { return tokens_; }
  /// A request of this caller has arrived. It may show that the client is no guest.
  void meet(const node::credentials_ref& by) {
    if (guest_.shows(by)) examine(by);
  }
  [[nodiscard]] const guest_status& guest() const { return guest_; }
  /// Whether guests are short of room, and the group is about to say whether this client is one.
  [[nodiscard]] bool awaits_its_standing() const;
  /// How many more bytes of the pool this client may take.
  [[nodiscard]] std::size_t left_in(const shared_pool& pool) const {
    return guest_.is_guest() ? pool.left_for_guests() : pool.left();
  }
  /// Whether the memory for requests has room for so many more bytes of one that has `held` so far.
  [[nodiscard]] bool has_room_for(std::size_t more, std::size_t held);
  /// Whether the client took more than the guests' share while it was examined, and has turned out to be a guest.
  [[nodiscard]] bool has_overdrawn() const { return borrowed_ && !guest_.is_examined() && guest_.is_guest(); }
  /// Refuses a request that is beyond the level of an admin socket's user, and then returns false.
  [[nodiscard]] bool is_within_level(std::uint64_t id, const kv::any_request& what);

  // Each of these requests is answered once. A refusal may come before the call returns. `by` is the caller, whose
  // rights are checked later, together with the state.
  void write(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
             const kv::command& c, const kv::session_call& call = {});
  /// Compares or sets a password.
  void password(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                node::password_request r);
  /// `urgent` is for health checks: the answer says only that this node can serve reads, not what it stores.
  void range(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
             const client::range_read& r, bool urgent = false);
  /// An urgent read of no key, which shows whether linearizable reads work.
  void check_health(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by);
  /// Reads whose answers have any size. The reply has the keys for which there is room, and says how much is left
  /// (kv::range_reply::rest).
  void list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
            const client::range_read& r, const kv::paging& how);
  /// The same for a transaction that only reads. Without `how.measure`, the protocol must not send its keys.
  void list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
            const kv::command& txn, bool serializable, const kv::paging& how);
  /// Reads the next page of such an answer: the keys after `after`, at the revision in `r`. It waits only for memory of
  /// all clients, not for this client's share, because the answer has begun.
  void next_page(std::uint64_t id, std::uint32_t slot, const node::credentials_ref& by, const client::range_read& r,
                 std::string_view after);
  /// The cursor of such an answer changes its size. It counts as a request, so cursors never hold back their pages.
  void resize_cursor(std::size_t before, std::size_t after);
  /// The list is complete, or its client has given up. The group releases its revision.
  void list_ended(std::uint64_t id);
  /// Runs `ask` with the group, on the group's loop. `ask` must have reply() called once. The request takes `held`
  /// bytes until then. False: it was refused.
  using question = std::function<void(node::keyspace&, const node::reply_to&)>;
  /// The caller of a question and the right that it needs. Without that right, the answer is the reason.
  struct access {
    node::credentials_ref by;
    kv::action what;
    bool linearizable = false;           ///< see node::action_request
    std::chrono::milliseconds timeout{}; ///< for a member that must catch up first; 0: the default
  };
  bool call(std::uint64_t id, std::uint32_t slot, std::size_t held, bool urgent, access a, question ask);
  /// Takes a place for a call that lasts, until release(). It takes `held` bytes of the memory for watches. Nothing: it
  /// was refused. Such calls do not count towards inflight_max.
  [[nodiscard]] std::optional<node::reply_to> hold_place(std::uint64_t id, std::size_t held);
  /// As hold_place(), for a call without a part in the group. leave_lasting_place() ends it. False: it was refused.
  [[nodiscard]] bool take_lasting_place(std::uint64_t id, std::size_t held);
  void leave_lasting_place(std::size_t held);
  /// Takes a place for a request that the group does not answer, until leave_place(). False: it was refused.
  [[nodiscard]] bool take_place(std::uint64_t id);
  void leave_place();
  /// Submits a command at once and ignores its answer.
  void write_for_nobody(const node::credentials_ref& by, const kv::command& c);
  /// Why the connection may no longer use its keyspace; null if it may.
  [[nodiscard]] const char* eviction() const;
  /// Passes the gathered requests to the group.
  void submit();

  [[nodiscard]] bool may_ask() const;
  /// Whether this connection may have one more request under way. An eighth of the places is left for further steps of
  /// calls that need several.
  [[nodiscard]] bool has_place() const {
    return inflight_ + writes_.size() + reads_.size() < options_.inflight_max - options_.inflight_max / 8;
  }
  /// Whether no request is under way or gathered.
  [[nodiscard]] bool idle() const { return inflight_ == 0 && lasting_ == 0 && writes_.empty() && reads_.empty(); }
  [[nodiscard]] bool has_requests() const { return inflight_ != 0; }
  /// Appends the replies that arrived. Returns how many requests they answer.
  [[nodiscard]] std::size_t take(wire::byte_buffer& out);
  /// How many answers of applied commands were dropped since the last call.
  [[nodiscard]] std::size_t take_dropped() { return std::exchange(dropped_, 0); }
  /// When the oldest reply that take() returns was made.
  [[nodiscard]] coro::time_point made_at() { return channel_.since(); }
  /// Counts bytes of replies: holds() when this loop makes them, left() when the socket has taken them or they are
  /// dropped.
  void holds(std::size_t reply_bytes) { replies_.take(reply_bytes); }
  void left(std::size_t reply_bytes);
  /// Lets the group go on with replies that has_room() denied, if there is room now.
  void offer_room();
  [[nodiscard]] std::size_t reply_bytes() const { return replies_.held(); }
  /// The client has left: no more answers are encoded.
  void client_gone() { gone_ = true; }
  [[nodiscard]] const session_options& options() const { return options_; }
  [[nodiscard]] const std::string& client() const { return client_; } // from either loop
  [[nodiscard]] node::keyspace_host& node() const { return node_; }
  [[nodiscard]] coro::loop& loop() const { return loop_; }
  [[nodiscard]] shared_memory& memory() const { return memory_; }
  [[nodiscard]] session_metrics& metrics() const { return metrics_; }

  // --- on the group's loop ---
  /// Answers a call(). `encode` appends the answer, unless the client has left.
  template <class Encode>
  void reply(node::keyspace& space, const node::reply_to& to, Encode encode) {
    if (!gone_) encode(staged_);
    answer_made(to);
    space.flush_later(*this);
  }
  /// Sends the client a message that answers no request.
  template <class Encode>
  void say(node::keyspace& space, Encode encode) {
    if (!gone_) encode(staged_);
    space.flush_later(*this);
  }
  /// For messages that answer no request.
  [[nodiscard]] reply_account& replies() { return replies_; }
  /// Whether a call may get so many bytes of events. It has `unsent` bytes, and its client takes `window` at once.
  [[nodiscard]] bool has_room_for_events(std::size_t bytes, std::size_t unsent, std::size_t window) const {
    return replies_.has_room_for_events(staged_.size(), bytes, unsent, window);
  }
  /// Returns a held place.
  void release(node::keyspace& space, const node::reply_to& place) {
    reply(space, place, [](wire::byte_buffer&) {});
  }
  void wrote(const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void failed(const node::reply_to& to, node::request_errc why, std::string_view detail) override;
  void flush() override;
  [[nodiscard]] bool has_room(const node::reply_to& to) const override;
  [[nodiscard]] bool has_spare_room(const node::reply_to& to, std::size_t bytes) const override;
  [[nodiscard]] bool can_reserve(std::size_t bytes) const override { return replies_.can_reserve(bytes); }
  void reserve(const node::reply_to& to) override { replies_.reserve(to.reserved); }
  void unreserve(const node::reply_to& to) override { replies_.unreserve(to.reserved); }
  [[nodiscard]] bool gone(const node::reply_to& to) const override;

 private:
  [[nodiscard]] bool is_good(std::uint64_t id, const kv::command& c, const kv::session_call& call,
                             const kv::caller& by);
  void examine(const node::credentials_ref& by);
  [[nodiscard]] kv::caller named(const node::credentials_ref& by) const;
  node::read_request& read_transaction(std::uint64_t id, std::uint32_t slot, time_limits until,
                                       const node::credentials_ref& by, const proposal& encoded);
  node::read_request& read_range(const node::reply_to& to, time_limits until, const node::credentials_ref& by,
                                 const client::range_read& r, std::string_view after = {});
  /// The slot of held places. Protocols never give it to a request.
  static constexpr std::uint32_t lasting_slot = UINT32_MAX;

  void submit_writes();
  // A closed `default` serves only requests that are `for_all`.
  [[nodiscard]] bool is_welcome(std::uint64_t id, bool for_all);
  [[nodiscard]] bool admit(std::uint64_t id, bool urgent = false, bool for_all = false);
  [[nodiscard]] bool admit_lasting(std::uint64_t id, std::size_t held);
  [[nodiscard]] node::reply_to answer(std::uint64_t id, std::uint32_t slot, std::size_t request_bytes);
  template <class Reply>
  void encode_or_drop(const node::reply_to& to, const Reply& r);
  void answer_made(const node::reply_to& to);

  const std::shared_ptr<keyspace_pass> pass_;
  coro::loop& loop_;
  node::keyspace_host& node_;
  request_limiter& limiter_;
  shared_memory& memory_;
  session_metrics& metrics_;
  const session_options options_;
  protocol& protocol_;
  const std::string client_;

  // The connection's loop.
  token_reader tokens_{options_.jwt, client_, std::string(node_.keyspace_name())};
  coro::time_point read_at_; ///< when the socket was read last
  chunk_arena arena_;
  std::vector<node::write_request> writes_;
  std::vector<node::read_request> reads_;
  std::size_t inflight_ = 0;
  std::size_t lasting_ = 0;       ///< calls that last
  std::size_t request_bytes_ = 0; ///< for requests under way
  std::size_t dropped_ = 0;
  bool bulk_ = false;
  bool borrowed_ = false;                                                            ///< see has_overdrawn()
  std::shared_ptr<early_writes> early_ = early_writes::for_connection(node_, pass_); ///< null: no write waits

  // Either loop.
  guest_status guest_{node_.auth(), options_.admin.has_value() || options_.only_watched};
  reply_channel channel_;
  reply_account replies_{memory_.replies, options_.queue_bytes_max / 2};
  std::atomic<bool> gone_{false};

  // The group's loop.
  wire::byte_buffer staged_{idle_buffer_bytes};
  answered staged_answers_;
};

} // namespace quorumd::api
