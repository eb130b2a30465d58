#include "daemon/api/auth/keyspace_pass.hpp"

#include <algorithm>

namespace quorumd::api {
namespace {

bool admits_without_user(const client::keyspace_settings& s, const keyspace_pass::holder& who) {
  return who.is_admin || s.open ||
         (!who.certificate.empty() && std::ranges::count(s.certificates, who.certificate) != 0);
}

} // namespace

bool keyspace_pass::admits(const node::keyspace_directory::listing& l, const holder& who) {
  return admits_without_user(l.settings, who) || l.host->auth().needs_users();
}

std::optional<route_fault> keyspace_pass::doubt_about_claim(const node::keyspace_directory& d,
                                                            const node::keyspace_host& tenant, const holder& who) {
  if (who.certificate.empty() || who.listed_by || !tenant.auth().needs_users()) return std::nullopt;
  if (who.is_unclaimed && !d.may_miss_claims()) return std::nullopt;
  return route_fault::claims_unknown;
}

bool keyspace_pass::is_provisional() const {
  if (tenant_ || rules_.by_default.self().by_charter) return false;
  const node::auth_view& auth = rules_.by_default.auth();
  if (has_certificate() || rules_.may_miss_certificate(holder_)) return may_be_listed() || !auth.known();
  return !selected_by_->is_settled && (may_be_listed() || (holder_.encrypted && !auth.known()));
}

std::optional<route_fault> keyspace_pass::route_change() const {
  if (has_certificate() && rules_.directory.keyspace_of_certificate(holder_.certificate) != holder_.listed_by)
    return route_fault::certificate_moved;
  // The hosts of its requests were not checked.
  if (!tenant_ && !selected_by_->is_settled && selected_by_->common.domains.empty() &&
      !rules_.routes.now()->common.domains.empty())
    return route_fault::domains_learned;
  return rules_.doubt_about(holder_, !tenant_);
}

std::optional<route_fault> keyspace_pass::misplacement() const {
  if (const auto why = route_change()) return why;
  return tenant_ || rules_.by_default.auth().needs_users() ? std::nullopt : rules_.closure_for(holder_);
}

std::optional<route_fault> keyspace_pass::objection() {
  if (!ended_ && (changes() != seen_ || (by_users_ && !tenant_->auth().needs_users()))) ended_ = judge();
  if (!ended_ && tenant_) ended_ = doubt_about_claim(rules_.directory, *tenant_, holder_);
  if (ended_) return ended_;
  if (const auto closed = closure(); !closed)
    was_admitted_ = true;
  else if (was_admitted_)
    ended_ = closed; // it may have watches
  return ended_;
}

std::optional<route_fault> keyspace_pass::objection_to_request(bool for_all) {
  if (const auto why = objection()) return why;
  if (for_all || was_admitted_) return std::nullopt;
  if (rules_.by_default.auth().known() && rules_.by_default.leader().known()) return closure_;
  return route_fault::admission_unknown;
}

std::optional<route_fault> keyspace_pass::judge() {
  seen_ = changes(); // first, so that a change during the judgement causes another one
  if (tenant_) {
    const auto now = rules_.directory.find(tenant_->keyspace_name());
    if (!now || now->host->keyspace_id() != tenant_->keyspace_id()) return route_fault::keyspace_deleted;
    // A member that installs a snapshot may replace the keyspace's object.
    if (now->host != tenant_) return route_fault::keyspace_reloaded;
    if (!admits(*now, holder_)) return route_fault::no_longer_admitted;
    by_users_ = !admits_without_user(now->settings, holder_);
    if (slot_.budget) slot_.budget->set_limits(member_.limits_of(now->settings));
  } else {
    closure_ = rules_.closure_for(holder_);
  }
  return route_change();
}

} // namespace quorumd::api
