#include "config/values.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/keyspace_calls.hpp"
#include "daemon/cli/framework/views/node_metrics.hpp"
#include "daemon/cli/keyspaces/keyspace_load.hpp"
#include "daemon/cli/keyspaces/keyspace_options.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/health/route_notes.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <algorithm>
#include <format>
#include <iterator>
#include <span>
#include <string>
#include <utility>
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

/// The output of `keyspace list`: a table, or an array.
std::string keyspace_list_text(std::span<const client::keyspace_row> rows, bool json) {
  if (json) {
    json_writer w;
    w.begin_array();
    for (const client::keyspace_row& row : rows) write_keyspace(w, row);
    return w.end_array().line();
  }
  if (rows.empty()) return {};
  std::vector<std::vector<std::string>> lines{{"NAME", "STATE", "ADMITS", "KEYS", "SIZE", "QUOTA", "REVISION"}};
  for (const client::keyspace_row& row : rows)
    lines.push_back({row.record.name, keyspace_state_name(row.record.state), admitted_by(row), grouped(row.keys),
                     size_text(static_cast<double>(row.stored_bytes)),
                     size_text(static_cast<double>(row.record.settings.quota_bytes)),
                     std::to_string(row.revision.value())});
  return in_columns(lines);
}

/// The output of `keyspace show`: a line for each fact, or an object.
std::string keyspace_text(const client::keyspace_row& row, bool json) {
  if (json) {
    json_writer w;
    write_keyspace(w, row);
    return w.line();
  }
  const client::keyspace_settings& s = row.record.settings;
  const auto limit = [](std::uint64_t value, std::string (*text)(std::uint64_t)) {
    return value == 0 ? std::string("a quarter of each member's limit") : std::format("{} on each member", text(value));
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
      {"size", size_text(static_cast<double>(row.stored_bytes))},
      {"leases", grouped(row.leases)},
      {"watches", std::format("{} on this member", grouped(row.watches))}};
  return in_columns(lines);
}

/// The output of `keyspace create`: how clients reach the keyspace, and which clients it admits.
std::string new_keyspace_text(const client::keyspace_row& row) {
  const std::string& name = row.record.name;
  const client::keyspace_settings& s = row.record.settings;
  std::string out = std::format("Keyspace {} was created", shown(name));
  if (row.keys != 0) out += std::format(" with {}, at revision {}", counted(row.keys, "key"), row.revision.value());
  out +=
      std::format("\nSelect it with --keyspace {}. etcd's clients select it by a port of its own, by the TLS server\n"
                  "name {}.DOMAIN, or by a certificate that it lists.\n",
                  name, name);
  if (s.open || !s.certificates.empty() || row.has_users) return out;
  return std::format("{}It admits only the admin socket until it has users of its own. On the admin socket, run:\n"
                     "  quorumd user add root --keyspace {}\n  quorumd auth enable --keyspace {}\n",
                     out, name, name);
}

using client::keyspace_action;

coro::task<int> list_keyspaces(command_context* s) {
  std::vector<client::keyspace_row> rows;
  for (bool more = true; more;) {
    client::keyspace_request next{.name = rows.empty() ? std::string() : rows.back().record.name};
    keyspaces_result page = co_await ask_keyspaces(s, std::move(next));
    if (page.has_error()) co_return complain(page.error());
    more = page->more && !page->rows.empty();
    std::ranges::move(page->rows, std::back_inserter(rows));
  }
  if (rows.empty() && !s->json) remark("the cluster has only the keyspace 'default'. See 'quorumd help keyspace'");
  co_return print(keyspace_list_text(rows, s->json));
}

coro::task<keyspace_result> find_keyspace(command_context* s, const invocation* in) {
  return ask_keyspace(s, {.action = keyspace_action::show, .name = in->argument(1)});
}

coro::task<int> show_keyspace(command_context* s, const invocation* in) {
  const keyspace_result row = co_await find_keyspace(s, in);
  co_return row.has_error() ? complain(row.error()) : print(keyspace_text(*row, s->json));
}

coro::task<void> warn_of_routes(command_context* s) {
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return;
  for (const health::condition& c : health::route_notes(*rows))
    if (!is(c, health::code::default_closed_by_others)) remark(health::line_of(c));
}

coro::task<int> create_keyspace(command_context* s, std::string name, client::keyspace_settings settings,
                                kv::store* from) {
  auto creating = from != nullptr
                      ? load_keyspace(s, name, settings, from)
                      : ask_keyspace(s, {.action = keyspace_action::create, .name = name, .settings = settings});
  const keyspace_result row = co_await std::move(creating);
  if (row.has_error()) co_return complain(row.error());
  const int code = print(s->json ? keyspace_text(*row, true) : new_keyspace_text(*row));
  co_await warn_of_routes(s);
  co_return code;
}

coro::task<int> update_keyspace(command_context* s, const invocation* in) {
  const keyspace_result old = co_await find_keyspace(s, in);
  if (old.has_error()) co_return complain(old.error());
  const auto settings = with_keyspace_options(old->record.settings, *in);
  if (settings.has_error()) co_return complain(settings.error());
  client::keyspace_request change{.action = keyspace_action::update,
                                  .name = old->record.name,
                                  .id = old->id,
                                  .settings = *settings,
                                  .before = old->record.settings};
  const keyspace_result row = co_await ask_keyspace(s, std::move(change));
  if (row.has_value() && settings->quota_bytes < old->record.settings.quota_bytes)
    remark(std::format("history may use half of the quota, so the keyspace discards its oldest revisions beyond {}",
                       config::format_size(settings->quota_bytes / 2)));
  co_return row.has_error() ? complain(row.error()) : print(keyspace_text(*row, s->json));
}

coro::task<int> delete_keyspace(command_context* s, const invocation* in) {
  const keyspace_result row = co_await find_keyspace(s, in);
  if (row.has_error()) co_return complain(row.error());
  const std::string what = std::format("{} with {}", shown(row->record.name), counted(row->keys, "key"));
  if (!in->has("yes") && can_ask() &&
      !says_yes(std::format("Delete the keyspace {}, its history and its users?", what))) {
    remark("nothing was changed");
    co_return config::exit_code::absent;
  }
  client::keyspace_request removal{.action = keyspace_action::remove, .name = row->record.name, .id = row->id};
  const keyspaces_result removed = co_await ask_keyspaces(s, std::move(removal));
  if (removed.has_error()) co_return complain(removed.error());
  co_return print(s->json ? keyspace_text(*row, true) : std::format("Keyspace {} was deleted\n", what));
}

int run_keyspace_create(const invocation& in) {
  auto settings = with_keyspace_options({}, in);
  if (settings.has_error()) return complain(settings.error());
  std::unique_ptr<kv::store> from;
  if (in.has("from")) {
    auto read = store_to_load(in);
    if (!read) return complain(read.error());
    from = std::move(*read);
    const std::uint64_t enough = quota_for_backup(from->stored_bytes());
    if (!in.has("quota")) settings->quota_bytes = enough;
    if (from->stored_bytes() > settings->quota_bytes)
      return complain(usage(std::format("keyspace create: the backup takes {} bytes, which is more than the quota. "
                                        "Raise --quota, or leave it out to get {}",
                                        grouped(from->stored_bytes()), config::format_size(enough))));
  }
  return run_client(in, [&](command_context& s) { return create_keyspace(&s, in.argument(1), *settings, from.get()); });
}

bool needs_from(std::string_view option) {
  return option == "from-keyspace" || option == "identity" || option == "bump-revision" || option == "mark-compacted";
}

bool is_option_of(std::string_view action, std::string_view option) {
  if (option == "yes") return action == "delete";
  if (option == "from" || needs_from(option)) return action == "create";
  if (option == "closed" || option == "remove-certificate") return action == "update";
  return action == "create" || action == "update";
}

int run_keyspace(const invocation& in) {
  const std::string& action = in.argument(0);
  if (action != "list" && action != "show" && action != "create" && action != "update" && action != "delete")
    return complain(no_such_action(in.command(), action));
  const auto refuse = [&](const std::string& why) {
    return complain(usage(std::format("keyspace {}: {}", action, why)));
  };
  bool has_options = false;
  for (const option_spec& o : in.command().options) {
    if (!in.has(o.name)) continue;
    if (!is_option_of(action, o.name)) return refuse(std::format("--{} does not work with this action", o.name));
    if (needs_from(o.name) && !in.has("from")) return refuse(std::format("--{} needs --from", o.name));
    has_options = true;
  }
  if (action == "list")
    return in.argument_count() > 1 ? refuse(std::format("{} is one argument too many", shown(in.argument(1))))
                                   : run_client(in, [](command_context& s) { return list_keyspaces(&s); });
  if (in.argument_count() < 2) return refuse("NAME is missing");
  const std::string& name = in.argument(1);
  if (name == client::default_keyspace && action != "create")
    return refuse("'default' belongs to the cluster itself. See 'quorumd status' and 'quorumd settings'");
  if (const auto flaw = client::objection_to_keyspace_name(name)) return refuse(flaw->message());
  if (action == "create") return run_keyspace_create(in);
  if (action == "update" && !has_options) return refuse("name a change, such as --quota 1GiB");
  const auto body = action == "show" ? show_keyspace : action == "update" ? update_keyspace : delete_keyspace;
  return run_client(in, [&](command_context& s) { return body(&s, &in); });
}

} // namespace

command_spec keyspace_command() {
  return {.name = "keyspace",
          .summary = "create, change and delete keyspaces: separate stores in one cluster",
          .arguments = {{.name = "list|show|create|update|delete"},
                        {.name = "NAME", .optional = true, .names = name_kind::keyspace}},
          .options = {{"open", "", option_kind::flag, "admit every client while its authentication is off"},
                      {"closed", "", option_kind::flag, "update: undo --open"},
                      {"certificate", "CN", option_kind::text, "client certificates with this name select it", true},
                      {"remove-certificate", "CN", option_kind::text, "update: undo --certificate", true},
                      {"quota", "SIZE", option_kind::text, "the limit of its data and history; 256MiB by default"},
                      {"connections", "N", option_kind::count, "the limit of its connections on each member"},
                      {"watches-bytes", "SIZE", option_kind::text, "the memory for its watches on each member"},
                      {"queues-bytes", "SIZE", option_kind::text, "the memory for its queues on each member"},
                      {"from", "FILE", option_kind::text, "create: begin with this snapshot of quorumd or etcd"},
                      identity_option(),
                      {"from-keyspace", "NAME", option_kind::text, "with --from: which one, if the file has several"},
                      {"bump-revision", "N", option_kind::count, "with --from: add N to the revision"},
                      {"mark-compacted", "", option_kind::flag, "with --from: leave history out"},
                      {"yes", "", option_kind::flag, "delete: do not ask for confirmation"}},
          .details = "A keyspace has its own keys, revisions, leases, users and quota. Other commands select it with\n"
                     "--keyspace NAME. A name has up to 63 lower-case letters, digits and hyphens. Only the admin\n"
                     "socket and root of the keyspace 'default' may use this command.\n"
                     "\n"
                     "A new keyspace admits only the admin socket, the certificates that it lists, and its own users.\n"
                     "On each member it gets at most a quarter of the limits for connections, watches and queues.\n"
                     "The options lower that share, and 0 restores it.\n"
                     "\n"
                     "--from keeps the snapshot's revisions, leases and users. The default quota is then at least\n"
                     "twice the data. If clients remember revisions, add --bump-revision 1000000000 --mark-compacted.\n"
                     "\n"
                     "update changes only what its options name. delete asks first on a terminal.",
          .examples = {"quorumd keyspace create blue --open", "quorumd put greeting hello --keyspace blue",
                       "quorumd keyspace create green --certificate green-apiserver --from green.db",
                       "quorumd keyspace update blue --closed --quota 1GiB", "quorumd keyspace list",
                       "quorumd keyspace delete blue"},
          .run = run_keyspace};
}

} // namespace quorumd::cli
