#pragma once

#include "consensus/storage/file.hpp"
#include "coro/loop.hpp"
#include "coro/task.hpp"
#include "coro/worker.hpp"
#include "daemon/node/common/members/route_table.hpp"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::daemon {

/// Reads the file `routes`. A directory without it has no saved routes.
[[nodiscard]] storage::result<node::routes_by_member> read_saved_routes(storage::file_system& files,
                                                                        const std::string& data_dir);
/// Replaces it. Routes that restrict no client are left out.
[[nodiscard]] storage::result<void> save_routes(storage::file_system& files, const std::string& data_dir,
                                                const node::routes_by_member& all);

/// Keeps the other members' routes across a restart. Without them, a member whose configuration lacks a route would
/// let tenants into `default` while the members that have it are down.
class routes_file {
 public:
  routes_file(storage::file_system& files, std::string data_dir, node::route_table& table)
      : files_(files)
      , data_dir_(std::move(data_dir))
      , table_(table) {}

  /// Call it before the loops start. Blocking.
  void load();
  /// Writes each change of the table, until it is cancelled.
  [[nodiscard]] coro::task<void> run_saving(coro::loop* l, coro::worker* w);

 private:
  storage::file_system& files_;
  const std::string data_dir_;
  node::route_table& table_;
  std::vector<std::byte> saved_; ///< empty: the file is damaged
  bool was_closed_ = false;
};

} // namespace quorumd::daemon
