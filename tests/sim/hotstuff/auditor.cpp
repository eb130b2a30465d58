#include "tests/sim/hotstuff/auditor.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/receipt/statement.hpp"
#include "daemon/receipt/verify.hpp"

#include <span>
#include <variant>

namespace quorumd::sim {

using namespace std::chrono_literals;

void auditor::start(coro::time_point until) {
  host_.spawn([&] { return work(until, false); });
}

void auditor::finish() {
  const coro::duration limit = 20s + host_.nodes().the_plan().view_changes_most();
  host_.spawn([&] { return work(host_.clock().now() + limit, true); });
  if (host_.finish("the auditor") && !has_last_)
    host_.complain("the auditor", "no receipt after everything was healed");
}

coro::task<void> auditor::work(coro::time_point until, bool until_first) {
  for (has_last_ = false; host_.clock().now() < until && !(until_first && has_last_);) {
    // Virtual time. It spreads the requests over the run's faults.
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), coro::duration(400ms)));
    const std::string nonce = std::to_string(++requests_);
    // A put whose outcome is unknown may take effect later, and must not set the counter back.
    const std::string value = std::to_string(1'000'000 + requests_);
    const kv::txn raise{.compares = {{.key = "audit",
                                      .target = kv::compare_target::value,
                                      .relation = kv::compare_relation::greater,
                                      .value = value}},
                        .success = {},
                        .failure = {{kv::put{.key = "audit", .value = value}}}};
    const bool reads = until_first || random_.coin(); // the store may be full
    const kv::command asked = reads ? receipt::command_for({.key = "audit"}) : raise;
    client::client& c = host_.open("", admin_endpoint_of(plan_.member_for(random_.next())));
    client::client_body body = client::receipt_request{receipt::encoded_command(asked), nonce, reads};
    const client::call_result answer = co_await c.call(std::move(body), host_.clock().now() + 10s);
    co_await host_.close(&c);
    if (!answer) continue;
    const std::uint64_t read = check(asked, nonce, std::get<client::receipt_reply>(answer->reply.body));
    if (reads && read < proved_) host_.complain("the auditor", "a receipt proves a stale value");
    proved_ = reads ? read : 1'000'000 + requests_;
    has_last_ = true;
  }
}

std::uint64_t auditor::check(const kv::command& asked, const std::string& nonce, const client::receipt_reply& given) {
  const hotstuff::crypto& tools = *plan_.members.front().keys;
  const auto proof = receipt::verify(tools, given.receipt, ledger::chain_of(tools, plan_.first));
  if (!proof) {
    host_.complain("the auditor", "a receipt is invalid: " + proof.error().text);
    return 0;
  }
  const kv::reply reply = kv::decode_result(std::as_bytes(std::span(given.outcome))).value().value();
  if (proof->statement != receipt::statement_of({proof->epoch, proof->origin, nonce}, asked, reply))
    host_.complain("the auditor", "a receipt is about something else: " + proof->statement);
  if (std::exchange(last_revision_, proof->revision) > proof->revision)
    host_.complain("the auditor", "a receipt has an earlier revision than the last one");
  ++host_.nodes().counts()[counter::receipts];
  const auto& ran = std::get<kv::txn_reply>(reply.body).responses;
  const auto* const found = ran.empty() ? nullptr : std::get_if<kv::range_reply>(&ran.front().what);
  return found != nullptr && !found->kvs.empty() ? std::stoull(std::string(found->kvs.front().value)) : 0;
}

} // namespace quorumd::sim
