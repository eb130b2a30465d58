#include "daemon/node/accounts/access_guard.hpp"

#include "daemon/node/state/audit_events.hpp"

namespace quorumd::node {

kv::result<void> access_guard::check(const kv::caller& by, std::string_view from, const kv::any_request& what) {
  const kv::store& s = store();
  if (!s.accounts().enabled()) return {};
  if (by.how == kv::caller::kind::token && used_tokens_.size() < kv::noted_tokens_max &&
      s.accounts().wants_note(by.name, s.sessions().now_ms()))
    used_tokens_.emplace(by.name);
  kv::result<void> allowed = s.allows(by, what);
  if (!allowed) {
    audit_record r = audit_of_refusal(s, by, what);
    r.from = from;
    observer_.audited(r);
  }
  return allowed;
}

void access_guard::audit(const credentials_ref& by, audit_record r) {
  if (r.user.empty()) r.user = name_of_caller(store(), caller_of(by));
  if (by) r.from = by->from;
  observer_.audited(r);
}

} // namespace quorumd::node
