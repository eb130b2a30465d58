#pragma once

#include "consensus/types/chunk.hpp"
#include "consensus/types/entry.hpp"
#include "coro/clock.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/keyspace_id.hpp"
#include "daemon/kv/reading.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/common/measuring/stage_timer.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "wire/request_error.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

namespace quorumd::node {

using wire::request_errc;

/// The meaning of the code for the client, and what to do.
[[nodiscard]] const char* describe(request_errc code);

/// Whether the command can make the store grow: puts and grants of leases can. Deletes and compactions free space.
/// One mark beside deletions does not count, because nothing else can delete keys of a copy.
[[nodiscard]] bool may_grow(const kv::command& c);
/// The puts in all lists of a command. The grant of a lease takes about as much memory as one, so it counts too.
struct put_counts {
  std::uint32_t all = 1;
  bool keep_values = false; ///< some have `ignore_value`, and so copy a stored value
};
[[nodiscard]] put_counts count_puts(const kv::command& c);
/// Whether its reply can carry keys and values.
[[nodiscard]] bool answers_much(const kv::command& c);

/// The keys by which logs and statistics know a request.
struct request_subject {
  const char* operation = nullptr; ///< null: it may wait by design, so it is never slow
  std::string_view key{};
  std::string_view range_end{};
};
/// A transaction is known by its first deletion of a range, or else by its first key.
[[nodiscard]] request_subject subject_of(const kv::command& c);
/// A deletion of a range is always logged from this many keys on.
inline constexpr std::uint64_t large_deletion_keys = 100;

class reply_sink;
struct read_request;

/// Where the answer of a request goes. The sink outlives every request. By `slot` and `generation` it tells a client
/// that has left from a later one in its place.
struct reply_to {
  reply_sink* sink = nullptr;
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;
  std::uint64_t id = 0;
  std::uint32_t reserved = 0;   ///< bytes of room that were set aside for the reply
  std::uint32_t held_bytes = 0; ///< the sink's memory that the request takes until it is answered
  bool continues = false;       ///< a further page of an answer that has begun
  stage_timer* timer = nullptr; ///< the sink lends it until the answer

  void enter(request_stage s, coro::time_point now) const {
    if (timer != nullptr) timer->enter(s, now);
  }
};

/// By how much the reply to a write is larger than the room that was reserved for it; 0 if by little. An earlier
/// command may have made a key large since. If memory is short, the client gets wire::reply_dropped instead.
[[nodiscard]] std::size_t unreserved_bytes(const reply_to& to, const kv::result<kv::reply>& r);

/// Takes answers, on the group's loop. The views in an answer are valid only during the call.
class reply_sink {
 public:
  reply_sink();
  reply_sink(const reply_sink&) = delete;
  reply_sink& operator=(const reply_sink&) = delete;
  virtual ~reply_sink() = default;
  virtual void wrote(const reply_to& to, const kv::result<kv::reply>& r) = 0;
  virtual void ranged(const reply_to& to, const kv::result<kv::range_reply>& r) = 0;
  /// `detail` adds to describe(why), for a person. It may be empty.
  virtual void failed(const reply_to& to, request_errc why, std::string_view detail) = 0;
  /// The turn ends: pass the answers on.
  virtual void flush() = 0;
  /// Whether the client has room for a large reply now. If not, the request waits until keyspace_host::room_returned().
  [[nodiscard]] virtual bool has_room(const reply_to& /*to*/) const { return true; }
  /// Whether a reply of that size would delay no other call of the client, even if the client does not read it.
  [[nodiscard]] virtual bool has_spare_room(const reply_to& to, std::size_t /*bytes*/) const { return has_room(to); }
  /// Whether all clients together leave room for reserve().
  [[nodiscard]] virtual bool can_reserve(std::size_t /*bytes*/) const { return true; }
  /// Reserves to.reserved bytes until wrote() or failed(). The reply of an applied command cannot wait for room.
  virtual void reserve(const reply_to& /*to*/) {}
  virtual void unreserve(const reply_to& /*to*/) {}
  /// Whether the client has left: its request need not be carried out.
  [[nodiscard]] virtual bool gone(const reply_to& /*to*/) const { return false; }
  /// Whether the answers go to another member, which forwarded the request of its own client.
  [[nodiscard]] virtual bool is_for_member() const { return false; }

 private:
  friend class sink_set;
  friend std::uint64_t sink_id(const reply_to& to);
  const std::uint64_t id_;
  bool touched_ = false;
};

/// Identifies the sink in state that may outlive it; 0 if there is no sink. Its address does not: the next connection
/// may get that of a closed one.
[[nodiscard]] inline std::uint64_t sink_id(const reply_to& to) {
  return to.sink != nullptr ? to.sink->id_ : 0;
}

/// Identifies the answer to a request, also after its sink is gone. The default is none.
struct answer_id {
  std::uint64_t sink = 0;
  std::uint64_t id = 0;

  [[nodiscard]] static answer_id of(const reply_to& to) { return {sink_id(to), to.id}; }
  friend bool operator==(const answer_id&, const answer_id&) = default;
};

/// A reply with at most so many bytes of keys and values does not wait for the memory that large replies hold.
inline constexpr std::size_t small_reply_bytes = 4096;

/// Whether the request's client has left.
[[nodiscard]] inline bool has_left(const reply_to& to) {
  return to.sink != nullptr && to.sink->gone(to);
}

/// Whether a reply of that size may be made now.
[[nodiscard]] inline bool has_room_for(const reply_to& to, std::size_t bytes) {
  return to.sink == nullptr || to.sink->has_room(to) ||
         (bytes <= small_reply_bytes && to.sink->has_spare_room(to, bytes));
}

/// When a client's request arrived. Zero if another member forwarded it, because that member measures it.
struct arrival {
  coro::time_point received; ///< its bytes were read
  coro::time_point handed;   ///< it was handed to the group
};

/// A command to replicate.
struct write_request {
  reply_to to;
  coro::time_point deadline;
  coro::time_point leader_by = coro::time_point::max(); ///< when to give up waiting for a leader, if not earlier
  proposal command;
  node::arrival arrival{};
  bool grows = true;       ///< may make the store grow: refused when space is short
  put_counts puts{};       ///< if it grows
  bool answers = false;    ///< its reply may carry keys and values
  bool bulk = false;       ///< its client yields to others
  bool question = false;   ///< a lease_question, which the leader answers by itself
  std::uint16_t level = 0; ///< kv::needed_level
  credentials_ref by{};    ///< for the audit log, while authentication is on. The command names its caller itself
  kv::keyspace_id keyspace{};
};

/// A read that takes several turns, with the request that it refers to.
class read_under_way {
 public:
  read_under_way(kv::store& s, const read_request& r);
  [[nodiscard]] kv::reading& reading() { return *reading_; }
  /// The transaction that is read, if it is one.
  [[nodiscard]] const kv::command* transaction() const {
    return std::holds_alternative<kv::txn>(transaction_) ? &transaction_ : nullptr;
  }
  /// The command whose answer is read, if the request has an outcome.
  [[nodiscard]] const kv::command& answered() const { return answered_; }

 private:
  kv::range_request range_;
  kv::command transaction_;
  kv::command answered_;
  std::optional<kv::reading> reading_;
};

/// A read of a range, or a transaction that only reads. `hold` keeps the bytes that the views point to.
struct read_request {
  reply_to to;
  coro::time_point deadline;
  coro::time_point leader_by = coro::time_point::max(); ///< when to give up waiting for a leader
  chunk_ref hold;
  kv::range_request range;
  std::span<const std::byte> transaction; ///< an encoded command; empty: this is a read of `range`
  node::arrival arrival{};
  kv::paging paging{};                  ///< its view points to `hold`, too
  std::chrono::milliseconds keep{0};    ///< how long its revision stays readable here after this read
  std::chrono::milliseconds max_age{0}; ///< how old this node's state may be; 0: ask the leader
  bool stale = false;                   ///< answer from this node's state without asking the leader
  bool bulk = false;                    ///< its client yields to others
  bool needs_data = true;               ///< no: the client only checks that this node answers
  bool question = false;                ///< `transaction` is a lease_question
  bool answers = true;                  ///< false: its answer is small, and needs no room
  bool about_auth = false;              ///< `transaction` is an auth_question
  bool about_standby = false;           ///< `transaction` is a standby_question
  bool may_be_stale = false;            ///< for read_path: its client asked for `stale`, which the path may undo
  credentials_ref by{};                 ///< the caller
  kv::keyspace_id keyspace{};
  /// Set if `transaction` is a command that was applied without its reads, with this outcome (kv/split_answer.hpp).
  std::shared_ptr<const kv::reply> outcome{};
  bool begun = false;                        ///< for read_server: a part of it is done
  std::unique_ptr<read_under_way> under_way; ///< for read_path: what was read so far
  std::shared_ptr<const lease_id> renews{};  ///< for lease_service: this lease lasts as long as the request waits
};

} // namespace quorumd::node
