#include "daemon/archive/core/branch.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

namespace {

constexpr std::uint64_t idle_head_ms = 60'000; ///< an idle archive renews its head so often

/// HotStuff's index also grows by commands that change nothing.
bool is_same_state(const client::log_position& a, const client::log_position& b) {
  return a.term == b.term && a.fingerprint == b.fingerprint;
}

} // namespace

branch::branch(const attachment& at, std::uint64_t own_recipients)
    : history_(at.history)
    , has_log_(at.has_log)
    , tail_(at.end)
    , base_(at.end.recipients, own_recipients)
    , written_(at.continues ? at.end : head()) {}

std::string branch::gap_text() const {
  QUORUMD_INVARIANT(gap_.has_value(), "only a gap has a reason");
  switch (*gap_) {
  case gap_cause::entries_lost:
    return "the cluster has lost entries that the archive has";
  case gap_cause::head_lost:
    return "its head was lost while the archiver had no connection";
  case gap_cause::other_cluster:
    return "the cluster was restored or replaced";
  case gap_cause::log_dropped:
    return std::format("the archive fell behind, and {} has dropped that part of its log", member_);
  case gap_cause::undated_writes:
    return "writes were made while the members' clocks disagreed";
  case gap_cause::clock_set_back:
    return "the cluster's clock was set back";
  case gap_cause::future_write:
    return "a wrong clock has dated a write in the future";
  }
  return {};
}

void branch::begin_round() {
  round_ended_ = false;
  tail_.begin_round();
}

std::optional<client::log_request> branch::next_request() const {
  return gap_ || round_ended_ ? std::nullopt : tail_.next_request();
}

std::optional<gap_cause> branch::gap_in(const client::log_reply& r, std::span<const entry> entries,
                                        const cluster_time& time, coro::time_point now) const {
  if (!tail_.stored().is_of(r)) return gap_cause::other_cluster;
  if (r.is == client::log_reply::verdict::diverged) return gap_cause::entries_lost;
  if (r.is == client::log_reply::verdict::dropped) return gap_cause::log_dropped;
  // A new chain would break before it has a snapshot, unless the time has settled.
  if (time.is_settled(now) && tail_.has_undated()) return gap_cause::undated_writes;
  const std::uint64_t limit_ms = time.latest_ms() + setback_ms_max;
  if (limit_ms < std::max(tail_.stored().at_ms, others_ms_)) return gap_cause::clock_set_back;
  const auto is_ahead = [limit_ms](const entry& e) {
    return stamp_of(e) != kv::undated && std::uint64_t{1000} * stamp_of(e) > limit_ms;
  };
  return std::ranges::any_of(entries, is_ahead) ? std::optional(gap_cause::future_write) : std::nullopt;
}

result<> branch::take(group_id group, member_reply r, cluster_time& time, coro::time_point now, coro::entropy& ids) {
  QUORUMD_INVARIANT(!gap_, "a branch takes nothing after its gap");
  member_ = std::move(r.member);
  if (std::exchange(connections_, r.connections) != r.connections && has_log_ && !trusted_) trusted_ = tail_;
  const auto entries = parse_entries(r.log.entries, group);
  if (!entries) return entries.error();
  if (std::ranges::count(*entries, kv::undated, stamp_of) != 0) time.met_undated(now);
  gap_ = gap_in(r.log, *entries, time, now);
  if (gap_) {
    end_here();
    return {};
  }
  if (has_log_) return tail_.take(group, r.log, *entries);

  const head& last = tail_.stored();
  if (is_same_state(r.log.end, last.positions.front())) {
    r.log.end = last.positions.front();
    return tail_.take(group, r.log, *entries);
  }
  // Without a log, each change leads to a point without a chain.
  if (written_.point == last.point) end_here();
  tail_ = log_tail({.cluster = r.log.cluster,
                    .point = point_id(ids.next()),
                    .positions = {r.log.end},
                    .at_ms = std::max(last.at_ms, r.log.unix_ms)});
  round_ended_ = true;
  return {};
}

void branch::end_here() {
  end_ = {.at_ms = tail_.stored().at_ms, .from = tail_.stored().point, .is = object_name::kind::end};
}

bool branch::has_read(const head& other) const {
  return other.point == written_.point || tail_.has_read(other);
}

void branch::checked(bool has_head, bool is_lost) {
  QUORUMD_INVARIANT(trusted_.has_value(), "only a new connection needs a check");
  if (is_lost || (!has_head && written_.point)) {
    gap_ = is_lost ? gap_cause::entries_lost : gap_cause::head_lost;
    tail_ = std::move(*trusted_);
    end_here();
  }
  trusted_.reset();
}

void branch::piece_stored(const object_name& piece) {
  QUORUMD_INVARIANT(!trusted_, "no piece has entries from a connection that was not checked");
  base_.logged(tail_.sections().size());
  tail_.piece_stored(piece);
}

void branch::seal_stored() {
  base_.seal_stored();
  written_ = {};
}

std::optional<branch::head_offer> branch::next_head(bool is_behind, bool is_last) const {
  // The head of a chain without a snapshot would hide how far the last good chain reaches.
  const std::optional<object_name>& snapshot = base_.sealed();
  if (!snapshot) return std::nullopt;
  head_offer next{.value = tail_.stored(), .is_behind = is_behind || gap_};
  if (!has_log_ && snapshot->from != next.value.point) { // the state has changed since the snapshot, which is the end
    if (snapshot->from != base_.began_at().point || snapshot->from == written_.point) return std::nullopt;
    next = {.value = base_.began_at(), .is_behind = true};
  }
  next.value.recipients = tail_.has_undated() ? undated_mark : base_.recipients();
  next.is_due =
      next.value.point != written_.point || next.value.at_ms >= written_.at_ms + idle_head_ms || is_last || gap_;
  return next;
}

bool branch::yields_to(const head& other, const head& offered) {
  const bool is_later = other.at_ms > offered.at_ms && !tail_.has_undated();
  if (has_log_) return is_later || other.is_given_up() || other.is_beyond(offered.positions);
  // Without a log, only times order the heads: a HotStuff cluster that began again keeps its history. An archiver with
  // a log replaces a head from the future once it has caught up. This one may never catch up.
  if (is_later) others_ms_ = other.at_ms;
  return is_later;
}

} // namespace quorumd::archive
