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

const char* keyspace_pass::doubt_about_claim(const node::keyspace_directory& d, const node::keyspace_host& tenant,
                                             const holder& who) {
  if (who.certificate.empty() || who.listed_by || !tenant.auth().needs_users()) return nullptr;
  if (who.is_unclaimed && !d.may_miss_claims()) return nullptr;
  return "this member is unavailable: it lags or reaches no majority, so it cannot tell whether another keyspace lists "
         "the client's certificate; ask another member";
}

bool keyspace_pass::is_provisional() const {
  if (tenant_ || rules_.by_default.self().by_charter) return false;
  const node::auth_view& auth = rules_.by_default.auth();
  if (has_certificate() || rules_.may_miss_certificate(holder_)) return may_be_listed() || !auth.known();
  return !selected_by_->is_settled && (may_be_listed() || (holder_.encrypted && !auth.known()));
}

const char* keyspace_pass::why_moved() const {
  if (has_certificate() && rules_.directory.keyspace_of_certificate(holder_.certificate) != holder_.listed_by)
    return "the keyspace of the client's certificate has changed; connect again";
  // The hosts of its requests were not checked.
  if (!tenant_ && !selected_by_->is_settled && selected_by_->common.domains.empty() &&
      !rules_.routes.now()->common.domains.empty())
    return "this member has learned keyspaces.domains from the others; connect again";
  return rules_.doubt_about(holder_, !tenant_);
}

const char* keyspace_pass::why_misplaced() const {
  if (const char* const why = why_moved()) return why;
  return tenant_ || rules_.by_default.auth().needs_users() ? nullptr : rules_.closure_for(holder_);
}

const char* keyspace_pass::objection() {
  if (ended_ == nullptr && (changes() != seen_ || (by_users_ && !tenant_->auth().needs_users()))) ended_ = judge();
  if (ended_ == nullptr && tenant_) ended_ = doubt_about_claim(rules_.directory, *tenant_, holder_);
  if (ended_ != nullptr) return ended_;
  if (const char* const closed = closure(); closed == nullptr)
    was_admitted_ = true;
  else if (was_admitted_)
    ended_ = closed; // it may have watches
  return ended_;
}

keyspace_pass::refusal keyspace_pass::objection_to_request(bool for_all) {
  if (const char* const why = objection()) return {.text = why};
  if (for_all || was_admitted_) return {};
  if (rules_.by_default.auth().known() && rules_.by_default.leader().known()) return {.text = closure_};
  return {wire::request_errc::not_leader, "this member is a witness or may lag, so it cannot tell whether the keyspace "
                                          "'default' admits this client; ask another member"};
}

const char* keyspace_pass::judge() {
  seen_ = changes(); // first, so that a change during the judgement causes another one
  if (tenant_) {
    const auto now = rules_.directory.find(tenant_->keyspace_name());
    if (!now || now->host->keyspace_id() != tenant_->keyspace_id()) return "the keyspace was deleted";
    // A member that installs a snapshot may replace the keyspace's object.
    if (now->host != tenant_) return "this member has loaded the keyspace again; connect again";
    if (!admits(*now, holder_)) return "the keyspace no longer admits this client";
    by_users_ = !admits_without_user(now->settings, holder_);
    if (slot_.budget) slot_.budget->set_limits(member_.limits_of(now->settings));
  } else {
    closure_ = rules_.closure_for(holder_);
  }
  return why_moved();
}

} // namespace quorumd::api
