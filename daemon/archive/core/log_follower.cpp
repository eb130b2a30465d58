#include "daemon/archive/core/log_follower.hpp"

#include "coro/utc.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

using namespace std::chrono_literals;

namespace {

std::uint64_t hash_of_keys(const age_keys& keys) {
  std::uint64_t sum = 0;
  for (const age_key& key : keys) sum += kv::hash_of_text(text_in(std::as_bytes(std::span(key))));
  return sum;
}

} // namespace

void log_follower::stop() {
  is_stopping_ = true;
  context_.next_round_at = context_.now;
}

action log_follower::await(state s, action a) {
  state_ = s;
  is_asking_ = std::holds_alternative<act::ask>(a);
  if (auto* const question = std::get_if<act::ask>(&a)) {
    question->request.failure = reported_failure_ = failure_to_report();
    question->request.has_begun_to_work = !has_reported_ && context_.archived_ms != 0;
    question->request.reader = refusal_ ? 0 : reader_;
    question->request.archived_ms = context_.archived_ms;
  }
  return a;
}

/// The member makes it a condition. The cluster has conditions for its own failures, and an archiver that an operator
/// stops leaves none behind. A failed removal loses nothing.
std::string log_follower::failure_to_report() const {
  if (is_stopping_) return {};
  return store_failure_.empty() ? context_.reports.failure_of(duty::snapshots) : store_failure_;
}

action log_follower::step(result<answer> outcome) {
  if (refusal_) return act::finish{*refusal_};
  const result<> usable = outcome ? take_time(*outcome) : outcome.error();
  if (usable) return take(std::move(*outcome));
  cluster_failed_ = cluster_failed_ || is_asking_;
  return state_ == state::gathering ? end_gathering(usable) : end_round(usable);
}

result<> log_follower::take_time(const answer& a) {
  const auto* const r = std::get_if<member_reply>(&a);
  if (r == nullptr) return {};
  if (r->log.groups != 0 && r->log.directories.empty()) return unavailable("the cluster has yet to record its members");
  context_.time.take(r->log);
  has_reported_ = context_.archived_ms != 0;
  return {};
}

action log_follower::take(answer a) {
  switch (state_) {
  case state::waiting:
    return begin_round();
  case state::marking_end:
    own().end_stored();
    return attach_if_needed();
  case state::searching:
    return search(std::move(a));
  case state::gathering:
    return take_entries(std::get<member_reply>(std::move(a)));
  case state::reading_head:
    return check_head(std::get<std::optional<head>>(std::move(a)));
  case state::checking_loss:
    if (std::optional<action> more = check_.value().step(std::move(a))) return await(state_, std::move(*more));
    own().checked(true, check_.value().is_lost());
    return announce_piece();
  case state::announcing_piece:
    return await(state::storing_piece, act::write_piece{own().history(), pass_.piece, own().tail().sections()});
  case state::storing_piece:
    own().piece_stored(pass_.piece);
    return seal();
  case state::sealing: {
    own().seal_stored();
    const object_name& snapshot = own().base().sealed().value();
    context_.archived_ms = snapshot.at_ms;
    context_.reports.say(std::format("stored the snapshot {}/{}", own().history(), snapshot.name()));
    return offer_head();
  }
  case state::comparing_head: {
    const auto& other = std::get<std::optional<head>>(a);
    return other && own().yields_to(*other, pass_.offered) ? end_pass() : store_head();
  }
  case state::storing_head:
    break;
  }
  own().head_stored(pass_.offered);
  context_.archived_ms = pass_.offered.at_ms;
  return end_pass();
}

action log_follower::begin_round() {
  is_last_round_ = is_stopping_;
  cluster_failed_ = false;
  context_.next_round_at = context_.now + context_.options.interval;
  const std::optional<object_name> end = context_.current ? own().unstored_end() : std::nullopt;
  return end ? await(state::marking_end, act::write_object{own().history(), end->name()}) : attach_if_needed();
}

/// The log before a gap is stored first, because the cluster may no longer have it.
action log_follower::attach_if_needed() {
  if (context_.current && (!own().gap() || own().tail().has_piece())) return begin_pass();
  search_.emplace(context_.current != nullptr, context_.now, context_.ids);
  return await(state::searching, history_search::begin());
}

action log_follower::search(answer a) {
  auto more = search_.value().step(std::move(a), context_.now);
  if (!more) return end_round(more.error());
  return *more ? await(state_, std::move(**more)) : attach(search_.value());
}

action log_follower::attach(const history_search& done) {
  if (context_.guard.has_admitted())
    context_.guard.follow_cluster(done.cluster_name());
  else if (auto admitted = context_.guard.admit(done.before(), done.cluster_name()); !admitted)
    return report_refusal(admitted.error());
  const attachment& at = done.found();
  reporter& reports = context_.reports;
  if (context_.current)
    reports.say(std::format("the archive has a gap after {}: {}", coro::utc_text(own().tail().stored().at_ms),
                            own().gap_text()));
  reports.say(std::format("history {}{}", at.history,
                          at.continues ? std::format(" continues after {}", coro::utc_text(at.end.at_ms))
                                       : " begins a chain with a snapshot"));
  if (!at.has_log) reports.say("a HotStuff cluster is archived by snapshots alone");
  context_.current = std::make_shared<branch>(at, hash_of_keys(context_.options.recipients));
  return begin_pass();
}

/// Without this last request, the cluster would never hear of an archiver that is refused at every start.
action log_follower::report_refusal(failure why) {
  store_failure_ = std::format("the archiver has ended: {}", why.text);
  refusal_ = std::move(why);
  return await(state_, act::ask{});
}

action log_follower::begin_pass() {
  pass_ = {.seals = own().base().awaits_seal() && !own().tail().is_full()};
  own().begin_round();
  return gather();
}

action log_follower::gather() {
  const std::optional<client::log_request> request = own().next_request();
  if (!request) return end_gathering({});
  pass_.group = request->group;
  return await(state::gathering, act::ask{*request});
}

action log_follower::take_entries(member_reply r) {
  const bool is_dated = context_.time.is_known() && !own().tail().has_undated();
  context_.tell(duty::dating, is_dated ? result<>() : unavailable(clocks_disagree));
  const result<> taken = own().take(pass_.group, std::move(r), context_.time, context_.now, context_.ids);
  return taken ? gather() : end_gathering(taken);
}

action log_follower::end_gathering(result<> gathered) {
  pass_.gathered = std::move(gathered);
  return own().needs_check() ? await(state::reading_head, act::read_head{own().history()}) : announce_piece();
}

action log_follower::check_head(std::optional<head> end) {
  const bool is_lost = own().gap() == gap_cause::entries_lost || (end && end->is_given_up());
  if (end && !is_lost) return await(state::checking_loss, check_.emplace(own().history(), *end, &own()).begin());
  own().checked(end.has_value(), is_lost);
  return announce_piece();
}

action log_follower::announce_piece() {
  const log_tail& tail = own().tail();
  pass_.has_more = tail.is_full();
  if (!tail.has_piece()) return seal();
  pass_.piece = tail.piece(point_id(context_.ids.next()));
  object_name intent = pass_.piece;
  intent.is = object_name::kind::intent;
  pass_.piece.is_encrypted = !context_.options.recipients.empty();
  return await(state::announcing_piece,
               act::write_object{own().history(), intent.name(), tail.head_after(pass_.piece).encode()});
}

action log_follower::seal() {
  if (!pass_.seals || !pass_.gathered || own().gap() || !context_.time.is_known()) return offer_head();
  return await(state::sealing, act::write_object{own().history(), own().base().seal(context_.time.latest_ms()).name()});
}

action log_follower::offer_head() {
  std::optional<branch::head_offer> next = own().next_head(!pass_.gathered || pass_.has_more, is_stopping_);
  if (next && !next->is_due) context_.archived_ms = next->value.at_ms;
  if (!next || !next->is_due) return end_pass();
  pass_.offered = std::move(next->value);
  return next->is_behind ? await(state::comparing_head, act::read_head{own().history()}) : store_head();
}

action log_follower::store_head() {
  return await(state::storing_head, act::write_object{own().history(), head_name, pass_.offered.encode()});
}

action log_follower::end_pass() {
  if (!pass_.gathered) return end_round(pass_.gathered);
  if (pass_.has_more) return begin_pass();
  if (own().gap() || (!has_reported_ && context_.archived_ms != 0)) context_.next_round_at = context_.now + 100ms;
  return end_round({});
}

action log_follower::end_round(result<> outcome) {
  constexpr int refusals_max = 3; // each may come from another member
  search_.reset();
  check_.reset();
  const bool is_refused = !outcome && context_.time.latest_ms() == 0 && outcome.error().is == failure::kind::usage;
  if (is_last_round_ || (is_refused && ++refusals_ == refusals_max)) return act::finish{std::move(outcome)};
  if (is_refused) return begin_round();
  context_.tell(duty::copying, outcome);
  if (!cluster_failed_) store_failure_ = context_.reports.failure_of(duty::copying);
  if (outcome && !reported_failure_.empty() && failure_to_report().empty())
    context_.next_round_at = std::min(context_.next_round_at, context_.now + 100ms);
  if (!outcome && !is_stopping_)
    context_.next_round_at = context_.now + std::min<coro::duration>(1s, context_.options.interval);
  return await(state::waiting, act::await_round{});
}

} // namespace quorumd::archive
