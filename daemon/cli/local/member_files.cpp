#include "daemon/cli/local/member_files.hpp"

#include "config/exit_codes.hpp"
#include "config/values.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include <algorithm>
#include <cstdlib>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::uint16_t default_peer_port = 2380;

error wrong(const std::string& what) {
  return usage(std::format("init: {}", what));
}

/// `HOST`, `HOST:PORT`, or an IPv6 address with or without brackets. Members on this machine get different ports.
boost::system::result<config::address, config::bad_address> peer_address(std::string_view text, std::size_t position) {
  const auto colons = std::count(text.begin(), text.end(), ':');
  const bool has_port = text.contains("]:") || (colons == 1 && !text.ends_with(']'));
  if (has_port || text.empty()) return config::parse_address(text);
  std::string host(text);
  if (colons != 0 && !text.starts_with('[')) host = "[" + host + "]";
  auto at = config::parse_address(std::format("{}:{}", host, default_peer_port));
  if (at && at->loopback())
    at->port = static_cast<std::uint16_t>(at->port + 10'000 * std::min<std::size_t>(position, 6));
  return at;
}

result<config::member> read_member(const std::string& word, std::size_t position) {
  const std::size_t equals = word.find('=');
  if (equals == std::string::npos)
    return wrong(std::format("expected NAME=HOST, such as n1=10.0.0.1, and got {}", shown(word)));
  config::member m{.name = word.substr(0, equals), .peer = {}};
  if (!config::valid_name(m.name))
    return wrong(std::format("{} is not a member's name: letters, digits, '.', '_' and '-', a letter or digit first",
                             shown(m.name)));
  auto peer = peer_address(std::string_view(word).substr(equals + 1), position);
  if (peer.has_error()) return wrong(std::format("{}: {}", m.name, peer.error().what));
  if (peer->port == 1) return wrong(std::format("{}: clients use the port below it: choose a higher one", m.name));
  m.peer = std::move(*peer);
  return m;
}

result<void> check_hosts(const std::vector<config::member>& members, bool one_machine) {
  for (const config::member& m : members) {
    if (m.peer.wildcard())
      return wrong(std::format("{}: {} is every interface. Name one that others reach", m.name, m.peer.host));
    if (!one_machine && m.peer.loopback())
      return wrong(
          std::format("{}: the other machines cannot reach {}. Name the host as they do", m.name, m.peer.host));
    for (const config::member* other = members.data(); other != &m; ++other) {
      if (other->name == m.name) return wrong(std::format("{} is named twice", m.name));
      if (other->peer.host != m.peer.host) continue;
      if (!one_machine)
        return wrong(std::format("{} and {} are on the same machine, and would fail together", other->name, m.name));
      if (std::abs(int{other->peer.port} - int{m.peer.port}) < 2)
        return wrong(std::format("{} and {} need ports that are at least 2 apart: clients use the port below",
                                 other->name, m.name));
    }
  }
  return {};
}

/// The text as a YAML value.
std::string yaml(const std::string& text) {
  const bool plain =
      text.front() != '[' && !absl::EqualsIgnoreCase(text, "null") && std::all_of(text.begin(), text.end(), [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) || std::string_view("/._:-").contains(c);
      });
  if (plain) return text;
  std::string out = "\"";
  for (const char c : text) out += c == '"' || c == '\\' ? std::string{'\\', c} : std::string(1, c);
  return out + "\"";
}

/// The address at which a member listens. For a name, that is every interface, because a machine often resolves its own
/// name to a loopback address.
std::string bound(const config::address& a) {
  const std::string host = a.literal() ? a.host : a.loopback() ? "127.0.0.1" : "0.0.0.0";
  return yaml(config::address{host, a.port}.text());
}

std::string text_of(const std::string& cluster, const std::vector<config::member>& members, const config::member& m,
                    const std::filesystem::path& data, const std::filesystem::path& socket) {
  const config::address client{m.peer.host, static_cast<std::uint16_t>(m.peer.port - 1)};
  std::string out =
      std::format("# quorumd on {}: the member {} of the cluster {}.\n"
                  "# 'man quorumd.yaml' explains all keys. After a change, run: quorumd check-config FILE\n"
                  "node:\n  name: {}\n  data_dir: {}\n\ncluster:\n  name: {}\n  members: # the same on every member\n",
                  m.peer.host, m.name, cluster, yaml(m.name), yaml(data.string()), yaml(cluster));
  for (const config::member& each : members)
    out += std::format("    {}: {}\n", yaml(each.name), yaml(each.peer.text()));
  out += std::format("\nlisten:\n  peer: {}\n  client: {}\n  admin: {}\n", bound(m.peer), bound(client),
                     yaml(socket.string()));
  if (!client.literal()) out += std::format("\nadvertise:\n  client: {}\n", yaml(client.text()));
  return out;
}

std::string tls_section(const std::filesystem::path& folder, const std::string& name) {
  return std::format("\ntls:\n  members: required\n  clients: required\n  ca: {}\n  cert: {}\n  key: {}\n",
                     yaml(folder / "ca.crt"), yaml(folder / (name + ".crt")), yaml(folder / (name + ".key")));
}

} // namespace

result<cluster_files> make_member_files(const std::string& cluster, std::span<const std::string> members,
                                        const std::filesystem::path& folder, bool tls) {
  if (!config::valid_name(cluster))
    return wrong(std::format("--name: {} is not a cluster's name: letters, digits, '.', '_' and '-'", shown(cluster)));
  std::vector<config::member> all;
  for (const std::string& word : members) {
    auto m = read_member(word, all.size());
    if (m.has_error()) return m.error();
    all.push_back(std::move(*m));
  }
  cluster_files out;
  out.one_machine = std::all_of(all.begin(), all.end(), [](const auto& m) { return m.peer.loopback(); });
  if (auto good = check_hosts(all, out.one_machine); good.has_error()) return good.error();
  for (const config::member& m : all) {
    const std::filesystem::path data =
        out.one_machine ? std::filesystem::absolute(folder) / m.name : "/var/lib/quorumd";
    const std::filesystem::path socket = out.one_machine ? data / "admin.sock" : "/run/quorumd/admin.sock";
    member_file file{m.name, m.peer.host, folder / (m.name + ".yaml"), text_of(cluster, all, m, data, socket)};
    if (tls) file.text += tls_section(out.one_machine ? std::filesystem::absolute(folder) : "/etc/quorumd", m.name);
    if (const auto read = config::parse(file.text, file.path.string()); read.has_error())
      return error(config::exit_code::configuration, read.error().list().front().text());
    out.files.push_back(std::move(file));
  }
  return out;
}

} // namespace quorumd::cli
