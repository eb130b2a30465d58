#pragma once

#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::wire {

/// The versions of the peer protocol that this build supports. A change that members of the last release cannot follow
/// raises the maximum, and waits until every member greets with it (CONTRIBUTING.md).
inline constexpr std::uint16_t peer_version_min = 2; ///< version 1 had entries of version 1
inline constexpr std::uint16_t peer_version_max = 2;

/// Up to 0.8.0, a greeting had one bit for each feature. Members of 0.8.0 test them, so every greeting has them all.
inline constexpr std::uint64_t features_of_0_8 = (std::uint64_t{1} << 21) - 1;

/// A member, from the configuration, which must be equal on all nodes, or from the log.
struct member {
  node_id id;
  std::string name;
  std::string address;  ///< host:port for peers
  bool witness = false; ///< votes and stores no data
  std::string urls{};   ///< its peer URLs of etcd's API, with commas between them; empty: none. No greeting has them
  std::string key{};    ///< its public key in the charter; empty: there is no charter. No greeting has it

  friend bool operator==(const member&, const member&) = default;
};

/// A data directory that a node's applied log has recorded.
struct known_directory {
  node_id member; ///< 0: the directory is void
  quorumd::incarnation incarnation;

  friend bool operator==(const known_directory&, const known_directory&) = default;
};
/// A node that knows more names none in its greeting, because a part of them could look like a split.
inline constexpr std::size_t known_directories_max = 16384;

/// The identity of this node, and the members that it expects.
struct local_identity {
  cluster_id cluster;
  std::string cluster_name; ///< for messages to users
  node_id id;
  std::string name;
  quorumd::incarnation incarnation;
  boot_id boot;
  std::string client_address;  ///< host:port, as advertised
  std::string client_urls;     ///< for etcd's API, with commas between them; empty: the address tells
  std::string software;        ///< the version, for status
  std::vector<member> members; ///< with this node
  log_index members_index;     ///< index of the change of members that defined them; 0: the configuration file
  bool proof_by_host = false;  ///< a member's certificate may name the host of its address instead of the member
  bool trusts_unknown = false; ///< over TLS, a node that claims to be a new member needs no known one to confirm it
  bool by_charter = false;     ///< only `members` may connect, and each proves its key
  std::vector<known_directory> directories{};
  std::string founding_name{}; ///< see config::cluster_settings
};

/// A member's answer to a node that asks to join.
struct admission {
  node_id id;                      ///< the new member's. With a refusal: that of one that started before, or 0
  quorumd::term term;              ///< the leader's
  std::vector<std::byte> roster{}; ///< node::encode_roster
  std::string refusal{};           ///< why it may not join now
  bool from_leader = false;        ///< only the leader admits
};

/// The first message in each direction.
struct hello {
  std::uint16_t version_min = peer_version_min;
  std::uint16_t version_max = peer_version_max;
  cluster_id cluster;
  std::string cluster_name;
  node_id id;
  std::string name;
  quorumd::incarnation incarnation;
  boot_id boot;
  node_id expected; ///< the node that the sender wants to reach
  std::string client_address;
  std::string software;
  std::uint64_t features = features_of_0_8;
  std::vector<member> members; ///< sorted by id
  log_index members_index;
  std::string client_urls;
  wire::admission admission; ///< in the answer to a node that joins
  std::vector<known_directory> directories{};
  std::string founding_name{};

  /// A node that joins knows neither id yet. The answer has the client address, the cluster's id and the members.
  [[nodiscard]] bool asks_for_client_address() const { return !cluster && !id; }
  /// With its name, and its own addresses as `members`, such a node also asks for its admission. With `cluster_name`,
  /// it asks the leader to add or replace it first.
  [[nodiscard]] bool asks_for_admission() const { return asks_for_client_address() && !name.empty(); }
};

/// A stream's knowledge of the other node.
struct peer_info {
  node_id id;
  std::string name;
  std::string client_address;
  std::string software;
  quorumd::incarnation incarnation;
  boot_id boot;
  std::string client_urls{};
  std::uint16_t version = 0; ///< the highest that both support
  log_index members_index;   ///< index of the newest change of members that it knew then
};

/// The greeting for the member `expected`.
[[nodiscard]] hello make_hello(const local_identity& self, node_id expected);

/// The reason why the two nodes must not connect, or nothing. `dialed` is the member that this node dialed; 0 if the
/// other end opened the connection. The checks come in this order: version, cluster name, identities, members, cluster
/// id. Member lists are compared as long as both come from configuration files. A node that is no member by this node's
/// configuration may still be one, if it knows a newer change.
[[nodiscard]] std::optional<std::string> check_hello(const local_identity& self, const hello& other, node_id dialed);

/// If the other node was removed from this cluster: the index of the newest change of members here, otherwise 0.
/// Removal is final, because a node that is added again has a new data directory, created after a later change.
[[nodiscard]] log_index removed_by(const local_identity& self, const hello& other);

/// The part of a checked greeting that the stream's owner keeps.
[[nodiscard]] peer_info make_peer_info(const hello& other);

} // namespace quorumd::wire
