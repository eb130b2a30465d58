#include "wire/handshake.hpp"

#include "consensus/types/hex.hpp"

#include <algorithm>
#include <format>

namespace quorumd::wire {
namespace {

/// Earlier programs greet with protocol version 2 too. A member of 0.8.0 has one of these bits in any configuration:
/// standbys under Raft, and charters of level 10 under HotStuff.
constexpr std::uint64_t new_in_0_8 = std::uint64_t{1} << 19 | std::uint64_t{1} << 20;

std::string named(const std::string& name, node_id id) {
  return name.empty() ? std::format("node {}", hex64(id.value())) : std::format("{} ({})", name, hex64(id.value()));
}

std::vector<member> sorted(std::vector<member> members) {
  std::sort(members.begin(), members.end(), [](const member& a, const member& b) { return a.id < b.id; });
  return members;
}

const member* find(const std::vector<member>& members, node_id id) {
  const auto at = std::find_if(members.begin(), members.end(), [&](const member& m) { return m.id == id; });
  return at == members.end() ? nullptr : &*at;
}

/// Lists all differences, in the order of ids. Empty if there are none.
std::string difference(const std::vector<member>& here, const std::vector<member>& there) {
  std::string text;
  const auto add = [&](const std::string& what) { text += (text.empty() ? "" : "; ") + what; };
  for (const member& m : here) {
    const member* other = find(there, m.id);
    if (other == nullptr)
      add(std::format("member {}: {} here, missing there", m.name, m.address));
    else if (other->name != m.name)
      add(std::format("member {}: named {} here, {} there", hex64(m.id.value()), m.name, other->name));
    else if (other->address != m.address)
      add(std::format("member {}: {} here, {} there", m.name, m.address, other->address));
    else if (other->witness != m.witness)
      add(std::format("member {}: {}", m.name,
                      m.witness ? "a witness here, a full member there" : "a full member here, a witness there"));
  }
  for (const member& m : there)
    if (find(here, m.id) == nullptr) add(std::format("member {}: missing here, {} there", m.name, m.address));
  return text;
}

std::string no_member(const local_identity& self, const hello& other) {
  const std::string who =
      std::format("{} is not a member of cluster {}", named(other.name, other.id), self.cluster_name);
  if (!self.members_index) return std::format("{} in the configuration here", who);
  return std::format("{} (its members were last changed at index {}): it was removed, or never added. To make it a "
                     "member, run 'quorumd member add {}=HOST:PORT', and start it with a new data directory and "
                     "--join. Keep the old directory until you have checked the cluster's data",
                     who, self.members_index.value(), other.name);
}

/// Whether the other node is no member, by this node's configuration, and does not know a newer one.
bool is_no_member(const local_identity& self, const hello& other) {
  return find(self.members, other.id) == nullptr && other.members_index <= self.members_index;
}

std::optional<std::string> check_identities(const local_identity& self, const hello& other, node_id dialed) {
  if (other.id == self.id)
    return std::format("the other end uses this node's own id, {}: two nodes have the same name, or the address leads "
                       "back to this node",
                       named(self.name, self.id));
  if (dialed && other.id != dialed) {
    const member* wanted = find(self.members, dialed);
    return std::format("dialed {}, but {} answered", named(wanted == nullptr ? std::string() : wanted->name, dialed),
                       named(other.name, other.id));
  }
  if (other.expected != self.id)
    return std::format("{} expects to talk to node {}, but this is {}", named(other.name, other.id),
                       hex64(other.expected.value()), named(self.name, self.id));
  if (is_no_member(self, other)) return no_member(self, other);
  if (!other.incarnation || !other.boot)
    return std::format("{} has no incarnation or boot id", named(other.name, other.id));
  return std::nullopt;
}

} // namespace

hello make_hello(const local_identity& self, node_id expected) {
  hello h;
  h.cluster = self.cluster;
  h.cluster_name = self.cluster_name;
  h.id = self.id;
  h.name = self.name;
  h.incarnation = self.incarnation;
  h.boot = self.boot;
  h.expected = expected;
  h.client_address = self.client_address;
  h.client_urls = self.client_urls;
  h.founding_name = self.founding_name;
  h.software = self.software;
  h.members = sorted(self.members);
  h.members_index = self.members_index;
  if (self.directories.size() <= known_directories_max) h.directories = self.directories;
  return h;
}

std::optional<std::string> check_hello(const local_identity& self, const hello& other, node_id dialed) {
  if (other.version_max < peer_version_min || (other.features & new_in_0_8) == 0)
    return std::format("{} runs a version before 0.8.0. Upgrade every member to 0.8.0 first, or stop all members and "
                       "start them all with the new version (docs/operating/upgrades.md)",
                       named(other.name, other.id));
  if (other.version_min > peer_version_max || other.version_min > other.version_max)
    return std::format("protocol versions {} to {} here, {} to {} there", peer_version_min, peer_version_max,
                       other.version_min, other.version_max);
  // The cluster id depends on the members, so name different member lists before comparing it.
  if (other.cluster_name != self.cluster_name)
    return std::format("cluster {} here, cluster {} there", self.cluster_name, other.cluster_name);
  if (auto reason = check_identities(self, other, dialed)) return reason;
  const bool from_files = !self.members_index && !other.members_index;
  if (const std::string text = from_files ? difference(sorted(self.members), sorted(other.members)) : std::string();
      !text.empty())
    return std::format("the member lists differ: {}. Use 'quorumd member' to change the members of an existing "
                       "cluster, not the configuration files",
                       text);
  if (other.cluster != self.cluster && self.by_charter)
    return "the two members began with different charters. Compare the hashes of 'quorumd charter check'. The member "
           "with the wrong file needs a new key (docs/operating/hotstuff.md)";
  if (other.cluster != self.cluster)
    return std::format(
        "cluster id {} here, {} there, but the names and members are the same: one cluster was restored, recovered or "
        "created again. Compare their data, and decide which cluster to keep. Run 'quorumd member add' there for each "
        "node of the other one, and start that node with a new data directory and --join. Keep the old directories",
        hex64(self.cluster.value()), hex64(other.cluster.value()));
  return std::nullopt;
}

log_index removed_by(const local_identity& self, const hello& other) {
  return other.cluster == self.cluster && is_no_member(self, other) ? self.members_index : log_index();
}

peer_info make_peer_info(const hello& other) {
  return {.id = other.id,
          .name = other.name,
          .client_address = other.client_address,
          .software = other.software,
          .incarnation = other.incarnation,
          .boot = other.boot,
          .client_urls = other.client_urls,
          .version = std::min(other.version_max, peer_version_max),
          .members_index = other.members_index};
}

} // namespace quorumd::wire
