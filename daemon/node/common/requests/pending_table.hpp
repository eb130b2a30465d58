#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/common/requests/request_queues.hpp"
#include "daemon/node/common/requests/sink_set.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace quorumd::node {

/// The requests that this node proposed as leader and that are not applied yet, by the index and term of their entries.
/// If an entry of another term is applied at a request's index, the request was not applied.
class pending_table final : public request_queue {
 public:
  struct record {
    quorumd::term term; ///< 0: nobody waits at this index
    coro::time_point deadline;
    reply_to to;
  };

  explicit pending_table(sink_set& sinks)
      : sinks_(sinks) {}

  /// Registers a request at its index. Requests of an earlier term from that index on fail as unknown. This log has
  /// replaced their entries, but another member may still hold them, win a later election and commit them. Only an
  /// applied entry of another term proves that a request was not applied.
  void push(log_index index, quorumd::term term, const reply_to& to, coro::time_point deadline);

  /// The request at the index; null if nobody waits there.
  [[nodiscard]] const record* find(log_index index) const {
    if (index < first_ || index - first_ >= count_) return nullptr;
    const record& r = ring_[(head_ + (index - first_)) & (ring_.size() - 1)];
    return r.term ? &r : nullptr;
  }
  /// The entry at the index was applied: removes and returns its request, if there is one. Keyspaces apply their
  /// entries at their own pace, so the order of indexes is free.
  [[nodiscard]] std::optional<record> take(log_index index);

  /// A snapshot has replaced the entries up to the index: the outcome of their requests is unknown.
  void covered(log_index index);

  /// Fails requests past their deadline as unknown: their entries are in the log and may still be applied.
  void expire(coro::time_point now) override;

  /// Fails everything as unknown.
  void end() override;

  /// Requests that wait.
  [[nodiscard]] std::size_t size() const override { return waiting_; }

 private:
  [[nodiscard]] record& at(std::size_t offset) { return ring_[(head_ + offset) & (ring_.size() - 1)]; }
  void grow();
  void drop_front();
  void fail_record(record& r);

  sink_set& sinks_;
  std::vector<record> ring_ = std::vector<record>(1024);
  std::size_t head_ = 0;
  std::size_t count_ = 0; ///< records in the ring, waiting or not
  std::size_t waiting_ = 0;
  log_index first_; ///< the index of the record at head_, if count_ is not 0
};

} // namespace quorumd::node
