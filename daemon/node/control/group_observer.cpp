#include "daemon/node/control/group_observer.hpp"

#include "consensus/raft/ready.hpp"

#include <format>

namespace quorumd::node {

void group_observer::role_changed(const raft::soft_state& s) {
  if (s.leader) next_.group_changed(group_, std::format("{} leads in term {}", name_of(s.leader), s.term.value()));
}

void group_observer::snapshot_failed(const std::string& why) {
  next_.group_trouble(group_, std::format("a snapshot failed: {}", why));
}

void group_observer::snapshot_send_ended(node_id to, log_index, const std::string& why) {
  next_.group_changed(group_, why.empty() ? std::format("sent a snapshot to {}", name_of(to))
                                          : std::format("could not send a snapshot to {}: {}", name_of(to), why));
}

void group_observer::snapshot_installed(log_index index) {
  next_.group_changed(group_, std::format("snapshot installed at index {}", index.value()));
}

void group_observer::handing_over(node_id to, const std::string& why) {
  next_.group_changed(group_, std::format("transferring the leadership to {}: {}", name_of(to), why));
}

void group_observer::corrupt(const std::string& why) {
  if (why.empty()) return next_.group_changed(group_, "this member's state equals the majority's again");
  next_.group_trouble(group_, std::format("this member is corrupt, and serves none of the group's keyspaces: {}", why));
}

} // namespace quorumd::node
