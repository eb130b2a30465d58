#include "daemon/cli/console/list_views.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/views/permission_text.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// Each takes a question of its own.
constexpr std::size_t leases_shown = 25;
constexpr std::size_t names_shown = 500;

coro::task<client::call_result> ask_for(command_context* s, kv::command question) {
  return s->call(std::move(question), client::client::repeat::idempotent);
}

void append_time_left(json_writer& w, lease_id id, const kv::lease_answer& a) {
  w.text("id", hex64(id.value()));
  if (a.ttl_s < 0) return;
  w.number("left_s", static_cast<std::uint64_t>(a.ttl_s))
      .number("granted_s", static_cast<std::uint64_t>(a.granted_ttl_s));
}

void append_names(json_writer& w, std::span<const std::string_view> names) {
  w.begin_array();
  for (const std::string_view name : names.first(std::min(names.size(), names_shown))) {
    append_key(w.begin_object(), name, name);
    w.end_object();
  }
  w.end_array();
}

std::string_view built_in_right(std::string_view role) {
  return role == kv::root_name      ? "everything"
         : role == kv::backup_role  ? "copy snapshots"
         : role == kv::monitor_role ? "see hashes and watchers"
                                    : "";
}

} // namespace

coro::task<json_result> describe_leases(command_context* s, lease_id after) {
  kv::command question = kv::lease_question{.what = kv::lease_question::kind::list, .id = after};
  const client::call_result listed = co_await ask_for(s, question);
  if (reply_of<kv::lease_answer>(listed) == nullptr) co_return failure_of(*s, listed);
  std::vector<lease_id> ids = reply_of<kv::lease_answer>(listed)->leases;
  const lease_id next =
      ids.size() > leases_shown ? ids[leases_shown - 1] : reply_of<kv::lease_answer>(listed)->continues_after();
  if (ids.size() > leases_shown) ids.resize(leases_shown);
  json_writer w;
  w.begin_object().key("leases").begin_array();
  for (const lease_id id : ids) {
    question = kv::lease_question{.what = kv::lease_question::kind::time, .id = id};
    const client::call_result one = co_await ask_for(s, question);
    if (reply_of<kv::lease_answer>(one) == nullptr) co_return failure_of(*s, one);
    append_time_left(w.begin_object(), id, *reply_of<kv::lease_answer>(one));
    w.end_object();
  }
  w.end_array().key("next");
  (next ? w.text(hex64(next.value())) : w.null()).end_object();
  co_return w.take();
}

coro::task<json_result> describe_lease(command_context* s, lease_id id) {
  kv::command question = kv::lease_question{.what = kv::lease_question::kind::time, .id = id, .keys = true};
  const client::call_result answer = co_await ask_for(s, std::move(question));
  if (reply_of<kv::lease_answer>(answer) == nullptr) co_return failure_of(*s, answer);
  const auto& lease = *reply_of<kv::lease_answer>(answer);
  json_writer w;
  append_time_left(w.begin_object(), id, lease);
  append_names(w.key("keys"), lease.keys);
  w.boolean("more", lease.more || lease.keys.size() > names_shown).end_object();
  co_return w.take();
}

coro::task<json_result> describe_accounts(command_context* s) {
  using kind = kv::auth_question::kind;
  json_writer w;
  w.begin_object();
  for (const kind what : {kind::status, kind::users, kind::roles}) {
    kv::command question = kv::auth_question{.what = what};
    const client::call_result answer = co_await ask_for(s, std::move(question));
    if (reply_of<kv::auth_answer>(answer) == nullptr) co_return failure_of(*s, answer);
    const auto& a = *reply_of<kv::auth_answer>(answer);
    if (what == kind::status) {
      w.boolean("enabled", a.enabled);
      continue;
    }
    append_names(w.key(what == kind::users ? "users" : "roles").begin_object().key("names"), a.names);
    w.number("total", a.names.size()).end_object();
  }
  co_return w.end_object().take();
}

coro::task<json_result> describe_account(command_context* s, kv::auth_question::kind what, std::string name) {
  kv::command question = kv::auth_question{.what = what, .name = name};
  const client::call_result answer = co_await ask_for(s, std::move(question));
  const bool is_built_in =
      answer.has_error() && answer.error().store().code() == kv::errc::role_unknown && kv::is_ready_made(name);
  if (reply_of<kv::auth_answer>(answer) == nullptr && !is_built_in) co_return failure_of(*s, answer);
  const kv::auth_answer a = is_built_in ? kv::auth_answer() : *reply_of<kv::auth_answer>(answer);
  json_writer w;
  append_key(w.begin_object(), name, name);
  append_names(w.key("roles"), a.names);
  w.text("built_in", built_in_right(name)).key("permissions").begin_array();
  for (const kv::permission& p : a.permissions) w.text(std::format("{}: {}", name_of(p.type), range_text(p)));
  co_return w.end_array().end_object().take();
}

std::string describe_keyspaces(const keyspace_sight& seen) {
  json_writer w;
  w.begin_object().number("total", seen.total).text("member", seen.member);
  w.text("boot", hex64(seen.boot.value()));
  w.number("at_ms", static_cast<std::uint64_t>(seen.at.time_since_epoch() / std::chrono::milliseconds(1)));
  w.key("rows").begin_array();
  for (const client::keyspace_row& row : seen.rows) {
    w.begin_object().text("name", row.record.name).text("id", hex64(row.id.value()));
    w.number("writes", row.writes).number("requests", row.requests).number("keys", row.keys);
    w.number("stored_bytes", row.stored_bytes).number("quota_bytes", row.record.settings.quota_bytes);
    w.number("watches", row.watches).end_object();
  }
  return w.end_array().end_object().take();
}

} // namespace quorumd::cli
