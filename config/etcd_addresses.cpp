#include "config/etcd_translation.hpp"
#include "config/identity.hpp"
#include "config/values.hpp"
#include "consensus/types/hex.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <tuple>

namespace quorumd::config {
namespace {

/// A valid name that depends only on the text.
std::string name_for(std::string_view text) {
  return hex64(node_id_of(text, "").value());
}

std::string name_of_token(const etcd_flags& flags) {
  const std::string token = flags.text("initial-cluster-token", "etcd-cluster");
  return valid_name(token) ? token : name_for(token);
}

/// etcd takes any text as a name. The hash keeps two such names apart.
std::string member_name_for(std::string name) {
  if (valid_name(name)) return name;
  const std::string hash = name_for(name).substr(0, 8);
  name.resize(std::min<std::size_t>(name.size(), 55));
  std::ranges::replace_if(name, [](char c) { return !valid_name(std::string{'a', c}); }, '_');
  name.erase(0, name.find_first_not_of("._-"));
  return name + (name.empty() ? "" : "-") + hash;
}

/// The URL that others are most likely to reach. All members choose alike, whatever the order.
address best_of(const std::vector<url>& all, bool prefers_tls = false) {
  const auto rank = [&](const url& u) {
    return std::tuple(prefers_tls && !u.tls, u.at.wildcard(), u.at.loopback(), u.at.is_socket(), u.at.text());
  };
  return std::ranges::min(all, {}, rank).at;
}

address dialable(address a, const std::string& host = "127.0.0.1") {
  if (a.wildcard()) a.host = host;
  return a;
}

/// Sorted and without repeats, as etcd lists them.
std::vector<std::string> texts_of(const std::vector<url>& all) {
  std::set<std::string> sorted;
  for (const url& u : all) sorted.insert(u.text());
  return {sorted.begin(), sorted.end()};
}

class address_translator {
 public:
  explicit address_translator(translation& t)
      : t_(t) {}

  secure_ports run(bool is_member) {
    node();
    std::vector<url> clients = t_.urls("listen-client-urls", 2379);
    for (const url& u : t_.urls("listen-client-http-urls")) clients.push_back(u);
    const secure_ports tls{
        .peers = listen("listen-peer-urls", t_.urls("listen-peer-urls", 2380), "listen.peer", "listen.more_peers",
                        "tls.members"),
        .clients = listen("listen-client-urls", clients, "listen.client", "listen.more_clients", "tls.clients"),
        .metrics = listen("listen-metrics-urls", t_.urls("listen-metrics-urls"), "listen.metrics",
                          "listen.more_metrics", "tls.metrics")};
    const member_urls members = first_members();
    advertise(members, tls.clients);
    const std::string state = t_.flags.text("initial-cluster-state", "new");
    if (state != "new" && state != "existing")
      t_.wrong("initial-cluster-state", std::format("expected new or existing, got {}", in_quotes(state)));
    if (state == "new" && !is_member)
      begin_cluster(members);
    else
      join(members, is_member);
    return tls;
  }

 private:
  using member_urls = std::map<std::string, std::vector<url>>;

  void node() {
    const std::filesystem::path own = std::filesystem::path(t_.flags.data_dir()) / "quorumd";
    const std::string socket = own / "admin.sock";
    if (name_ != t_.flags.text("name", "default"))
      t_.note("name",
              std::format("quorumd uses {}, because its names have up to 64 letters, digits, `.`, `_` and `-`", name_));
    t_.set("node.name", "name", name_);
    t_.set("node.data_dir", "data-dir", own.string());
    t_.set("listen.admin", "data-dir",
           socket.size() <= socket_path_max ? socket : "/tmp/quorumd-" + name_for(socket) + ".sock");
    t_.set("cluster.enforce_settings", "quota-backend-bytes", "true");
  }

  /// Sets the keys for one kind of port. Returns whether it has TLS.
  bool listen(const char* flag, std::vector<url> all, const char* key, const char* more_key, const char* tls_key) {
    for (url& u : all) {
      if (u.at.host == "localhost") u.at.host = "127.0.0.1";
      if (u.at.wildcard()) u.at.host = "*"; // as Go listens
    }
    std::ranges::stable_sort(all, {}, [](const url& u) { return std::pair(!u.tls, u.at.loopback()); });
    if (all.empty()) return false;
    const url& first = all.front();
    std::vector<std::string> more;
    for (auto u = all.begin() + 1; u != all.end(); ++u)
      if (std::find(all.begin(), u, *u) == u) more.push_back(u->text());
    t_.set(key, flag, first.at.text());
    t_.set_list(more_key, flag, more);
    if (first.tls) t_.set(tls_key, flag, "required");
    return first.tls;
  }

  /// A member whose name is its address tells its real name when it connects.
  member_urls first_members() {
    member_urls listed;
    for (const std::string& part : t_.list("initial-cluster")) {
      const std::size_t equals = part.find('=');
      if (equals == std::string::npos) {
        t_.wrong("initial-cluster", std::format("expected NAME=URL, got {}", in_quotes(part)));
        continue;
      }
      const std::string name = part.substr(0, equals);
      for (const url& u : t_.urls_in("initial-cluster", part.substr(equals + 1)))
        listed[name == u.at.text() ? name : member_name_for(name)].push_back(u);
    }
    if (listed.empty() || t_.flags.text("initial-cluster") == "default=http://localhost:2380")
      return {{name_, own_urls_}};
    return listed;
  }

  [[nodiscard]] member_urls::const_iterator own_among(const member_urls& members) const {
    const auto named = members.find(name_);
    return named != members.end() ? named : members.find(dialable(best_of(own_urls_)).text());
  }

  void advertise(const member_urls& members, bool client_tls) {
    const auto listed = own_among(members);
    const address own = dialable(best_of(listed != members.end() ? listed->second : own_urls_));
    t_.set("advertise.peer", "initial-advertise-peer-urls", own.text());
    std::vector<std::string> more;
    for (const url& u : t_.urls("initial-advertise-peer-urls"))
      if (u.at != own) more.push_back(u.at.text());
    t_.set_list("advertise.more_peers", "initial-advertise-peer-urls", more);

    const char* const flag = t_.flags.has("advertise-client-urls") ? "advertise-client-urls" : "listen-client-urls";
    const std::string host = own.is_socket() ? "localhost" : own.host;
    std::vector<url> clients = t_.urls(flag, 2379);
    t_.set("advertise.client", flag, dialable(best_of(clients, client_tls), host).text());
    for (url& u : clients) u.at = dialable(u.at, host);
    t_.set_list("advertise.client_urls", flag, texts_of(clients));
  }

  void begin_cluster(const member_urls& members) {
    t_.set("cluster.name", "initial-cluster-token", name_of_token(t_.flags));
    std::map<std::string, std::string> addresses;
    std::vector<std::string> urls;
    for (const auto& [name, its] : members) {
      addresses[name] = dialable(best_of(its)).text();
      for (const std::string& text : texts_of(its)) urls.push_back(name + "=" + text);
    }
    t_.set_map("cluster.members", "initial-cluster", addresses);
    t_.set_list("cluster.peer_urls", "initial-cluster", urls);
  }

  /// A member does not use the list.
  void join(const member_urls& members, bool is_member) {
    std::vector<std::string> others;
    for (auto m = members.begin(); m != members.end(); ++m)
      if (is_member || m != own_among(members))
        for (const url& u : m->second) others.push_back(url{dialable(u.at), u.tls}.text());
    if (others.empty())
      t_.wrong("initial-cluster-state",
               std::format("existing needs another member in --initial-cluster, or this member's data in {}",
                           in_quotes(t_.flags.data_dir())));
    t_.set_list("cluster.join_peers", "initial-cluster", others);
  }

  translation& t_;
  const std::string name_ = member_name_for(t_.flags.text("name", "default"));
  const std::vector<url> own_urls_ = t_.urls("initial-advertise-peer-urls", 2380);
};

} // namespace

secure_ports translate_addresses(translation& t, bool is_member) {
  return address_translator(t).run(is_member);
}

std::string founding_name_of(const etcd_flags& flags) {
  // People drop the token after the first start, so its default proves nothing.
  return flags.has("initial-cluster-token") ? name_of_token(flags) : std::string();
}

} // namespace quorumd::config
