#pragma once

#include "consensus/types/configuration.hpp"
#include "consensus/types/entry.hpp"
#include "consensus/types/ids.hpp"
#include "daemon/protocol/members.hpp"
#include "wire/handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// A member, except for its number. A member that was added by its address alone has
/// the address as its name until it connects with its own.
struct member_record {
  std::string name;
  std::string address;      ///< HOST:PORT for peers
  bool promotes = false;    ///< a learner that becomes a voter by itself once it has caught up
  bool begins_anew = false; ///< by this change: what it held before is lost
  /// The data directory that becomes void when the change is complete; 0: none.
  quorumd::incarnation void_data;
  bool witness = false;                             ///< votes, and has no data; never changes
  std::uint8_t priority = client::priority_default; ///< the member with the highest priority leads if it can
  std::string timetable{};                          ///< other priorities by the clock (client::timetable); empty: none
  std::string urls{}; ///< the peer URLs of etcd's API, with commas between them; empty: none

  bool leaving = false; ///< a learner that is removed as soon as no further group counts its vote

  [[nodiscard]] bool unnamed() const { return name == address; }
  friend bool operator==(const member_record&, const member_record&) = default;
};

using member_records = std::map<node_id, member_record>;

/// The part of a roster that a cluster with several groups needs.
struct group_facts {
  // In the first group. Neither changes once it is set.
  std::uint16_t count = 0;             ///< 0: the cluster has no keyspaces, or one group and no witness
  std::vector<node_id> first_voters{}; ///< the log of each further group begins with these

  log_index follows{}; ///< in a further group: the first group's roster that this one was made from

  friend bool operator==(const group_facts&, const group_facts&) = default;
};

/// The members, and what is known about each.
struct roster {
  log_index index; ///< the entry that this is from; 0: the configuration file
  configuration members;
  member_records records;
  group_facts groups{};

  /// The member of that name; 0 for none.
  [[nodiscard]] node_id find(std::string_view name) const;
  /// The member at the address, or with a URL there, that has no name of its own yet; 0 for none.
  [[nodiscard]] node_id find_unnamed(std::string_view address) const;
  /// The member that a joining node becomes; 0 for none. As in etcd, the address counts more than the name.
  [[nodiscard]] node_id find_newcomer(std::string_view name, std::string_view address) const;
  /// Its name, or its number if there is none.
  [[nodiscard]] std::string name_of(node_id id) const;
  /// The members without data.
  [[nodiscard]] std::vector<node_id> witnesses() const;
  /// For the handshake and for dialing.
  [[nodiscard]] std::vector<wire::member> listed() const;

  friend bool operator==(const roster&, const roster&) = default;
};

/// The members of a configuration file. All are voters; some may be witnesses.
[[nodiscard]] roster roster_of(const std::vector<wire::member>& configured);

/// The leader's answer to a joining node.
struct introduction {
  roster members;     ///< committed; the node is one of them
  quorumd::term term; ///< the leader's; 0: unknown
};
[[nodiscard]] introduction introduction_from(const client::members_reply& told);

/// A roster as bytes: its index u64, little-endian, and the payload of an entry with the same content.
[[nodiscard]] std::vector<std::byte> encode_roster(const roster& r);
[[nodiscard]] std::optional<roster> decode_roster(std::span<const std::byte> bytes);

/// `n1, n2 and n3`.
[[nodiscard]] std::string joined(const std::vector<std::string>& names);

/// How the members of a configuration file differ from the roster, in words; empty if they do not.
[[nodiscard]] std::string difference(const std::vector<wire::member>& configured, const roster& r);

/// The details of an entry of kind `members`, little-endian: version u16 | count u16, then for each member: bytes of
/// what follows u16 | id u64 | incarnation that is void u64 | flags u8 (1: promotes, 2: begins anew, 4: witness, 8:
/// leaving) | bytes of the name u8 | bytes of the address u16 | name | address | priority u8 | bytes of the timetable
/// u16 | timetable | bytes of the URLs u16 | URLs. A member may end before the priority or before one of the last two
/// lengths, and a later version may add to its end. A text that its length has no room for aborts: it would be read as
/// something else.
///
/// With several groups, this follows: their count u16 | follows u64 | first voters u64 each.
[[nodiscard]] std::vector<std::byte> encode_details(const member_records& records, const group_facts& groups = {});
[[nodiscard]] std::optional<member_records> decode_details(std::span<const std::byte> details,
                                                           group_facts* groups = nullptr);

/// The roster after the entry; nothing if the entry's form is unknown. An entry without details leaves the records as
/// they are.
[[nodiscard]] std::optional<roster> follow(const roster& before, const entry& e);

} // namespace quorumd::node
