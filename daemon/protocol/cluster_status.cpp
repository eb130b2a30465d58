#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/field_codec.hpp"
#include "daemon/protocol/members.hpp"
#include "daemon/protocol/schema/client.capnp.h"
#include "daemon/protocol/timetable.hpp"

#include <format>

namespace quorumd::client {

const char* name_of(raft::role role) {
  switch (role) {
  case raft::role::follower:
    return "follower";
  case raft::role::pre_candidate:
  case raft::role::candidate:
    return "candidate";
  case raft::role::leader:
    return "leader";
  }
  return "unknown";
}

const char* role_of(const status_row& r) {
  return r.witness ? "witness" : name_of(r.role);
}

const char* name_of(member_action action) {
  switch (action) {
  case member_action::add:
    return "add";
  case member_action::remove:
    return "remove";
  case member_action::promote:
    return "promote";
  case member_action::demote:
    return "demote";
  case member_action::update:
    return "update";
  case member_action::replace:
    return "replace";
  }
  return "unknown";
}

const char* name_of(member_role role) {
  switch (role) {
  case member_role::voter:
    return "voter";
  case member_role::learner:
    return "learner";
  case member_role::incoming:
    return "joining";
  case member_role::outgoing:
    return "leaving";
  }
  return "unknown";
}

std::string oversized_part::message() const {
  if (field == nullptr) return std::format("at most {} members can be changed at once", limit);
  return std::format("'{}…' is too long for {}: the limit is {} bytes", beginning, field, limit);
}

std::optional<oversized_part> beyond_bounds(const member_change& c) {
  constexpr std::size_t shown = 80;
  const auto longer = [](const std::string& text, const char* field, std::size_t most) {
    return oversized_part{most, field, text.substr(0, shown)};
  };
  if (c.members.size() > member_rows_max) return oversized_part{member_rows_max};
  for (const member_spec& m : c.members) {
    for (const std::string* name : {&m.name, &m.new_name})
      if (name->size() > member_name_max) return longer(*name, "a member's name", member_name_max);
    if (m.address.size() > member_address_max) return longer(m.address, "a member's address", member_address_max);
    if (m.urls.size() > member_urls_max) return longer(m.urls, "a member's URLs", member_urls_max);
    if (m.timetable.size() > timetable_bytes_max) return longer(m.timetable, "a timetable", timetable_bytes_max);
  }
  return std::nullopt;
}

std::vector<std::byte> encode_status(const status_row& r) {
  std::vector<std::byte> bytes = encode_root<schema::StatusRow>(r);
  QUORUMD_INVARIANT(bytes.size() <= wire::status_bytes_max, "a status is within its bound");
  return bytes;
}

wire::decoded<status_row> decode_status(std::span<const std::byte> bytes) {
  return decode_root<schema::StatusRow, status_row>(bytes);
}

} // namespace quorumd::client
