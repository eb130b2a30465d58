#include "daemon/api/session/access_control.hpp"

#include "daemon/node/keyspace/keyspace.hpp"
#include "daemon/node/state/audit_events.hpp"

#include <format>

namespace quorumd::api {

void access_control::examine(const node::credentials_ref& by) {
  const node::action_request r{.by = by, .what = kv::action::log_in, .deadline = {}}; // it waits only for a late log-in
  session_.node.call([this, r, pinned = admission_.pin()](node::keyspace& space) {
    space.accounts().gate().judge(r, [this, &space, pinned, by = r.by](const node::verdict&) {
      node::access_guard& guard = space.accounts().guard();
      session_.guest.examined(guard.store().accounts().enabled() && !guard.is_guest(by->view()));
      outbox_.release(space, pinned);
    });
  });
}

kv::caller access_control::named(const node::credentials_ref& by) const {
  if (!by) return {};
  const node::auth_view& auth = session_.node.auth();
  const bool may_be_user = by->how == kv::caller::kind::user && !auth.known();
  return by->token_at || auth.knows_users() || may_be_user ? by->view() : kv::caller();
}

bool access_control::is_within_level(std::uint64_t id, const kv::any_request& what) const {
  if (!session_.options.admin || kv::decide(*session_.options.admin, what)) return true;
  node::audit_record r = node::audit_of(what);
  r.user = session_.options.own->name;
  r.from = session_.options.own->from;
  r.missing = kv::decide(kv::admin_level::operate, what) ? "the level operate" : "the level all";
  session_.node.audit(r);
  session_.protocol->refuse(id, node::request_errc::refused,
                            std::format("{} needs {} in admin.users or admin.groups for this", r.user, r.missing));
  return false;
}

bool access_control::may_write(const kv::command& c) const {
  if (session_.options.admin && !kv::decide(*session_.options.admin, &c)) return false;
  return !session_.pass || !session_.pass->objection_to_request(false);
}

} // namespace quorumd::api
