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

keyspace_pass::~keyspace_pass() {
  if (share_ != nullptr) shares_.leave(tenant_->keyspace_id());
}

bool keyspace_pass::certificate_moved() const {
  return !holder_.certificate.empty() && directory_.keyspace_of_certificate(holder_.certificate) != holder_.listed_by;
}

const char* keyspace_pass::judge() {
  seen_ = directory_.changes(); // first, so that a change during the judgement causes another one
  if (tenant_) {
    const auto now = directory_.find(tenant_->keyspace_name());
    if (!now || now->host->keyspace_id() != tenant_->keyspace_id()) return "the keyspace was deleted";
    // A member that installs a snapshot may replace the keyspace's object.
    if (now->host != tenant_) return "this member has loaded the keyspace again; connect again";
    if (!admits(*now, holder_)) return "the keyspace no longer admits this client";
    by_users_ = !admits_without_user(now->settings, holder_);
    if (share_ != nullptr) shares_.resize(*share_, now->settings);
  }
  return certificate_moved() ? "the keyspace of the client's certificate has changed; connect again" : nullptr;
}

} // namespace quorumd::api
