#include "daemon/ledger/book.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/ledger/succession.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace quorumd::ledger {
namespace {

/// A block takes at least this much on the disk.
constexpr std::uint64_t block_overhead = 4096;

} // namespace

book::book(const hotstuff::crypto& tools, const charter& first)
    : tools_(&tools)
    , charter_(std::make_shared<const charter>(first))
    , chain_(chain_of(tools, first))
    , at_{.members = {.epoch = hotstuff::epoch_number(1),
                      .begins_after = chain_,
                      .seats = first.seats_in(0),
                      .names_batches = first.level >= quota_level},
          .root = {.id = chain_, .height = hotstuff::block_height(first.backup == digest() ? 0 : 1), .at = {}}} {}

hotstuff::epoch_number book::last_epoch() const {
  return at_.root.at.view ? at_.members.epoch : std::max(at_.members.epoch.prev(), hotstuff::epoch_number(1));
}

hotstuff::origin_head book::head_of(node_id id) const {
  const auto found = origins_.find(id);
  return found == origins_.end() ? hotstuff::origin_head() : found->second.head;
}

std::uint64_t book::clock_of(node_id id) const {
  const auto found = origins_.find(id);
  return found == origins_.end() ? 0 : found->second.clock_ms;
}

std::optional<digest> book::approval_of(node_id id) const {
  const auto found = approvals_.find(id);
  return found == approvals_.end() ? std::nullopt : std::optional(found->second.id);
}

book::outcome book::take(const hotstuff::block& b) {
  QUORUMD_INVARIANT(b.height == height().next(), "the book takes each committed block once, in order");
  outcome out;
  if (charter_->level >= quota_level) note_deposed(b.at.view);
  at_.root = {b.id, b.height, b.at};
  for (const hotstuff::batch_ref& each : b.batches) {
    if (!head_of(each->origin).precedes(*each)) continue;
    out.set_back = out.set_back || is_setback(clock_of(each->origin), each->clock_ms);
    count(*each);
    out.counted.push_back(each);
  }
  // The votes in a block are not counted, so that the size does not depend on an encoding.
  unsaved_bytes_ += block_overhead;
  for (const hotstuff::batch_ref& each : b.batches) unsaved_bytes_ += each->body.size();
  ending why = ending::none;
  if (!out.counted.empty()) {
    out.set_back = follow_clocks() || out.set_back;
    out.unknown_charter = !tally_approvals();
    note_due_change();
    why = takes_pledges() ? end_by_annexes(out.counted) : end_by_clocks();
  }
  out.ends_epoch = why != ending::none;
  out.new_charter = why == ending::charter;
  out.snapshot_due = out.new_charter || unsaved_bytes_ >= charter_->snapshot_every_bytes;
  if (out.snapshot_due) unsaved_bytes_ = 0;
  if (out.ends_epoch) {
    begin_epoch(why, b);
    out.unknown_charter = out.unknown_charter || !tally_approvals(); // the new weights may decide otherwise
    note_due_change();
  }
  return out;
}

void book::count(const hotstuff::batch& b) {
  origins_[b.origin] = {{b.sequence, b.id}, b.clock_ms};
  hotstuff::byte_reader body(b.body);
  const auto approved = body.raw(body.next<std::uint64_t>());
  if (serial_in(approved) == charter_->serial + 1)
    approvals_[b.origin] = {{approved.begin(), approved.end()}, tools_->hash(approved)};
}

hotstuff::seat_set book::reached(const std::vector<hotstuff::seat>& seats, std::uint64_t moment_ms) const {
  hotstuff::seat_set some;
  for (std::size_t at = 0; at < seats.size(); ++at) some[at] = clock_of(seats[at].id) >= moment_ms;
  return some;
}

std::uint64_t book::time_by_clocks() const {
  std::uint64_t time_ms = 0;
  for (const hotstuff::seat& s : at_.members.seats) {
    const std::uint64_t clock = clock_of(s.id);
    if (clock > time_ms && at_.members.has_correct(reached(at_.members.seats, clock))) time_ms = clock;
  }
  return time_ms;
}

bool book::is_setback(std::uint64_t from_ms, std::uint64_t to_ms) const {
  return charter_->level >= quota_level && from_ms > to_ms + setback_ms;
}

bool book::follow_clocks() {
  const std::uint64_t reported_ms = time_by_clocks();
  if (!is_setback(time_ms_, reported_ms)) {
    time_ms_ = std::max(time_ms_, reported_ms);
    return false;
  }
  time_ms_ = reported_ms;
  handover_.set_back(time_ms_);
  // The epoch keeps its weights, so its period goes back by whole turns of the timetable.
  const std::uint64_t rows = charter_->weights.size();
  const std::uint64_t ahead = slot_ - std::min(slot_, charter_->slot_at(time_ms_));
  slot_ -= std::min((ahead + rows - 1) / rows, slot_ / rows) * rows;
  return true;
}

/// False if a quorum approves an unreadable charter.
bool book::tally_approvals() {
  const std::optional<successor> before = std::exchange(successor_, std::nullopt);
  const auto has_quorum = [this](const auto& each) {
    hotstuff::seat_set agree;
    for (std::size_t at = 0; at < at_.members.seats.size(); ++at)
      agree[at] = approval_of(at_.members.seats[at].id) == each.second.id;
    return at_.members.is_quorum(agree);
  };
  const auto approved = std::ranges::find_if(approvals_, has_quorum);
  const bool is_approved = approved != approvals_.end();
  if (is_approved && before && before->id == approved->second.id) {
    successor_ = before;
    successor_->since_ms = std::min(before->since_ms, time_by_clocks());
    return true;
  }
  if (std::optional<charter> next = is_approved ? decode_charter(approved->second.encoded) : std::nullopt)
    successor_ = {std::make_shared<const charter>(std::move(*next)), approved->second.id, time_by_clocks()};
  if (before || successor_) {
    lineage_.drop_endorsements();
    handover_.await_pledges({});
  }
  return !is_approved || successor_;
}

hotstuff::committee book::committee_of(const charter& c) const {
  return {.epoch = {}, .seats = c.seats_in(c.slot_at(&c == charter_.get() ? time_ms_ : time_by_clocks()))};
}

/// Below pledge_level, a clock counts although its member may have failed since.
book::ending book::end_by_clocks() const {
  const auto is_ready = [this](const charter& c, std::uint64_t moment_ms) {
    const hotstuff::committee next = committee_of(c);
    return next.is_quorum(reached(next.seats, moment_ms));
  };
  if (successor_ && is_ready(*successor_->next, successor_->since_ms + 1)) return ending::charter;
  const bool turns = is_row_due() && is_ready(*charter_, charter_->slot_at(time_ms_) * charter_->period_ms);
  return turns ? ending::row : ending::none;
}

bool book::takes_pledges() const {
  return charter_->level >= pledge_level || (successor_ && successor_->next->level >= pledge_level);
}

void book::note_due_change() {
  const bool is_due = takes_pledges() && (successor_ || is_row_due());
  if (is_due != bool(handover_.due_since())) handover_.await_pledges(is_due ? height() : hotstuff::block_height());
}

bool book::is_signed(const pledge& p, hotstuff::block_height since) const {
  const charter_member* const m = charter_->find(p.member);
  return m != nullptr && tools_->verify(m->key, pledge_text(chain_, since, p), p.value);
}

bool book::is_recent(std::uint64_t pledge_clock_ms) const {
  const std::uint64_t now_ms = time_by_clocks();
  return pledge_clock_ms >= now_ms - std::min(now_ms, handover::pledge_age_ms_max);
}

book::ending book::end_with(std::span<const pledge> all) const {
  const auto can_vote = [&](const charter& c) {
    const hotstuff::committee next = committee_of(c);
    // By the keys, because a new key may have the id of an old one.
    const auto is_next_quorum = [&](hotstuff::seat_set some) {
      std::uint64_t weight = 0;
      for (const hotstuff::seat& s : next.seats)
        if (holder_of(*charter_, s.key) != nullptr && some[*at_.members.seat_of(s.id)]) weight += s.weight;
      return next.is_quorum(weight);
    };
    hotstuff::seat_set able;
    for (const pledge& p : all)
      if (const auto seat = at_.members.seat_of(p.member); seat && is_next_quorum(p.reached)) able.set(*seat);
    return is_next_quorum(able);
  };
  if (successor_ && lineage_.is_endorsed(*charter_) && can_vote(*successor_->next)) return ending::charter;
  return is_row_due() && can_vote(*charter_) ? ending::row : ending::none;
}

book::ending book::end_by_annexes(std::span<const hotstuff::batch_ref> counted) {
  const lonely_timeout here{at_.members.epoch, at_.root.at.view};
  ending why = ending::none;
  for (const hotstuff::batch_ref& b : counted) {
    annex a = annex_in(b->body);
    if (a.endorsement && successor_) lineage_.endorse(*tools_, *charter_, successor_->id, b->origin, *a.endorsement);
    const auto seat = at_.members.seat_of(b->origin);
    if (a.rejoins == here && charter_->level >= pledge_level && seat && at_.members.seats[*seat].weight != 0)
      handover_.ask_rejoin(here.view);
    if (why != ending::none || !a.pledged_for || a.pledged_for != handover_.due_since()) continue;
    std::erase_if(a.pledges, [&](const pledge& p) { return !is_recent(p.clock_ms) || !is_signed(p, a.pledged_for); });
    why = end_with(a.pledges);
  }
  return why == ending::none && time_ms_ >= handover_.rejoin_due_ms(here.view).value_or(UINT64_MAX) ? ending::rejoin
                                                                                                    : why;
}

std::optional<digest> book::needs_endorsement_of(node_id id) const {
  const bool is_needed = successor_ && takes_pledges() && lineage_.needs_endorsement_of(*charter_, id);
  return is_needed ? std::optional(successor_->id) : std::nullopt;
}

/// The first of several views in a row counts as the newest, because its leader may have spoiled the others.
void book::note_deposed(hotstuff::view_number now) {
  const std::size_t most = (at_.members.seats.size() - 1) / 3;
  const hotstuff::view_number first = std::max(at_.root.at.view, hotstuff::view_number(1));
  for (hotstuff::view_number after = std::min(now, first + most); after > first; after = after.prev()) {
    const node_id leader = at_.members.leader_of(after.prev());
    std::erase(deposed_, leader);
    deposed_.insert(deposed_.begin(), leader);
  }
  deposed_.resize(std::min(deposed_.size(), most));
}

void book::begin_epoch(ending why, const hotstuff::block& last) {
  handover_.ask_rejoin({});
  at_.root.at = {};
  if (why == ending::rejoin) {
    handover_.rejoined(time_ms_);
    at_.members.first_leader = at_.members.leader_seat(last.at.view);
    at_.members.epoch = at_.members.epoch.next();
    at_.members.begins_after = last.id;
    return;
  }
  handover_.await_pledges({});
  const std::size_t next_leader = at_.members.leader_seat(last.at.view) + 1;
  if (why == ending::charter) {
    QUORUMD_INVARIANT(successor_->next->serial == charter_->serial + 1, "charters come in the order of their serials");
    if (takes_pledges()) lineage_.retire(*charter_);
    charter_ = std::exchange(successor_, std::nullopt)->next;
    approvals_.clear();
    time_ms_ = time_by_clocks(); // a liar and one wrong clock may have moved it
  }
  slot_ = charter_->slot_at(time_ms_);
  at_.members = {at_.members.epoch.next(), last.id, charter_->seats_in(slot_), next_leader % charter_->members.size(),
                 charter_->level >= quota_level};
  constexpr hotstuff::view_number first(1);
  for (std::size_t left = deposed_.size(); left != 0 && std::ranges::count(deposed_, at_.members.leader_of(first)) != 0;
       --left)
    at_.members.first_leader = at_.members.leader_seat(first.next());
  for (auto& [id, o] : origins_)
    if (charter_->find(id) == nullptr) o.clock_ms = 0;
}

std::optional<std::uint64_t> book::needs_clock_at(node_id id) const {
  const std::uint64_t latest = clock_of(id);
  std::uint64_t due_ms = next_change_after(latest).value_or(UINT64_MAX);
  if (const auto for_rejoin = handover_.rejoin_due_ms(at_.root.at.view); for_rejoin > latest)
    due_ms = std::min(due_ms, *for_rejoin);
  // Otherwise old pledges would stay recent in an idle cluster.
  if (handover_.due_since()) due_ms = std::min(due_ms, latest + handover::pledge_age_ms_max / 3);
  return due_ms == UINT64_MAX ? std::nullopt : std::optional(due_ms);
}

std::optional<std::uint64_t> book::next_change_after(std::uint64_t latest) const {
  if (successor_ && latest <= successor_->since_ms) return successor_->since_ms + 1;
  std::optional<std::uint64_t> due_ms;
  if (charter_->period_ms != 0) due_ms = (std::max(slot_, charter_->slot_at(latest)) + 1) * charter_->period_ms;
  if (!successor_ || successor_->next->period_ms == 0) return due_ms;
  // The successor's next row may have a quorum without the members that it waits for now.
  const charter& next = *successor_->next;
  return std::min(due_ms.value_or(UINT64_MAX), (next.slot_at(latest) + 1) * next.period_ms);
}

std::optional<book::delay> book::delayed() const {
  if (!successor_ && !is_row_due()) return std::nullopt;
  const std::uint64_t moment_ms =
      successor_ ? successor_->since_ms + 1 : charter_->slot_at(time_ms_) * charter_->period_ms;
  delay d{.of_charter = successor_.has_value(), .silent = {}};
  for (const hotstuff::seat& s : next_seats())
    if (s.weight != 0 && (takes_pledges() || clock_of(s.id) < moment_ms)) d.silent.push_back(s.id);
  return d;
}

std::vector<hotstuff::seat> book::next_seats() const {
  if (successor_) return committee_of(*successor_->next).seats;
  if (charter_->period_ms == 0) return {};
  return charter_->seats_in(std::max(charter_->slot_at(time_ms_), slot_ + 1));
}

void book::write(hotstuff::byte_writer& to) const {
  const bytes encoded = encode(*charter_);
  to.put(std::span(encoded), chain_, at_.members.epoch, at_.members.begins_after,
         std::uint64_t{at_.members.first_leader}, at_.root.id, at_.root.height, at_.root.at, slot_, time_ms_,
         unsaved_bytes_, successor_ ? successor_->since_ms : 0);
  to.count(origins_.size());
  for (const auto& [id, o] : origins_) to.put(id, o.head.sequence, o.head.id, o.clock_ms);
  to.count(approvals_.size());
  for (const auto& [id, a] : approvals_) to.put(id, std::span(a.encoded));
  if (charter_->level >= quota_level) to.count(deposed_.size());
  for (const node_id id : deposed_) to.put(id);
  if (!takes_pledges()) return;
  handover_.write(to);
  lineage_.write(to);
}

std::optional<book> book::read(const hotstuff::crypto& tools, hotstuff::byte_reader& from) {
  std::optional<charter> c = decode_charter(from.blob(charter_bytes_max));
  if (!c) return std::nullopt;
  book b(tools);
  b.charter_ = std::make_shared<const charter>(std::move(*c));
  std::uint64_t since_ms = 0;
  from.get(b.chain_, b.at_.members.epoch, b.at_.members.begins_after, b.at_.members.first_leader, b.at_.root.id,
           b.at_.root.height, b.at_.root.at, b.slot_, b.time_ms_, b.unsaved_bytes_, since_ms);
  from.require(b.at_.members.epoch && b.at_.members.epoch.value() <= number_max);
  b.at_.members.seats = b.charter_->seats_in(b.slot_);
  b.at_.members.names_batches = b.charter_->level >= quota_level;
  for (std::size_t n = from.count(UINT32_MAX, sizeof(digest)); n != 0; --n) {
    origin& o = b.origins_[from.next<node_id>()];
    from.get(o.head.sequence, o.head.id, o.clock_ms);
  }
  for (std::size_t n = from.count(hotstuff::members_max); n != 0; --n) {
    const auto id = from.next<node_id>();
    const auto encoded = from.blob(charter_bytes_max);
    from.require(serial_in(encoded) == b.charter_->serial + 1);
    b.approvals_[id] = {{encoded.begin(), encoded.end()}, tools.hash(encoded)};
  }
  if (b.charter_->level >= quota_level) b.deposed_.resize(from.count(hotstuff::members_max));
  for (node_id& id : b.deposed_) from.get(id);
  if (!from.good() || !b.tally_approvals()) return std::nullopt;
  if (b.successor_) b.successor_->since_ms = since_ms;
  if (!b.takes_pledges()) return b;
  b.handover_ = handover::read(from);
  b.lineage_ = lineage::read(from);
  return from.good() ? std::optional(std::move(b)) : std::nullopt;
}

} // namespace quorumd::ledger
