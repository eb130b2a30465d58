#include "daemon/replication/standby/standby_client.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::standby {
namespace {

constexpr int timeout_factor_max = 256;

bool adds_data(const kv::standby_step& s) {
  return !s.records().empty() || std::holds_alternative<kv::steps::set_leases>(s.what) ||
         std::holds_alternative<kv::steps::set_accounts>(s.what);
}

/// Throws if the standby has refused the step for its size.
void check_size(const kv::standby_step& s, const client::call_error& e) {
  if (e.code() == wire::request_errc::no_space)
    throw full("the standby is full. See its quota, memory and disk in 'quorumd status'");
  if (e.code() != wire::request_errc::too_large && e.store().code() != kv::errc::request_too_large) return;
  const auto size_of = [](const kv::source_record& r) { return r.key.size() + r.value.size(); };
  const std::string what =
      s.records().empty()
          ? "all users and roles together are"
          : std::format("the key {} with its value is",
                        phrases::escaped_text(std::ranges::max(s.records(), {}, size_of).key.substr(0, 100)));
  throw obstacle(std::format("{} larger than the standby's limits.request_bytes_max", what));
}

} // namespace

standby_client::standby_client(const native_side& s)
    : side_(s) {
  side_.thread.finish(side_.loop, open());
}

standby_client::~standby_client() {
  side_.thread.finish(side_.loop, close());
}

coro::task<void> standby_client::open() {
  client::client_options options = side_.options;
  std::ranges::rotate(options.endpoints, options.endpoints.begin() + std::ptrdiff_t(first_endpoint_));
  options.patient = true;
  options.lasting = true;
  client_ = std::make_unique<client::client>(side_.loop, side_.network, side_.thread.entropy(), std::move(options));
  co_return;
}

coro::task<void> standby_client::close() {
  co_await client_->stop();
  client_.reset();
}

std::string standby_client::name() const {
  std::string all;
  for (const client::client_endpoint& e : side_.options.endpoints) all += (all.empty() ? "" : ",") + e.name();
  return side_.options.keyspace.empty() ? all : std::format("the keyspace {} at {}", side_.options.keyspace, all);
}

coro::task<client::call_result> standby_client::ask(const client::client_body* body, coro::duration timeout,
                                                    client::client::repeat how) {
  auto asking = client_->call(*body, now() + timeout, how);
  client::call_result answer = co_await std::move(asking);
  answered_by_ = client_->server().cluster;
  co_return answer;
}

/// A slow line may need longer for a step than the timeout, so a call without an answer gets twice the time. While data
/// is on its way, the server seems silent. The client must not leave it for that once the first attempt has tried all.
client::call_result standby_client::call(const client::client_body& body, bool needs_space) {
  std::size_t strangers = 0;
  coro::duration timeout = side_.timeout;
  for (bool has_failed = false;;) {
    using enum client::client::repeat;
    const auto how = needs_space && timeout != side_.timeout ? certain : idempotent;
    client::call_result answer = side_.thread.result_of(side_.loop, ask(&body, timeout, how));
    if (answer.has_value() && expected_ && answered_by_ != expected_) {
      if (++strangers == side_.options.endpoints.size())
        throw failure(std::format("{} leads to another cluster than the one that the standby follows", name()));
      first_endpoint_ = (first_endpoint_ + 1) % side_.options.endpoints.size();
      side_.thread.finish(side_.loop, close());
      side_.thread.finish(side_.loop, open());
      continue;
    }
    const bool may_pass =
        answer.has_error() && !answer.error().refuses_log_in() &&
        (answer.error().is_transient() || (answer.error().code() == wire::request_errc::no_space && !needs_space));
    if (!may_pass || !has_answered_) {
      if (has_failed && answer.has_value()) tell(std::format("{} answers", name()));
      has_answered_ = has_answered_ || answer.has_value();
      return answer;
    }
    if (!std::exchange(has_failed, true)) tell(std::format("{}. Trying again", answer.error().message()));
    if (answer.error().code() == wire::request_errc::unknown || answer.error().code() == wire::request_errc::timeout)
      timeout = std::min(2 * timeout, timeout_factor_max * side_.timeout);
    sleep(std::chrono::milliseconds(200));
  }
}

std::string standby_client::explain(const client::call_error& e) {
  constexpr std::array of_rights{kv::errc::user_needed, kv::errc::user_unknown, kv::errc::permission_denied};
  if (!e.refuses_log_in() && std::ranges::count(of_rights, e.store().code()) == 0) return e.message();
  return std::format("{}. This needs the admin socket, or a user with the role root. A standby has its source's users",
                     e.message());
}

bool standby_client::owns_fence(std::uint64_t id) const {
  return std::ranges::count(notes_.fences(), id) != 0;
}

bool standby_client::may_have_fenced() const {
  return !notes_.fences().empty() && (head().request != kv::standby_request::none || notes_.may_be_fenced());
}

stopped standby_client::with_fence_warning(const stopped& why) const {
  if (!may_have_fenced()) return why;
  return {why.trouble,
          std::format("{}. The source may be fenced, which 'quorumd standby promote --abort' ends", why.what())};
}

bool standby_client::has_foreign_promotion() const {
  return head().request == kv::standby_request::none &&
         (notes_.stage() == checkpoint::FENCING || notes_.stage() == checkpoint::CAUGHT_UP);
}

kv::step_outcome standby_client::exchange(const kv::command& c) {
  const auto* const step = std::get_if<kv::standby_step>(&c);
  const client::call_result answer = call(c, step != nullptr && adds_data(*step));
  if (answer.has_error() && step != nullptr) check_size(*step, answer.error());
  const auto& reply = body_in<kv::reply>(answer);
  const auto* const state = std::get_if<kv::standby_answer>(&reply.body);
  if (state == nullptr) throw failure(std::format("{} sent an answer of the wrong kind", name()));
  state_ = *state;
  current_ = reply.revision;
  return state_.outcome;
}

void standby_client::adopt_report() {
  report_ = head().report;
  if (!notes_.ParseFromString(report_.checkpoint))
    throw failure(std::format("{} has a checkpoint that no replicator wrote", name()));
}

void standby_client::load() {
  exchange(kv::standby_question());
  adopt_report();
}

bool standby_client::has_opened_since() {
  const client::client_body question = kv::command(kv::standby_question());
  const client::call_result answer =
      side_.thread.result_of(side_.loop, ask(&question, side_.timeout, client::client::repeat::idempotent));
  if (answer.has_error() && answer.error().refuses_log_in()) throw failure(explain(answer.error()));
  const auto* const state = client::reply_of<kv::standby_answer>(answer);
  return state != nullptr && state->head->phase == kv::standby_phase::none && state->head->sequence > head().sequence;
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
  if (!was_repeated && outcome != kv::step_outcome::applied) return outcome;
  ++own_steps_;
  stepped_ = now();
  return kv::step_outcome::applied;
}

void standby_client::show_life() {
  if (own_steps_ != 0 && now() - stepped_ < std::chrono::seconds(1)) return;
  report_.reported_ms = unix_ms();
  send(kv::steps::note{});
}

void standby_client::send(step_body what) {
  const bool adds_leases = std::holds_alternative<kv::steps::set_leases>(what);
  const kv::step_outcome outcome = attempt(std::move(what));
  if (outcome == kv::step_outcome::misplaced && adds_leases)
    throw obstacle("the source has more leases than a keyspace can hold");
  if (outcome == kv::step_outcome::differs)
    throw stopped(kv::standby_trouble::differs,
                  "a key of the source does not continue the history that the standby has");
  if (outcome != kv::step_outcome::applied) throw start_over{};
}

std::uint64_t standby_client::quota_bytes() {
  const client::call_result answer = call(client::status_request());
  const auto* const status = client::body_of<client::status_reply>(answer);
  if (status == nullptr || status->rows.empty() || !status->rows.front().settings) return 0;
  return status->rows.front().settings->quota_bytes;
}

kv::timeline_id standby_client::timeline() {
  const client::call_result answer = call(client::range_read{
      .request = {.key = kv::no_end, .revision = current_, .count_only = true, .trace = kv::history_point()}});
  const auto& found = body_in<kv::range_reply>(answer);
  return found.ancestry ? found.ancestry->present : kv::timeline_id();
}

bool standby_client::request(kv::steps::request r) {
  const std::uint64_t sequence = head().sequence;
  // A replicator that was paused must not change a later request of the same kind.
  const std::optional<std::uint64_t> after = r.from.transform([sequence](auto) { return sequence; });
  const bool is_applied = exchange(kv::standby_step{.what = r, .after = after}) == kv::step_outcome::applied;
  if (head().sequence != sequence) adopt_report();
  return is_applied;
}

} // namespace quorumd::standby
