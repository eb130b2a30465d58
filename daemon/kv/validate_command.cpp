#include "daemon/kv/validate_command.hpp"

#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <cstddef>
#include <variant>
#include <vector>

namespace quorumd::kv {
namespace {

/// Walks a command once, and checks the form of each part and the size of the whole.
class shape {
 public:
  explicit shape(const request_limits& limits = {})
      : limits_(limits) {}

  result<void> check_any(const command& c) {
    return std::visit([this](const auto& each) { return check(each); }, c);
  }

  result<void> check(const put& p) {
    if (p.key.empty()) return error(errc::key_not_provided);
    if (p.ignore_value && !p.value.empty()) return error(errc::value_provided);
    if (p.ignore_lease && p.lease) return error(errc::lease_provided);
    return count(p.key.size() + p.value.size());
  }

  result<void> check(const delete_range& d) {
    if (d.key.empty()) return error(errc::key_not_provided);
    return count(d.key.size() + d.range_end.size());
  }

  result<void> check(const range_request& r) {
    if (r.key.empty()) return error(errc::key_not_provided);
    if (r.target > sort_target::value || r.order > sort_order::descend) return error(errc::invalid_option);
    if (r.kind != range_kind::keys && r.range_end.empty()) return error(errc::invalid_option);
    if (r.kind == range_kind::changes && r.min_mod_revision.value() < 2) return error(errc::invalid_option);
    return count(r.key.size() + r.range_end.size());
  }

  result<void> check(const txn& t) { return check(t, limits_.operations); }

  /// The store checks the revision.
  result<void> check(const compact&) { return {}; }
  /// The store checks the settings, because it knows the others.
  result<void> check(const configure&) { return {}; }

  result<void> check(const open_session& o) {
    if (o.idle_ms_max < session_idle_ms_least || o.idle_ms_max > session_idle_ms_most) return error(errc::session_idle);
    return {};
  }
  /// The store checks whether the session exists.
  result<void> check(const close_session&) { return {}; }
  result<void> check(const pass_time&) { return {}; }
  result<void> check(const raise_level&) { return {}; }

  /// A time below the minimum is raised to it.
  result<void> check(const grant_lease& g) {
    if (g.ttl_s > lease_ttl_most_s) return error(errc::ttl_too_large);
    return {};
  }
  /// The store checks whether the lease exists.
  result<void> check(const revoke_lease&) { return {}; }
  result<void> check(const expire_lease&) { return {}; }
  result<void> check(const lease_question& q) {
    if (q.what > lease_question::kind::list) return error(errc::invalid_option);
    return {};
  }
  result<void> check(const auth_command& c) {
    return std::visit([this](const auto& each) { return check_auth(each); }, c.what);
  }
  result<void> check(const auth_question& q) {
    if (q.what > auth_question::kind::role) return error(errc::invalid_option);
    return bounded(q.name);
  }

  result<void> check(const checkpoint_leases& c) {
    if (c.list.size() > lease_checkpoints_max) return error(errc::too_many_operations);
    return {};
  }

  result<void> check(const standby_question&) { return {}; }
  /// The store checks whether the step fits its state.
  result<void> check(const standby_step& s) {
    if (s.report && std::max({s.report->source.size(), s.report->trouble_text.size(), s.report->checkpoint.size()}) >
                        report_text_bytes_max)
      return error(errc::request_too_large);
    if (s.records().size() > step_records_max) return error(errc::too_many_operations);
    for (const source_record& r : s.records())
      if (result<void> ok = check(put{.key = r.key, .value = r.value}); !ok) return ok;
    if (const auto* l = std::get_if<steps::set_leases>(&s.what)) return check(*l);
    const auto* a = std::get_if<steps::set_accounts>(&s.what);
    return a != nullptr ? check(*a) : result<void>();
  }

 private:
  result<void> check(const steps::set_leases& s) {
    if (s.leases.size() > step_leases_max) return error(errc::too_many_operations);
    for (const source_lease& l : s.leases) {
      if (!l.id) return error(errc::lease_not_found);
      if (l.ttl_s > lease_ttl_most_s) return error(errc::ttl_too_large);
    }
    return {};
  }
  result<void> check(const steps::set_accounts& s) {
    for (const auth_command& c : s.commands) {
      const std::optional<std::size_t> bytes = creation_bytes(c);
      if (!bytes) return error(errc::invalid_option);
      if (result<void> ok = check(c); !ok) return ok;
      if (result<void> ok = count(*bytes); !ok) return ok;
    }
    return {};
  }
  /// At least the encoded size. Nothing: the command does not build up accounts.
  static std::optional<std::size_t> creation_bytes(const auth_command& c) {
    constexpr std::size_t fixed_bytes = 96;
    if (const auto* u = std::get_if<add_user>(&c.what)) return fixed_bytes + u->name.size() + u->password.size();
    if (const auto* r = std::get_if<add_role>(&c.what)) return fixed_bytes + r->name.size();
    if (const auto* g = std::get_if<grant_role>(&c.what)) return fixed_bytes + g->user.size() + g->role.size();
    if (const auto* p = std::get_if<grant_permission>(&c.what))
      return fixed_bytes + p->role.size() + p->what.key.size() + p->what.range_end.size();
    return std::holds_alternative<enable_auth>(c.what) ? std::optional(fixed_bytes) : std::nullopt;
  }

  /// Checks names and the like. The store knows which of them exist.
  template <class... Texts>
  static result<void> bounded(const Texts&... all) {
    if (((all.size() > auth_text_bytes_max) || ...)) return error(errc::request_too_large);
    return {};
  }
  result<void> check_auth(const enable_auth&) { return {}; }
  result<void> check_auth(const disable_auth&) { return {}; }
  result<void> check_auth(const add_user& a) { return bounded(a.name, a.password); }
  result<void> check_auth(const delete_user& d) { return bounded(d.name); }
  result<void> check_auth(const set_password& s) { return bounded(s.name, s.password); }
  result<void> check_auth(const grant_role& g) { return bounded(g.user, g.role); }
  result<void> check_auth(const revoke_role& r) { return bounded(r.user, r.role); }
  result<void> check_auth(const add_role& a) { return bounded(a.name); }
  result<void> check_auth(const delete_role& d) { return bounded(d.name); }
  result<void> check_auth(const grant_permission& g) {
    const permission& p = g.what;
    const bool has_keys = !p.key.empty() && (p.range_end.empty() || below(p.key, p.range_end));
    if (!has_keys || p.type > permission_type::read_write) return error(errc::permission_invalid);
    return bounded(g.role, p.key, p.range_end);
  }
  result<void> check_auth(const revoke_permission& r) { return bounded(r.role, r.key, r.range_end); }
  result<void> check_auth(const log_in& l) { return bounded(l.user, l.password, l.token); }
  result<void> check_auth(const note_tokens& n) {
    if (n.tokens.size() > noted_tokens_max) return error(errc::too_many_operations);
    return {};
  }

  result<void> check(const txn& t, std::size_t budget) {
    const std::size_t longest = std::max({t.compares.size(), t.success.size(), t.failure.size()});
    if (longest > budget) return error(errc::too_many_operations);
    for (const compare& c : t.compares)
      if (result<void> ok = check(c); !ok) return ok;
    for (const std::vector<operation>* list : {&t.success, &t.failure})
      for (const operation& o : *list)
        if (result<void> ok = check(o, budget - longest); !ok) return ok;
    return {};
  }

  result<void> check(const compare& c) {
    if (c.key.empty()) return error(errc::key_not_provided);
    if (c.target > compare_target::lease || c.relation > compare_relation::not_equal)
      return error(errc::invalid_option);
    return count(c.key.size() + c.range_end.size() + c.value.size());
  }

  result<void> check(const operation& o, std::size_t budget) {
    if (const txn* nested = std::get_if<txn>(&o.what)) return check(*nested, budget);
    if (const put* p = std::get_if<put>(&o.what)) return check(*p);
    if (const delete_range* d = std::get_if<delete_range>(&o.what)) return check(*d);
    return check(std::get<range_request>(o.what));
  }

  result<void> count(std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ > limits_.bytes) return error(errc::request_too_large);
    return {};
  }

  const request_limits limits_;
  std::size_t bytes_ = 0;
};

/// The keys that a list of operations may change; empty if it would change a key twice. The two lists of a transaction
/// may share keys, because only one of them runs.
result<key_changes> changes_of(const std::vector<operation>& list) {
  key_changes all;
  for (const operation& o : list) {
    if (const put* p = std::get_if<put>(&o.what)) {
      if (!all.put(p->key)) return error(errc::duplicate_key);
    } else if (const delete_range* d = std::get_if<delete_range>(&o.what)) {
      if (!all.erase(d->key, d->range_end)) return error(errc::duplicate_key);
    } else if (const txn* nested = std::get_if<txn>(&o.what)) {
      result<key_changes> either = changes_of(nested->success);
      if (!either) return either;
      result<key_changes> other = changes_of(nested->failure);
      if (!other) return other;
      if (all.conflicts(*either) || all.conflicts(*other)) return error(errc::duplicate_key);
      all.merge(*either);
      all.merge(*other);
    }
  }
  return all;
}

bool one_at_most(const std::vector<operation>& list) {
  std::size_t changes = 0;
  for (const operation& o : list) {
    if (std::holds_alternative<txn>(o.what)) return false;
    if (!std::holds_alternative<range_request>(o.what)) ++changes;
  }
  return changes <= 1;
}

result<void> check_duplicates(const txn& t) {
  for (const std::vector<operation>* list : {&t.success, &t.failure}) {
    if (one_at_most(*list)) continue;
    if (result<key_changes> changes = changes_of(*list); !changes) return changes.error();
  }
  return {};
}

} // namespace

bool is_large(const command& c) {
  return !shape().check_any(c) && shape(widest_limits).check_any(c);
}

result<void> validate(const command& c, const request_limits& limits) {
  const result<void> ok = shape(limits).check_any(c);
  if (!ok) return ok;
  if (const txn* t = std::get_if<txn>(&c)) return check_duplicates(*t);
  return ok;
}

result<void> validate(const session_call& c) {
  if (!c) return {};
  if (c.sequence <= c.answered || c.sequence - c.answered > session_window) return error(errc::session_call);
  return {};
}

result<void> validate(const range_request& r) {
  return shape().check(r);
}

} // namespace quorumd::kv
