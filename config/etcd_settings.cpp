#include "config/etcd_settings.hpp"

#include "config/identity.hpp"
#include "config/table.hpp"
#include "config/values.hpp"
#include "consensus/types/hex.hpp"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>

namespace quorumd::config {
namespace {

/// The keys of a configuration file, each with the flag that it comes from.
class derived_file {
 public:
  /// `value` is a text, or a list or map of texts. Empty ones are left out.
  template <class T>
  void set(const std::string& key, const std::string& flag, const T& value) {
    if (std::empty(value)) return;
    YAML::Emitter line;
    line << YAML::Flow << value;
    keys_[key] = {line.c_str(), flag};
  }

  result<translated_flags> read(environment env) const {
    translated_flags out;
    std::vector<std::string> flag_of_line{""};
    std::string_view section;
    for (const key_spec& key : table()) {
      const auto given = keys_.find(std::string(key.path));
      if (given == keys_.end()) continue;
      const auto& [text, flag] = given->second;
      if (std::exchange(section, key.section()) != key.section()) {
        out.yaml.append(section).append(":\n");
        flag_of_line.push_back(flag);
      }
      out.yaml.append("  ").append(key.leaf()).append(": ").append(text).append("\n");
      flag_of_line.push_back(flag);
    }
    auto parsed = parse(out.yaml, "", {}, env);
    if (!parsed) {
      std::vector<mistake> all = parsed.error().list();
      for (mistake& m : all)
        if (m.line != 0 && m.line < flag_of_line.size()) m = {"--" + flag_of_line[m.line], 0, 0, m.what};
      return mistakes(std::move(all));
    }
    out.settings = std::move(*parsed);
    return out;
  }

 private:
  std::map<std::string, std::pair<std::string, std::string>> keys_;
};

/// A valid name that depends only on the text.
std::string name_for(std::string_view text) {
  return hex64(node_id_of(text, "").value());
}

/// The URL that others are most likely to reach. All members choose alike, whatever the order.
address best_of(const std::vector<url>& all, bool tls) {
  return std::ranges::min(
             all, {},
             [&](const url& u) { return std::tuple(u.tls != tls, u.at.wildcard(), u.at.loopback(), u.text()); })
      .at;
}

address dialable(address a, const std::string& host = "127.0.0.1") {
  if (a.wildcard()) a.host = host;
  return a;
}

class flag_translator {
 public:
  explicit flag_translator(const etcd_flags& f)
      : flags_(f) {}

  result<translated_flags> run(bool is_member, environment env) {
    node();
    listeners();
    cluster(is_member);
    certificates();
    timing();
    space();
    tokens();
    others();
    if (!found_.empty()) return mistakes(std::move(found_));
    auto out = file_.read(env);
    if (out) out->notes = std::move(notes_);
    return out;
  }

 private:
  using milliseconds = std::chrono::milliseconds;

  void wrong(const std::string& flag, const std::string& what) { found_.push_back({"--" + flag, 0, 0, what}); }
  void copy(const char* key, const char* flag) { file_.set(key, flag, flags_.text(flag)); }
  void copy_lists(const char* key, const char* flag, const char* second = "") {
    const std::string both = flags_.text(flag) + "," + flags_.text(second);
    const auto parts = parts_of(both, ',');
    file_.set(key, flag, std::vector<std::string>(parts.begin(), parts.end()));
  }
  /// Each of the two flags allows one kind of name in a certificate.
  void copy_names(const char* key, const char* common_names, const char* hosts) {
    std::vector<std::string> names;
    for (const auto& [flag, kind] : {std::pair(common_names, "cn:"), {hosts, "host:"}}) {
      const std::string list = flags_.text(flag);
      for (const std::string_view name : parts_of(list, ',')) names.push_back(kind + std::string(name));
    }
    file_.set(key, flags_.has(common_names) ? common_names : hosts, names);
  }

  std::uint64_t number(const char* flag, std::uint64_t otherwise = 0) {
    const auto n = flags_.has(flag) ? parse_count(flags_.text(flag)) : otherwise;
    if (!n) wrong(flag, "expected a whole number, got " + in_quotes(flags_.text(flag)));
    return n.value_or(otherwise);
  }
  /// The nearest value that quorumd supports.
  std::uint64_t within(const char* flag, std::uint64_t n, std::uint64_t low, std::uint64_t high) {
    const std::uint64_t fits = std::clamp(n, low, high);
    if (fits != n)
      notes_.push_back("--" + std::string(flag) + ": quorumd uses " + std::to_string(fits) +
                       ", the nearest value within its limits");
    return fits;
  }
  /// In etcd, 0 means the default.
  void copy_number(const char* key, const char* flag, std::uint64_t low, std::uint64_t high, const char* unit = "") {
    if (const std::uint64_t n = number(flag); n != 0)
      file_.set(key, flag, std::to_string(within(flag, n, low, high)) + unit);
  }

  std::vector<url> urls_in(const char* flag, std::string_view text) {
    std::vector<url> all;
    for (const std::string_view part : parts_of(text, ',')) {
      const auto u = parse_url(part);
      if (!u) wrong(flag, u.error().what);
      if (u) all.push_back(*u);
    }
    return all;
  }
  std::vector<url> urls(const char* flag, std::uint16_t default_port = 0) {
    std::vector<url> all = urls_in(flag, flags_.text(flag));
    if (all.empty() && default_port != 0) all.push_back({{"localhost", default_port}});
    return all;
  }

  void node() {
    const std::filesystem::path own = std::filesystem::path(flags_.data_dir()) / "quorumd";
    const std::string socket = own / "admin.sock";
    file_.set("node.name", "name", name_);
    file_.set("node.data_dir", "data-dir", own.string());
    file_.set("listen.admin", "data-dir",
              socket.size() <= socket_path_max ? socket : "/tmp/quorumd-" + name_for(socket) + ".sock");
  }

  /// Sets the keys for one kind of port. Returns whether it has TLS.
  bool listen(const char* flag, std::vector<url> all, const char* key, const std::string& more_key,
              const char* tls_key) {
    for (url& u : all)
      if (u.at.host == "localhost") u.at.host = "127.0.0.1";
    std::ranges::stable_sort(all, {}, [](const url& u) { return std::pair(!u.tls, u.at.loopback()); });
    if (all.empty()) return false;
    const url& first = all.front();
    std::vector<std::string> more;
    for (auto u = all.begin() + 1; u != all.end(); ++u)
      if (std::find(all.begin(), u, *u) == u) more.push_back(more_key.ends_with("peers") ? u->at.text() : u->text());
    file_.set(key, flag, first.at.text());
    file_.set(more_key, flag, more);
    if (first.tls) file_.set(tls_key, flag, "required");
    return first.tls;
  }

  void listeners() {
    const std::vector<url> peers = urls("listen-peer-urls", 2380);
    peer_tls_ = listen("listen-peer-urls", peers, "listen.peer", "listen.more_peers", "tls.members");
    check_scheme("listen-peer-urls", peers);
    std::vector<url> clients = urls("listen-client-urls", 2379);
    for (const url& u : urls("listen-client-http-urls")) clients.push_back(u);
    client_tls_ = listen("listen-client-urls", clients, "listen.client", "listen.more_clients", "tls.clients");
    listen("listen-metrics-urls", urls("listen-metrics-urls"), "listen.metrics", "listen.more_metrics", "tls.metrics");
  }

  void check_scheme(const char* flag, const std::vector<url>& all) {
    if (std::ranges::count(all, !peer_tls_, &url::tls) != 0) wrong(flag, "expected https in all peer URLs or in none");
  }

  /// The addresses of --initial-cluster, by name.
  std::map<std::string, std::string> first_members() {
    std::map<std::string, std::vector<url>> listed;
    const std::string text = flags_.text("initial-cluster");
    for (const std::string_view part : parts_of(text, ',')) {
      const std::size_t equals = part.find('=');
      if (equals == std::string_view::npos) wrong("initial-cluster", "expected NAME=URL, got " + in_quotes(part));
      for (const url& u : urls_in("initial-cluster", part.substr(equals + 1)))
        listed[std::string(part.substr(0, equals))].push_back(u);
    }
    std::map<std::string, std::string> all;
    for (const auto& [name, its] : listed) {
      check_scheme("initial-cluster", its);
      all[name] = dialable(best_of(its, peer_tls_)).text();
    }
    return all;
  }

  void cluster(bool is_member) {
    const address own = dialable(best_of(urls("initial-advertise-peer-urls", 2380), peer_tls_));
    const char* const for_clients =
        flags_.has("advertise-client-urls") ? "advertise-client-urls" : "listen-client-urls";
    file_.set("advertise.client", for_clients,
              dialable(best_of(urls(for_clients, 2379), client_tls_), own.host).text());
    file_.set("cluster.enforce_settings", "quota-backend-bytes", "true");
    auto members = first_members();
    if (members.empty() || flags_.text("initial-cluster") == "default=http://localhost:2380")
      members = {{name_, own.text()}};
    file_.set("advertise.peer", "initial-advertise-peer-urls", members.contains(name_) ? members[name_] : own.text());

    const std::string state = flags_.text("initial-cluster-state", "new");
    if (state != "new" && state != "existing")
      wrong("initial-cluster-state", "expected new or existing, got " + in_quotes(state));
    if (state == "new" && !is_member) {
      const std::string token = flags_.text("initial-cluster-token", "etcd-cluster");
      file_.set("cluster.name", "initial-cluster-token", valid_name(token) ? token : name_for(token));
      return file_.set("cluster.members", "initial-cluster", members);
    }
    std::vector<std::string> others;
    for (const auto& [name, at] : members)
      if (name != name_ || members.size() == 1) others.push_back(at);
    file_.set("cluster.join_peers", "initial-cluster", others);
  }

  void certificates() {
    if (client_tls_ && !flags_.has("cert-file"))
      wrong("listen-client-urls", "expected --cert-file and --key-file beside https");
    copy("tls.cert", "cert-file");
    copy("tls.key", "key-file");
    copy("tls.client_ca", "trusted-ca-file");
    if (flags_.has("trusted-ca-file")) {
      file_.set("tls.client_certs", "trusted-ca-file", "required");
      if (!flags_.has("client-cert-auth")) file_.set("tls.client_user", "client-cert-auth", "none");
    } else if (flags_.has("client-cert-auth") && flags_.has("cert-file")) {
      wrong("client-cert-auth", "expected --trusted-ca-file beside it");
    }
    copy_names("tls.client_names", "client-cert-allowed-cn", "client-cert-allowed-hostname");
    copy_lists("tls.crl", "client-crl-file", "peer-crl-file");
    copy_lists("tls.ciphers", "cipher-suites");
    const std::string lowest = flags_.text("tls-min-version", "TLS1.2");
    if (lowest == "TLS1.3")
      file_.set("tls.only_v1_3", "tls-min-version", "true");
    else if (lowest != "TLS1.2")
      wrong("tls-min-version", "expected TLS1.2 or TLS1.3, got " + in_quotes(lowest));
    if (!peer_tls_) return;
    for (const auto& [key, flag] : {std::pair("tls.member_cert", "peer-cert-file"),
                                    {"tls.member_key", "peer-key-file"},
                                    {"tls.ca", "peer-trusted-ca-file"}}) {
      if (!flags_.has(flag)) wrong(flag, "expected a file, because the peer URLs have https");
      copy(key, flag);
    }
    copy_names("tls.member_names", "peer-cert-allowed-cn", "peer-cert-allowed-hostname");
    file_.set("tls.members_by_host", "peer-cert-file", "true");
  }

  void timing() {
    if (!flags_.has("heartbeat-interval") && !flags_.has("election-timeout")) return;
    const auto set = [&](const char* key, const char* flag, std::uint64_t otherwise, std::uint64_t low,
                         std::uint64_t high) {
      const std::uint64_t rounded = (within(flag, number(flag, otherwise), low, high) + 9) / 10 * 10;
      file_.set(key, flag, format_duration(milliseconds(rounded)));
      return rounded;
    };
    const std::uint64_t heartbeat = set("raft.heartbeat", "heartbeat-interval", 100, 10, 10'000);
    set("raft.election_timeout", "election-timeout", 1000, 3 * heartbeat, 60'000);
  }

  void space() {
    const char* const quota = "quota-backend-bytes";
    if (flags_.text(quota).starts_with('-')) {
      file_.set("storage.quota_bytes", quota, "0B");
    } else if (const std::uint64_t given = number(quota); given != 0) {
      const std::uint64_t bytes = within(quota, given, 2 * mib, 1024 * gib);
      file_.set("storage.quota_bytes", quota, format_size(bytes));
      file_.set("history.bytes_max", quota, format_size(std::max(bytes / 4, mib)));
    }
    const char* const retention = "auto-compaction-retention";
    const std::string mode = flags_.text("auto-compaction-mode", "periodic");
    if (mode == "revision")
      copy("history.keep_revisions", retention);
    else if (mode == "periodic")
      file_.set("history.keep_for", retention,
                flags_.text(retention) + (parse_count(flags_.text(retention)) ? "h" : ""));
    else
      wrong("auto-compaction-mode", "expected periodic or revision, got " + in_quotes(mode));
    copy_number("limits.request_bytes_max", "max-request-bytes", kib, 10 * mib, "B");
    copy_number("limits.txn_operations_max", "max-txn-ops", 1, 16'384);
    copy_number("limits.streams_per_connection_max", "max-concurrent-streams", 16, 1'000'000);
    for (const char* flag : {"snapshot-catchup-entries", "snapshot-catch-up-entries"})
      copy_number("storage.trailing_entries", flag, 1, 100'000'000);
  }

  void tokens() {
    file_.set("auth.open_members_and_renewals", "auth-token", "true");
    file_.set("auth.bcrypt_cost", "bcrypt-cost", "10");
    copy_number("auth.bcrypt_cost", "bcrypt-cost", 4, 14);
    copy_number("auth.token_lifetime", "auth-token-ttl", 60, 2'592'000, "s");
    const std::string text = flags_.text("auth-token", "simple");
    if (text == "simple") return;
    if (!text.starts_with("jwt,"))
      return wrong("auth-token", "expected simple, or jwt with its options, got " + in_quotes(text));
    std::map<std::string_view, std::string> options;
    for (const std::string_view part : parts_of(text, ','))
      options[part.substr(0, part.find('='))] = part.substr(part.find('=') + 1);
    file_.set("auth.jwt_method", "auth-token", options["sign-method"]);
    file_.set("auth.jwt_signing_key", "auth-token", options["priv-key"]);
    file_.set("auth.token_lifetime", "auth-token", options["ttl"]);
    if (options["priv-key"].empty()) file_.set("auth.jwt_keys", "auth-token", std::vector{options["pub-key"]});
  }

  void others() {
    copy_lists("http.cors_origins", "cors");
    copy_lists("http.host_whitelist", "host-whitelist");
    if (flags_.has("enable-pprof")) file_.set("http.pprof", "enable-pprof", "true");
    const std::string level = flags_.has("debug") ? "debug" : flags_.text("log-level");
    file_.set("log.level", "log-level", level == "panic" || level == "fatal" ? "error" : level);
    const char* const progress = "watch-progress-notify-interval";
    const auto nanoseconds = parse_count(flags_.text(progress)); // the form in etcd's file
    const std::string every =
        nanoseconds ? format_duration(milliseconds(*nanoseconds / 1'000'000)) : flags_.text(progress);
    if (parse_duration(every) != milliseconds(0)) file_.set("etcd.watch_progress_every", progress, every);
  }

  const etcd_flags& flags_;
  const std::string name_ = flags_.text("name", "default");
  bool peer_tls_ = false;
  bool client_tls_ = false;
  derived_file file_;
  std::vector<mistake> found_;
  std::vector<std::string> notes_;
};

} // namespace

result<translated_flags> translate(const etcd_flags& flags, bool is_member, environment env) {
  return flag_translator(flags).run(is_member, env);
}

} // namespace quorumd::config
