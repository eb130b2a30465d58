#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/protocol/fields.hpp"
#include "daemon/protocol/timetable.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The members of a cluster, and requests to change them: a part of the client protocol.
namespace quorumd::client {

/// Maximum members in one change, and rows in one answer.
inline constexpr std::size_t member_rows_max = 128;
/// Maximum bytes of a member's or cluster's name.
inline constexpr std::size_t member_name_max = 255;
/// Maximum bytes of a member's address.
inline constexpr std::size_t member_address_max = 300;
/// Maximum bytes of all peer URLs of a member, and of its client URLs.
inline constexpr std::size_t member_urls_max = 1000;

/// The memory of a row in an answer, for texts of usual length.
inline constexpr std::size_t member_row_bytes = 1024;

/// Priorities for leadership. The member with the highest one leads if it can.
inline constexpr std::uint8_t priority_default = 50;
inline constexpr std::uint8_t priority_most = 100;

enum class member_action : std::uint8_t { add = 0, remove = 1, promote = 2, demote = 3, update = 4, replace = 5 };

/// The change of one member.
struct member_spec {
  std::string name;
  std::string address;                  ///< for the other members, host:port; empty: unchanged
  std::string new_name;                 ///< replace: the new member's name; empty: the same name
  bool witness = false;                 ///< add: the new member votes but holds no data
  std::optional<std::uint8_t> priority; ///< add, update: priority for leadership; empty: unchanged
  std::string timetable{};              ///< add, update: see timetable.hpp; empty: unchanged
  std::string urls{};                   ///< add, update: the peer URLs of etcd's API, with commas between them

  friend bool operator==(const member_spec&, const member_spec&) = default;
};

void fields(auto& f, is<member_spec> auto& m) {
  f("name", m.name, at_most(member_name_max));
  f("address", m.address, at_most(member_address_max));
  f("newName", m.new_name, at_most(member_name_max));
  f("timetable", m.timetable, at_most(timetable_bytes_max));
  f("urls", m.urls, at_most(member_urls_max));
  f("witness", m.witness);
  f("priority", m.priority, absent_as<std::uint8_t>{255});
}

/// Asks for the members that the answering node knows.
struct members_request {
  static constexpr const char* wire_name = "members";
  [[nodiscard]] static request_rules rules() {
    return {.right = kv::action::see_cluster, .bytes_per_member = member_row_bytes};
  }
};

void fields(auto&, is<members_request> auto&) {}

/// Asks the leader for a change of one or several members at once.
struct member_change {
  member_action action = member_action::add;
  std::vector<member_spec> members;
  bool force = false;  ///< change even if the cluster may lose its quorum
  bool promote = true; ///< add, replace: make the new member a voter when it has caught up
  std::string by{};    ///< between members: who asked (kv::principal_of). A client's word does not count

  static constexpr const char* wire_name = "memberChange";
  [[nodiscard]] static request_rules rules() {
    return {.right = kv::action::change_cluster, .changes = true, .bytes_per_member = member_row_bytes};
  }
};

void fields(auto& f, is<member_change> auto& m) {
  f("action", m.action, up_to{member_action::replace});
  f("force", m.force);
  f("promote", m.promote);
  f("by", m.by);
  f("members", m.members, at_most(member_rows_max));
}

/// Asks the leader to transfer its leadership.
struct leader_transfer {
  std::string to; ///< a member's name; empty: the best candidate

  static constexpr const char* wire_name = "leaderTransfer";
  [[nodiscard]] static request_rules rules() {
    return {.right = kv::action::change_cluster, .changes = true, .bytes_per_member = member_row_bytes};
  }
};

void fields(auto& f, is<leader_transfer> auto& m) {
  f("leaderTransfer", m.to, at_most(member_name_max));
}

/// Asks for the cluster's members, from a node that is about to join.
struct join_request {
  std::string name;
  std::string address; ///< the new node's address for the other members

  static constexpr const char* wire_name = "join";
  [[nodiscard]] static request_rules rules() {
    return {.right = kv::action::join_cluster, .bytes_per_member = member_row_bytes};
  }
};

void fields(auto& f, is<join_request> auto& m) {
  f("name", m.name, at_most(member_name_max));
  f("address", m.address, at_most(member_address_max));
}

/// Leaves a sealed invitation with the answering node (wire/tls/invitation.hpp).
struct invitation_request {
  std::string name; ///< the new member's
  std::string id;
  std::string sealed;
  std::chrono::seconds valid{0};

  static constexpr const char* wire_name = "invitation";
  [[nodiscard]] request_rules rules() const { return {.right = kv::action::change_cluster, .bytes = sealed.size()}; }
};

void fields(auto& f, is<invitation_request> auto& m) {
  f("name", m.name);
  f("id", m.id);
  f("sealed", m.sealed);
  f("validS", m.valid);
}
struct invitation_reply {
  std::string address; ///< the client address at which the new member gets it
  std::string terms;   ///< the node's use of TLS, for the token

  static constexpr const char* wire_name = "invitation";
};

void fields(auto& f, is<invitation_reply> auto& m) {
  f("address", m.address);
  f("terms", m.terms);
}

enum class member_role : std::uint8_t {
  voter = 0,
  learner = 1,
  incoming = 2, ///< votes only in the new configuration of a change that is under way
  outgoing = 3, ///< votes only in the old configuration of a change that is under way
};

/// A member, according to the answering node.
struct member_row {
  node_id id;
  std::string name;
  std::string address;        ///< for the other members
  std::string client_address; ///< empty: unknown
  member_role role = member_role::voter;
  bool promotes = false;  ///< whether this learner becomes a voter when it has caught up
  bool leader = false;    ///< according to the answering node
  bool connected = false; ///< whether the answering node is connected to it, or is this member
  log_index match;        ///< the last entry of the leader's log that it has; 0: unknown, because only the leader knows
  std::uint64_t behind = 0;         ///< the number of the leader's entries that it lacks
  quorumd::incarnation incarnation; ///< incarnation of its data directory; 0: not recorded
  bool witness = false;             ///< whether it votes but holds no data
  std::uint8_t priority = priority_default;
  std::string timetable{};   ///< priorities by the clock; empty: none
  std::string urls{};        ///< peer URLs of etcd's API, with commas between them; empty: the address tells
  std::string client_urls{}; ///< likewise

  friend bool operator==(const member_row&, const member_row&) = default;
};

void fields(auto& f, is<member_row> auto& m) {
  f("id", m.id);
  f("name", m.name, cut_to(member_name_max));
  f("address", m.address, cut_to(member_address_max));
  f("clientAddress", m.client_address, cut_to(member_address_max));
  f("role", m.role, up_to{member_role::outgoing});
  f("promotes", m.promotes);
  f("leader", m.leader);
  f("connected", m.connected);
  f("match", m.match);
  f("behind", m.behind);
  f("incarnation", m.incarnation);
  f("witness", m.witness);
  f("priority", m.priority);
  f("timetable", m.timetable, at_most(timetable_bytes_max));
  f("urls", m.urls, omitted_above(member_urls_max)); // half a URL would be another one
  f("clientUrls", m.client_urls, omitted_above(member_urls_max));
}

/// The answer to every request about members: the members after it.
struct members_reply {
  cluster_id cluster;
  std::string cluster_name;
  log_index index;          ///< the entry with this configuration; 0: it comes from the configuration files
  bool changing = false;    ///< whether a change is under way
  bool from_leader = false; ///< whether the leader answered
  quorumd::term term;       ///< the answering node's term; 0: unknown
  std::vector<member_row> rows;

  static constexpr const char* wire_name = "members";
};

void fields(auto& f, is<members_reply> auto& m) {
  f("cluster", m.cluster);
  f("clusterName", m.cluster_name, cut_to(member_name_max));
  f("index", m.index);
  f("changing", m.changing);
  f("fromLeader", m.from_leader);
  f("term", m.term);
  f("rows", m.rows, cut_to(member_rows_max));
}

/// The part of a change that exceeds its limit.
struct oversized_part {
  std::size_t limit = 0;
  const char* field = nullptr; ///< null: the number of members
  std::string beginning{};

  [[nodiscard]] std::string message() const;
};
[[nodiscard]] std::optional<oversized_part> beyond_bounds(const member_change& c);

/// The name on the command line, such as "add".
[[nodiscard]] const char* name_of(member_action action);
/// The name in the table of members. An incoming voter is "joining", an outgoing one "leaving".
[[nodiscard]] const char* name_of(member_role role);

} // namespace quorumd::client
