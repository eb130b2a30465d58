#include "daemon/node/keyspace/accounts/account_service.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {

constexpr auto note_patience = std::chrono::seconds(1);

/// An upper bound, for every protocol.
std::size_t encoded_bytes(const kv::auth_answer& a) {
  std::size_t bytes = 256;
  for (const std::string_view name : a.names) bytes += name.size() + 16;
  for (const kv::permission& p : a.permissions) bytes += p.key.size() + p.range_end.size() + 48;
  return bytes;
}

} // namespace

account_service::account_service(const password_desk::options& o, password_hasher* h, const keyspace_context& c)
    : context_(c)
    , guard_(c.state, c.observer)
    , gate_(c, guard_)
    , passwords_(o, h, c, guard_) {
  applied();
}

void account_service::applied() {
  const bool known = context_.ready.holds() && !context_.state.is_witness();
  // A witness, and a member that joins, cannot tell whether the cluster has users.
  view_.show(context_.state.store(), known, !known && (context_.ready.joined() || context_.state.is_witness()));
  view_.show_blindness(context_.state.is_witness() && context_.state.members().roster().groups.count != 0);
}

void account_service::take_password(const reply_to& to, coro::time_point deadline, const credentials_ref& by,
                                    password_request r) {
  if (context_.state.is_witness())
    return context_.sinks.failed(to, request_errc::not_leader, "this node is a witness, which knows no users");
  // The user may have been added at another member a moment ago.
  auto ask = [this, to, deadline, by, what = std::move(r)](request_errc why) {
    if (context_.admitted.is_closed()) why = request_errc::shutting_down;
    if (why != request_errc::none) return context_.sinks.failed(to, why);
    passwords_.ask(to, deadline, by, what);
  };
  gate_.when_current(std::move(ask), deadline, to);
}

std::optional<kv::error> account_service::objection_to(const read_request& r, const kv::command* transaction) {
  const kv::store& s = context_.state.store();
  if (!s.accounts().enabled() || !r.needs_data) return std::nullopt;
  const kv::any_request what = transaction != nullptr
                                   ? kv::any_request(transaction)
                                   : kv::any_request(kv::key_read{.key = r.range.key, .range_end = r.range.range_end});
  const auto allowed = guard_.check(r.by, what);
  return allowed ? std::nullopt : std::optional(allowed.error());
}

std::optional<kv::error> account_service::objection_to_question(const read_request& r) {
  if (!view_.needs_users()) return std::nullopt;
  const auto asked = kv::decode_command(r.transaction);
  const auto allowed = asked ? guard_.check(asked->by, {}, &asked->what) : kv::result<void>();
  return allowed ? std::nullopt : std::optional(allowed.error());
}

void account_service::answer(const read_request& r) {
  context_.loop.worked(1);
  const kv::store& s = context_.state.store();
  const auto command = kv::decode_command(r.transaction);
  const auto* q = command ? std::get_if<kv::auth_question>(&command->what) : nullptr;
  if (q == nullptr) return context_.sinks.failed(r.to, request_errc::invalid);
  auto good = guard_.check(r.by, &command->what);
  if (good) good = s.accounts().check(*q);
  if (!good) return context_.sinks.wrote(r.to, good.error());
  kv::auth_answer found = s.accounts().answer(*q);
  constexpr std::size_t list_bytes_max = std::size_t{4} * 1024 * 1024 - 256; // clients of every version read this much
  if (encoded_bytes(found) > list_bytes_max)
    return context_.sinks.failed(r.to, request_errc::too_large,
                                 "the list of names or permissions is larger than 4 MiB");
  context_.sinks.wrote(r.to, kv::reply{.revision = s.current(), .body = std::move(found)});
  context_.stages.read_served(r);
}

/// Commands keep their token alive by themselves. The log learns of other requests now and then.
void account_service::maintain() {
  const std::set<std::string> used = guard_.take_used_tokens();
  if (used.empty() || context_.admitted.is_closed()) return;
  kv::note_tokens n{.tokens = {used.begin(), used.end()}};
  const kv::command c = kv::auth_command{std::move(n)};
  context_.entry.admit(write_request{.to = {},
                                     .deadline = context_.loop.now() + note_patience,
                                     .command = kv::encode_command(arena_, c),
                                     .grows = false,
                                     .level = kv::auth_level});
}

void account_service::refuse(request_errc why, std::string_view /*detail*/) {
  passwords_.clear(why);
}

void account_service::end() {
  gate_.end();
  passwords_.clear(request_errc::shutting_down);
}

} // namespace quorumd::node
