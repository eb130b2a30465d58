#pragma once

#include "daemon/node/control/currency_probe.hpp"
#include "daemon/node/control/group_line.hpp"
#include "daemon/node/control/group_observer.hpp"
#include "daemon/node/control/group_options.hpp"
#include "daemon/node/group/group.hpp"
#include "daemon/node/state/recovery/node_recovery.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// The parts of a node that all its groups use.
struct group_commons {
  const group_options& options; ///< those of the first group
  const keyspace_host& node;
  storage::wal& wal;
  const storage::data_directory& directory;
  storage::file_system& files;
  wire::peer_sender& streams;
  coro::worker& snapshot_worker;
  password_hasher* passwords;
  coro::fatal_hook& fatal;
  node::observer& observer;
  group_board& board;
  const std::atomic<std::size_t>& groups; ///< their number
};

/// A Raft group other than the first. It holds keyspaces, and follows the first group's members. Its own `default` has
/// no clients. Belongs to its loop, except for the functions of keyspace_host.
class further_group final : public keyspace_host {
 public:
  /// `first` is the first group's roster.
  further_group(const group_commons& c, group_id id, coro::loop& loop, const roster& first, recovered_replica from);

  void start() { tasks_.spawn(group_->run()); }
  /// Answers every request that is left. Nothing of the group runs afterwards.
  [[nodiscard]] coro::task<void> end();

  [[nodiscard]] group& the_group() const { return *group_; }

  void submit(std::vector<write_request>& batch) override { group_->submit(batch); }
  void submit(std::vector<read_request>& batch) override { group_->submit(batch); }
  void room_returned() override { group_->room_returned(); }
  void call(std::function<void(keyspace&)> f) override {
    group_->call([this, f = std::move(f)] { f(the_keyspace()); });
  }
  [[nodiscard]] keyspace& the_keyspace() override { return group_->the_keyspace(); }
  [[nodiscard]] const leader_presence& leader() const override { return group_->leader(); }
  [[nodiscard]] const auth_view& auth() const override { return group_->the_keyspace().accounts().view(); }
  void audit(const audit_record& r) const override { commons_.node.audit(r); }
  [[nodiscard]] const wire::local_identity& self() const override { return commons_.node.self(); }
  [[nodiscard]] std::vector<wire::member> members() const override { return commons_.node.members(); }

 private:
  [[nodiscard]] raft_seams seams_of_raft();
  coro::task<void> mark_corrupt(std::string why);

  const group_commons commons_;
  const group_id id_;
  coro::loop& loop_;
  group_line line_;
  group_observer observer_;
  currency_probe probe_{*this};
  std::unique_ptr<group> group_;
  coro::task_group tasks_;
};

} // namespace quorumd::node
