#include "daemon/kv/decision.hpp"

#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <format>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::kv {
namespace {

/// Logs show so many bytes of a key.
constexpr std::size_t key_shown_max = 256;

/// The permissions of one user other than root.
class judge {
 public:
  /// `missing`, if given, gets the right that a refused request lacks, unless that is the role root.
  judge(const accounts& a, const leases& l, const accounts::user& u, std::string* missing = nullptr)
      : accounts_(a)
      , leases_(l)
      , user_(u)
      , missing_(missing) {}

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

  /// Users may change their own passwords.
  [[nodiscard]] bool allows(const auth_command& c) const {
    const auto* own = std::get_if<set_password>(&c.what);
    return own != nullptr && own->name == user_.name;
  }
  /// Users may see their own roles, and what these allow.
  [[nodiscard]] bool allows(const auth_question& q) const {
    return q.what == auth_question::kind::status || (q.what == auth_question::kind::user && q.name == user_.name) ||
           (q.what == auth_question::kind::role && user_.roles.contains(q.name));
  }

  [[nodiscard]] bool allows(const standby_question&) const { return has(monitor_role); }

  [[nodiscard]] bool allows(const key_read& r) const { return reads(r.key, r.range_end); }
  [[nodiscard]] bool allows(action e) const {
    return e == action::see_cluster || (e == action::inspect && has(monitor_role)) ||
           (e == action::copy_state && has(backup_role));
  }
  [[nodiscard]] bool allows(const command* c) const {
    return std::visit([this](const auto& each) { return allows(each); }, *c);
  }

  [[nodiscard]] bool reads_keys_of(lease_id id) const { return covers_keys_of("read", accounts_.reads_of(user_), id); }

 private:
  [[nodiscard]] bool allows(const std::vector<operation>& list) const {
    return std::all_of(list.begin(), list.end(), [this](const operation& o) {
      return std::visit([this](const auto& each) { return allows(each); }, o.what);
    });
  }
  [[nodiscard]] bool reads(std::string_view key, std::string_view range_end = {}) const {
    return accounts_.reads_of(user_).cover(key, range_end) || lacks("read", key, range_end);
  }
  [[nodiscard]] bool writes(std::string_view key, std::string_view range_end = {}) const {
    return accounts_.writes_of(user_).cover(key, range_end) || lacks("write", key, range_end);
  }
  [[nodiscard]] bool writes_keys_of(lease_id id) const {
    return covers_keys_of("write", accounts_.writes_of(user_), id);
  }
  [[nodiscard]] bool has(std::string_view role) const {
    if (user_.roles.contains(role)) return true;
    if (missing_ != nullptr) *missing_ = std::format("the role {}", role);
    return false;
  }
  /// Always false.
  [[nodiscard]] bool lacks(const char* right, std::string_view key, std::string_view range_end = {}) const {
    if (missing_ == nullptr) return false;
    missing_->assign(right).append(" on ").append(key.substr(0, key_shown_max));
    if (range_end == no_end)
      missing_->append(" and all later keys");
    else if (!range_end.empty())
      missing_->append(" up to ").append(range_end.substr(0, key_shown_max));
    return false;
  }

  /// Goes from one covered range to the next, and not from key to key: a lease may have very many.
  [[nodiscard]] bool covers_keys_of(const char* right, const key_rights& rights, lease_id id) const {
    if (!id) return true;
    std::string from;
    for (;;) {
      const std::optional<std::string_view> key = leases_.key_from(id, from);
      if (!key) return true;
      const std::optional<std::string_view> end = rights.end_after(*key);
      if (!end) return lacks(right, *key);
      if (*end == no_end) return true;
      from = *end;
    }
  }

  const accounts& accounts_;
  const leases& leases_;
  const accounts::user& user_;
  std::string* const missing_;
};

/// The lowest level of the admin socket that allows a request.
struct needed_admin_level {
  using enum admin_level;
  template <class Unknown>
  admin_level operator()(const Unknown&) const {
    return all;
  }
  admin_level operator()(const command* c) const { return std::visit(*this, *c); }
  admin_level operator()(const key_read&) const { return read; }
  admin_level operator()(action e) const { return e <= action::inspect ? read : operate; }
  admin_level operator()(const txn& t) const { return only_reads(t) ? read : all; }
  admin_level operator()(const lease_question& q) const { return q.what == lease_question::kind::renew ? all : read; }
  admin_level operator()(const auth_question&) const { return read; }
  admin_level operator()(const standby_question&) const { return read; }
  admin_level operator()(const configure&) const { return operate; }
  admin_level operator()(const compact&) const { return operate; }
};

bool is_open(action e) {
  return e == action::see_health || e == action::log_in || e == action::open_stream || e == action::see_auth ||
         e == action::join_cluster;
}

bool is_open(const any_request& what) {
  if (const auto* e = std::get_if<action>(&what)) return is_open(*e);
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

result<void> decide(admin_level level, const any_request& what) {
  if (level >= std::visit(needed_admin_level(), what)) return {};
  return error(errc::permission_denied);
}

bool concerns_all_keyspaces(const any_request& what) {
  const auto* c = std::get_if<const command*>(&what);
  if (c == nullptr) return false;
  if (const auto* s = std::get_if<configure>(*c)) return s->quota_bytes.has_value();
  if (std::holds_alternative<standby_step>(**c)) return true; // a standby gets the users of its source
  return std::holds_alternative<auth_command>(**c) && !is_members_own(**c);
}

std::string missing_right(const accounts& a, const leases& l, const caller& by, const any_request& what) {
  if (!a.enabled()) return "the admin socket";
  const result<identity> who = a.recognise(by);
  const accounts::user* u = who ? a.user_of(*who) : nullptr;
  if (u == nullptr) return by.how == caller::kind::token ? "a valid token" : "a user";
  std::string missing = "the role root";
  const judge j(a, l, *u, &missing);
  return std::visit([&j](const auto& each) { return j.allows(each); }, what) ? std::string() : missing;
}

bool may_read_keys(const accounts& a, const leases& l, const caller& by, lease_id id) {
  const lease_question q{.what = lease_question::kind::time, .id = id, .keys = true};
  const command c = q;
  return decide(a, l, by, &c).has_value();
}

} // namespace quorumd::kv
