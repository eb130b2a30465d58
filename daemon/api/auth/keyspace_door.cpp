#include "daemon/api/auth/keyspace_door.hpp"

#include "daemon/api/auth/catalog_check.hpp"

#include <format>
#include <utility>

namespace quorumd::api {

/// A stranger gets the same answer whether the keyspace exists or not.
keyspace_door::refusal keyspace_door::unknown(const std::string& name) const {
  if (default_.self().by_charter) return {.text = "a HotStuff cluster has only one keyspace, 'default'"};
  if (client::objection_to_keyspace_name(name))
    return {.text = "the keyspace's name is invalid: it must be one label of DNS in lower case"};
  if (!default_.auth().known() || (directory_ != nullptr && !directory_->is_complete()))
    return {wire::request_errc::overloaded,
            "this member is a witness or is still catching up, so it serves no keyspace; ask another member"};
  return {.text = std::format("the keyspace '{}' does not exist, or does not admit this client", name),
          .depends_on = directory_ != nullptr ? name : std::string()};
}

keyspace_door::selection keyspace_door::select(const keyspace_pass::holder& who, const node::cluster_routes& routes) {
  using by = keyspace_route::by;
  if (!who.listener.empty()) return {who.listener, by::port};
  if (const auto label = keyspace_in_host(who.server_name, routes.common.domains)) return {*label, by::server_name};
  if (who.listed_by) return {*who.listed_by, by::certificate};
  return {who.greeting.value_or(std::string(client::default_keyspace))};
}

std::optional<keyspace_door::refusal> keyspace_door::objection_to(const selection& s,
                                                                  const keyspace_pass::holder& who) const {
  const bool by_certificate = s.how == keyspace_route::by::certificate;
  const std::string claimant = by_certificate ? directory_->claim_on(who.certificate).value_or("") : "";
  if (by_certificate && s.name.empty()) {
    if (!directory_->is_complete()) return unknown("any");
    return refusal{.text = "the client's certificate belonged to a keyspace that no longer lists it",
                   .depends_on = claimant};
  }
  if (who.greeting && *who.greeting != s.name)
    return refusal{.text =
                       "the port, the server name or the certificate selects another keyspace than the client names",
                   .depends_on = claimant};
  const bool is_default = s.name == client::default_keyspace;
  if (is_default && who.listed_by)
    return refusal{.text = "a keyspace has listed the client's certificate, so 'default' does not admit it"};
  if (const auto doubt = directory_ != nullptr ? rules().doubt_about(who, is_default) : std::nullopt)
    return refusal{wire::request_errc::overloaded, describe(*doubt)};
  return std::nullopt;
}

bool keyspace_door::depends_on_claims(const arrival& a) const {
  if (directory_ == nullptr || a.certificate.empty() || default_.self().by_charter || default_.auth().is_blind())
    return false;
  return !directory_->claim_on(a.certificate) && select({a}, *routes_.now()).name != client::default_keyspace;
}

keyspace_door::decision keyspace_door::decide(const arrival& a, bool knows_claims) const {
  keyspace_pass::holder who{a};
  const bool may_be_listed = directory_ != nullptr && !a.certificate.empty() && !default_.self().by_charter;
  if (may_be_listed) who.listed_by = directory_->keyspace_of_certificate(a.certificate);
  who.is_unclaimed = knows_claims && !who.listed_by;
  const auto routes = routes_.now();
  const selection s = select(who, *routes);
  if (auto no = objection_to(s, who)) return *std::move(no);

  entry e;
  e.is_foreign = may_be_listed && (default_.auth().is_blind() || (who.listed_by && *who.listed_by != s.name));
  if (a.listener.empty() && !routes->common.domains.empty())
    e.hosts = std::make_shared<const keyspace_hosts>(s.name, routes);
  const bool witnesses_refuse =
      (may_be_listed && directory_->changes() != 0) || (routes->common.default_closed && !a.is_admin);
  if (s.how != keyspace_route::by::nothing || witnesses_refuse)
    e.route = std::make_shared<const keyspace_route>(routes_, s.how, client::port_route{s.name, a.port, a.encrypted});

  if (s.name == client::default_keyspace) {
    if (directory_ != nullptr && !a.is_admin)
      e.pass = std::make_shared<keyspace_pass>(rules(), routes, budget_, std::move(who), nullptr,
                                               member_budget::tenant_slot());
    return e;
  }
  const auto found = directory_ != nullptr ? directory_->find(s.name) : std::nullopt;
  if (!found || !keyspace_pass::admits(*found, who)) return unknown(s.name);
  if (const auto doubt = keyspace_pass::doubt_about_claim(*directory_, *found->host, who))
    return refusal{wire::request_errc::overloaded, describe(*doubt)};
  // The keyspace has no users now. If it gets some, the connection ends, but a request may be faster.
  if (may_be_listed && !who.listed_by && !who.is_unclaimed) e.is_foreign = true;
  auto slot = a.is_admin ? member_budget::tenant_slot() : budget_.connect(found->host->keyspace_id(), found->settings);
  if (!slot)
    return refusal{wire::request_errc::overloaded,
                   std::format("the keyspace '{}' has as many connections to this member as its settings allow, or as "
                               "other keyspaces leave to it",
                               s.name)};
  e.pass = std::make_shared<keyspace_pass>(rules(), routes, budget_, std::move(who), found->host, *std::move(slot));
  return e;
}

coro::task<keyspace_door::decision> keyspace_door::enter(coro::loop* l, arrival a) const {
  const coro::time_point deadline = l->now() + catalog_check_timeout;
  bool knows_claims = false;
  if (depends_on_claims(a)) {
    auto checking = catch_up_with_claims(l, &default_, deadline);
    knows_claims = co_await std::move(checking);
  }
  for (std::string confirmed;;) { // the certificate may turn out to have moved to another keyspace
    decision d = decide(a, knows_claims);
    const auto* const no = std::get_if<refusal>(&d);
    if (no == nullptr || no->depends_on.empty() || no->depends_on == confirmed) co_return d;
    confirmed = no->depends_on;
    auto checking = catch_up_with_keyspace(l, &default_, directory_, confirmed, deadline);
    const bool is_current = co_await std::move(checking);
    if (!is_current) break;
  }
  co_return refusal{wire::request_errc::overloaded, "this member is unavailable: it lags or reaches no majority, so it "
                                                    "may not know the client's keyspace yet; ask another member"};
}

} // namespace quorumd::api
