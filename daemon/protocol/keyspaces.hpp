#pragma once

#include "daemon/kv/keyspace_id.hpp"
#include "daemon/protocol/fields.hpp"
#include "wire/codec_error.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::client {

inline constexpr std::string_view default_keyspace = "default";
inline constexpr std::size_t keyspace_name_max = 63;
inline constexpr std::size_t keyspace_certificates_max = 16;
inline constexpr std::size_t keyspace_certificate_bytes_max = 255;
inline constexpr std::size_t keyspace_rows_max = 1000; ///< in one reply
inline constexpr std::size_t keyspace_part_bytes_max = std::size_t{12} * 1024 * 1024;
inline constexpr std::size_t keyspaces_max = 100'000;
inline constexpr std::uint64_t keyspace_quota_least = std::uint64_t{2} * 1024 * 1024;

/// A connection may begin with this text, one byte with the length of a keyspace's name, and the name. The usual first
/// bytes of any protocol follow.
inline constexpr std::string_view keyspace_greeting = "KEYS";

/// The operator's choices for a keyspace.
struct keyspace_settings {
  bool open = false; ///< admits every client, also while its authentication is off
  /// Client certificates with these names select the keyspace, and are admitted.
  std::vector<std::string> certificates{};
  std::uint64_t quota_bytes = std::uint64_t{256} * 1024 * 1024;
  // Bounds on each member. 0, and any larger value: a quarter of the member's own limit.
  std::uint64_t connections_max = 0;
  std::uint64_t watches_bytes_max = 0;
  std::uint64_t queues_bytes_max = 0;
  friend bool operator==(const keyspace_settings&, const keyspace_settings&) = default;
};

void fields(auto& f, is<keyspace_settings> auto& m) {
  f("open", m.open);
  f("certificates", m.certificates, at_most(keyspace_certificates_max), at_most(keyspace_certificate_bytes_max));
  f("quotaBytes", m.quota_bytes);
  f("connectionsMax", m.connections_max);
  f("watchesBytesMax", m.watches_bytes_max);
  f("queuesBytesMax", m.queues_bytes_max);
}

enum class keyspace_state : std::uint8_t {
  ready = 0,
  loading = 1,  ///< it takes the parts of a snapshot
  building = 2, ///< the members turn the parts into its store
};

/// A keyspace as the catalog stores it.
struct keyspace_record {
  std::string name;
  keyspace_settings settings{};
  keyspace_state state = keyspace_state::ready;
  group_id group{1};
  friend bool operator==(const keyspace_record&, const keyspace_record&) = default;
};

void fields(auto& f, is<keyspace_record> auto& m) {
  f("name", m.name, at_most(keyspace_name_max));
  f("settings", m.settings);
  f("state", m.state, up_to{keyspace_state::building});
  f("group", m.group);
}

/// A keyspace, with its figures at the answering member.
struct keyspace_row {
  keyspace_record record;
  kv::keyspace_id id{};
  quorumd::revision revision{};
  std::uint64_t keys = 0;
  std::uint64_t stored_bytes = 0;
  std::uint64_t leases = 0;
  std::uint64_t watches = 0;
  std::uint64_t requests = 0;    ///< that this member let in since its start
  std::uint64_t writes = 0;      ///< that this member applied since its start
  bool has_users = false;        ///< its authentication is on
  std::uint64_t recent_work = 0; ///< orders the busiest keyspaces; stays inside the member
};

void fields(auto& f, is<keyspace_row> auto& m) {
  f("record", m.record);
  f("id", m.id);
  f("revision", m.revision);
  f("keys", m.keys);
  f("storedBytes", m.stored_bytes);
  f("leases", m.leases);
  f("watches", m.watches);
  f("requests", m.requests);
  f("writes", m.writes);
  f("hasUsers", m.has_users);
}

enum class keyspace_action : std::uint8_t {
  list = 0, ///< the keyspaces after `name`, by name
  show = 1,
  create = 2,  ///< with `settings`
  update = 3,  ///< replaces the settings, if the keyspace still has `id` and the settings `before`
  remove = 4,  ///< if the keyspace has `id`, unless that is 0
  reserve = 5, ///< as `create`, but in the state `loading`
  load = 6,    ///< adds a part to the keyspace `id`
  finish = 7,  ///< `part` counts its parts. Ask again until the answer's row is `ready`
  largest = 8, ///< the `part` largest keyspaces, at most keyspace_rows_max
  busiest = 9, ///< the same, by requests and writes lately
};

[[nodiscard]] constexpr bool changes_keyspaces(keyspace_action a) {
  return a >= keyspace_action::create && a <= keyspace_action::finish;
}

/// Only the admin socket and root of `default` may ask. The answer has the rows concerned.
struct keyspace_request {
  keyspace_action action = keyspace_action::list;
  std::string name{};
  kv::keyspace_id id{};
  keyspace_settings settings{};
  keyspace_settings before{};
  std::uint32_t part = 0; ///< counts from 0
  std::string bytes{};    ///< `load`: one block of node::state_blocks

  static constexpr const char* wire_name = "keyspace";
  [[nodiscard]] request_rules rules() const {
    constexpr std::size_t row_bytes = 256;
    const bool changes = changes_keyspaces(action);
    const std::size_t rows = changes || action == keyspace_action::show ? 1 : keyspace_rows_max;
    return {.right = changes ? kv::action::change_cluster : kv::action::inspect,
            .changes = changes,
            .bytes = bytes.size() + rows * row_bytes};
  }
};

void fields(auto& f, is<keyspace_request> auto& m) {
  f("action", m.action, up_to{keyspace_action::busiest});
  f("name", m.name, at_most(keyspace_name_max));
  f("id", m.id);
  f("settings", m.settings);
  f("before", m.before);
  f("part", m.part);
  f("bytes", m.bytes, at_most(keyspace_part_bytes_max));
}

struct keyspaces_reply {
  std::vector<keyspace_row> rows{};
  bool more = false;       ///< `list`: further rows follow
  std::uint64_t total = 0; ///< keyspaces besides `default`

  static constexpr const char* wire_name = "keyspaces";
};

void fields(auto& f, is<keyspaces_reply> auto& m) {
  const bool is_cut = f("rows", m.rows, cut_to(keyspace_rows_max));
  f("more", m.more, or_if{is_cut});
  f("total", m.total);
}

/// The rule that the name or the settings of a keyspace break.
struct keyspace_flaw {
  enum class kind : std::uint8_t {
    reserved_name,
    name_length,
    name_characters,
    name_ends,
    small_quota,
    many_certificates,
    certificate_length,
    certificate_characters,
    repeated_certificate,
  };
  kind is;
  std::string certificate{}; ///< the repeated one

  [[nodiscard]] std::string message() const;
};
/// Nothing if a new keyspace can have this name, which is a label of DNS in lower case.
[[nodiscard]] std::optional<keyspace_flaw> objection_to_keyspace_name(std::string_view name);
/// Nothing if a connection can select this keyspace. As above, but `default` is valid.
[[nodiscard]] std::optional<keyspace_flaw> objection_to_selecting(std::string_view name);
[[nodiscard]] std::optional<keyspace_flaw> objection_to(const keyspace_settings& s);

/// The first bytes of a connection to this keyspace; empty for `default` and for an empty name.
[[nodiscard]] std::string greeting_for_keyspace(std::string_view name);

/// The record's value in the catalog. The decoder takes bytes of any alignment.
[[nodiscard]] std::string encode_keyspace(const keyspace_record& r);
[[nodiscard]] wire::decoded<keyspace_record> decode_keyspace(std::string_view bytes);

} // namespace quorumd::client
