#pragma once

#include "consensus/types/chunk.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/request_queues.hpp"
#include "daemon/node/keyspace/keyspace_context.hpp"
#include "daemon/node/keyspace/leases/lease_keeper.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace quorumd::node {

/// Answers questions about leases as leader, and proposes the commands that end leases or record their remaining time.
///
/// A question is asked like a linearizable read: it is answered once a majority has confirmed that this node leads. So
/// no earlier change by another leader is overlooked, and a renewal counts for the next leader too. Belongs to the
/// group's loop.
class lease_service final : public request_queue {
 public:
  lease_service(const keyspace_context& c, const lease_keeper::options& o)
      : context_(c)
      , keeper_(o, c.loop.timers().the_clock()) {}

  /// The store whose leases these are: at the start, and after a snapshot has replaced it.
  void attach(kv::store& s) { keeper_.attach(s); }
  /// Call this before the store goes.
  void detach() { keeper_.detach(); }

  /// The question as the read that it becomes on the leader.
  [[nodiscard]] static read_request as_read(write_request question);
  /// The question as the write that reaches another leader; nothing if it cannot be decoded.
  [[nodiscard]] std::optional<write_request> as_write(const read_request& question);

  /// Answers the question, or lets it wait until the log knows of a change of its lease.
  void answer(read_request& question);

  /// Follows the leadership, once a turn. `leads`: this node leads and has applied everything that earlier leaders did.
  /// Returns the questions that have to be asked again now: of this node if it leads, else of the leader.
  [[nodiscard]] std::vector<read_request> follow(bool leads);
  /// As leader, once a turn: proposes what is due.
  void keep_time();
  /// As leader, every `every`: also proposes checkpoints of leases that are not renewed.
  void maintain(coro::duration every);
  /// When the next turn is due; max(): none is.
  [[nodiscard]] coro::time_point due() const;
  [[nodiscard]] const lease_keeper& keeper() const { return keeper_; }

  [[nodiscard]] std::size_t size() const override { return waiting_.size(); }
  void expire(coro::time_point now) override;
  void refuse(request_errc why, std::string_view detail) override;
  void end() override { refuse(request_errc::shutting_down, {}); }

 private:
  void end_leases();
  void tell(const kv::checkpoint_leases& c);

  const keyspace_context& context_;
  lease_keeper keeper_;
  std::vector<read_request> waiting_; ///< for the log to know something first
  coro::time_point held_until_;       ///< the log took no expired leases
  chunk_arena arena_{1024};           ///< small, because every keyspace has one
};

} // namespace quorumd::node
