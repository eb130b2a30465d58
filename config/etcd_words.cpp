#include "config/etcd_words.hpp"

#include "config/table.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <format>
#include <string_view>
#include <utility>

namespace quorumd::config {
namespace {

using wording = std::pair<const char*, const char*>;

constexpr wording etcd_phrases[]{
    {" --join", " --initial-cluster-state existing"},
    {"Set tls.clients=required", "Use https in --listen-client-urls"},
    {"Set tls.members=required", "Use https in --listen-peer-urls"},
    {"tls.client_certs=required", "--trusted-ca-file"},
    {"tls.member_checks=none", "--peer-auto-tls"},
    {"with tls.member_checks=dialed", "without --peer-trusted-ca-file"},
    {"http.pprof=true", "--enable-pprof"},
    {"the configuration files", "--initial-cluster"},
    {"'quorumd auth enable'", "'etcdctl auth enable'"},
    {"'quorumd leader transfer'", "'etcdctl move-leader'"},
    {"'quorumd member", "'etcdctl member"},
};

constexpr wording flags_of_keys[]{
    {"node.name", "--name"},
    {"node.data_dir", "--data-dir"},
    {"cluster.name", "--initial-cluster-token"},
    {"cluster.members", "--initial-cluster"},
    {"cluster.join", "--initial-cluster-state existing"},
    {"cluster.join_peers", "--initial-cluster"},
    {"cluster.peer_urls", "--initial-cluster"},
    {"listen.peer", "--listen-peer-urls"},
    {"listen.more_peers", "--listen-peer-urls"},
    {"listen.client", "--listen-client-urls"},
    {"listen.more_clients", "--listen-client-urls"},
    {"listen.metrics", "--listen-metrics-urls"},
    {"listen.more_metrics", "--listen-metrics-urls"},
    {"advertise.peer", "--initial-advertise-peer-urls"},
    {"advertise.client", "--advertise-client-urls"},
    {"tls.cert", "--cert-file"},
    {"tls.key", "--key-file"},
    {"tls.ca", "--peer-trusted-ca-file"},
    {"tls.client_ca", "--trusted-ca-file"},
    {"tls.crl", "--client-crl-file or --peer-crl-file"},
    {"tls.client_names", "--client-cert-allowed-cn or --client-cert-allowed-hostname"},
    {"tls.member_cert", "--peer-cert-file"},
    {"tls.member_key", "--peer-key-file"},
    {"tls.member_client_cert", "--peer-client-cert-file"},
    {"tls.member_client_key", "--peer-client-key-file"},
    {"tls.member_names", "--peer-cert-allowed-cn or --peer-cert-allowed-hostname"},
    {"raft.heartbeat", "--heartbeat-interval"},
    {"raft.election_timeout", "--election-timeout"},
    {"storage.quota_bytes", "--quota-backend-bytes"},
    {"history.keep_for", "--auto-compaction-retention"},
    {"history.keep_revisions", "--auto-compaction-retention"},
    {"limits.request_bytes_max", "--max-request-bytes"},
    {"limits.txn_operations_max", "--max-txn-ops"},
    {"limits.streams_per_connection_max", "--max-concurrent-streams"},
    {"http.cors_origins", "--cors"},
    {"http.host_whitelist", "--host-whitelist"},
};

/// Replaces each command in quotes that begins with `start` by what `rewrite` makes of its remaining words.
template <class Rewrite>
void rewrite_commands(std::string& message, std::string_view start, Rewrite rewrite) {
  for (std::size_t at = message.find(start); at != std::string::npos; at = message.find(start, at)) {
    const std::size_t end = message.find('\'', at + start.size());
    if (end == std::string::npos) return;
    const std::string fresh = rewrite(message.substr(at + start.size(), end - at - start.size()));
    message.replace(at, end + 1 - at, fresh);
    at += fresh.size();
  }
}

/// Empty if the word is no key.
std::string flag_or_variable(std::string_view word) {
  const auto* const known = std::ranges::find_if(flags_of_keys, [&](const wording& w) { return word == w.first; });
  if (known != std::end(flags_of_keys)) return known->second;
  if (find_key(word) == nullptr) return {};
  return "QUORUMD_" + absl::AsciiStrToUpper(absl::StrReplaceAll(std::string(word), {{".", "_"}}));
}

/// Only a word of its own counts, so `/certs/tls.key` stays. So does a file `tls.key` that begins an error about it.
std::string with_flags(std::string_view message) {
  std::string out;
  while (!message.empty()) {
    const std::string_view token = message.substr(0, message.find(' '));
    std::string_view word = token.substr(0, token.find_first_of("=,;:)'"));
    if (word.ends_with('.')) word.remove_suffix(1);
    const bool is_file = word.starts_with("tls.") && token.substr(word.size()) == ":";
    const std::string flag = is_file ? std::string() : flag_or_variable(word);
    out.append(flag).append(message.substr(0, token.size() + 1).substr(flag.empty() ? 0 : word.size()));
    message.remove_prefix(std::min(token.size() + 1, message.size()));
  }
  return out;
}

} // namespace

std::string in_etcd_words(std::string message) {
  rewrite_commands(message, "'quorumd member add ", [](const std::string& rest) {
    return std::format("'etcdctl member add {} --peer-urls=URL' with the URL of {}", rest.substr(0, rest.find('=')),
                       rest.ends_with("HOST:PORT") ? "that node" : rest.substr(rest.find('=') + 1));
  });
  rewrite_commands(message, "'quorumd member replace",
                   [](const std::string&) { return std::string("'etcdctl member remove' and 'etcdctl member add'"); });
  rewrite_commands(message, "'quorumd settings ",
                   [](const std::string& rest) { return std::format("{} on every member", rest); });
  for (const auto& [own, theirs] : etcd_phrases) absl::StrReplaceAll({{own, theirs}}, &message);
  return with_flags(message);
}

} // namespace quorumd::config
