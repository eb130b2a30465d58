#include "daemon/node/state/applier.hpp"

#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/history.hpp"
#include "daemon/node/state/audit_events.hpp"

#include <algorithm>
#include <format>
#include <iterator>
#include <string>

namespace quorumd::node {
namespace {
constexpr std::uint64_t footprint_slack_bytes = std::uint64_t{64} * 1024;
constexpr std::size_t freed_at_once = 32; // changes
} // namespace

kv::timeline_id timeline_of(const entry& leader_start) {
  const auto name = leader_start.payload();
  return kv::timeline_id(name.size() < 8 ? 0 : load_le<std::uint64_t>(name.data()));
}

void applier::take(std::vector<entry>& committed) {
  if (committed.empty()) return;
  const log_index last = waiting_.empty() ? applied() : waiting_.back().index();
  QUORUMD_INVARIANT(committed.front().index() == last.next(), "entries are applied in order, without gaps");
  for (entry& e : committed) take(std::move(e));
  committed.clear();
}

void applier::take(entry e) {
  queued_bytes_ += e.payload().size();
  waiting_.push_back(std::move(e));
}

log_index applier::applied_of_shared() const {
  log_index next = reached_->next();
  if (!waiting_.empty()) next = waiting_.front().index();
  if (!steps_.empty()) next = std::min(next, steps_.front().first);
  return next.prev();
}

void applier::at(log_index index, std::function<bool()> step) {
  // A step for an applied entry only reads. If it waited for the watchers, applied() would go back.
  if (!drained() || (!told_ && index > applied()) || !step()) steps_.emplace_back(index, std::move(step));
}

/// Runs the steps that come before the next entry. False: one is not done.
bool applier::run_steps() {
  for (; !steps_.empty() && (waiting_.empty() || steps_.front().first < waiting_.front().index()); steps_.pop_front())
    if (!steps_.front().second()) return false;
  return true;
}

std::size_t applier::proceed(std::size_t cost_max) {
  std::size_t cost = told_ ? 0 : tell(cost_max, !waiting_.empty());
  bool has_moved = false;
  while (told_ && !drained() && cost < cost_max && !stopped_at_) {
    if (!steps_.empty() && !run_steps()) return cost_max;
    if (waiting_.empty()) break;
    const entry& e = waiting_.front();
    if (!state_.store->busy()) {
      if (must_free_history()) {
        state_.store->compact_step(freed_at_once);
        cost += freed_at_once;
        continue;
      }
      // Under load, the turns may never find the store between two commands.
      if (store().is_moving() && !std::exchange(has_moved, true) && store().move_step(cost_max / 2))
        cost += cost_max / 2;
      cost += 1 + e.payload().size() / 1024;
      if (!begin(e)) break;
    }
    if (command_) {
      const std::size_t most = std::max<std::size_t>(cost_max - std::min(cost, cost_max), 1);
      const std::size_t before = state_.store->visits();
      const bool done = state_.store->proceed(most);
      cost += state_.store->visits() - before;
      if (!done) break;
    }
    finish(e);
    if (reached_ == nullptr) mark();
    queued_bytes_ -= e.payload().size();
    waiting_.pop_front();
    cost += tell(std::max<std::size_t>(cost_max - std::min(cost, cost_max), 1), false);
  }
  return cost;
}

void applier::free_memory() {
  while (store().compact_step(SIZE_MAX)) {
  }
  if (!store().pages().is_pass_due()) return;
  store().begin_moving(store().pages().begin_pass());
  store().move_step(SIZE_MAX);
}

/// A replay or a catch-up applies entries much faster than the turns free history. So each entry pays for its memory.
bool applier::must_free_history() {
  const std::uint64_t bytes = kv::footprint_bytes(store());
  if (bytes <= footprint_max_) {
    footprint_max_ = std::min(footprint_max_, bytes + footprint_slack_bytes);
    return false;
  }
  if (store().compact_step(0)) return true;
  footprint_max_ = bytes + footprint_slack_bytes;
  return false;
}

/// Tells watchers what was applied last, and returns the cost. If entries wait, the watchers that this slice has no
/// time for catch up later.
std::size_t applier::tell(std::size_t visits_max, bool entries_wait) {
  const std::uint64_t before = watches_.visits();
  told_ = watches_.advance(visits_max, entries_wait);
  return watches_.visits() - before;
}

client::state_mark applier::mark_now() const {
  return {applied(), store().content_hash(), store().current()};
}

void applier::mark() {
  if (applied().value() % mark_interval != 0) return;
  if (marks_.size() + 1 == client::state_marks_max) marks_.erase(marks_.begin());
  marks_.push_back(mark_now());
}

std::vector<client::state_mark> applier::marks() const {
  if (witness_) return {};
  std::vector<client::state_mark> all(marks_.begin(), marks_.end());
  if (all.empty() || all.back().index != applied()) all.push_back(mark_now());
  return all;
}

bool applier::begin(const entry& e) {
  QUORUMD_INVARIANT(e.index() == applied().next(), "entries are applied in order, without gaps");
  switch (e.kind()) {
  case entry_kind::leader_start:
    if (!witness_) state_.store->begin_timeline(timeline_of(e));
    return true;
  case entry_kind::incarnations:
    if (!state_.members.record(e.payload())) return stop_at(e, "the members' incarnations are in an unknown form");
    members_changed_ = true;
    return true;
  case entry_kind::members:
    if (!state_.members.change(e)) return stop_at(e, "a change of the members is in an unknown form");
    members_changed_ = true;
    return true;
  case entry_kind::withheld:
    // The sender takes this node for a witness. Without the command this state would differ from the others'.
    return witness_ || stop_at(e, "it was withheld, as from a witness, and this node is none");
  case entry_kind::command:
    return witness_ || begin_command(e); // a leader that does not know this node's kind sends commands
  case entry_kind::block:
  case entry_kind::voted_block:
  case entry_kind::signer:
    break;
  }
  return stop_at(e, std::format("it is of the unknown kind {}", static_cast<unsigned>(e.kind())));
}

bool applier::begin_command(const entry& e) {
  if (!command_) {
    auto command = reader_.next(waiting_, store());
    // The leader had checked it, so a later version wrote it.
    if (!command) return stop_at(e, command.error().what());
    if (rules_ != nullptr) {
      ruling_ = rules_->before(e.index(), *command, somebody_waits(e));
      if (ruling_) return true;
    }
    if (std::holds_alternative<kv::lease_question>(command->what))
      return stop_at(e, "it is a question, which none writes");
    command_ = std::move(*command);
    changes_rights_ = saved_commit_ && changes_rights(command_->what);
  }
  if (awaits_saved_commit()) return false;
  // Under HotStuff's rules, any member could have forged the time.
  if (const kv::unix_seconds now = kv::time_of(e.payload()); now != 0 && rules_ == nullptr)
    store().times().begin(now == kv::undated ? 0 : now, store().current(), store().compacted());
  audited_user_.reset();
  if (is_audited(command_->what)) audited_user_ = name_of_caller(store(), command_->by);
  state_.store->begin(e.index() + index_offset_, command_->what, somebody_waits(e), command_->call, command_->by);
  return true;
}

/// A log-in is no such change: a member that forgets one refuses the token.
bool applier::changes_rights(const kv::command& c) const {
  if (const auto* time = std::get_if<kv::pass_time>(&c))
    return store().accounts().ends_tokens_at(store().sessions().now_ms() + time->ms);
  if (const auto* step = std::get_if<kv::standby_step>(&c))
    return std::holds_alternative<kv::steps::set_accounts>(step->what);
  return std::holds_alternative<kv::auth_command>(c) && !kv::is_members_own(c);
}

std::string applier::unknown_entry::message() const {
  return std::format("entry {} of the log (term {}) was written by another version of quorumd and cannot be applied by "
                     "this one: {}. This node stops here, so that its state does not differ from that of members who "
                     "know it; nothing is lost. Start the version that the other members run",
                     index.value(), term.value(), part);
}

bool applier::stop_at(const entry& e, const std::string& what) {
  stopped_at_ = {e.index(), e.term(), what};
  return false;
}

void applier::finish(const entry& e) {
  if (command_) {
    const kv::result<kv::reply> r = state_.store->finish();
    if (rules_ != nullptr) rules_->after(*command_, r);
    observer_.entry_applied(e, *state_.store);
    if (audited_user_ || !r) audit(e, r);
    if (r && e.index() > audited_ && deleted_by(*r) >= large_deletion_keys) audit_deletion(e, *r);
    answer(e, r);
    command_.reset();
    changes_rights_ = false;
    look_for_lost_rights();
    return;
  }
  state_.store->skip(e.index() + index_offset_);
  observer_.entry_applied(e, *state_.store);
  if (ruling_) return answer_by_ruling(e);
  // A later leader may have replaced this node's entry.
  if (const auto waiting = pending_.take(e.index())) {
    QUORUMD_INVARIANT(waiting->term != e.term(), "only commands have someone who waits for them");
    sinks_.failed(waiting->to, request_errc::not_applied);
  }
}

void applier::answer_by_ruling(const entry& e) {
  const command_rules::ruling outcome = *std::exchange(ruling_, std::nullopt);
  const auto* refused = std::get_if<command_rules::refusal>(&outcome);
  if (refused == nullptr) return answer(e, std::get<kv::result<kv::reply>>(outcome));
  if (const auto waiting = pending_.take(e.index())) sinks_.failed(waiting->to, refused->why, refused->detail);
}

void applier::audit(const entry& e, const kv::result<kv::reply>& r) {
  const bool refused = !r && is_refusal(r.error());
  if (e.index() <= audited_ || (!refused && !audited_user_)) return;
  const kv::command* what = &command_->what;
  audit_record record = refused ? audit_of_refusal(store(), command_->by, what) : audit_of(what);
  if (audited_user_) record.user = *audited_user_;
  if (!r && !refused) record.error = r.error().message();
  record.entry = e.index();
  observer_.audited(record);
}

void applier::audit_deletion(const entry& e, const kv::reply& r) {
  audit_record record = audit_of_deletion(command_->what, r);
  if (record.deleted_keys < large_deletion_keys) return;
  record.user = name_of_caller(store(), command_->by);
  record.entry = e.index();
  observer_.audited(record);
}

void applier::look_for_lost_rights() {
  const std::uint64_t losses = store().accounts().losses();
  if (std::exchange(losses_seen_, losses) == losses || watch_clients_ == nullptr) return;
  watch_clients_->rights_lost();
}

bool applier::somebody_waits(const entry& e) const {
  const pending_table::record* r = pending_.find(e.index());
  return r != nullptr && r->to.sink != nullptr && r->term == e.term();
}

void applier::answer(const entry& e, const kv::result<kv::reply>& r) {
  const auto waiting = pending_.take(e.index());
  if (!waiting) return;
  if (waiting->term == e.term())
    sinks_.wrote(waiting->to, r);
  else
    sinks_.failed(waiting->to, request_errc::not_applied);
}

std::unique_ptr<kv::store> applier::continue_with(std::unique_ptr<kv::store> other, std::uint64_t index_offset) {
  std::swap(state_.store, other);
  index_offset_ = index_offset;
  watches_.replace(store());
  losses_seen_ = store().accounts().losses();
  return other;
}

applier::state applier::replace(state s) {
  QUORUMD_INVARIANT(waiting_.empty() || waiting_.back().index() <= (reached_ ? *reached_ : s.store->applied()),
                    "a snapshot ends all work on the state that it replaces");
  waiting_.clear();
  queued_bytes_ = 0;
  steps_.clear();
  reader_.clear();
  marks_.clear();
  s.members.begin_with(state_.members.roster());
  std::swap(state_, s); // with it goes the command that was half applied
  watches_.replace(store());
  told_ = false;
  command_.reset();
  changes_rights_ = false;
  pending_.covered(applied());
  losses_seen_ = store().accounts().losses();
  if (watch_clients_ != nullptr) watch_clients_->rights_lost(); // users may have changed in what the snapshot covers
  return s;
}

} // namespace quorumd::node
