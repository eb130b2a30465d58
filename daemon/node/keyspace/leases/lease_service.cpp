#include "daemon/node/keyspace/leases/lease_service.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {
constexpr std::size_t adopted_a_turn = 512;
constexpr std::size_t revocations_least = 16;
} // namespace

read_request lease_service::as_read(write_request question) {
  read_request read;
  read.to = question.to;
  read.deadline = question.deadline;
  read.leader_by = question.leader_by;
  read.hold = std::as_const(question.command).chunk();
  read.transaction = std::as_const(question.command).payload();
  read.arrival = question.arrival;
  read.bulk = question.bulk;
  read.question = true;
  read.answers = question.answers;
  return read;
}

std::optional<write_request> lease_service::as_write(const read_request& question) {
  const auto command = kv::decode_command(question.transaction);
  if (!command) return std::nullopt;
  return write_request{.to = question.to,
                       .deadline = question.deadline,
                       .leader_by = question.leader_by,
                       .command = kv::encode_command(arena_, command->what, {}, command->by),
                       .arrival = question.arrival,
                       .grows = false,
                       .answers = question.answers,
                       .bulk = question.bulk,
                       .question = true,
                       .level = kv::lease_level};
}

void lease_service::receive(read_request& question) {
  const auto command = kv::decode_command(question.transaction);
  const auto* q = command ? std::get_if<kv::lease_question>(&command->what) : nullptr;
  if (q != nullptr && q->what == kv::lease_question::kind::renew &&
      context_.state.store().allows(command->by, &command->what))
    question.renews = keeper_.hold(q->id);
}

void lease_service::revocation_proposed(lease_id id, log_index index) {
  if (revocations_.size() >= revocations_max_) {
    absl::erase_if(revocations_, [applied = context_.state.applied()](const auto& r) { return r.second <= applied; });
    revocations_max_ = 2 * revocations_.size() + revocations_least;
  }
  revocations_[id] = index;
}

bool lease_service::needs_no_entries(const read_request& r) const {
  if (!r.renews || !keeper_.leads() || !context_.state.store().leases().contains(*r.renews)) return false;
  const auto revoked = revocations_.find(*r.renews);
  return revoked == revocations_.end() || revoked->second <= context_.state.applied();
}

void lease_service::answer(read_request& question) {
  const auto command = kv::decode_command(question.transaction);
  const auto* q = command ? std::get_if<kv::lease_question>(&command->what) : nullptr;
  if (q == nullptr) {
    context_.sinks.failed(question.to, request_errc::invalid);
    return;
  }
  context_.loop.worked(1);
  const auto answer = keeper_.leads() ? keeper_.answer(*q, command->by) : std::nullopt;
  if (answer) {
    context_.sinks.wrote(question.to, *answer);
    context_.stages.read_served(question);
  } else {
    waiting_.push_back(std::move(question));
    context_.wake.set();
  }
}

std::vector<read_request> lease_service::follow(bool leads) {
  if (leads && !keeper_.leads()) keeper_.lead();
  if (!leads && keeper_.leads()) keeper_.stop_leading();
  keeper_.follow_standby();
  if (!keeper_.changed() && leads) return {};
  return std::exchange(waiting_, {});
}

void lease_service::keep_time() {
  if (!keeper_.adopt(adopted_a_turn)) context_.wake.set();
  // During a stall, the next expiry stays equally near. If it is very near, turns would follow without a pause.
  if (std::exchange(stalled_, context_.clock.stalled()) != context_.clock.stalled())
    held_until_ = context_.loop.now() + context_.clock.tick();
  if (context_.loop.now() >= held_until_) end_leases();
  tell(keeper_.take_urgent());
  tell(keeper_.take_inherited());
}

void lease_service::maintain(coro::duration every) {
  tell(keeper_.take_checkpoints(every));
}

void lease_service::end_leases() {
  const std::vector<kv::expire_lease> over = keeper_.take_expired();
  if (over.empty()) return;
  const std::vector<kv::command> commands(over.begin(), over.end());
  if (context_.log.propose(commands)) return;
  for (const kv::expire_lease& e : over) keeper_.not_proposed(e);
  held_until_ = context_.loop.now() + context_.clock.tick();
}

void lease_service::tell(const kv::checkpoint_leases& c) {
  if (!c.list.empty() && !context_.log.propose(kv::command(c))) keeper_.not_proposed(c);
}

coro::time_point lease_service::on_loop(coro::time_point lease_time) const {
  return lease_time == coro::time_point::max() ? lease_time : lease_time + context_.clock.stalled();
}

coro::time_point lease_service::due() const {
  if (!keeper_.leads()) return coro::time_point::max();
  return std::max(on_loop(std::min(keeper_.due(), keeper_.inherited_due())), held_until_);
}

void lease_service::expire(coro::time_point now) {
  std::erase_if(waiting_, [&](const read_request& r) {
    if (r.deadline > now) return false;
    context_.sinks.failed(r.to, request_errc::timeout);
    return true;
  });
}

void lease_service::refuse(request_errc why, std::string_view detail) {
  for (const read_request& r : std::exchange(waiting_, {})) context_.sinks.failed(r.to, why, detail);
}

} // namespace quorumd::node
