#pragma once

#include "daemon/node/common/members/group_board.hpp"
#include "daemon/node/common/members/node_observer.hpp"

#include <string>

namespace quorumd::node {

/// Tells the node's observer what happens in a further group. It leaves out what the first group reports for all.
class group_observer final : public observer {
 public:
  group_observer(observer& next, group_id group, const group_board& board)
      : next_(next)
      , group_(group)
      , board_(board) {}

 private:
  void history_spared(std::string_view keyspace, revision deletion) override {
    next_.history_spared(keyspace, deletion);
  }
  void audited(const audit_record& r) override { next_.audited(r); }
  void keyspace_nearly_full(const std::string& name, bool is) override { next_.keyspace_nearly_full(name, is); }
  void corruption_marker_failed(const std::string& why) override { next_.corruption_marker_failed(why); }
  void ordering_trouble(const std::string& what) override { next_.group_trouble(group_, what); }
  void role_changed(const raft::soft_state& s) override;
  void snapshot_failed(const std::string& why) override;
  void snapshot_send_ended(node_id to, log_index, const std::string& why) override;
  void snapshot_installed(log_index index) override;
  void handing_over(node_id to, const std::string& why) override;
  void corrupt(const std::string& why) override;

  [[nodiscard]] std::string name_of(node_id id) const { return board_.members()->name_of(id); }

  observer& next_;
  const group_id group_;
  const group_board& board_;
};

} // namespace quorumd::node
