#include "daemon/client/library/line.hpp"

#include "daemon/client/large_answer.hpp"
#include "daemon/client/receipt_call.hpp"
#include "daemon/kv/split_answer.hpp"
#include "daemon/kv/validate_command.hpp"

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::library {
namespace {

using namespace std::chrono_literals;
using wire::request_errc;

v1::errc meaning_of(kv::errc code) {
  using enum kv::errc;
  switch (code) {
  case compacted:
    return v1::errc::compacted;
  case lease_not_found:
    return v1::errc::lease_ended;
  case answer_not_kept:
    return v1::errc::answer_lost;
  case user_needed:
  case token_unknown:
  case permission_denied:
    return v1::errc::denied;
  case too_many_operations:
  case request_too_large:
  case reply_too_large:
  case too_many_visits:
    return v1::errc::too_large;
  case too_many_sessions:
  case too_many_leases:
    return v1::errc::no_space;
  case session_unknown:
    return v1::errc::unavailable;
  default:
    return v1::errc::invalid;
  }
}

v1::errc meaning_of(const client::call_error& e) {
  if (e.refuses_log_in()) return v1::errc::denied;
  switch (e.code()) {
  case request_errc::store:
    return meaning_of(e.store().code());
  case request_errc::no_space:
    return v1::errc::no_space;
  case request_errc::denied:
    return v1::errc::denied;
  case request_errc::too_large:
    return v1::errc::too_large;
  case request_errc::invalid:
  case request_errc::refused:
    return v1::errc::invalid;
  default:
    return v1::errc::unavailable;
  }
}

/// A server would close the connection, which other calls share.
kv::result<void> check_range(const kv::range_request& r) {
  if (r.key.size() + r.range_end.size() > kv::widest_limits.bytes) return kv::error(kv::errc::request_too_large);
  return kv::validate(r);
}

/// The encoder takes only valid requests.
void check(const client::client_body& body) {
  kv::result<void> valid;
  if (const auto* c = std::get_if<kv::command>(&body)) valid = kv::validate(*c, kv::widest_limits);
  if (const auto* r = std::get_if<client::range_read>(&body)) valid = check_range(r->request);
  if (const auto* w = std::get_if<client::watch_request>(&body))
    valid = check_range({.key = w->key, .range_end = w->range_end});
  if (!valid) throw v1::error(meaning_of(valid.error().code()), valid.error().message());
}

} // namespace

v1::error error_of(const client::call_error& e) {
  return {meaning_of(e), e.message()};
}

line::line(coro::loop& l, coro::network& n, coro::entropy& e, const client::client_options& o,
           std::chrono::milliseconds timeout, known_history& history)
    : loop_(l)
    , entropy_(e)
    , timeout_(timeout)
    , hold_max_(std::clamp(timeout / static_cast<int>(o.endpoints.size() + 1), 1ms, 1000ms))
    , history_(history)
    , client_(l, n, e, o) {}

watch_positions& line::positions() {
  history_.positions.follow(restores(), static_cast<std::int64_t>(history_.detector.highest_replaced().value()));
  return history_.positions;
}

coro::task<client::client_answer> line::ask(client::client_body body, coro::time_point until) {
  check(body);
  client::call_result answer = co_await history_.detector.call(&client_, std::move(body), until);
  if (!answer) throw error_of(answer.error());
  co_return std::move(*answer);
}

void line::wake_first() {
  if (!waiting_.empty()) waiting_.front().set();
}

/// The wait needs no timer: it is for calls that began earlier, and these end at their deadlines.
coro::task<std::shared_ptr<client::client_session>> line::find_session(coro::time_point until) {
  const auto own = waiting_.emplace(waiting_.end(), loop_);
  const absl::Cleanup leave = [this, own] {
    waiting_.erase(own);
    wake_first();
  };
  while (own != waiting_.begin() || (session_ && !session_->has_room())) {
    co_await own->wait();
    if (loop_.now() >= until)
      throw v1::error(v1::errc::unavailable, "the write waited for earlier ones, and was not sent");
  }
  if (session_) co_return session_;
  const auto fresh = std::make_shared<client::client_session>(client_, entropy_);
  const auto opened = co_await fresh->open(until, 1h);
  if (!opened)
    throw v1::error(meaning_of(opened.error()), std::format("the write was not sent: {}", opened.error().message()));
  session_ = fresh;
  co_return session_;
}

coro::task<client::client_answer> line::write(kv::command c) {
  const client::client_body body = std::move(c);
  check(body);
  const auto& whole = std::get<kv::command>(body);
  client::call_result answer = co_await send(&body);
  if (answer) co_return std::move(*answer);
  const bool is_large = co_await client::prepare_large_answer(&client_, &whole, &answer, deadline());
  if (!is_large) throw error_of(answer.error());
  const client::client_body changes = kv::without_reads(whole);
  answer = co_await send(&changes);
  if (answer) answer = co_await client::read_large_answer(&loop_, &client_, &whole, std::move(*answer), timeout_);
  if (!answer) throw error_of(answer.error());
  co_return std::move(*answer);
}

coro::task<client::client_answer> line::write_with_receipt(kv::command c, std::string nonce, std::string* receipt) {
  client::call_result answer =
      co_await client::call_with_receipt(&client_, &entropy_, &c, std::move(nonce), deadline(), receipt);
  if (answer) co_return std::move(*answer);
  const client::call_error& e = answer.error();
  throw e.code() == request_errc::unknown ? v1::error(v1::errc::outcome_unknown, e.message()) : error_of(e);
}

coro::task<client::call_result> line::send(const client::client_body* command) {
  if (const auto* t = std::get_if<kv::txn>(&std::get<kv::command>(*command)); t != nullptr && kv::only_reads(*t)) {
    client::call_result answer = co_await history_.detector.call(&client_, *command, deadline()); // needs no session
    co_return answer;
  }
  for (const coro::time_point until = deadline();;) {
    const auto session = co_await find_session(until);
    if (!session->has_room()) continue;                       // another call came first
    const absl::Cleanup room_came = [this] { wake_first(); }; // after the turn has ended
    const client::client_session::turn turn = session->begin();
    client::call_result answer = co_await history_.detector.call(&client_, *command, until, turn.call());
    if (answer) co_return answer;
    const client::call_error& e = answer.error();
    if (e.code() == request_errc::unknown) throw v1::error(v1::errc::outcome_unknown, e.message());
    if (e.code() != request_errc::store || e.store().code() != kv::errc::session_unknown) co_return answer;
    if (session_ == session) session_.reset(); // it was idle for too long, and the command had no effect
  }
}

coro::task<void> line::stop() {
  const coro::time_point until = loop_.now() + 500ms;
  if (session_) co_await session_->close(until);
  co_await client_.stop();
}

} // namespace quorumd::library
