#include "daemon/node/keyspace/accounts/access_guard.hpp"

#include "daemon/node/state/audit_events.hpp"

namespace quorumd::node {

kv::result<void> access_guard::check(const kv::caller& by, std::string_view from, const kv::any_request& what) {
  const kv::store& s = store();
  if (s.accounts().enabled() && by.how == kv::caller::kind::token) note_use(by.name);
  kv::result<void> allowed = s.allows(by, what);
  if (!allowed) {
    audit_record r = audit_of_refusal(s, by, what);
    r.from = from;
    observer_.audited(r);
  }
  return allowed;
}

bool access_guard::is_guest(const kv::caller& by) const {
  const kv::accounts& all = store().accounts();
  if (!all.enabled()) return false;
  const auto who = all.recognise(by);
  return !who || (!who->is_member && all.user_of(*who)->roles.empty());
}

void access_guard::note_use(std::string_view digest) {
  if (used_tokens_.size() < kv::noted_tokens_max && store().accounts().wants_note(digest, store().sessions().now_ms()))
    used_tokens_.emplace(digest);
}

void access_guard::audit(const credentials_ref& by, audit_record r) {
  if (r.user.empty()) r.user = name_of_caller(store(), caller_of(by));
  if (by) r.from = by->from;
  observer_.audited(r);
}

} // namespace quorumd::node
