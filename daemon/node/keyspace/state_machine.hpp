#pragma once

#include "daemon/health/board.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/requests/pending_table.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/accounts/account_service.hpp"
#include "daemon/node/state/apply_queues.hpp"
#include "daemon/node/state/readiness.hpp"

#include <cstdint>
#include <functional>
#include <optional>

namespace quorumd::node {

/// The keyspaces of a group as the ordering of commands sees them. A function that names none is about the root
/// keyspace. Belongs to the group's loop.
class state_machine {
 public:
  virtual ~state_machine() = default;

  /// Takes the committed entries of all keyspaces.
  [[nodiscard]] virtual apply_queues& queues() = 0;
  /// An ordering with only one keyspace gives its entries to this.
  [[nodiscard]] virtual applier& state_to_change() = 0;
  /// Takes the writes that are in the log, so that they are answered when they are applied.
  [[nodiscard]] virtual pending_table& pending() = 0;
  [[nodiscard]] virtual const readiness& ready() const = 0;
  /// See readiness::caught_up().
  virtual void caught_up() = 0;
  /// The whole member's.
  [[nodiscard]] virtual health::board& conditions() const = 0;
  /// Decides who may change the cluster.
  [[nodiscard]] virtual account_service& accounts() = 0;
  /// As leader: whether this member is about to propose settings of its configuration.
  [[nodiscard]] virtual bool has_due_settings() const = 0;

  /// Takes a write that another member forwarded.
  virtual void admit(write_request r) = 0;
  /// As leader: takes a question about leases, which is answered without an entry.
  virtual void answer_question(write_request r) = 0;
  /// As leader: a client's revocation of the lease enters the log, at that index or before.
  virtual void revocation_proposed(kv::keyspace_id in, lease_id lease, log_index index) = 0;
  /// The answer to group_log::confirm_reads(); no index if the leader could not confirm it.
  virtual void reads_confirmed(std::uint64_t number, std::optional<log_index> index) = 0;
  /// There may be a leader for the reads that wait for one.
  virtual void retry_reads() = 0;

  /// A snapshot takes the place of the whole state. `swap` calls apply_queues::replace(), while nothing refers to a
  /// store.
  virtual void replace_state(const std::function<void()>& swap) = 0;
  virtual void stopped_leading() = 0;
  /// The state is corrupt, so its watches end.
  virtual void state_lost() = 0;
};

} // namespace quorumd::node
