#include "daemon/kv/decision.hpp"

#include "consensus/types/planted.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::kv {
namespace {

/// The permissions of one user other than root.
class judge {
 public:
  judge(const accounts& a, const leases& l, const accounts::user& u)
      : accounts_(a)
      , leases_(l)
      , user_(u) {}

  /// A request that is not listed here needs root.
  template <class Unknown>
  [[nodiscard]] bool allows(const Unknown&) const {
    return false;
  }

  [[nodiscard]] bool allows(const put& p) const {
    return writes(p.key) && writes_keys_of(p.lease) && (!p.prev_kv || reads(p.key));
  }
  [[nodiscard]] bool allows(const delete_range& d) const {
    return writes(d.key, d.range_end) && (!d.prev_kv || reads(d.key, d.range_end));
  }
  [[nodiscard]] bool allows(const range_request& r) const { return reads(r.key, r.range_end); }
  [[nodiscard]] bool allows(const txn& t) const {
    const auto compared = [this](const compare& c) { return reads(c.key, c.range_end); };
    return std::all_of(t.compares.begin(), t.compares.end(), compared) && allows(t.success) && allows(t.failure);
  }

  [[nodiscard]] bool allows(const open_session&) const { return true; }
  [[nodiscard]] bool allows(const close_session&) const { return true; } // the store knows whose it is
  [[nodiscard]] bool allows(const grant_lease&) const { return true; }
  [[nodiscard]] bool allows(const revoke_lease& r) const { return writes_keys_of(r.id); }
  [[nodiscard]] bool allows(const lease_question& q) const {
    if (q.what == lease_question::kind::renew) return writes_keys_of(q.id);
    return q.what == lease_question::kind::list || !q.keys || reads_keys_of(q.id); // a list leaves out what one may not
  }

  /// Everybody may change his own password.
  [[nodiscard]] bool allows(const auth_command& c) const {
    const auto* own = std::get_if<set_password>(&c.what);
    return own != nullptr && own->name == user_.name;
  }
  /// Everybody may see his own roles, and what they allow.
  [[nodiscard]] bool allows(const auth_question& q) const {
    return q.what == auth_question::kind::status || (q.what == auth_question::kind::user && q.name == user_.name) ||
           (q.what == auth_question::kind::role && user_.roles.contains(q.name));
  }

  [[nodiscard]] bool allows(const key_read& r) const { return reads(r.key, r.range_end); }
  [[nodiscard]] bool allows(errand e) const { return e == errand::see_cluster; }
  [[nodiscard]] bool allows(const command* c) const {
    return std::visit([this](const auto& each) { return allows(each); }, *c);
  }

  [[nodiscard]] bool reads_keys_of(lease_id id) const { return covers_keys_of(accounts_.reads_of(user_), id); }

 private:
  [[nodiscard]] bool allows(const std::vector<operation>& list) const {
    return std::all_of(list.begin(), list.end(), [this](const operation& o) {
      if (planted(bug::allow_nested) && std::holds_alternative<txn>(o.what)) return true;
      return std::visit([this](const auto& each) { return allows(each); }, o.what);
    });
  }
  [[nodiscard]] bool reads(std::string_view key, std::string_view range_end = {}) const {
    return accounts_.reads_of(user_).cover(key, range_end);
  }
  [[nodiscard]] bool writes(std::string_view key, std::string_view range_end = {}) const {
    return accounts_.writes_of(user_).cover(key, range_end);
  }
  [[nodiscard]] bool writes_keys_of(lease_id id) const { return covers_keys_of(accounts_.writes_of(user_), id); }

  /// Goes from one covered range to the next, and not from key to key: a lease may have very many.
  [[nodiscard]] bool covers_keys_of(const key_rights& rights, lease_id id) const {
    if (!id) return true;
    std::string from;
    for (;;) {
      const std::optional<std::string_view> key = leases_.key_from(id, from);
      if (!key) return true;
      const std::optional<std::string_view> end = rights.end_after(*key);
      if (!end) return false;
      if (*end == no_end) return true;
      from = *end;
    }
  }

  const accounts& accounts_;
  const leases& leases_;
  const accounts::user& user_;
};

bool is_open(errand e) {
  return e == errand::see_health || e == errand::log_in || e == errand::open_stream || e == errand::see_auth ||
         e == errand::join_cluster;
}

bool is_open(const any_request& what) {
  if (const auto* e = std::get_if<errand>(&what)) return is_open(*e);
  const auto* c = std::get_if<const command*>(&what);
  const auto* q = c == nullptr ? nullptr : std::get_if<auth_question>(*c);
  return q != nullptr && q->what == auth_question::kind::status;
}

/// Members propose these by themselves, and nobody can have them refused: the client port takes none from clients.
bool is_own(const any_request& what) {
  const auto* c = std::get_if<const command*>(&what);
  return c != nullptr && is_members_own(**c);
}

bool is_about_auth(const any_request& what) {
  const auto* c = std::get_if<const command*>(&what);
  return c != nullptr && (std::holds_alternative<auth_command>(**c) || std::holds_alternative<auth_question>(**c));
}

} // namespace

result<void> decide(const accounts& a, const leases& l, const identity& who, const any_request& what) {
  if (!a.enabled() || who.is_member || is_open(what)) return {};
  if (!who.user) return error(errc::user_needed);
  const accounts::user* u = a.user_of(who);
  if (u == nullptr) return error(errc::token_unknown);
  if (u->is_root()) return {};
  const judge j(a, l, *u);
  if (std::visit([&j](const auto& each) { return j.allows(each); }, what)) return {};
  return error(errc::permission_denied);
}

result<void> decide(const accounts& a, const leases& l, const caller& by, const any_request& what) {
  if (!a.enabled() || is_open(what) || is_own(what)) return {};
  const result<identity> who = a.recognise(by);
  if (who) return decide(a, l, *who, what);
  // As in etcd: a certificate whose name is no user's.
  const bool foreign = who.error().code() == errc::user_unknown && !is_about_auth(what);
  return foreign ? error(errc::permission_denied) : who.error();
}

bool may_read_keys(const accounts& a, const leases& l, const caller& by, lease_id id) {
  const lease_question q{.what = lease_question::kind::time, .id = id, .keys = true};
  const command c = q;
  return decide(a, l, by, &c).has_value();
}

} // namespace quorumd::kv
