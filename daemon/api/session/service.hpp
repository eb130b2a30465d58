#pragma once

#include "consensus/types/chunk.hpp"
#include "coro/loop.hpp"
#include "daemon/api/auth/early_writes.hpp"
#include "daemon/api/session/access_control.hpp"
#include "daemon/api/session/admission_control.hpp"
#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/api/session/session_context.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/byte_buffer.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::api {

/// A connection's way to its group, for every protocol. It validates and encodes requests, gathers those of one read,
/// and passes them to the group's loop as one batch. Replies return in batches too.
///
///     connection ─ protocol ─▶ access_control ─▶ admission_control ─▶ submit() ─▶ group
///     connection ◀─ protocol ◀─ take() ◀─ reply_outbox ◀─ reply_backpressure ◀─── group
///
/// Every request that was passed on is answered exactly once, at its deadline at the latest. The group holds plain
/// pointers to the outbox, so the service must exist until then. Belongs to the connection's loop.
class service {
 public:
  struct time_limits {
    coro::time_point deadline;
    coro::time_point leader_by;
  };

  /// `client` is the client's address, for people.
  service(const session_resources& r, const session_options& o, connection_events& owner, std::string client);
  ~service() { QUORUMD_INVARIANT(admission_.idle(), "a connection ends after its requests are answered"); }
  /// The protocol calls this before its first request.
  void attach(protocol_events& protocol, reply_encoder& encoder);

  /// The deadlines of a request. 0 means that the client gave no time.
  [[nodiscard]] time_limits limits(std::chrono::milliseconds remaining,
                                   std::chrono::milliseconds leader_wait = {}) const;
  /// Sets when the bytes of the following requests arrived.
  void read_at(coro::time_point t) { session_.read_at = t; }
  [[nodiscard]] coro::time_point read_at() const { return session_.read_at; }
  /// The requests of a bulk client are served after those of other clients.
  void set_bulk(bool bulk) { bulk_ = bulk; }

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
  /// Reads whose answers have any size. The reply has the keys that the budget admits, and says how much is left
  /// (kv::range_reply::rest).
  void list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
            const client::range_read& r, const kv::paging& how);
  /// The same for a transaction that only reads.
  void list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
            const kv::command& txn, bool serializable, const kv::paging& how);
  /// Keeps the history for the answer of a command that follows, until list_answer() or list_ended().
  void keep_history(std::uint64_t id, const kv::command& c);
  /// Lists the answer of a command that was applied without its reads (kv/split_answer.hpp). `outcome` must fit it.
  void list_answer(std::uint64_t id, std::uint32_t slot, const node::credentials_ref& by, const kv::command& c,
                   kv::reply outcome, const kv::paging& how);
  /// Reads the next page of such an answer, at the revision in `r`. It waits only for memory of all clients, not for
  /// this client's share, because the answer has begun.
  void next_page(std::uint64_t id, std::uint32_t slot, const node::credentials_ref& by, const client::range_read& r);
  /// The list is complete, or its client has given up. The group releases its revision.
  void list_ended(std::uint64_t id);
  using question = std::move_only_function<void(node::keyspace&, const node::reply_to&) const>;
  /// The caller of a question and the right that it needs. Without that right, the answer is the reason.
  struct access {
    node::credentials_ref by;
    kv::action what;
    bool linearizable = false;           ///< see node::action_request
    std::chrono::milliseconds timeout{}; ///< for a member that must catch up first; 0: the default
  };
  /// Checks the caller's right and runs `ask`, on the group's loop. `ask` must have reply_outbox::reply() called once.
  /// The request takes `held` bytes until then. The answer carries `id` and `slot` back. An `urgent` request may use
  /// the slots that admission control keeps for health checks. False: it was refused.
  bool call(std::uint64_t id, std::uint32_t slot, std::size_t held, bool urgent, access a, question ask);
  /// Checks a command's form and size, and the admin socket's level. False: the request was refused.
  [[nodiscard]] bool is_good(std::uint64_t id, const kv::command& c, const kv::session_call& call = {},
                             const kv::caller& by = {});
  /// Submits a command at once and ignores its answer.
  void write_for_nobody(const node::credentials_ref& by, const kv::command& c);
  /// Passes the gathered requests to the group.
  void submit();
  /// Appends the replies that arrived, and frees the slots and the memory of their requests.
  [[nodiscard]] reply_batch take(wire::byte_buffer& out);

  /// Call it after a reservation of `reply_bytes` has shrunk. It wakes the replies and the requests that waited.
  void reply_bytes_freed();
  /// Lets the group continue with replies that were refused, if they fit now.
  void unblock_replies();

  [[nodiscard]] access_control& rights() { return rights_; }
  [[nodiscard]] admission_control& admission() { return admission_; }
  [[nodiscard]] connection_budget& budget() const { return session_.budget; }
  [[nodiscard]] reply_outbox& outbox() { return outbox_; }
  [[nodiscard]] const session_options& options() const { return session_.options; }
  [[nodiscard]] const std::string& client() const { return session_.client; }
  [[nodiscard]] node::keyspace_host& node() const { return session_.node; }
  [[nodiscard]] coro::loop& loop() const { return session_.loop; }
  [[nodiscard]] shared_budget& shared() const { return session_.shared; }
  [[nodiscard]] observer& watcher() const { return session_.watcher; }
  [[nodiscard]] client_profile& profile() const { return *session_.profile; }
  [[nodiscard]] session_metrics& metrics() const { return session_.measured; }

 private:
  node::read_request& read_transaction(std::uint64_t id, std::uint32_t slot, time_limits until,
                                       const node::credentials_ref& by, const kv::command& c,
                                       const kv::session_call& call = {});
  node::read_request& read_range(const node::reply_to& to, time_limits until, const node::credentials_ref& by,
                                 const client::range_read& r);
  void submit_writes();
  [[nodiscard]] node::reply_to answer(std::uint64_t id, std::uint32_t slot, std::size_t request_bytes,
                                      const node::credentials_ref& by, const node::request_subject& about = {},
                                      bool is_write = false);

  session_context session_;
  reply_outbox outbox_{session_};
  admission_control admission_{session_, outbox_};
  access_control rights_{session_, admission_, outbox_};
  chunk_arena arena_;
  std::vector<node::write_request> writes_;
  std::vector<node::read_request> reads_;
  bool bulk_ = false;
  /// Null: no write waits.
  std::shared_ptr<early_writes> early_ = early_writes::for_connection(session_.node, session_.pass);
};

} // namespace quorumd::api
