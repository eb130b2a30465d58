#include "daemon/node/state/audit_events.hpp"

#include <format>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <variant>

namespace quorumd::node {
namespace {

void add_word(std::string& to, std::string_view word) {
  if (!word.empty()) to.append(to.empty() ? "" : " ").append(word);
}

audit_record act(const char* action, std::initializer_list<std::string_view> object = {}) {
  audit_record r{.action = action};
  for (const std::string_view word : object) add_word(r.object, word);
  return r;
}

std::string setting_word(const char* name, std::optional<std::uint64_t> value, const char* unit = "") {
  return value ? std::format("{}={}{}", name, *value, unit) : std::string();
}

/// Actions have the names of the command line.
struct describer {
  template <class Other>
  audit_record operator()(const Other&) const {
    return act("command");
  }
  audit_record operator()(const kv::command* c) const { return std::visit(*this, *c); }
  audit_record operator()(const kv::auth_command& c) const { return std::visit(*this, c.what); }

  audit_record operator()(const kv::key_read&) const { return act("read"); }
  audit_record operator()(const kv::put&) const { return act("put"); }
  audit_record operator()(const kv::delete_range&) const { return act("del"); }
  audit_record operator()(const kv::txn&) const { return act("txn"); }
  audit_record operator()(const kv::compact&) const { return act("compact"); }
  audit_record operator()(const kv::grant_lease&) const { return act("lease grant"); }
  audit_record operator()(const kv::revoke_lease&) const { return act("lease revoke"); }
  audit_record operator()(const kv::lease_question& q) const {
    return act(q.what == kv::lease_question::kind::renew ? "lease renew" : "lease show");
  }
  audit_record operator()(const kv::configure& c) const {
    return act("settings", {setting_word("history.keep_revisions", c.keep_revisions),
                            setting_word("history.bytes_max", c.history_bytes_max),
                            setting_word("history.keep_for", c.keep_for_ms, "ms"),
                            setting_word("storage.quota_bytes", c.quota_bytes)});
  }

  audit_record operator()(const kv::auth_question& q) const { return act("see users", {q.name}); }
  audit_record operator()(const kv::enable_auth&) const { return act("auth enable"); }
  audit_record operator()(const kv::disable_auth&) const { return act("auth disable"); }
  audit_record operator()(const kv::add_user& c) const { return act("user add", {c.name}); }
  audit_record operator()(const kv::delete_user& c) const { return act("user delete", {c.name}); }
  audit_record operator()(const kv::set_password& c) const { return act("user password", {c.name}); }
  audit_record operator()(const kv::grant_role& c) const { return act("user grant", {c.user, c.role}); }
  audit_record operator()(const kv::revoke_role& c) const { return act("user revoke", {c.user, c.role}); }
  audit_record operator()(const kv::add_role& c) const { return act("role add", {c.name}); }
  audit_record operator()(const kv::delete_role& c) const { return act("role delete", {c.name}); }
  audit_record operator()(const kv::grant_permission& c) const {
    using enum kv::permission_type;
    const char* const type = c.what.type == read ? "read" : c.what.type == write ? "write" : "readwrite";
    return act("role grant", {c.role, type, c.what.key, c.what.range_end});
  }
  audit_record operator()(const kv::revoke_permission& c) const {
    return act("role revoke", {c.role, c.key, c.range_end});
  }

  audit_record operator()(const kv::standby_question&) const { return act("standby status"); }
  /// Only the steps that the log records have an object.
  audit_record operator()(const kv::standby_step& s) const {
    const auto* const asked = std::get_if<kv::steps::request>(&s.what);
    if (asked != nullptr && asked->to == kv::standby_request::promote) return act("standby promote", {"request"});
    if (asked != nullptr && asked->to == kv::standby_request::abort) return act("standby promote", {"abort"});
    if (const auto* o = std::get_if<kv::steps::open>(&s.what))
      return act("standby promote", {o->raise != 0 ? "force" : "open"});
    if (std::holds_alternative<kv::steps::fence>(s.what)) return act("standby promote", {"fence"});
    if (std::holds_alternative<kv::steps::begin_copy>(s.what)) return act("standby run", {"copy"});
    return act("standby run", {std::holds_alternative<kv::steps::set_accounts>(s.what) ? "users" : ""});
  }

  audit_record operator()(kv::action e) const {
    switch (e) {
    case kv::action::inspect:
      return act("inspect");
    case kv::action::copy_state:
      return act("snapshot save");
    case kv::action::change_cluster:
      return act("change the cluster");
    case kv::action::maintain:
      return act("maintain");
    default:
      return act("status");
    }
  }
};

template <class Variant>
std::uint64_t deleted_in(const Variant& reply) {
  if (const auto* d = std::get_if<kv::delete_range_reply>(&reply)) return d->deleted;
  std::uint64_t keys = 0;
  if (const auto* t = std::get_if<kv::txn_reply>(&reply))
    for (const kv::operation_reply& part : t->responses) keys += deleted_in(part.what);
  return keys;
}

/// A session may answer a command with the reply to another one, so their shapes can differ.
template <class Request, class Reply>
void add_deleted_ranges(audit_record& record, const Request& request, const Reply& reply) {
  constexpr std::size_t bytes_max = 256;
  const auto* const d = std::get_if<kv::delete_range>(&request);
  const std::uint64_t keys = d != nullptr && !d->range_end.empty() ? deleted_in(reply) : 0;
  record.deleted_keys += keys;
  if (std::string& to = record.object; keys != 0 && !to.ends_with(" ...")) {
    if (!to.empty()) to += ',';
    const bool fits = to.size() < bytes_max;
    add_word(to, fits ? d->key.substr(0, bytes_max) : "...");
    if (fits) add_word(to, d->range_end.substr(0, bytes_max));
  }
  const auto* const t = std::get_if<kv::txn>(&request);
  const auto* const done = std::get_if<kv::txn_reply>(&reply);
  if (t == nullptr || done == nullptr) return;
  const std::vector<kv::operation>& ran = done->succeeded ? t->success : t->failure;
  for (std::size_t i = 0; i != std::min(ran.size(), done->responses.size()); ++i)
    add_deleted_ranges(record, ran[i].what, done->responses[i].what);
}

} // namespace

bool is_audited(const kv::command& c) {
  if (const auto* s = std::get_if<kv::configure>(&c)) return !s->initial && !describer()(*s).object.empty();
  if (const auto* s = std::get_if<kv::standby_step>(&c)) return !describer()(*s).object.empty();
  return std::holds_alternative<kv::auth_command>(c) && !kv::is_members_own(c);
}

bool is_refusal(const kv::error& e) {
  return e.code() == kv::errc::user_needed || e.code() == kv::errc::token_unknown ||
         e.code() == kv::errc::permission_denied;
}

audit_record audit_of(const kv::any_request& what) {
  return std::visit(describer(), what);
}

audit_record audit_of(const client::member_change& c) {
  audit_record r{.action = std::format("member {}", client::name_of(c.action))};
  for (const client::member_spec& m : c.members) {
    add_word(r.object, m.address.empty() ? m.name : m.name + "=" + m.address);
    if (!m.timetable.empty()) add_word(r.object, "(" + m.timetable + ")");
  }
  return r;
}

audit_record audit_of_refusal(const kv::store& s, const kv::caller& by, const kv::any_request& what) {
  audit_record r = audit_of(what);
  r.user = name_of_caller(s, by);
  r.missing = kv::missing_right(s.accounts(), s.leases(), by, what);
  return r;
}

std::string name_of_caller(const kv::store& s, const kv::caller& by) {
  if (by.how != kv::caller::kind::token) return std::string(by.name);
  const auto who = s.accounts().recognise(by);
  return who ? s.accounts().user_of(*who)->name : std::string();
}

std::uint64_t deleted_by(const kv::reply& r) {
  return deleted_in(r.body);
}

audit_record audit_of_deletion(const kv::command& c, const kv::reply& r) {
  audit_record record = audit_of(&c);
  add_deleted_ranges(record, c, r.body);
  if (record.deleted_keys >= large_deletion_keys) record.deleted_keys = deleted_by(r); // as in the line with the client
  record.deleted_at = r.revision;
  return record;
}

} // namespace quorumd::node
