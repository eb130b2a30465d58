#include "wire/member_certificate.hpp"

#include "coro/certificate.hpp"
#include "wire/host_names.hpp"
#include "wire/member_endpoints.hpp"

#include <algorithm>
#include <format>

namespace quorumd::wire {
namespace {

bool covers_host_of(const coro::certificate& c, const member& m) {
  return std::ranges::any_of(endpoints_of(m.address, m.urls),
                             [&](const coro::endpoint& at) { return covers_host(c, at.certified_host()); });
}

/// The TLS handshake has proved that the other end holds the certificate's key. Only the simulator has no TLS.
std::optional<std::string> check_key(const coro::secured* tls, const local_identity& self, node_id id) {
  const auto known = std::ranges::find(self.members, id, &member::id);
  if (known == self.members.end())
    return "the charter does not name its key: it was removed, or a quorum has yet to approve a charter with it";
  if (tls == nullptr || (tls->peer_certificate() != nullptr && tls->peer_certificate()->key == known->key))
    return std::nullopt;
  return std::format("it does not have the key that the charter names for {}", known->name);
}

} // namespace

std::optional<std::string> check_certificate(const coro::stream& s, const local_identity& self, node_id id,
                                             const std::string& name) {
  const coro::secured* const tls = coro::as_secured(s);
  if (self.by_charter) return check_key(tls, self, id);
  if (tls == nullptr || !tls->must_name_member()) return std::nullopt;
  const auto known =
      std::find_if(self.members.begin(), self.members.end(), [&](const member& m) { return m.id == id; });
  std::string wanted = known != self.members.end() ? known->name : name;
  // A member that was added by its address alone has no other name until it has started.
  const bool unnamed = known != self.members.end() && known->name == known->address;
  const auto at = unnamed ? coro::parse_peer_address(known->address) : std::nullopt;
  if (at) wanted = at->certified_host();
  const coro::certificate* const c = tls->peer_certificate();
  // Capitals do not matter in a host's name, but n1 and N1 are two members.
  if (c != nullptr && (at ? has_name(*c, wanted) : std::ranges::count(c->names, wanted) != 0)) return std::nullopt;
  // This node does not know the address of a member that was added while it was away. The transport asks a known
  // member for it.
  if (c != nullptr && self.proof_by_host && (known == self.members.end() || covers_host_of(*c, *known)))
    return std::nullopt;
  std::string names;
  if (c != nullptr)
    for (const std::string& n : c->names) names.append(names.empty() ? "" : ", ").append(n);
  const std::string shown = std::format("its certificate is for {}, and not for ", names.empty() ? "no name" : names);
  if (self.proof_by_host && known != self.members.end())
    return std::format("{}{} at {}: a member's certificate names the member or its host", shown, wanted,
                       known->address);
  return std::format("{}{}: a member's certificate has the member's name among its alternative names", shown, wanted);
}

} // namespace quorumd::wire
