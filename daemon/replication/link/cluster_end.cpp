#include "daemon/replication/link/cluster_end.hpp"

#include "daemon/kv/key_ranges.hpp"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <format>

namespace quorumd::link {
namespace {

using namespace std::chrono_literals;
using wire::request_errc;

/// A dial with TLS takes four round trips, and a lost segment a second or more. It continues after a call has ended.
constexpr std::chrono::seconds dial_limit{15};
constexpr std::chrono::seconds answer_limit_least{2};
/// Until the speed of the line is known.
constexpr std::size_t first_call_bytes = std::size_t{64} * 1024;

std::string advice_for(const client::call_error& e) {
  if (e.code() != request_errc::store) return {};
  if (e.store().code() == kv::errc::user_needed) return ". The site needs link.cert, and the centre tls.client_certs";
  if (e.store().code() != kv::errc::permission_denied) return {};
  return ". 'quorumd link allow' gives the rights there, to the user in link.cert";
}

/// All sites have the same list. With an order of its own, each also turns to another member when one fails.
std::vector<client::client_endpoint> shuffled(std::vector<client::client_endpoint> all, coro::entropy& e) {
  for (std::size_t n = all.size(); n > 1; --n) std::swap(all[n - 1], all[e.next() % n]);
  return all;
}

} // namespace

cluster_end::cluster_end(const seams& s, const line_options& o, bool is_centre)
    : loop_(s.loop)
    , name_(is_centre ? "the centre" : "the site")
    , fault_((is_centre ? o.centre : o.own).fault)
    , small_limit_(std::max<coro::duration>(o.check_every, answer_limit_least))
    , client_(s.loop, *(is_centre ? o.centre : o.own).network, s.entropy,
              {.endpoints = shuffled((is_centre ? o.centre : o.own).endpoints, s.entropy),
               .far = true,
               .connect_timeout = dial_limit})
    , pace_(is_centre ? first_call_bytes : o.bytes_max, o.bytes_max, small_limit_) {}

coro::task<void> cluster_end::connect() {
  if (!fault_.empty()) throw trouble{fault_};
  const auto made = co_await client_.connect(loop_.now() + small_limit_);
  if (!made && made.error().is_refusal()) throw refusal("admit the link", made.error());
  if (!made) expect_answer(made.error());
}

coro::task<client::call_result> cluster_end::call(client::client_body body, coro::duration limit) {
  return client_.call(std::move(body), loop_.now() + limit, client::client::repeat::idempotent);
}

void cluster_end::expect_answer(const client::call_result& r) {
  if (!r && !r.error().is_refusal()) {
    client_.hang_up(); // the connection may be dead, or full of an answer that nobody waits for
    throw trouble{std::format("{} does not answer: {}", name_,
                              absl::StrReplaceAll(r.error().message(), {{"--cacert", "link.ca"}})),
                  false, this};
  }
}

trouble cluster_end::refusal(const std::string& doing, const client::call_error& e) const {
  return {std::format("{} refuses to {}: {}{}", name_, doing, e.message(), advice_for(e))};
}

coro::task<client::client_answer> cluster_end::ask(client::client_body body, std::string doing) {
  co_await connect();
  const coro::time_point began = loop_.now();
  // A small write waits for the same disks as a delta. With less time, the mode key would stop a link that can copy.
  const auto* const c = std::get_if<kv::command>(&body);
  const bool writes = c != nullptr && !std::holds_alternative<kv::lease_question>(*c);
  const coro::duration limit = writes ? pace_.limit() : small_limit_ + 2 * round_trip();
  client::call_result r = co_await call(std::move(body), limit);
  if (writes && !r && loop_.now() - began >= limit) pace_.timed_out();
  expect_answer(r);
  if (!r) throw refusal(doing, r.error());
  slowest_ = std::max(slowest_, loop_.now() - began);
  pace_.answered(loop_.now() - began);
  if (const auto* health = std::get_if<client::health_reply>(&r->reply.body);
      health != nullptr && !health->serving && health->boot_ms == 0)
    expect_answer(client::call_error(request_errc::no_quorum, client_.endpoint(), std::string(health->reason)));
  co_return std::move(*r);
}

coro::task<client::call_result> cluster_end::move(client::client_body body) {
  co_await connect();
  const coro::time_point began = loop_.now();
  const std::uint64_t before = bytes_moved();
  client::call_result r = co_await call(std::move(body), pace_.limit());
  if (r)
    pace_.moved(bytes_moved() - before, loop_.now() - began);
  else if (r.error().code() == request_errc::no_space)
    pace_.refused();
  else if (loop_.now() - began >= pace_.limit())
    pace_.timed_out();
  expect_answer(r);
  co_return r;
}

coro::task<client::call_result> cluster_end::wait_for(client::client_body body, coro::duration held) {
  co_await connect();
  client::call_result r = co_await call(std::move(body), held + answer_limit_least + 2 * round_trip());
  expect_answer(r);
  co_return r;
}

coro::task<bool> cluster_end::notify(client::client_body body) {
  const client::call_result r = co_await call(std::move(body), pace_.limit());
  co_return r || r.error().is_refusal();
}

coro::task<page> cluster_end::get(std::string key) {
  client::client_body body = client::range_read{.request = {.key = key, .range_end = {}}};
  client::client_answer answer = co_await ask(std::move(body), std::format("read {}", key));
  if (expect<kv::range_reply>(answer.reply.body).kvs.size() > 1) throw nonsense("several values of one key");
  co_return page{std::move(answer)};
}

coro::task<std::optional<page>> cluster_end::read(client::range_read r, std::string prefix) {
  r.request.skip_count = true;
  client::call_result answer = co_await move(r);
  if (!answer && answer.error().store().code() == kv::errc::compacted) co_return std::nullopt;
  if (!answer) throw refusal(std::format("read {}", prefix), answer.error());
  const auto& found = expect<kv::range_reply>(answer->reply.body);
  const auto is_outside = [&](const kv::key_value_view& one) {
    return one.key < r.request.key || !kv::below(one.key, r.request.range_end) || !one.key.starts_with(prefix);
  };
  if (std::ranges::any_of(found.kvs, is_outside)) throw nonsense(std::format("a key outside {}", prefix));
  const auto descends = [](const auto& a, const auto& b) { return a.key >= b.key; };
  if (std::ranges::adjacent_find(found.kvs, descends) != found.kvs.end() || (found.more && found.kvs.empty()))
    throw nonsense(std::format("a page of {} that is out of order", prefix));
  co_return page{std::move(*answer)};
}

} // namespace quorumd::link
