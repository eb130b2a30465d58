#pragma once

#include "daemon/cli/framework/views/node_metrics.hpp"

#include <string>
#include <vector>

namespace quorumd::cli {

/// The clients of all members, the busiest first.
struct client_sight {
  struct row : client::client_row {
    std::string member;
  };

  std::vector<row> clients{};
  std::vector<client::prefix_row> prefixes{};                         ///< summed over the members
  std::vector<std::pair<std::string, client::call_error>> failures{}; ///< by member
  bool is_answered = false;                                           ///< by at least one member

  /// Whether the caller lacks the right. Each further question would add a refusal to the audit log.
  [[nodiscard]] bool is_refused() const;
  /// Keeps the first rows of each list.
  void limit(std::size_t rows);
};

[[nodiscard]] coro::task<client_sight> ask_clients(fleet* f, client::clients_request r);
/// The five busiest clients and prefixes. Returns `earlier` if that was refused.
[[nodiscard]] coro::task<client_sight> look_at_busiest(fleet* f, client_sight earlier);

/// A table of the clients, and one of the prefixes if there are any.
[[nodiscard]] std::string clients_tables(const client_sight& s, client::clients_action of);
[[nodiscard]] std::string clients_json(const client_sight& s);

} // namespace quorumd::cli
