#include "daemon/cli/keys/claim.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/command_context.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/terminal.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <string_view>
#include <utility>

namespace quorumd::cli {
namespace {

/// How long a member waits for a change before it answers. Shorter than the time after which a client leaves a silent
/// member.
constexpr std::chrono::milliseconds change_wait{1000};
/// The low 16 bits of a claim's lease. They tell its key from those of other clients, which announce no release.
constexpr std::uint64_t claim_tag = 0x10cd;
/// The search for the previous claim goes back by so many revisions, step by step. The last step covers revoked_grace
/// at 260,000 writes a second.
constexpr std::array<std::uint64_t, 3> search_depths{16, 1024, 65536};
constexpr std::chrono::milliseconds search_wait{20};

/// The latest deletion in a queue.
struct departure {
  revision at;
  bool is_tagged = false;
  bool was_announced = false;

  void note(const kv::event& e, std::string_view prefix) {
    if (!e.deletion() || e.kv.key.find('/', prefix.size()) != std::string_view::npos) return; // a longer name's
    if (e.kv.mod_revision != at) *this = {.at = e.kv.mod_revision};
    is_tagged = is_tagged || e.kv.key.ends_with(short_hex(claim_tag));
    was_announced = was_announced || e.kv.key.ends_with(client::release_suffix);
  }
};

volatile std::sig_atomic_t signal_came = 0;

void note_signal(int number) {
  signal_came = number;
}

} // namespace

void heed_signals() {
  struct sigaction how {};
  how.sa_handler = note_signal;
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &how, nullptr);
  struct sigaction inherited {};
  ::sigaction(SIGHUP, nullptr, &inherited);
  if (inherited.sa_handler != SIG_IGN) ::sigaction(SIGHUP, &how, nullptr); // nohup ignores it
}

bool asked_to_end() {
  return signal_came != 0;
}

claim::claim(command_context& s, std::string name, std::string value, std::chrono::seconds ttl)
    : session_(s)
    , name_(std::move(name))
    , value_(std::move(value))
    , ttl_(ttl)
    , keeper_(s.loop, s.client, s.timeout) {}

coro::task<client::call_result> claim::ask(client::client_body body, coro::time_point deadline) {
  return session_.client.call(std::move(body), deadline, client::client::repeat::idempotent);
}

/// With an id of its own, the grant can be repeated when a leader is lost. If its outcome stays unknown, the next step
/// shows whether the lease exists. Under HotStuff it may then belong to a member that was left, so it is left to
/// expire.
coro::task<std::optional<int>> claim::take_lease() {
  for (bool is_first = true;; is_first = false) {
    const lease_id id(session_.entropy.next() >> 17 << 16 | claim_tag);
    const coro::duration asked = client::uptime();
    client::client_body grant = kv::command(kv::grant_lease{.id = id, .ttl_s = ttl_.count()});
    const client::call_result granted = co_await ask(std::move(grant), session_.deadline());
    if (granted.has_error() && granted.error().code() != wire::request_errc::unknown)
      co_return complain(granted.error());
    const auto* made = reply_of<kv::grant_lease_reply>(granted);
    const bool may_be_foreign = session_.client.server().hotstuff && session_.client.counters().connections > 1;
    if (made == nullptr && may_be_foreign && is_first) continue;
    session_.client.remember_owner();
    life_ = keeper_.keep(id, asked, made == nullptr ? ttl_ : std::chrono::seconds(made->ttl_s));
    co_return std::nullopt;
  }
}

coro::task<std::optional<int>> claim::stand() {
  if (const auto failed = co_await take_lease()) co_return failed;

  // A renewal cannot move to another member while a watch waits.
  const auto hold_max =
      std::min<coro::duration>({change_wait, coro::duration(session_.timeout) / 2, life_->ttl() / 10});
  const client::lock_waiter::access cluster{session_.loop,   detector_,        session_.client,
                                            session_.client, session_.timeout, hold_max};
  waiter_.emplace(cluster, name_, value_, life_);
  const auto entered = co_await waiter_->enter();
  if (!entered) co_return complain(entered.error());
  co_return std::nullopt;
}

/// The holder of the name, according to the value of its key. Empty if nobody has it, or if that is unknown.
coro::task<std::string> claim::holder(limits l) {
  client::client_body body = client::range_read{.request = waiter_->place().queue().holder(), .serializable = false};
  const client::call_result answer = co_await ask(std::move(body), waiter_->deadline(l));
  const auto* oldest = body_of<kv::range_reply>(answer);
  if (oldest == nullptr || oldest->kvs.empty() || oldest->kvs.front().key == key()) co_return std::string();
  const kv::key_value_view& v = oldest->kvs.front();
  std::string out = escaped_text(v.value.empty() ? v.key : v.value);
  if (!v.lease) out += " (the key " + shown(v.key) + " has no lease, so it never expires)";
  co_return out;
}

guard_order claim::limit() const {
  using namespace std::chrono_literals;
  return {.terminate_at = life_->good_until() - std::clamp<coro::duration>(life_->ttl() / 5, 400ms, 10s),
          .kill_at = life_->good_until() - std::clamp<coro::duration>(life_->ttl() / 20, 200ms, 2s)};
}

error claim::loss() const {
  return {config::exit_code::unavailable,
          lost() ? "the lease has ended or its key is gone, so somebody else may have the name"
                 : "no member renewed the lease in time, so somebody else may have the name"};
}

coro::task<std::optional<int>> claim::wait(coro::time_point until) {
  using client::lock_waiter;
  using standing = lock_waiter::standing;
  const bool is_limited = until != coro::time_point::max();
  const limits at_once{.until = session_.loop.now(), .is_interrupted = asked_to_end, .waits_if_blocked = is_limited};
  const limits in_time{
      .until = until, .overtime = change_wait, .is_interrupted = asked_to_end, .waits_if_blocked = is_limited};
  for (bool told = false, searched = false;;) {
    const auto now = co_await waiter_->wait(told ? in_time : at_once);
    if (asked_to_end()) co_return std::nullopt;
    coro::duration pause = lock_waiter::retry_pause;
    if (now.has_error()) {
      // A witness takes the claim's writes, but cannot tell whether it holds the name. After a first answer, an outage
      // is more likely.
      if (!told && now.error().code() == wire::request_errc::not_leader) co_return complain(now.error());
      if (session_.loop.now() >= until)
        co_return complain(error(config::exit_code::not_yet,
                                 "the time to wait for " + shown(name_) + " is over: " + now.error().message()));
    } else if (*now == standing::lost) {
      co_return complain(loss());
    } else if (*now == standing::blocked) {
      co_return complain(
          error(config::exit_code::unavailable, client::without_lease(escaped_text(waiter_->place().before()))));
    } else if (*now == standing::waits) {
      const std::string by = co_await holder(in_time);
      const std::string what = shown(name_) + " is held" + (by.empty() ? std::string() : " by " + by);
      if (session_.loop.now() >= until) co_return complain(error(config::exit_code::not_yet, what));
      remark(what + ". Waiting for it");
      told = true;
      continue;
    } else {
      bool may_still_work = false;
      if (!std::exchange(searched, true)) may_still_work = co_await predecessor_may_work(in_time);
      if (!may_still_work && !is_running_out()) break;
      if (may_still_work) pause = takeover_pause;
    }
    co_await session_.loop.timers().sleep_for(pause);
  }
  watch_key();
  co_return std::nullopt;
}

/// Under HotStuff, renewals keep the connection at the lease's member, even if that one is cut off or lags. So a second
/// connection watches at another member.
void claim::watch_key() {
  using client::lock_waiter;
  keeper_.add_guard(lock_waiter::guard(*waiter_, lock_waiter::detection::watch));
  const std::optional<client::client_endpoint>& owner = session_.client.owner();
  if (!owner) return;
  client::client_options others = session_.options;
  std::erase(others.endpoints, *owner);
  if (others.endpoints.empty()) return;
  client::client& second = other_members_.emplace(session_.loop, session_.network, session_.entropy, std::move(others));
  keeper_.add_guard(lock_waiter::guard(lock_waiter(*waiter_, second), lock_waiter::detection::watch));
}

/// Whether the last key left the queue without an announcement. History has no times, so an old revocation counts too.
coro::task<bool> claim::predecessor_may_work(limits l) {
  const client::name_queue& queue = waiter_->place().queue();
  const revision waited_at = waiter_->waited_at();
  const revision from = waited_at ? waited_at : fence();
  revision oldest(1);
  departure last;
  for (const std::uint64_t depth : search_depths) {
    const revision start = from - std::min(depth, from.value() - 1);
    for (kv::change_place next{start}; next.at <= waiter_->looked_at();) {
      client::client_body body =
          client::watch_request{.key = queue.prefix(), .range_end = queue.end(), .start = next, .wait = search_wait};
      const client::call_result answer = co_await ask(std::move(body), waiter_->deadline(l));
      if (answer.has_error() && answer.error().store().code() == kv::errc::compacted &&
          answer.error().store().bound() > next.at) {
        oldest = answer.error().store().bound();
        next = {oldest};
        continue;
      }
      const auto* changes = body_of<client::watch_reply>(answer);
      if (changes == nullptr || waiter_->has_reconnected()) co_return true;
      for (const kv::event& e : changes->events)
        if (e.kv.mod_revision <= waiter_->looked_at()) last.note(e, queue.prefix());
      next = changes->next;
    }
    if (last.at || start <= oldest) break;
  }
  co_return !last.was_announced && (last.is_tagged || waited_at);
}

coro::task<void> claim::announce_release() {
  if (lost() || is_running_out()) co_return;
  client::client_body body = waiter_->place().announce_release();
  const auto latest = session_.loop.now() + std::min(session_.timeout, takeover_pause); // longer would save no time
  const client::call_result ignored = co_await ask(std::move(body), latest);
}

coro::task<void> claim::leave() {
  // Others may take this process for the holder while it lives, so it must not wait for members beyond the lease.
  if (life_ && !is_running_out())
    keeper_.release(life_->id(), std::min<coro::duration>(session_.timeout, limit().kill_at - client::uptime()));
  co_await keeper_.stop();
  if (other_members_) co_await other_members_->stop();
}

} // namespace quorumd::cli
