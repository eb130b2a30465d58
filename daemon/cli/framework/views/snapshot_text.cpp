#include "daemon/cli/framework/views/snapshot_text.hpp"

#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"

#include <algorithm>
#include <format>
#include <span>
#include <vector>

namespace quorumd::cli {
namespace {

void append_names(std::string& out, const node::roster& r, std::span<const node_id> ids) {
  std::vector<std::string> names;
  for (const node_id id : ids) names.push_back(r.name_of(id));
  std::sort(names.begin(), names.end());
  for (const std::string& name : names) {
    out += out.empty() || out.back() == ' ' ? "" : " ";
    append_escaped(out, name);
  }
}

std::string exact_bytes(std::uint64_t bytes) {
  return std::format("{} bytes", grouped(bytes));
}

} // namespace

std::string members_text(const node::roster& r) {
  std::string out;
  append_names(out, r, r.members.voters);
  if (r.members.learners.empty()) return out;
  out += r.members.learners.size() == 1 ? ", learner " : ", learners ";
  append_names(out, r, r.members.learners);
  return out;
}

void append_members(json_writer& w, const node::roster& r) {
  w.key("members").begin_array();
  for (const auto& [id, record] : r.records) {
    const bool votes = std::binary_search(r.members.voters.begin(), r.members.voters.end(), id);
    w.begin_object().text("id", hex64(id.value())).text("name", record.name);
    w.text("address", record.address).boolean("voter", votes).end_object();
  }
  w.end_array();
}

void warn_of_locked_out(const std::vector<std::string>& users) {
  if (users.empty()) return;
  const std::string others = users.size() == 1 ? "" : std::format(" and of {} more", grouped(users.size() - 1));
  remark(std::format("etcd cannot compare the password of {}{}. Before you move to etcd, set auth.bcrypt_cost=10 and "
                     "set the passwords again",
                     shown(users.front()), others));
}

std::string snapshot_text(const std::string& path, const node::snapshot_contents& c) {
  std::vector<std::vector<std::string>> lines;
  if (c.etcd) {
    lines.push_back({"format", c.etcd->has_digest ? "etcd's, with its digest"
                                                  : "etcd's, without a digest: damaged values go unnoticed"});
    lines.push_back({"for etcdctl", std::format("hash {}, revision {}, total keys {}", hex64(c.etcd->hash).substr(8),
                                                grouped(c.etcd->revision), grouped(c.etcd->pairs))});
  }
  if (c.info.cluster) lines.push_back({"cluster", std::format("number {}", hex64(c.info.cluster.value()))});
  if (c.info.created_unix_ms != 0) lines.push_back({"created", coro::utc_text(c.info.created_unix_ms)});
  lines.push_back({"members", c.roster.index ? members_text(c.roster) : "as their configuration files list them"});
  lines.push_back(
      {"entry", std::format("{}, of term {}", grouped(c.info.mark.index.value()), grouped(c.info.mark.term.value()))});
  const bool history = c.compacted < c.current;
  lines.push_back({"revision", grouped(c.current.value()) +
                                   (history ? std::format(", with history from {}",
                                                          grouped(std::max<std::uint64_t>(c.compacted.value(), 1)))
                                            : ", without history")});
  lines.push_back({"keys", std::format("{}, {} with their values", grouped(c.keys), exact_bytes(c.bytes))});
  lines.push_back({"history", std::format("{} in memory", exact_bytes(c.history_bytes))});
  lines.push_back({"hash", hex64(c.hash)});
  if (c.keyspaces.count != 0)
    lines.push_back({"keyspaces", std::format("{} besides default, with {} keys and {}", grouped(c.keyspaces.count),
                                              grouped(c.keyspaces.keys), exact_bytes(c.keyspaces.bytes))});
  if (c.roster.groups.count > 1 && !c.etcd) lines.push_back({"groups", grouped(c.roster.groups.count)});
  lines.push_back({"file", exact_bytes(c.file_bytes)});
  return std::format("{}: whole\n{}", path, in_columns(lines));
}

std::string snapshot_json(const std::string& path, const node::snapshot_contents& c) {
  json_writer w;
  w.begin_object().text("path", path).text("cluster_id", hex64(c.info.cluster.value()));
  if (c.info.created_unix_ms != 0) w.text("created", coro::utc_text(c.info.created_unix_ms));
  w.number("index", c.info.mark.index.value()).number("term", c.info.mark.term.value());
  w.number("revision", c.current.value()).number("compacted", c.compacted.value());
  w.number("keys", c.keys).number("bytes", c.bytes).number("history_bytes", c.history_bytes);
  w.text("hash", hex64(c.hash)).number("file_bytes", c.file_bytes);
  append_members(w, c.roster);
  if (c.keyspaces.count != 0) {
    w.key("keyspaces").begin_object().number("count", c.keyspaces.count).number("keys", c.keyspaces.keys);
    w.number("bytes", c.keyspaces.bytes).end_object();
  }
  if (c.etcd) { // etcdctl's names
    w.key("etcd").begin_object().number("hash", std::uint64_t{c.etcd->hash}).number("revision", c.etcd->revision);
    w.number("totalKey", c.etcd->pairs).number("totalSize", c.etcd->bytes).end_object();
  }
  return w.end_object().line();
}

} // namespace quorumd::cli
