#pragma once

#include "consensus/storage/file.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"
#include "daemon/node/members/route_table.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace quorumd::daemon {

/// Keeps the other members' routes across a restart. Without them, a member whose configuration lacks a route would
/// let tenants into `default` while the members that have it are down.
class routes_file {
 public:
  routes_file(storage::file_system& files, const std::string& data_dir, node::route_table& table)
      : files_(files)
      , path_(storage::join(data_dir, "routes"))
      , table_(table) {}

  /// Call it before the loops start. Blocking.
  void load();
  /// Writes each change of the table, until it is cancelled.
  [[nodiscard]] coro::task<void> run_saving(coro::loop* l, coro::worker* w);

 private:
  storage::file_system& files_;
  const std::string path_;
  node::route_table& table_;
  std::vector<std::byte> saved_;
};

} // namespace quorumd::daemon
