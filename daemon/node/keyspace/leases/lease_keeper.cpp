#include "daemon/node/keyspace/leases/lease_keeper.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/common/requests/checkpoint_pace.hpp"
#include "daemon/node/keyspace/leases/lease_answers.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::node {
namespace {

using std::chrono::milliseconds;

/// At most a century, because the clock cannot hold more.
coro::duration time_for(std::int64_t ttl_s) {
  constexpr std::int64_t most_s = std::int64_t{100} * 365 * 24 * 60 * 60;
  return std::chrono::seconds(std::min(ttl_s, most_s));
}

coro::duration remaining_of(const kv::lease_record& l) {
  const coro::duration whole = time_for(l.ttl_s);
  if (!l.remaining_ms) return whole;
  const auto most = static_cast<std::uint64_t>(std::chrono::duration_cast<milliseconds>(whole).count());
  return milliseconds(static_cast<std::int64_t>(std::min(*l.remaining_ms, most)));
}

} // namespace

lease_keeper::~lease_keeper() {
  detach();
}

void lease_keeper::attach(kv::store& s) {
  detach();
  store_ = &s;
  s.listen(this);
  if (leads_) lead();
}

void lease_keeper::detach() {
  if (store_ != nullptr) store_->listen(nullptr);
  store_ = nullptr;
}

void lease_keeper::lead() {
  stop_leading();
  leads_ = true;
  changed_ = true; // questions that came a moment too early have an answer now
  if (counts_time()) adopting_ = lease_id();
  if (store_ != nullptr) standby_steps_ = store_->standby().head().sequence;
  led_since_ = clock_.now();
  round_due_ = led_since_ + checkpoint_pause({});
}

void lease_keeper::follow_standby() {
  if (leads_ && store_ != nullptr && standby_steps_ != store_->standby().head().sequence) lead();
}

void lease_keeper::stop_leading() {
  changed_ = leads_;
  leads_ = false;
  times_ = {};
  looks_ = {};
  adopting_.reset();
  urgent_.clear();
  expiring_ = 0;
  inherited_ = 0;
}

bool lease_keeper::adopt(std::size_t visits_max) {
  for (; adopting_ && visits_max != 0; --visits_max) {
    const auto next = store_->leases().next(*adopting_);
    if (!next) {
      adopting_.reset();
      break;
    }
    adopting_ = next->id;
    time_of(*next);
  }
  return !adopting_;
}

/// The time of the lease, which begins now if it was not counted yet.
lease_keeper::time_left& lease_keeper::time_of(const kv::lease_record& l) {
  const auto [at, is_new] = times_.try_emplace(l.id);
  if (is_new) {
    at->second = {.until = clock_.now() + remaining_of(l), .look = {}, .granted = l.granted};
    ++inherited_;
    look_at(l.id, at->second);
  }
  return at->second;
}

void lease_keeper::restart(const kv::lease_record& l, time_left& t) {
  t.until = clock_.now() + time_for(l.ttl_s);
  if (std::exchange(t.inherited, false)) --inherited_;
}

/// A longer time is always safe, so this needs neither a quorum nor a current state.
void lease_keeper::prolong(lease_id id) {
  if (!counts_time()) return;
  if (const auto l = store_->leases().find(id)) restart(*l, time_of(*l));
}

std::shared_ptr<const lease_id> lease_keeper::hold(lease_id id) {
  struct waiting_renewal {
    waiting_renewal(lease_keeper& k, lease_id of)
        : keeper(k)
        , lease(of) {}
    waiting_renewal(const waiting_renewal&) = delete;
    waiting_renewal& operator=(const waiting_renewal&) = delete;
    ~waiting_renewal() {
      const auto at = keeper.holds_.find(lease);
      QUORUMD_INVARIANT(at != keeper.holds_.end(), "each hold is counted until it ends");
      if (--at->second == 0) keeper.holds_.erase(at);
      keeper.prolong(lease);
    }
    lease_keeper& keeper;
    const lease_id lease;
  };
  ++holds_[id];
  prolong(id); // so it gets no checkpoint, for which the answer would have to wait
  const auto renewal = std::make_shared<waiting_renewal>(*this, id);
  return {renewal, &renewal->lease};
}

/// Plans the look at which the lease may be over.
void lease_keeper::look_at(lease_id id, time_left& t) {
  t.look = t.until;
  looks_.emplace(t.look, id);
}

void lease_keeper::granted(const kv::lease_record& l) {
  if (counts_time()) restart(l, time_of(l));
}

void lease_keeper::ended(lease_id id, log_index) {
  const auto at = times_.find(id);
  if (at == times_.end()) return;
  if (at->second.expiring) --expiring_;
  if (at->second.inherited) --inherited_;
  looks_.erase({at->second.look, id}); // otherwise one would stay for each grant of that id
  times_.erase(at);
  changed_ = true;
}

void lease_keeper::checkpointed(const kv::lease_record& l) {
  const auto at = times_.find(l.id);
  if (at == times_.end()) return;
  if (l.remaining_ms)
    at->second.telling = false;
  else
    at->second.renewing = false;
  changed_ = true;
}

coro::time_point lease_keeper::due() const {
  return looks_.empty() || expiring_ >= options_.expiring_max ? coro::time_point::max() : looks_.begin()->first;
}

std::vector<kv::expire_lease> lease_keeper::take_expired() {
  std::vector<kv::expire_lease> over;
  const coro::time_point now = clock_.now();
  while (due() <= now) {
    const lease_id id = looks_.begin()->second;
    looks_.erase(looks_.begin());
    if (holds_.contains(id)) prolong(id);
    const auto at = times_.find(id);
    if (at->second.until > now) { // renewed
      look_at(id, at->second);
      continue;
    }
    at->second.expiring = true;
    ++expiring_;
    over.push_back({id, at->second.granted});
  }
  return over;
}

void lease_keeper::not_proposed(const kv::expire_lease& e) {
  const auto at = times_.find(e.id);
  if (at == times_.end() || !at->second.expiring) return;
  at->second.expiring = false;
  --expiring_;
  look_at(e.id, at->second);
}

/// Whether the lease needs a checkpoint. Leases that are renewed in time never do.
bool lease_keeper::worth_telling(const kv::lease_record& l, const time_left& t) const {
  if (t.expiring || t.telling || t.renewing) return false;
  const coro::duration left = t.until - clock_.now();
  if (left < options_.checkpoint_interval) return false;
  if (left > time_for(l.ttl_s) / 2) return false;
  return !l.remaining_ms || remaining_of(l) - left >= options_.checkpoint_interval;
}

kv::lease_checkpoint lease_keeper::checkpoint_of(lease_id id, time_left& t, coro::duration left) {
  t.telling = true;
  return {id, t.granted, static_cast<std::uint64_t>(std::chrono::ceil<milliseconds>(std::max(left, {})).count())};
}

coro::time_point lease_keeper::inherited_due() const {
  return inherited_ == 0 ? coro::time_point::max() : round_due_;
}

kv::checkpoint_leases lease_keeper::take_inherited() {
  kv::checkpoint_leases c;
  if (inherited_ == 0) return c;
  const coro::time_point now = clock_.now();
  if (now < round_due_) return c;
  round_due_ = now + checkpoint_pause({}); // bounds the load that a round of many leases puts on the log
  for (std::size_t looks = 0; looks != kv::lease_checkpoints_max; ++looks) {
    const auto l = store_->leases().next(round_at_);
    round_at_ = l ? l->id : lease_id();
    if (!l) {
      round_due_ = now + checkpoint_pause(now - led_since_);
      break;
    }
    time_left& t = time_of(*l);
    const coro::duration left = t.until - now;
    // The store does not report a checkpoint that changes nothing, so `telling` would stay.
    const bool changes = left > coro::duration::zero() && remaining_of(*l) - left >= milliseconds(1);
    if (t.inherited && !t.telling && changes) c.list.push_back(checkpoint_of(l->id, t, left));
  }
  return c;
}

kv::checkpoint_leases lease_keeper::take_checkpoints(coro::duration every) {
  kv::checkpoint_leases c = take_urgent();
  if (!leads_ || adopting_) return c;
  const auto rounds = std::max<std::int64_t>(options_.checkpoint_interval / every, 1);
  std::size_t looks =
      std::min(store_->leases().size() / static_cast<std::size_t>(rounds) + 1, kv::lease_checkpoints_max);
  for (; looks != 0 && c.list.size() < kv::lease_checkpoints_max; --looks) {
    const auto l = store_->leases().next(looked_at_);
    looked_at_ = l ? l->id : lease_id();
    if (!l) break;
    const auto t = times_.find(l->id);
    if (t == times_.end() || !worth_telling(*l, t->second)) continue;
    c.list.push_back(checkpoint_of(l->id, t->second, t->second.until - clock_.now()));
  }
  return c;
}

kv::checkpoint_leases lease_keeper::take_urgent() {
  kv::checkpoint_leases c;
  const std::size_t n = std::min(urgent_.size(), kv::lease_checkpoints_max);
  c.list.assign(urgent_.begin(), urgent_.begin() + static_cast<std::ptrdiff_t>(n));
  urgent_.erase(urgent_.begin(), urgent_.begin() + static_cast<std::ptrdiff_t>(n));
  return c;
}

void lease_keeper::not_proposed(const kv::checkpoint_leases& c) {
  for (const kv::lease_checkpoint& one : c.list) {
    const auto at = times_.find(one.id);
    if (at == times_.end() || at->second.granted != one.granted) continue; // it has ended meanwhile
    if (one.remaining_ms)
      at->second.telling = false;
    else
      urgent_.push_back(one);
  }
}

std::optional<kv::result<kv::reply>> lease_keeper::answer(const kv::lease_question& q, const kv::caller& by) {
  const kv::command asked = q;
  if (const auto allowed = store_->allows(by, &asked); !allowed) return allowed.error();
  if (q.what == kv::lease_question::kind::list) return list_leases(*store_, q, by);
  const bool is_standby = store_->standby().is_active();
  if (is_standby && q.what == kv::lease_question::kind::renew) return kv::error(kv::errc::is_standby);
  const auto l = store_->leases().find(q.id);
  if (!l) return kv::reply{.revision = store_->current(), .body = kv::lease_answer{.id = q.id, .ttl_s = -1}};
  if (q.what == kv::lease_question::kind::renew) return renew(*l);
  return is_standby ? tell_lease(*store_, *l, q, l->ttl_s) : tell_time(*l, q);
}

std::optional<kv::result<kv::reply>> lease_keeper::renew(const kv::lease_record& l) {
  time_left& t = time_of(l);
  if (t.expiring) return std::nullopt; // it ends soon, unless another leader renews it
  restart(l, t);                       // the lease must not end while its renewal waits for the log
  if (t.telling) return std::nullopt;  // that checkpoint would be wrong after the renewal
  if (l.remaining_ms) {
    if (!std::exchange(t.renewing, true)) urgent_.push_back({l.id, l.granted, std::nullopt});
    return std::nullopt;
  }
  return kv::reply{.revision = store_->current(),
                   .body = kv::lease_answer{.id = l.id, .ttl_s = l.ttl_s, .granted_ttl_s = l.ttl_s}};
}

kv::reply lease_keeper::tell_time(const kv::lease_record& l, const kv::lease_question& q) {
  const coro::duration left = std::clamp<coro::duration>(time_of(l).until - clock_.now(), {}, time_for(l.ttl_s));
  const std::int64_t left_s = std::chrono::duration_cast<std::chrono::seconds>(left).count();
  const bool whole = time_for(l.ttl_s) != std::chrono::seconds(l.ttl_s); // more than the clock holds
  return tell_lease(*store_, l, q, whole ? l.ttl_s : left_s);
}

} // namespace quorumd::node
