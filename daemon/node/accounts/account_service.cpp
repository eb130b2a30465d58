#include "daemon/node/accounts/account_service.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {

/// How long a request waits until this member has applied the log-in that its token is from.
constexpr auto late_max = std::chrono::seconds(1);

} // namespace

account_service::account_service(const password_desk::options& o, password_hasher* h, seams s)
    : seams_(std::move(s))
    , current_(seams_.read, seams_.later)
    , passwords_(o, h,
                 {.loop = seams_.loop,
                  .state = [this]() -> const kv::store& { return seams_.state.store(); },
                  .propose = seams_.write,
                  .wrote = [this](const reply_to& to, const auto& r) { seams_.sinks.wrote(to, r); },
                  .failed = [this](const reply_to& to, request_errc why) { seams_.sinks.failed(to, why); },
                  .wake = [this] { seams_.wake.set(); }}) {
  applied();
}

void account_service::applied() {
  const kv::store& s = seams_.state.store();
  knows_users_.store(s.level() >= kv::auth_level, std::memory_order_relaxed);
  needs_users_.store(s.accounts().enabled(), std::memory_order_relaxed);
}

bool account_service::is_late(const credentials_ref& by) const {
  if (!by || by->how != kv::caller::kind::token || by->token_at <= seams_.state.applied()) return false;
  const auto known = seams_.state.store().accounts().recognise(by->view());
  return !known && known.error().code() == kv::errc::token_unknown;
}

void account_service::judge(const credentials_ref& by, kv::errand what,
                            std::function<void(const kv::result<void>&)> then) {
  auto say = [this, by, what, then = std::move(then)] {
    note_use(by);
    then(seams_.state.store().allows(caller_of(by), what));
  };
  // A new leader may have yet to apply a permission that was given or taken before: it decides for the others, too.
  const bool leads = seams_.soft.role == raft::role::leader;
  const bool is_new = what == kv::errand::change_cluster && leads && !seams_.is_current();
  // After the waiting requests, so that the requests of a client keep their order.
  const bool waits = is_new || is_late(by) || (by && by->how == kv::caller::kind::token && !current_.empty());
  if (waits && seams_.soft.leader && !seams_.is_closed())
    current_.add(std::move(say), seams_.loop.now() + late_max);
  else
    say();
}

void account_service::take_password(const reply_to& to, coro::time_point deadline, const credentials_ref& by,
                                    password_request r) {
  auto ask = [this, to, deadline, by, what = std::move(r)] { passwords_.ask(to, deadline, by, what); };
  if (seams_.soft.role == raft::role::leader && seams_.is_current())
    ask();
  else
    current_.add(std::move(ask), deadline); // the user may have been added at another member a moment ago
}

std::optional<kv::error> account_service::objection_to(const read_request& r, const kv::command* transaction) {
  const kv::store& s = seams_.state.store();
  if (!s.accounts().enabled() || !r.needs_data) return std::nullopt;
  note_use(r.by);
  const kv::any_request what = transaction != nullptr
                                   ? kv::any_request(transaction)
                                   : kv::any_request(kv::key_read{.key = r.range.key, .range_end = r.range.range_end});
  const auto allowed = s.allows(caller_of(r.by), what);
  return allowed ? std::nullopt : std::optional(allowed.error());
}

void account_service::answer(const read_request& r) {
  seams_.loop.worked(1);
  const kv::store& s = seams_.state.store();
  const auto command = kv::decode_command(r.transaction);
  const auto* q = command ? std::get_if<kv::auth_question>(&command->what) : nullptr;
  if (q == nullptr) return seams_.sinks.failed(r.to, request_errc::invalid);
  note_use(r.by);
  auto good = s.allows(caller_of(r.by), &command->what);
  if (good) good = s.accounts().check(*q);
  if (good)
    seams_.sinks.wrote(r.to, kv::reply{.revision = s.current(), .body = s.accounts().answer(*q)});
  else
    seams_.sinks.wrote(r.to, good.error());
  seams_.stages.read_served(r);
}

/// Commands keep their token alive by themselves. The log learns of other requests now and then.
void account_service::note_use(const credentials_ref& by) {
  if (!by || by->how != kv::caller::kind::token || used_tokens_.size() >= kv::noted_tokens_max) return;
  const kv::store& s = seams_.state.store();
  if (s.accounts().wants_note(by->name, s.sessions().now_ms())) used_tokens_.insert(by->name);
}

void account_service::keep_house() {
  if (used_tokens_.empty() || seams_.is_closed()) return;
  kv::note_tokens n;
  for (const std::string& digest : used_tokens_) n.tokens.push_back(digest);
  const kv::command c = kv::auth_command{std::move(n)};
  seams_.write({.to = {},
                .deadline = seams_.loop.now() + late_max,
                .command = kv::encode_command(arena_, c),
                .grows = false,
                .level = kv::auth_level});
  used_tokens_.clear();
}

void account_service::refuse(request_errc why, std::string_view /*detail*/) {
  passwords_.clear(why);
}

void account_service::end() {
  current_.clear();
  passwords_.clear(request_errc::shutting_down);
}

} // namespace quorumd::node
