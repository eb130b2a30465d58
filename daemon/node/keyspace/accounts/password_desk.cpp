#include "daemon/node/keyspace/accounts/password_desk.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

/// Maximum users whose passwords are kept as proven. Beyond it, all are forgotten.
constexpr std::size_t proven_max = 10'000;

std::string host_of(const credentials_ref& by) {
  return by ? by->from.substr(0, by->from.rfind(':')) : std::string();
}

kv::command command_of(const password_request& r, std::string_view hashed) {
  if (r.what == password_request::kind::add_user)
    return kv::auth_command{kv::add_user{.name = r.name, .password = hashed}};
  return kv::auth_command{kv::set_password{.name = r.name, .password = hashed}};
}

} // namespace

password_desk::password_desk(const options& o, password_hasher* h, const keyspace_context& c, access_guard& guard)
    : options_(o)
    , hasher_(h)
    , context_(c)
    , guard_(guard) {}

/// Finds the errors that need no look at the password.
kv::result<void> password_desk::check(job& j) const {
  const kv::accounts& accounts = guard_.store().accounts();
  const password_request& r = j.what;
  if (r.name.size() > kv::auth_text_bytes_max || r.password.size() > kv::auth_text_bytes_max)
    return kv::error(kv::errc::request_too_large);
  const kv::accounts::user* u = accounts.find_user(r.name);
  if (r.what == password_request::kind::log_in) {
    if (!accounts.enabled()) return kv::error(kv::errc::auth_is_off);
    if (u == nullptr) return {}; // takes as long as a wrong password
    if (u->password.empty()) return kv::error(kv::errc::password_not_set);
    j.hashed = u->password;
    return {};
  }
  const kv::command c = command_of(r, {});
  if (auto allowed = guard_.check(j.by, &c); !allowed) return allowed;
  const bool adds = r.what == password_request::kind::add_user;
  if (adds && r.name.empty()) return kv::error(kv::errc::user_name_empty);
  if (adds && u != nullptr) return kv::error(kv::errc::user_exists);
  if (!adds && u == nullptr) return kv::error(kv::errc::user_unknown);
  return {};
}

void password_desk::ask(const reply_to& to, coro::time_point deadline, const credentials_ref& by, password_request r) {
  if (hasher_ == nullptr) return context_.sinks.failed(to, request_errc::internal);
  job j{.to = to, .deadline = deadline, .by = by, .what = std::move(r)};
  if (const auto good = check(j); !good) return context_.sinks.wrote(to, good.error());
  const lane_table::key_type key(host_of(by), j.what.name);
  const bool guesses = by_host_.count(key.first, context_.loop.now()) != 0;
  const auto of_host = waiting_by_host_.find(key.first);
  const bool has_half = of_host != waiting_by_host_.end() && of_host->second >= options_.waiting_max / 2;
  if (has_half || size() >= options_.waiting_max / (guesses ? 2 : 1))
    return context_.sinks.failed(to, request_errc::overloaded);
  const auto [at, is_new] = lanes_.try_emplace(key);
  at->second.jobs.push_back(std::move(j));
  ++waiting_;
  ++waiting_by_host_[key.first];
  if (is_new) advance(at);
  work();
}

bool password_desk::is_proven(const job& j) const {
  const auto known = proven_.find(j.what.name);
  return known != proven_.end() && known->second.hashed == j.hashed &&
         known->second.digest == hasher_->keyed_digest(j.what.password);
}

/// Logs in the lane's first jobs as far as their passwords are proven.
void password_desk::advance(lane_table::iterator at) {
  std::list<job>& jobs = at->second.jobs;
  for (; !jobs.empty() && is_proven(jobs.front()); jobs.pop_front(), count_out(at->first.first, 1))
    log_in(jobs.front());
  at->second.since = ++last_id_;
  if (jobs.empty()) lanes_.erase(at);
}

password_desk::lane_table::iterator password_desk::next_lane() {
  const auto rank = [this, now = context_.loop.now()](const auto& each) {
    return std::tuple(each.second.hashing, by_host_.count(each.first.first, now), each.second.since);
  };
  return std::ranges::min_element(lanes_, {}, rank);
}

void password_desk::work() {
  while (hashing_ < std::min({hasher_->width(), options_.hashing_max, lanes_.size()})) {
    const auto at = next_lane();
    const job& j = at->second.jobs.front();
    at->second.hashing = true;
    ++hashing_;
    const std::weak_ptr<bool> alive = alive_;
    if (j.what.what == password_request::kind::log_in)
      hasher_->compare(j.what.password, j.hashed, context_.loop, [this, alive, at](bool same) {
        if (!alive.expired()) compared(at, same);
      });
    else
      hasher_->hash(j.what.password, context_.loop, [this, alive, at](const std::string& password) {
        if (!alive.expired()) hashed(at, password);
      });
  }
}

void password_desk::hashed(lane_table::iterator at, std::string_view password) {
  const job& j = at->second.jobs.front();
  if (j.to.sink != nullptr) propose(j.to, j, command_of(j.what, password));
  finish(at);
}

void password_desk::compared(lane_table::iterator at, bool same) {
  const job& j = at->second.jobs.front();
  if (same && !j.what.password.empty()) { // etcd takes an empty password
    if (proven_.size() >= proven_max) proven_.clear();
    proven& known = proven_[j.what.name];
    known.hashed = j.hashed;
    known.digest = hasher_->keyed_digest(j.what.password);
    log_in(j);
    for (auto next = lanes_.begin(); next != lanes_.end();) { // other hosts may wait with the same password
      const auto other = next++;
      if (!other->second.hashing && other->first.second == j.what.name) advance(other);
    }
    return finish(at);
  }
  // The name of no user may be a password in the wrong field.
  guard_.audit(j.by,
               {.action = "log in", .user = j.hashed.empty() ? "" : j.what.name, .missing = "the right password"});
  const coro::time_point now = context_.loop.now();
  const coro::duration delay = std::max(by_host_.add(at->first.first, now), by_user_.add(j.what.name, now));
  // The client must hear the reason before its deadline.
  if (delay != coro::duration::zero())
    delayed_.emplace(now + std::min(delay, (j.deadline - now) * 3 / 4), j.to);
  else
    context_.sinks.wrote(j.to, kv::error(kv::errc::log_in_failed));
  finish(at);
}

/// The hasher is done with the lane's first job.
void password_desk::finish(lane_table::iterator at) {
  at->second.jobs.pop_front();
  at->second.hashing = false;
  count_out(at->first.first, 1);
  --hashing_;
  advance(at);
  work();
  context_.wake.set();
}

void password_desk::count_out(const std::string& host, std::size_t jobs) {
  if (jobs == 0) return;
  waiting_ -= jobs;
  std::size_t& of_host = waiting_by_host_[host];
  of_host -= jobs;
  if (of_host == 0) waiting_by_host_.erase(host);
}

bool password_desk::has_its_share(const std::string& user) const {
  const kv::accounts& accounts = guard_.store().accounts();
  const kv::accounts::user* u = accounts.find_user(user);
  const auto under_way = proposed_.find(user);
  const std::size_t own =
      (u != nullptr ? accounts.tokens_of(*u) : 0) + (under_way != proposed_.end() ? under_way->second : 0);
  std::uint64_t plenty = kv::tokens_max / 2;
  if (const auto& s = guard_.store().settings(); s && options_.quota_per_token != 0)
    plenty = std::min(plenty, s->quota_bytes / options_.quota_per_token);
  return own >= (accounts.tokens() < plenty ? options_.user_tokens_max : 1);
}

void password_desk::log_in_again(const job& j, const password_hasher::grant& newest) {
  guard_.note_use(newest.secret.digest);
  guard_.audit(j.by, {.action = "log in", .user = j.what.name});
  logging_in_[++last_id_] = {.to = j.to, .made = newest};
  hand_out(last_id_, guard_.store().current());
}

/// The job's password is proven. A member that has no token of the user at hand makes one, also beyond the share.
void password_desk::log_in(const job& j) {
  if (j.to.sink == nullptr) return;
  if (has_its_share(j.what.name)) {
    const kv::accounts& accounts = guard_.store().accounts();
    const kv::accounts::user* u = accounts.find_user(j.what.name);
    if (u == nullptr || u->password != j.hashed) return context_.sinks.wrote(j.to, kv::error(kv::errc::log_in_failed));
    const auto known = proven_.find(j.what.name);
    const auto* newest = known != proven_.end() && known->second.newest ? &*known->second.newest : nullptr;
    if (newest != nullptr && accounts.recognise({.how = kv::caller::kind::token, .name = newest->secret.digest}))
      return log_in_again(j, *newest);
    if (proposed_.contains(j.what.name)) {
      parked_.emplace(j.what.name, j);
      return;
    }
  }
  const password_hasher::token made = hasher_->new_token();
  logging_in_[++last_id_] = {
      .to = j.to, .made = {.secret = made, .user = j.what.name, .lifetime = options_.token_idle_max}, .proposed = true};
  ++proposed_[j.what.name];
  guard_.audit(j.by, {.action = "log in", .user = j.what.name});
  const auto idle_ms_max = static_cast<std::uint64_t>(options_.token_idle_max.count());
  propose({.sink = this, .id = last_id_}, j,
          kv::auth_command{kv::log_in{j.what.name, j.hashed, made.digest, idle_ms_max}});
}

void password_desk::propose(const reply_to& to, const job& j, const kv::command& c) {
  context_.entry.admit(write_request{.to = to,
                                     .deadline = j.deadline,
                                     .leader_by = j.deadline,
                                     .command = kv::encode_command(arena_, c, {}, caller_of(j.by)),
                                     .grows = false,
                                     .level = kv::auth_level});
}

/// Returns where the answer goes: nowhere, if clear() has given one.
reply_to password_desk::end_log_in(std::uint64_t id) {
  auto ended = logging_in_.extract(id);
  if (!ended) return {};
  settle(ended.mapped());
  return ended.mapped().to;
}

/// The log-in waits for the log no longer.
void password_desk::settle(log_in_under_way& l) {
  if (std::exchange(l.proposed, false) && --proposed_[l.made.user] == 0) proposed_.erase(l.made.user);
}

/// A log-in of the user has ended.
void password_desk::resume(const std::string& user) {
  std::vector<job> jobs;
  while (auto one = parked_.extract(user)) jobs.push_back(std::move(one.mapped()));
  for (const job& j : jobs) log_in(j);
}

void password_desk::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  const auto at = logging_in_.find(to.id);
  const auto* done = r ? std::get_if<kv::log_in_reply>(&r->body) : nullptr;
  if (at == logging_in_.end() || done == nullptr) return context_.sinks.wrote(end_log_in(to.id), r);
  settle(at->second);
  password_hasher::grant& made = at->second.made;
  made.at = done->at;
  if (const auto known = proven_.find(made.user); known != proven_.end()) known->second.newest = made;
  const std::string user = made.user;
  hand_out(to.id, r->revision);
  resume(user);
}

void password_desk::hand_out(std::uint64_t id, revision current) {
  password_hasher::grant made = logging_in_.at(id).made;
  made.auth_revision = guard_.store().accounts().revision();
  const log_index entry = made.at;
  hasher_->write_token(std::move(made), context_.loop,
                       [this, alive = std::weak_ptr(alive_), id, current, entry](const std::string& token) {
                         if (alive.expired()) return;
                         context_.sinks.wrote(end_log_in(id),
                                              kv::reply{current, kv::log_in_reply{.at = entry, .token = token}});
                         context_.wake.set();
                       });
}

void password_desk::failed(const reply_to& to, request_errc why, std::string_view detail) {
  context_.sinks.failed(end_log_in(to.id), why, detail);
}

/// A first job that was compared with a proven password stays, without its client, until it was hashed. Otherwise a
/// client that gives up at once could guess for free.
void password_desk::drop(request_errc why, coro::time_point now) {
  const auto is_over = [now](const job& j) { return j.deadline <= now || j.to.sink->gone(j.to); };
  for (auto at = lanes_.begin(); at != lanes_.end();) {
    std::list<job>& jobs = at->second.jobs;
    for (job& j : jobs)
      if (j.to.sink != nullptr && is_over(j)) context_.sinks.failed(std::exchange(j.to, {}), why);
    const job* stays = at->second.hashing || proven_.contains(at->first.second) ? &jobs.front() : nullptr;
    count_out(at->first.first, jobs.remove_if([stays](const job& j) { return j.to.sink == nullptr && &j != stays; }));
    at = jobs.empty() ? lanes_.erase(at) : std::next(at);
  }
  std::erase_if(parked_, [&](const auto& each) {
    if (!is_over(each.second)) return false;
    context_.sinks.failed(each.second.to, why);
    return true;
  });
}

void password_desk::expire(coro::time_point now) {
  drop(request_errc::timeout, now);
  for (auto at = parked_.begin(); at != parked_.end();) { // the log-in that they waited for may have failed
    const std::string user = at->first;
    if (!proposed_.contains(user)) resume(user);
    at = parked_.upper_bound(user);
  }
  for (; !delayed_.empty() && delayed_.begin()->first <= now; delayed_.erase(delayed_.begin()))
    context_.sinks.wrote(delayed_.begin()->second, kv::error(kv::errc::log_in_failed));
}

void password_desk::clear(request_errc why) {
  proven_.clear();
  drop(why, coro::time_point::max());
  expire(coro::time_point::max());
  for (const auto& [id, l] : std::exchange(logging_in_, {})) context_.sinks.failed(l.to, why);
  proposed_.clear();
}

} // namespace quorumd::node
