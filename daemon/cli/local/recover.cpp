#include "consensus/storage/posix_files.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/snapshot_text.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/server/invited_files.hpp"
#include "daemon/server/routes_file.hpp"

#include <format>
#include <set>
#include <string>
#include <vector>

namespace quorumd::cli {
namespace {

/// The data directory of a surviving member, and the address at which other members reach it.
struct survivor {
  std::string data_dir;
  std::string address;
};

result<survivor> survivor_of(const invocation& in) {
  survivor s{.data_dir = in.text("data-dir"), .address = in.text("peer")};
  if (!s.address.empty()) {
    const auto parsed = config::parse_address(s.address);
    if (!parsed)
      return usage(std::format("recover --peer: expected HOST:PORT, at which other members reach this one, and got {}",
                               shown(s.address)));
  }
  if (!in.has("config")) {
    if (in.has("set")) return usage("recover: --set needs --config FILE");
    if (s.data_dir.empty()) return usage("recover: --data-dir D or --config FILE is missing");
    return s;
  }
  const auto read = settings_of(in);
  if (read.has_error()) return read.error();
  const auto settings = (*read)();
  if (settings.has_error()) {
    const int code = complain(settings.error());
    return error(code, "recover: the configuration has mistakes");
  }
  s.data_dir = settings->node.data_dir.string();
  if (s.address.empty() && !settings->cluster.joins()) s.address = settings->advertise.peer.text();
  return s;
}

std::string described(const std::string& data_dir, const node::directory_contents& c) {
  std::vector<std::vector<std::string>> lines;
  lines.push_back({"member", escaped_text(c.identity.node_name)});
  lines.push_back(
      {"cluster", std::format("{} (number {})", c.identity.cluster_name, hex64(c.identity.cluster.value()))});
  lines.push_back({"members", c.roster.index ? members_text(c.roster) : "as in the configuration files"});
  lines.push_back({"last entry", std::format("{}, of term {}", grouped(c.last.value()), grouped(c.last_term.value()))});
  lines.push_back({"committed", std::format("up to {} at least", grouped(c.commit.value()))});
  for (const node::log_end& g : c.further) {
    lines.push_back({std::format("group {}", g.group.value()),
                     std::format("last entry {}, of term {}", grouped(g.last.value()), grouped(g.last_term.value()))});
  }
  return data_dir + "\n" + in_columns(lines);
}

std::string json_of(const node::directory_contents& c) {
  json_writer w;
  w.begin_object().text("member", c.identity.node_name).text("cluster", c.identity.cluster_name);
  w.text("cluster_id", hex64(c.identity.cluster.value())).number("last_index", c.last.value());
  w.number("last_term", c.last_term.value()).number("commit", c.commit.value());
  if (c.lacks_entries) w.boolean("lacks_entries", true);
  if (!c.further.empty()) {
    w.key("further_groups").begin_array();
    for (const node::log_end& g : c.further) {
      w.begin_object().number("group", g.group.value()).number("last_index", g.last.value());
      w.number("last_term", g.last_term.value()).end_object();
    }
    w.end_array();
  }
  append_members(w, c.roster);
  return w.end_object().line();
}

int show(const invocation& in, const survivor& s, const node::directory_contents& c) {
  if (in.json()) return print(json_of(c));
  const int code = print(described(s.data_dir, c));
  if (!c.further.empty())
    remark("compare the last entry of every group. If survivors are ahead in different groups, choose by the keyspaces "
           "that matter most: only one survivor's data is kept");
  remark(std::format(
      "nothing was changed. If several members survive, use the one with the highest term of its last entry, or, if "
      "the terms are equal, with the highest last entry: quorumd recover --data-dir {} --force-new-cluster",
      shell_word(s.data_dir)));
  return code;
}

int tell_done(const invocation& in, const node::directory_contents& c) {
  const std::uint64_t unknown = c.last - c.commit;
  const std::string kept =
      unknown == 0 ? std::string()
                   : std::format(", {} of them may not have been committed. Some may have been acknowledged", unknown);
  if (in.json()) return print(json_of(c));
  const int code = print(std::format("{} is now the only member of cluster {}, with the new number {}\n",
                                     c.identity.node_name, c.identity.cluster_name, hex64(c.identity.cluster.value())));
  remark((c.further.empty() ? "its log is valid up to entry " : "all its entries are valid; in group 1 up to entry ") +
         std::to_string(c.last.value()) + kept);
  remark("start it, then add the other members again, each with a new data directory: 'quorumd member add "
         "NAME=HOST:PORT' here, and 'quorumd serve --join HOST:PORT' there");
  return code;
}

/// The survivor has followed the other members' routes, and its own configuration may lack them.
void warn_of_dropped_routes(storage::file_system& files, const std::string& data_dir) {
  const auto saved = daemon::read_saved_routes(files, data_dir);
  std::set<std::string> keys;
  if (!saved) {
    remark(saved.error().message());
    keys.insert("section 'keyspaces'");
  } else {
    for (const auto& [id, its] : *saved) {
      if (its.routes.default_closed) keys.insert("keyspaces.default_closed");
      if (!its.routes.domains.empty()) keys.insert("keyspaces.domains");
      if (its.routes.asks_certificates) keys.insert("tls.client_certs");
    }
  }
  if (keys.empty()) return;
  remark(std::format("a new cluster does not inherit the other members' {}. Check that this member's configuration has "
                     "the same before you start it, or tenants can get the keyspace 'default'",
                     listed(std::vector(keys.begin(), keys.end()))));
}

int run_recover(const invocation& in) {
  const auto s = survivor_of(in);
  if (s.has_error()) return complain(s.error());
  storage::posix_files files(storage::posix_files::owner::directory);
  coro::system_entropy entropy;
  const bool forced = in.has("force-new-cluster");
  const auto done = forced ? node::force_new_cluster(files, entropy, s->data_dir, s->address)
                           : node::examine(files, entropy, s->data_dir);
  if (!done) return complain(done.error());
  for (const node::log_end& g : done->further)
    if (!g.last)
      remark(std::format("this member has nothing of group {}. A new cluster from it lacks that group's keyspaces",
                         g.group.value()));
  if (done->lacks_entries)
    remark("this member's log has lost its end. A new cluster from it may lack writes that were acknowledged");
  warn_of_dropped_routes(files, s->data_dir);
  if (!forced) return show(in, *s, *done);
  const int code = tell_done(in, *done);
  if (daemon::invited_files(s->data_dir).exist())
    remark("it keeps the certificate of its invitation, in the files tls-*. Members whose data directories you empty "
           "lose theirs: invite them again");
  return code;
}

} // namespace

command_spec recover_command() {
  return {
      .name = "recover",
      .summary = "continue with one member when the majority is lost for good",
      .options = {{"data-dir", "D", option_kind::text, "data directory of the surviving member, which must be stopped"},
                  {"config", "FILE", option_kind::text, "or that member's configuration file"},
                  {"set", "KEY=VALUE", option_kind::text, "override a key of the configuration; may be repeated", true},
                  {"force-new-cluster", "", option_kind::flag, "make it the only member; otherwise change nothing"},
                  {"peer", "HOST:PORT", option_kind::text, "its address for other members, if its log has none"}},
      .details = "Without --force-new-cluster, it changes nothing and prints what the directory contains. Use this to\n"
                 "choose between several surviving members.\n"
                 "\n"
                 "With it, the member becomes the only one of a new cluster, and all entries of its log become valid.\n"
                 "Acknowledged writes that it lacks are lost. So if a majority of the members can be started, start\n"
                 "them instead.\n"
                 "\n"
                 "The new cluster refuses the other members of the old one. They join again with new data\n"
                 "directories. Keep their old ones until you have checked the data.",
      .examples = {"quorumd recover --data-dir /var/lib/quorumd",
                   "quorumd recover --data-dir /var/lib/quorumd --force-new-cluster",
                   "quorumd recover --config /etc/quorumd/quorumd.yaml --force-new-cluster"},
      .run = run_recover,
      .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
