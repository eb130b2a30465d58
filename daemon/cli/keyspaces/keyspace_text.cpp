#include "daemon/cli/keyspaces/keyspace_text.hpp"

#include "config/values.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/json_output.hpp"
#include "daemon/cli/framework/node_metrics.hpp"

#include <vector>

namespace quorumd::cli {
namespace {

const char* keyspace_state_name(client::keyspace_state s) {
  if (s == client::keyspace_state::ready) return "ready";
  return s == client::keyspace_state::loading ? "loading" : "building";
}

std::string admitted_by(const client::keyspace_row& row) {
  const client::keyspace_settings& s = row.record.settings;
  if (s.open && !row.has_users) return "everybody";
  if (row.has_users) return s.certificates.empty() ? "users" : "certificates, users";
  return s.certificates.empty() ? "admin socket" : "certificates";
}

void write_keyspace(json_writer& w, const client::keyspace_row& row) {
  const client::keyspace_settings& s = row.record.settings;
  w.begin_object().text("name", row.record.name).number("id", row.id.value());
  w.text("state", keyspace_state_name(row.record.state)).boolean("open", s.open);
  w.texts("certificates", s.certificates).boolean("authentication", row.has_users);
  w.number("quota_bytes", s.quota_bytes).number("connections_max", s.connections_max);
  w.number("watches_bytes_max", s.watches_bytes_max).number("queues_bytes_max", s.queues_bytes_max);
  w.number("revision", row.revision.value()).number("keys", row.keys);
  w.number("stored_bytes", row.stored_bytes).number("leases", row.leases).number("watches", row.watches);
  w.number("requests", row.requests).number("writes", row.writes);
  w.number("group", row.record.group.value()).end_object();
}

} // namespace

std::string keyspace_list_text(std::span<const client::keyspace_row> rows, bool json) {
  if (json) {
    json_writer w;
    w.begin_array();
    for (const client::keyspace_row& row : rows) write_keyspace(w, row);
    w.end_array();
    return w.line();
  }
  if (rows.empty()) return {};
  std::vector<std::vector<std::string>> lines{{"NAME", "STATE", "ADMITS", "KEYS", "SIZE", "QUOTA", "REVISION"}};
  for (const client::keyspace_row& row : rows)
    lines.push_back({row.record.name, keyspace_state_name(row.record.state), admitted_by(row), grouped(row.keys),
                     short_bytes(static_cast<double>(row.stored_bytes)),
                     short_bytes(static_cast<double>(row.record.settings.quota_bytes)),
                     std::to_string(row.revision.value())});
  return in_columns(lines);
}

std::string keyspace_text(const client::keyspace_row& row, bool json) {
  if (json) {
    json_writer w;
    write_keyspace(w, row);
    return w.line();
  }
  const client::keyspace_settings& s = row.record.settings;
  const auto limit = [](std::uint64_t value, std::string (*text)(std::uint64_t)) {
    return value == 0 ? std::string("a quarter of each member's limit") : text(value) + " on each member";
  };
  const std::vector<std::vector<std::string>> lines{
      {"name", row.record.name},
      {"id", std::to_string(row.id.value())},
      {"group", std::to_string(row.record.group.value())},
      {"state", keyspace_state_name(row.record.state)},
      {"open", s.open ? "yes" : "no"},
      {"certificates", s.certificates.empty() ? "none" : listed(s.certificates)},
      {"authentication", row.has_users ? "on" : "off"},
      {"quota", config::format_size(s.quota_bytes)},
      {"connections", limit(s.connections_max, grouped)},
      {"watches-bytes", limit(s.watches_bytes_max, config::format_size)},
      {"queues-bytes", limit(s.queues_bytes_max, config::format_size)},
      {"revision", std::to_string(row.revision.value())},
      {"keys", grouped(row.keys)},
      {"size", short_bytes(static_cast<double>(row.stored_bytes))},
      {"leases", grouped(row.leases)},
      {"watches", grouped(row.watches) + " on this member"}};
  return in_columns(lines);
}

std::string new_keyspace_text(const client::keyspace_row& row) {
  const std::string& name = row.record.name;
  const client::keyspace_settings& s = row.record.settings;
  std::string out = "Keyspace " + shown(name) + " was created";
  if (row.keys != 0)
    out += " with " + counted(row.keys, "key") + ", at revision " + std::to_string(row.revision.value());
  out += "\nSelect it with --keyspace " + name +
         ". etcd's clients select it by a port of its own, by the TLS server\n" + "name " + name +
         ".DOMAIN, or by a certificate that it lists.\n";
  if (s.open || !s.certificates.empty() || row.has_users) return out;
  return out + "It admits only the admin socket until it has users of its own. On the admin socket, run:\n" +
         "  quorumd user add root --keyspace " + name + "\n  quorumd auth enable --keyspace " + name + "\n";
}

} // namespace quorumd::cli
