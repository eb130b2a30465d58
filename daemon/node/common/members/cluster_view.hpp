#pragma once

#include "daemon/node/common/members/administration.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// A copy in etcd's format is made while the client asks. So its pieces come in order, whatever the offset, and are
/// empty while the total is 0.
enum class snapshot_format : std::uint8_t { own, etcd };

/// Bounds of the present Unix time that hold although a minority of the members' clocks is wrong.
struct calendar_bounds {
  static constexpr std::uint64_t doubt_ms_max = 5000; ///< wider bounds date nothing

  std::uint64_t earliest_ms = 0; ///< 0: unknown
  std::uint64_t latest_ms = 0;
  /// The best estimate, which ignores a step of this member's clock until the members compare theirs again.
  std::uint64_t likely_ms = latest_ms;
  /// Half of the clocks differ from the other half by more than `doubt_ms_max`, so the estimate is a guess.
  bool is_disputed = false;
};

using status_receiver = std::function<void(const std::vector<client::status_row>&)>;

/// The cluster's status as clients see it, whatever orders the commands. Belongs to the group's loop.
class cluster_view {
 public:
  virtual ~cluster_view() = default;

  [[nodiscard]] virtual term current_term() const = 0;
  [[nodiscard]] virtual bool leads() const = 0;
  /// Where clients reach the leader; empty if it is this member, unknown, or has not said.
  [[nodiscard]] virtual std::string_view leader_address() const = 0;

  [[nodiscard]] virtual client::status_row own_status() const = 0;
  /// Asks every member. The receiver gets the rows, sorted by name.
  virtual void collect_status(status_receiver done) = 0;
  /// The members whose states are known to be corrupt, and why.
  [[nodiscard]] virtual const std::map<node_id, std::string>& corrupt_members() const = 0;
  /// The cluster's time, given this member's.
  [[nodiscard]] virtual calendar_bounds calendar(std::uint64_t own_ms) const { return {own_ms, own_ms}; }
  /// The copies in this cluster, and the links of this member.
  [[nodiscard]] virtual client::links_reply links() const { return {}; }
  /// Whether this member's volume and the members' memory have room for puts.
  [[nodiscard]] virtual bool has_space() const = 0;
  /// Whether unconfirmed reads only wait for a commit, so that no other member would be faster.
  [[nodiscard]] virtual bool reads_await_commit() const { return false; }

  /// The newest members that this one has heard of.
  [[nodiscard]] virtual client::members_reply members() const = 0;
  /// The members without a change that may yet be undone.
  [[nodiscard]] virtual client::members_reply applied_members() const = 0;

  /// Answers soon with a piece of the newest snapshot. If one has to be taken first, the client asks again. The own
  /// format holds the whole group, and etcd's format holds one keyspace.
  virtual void copy_snapshot(const client::snapshot_request& r, snapshot_format f, kv::keyspace_id of,
                             snapshot_receiver done) = 0;
  /// Answers soon with committed entries of the group. Only Raft has such a log.
  virtual void ship_log(const client::log_request&, const log_receiver& done) {
    done({.error = wire::request_errc::refused, .text = "this group has no log to archive"});
  }

  [[nodiscard]] virtual admin_services administration() { return {}; }
};

} // namespace quorumd::node
