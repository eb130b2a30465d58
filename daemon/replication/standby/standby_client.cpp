#include "daemon/replication/standby/standby_client.hpp"

#include "daemon/kv/key_ranges.hpp"
#include "daemon/replication/mirror/blocking.hpp"

#include <chrono>
#include <thread>
#include <utility>

namespace quorumd::standby {

standby_client::standby_client(const native_side& s)
    : side_(s) {
  mirror::finish_on(side_.loop, open());
}

standby_client::~standby_client() {
  mirror::finish_on(side_.loop, close());
}

coro::task<void> standby_client::open() {
  client::client_options options = side_.options;
  options.patient = true;
  options.lasting = true;
  client_ = std::make_unique<client::client>(side_.loop, side_.network, entropy_, std::move(options));
  co_return;
}

coro::task<void> standby_client::close() {
  co_await client_->stop();
  client_.reset();
}

std::string standby_client::name() const {
  std::string all;
  for (const client::client_endpoint& e : side_.options.endpoints) all += (all.empty() ? "" : ",") + e.name();
  return side_.options.keyspace.empty() ? all : "the keyspace " + side_.options.keyspace + " at " + all;
}

client::call_result standby_client::call(const client::client_body& body) {
  for (bool has_failed = false;;) {
    client::call_result answer =
        mirror::finish_on(side_.loop, client_->call(body, now() + side_.timeout, client::client::repeat::idempotent));
    // A full standby follows again as soon as it has space.
    const bool may_pass = answer.has_error() && !answer.error().refuses_log_in() &&
                          (answer.error().is_transient() || answer.error().code() == wire::request_errc::no_space);
    if (!may_pass || !has_answered_) {
      if (has_failed && answer.has_value()) tell(name() + " answers");
      has_answered_ = has_answered_ || answer.has_value();
      return answer;
    }
    if (!std::exchange(has_failed, true)) tell(answer.error().message() + ". Trying again");
    std::this_thread::sleep_for(std::chrono::milliseconds(200)); // not a loop's thread
  }
}

kv::step_outcome standby_client::exchange(const kv::command& c) {
  const client::call_result answer = call(c);
  if (answer.has_error() && answer.error().code() == wire::request_errc::invalid)
    throw failure(answer.error().message() + ". Standbys need quorumd 0.8.0 or later");
  const auto& reply = body_in<kv::reply>(answer);
  const auto* const state = std::get_if<kv::standby_answer>(&reply.body);
  if (state == nullptr) throw failure(name() + " sent an answer of the wrong kind");
  state_ = *state;
  current_ = reply.revision;
  return state_.outcome;
}

void standby_client::adopt_report() {
  report_ = head().report;
  if (!notes_.ParseFromString(report_.checkpoint)) throw failure(name() + " has a checkpoint that no replicator wrote");
}

void standby_client::load() {
  exchange(kv::standby_question());
  adopt_report();
}

kv::step_outcome standby_client::attempt(step_body what) {
  const std::uint64_t after = head().sequence;
  notes_.set_writer(writer_);
  report_.checkpoint = notes_.SerializeAsString();
  for (std::string* text : {&report_.source, &report_.trouble_text})
    text->resize(std::min(text->size(), kv::report_text_bytes_max));
  const kv::step_outcome outcome = exchange(kv::standby_step{
      .what = std::move(what), .after = after, .report = std::make_shared<kv::standby_report>(report_)});
  adopt_report();
  const bool was_repeated = outcome == kv::step_outcome::outdated && head().sequence == after + 1 && is_own();
  return was_repeated ? kv::step_outcome::applied : outcome;
}

void standby_client::send(step_body what) {
  const kv::step_outcome outcome = attempt(std::move(what));
  if (outcome == kv::step_outcome::differs)
    throw stopped(kv::standby_trouble::differs,
                  "a key of the source does not continue the history that the standby has");
  if (outcome != kv::step_outcome::applied) throw start_over{};
}

kv::timeline_id standby_client::timeline() {
  const client::call_result answer = call(client::range_read{
      .request = {.key = kv::no_end, .revision = current_, .count_only = true, .trace = kv::history_point()}});
  const auto& found = body_in<kv::range_reply>(answer);
  return found.ancestry ? found.ancestry->present : kv::timeline_id();
}

bool standby_client::request(kv::steps::request r) {
  const std::uint64_t sequence = head().sequence;
  const bool is_applied = exchange(kv::standby_step{.what = r}) == kv::step_outcome::applied;
  if (head().sequence != sequence) adopt_report();
  return is_applied;
}

} // namespace quorumd::standby
