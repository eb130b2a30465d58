#include "daemon/cli/keys/claim.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/answers.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/terminal.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace quorumd::cli {
namespace {

/// Pause after a failure, so that a cluster that is down is not asked without end.
constexpr std::chrono::milliseconds try_every{300};
/// How long a member waits for a change before it answers. Shorter than the time after which a client leaves a silent
/// member.
constexpr std::chrono::milliseconds change_wait{1000};
constexpr const char* ended_text = "the lease has ended, so somebody else may have the name";

volatile std::sig_atomic_t signal_came = 0;

void note_signal(int number) {
  signal_came = number;
}

} // namespace

void heed_signals() {
  struct sigaction how {};
  how.sa_handler = note_signal;
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(number, &how, nullptr);
}

bool asked_to_end() {
  return signal_came != 0;
}

claim::claim(command_context& s, std::string name, std::string value, std::chrono::seconds ttl)
    : session_(s)
    , name_(std::move(name))
    , value_(std::move(value))
    , ttl_(ttl)
    , renewing_(s.loop) {}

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
  const lease_id id(session_.entropy.next() >> 1 | 1);
  client::client_body grant = kv::command(kv::grant_lease{.id = id, .ttl_s = ttl_.count()});
  const client::call_result granted = co_await ask(std::move(grant));
  if (granted.has_error() && granted.error().code() != wire::request_errc::unknown) co_return complain(granted.error());
  lease_ = id;
  place_.emplace(name_, value_, lease_);
  renewing_.spawn(renew());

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
  co_return out;
}

coro::task<std::optional<int>> claim::wait(bool (*over)()) {
  bool told = false;
  while (!over()) {
    if (lost_) co_return complain(error(config::exit_code::unavailable, why_));
    client::client_body body = place_->look();
    const coro::time_point latest = told ? last_answer_at() : coro::time_point::max();
    const client::call_result answer = co_await ask(std::move(body), latest);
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
    const auto* reply = body_of<kv::reply>(answer);
    const auto* found = reply == nullptr ? nullptr : std::get_if<kv::txn_reply>(&reply->body);
    if (found == nullptr) co_return complain(unexpected_answer(session_));
    const auto standing = place_->looked(reply->revision, client::first_key(*found, 0), client::first_key(*found, 1));
    if (standing == client::queue_place::standing::has_name) co_return std::nullopt;
    if (standing == client::queue_place::standing::lost) {
      why_ = ended_text;
      lost_ = true;
      continue;
    }
    if (!told || late()) {
      const std::string by = co_await holder();
      const std::string what = shown(name_) + " is held" + (by.empty() ? std::string() : " by " + by);
      if (late()) co_return complain(error(config::exit_code::not_yet, what));
      if (!std::exchange(told, true)) remark(what + ". Waiting for it");
    }
    while (!over() && !lost_ && !late()) {
      const bool is_gone = co_await gone(place_->before(), place_->watch_from(), over);
      if (is_gone) break;
    }
  }
  co_return std::nullopt;
}

/// Waits until the key is deleted. Also returns true if the caller must look again.
coro::task<bool> claim::gone(std::string key, revision from, bool (*over)()) {
  kv::change_place next{from};
  while (!over() && !lost_ && !late()) {
    const coro::duration left = gives_up_at_ - session_.loop.now();
    client::client_body body = client::watch_request{
        .key = key,
        .range_end = {},
        .start = next,
        .no_put = true,
        .wait = std::min({change_wait, session_.timeout / 2, std::chrono::ceil<std::chrono::milliseconds>(left)})};
    const client::call_result answer = co_await ask(std::move(body), last_answer_at());
    if (answer.has_error()) {
      co_await session_.loop.timers().sleep_for(try_every);
      co_return true;
    }
    const auto* changes = body_of<client::watch_reply>(answer);
    if (changes == nullptr || !changes->events.empty()) co_return true;
    next = changes->next;
  }
  co_return false;
}

coro::task<void> claim::renew() {
  const auto usual = std::clamp<coro::duration>(coro::duration(ttl_) / 3, try_every, std::chrono::minutes(1));
  coro::time_point good_until = session_.loop.now() + ttl_;
  coro::duration pause = usual;
  while (!lost_) {
    co_await session_.loop.timers().sleep_for(pause);
    pause = try_every;
    const coro::time_point asked = session_.loop.now();
    client::client_body body = kv::command(kv::lease_question{.what = kv::lease_question::kind::renew, .id = lease_});
    const client::call_result answer = co_await ask(std::move(body));
    const auto* reply = answer.has_error() ? nullptr : body_of<kv::reply>(answer);
    const auto* lease = reply == nullptr ? nullptr : std::get_if<kv::lease_answer>(&reply->body);
    if (lease != nullptr && lease->ttl_s >= 0) {
      good_until = asked + std::chrono::seconds(lease->ttl_s);
      pause = usual;
      continue;
    }
    const bool ended = lease != nullptr;
    if (!ended && session_.loop.now() < good_until) continue;
    why_ = ended ? ended_text : "no member renewed the lease in time, so somebody else may have the name";
    lost_ = true;
  }
}

coro::task<void> claim::leave() {
  renewing_.cancel();
  co_await renewing_.join();
  if (!lease_) co_return;
  client::client_body body = kv::command(kv::revoke_lease{lease_});
  const client::call_result answer = co_await ask(std::move(body)); // if this fails, the lease expires by itself
}

} // namespace quorumd::cli
