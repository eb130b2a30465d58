#include "config/etcd_flags.hpp"

#include "config/values.hpp"
#include "config/variables.hpp"
#include "config/yaml_tree.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <format>
#include <utility>
#include <vector>

namespace quorumd::config {
namespace {

constexpr auto mapped = etcd_flag_row::treatment::mapped;
constexpr auto noted = etcd_flag_row::treatment::noted;
constexpr auto refused = etcd_flag_row::treatment::refused;
constexpr const char* treatment_words[]{"mapped", "no effect", "refused"};

constexpr etcd_flag_row etcd_flag_rows[]{
    {"name", mapped, "`node.name`"},
    {"data-dir", mapped, "`node.data_dir` is the folder `quorumd` in it"},
    {"wal-dir", mapped, "where quorumd reads etcd's log when it takes over. Its own log is in the data directory"},
    {"config-file", mapped, "etcd's YAML file. It replaces all flags and variables"},
    {"version? help?", mapped, "print and exit"},
    {"print-config?", mapped, "prints the equivalent `quorumd.yaml` and exits. etcd has no such flag"},
    {"listen-peer-urls", mapped, "`listen.peer`, `listen.more_peers`, `tls.members`"},
    {"listen-client-urls listen-client-http-urls", mapped, "`listen.client`, `listen.more_clients`, `tls.clients`"},
    {"listen-metrics-urls", mapped, "`listen.metrics`, `listen.more_metrics`, `tls.metrics`"},
    {"initial-advertise-peer-urls advertise-client-urls", mapped, "the keys in `advertise`"},
    {"initial-cluster initial-cluster-token initial-cluster-state", mapped,
     "`cluster.members`, `cluster.peer_urls` and `cluster.name`; with `existing`, `cluster.join_peers`"},
    {"discovery-srv discovery-srv-name", mapped, "the first start takes `--initial-cluster` from SRV records"},
    {"force-new-cluster?", mapped, "runs `quorumd recover --force-new-cluster` before the start"},
    {"heartbeat-interval election-timeout", mapped,
     "`raft.heartbeat`, `raft.election_timeout`, rounded up to 10 ms. Without both, quorumd's defaults apply"},
    {"quota-backend-bytes", mapped,
     "`storage.quota_bytes`, at least 2 MiB. It counts memory. History may take a quarter of it"},
    {"auto-compaction-mode auto-compaction-retention", mapped,
     "`history.keep_for`, or `history.keep_revisions` every five minutes"},
    {"max-request-bytes", mapped, "`limits.request_bytes_max`, at most 10 MiB"},
    {"max-txn-ops", mapped, "`limits.txn_operations_max`, at most 16,384"},
    {"max-concurrent-streams", mapped, "`limits.streams_per_connection_max`"},
    {"snapshot-catchup-entries snapshot-catch-up-entries", mapped, "`storage.trailing_entries`"},
    {"watch-progress-notify-interval", mapped, "`etcd.watch_progress_every`"},
    {"cert-file key-file", mapped, "`tls.cert`, `tls.key`"},
    {"trusted-ca-file", mapped, "`tls.client_ca`. Clients then need a certificate, as in etcd"},
    {"client-cert-auth?", mapped,
     "`tls.client_user`: the common name is the user. Without a CA file, the system's CAs count"},
    {"client-cert-allowed-cn client-cert-allowed-hostname", mapped, "`tls.client_names`"},
    {"peer-cert-file peer-key-file peer-trusted-ca-file", mapped, "`tls.member_cert`, `tls.member_key`, `tls.ca`"},
    {"peer-client-cert-file peer-client-key-file", mapped, "`tls.member_client_cert`, `tls.member_client_key`"},
    {"peer-client-cert-auth? peer-skip-client-san-verification?", mapped, "`tls.member_checks`"},
    {"auto-tls? peer-auto-tls? self-signed-cert-validity", mapped,
     "self-signed certificates in `fixtures` of the data directory. They encrypt, but prove nobody's identity"},
    {"peer-cert-allowed-cn peer-cert-allowed-hostname", mapped, "`tls.member_names`"},
    {"client-crl-file peer-crl-file", mapped, "`tls.crl`"},
    {"cipher-suites tls-min-version", mapped, "`tls.ciphers`, `tls.only_v1_3`"},
    {"auth-token auth-token-ttl", mapped, "the keys for tokens in `auth`. A simple token lasts at least a minute"},
    {"bcrypt-cost", mapped, "`auth.bcrypt_cost`, by default 10"},
    {"cors host-whitelist enable-pprof?", mapped,
     "the keys in `http`. Without `--cors`, no other origin is allowed. The hosts count if any listener has `http`"},
    {"log-level debug?", mapped, "`log.level`"},
    {"logger log-format", mapped,
     "`log.format`: `json`, or `zap` without `console`, gives JSON. Without these flags the log is text"},
    {"warning-unary-request-duration", mapped, "`log.slow_request`"},
    {"log-outputs log-output", mapped, "the log goes to one of them: the first file, otherwise the first stream"},

    {"snapshot-count max-snapshots max-wals", noted,
     "quorumd takes snapshots by the size of its log, and removes old files"},
    {"backend-batch-interval backend-batch-limit backend-bbolt-freelist-type bootstrap-defrag-threshold-megabytes "
     "stop-grpc-service-on-defrag? txn-mode-write-with-shared-buffer? memory-mlock?",
     noted, "quorumd has no database file"},
    {"compaction-batch-limit compaction-sleep-interval", noted, "compaction always runs in short slices"},
    {"unsafe-no-fsync?", noted, "quorumd always syncs"},
    {"pre-vote? strict-reconfig-check? enable-grpc-gateway? enable-lease-checkpoint? enable-lease-checkpoint-persist? "
     "socket-reuse-address?",
     noted, "this is always on"},
    {"initial-corrupt-check? corrupt-check-time compact-hash-check-enabled? compact-hash-check-time", noted,
     "members compare their data every ten seconds"},
    {"client-cert-file client-key-file", noted, "JSON calls need no connection of the node to itself"},
    {"tls-max-version", noted, "TLS 1.3 is always offered"},
    {"grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout raft-read-timeout raft-write-timeout",
     noted, "quorumd answers every ping, and notices a dead connection within a minute"},
    {"metrics", noted, "the histograms are always there"},
    {"log-package-levels enable-log-rotation? log-rotation-config-json", noted,
     "the log has one level, and quorumd does not rotate it"},
    {"warning-apply-duration enable-distributed-tracing? distributed-tracing-address "
     "distributed-tracing-service-name distributed-tracing-instance-id distributed-tracing-sampling-rate",
     noted, "`quorumd latency` shows where time goes"},
    {"enable-v2? enable-v2v3 v2-deprecation", noted, "quorumd has neither the v2 API nor its data"},
    {"initial-election-tick-advance? max-learners downgrade-check-time feature-gates socket-reuse-port? "
     "next-cluster-version-compatible?",
     noted, "quorumd has no such setting"},
    {"cluster-active-size? cluster-remove-delay? cluster-sync-interval? config? force? max-result-buffer? "
     "max-retry-attempts? peer-heartbeat-interval? peer-election-timeout? retry-interval? snapshot? v? vv?",
     noted, ignored_by_etcd},
    {"proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout "
     "discovery-fallback discovery-proxy discovery-dial-timeout discovery-request-timeout "
     "discovery-keepalive-time discovery-keepalive-timeout discovery-insecure-transport? "
     "discovery-insecure-skip-tls-verify? discovery-cert discovery-key discovery-cacert discovery-user "
     "discovery-password",
     noted, "it only tunes a feature that quorumd refuses"},

    {"discovery discovery-endpoints discovery-token", refused,
     "each new node would begin a cluster of its own. Use `--initial-cluster` or `--discovery-srv`"},
    {"proxy", refused, "the node would begin a cluster of its own. Give clients the members' addresses"},
};

std::vector<etcd_flag> flags_of(const etcd_flag_row& row) {
  std::vector<etcd_flag> all;
  for (const std::string_view word : parts_of(row.names, ' '))
    all.push_back({word.substr(0, word.find('?')), word.ends_with('?'), &row});
  return all;
}

/// `ETCD_DATA_DIR` is `etcd-data-dir`.
std::string as_flag(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '_' ? '-' : absl::ascii_tolower(c);
  return out;
}

/// The flag for a key in a section of etcd's file.
std::string flag_in(const std::string& section, const std::string& key) {
  const bool limits_names = key.starts_with("allowed-");
  if (section == "client-transport-security") return limits_names ? "client-cert-" + key : key;
  if (section == "peer-transport-security") return (limits_names ? "peer-cert-" : "peer-") + key;
  if (section == "socket-options") return "socket-" + key;
  if (section == "discovery-config") return "discovery-" + key;
  return section + "." + key;
}

class flag_reader {
 public:
  void read_variables(environment env) {
    for (const std::string_view variable : env) {
      const std::string name(variable.substr(0, variable.find('=')));
      if (!name.starts_with("ETCD_") || name == "ETCD_VERSION" || name.size() == variable.size()) continue;
      take_or_note(as_flag(name.substr(5)), std::string(variable_value(variable.substr(name.size() + 1))), {name});
    }
  }

  /// As Go reads flags: with one dash or two, and a switch takes a value only after `=`.
  void read_words(std::span<const std::string> words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::string word = words[i] == "-h" ? "--help" : words[i];
      if (word == "--" && i + 1 == words.size()) return;
      if (i == 0 && (word == "gateway" || word == "grpc-proxy"))
        return found_.push_back(mistake_at({word},
                                           "quorumd has neither etcd's gateway nor its grpc-proxy. Give clients "
                                           "the members' addresses, or use a TCP proxy such as HAProxy"));
      const origin at{word.substr(0, word.find('='))};
      const etcd_flag f =
          word.starts_with('-') ? find_etcd_flag(at.source.substr(word.starts_with("--") ? 2 : 1)) : etcd_flag();
      if (f.row == nullptr)
        return found_.push_back(mistake_at(at, "expected a flag of etcd's server; --help lists them"));
      if (at.source != word)
        take(f, word.substr(at.source.size() + 1), at);
      else if (f.is_switch)
        take(f, "true", at);
      else if (++i < words.size())
        take(f, words[i], at);
      else
        found_.push_back(mistake_at(at, "expected a value after it"));
    }
  }

  void read_file_if_named() {
    const std::string path = out_.text("config-file");
    if (path.empty() || !found_.empty()) return;
    std::erase_if(out_.values,
                  [](const auto& v) { return v.first != "print-config" && v.first != "version" && v.first != "help"; });
    const auto text = read_text(path);
    if (!text) found_ = text.error().list();
    const auto root = text ? read_yaml(*text, path, found_) : std::nullopt;
    if (!root || root->is == yaml_node::kind::nothing) return;
    if (root->is != yaml_node::kind::map)
      return found_.push_back(
          mistake_at(root->at, std::format("expected a mapping of etcd's flags, got {}", root->described())));
    for (const yaml_node& top : root->children) {
      if (top.is != yaml_node::kind::map)
        take_node(top.key, top);
      else
        for (const yaml_node& inner : top.children) take_node(flag_in(top.key, inner.key), inner);
    }
  }

  result<etcd_flags> finish() {
    for (const auto& [name, value] : out_.values) {
      const etcd_flag_row& row = *find_etcd_flag(name).row;
      if (row.how == etcd_flag_row::treatment::noted)
        out_.notes.push_back(std::format("--{} has no effect: {}", name, row.text));
      if (row.how == etcd_flag_row::treatment::refused && value != "off")
        (name == "proxy" ? found_ : out_.unless_member)
            .push_back(mistake_at({"--" + name}, std::format("quorumd refuses it: {}", row.text)));
    }
    if (!found_.empty()) return mistakes(std::move(found_));
    return std::move(out_);
  }

 private:
  void take_node(const std::string& name, const yaml_node& n) {
    std::string value = n.text;
    for (const yaml_node& item : n.children) value += (value.empty() ? "" : ",") + item.text;
    take_or_note(name, value, n.key_at);
  }

  /// etcd ignores unknown variables and keys too.
  void take_or_note(const std::string& name, const std::string& value, const origin& at) {
    if (const etcd_flag f = find_etcd_flag(name); f.row != nullptr) return take(f, value, at);
    out_.notes.push_back(mistake_at(at, std::format("ignored, because etcd has no flag {}", in_quotes(name))).text());
  }

  void take(const etcd_flag& f, const std::string& value, const origin& at) {
    const auto is_among = [word = as_flag(value)](std::string_view all) {
      return std::ranges::count(parts_of(all, ' '), word) != 0;
    };
    const std::string name(f.name);
    out_.values[name] = value;
    const bool off = f.is_switch && is_among("false f 0 no off");
    if (value.empty() || (off && f.row->how != etcd_flag_row::treatment::noted))
      out_.values.erase(name);
    else if (f.is_switch && !off && f.row->text != ignored_by_etcd && !is_among("true t 1 yes on"))
      found_.push_back(mistake_at(at, std::format("expected true or false, got {}", in_quotes(value))));
  }

  etcd_flags out_;
  std::vector<mistake> found_;
};

} // namespace

etcd_flag find_etcd_flag(std::string_view name) {
  constexpr std::string_view experimental = "experimental-";
  if (name.starts_with(experimental)) name.remove_prefix(experimental.size());
  for (const etcd_flag_row& row : etcd_flag_rows)
    for (const etcd_flag& f : flags_of(row))
      if (f.name == name) return f;
  return {};
}

std::string etcd_flags_help() {
  std::string out;
  for (const etcd_flag_row& row : etcd_flag_rows) {
    for (const etcd_flag& f : flags_of(row)) out.append("  --").append(f.name).append("\n");
    out.append("      ")
        .append(treatment_words[std::to_underlying(row.how)])
        .append(": ")
        .append(row.text)
        .append("\n");
  }
  return out;
}

result<etcd_flags> read_etcd_flags(std::span<const std::string> words, environment env) {
  flag_reader r;
  r.read_variables(env);
  r.read_words(words);
  r.read_file_if_named();
  return r.finish();
}

} // namespace quorumd::config
