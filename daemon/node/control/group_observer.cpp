#include "daemon/node/control/group_observer.hpp"

#include "consensus/raft/ready.hpp"

namespace quorumd::node {

void group_observer::role_changed(const raft::soft_state& s) {
  if (s.leader) next_.group_changed(group_, name_of(s.leader) + " leads in term " + std::to_string(s.term.value()));
}

void group_observer::snapshot_failed(const std::string& why) {
  next_.group_trouble(group_, "a snapshot failed: " + why);
}

void group_observer::snapshot_send_ended(node_id to, log_index, const std::string& why) {
  next_.group_changed(group_, why.empty() ? "sent a snapshot to " + name_of(to)
                                          : "could not send a snapshot to " + name_of(to) + ": " + why);
}

void group_observer::snapshot_installed(log_index index) {
  next_.group_changed(group_, "snapshot installed at index " + std::to_string(index.value()));
}

void group_observer::handing_over(node_id to, const std::string& why) {
  next_.group_changed(group_, "transferring the leadership to " + name_of(to) + ": " + why);
}

void group_observer::corrupt(const std::string& why) {
  if (why.empty()) return next_.group_changed(group_, "this member's state equals the majority's again");
  next_.group_trouble(group_, "this member is corrupt, and serves none of the group's keyspaces: " + why);
}

} // namespace quorumd::node
