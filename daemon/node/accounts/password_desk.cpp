#include "daemon/node/accounts/password_desk.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {
namespace {

/// Users whose passwords are kept as proven. Beyond it, all are forgotten.
constexpr std::size_t proven_max = 10'000;

} // namespace

password_desk::password_desk(const options& o, password_hasher* h, seams s)
    : options_(o)
    , hasher_(h)
    , seams_(std::move(s))
    , alive_(std::make_shared<password_desk*>(this)) {}

password_desk::~password_desk() {
  *alive_ = nullptr;
}

/// Finds the errors that need no look at the password.
kv::result<void> password_desk::check(job& j) const {
  const kv::store& state = seams_.state();
  const password_request& r = j.what;
  if (r.what == password_request::kind::log_in) {
    if (!state.accounts().enabled()) return kv::error(kv::errc::auth_is_off);
    const kv::accounts::user* u = state.accounts().find_user(r.name);
    if (u == nullptr) return {}; // takes as long as a wrong password
    if (u->password.empty()) return kv::error(kv::errc::password_not_set);
    j.hashed = u->password;
    return {};
  }
  const bool adds = r.what == password_request::kind::add_user;
  const kv::command c = adds ? kv::auth_command{kv::add_user{.name = r.name, .password = {}}}
                             : kv::auth_command{kv::set_password{.name = r.name, .password = {}}};
  if (auto allowed = state.allows(caller_of(j.by), &c); !allowed) return allowed;
  const bool exists = state.accounts().find_user(r.name) != nullptr;
  if (adds && r.name.empty()) return kv::error(kv::errc::user_name_empty);
  if (adds && exists) return kv::error(kv::errc::user_exists);
  if (!adds && !exists) return kv::error(kv::errc::user_unknown);
  return {};
}

void password_desk::ask(const reply_to& to, coro::time_point deadline, const credentials_ref& by, password_request r) {
  if (hasher_ == nullptr) return seams_.failed(to, request_errc::internal);
  const auto j =
      std::make_shared<job>(job{.to = to, .deadline = deadline, .by = by, .what = std::move(r), .hashed = {}});
  if (j->what.name.size() > kv::auth_text_bytes_max || j->what.password.size() > kv::auth_text_bytes_max)
    return seams_.wrote(to, kv::error(kv::errc::request_too_large));
  if (const auto good = check(*j); !good) return seams_.wrote(to, good.error());
  if (waiting_.size() >= options_.waiting_max) return seams_.failed(to, request_errc::overloaded);
  waiting_.push_back(j);
  work();
}

void password_desk::work() {
  while (!waiting_.empty() && worked_on_.size() < hasher_->width()) {
    const std::shared_ptr<job> next = std::move(waiting_.front());
    waiting_.pop_front();
    begin(next);
  }
}

/// The job that the hasher has done with; null: it was refused meanwhile.
std::shared_ptr<password_desk::job> password_desk::take_back(std::uint64_t id) {
  const auto at = std::find_if(worked_on_.begin(), worked_on_.end(), [id](const auto& j) { return j->id == id; });
  if (at == worked_on_.end()) return nullptr;
  std::shared_ptr<job> done = std::move(*at);
  worked_on_.erase(at);
  return done;
}

void password_desk::begin(const std::shared_ptr<job>& j) {
  const password_request& r = j->what;
  if (r.what == password_request::kind::log_in) {
    const auto known = proven_.find(r.name);
    const bool same = known != proven_.end() && !j->hashed.empty() && known->second.hashed == j->hashed &&
                      known->second.digest == hasher_->keyed_digest(r.password);
    if (same) return log_in(*j);
  }
  j->id = ++last_id_;
  worked_on_.push_back(j);
  if (r.what == password_request::kind::log_in) {
    hasher_->compare(r.password, j->hashed, seams_.loop, [alive = alive_, id = j->id](bool same) {
      password_desk* const desk = *alive;
      if (desk == nullptr) return;
      if (const auto done = desk->take_back(id)) desk->compared(*done, same);
      desk->work();
      desk->seams_.wake();
    });
    return;
  }
  hasher_->hash(r.password, seams_.loop, [alive = alive_, id = j->id](const std::string& hashed) {
    password_desk* const desk = *alive;
    if (desk == nullptr) return;
    if (const auto done = desk->take_back(id)) desk->hashed(*done, hashed);
    desk->work();
    desk->seams_.wake();
  });
}

void password_desk::hashed(const job& j, std::string_view password) {
  const std::string_view name = j.what.name;
  if (j.what.what == password_request::kind::add_user)
    propose(j, kv::auth_command{kv::add_user{.name = name, .password = password}});
  else
    propose(j, kv::auth_command{kv::set_password{.name = name, .password = password}});
}

void password_desk::compared(const job& j, bool same) {
  // etcd takes an empty password. Here nobody gets in with it.
  if (!same || j.hashed.empty() || j.what.password.empty())
    return seams_.wrote(j.to, kv::error(kv::errc::log_in_failed));
  if (proven_.size() >= proven_max) proven_.clear();
  proven_[j.what.name] = {.hashed = j.hashed, .digest = hasher_->keyed_digest(j.what.password)};
  log_in(j);
}

void password_desk::log_in(const job& j) {
  const password_hasher::token made = hasher_->new_token();
  logging_in_.emplace(++last_id_, log_in_under_way{.to = j.to, .letters = made.letters});
  job mine = j;
  mine.to = {.sink = this, .id = last_id_};
  propose(mine,
          kv::auth_command{kv::log_in{.user = j.what.name,
                                      .password = j.hashed,
                                      .token = made.digest,
                                      .idle_ms_max = static_cast<std::uint64_t>(options_.token_idle_max.count())}});
}

void password_desk::propose(const job& j, const kv::command& c) {
  const kv::caller by = caller_of(j.by);
  seams_.propose({.to = j.to,
                  .deadline = j.deadline,
                  .leader_by = j.deadline,
                  .command = kv::encode_command(arena_, c, {}, by),
                  .grows = false,
                  .level = kv::needed_level(c, {}, by)});
}

void password_desk::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  const auto at = logging_in_.find(to.id);
  if (at == logging_in_.end()) return;
  const log_in_under_way whose = std::move(at->second);
  logging_in_.erase(at);
  const auto* made = r ? std::get_if<kv::log_in_reply>(&r->body) : nullptr;
  if (made == nullptr) return seams_.wrote(whose.to, r);
  const std::string token = whose.letters + "." + std::to_string(made->at.value());
  seams_.wrote(whose.to, kv::reply{.revision = r->revision, .body = kv::log_in_reply{.at = made->at, .token = token}});
}

void password_desk::failed(const reply_to& to, request_errc why, std::string_view) {
  const auto at = logging_in_.find(to.id);
  if (at == logging_in_.end()) return;
  const log_in_under_way whose = std::move(at->second);
  logging_in_.erase(at);
  seams_.failed(whose.to, why);
}

void password_desk::expire(coro::time_point now) {
  std::erase_if(waiting_, [&](const std::shared_ptr<job>& j) {
    const bool gone = j->to.sink != nullptr && j->to.sink->gone(j->to);
    if (j->deadline > now && !gone) return false;
    seams_.failed(j->to, request_errc::timeout);
    return true;
  });
}

void password_desk::clear(request_errc why) {
  for (const auto& j : std::exchange(waiting_, {})) seams_.failed(j->to, why);
  for (const auto& j : std::exchange(worked_on_, {})) seams_.failed(j->to, why);
}

} // namespace quorumd::node
