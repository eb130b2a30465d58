#pragma once

#include "coro/clock.hpp"
#include "daemon/archive/chains.hpp"

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::archive {

struct member_reply {
  client::log_reply log;
  std::string member{};
  std::string cluster_name{};
  std::uint64_t connections = 0; ///< the client has opened so many
};

/// The I/O that archiver_core asks for. `history` names a folder.
namespace act {

/// Answered by a member_reply.
struct ask {
  client::log_request request{};
};
/// Answered by the folders' names.
struct list_histories {};
/// Answered by an optional head.
struct read_head {
  std::string history;
};
/// Answered by an optional policy.
struct read_policy {
  std::string history;
};
/// Answered by the heads in the newest intents.
struct read_intents {
  std::string history;
  std::uint64_t after_ms = 0;
};
/// Answered by chains.
struct read_chains {
  std::string history;
};
/// Stores the bytes as they are.
struct write_object {
  std::string history;
  std::string name;
  std::string bytes{};
};
struct write_piece {
  std::string history;
  object_name piece;
  std::string_view sections; ///< valid until the answer
};
/// Fetches a backup from the cluster, and stores it. Answered by its plain size.
struct write_snapshot {
  std::string history;
  object_name snapshot;
  std::uint64_t uploads_before_ms = 0; ///< after a failure, older uploads go, because they may take the space
};
/// Removes the objects, and the uploads that began before that time.
struct prune {
  std::string history;
  std::vector<object_name> expired;
  std::uint64_t uploads_before_ms = 0;
};
/// Waits for archiver_core::next_round_at(), which may change meanwhile.
struct await_round {};
struct pause {
  coro::duration length;
};
/// Ends the archiver.
struct finish {
  result<> outcome;
};

} // namespace act

using action = std::variant<act::ask, act::list_histories, act::read_head, act::read_policy, act::read_intents,
                            act::read_chains, act::write_object, act::write_piece, act::write_snapshot, act::prune,
                            act::await_round, act::pause, act::finish>;

using answer = std::variant<std::monostate, member_reply, std::vector<std::string>, std::optional<head>,
                            std::optional<policy>, std::vector<head>, chains, std::uint64_t>;

} // namespace quorumd::archive
