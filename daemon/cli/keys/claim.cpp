#include "daemon/cli/keys/claim.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/answers.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/terminal.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <string_view>
#include <utility>

namespace quorumd::cli {
namespace {

/// Pause after a failure, so that a cluster that is down is not asked without end.
constexpr std::chrono::milliseconds try_every{300};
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
    , keeping_(s.loop) {}

claim::~claim() = default;

/// Sends an idempotent request.
coro::task<client::call_result> claim::ask(client::client_body body, coro::time_point latest) {
  const coro::time_point deadline = std::min(session_.deadline(), latest);
  client::call_result r = co_await session_.client.call(std::move(body), deadline, client::client::repeat::idempotent);
  co_return r;
}

coro::time_point claim::last_answer_at() const {
  return gives_up_at_ == coro::time_point::max() ? gives_up_at_
                                                 : std::max(gives_up_at_, session_.loop.now()) + change_wait;
}

coro::task<std::optional<int>> claim::stand() {
  // With an id of its own, the grant can be repeated when a leader is lost. If its outcome stays unknown, the next step
  // shows whether the lease exists.
  const lease_id id(session_.entropy.next() >> 17 << 16 | claim_tag);
  const coro::duration asked = client::uptime();
  client::client_body grant = kv::command(kv::grant_lease{.id = id, .ttl_s = ttl_.count()});
  const client::call_result granted = co_await ask(std::move(grant));
  if (granted.has_error() && granted.error().code() != wire::request_errc::unknown) co_return complain(granted.error());
  const auto* done = granted.has_error() ? nullptr : body_of<kv::reply>(granted);
  const auto* made = done == nullptr ? nullptr : std::get_if<kv::grant_lease_reply>(&done->body);
  life_ = std::make_shared<client::lease_life>(id);
  life_->confirm(asked, made == nullptr ? ttl_ : std::chrono::seconds(made->ttl_s));
  place_.emplace(name_, value_, id);
  keeping_.spawn(client::keep_renewing(&session_.loop, &session_.client, life_, session_.timeout));

  client::client_body body = place_->enter();
  const client::call_result stood = co_await ask(std::move(body));
  if (stood.has_error()) co_return complain(stood.error());
  const auto* reply = body_of<kv::reply>(stood);
  const auto* ran = reply == nullptr ? nullptr : std::get_if<kv::txn_reply>(&reply->body);
  if (ran == nullptr || ran->responses.empty()) co_return complain(unexpected_answer(session_));
  place_->entered(reply->revision, client::first_key(*ran, 0));
  co_return std::nullopt;
}

/// The holder of the name, according to the value of its key. Empty if nobody has it, or if that is unknown.
coro::task<std::string> claim::holder() {
  client::client_body body = client::range_read{.request = place_->queue().holder(), .serializable = false};
  const client::call_result answer = co_await ask(std::move(body), last_answer_at());
  const auto* oldest = answer.has_error() ? nullptr : body_of<kv::range_reply>(answer);
  if (oldest == nullptr || oldest->kvs.empty() || oldest->kvs.front().key == place_->key()) co_return std::string();
  const kv::key_value_view& v = oldest->kvs.front();
  std::string out;
  append_escaped(out, v.value.empty() ? v.key : v.value);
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

coro::task<boost::system::result<claim::standing, client::call_error>> claim::look(coro::time_point latest) {
  client::client_body body = place_->look();
  const client::call_result answer = co_await ask(std::move(body), latest);
  if (answer.has_error()) co_return answer.error();
  const auto* reply = body_of<kv::reply>(answer);
  const auto* found = reply == nullptr ? nullptr : std::get_if<kv::txn_reply>(&reply->body);
  if (found == nullptr) co_return unexpected_answer(session_);
  looked_at_ = reply->revision;
  looked_on_ = session_.client.counters().connections;
  co_return place_->looked(reply->revision, client::first_key(*found, 0), client::first_key(*found, 1));
}

coro::task<std::optional<int>> claim::wait(bool (*over)()) {
  bool told = false;
  bool searched = false;
  revision waited_at;
  while (!over()) {
    // A claim that only waits does no harm, so a late renewal may still save it.
    if (lost() || life_->left() < -session_.timeout) co_return complain(loss());
    const coro::time_point latest = told ? last_answer_at() : coro::time_point::max();
    const auto answer = co_await look(latest);
    if (answer.has_error()) {
      // A witness takes the claim's writes, but cannot tell whether it holds the name. After a first answer, an outage
      // is more likely.
      if (!told && answer.error().code() == wire::request_errc::not_leader) co_return complain(answer.error());
      if (late())
        co_return complain(error(config::exit_code::not_yet,
                                 "the time to wait for " + shown(name_) + " is over: " + answer.error().message()));
      co_await session_.loop.timers().sleep_for(try_every);
      continue;
    }
    if (*answer == standing::lost) life_->end();
    if (lost()) continue;
    if (*answer == standing::blocked && gives_up_at_ == coro::time_point::max()) {
      std::string key;
      append_escaped(key, place_->before());
      co_return complain(error(config::exit_code::unavailable, client::without_lease(key)));
    }
    if (*answer == standing::has_name) {
      bool may_still_work = false;
      if (!std::exchange(searched, true)) may_still_work = co_await predecessor_may_work(waited_at);
      if (!may_still_work && !is_running_out()) {
        gives_up_at_ = coro::time_point::max();
        keeping_.spawn(watch_own_key());
        co_return std::nullopt;
      }
      const coro::duration pause = may_still_work ? takeover_pause : try_every;
      co_await session_.loop.timers().sleep_for(pause);
      continue;
    }
    if (!told || late()) {
      const std::string by = co_await holder();
      const std::string what = shown(name_) + " is held" + (by.empty() ? std::string() : " by " + by);
      if (late()) co_return complain(error(config::exit_code::not_yet, what));
      if (!std::exchange(told, true)) remark(what + ". Waiting for it");
    }
    waited_at = looked_at_;
    co_await await_deletion(place_->before(), over);
  }
  co_return std::nullopt;
}

/// Whether the last key left the queue without an announcement. `waited_at` is the last revision at which this claim
/// saw an older key, or 0. History has no times, so an old revocation counts too.
coro::task<bool> claim::predecessor_may_work(revision waited_at) {
  const client::name_queue& queue = place_->queue();
  const revision from = waited_at ? waited_at : place_->created();
  revision oldest(1);
  departure last;
  for (const std::uint64_t depth : search_depths) {
    const revision start = from - std::min(depth, from.value() - 1);
    for (kv::change_place next{start}; next.at <= looked_at_;) {
      client::client_body body =
          client::watch_request{.key = queue.prefix(), .range_end = queue.end(), .start = next, .wait = search_wait};
      const client::call_result answer = co_await ask(std::move(body), last_answer_at());
      if (answer.has_error() && answer.error().store().code() == kv::errc::compacted &&
          answer.error().store().bound() > next.at) {
        oldest = answer.error().store().bound();
        next = {oldest};
        continue;
      }
      const auto* changes = answer.has_error() ? nullptr : body_of<client::watch_reply>(answer);
      if (changes == nullptr || session_.client.counters().connections != looked_on_) co_return true;
      for (const kv::event& e : changes->events)
        if (e.kv.mod_revision <= looked_at_) last.note(e, queue.prefix());
      next = changes->next;
    }
    if (last.at || start <= oldest) break;
  }
  co_return !last.was_announced && (last.is_tagged || waited_at);
}

/// Waits until the key is deleted, or the caller must look again for another reason.
coro::task<void> claim::await_deletion(std::string key, bool (*over)()) {
  kv::change_place next{looked_at_.next()};
  // Another connection may lead to a restored cluster, with other revisions.
  while (!over() && !lost() && !late() && session_.client.counters().connections == looked_on_) {
    // A renewal cannot move to another member while this request waits.
    const auto wait = std::min<coro::duration>(
        {change_wait, session_.timeout / 2, life_->ttl() / 10, gives_up_at_ - session_.loop.now()});
    client::client_body body = client::watch_request{
        .key = key, .range_end = {}, .start = next, .wait = std::chrono::ceil<std::chrono::milliseconds>(wait)};
    const client::call_result answer = co_await ask(std::move(body), last_answer_at());
    const auto* changes = answer.has_error() ? nullptr : body_of<client::watch_reply>(answer);
    if (changes == nullptr) {
      co_await session_.loop.timers().sleep_for(try_every);
      break;
    }
    for (const kv::event& e : changes->events) {
      if (!e.deletion()) continue;
      if (key == place_->key()) life_->end();
      co_return;
    }
    next = changes->next;
  }
}

coro::task<void> claim::watch_own_key() {
  bool (*const never)() = [] { return false; };
  while (!lost()) {
    co_await await_deletion(place_->key(), never);
    const auto now = co_await look(coro::time_point::max());
    if (now.has_error())
      co_await session_.loop.timers().sleep_for(try_every);
    else if (*now != standing::has_name)
      life_->end();
  }
}

coro::task<void> claim::announce_release() {
  if (lost() || is_running_out()) co_return;
  client::client_body body = place_->announce_release();
  const coro::time_point latest = session_.loop.now() + takeover_pause; // any longer would save no time
  const client::call_result ignored = co_await ask(std::move(body), latest);
}

coro::task<void> claim::leave() {
  keeping_.cancel();
  co_await keeping_.join();
  // Others may take this process for the holder while it lives, so it must not wait for members beyond the lease.
  if (!life_ || is_running_out()) co_return;
  client::client_body body = kv::command(kv::revoke_lease{life_->id()});
  const coro::time_point latest = session_.loop.now() + (limit().kill_at - client::uptime());
  const client::call_result answer =
      co_await ask(std::move(body), latest); // if this fails, the lease expires by itself
}

} // namespace quorumd::cli
