#include "daemon/archive/log_tail.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/state/applier.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>

namespace quorumd::archive {

namespace {

bool is_change(const entry& e) {
  if (e.kind() != entry_kind::command) return false;
  const auto c = kv::decode_command(e.payload());
  return !c || !kv::is_members_own(c->what) || std::holds_alternative<kv::expire_lease>(c->what);
}

} // namespace

log_tail::log_tail(head stored)
    : stored_(std::move(stored))
    , has_undated_(stored_.recipients == undated_mark) {
  for (const client::log_position& at : stored_.positions) cursors_.push_back({at, stored_.at_ms});
}

std::uint64_t log_tail::gathered_ms() const {
  return std::ranges::min(cursors_, {}, &cursor::complete_ms).complete_ms;
}

bool log_tail::has_read(const head& other) const {
  const auto has_passed = [](const client::log_position& its, const cursor& c) {
    const auto covers = [&its](const client::log_position& end) {
      return end.term == its.term && end.fingerprint == its.fingerprint && end.index >= its.index;
    };
    return covers(c.at) || std::ranges::any_of(c.term_ends, covers);
  };
  return std::ranges::mismatch(other.positions, cursors_, has_passed).in1 == other.positions.end();
}

void log_tail::begin_round() {
  for (cursor& c : cursors_) c.is_due = true;
}

/// The group that lags most comes first, so a busy one cannot starve the others.
std::optional<client::log_request> log_tail::next_request() const {
  const auto next =
      std::ranges::min_element(cursors_, {}, [](const cursor& c) { return std::pair(!c.is_due, c.complete_ms); });
  if (!next->is_due || is_full()) return std::nullopt;
  const auto n = static_cast<std::size_t>(next - cursors_.begin());
  return client::log_request{
      .group = group_id(n + 1), .after = next->at, .stored = (has_changes_ ? stored_.positions[n] : next->at).index};
}

result<> log_tail::take(group_id group, const client::log_reply& r, std::span<const entry> entries) {
  // The first keyspace has added groups, whose logs are read from their beginning.
  while (cursors_.size() < std::min<std::size_t>(r.groups, wire::groups_max)) {
    cursors_.push_back({{}, gathered_ms()});
    stored_.positions.emplace_back();
  }
  cursor& c = cursors_[group.value() - 1];
  if (entries.empty() ? r.end.index != c.at.index : entries.front().index() != c.at.index.next())
    return unavailable("the member sends other entries than requested");
  if (!entries.empty()) append_section(sections_, group, r);
  for (const entry& e : entries) {
    has_changes_ = has_changes_ || is_change(e);
    if (c.stamps.goes_back(e)) ++setbacks_;
    if (e.term() != c.at.term) c.term_ends.push_back(c.at);
    c.at = {e.index(), e.term(),
            e.kind() == entry_kind::leader_start ? node::timeline_of(e).value() : c.at.fingerprint};
    has_undated_ = has_undated_ || stamp_of(e) == kv::undated;
    if (!has_undated_) c.complete_ms = std::max(c.complete_ms, std::min(r.unix_ms, std::uint64_t{1000} * stamp_of(e)));
  }
  c.is_due = c.at.index != r.end.index;
  if (!c.is_due && c.at.fingerprint == 0) c.at = r.end;
  if (auto& its = stored_.positions[group.value() - 1]; its.term == c.at.term) its.fingerprint = c.at.fingerprint;
  if (!c.is_due && !has_undated_) c.complete_ms = std::max(c.complete_ms, r.unix_ms);
  stored_.directories = r.directories;
  if (!has_changes_) stored_.at_ms = std::max(stored_.at_ms, gathered_ms());
  return {};
}

/// Each piece has a later time than its parent, so the names are in order.
object_name log_tail::piece(point_id end) const {
  return {.at_ms = std::max(gathered_ms(), stored_.at_ms + 1), .from = stored_.point, .id = end};
}

head log_tail::head_after(const object_name& piece) const {
  head next = stored_;
  next.point = piece.id;
  next.at_ms = piece.at_ms;
  std::ranges::transform(cursors_, next.positions.begin(), &cursor::at);
  return next;
}

void log_tail::piece_stored(const object_name& piece) {
  stored_ = head_after(piece);
  for (cursor& c : cursors_) c.term_ends.clear();
  sections_.clear();
  has_changes_ = false;
}

} // namespace quorumd::archive
