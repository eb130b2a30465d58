#include "daemon/api/auth/keyspace_door.hpp"

namespace quorumd::api {

/// A stranger gets the same answer whether the keyspace exists or not.
keyspace_door::refusal keyspace_door::unknown(const std::string& name) const {
  if (default_.self().by_charter) return {.text = "a HotStuff cluster has only one keyspace, 'default'"};
  if (!client::objection_to_keyspace_name(name).empty())
    return {.text = "the keyspace's name is invalid: it must be one label of DNS in lower case"};
  if (!default_.auth().known() || (directory_ != nullptr && !directory_->is_complete()))
    return {wire::request_errc::overloaded,
            "this member is a witness or is still catching up, so it serves no keyspace; ask another member"};
  return {.text = "the keyspace '" + name + "' does not exist, or does not admit this client"};
}

std::variant<keyspace_door::entry, keyspace_door::refusal> keyspace_door::enter(const arrival& a) const {
  keyspace_pass::holder who{.certificate = a.certificate, .is_admin = a.is_admin};
  const bool may_be_listed = directory_ != nullptr && !a.certificate.empty() && !default_.self().by_charter;
  if (may_be_listed) who.listed_by = directory_->keyspace_of_certificate(a.certificate);

  entry e;
  std::string name(client::default_keyspace);
  if (!a.listener.empty()) {
    name = a.listener;
    e.route = std::make_shared<const keyspace_route>(a.port, a.encrypted);
  } else if (const auto label = keyspace_in_host(a.server_name, domains_)) {
    name = *label;
    e.route = std::make_shared<const keyspace_route>(name, domains_);
  } else if (who.listed_by) {
    name = *who.listed_by;
    if (name.empty() && !directory_->is_complete()) return unknown("any");
    if (name.empty()) return refusal{.text = "the client's certificate belonged to a keyspace that no longer lists it"};
  } else if (a.greeting) {
    name = *a.greeting;
  }
  if (a.greeting && *a.greeting != name)
    return refusal{.text =
                       "the port, the server name or the certificate selects another keyspace than the client names"};
  const bool is_unlisted = !who.listed_by || (who.listed_by->empty() && directory_->is_complete());
  e.is_foreign = may_be_listed && (default_.auth().is_blind() || (!is_unlisted && *who.listed_by != name));

  if (a.listener.empty() && !domains_.empty()) e.hosts = std::make_shared<const keyspace_hosts>(name, domains_);

  if (name == client::default_keyspace) {
    if (who.listed_by)
      return refusal{.text = "a keyspace has listed the client's certificate, so 'default' does not admit it"};
    if (may_be_listed) e.pass = std::make_shared<keyspace_pass>(*directory_, shares_, std::move(who), nullptr, nullptr);
    return e;
  }
  const auto found = directory_ != nullptr ? directory_->find(name) : std::nullopt;
  if (!found || !keyspace_pass::admits(*found, who)) return unknown(name);
  tenant_shares::share* const share = a.is_admin ? nullptr : shares_.enter(found->host->keyspace_id(), found->settings);
  if (!a.is_admin && share == nullptr)
    return refusal{
        wire::request_errc::overloaded,
        "the keyspace '" + name +
            "' has as many connections to this member as its settings allow, or as other keyspaces leave to it"};
  e.pass = std::make_shared<keyspace_pass>(*directory_, shares_, std::move(who), found->host, share);
  return e;
}

} // namespace quorumd::api
