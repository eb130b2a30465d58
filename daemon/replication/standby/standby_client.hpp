#pragma once

#include "daemon/client/context.hpp"
#include "daemon/replication/mirror/remote.hpp"
#include "daemon/replication/standby/standby.hpp"

#include "standby.pb.h"

#include <cstdint>
#include <format>
#include <memory>
#include <string>

namespace quorumd::standby {

using mirror::failure;
using mirror::start_over;
/// A standby ignores a compacted read. A watch that is already beyond that revision still brings the next ones, and any
/// other watch ends by itself.
using mirror::unless_compacted;
using checkpoint = ::replicator::Checkpoint;
using step_body = decltype(kv::standby_step::what);

/// The standby cannot advance until something changes. The replicator reports that, and tries again.
struct obstacle : failure {
  using failure::failure;
};

/// The standby has no space for a step.
struct full : obstacle {
  using obstacle::obstacle;
};

/// Reads and changes the standby state of one keyspace. After the first answer it repeats calls for ever, through lost
/// leaders and endpoints.
class standby_client {
 public:
  explicit standby_client(const native_side& s);
  standby_client(const standby_client&) = delete;
  standby_client& operator=(const standby_client&) = delete;
  ~standby_client();

  /// From now on, it leaves an endpoint of any other cluster. If all are such, a call throws a failure.
  void expect(cluster_id only) { expected_ = only; }

  /// Reads the state, and forgets unsent changes of the report and the checkpoint.
  void load();
  /// Whether the standby has been promoted since the last answer. It asks once, and keeps the state of that answer.
  [[nodiscard]] bool has_opened_since();
  // The state as of the last answer.
  [[nodiscard]] const kv::standby_head& head() const { return *state_.head; }
  [[nodiscard]] revision current() const { return current_; }
  [[nodiscard]] revision compacted() const { return state_.compacted; }
  [[nodiscard]] std::uint64_t keys() const { return state_.keys; }
  [[nodiscard]] bool is_copying() const { return head().phase == kv::standby_phase::copying; }
  /// Whether this object sent the last step.
  [[nodiscard]] bool is_own() const { return notes_.writer() == writer_; }
  [[nodiscard]] std::uint64_t own_steps() const { return own_steps_; }
  /// The source, by the checkpoint.
  [[nodiscard]] mirror::cluster_identity source() const { return {notes_.cluster(), !notes_.source_is_etcd()}; }
  [[nodiscard]] bool owns_fence(std::uint64_t id) const;
  /// Whether a fence of this standby may stand at its source.
  [[nodiscard]] bool may_have_fenced() const;
  /// The report does not keep this warning, because an abort outdates it.
  [[nodiscard]] stopped with_fence_warning(const stopped& why) const;
  /// Whether a backup was made during a promotion, which a restore has ended. The fences then belong to the original.
  [[nodiscard]] bool has_foreign_promotion() const;

  /// Each step takes these two along.
  [[nodiscard]] kv::standby_report& report() { return report_; }
  [[nodiscard]] checkpoint& notes() { return notes_; }

  /// Applies the step, unless another one came since the last answer. Throws an obstacle if it does not fit.
  [[nodiscard]] kv::step_outcome attempt(step_body what);
  /// Likewise, but throws start_over unless it was applied, and `stopped` if it contradicts the standby's keys.
  void send(step_body what);
  /// Reports now and then during long work, because a silent replicator makes its source look lost.
  void show_life();
  /// False: the present request is not `from`, or the keyspace is no standby.
  bool request(kv::steps::request r);

  /// 0: it has none, or does not tell it.
  [[nodiscard]] std::uint64_t quota_bytes();
  /// The timeline that names the keyspace's current revision; 0: unknown.
  [[nodiscard]] kv::timeline_id timeline();

  /// Returns an error only if another attempt would not change it, or if a body that `needs_space` finds none.
  [[nodiscard]] client::call_result call(const client::client_body& body, bool needs_space = false);
  /// Throws a failure unless the answer has that body.
  template <class Body>
  [[nodiscard]] const Body& body_in(const client::call_result& r) const {
    if (const auto* const body = client::body_of<Body>(r)) return *body;
    throw failure(r.has_error() ? explain(r.error()) : std::format("{} sent an answer of the wrong kind", name()));
  }

  [[nodiscard]] std::string name() const;
  [[nodiscard]] std::uint64_t unix_ms() const { return side_.loop.timers().the_clock().calendar_ms(); }
  [[nodiscard]] coro::time_point now() const { return side_.loop.now(); }
  [[nodiscard]] std::uint64_t new_id() const { return side_.thread.entropy().next(); }
  void sleep(coro::duration length) const { side_.thread.sleep(length); }
  void tell(const std::string& note) const { side_.tell(note); }

 private:
  [[nodiscard]] coro::task<void> open();
  [[nodiscard]] coro::task<void> close();
  [[nodiscard]] coro::task<client::call_result> ask(const client::client_body* body, coro::duration timeout,
                                                    client::client::repeat how);
  [[nodiscard]] static std::string explain(const client::call_error& e);
  kv::step_outcome exchange(const kv::command& c);
  void adopt_report();

  const native_side& side_;
  const std::uint64_t writer_ = new_id();
  std::unique_ptr<client::client> client_; ///< belongs to the loop
  bool has_answered_ = false;
  cluster_id answered_by_; ///< the cluster of the last answer
  cluster_id expected_;
  std::size_t first_endpoint_ = 0;
  std::uint64_t own_steps_ = 0;
  coro::time_point stepped_;

  kv::standby_answer state_{.head = std::make_shared<const kv::standby_head>()};
  revision current_;
  kv::standby_report report_;
  checkpoint notes_;
};

} // namespace quorumd::standby
