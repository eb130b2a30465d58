#include "consensus/hotstuff/core.hpp"

#include "consensus/hotstuff/block_outline.hpp"
#include "consensus/hotstuff/codec.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <ranges>
#include <variant>

namespace quorumd::hotstuff {
namespace {

constexpr millis announce_every{1000};
/// A leader must commit this many waiting batches of an origin in each timeout.
constexpr int batches_a_timeout = 16;

} // namespace

core::core(const options& o, const crypto& c, application& app, anchor from, journaled kept, millis now)
    : self_(o.self)
    , light_bytes_(o.light_bytes)
    , app_(app)
    , notary_(c, o.chain)
    , now_(now)
    , chain_(app, std::move(from), std::move(kept.blocks))
    , signer_(notary_, kept.state ? kept.state->signer : signer_state())
    , pace_(o.timeout, now)
    , fetches_(members(), o.timeout / 4)
    , watch_(notary_, kept.state ? kept.state->accusations : std::vector<evidence>())
    , lent_{self_, o.timeout, now_, members(), pace_, pool_, out_} {
  const bool continues = high().epoch == members().epoch;
  follow_chain();
  if (!continues) return;
  seat_members();
  enter(standing{high(), kept.state->opener}.view(), kept.state->opener);
  learn(self_, certificate(high()));
  if (has_timed_out()) send_timeout({self_});
}

standing core::shown() const {
  return {high(), high().at.view < view() ? pace_.opener() : std::nullopt};
}

bool core::votes() const {
  const auto own = members().seat_of(self_);
  return own && members().seats[*own].weight != 0;
}

void core::suspect(node_id id) {
  if (id != self_ && pace_.reaches(id)) fetches_.suspect(id);
}

// --- input ---

void core::take(node_id from, const message& m) {
  const auto seat = members().seat_of(from);
  if (!seat) return;
  if (const objection why = std::visit([&](const auto& each) { return receive(*seat, each); }, m))
    out_.next().refused.push_back({from, why});
}

void core::stream_began(node_id id) {
  pace_.stream_began(id);
  pace_.count_streams(members(), self_, now_);
  const auto seat = members().seat_of(id);
  if (!seat) return;
  tell({id});
  sender_.send_probe({id});
  for (const evidence& e : watch_.accusations()) out_.send({id}, e);
  if (ballot_) {
    ballot_->supplied.reset(*seat);
    out_.send({id}, ballot_->offered);
  }
  if (has_timed_out()) send_timeout({id});
  if (id == leader()) relay_.begin_again();
}

void core::stream_lost(node_id id) {
  pace_.stream_lost(id, now_);
  pace_.count_streams(members(), self_, now_);
  fetches_.forget(id);
  known_.forget(id);
  downlink_.stream_lost(id);
  too_early_.erase(id);
}

void core::submit(batch_ref own) {
  std::erase_if(own_, [&](const batch_ref& b) { return b->sequence >= own->sequence; });
  own_.push_back(std::move(own));
  offer_own();
}

/// A rival from before a restart keeps batches out of the pool, and the rival may still lose.
void core::offer_own() {
  const origin_head head = app_.head_of(self_);
  std::erase_if(own_, [&](const batch_ref& b) { return b->sequence <= head.sequence; });
  if (!own_.empty() && (!head.precedes(*own_.front()) || !members().seat_of(self_))) own_.clear();
  for (const batch_ref& b : own_) {
    if (pool_.holds(*b)) continue;
    if (!pool_.wants(*b, true)) return;
    relay_.submitted(b);
    pool_.add(b, now_);
  }
}

void core::jump_to(anchor a) {
  chain_.jump_to(std::move(a));
  follow_chain();
  for (const node_id id : others()) suspect(id);
}

/// Keeps a message of a later epoch until this member is there.
bool core::is_current(node_id from, epoch_number e, const message& m) {
  if (e < members().epoch && from != self_) tell({from});
  if (e > members().epoch) {
    too_early_.insert_or_assign(from, m);
    suspect(from);
  }
  return e == members().epoch;
}

bool core::is_valid(const certificate& q) const {
  const auto own = members().seat_of(self_);
  return q == high() || notary_.verify(members(), q, own ? signer_.state().last_vote : std::nullopt, own.value_or(0));
}

bool core::is_valid(const batch& b) const {
  const auto origin = members().seat_of(b.origin);
  return origin && (pool_.holds(b) || (notary_.verify(members().seats[*origin].key, b) && app_.accepts(b)));
}

core::objection core::check_batches(const block& b) const {
  std::size_t sum = 0;
  for (const batch_ref& each : b.batches) sum += each->size();
  if (sum > (b.at.step == 0 ? 0 : block_bytes_max)) return "a block is too large";
  const bool valid = std::ranges::all_of(b.batches, [&](const batch_ref& each) { return is_valid(*each); });
  return valid ? nullptr : "a block has an invalid batch";
}

core::objection core::receive(std::size_t from, const proposal& p) {
  const block& b = *p.block;
  const node_id sender = members().seats[from].id;
  if (!is_current(sender, b.epoch(), p)) return nullptr;
  if (!signer::is_justified(b, p.opener)) return "a block does not follow from its certificates";
  if (members().leader_of(b.at.view) != sender) return "a block does not come from the leader of its view";
  if (b.at.view < view()) {
    tell({sender});
    return nullptr;
  }
  // The block's id covers this certificate, and members that fetch the block rely on it.
  if (!is_valid(b.parent)) return "a block has an invalid certificate";
  if (p.opener && p.opener != pace_.opener() && !notary_.verify(members(), *p.opener))
    return "a block has invalid timeouts";
  learn(sender, b.parent);
  if (b.epoch() != members().epoch) return nullptr;
  if (b.at.view > view()) enter(b.at.view, p.opener);
  const auto parent_height = chain_.tree().height_of(b.parent.block);
  if (!parent_height) {
    if (b.parent.at <= chain_.tree().root().at) return nullptr;
    too_early_.insert_or_assign(sender, p);
    suspect(sender);
    return nullptr;
  }
  if (b.height != parent_height->next()) return "a block has a wrong height";
  return complete_and_vote(p);
}

core::objection core::complete_and_vote(proposal p) {
  if (!chain_.tree().holds(p.block->id)) {
    if (chain_.tree().has_round(p.block->at)) return nullptr; // a restart of the leader can cause that too
    p.block = filled_in(p.block, pool_);
    if (!p.block->is_whole()) {
      incomplete_ = {std::move(p)};
      return nullptr;
    }
    if (const objection why = check_batches(*p.block)) return why;
  }
  hold_and_vote(p);
  return nullptr;
}

void core::hold_and_vote(const proposal& p) {
  const block& b = *p.block;
  QUORUMD_INVARIANT(b.at.view == view(), "a member votes only in its view");
  chain_.tree().add(p.block);
  for (const batch_ref& each : b.batches)
    if (each->origin == self_) own_proposed_ = each->id;
  QUORUMD_INVARIANT(high().at >= b.parent.at, "a voter has learned the certificate of the block's parent");
  const bool is_new = b.at > signer_.voted();
  if (const auto given = votes() ? signer_.vote_for(b, p.opener) : std::nullopt) {
    const std::vector<block_ref> unsaved = chain_.tree().take_unjournaled(b.id);
    if (is_new) out_.save(unsaved);
    if (is_new || !out_.is_writing()) out_.hold({members().leader_of(b.at.view)}, *given);
  }
  if (high().block == b.id) learn(self_, certificate(high()));
}

core::objection core::receive(std::size_t from, const vote& v) {
  const seat& voter = members().seats[from];
  if (v.epoch != members().epoch) return nullptr;
  watch_.note(voter, v);
  votes_.voted(voter.id);
  if (!ballot_ || v.block != ballot_->offered.block->id || ballot_->voters[from]) return nullptr;
  if (v.at != ballot_->offered.block->at || (voter.id != self_ && !notary_.verify(voter.key, v)))
    return "a vote is invalid";
  ballot_->voters.set(from);
  ballot_->votes.emplace(static_cast<std::uint8_t>(from), v.value);
  if (!members().is_quorum(ballot_->voters)) return nullptr;
  certificate q{.epoch = v.epoch, .at = v.at, .block = v.block, .votes = {}};
  for (const auto& [at, value] : ballot_->votes) q.votes.push_back({at, value});
  const std::vector<node_id> followers = others();
  has_untold_ = true;
  learn(self_, q);
  if (members().epoch != q.epoch) out_.send(followers, news{{q, std::nullopt}, committed()});
  return nullptr;
}

core::objection core::receive(std::size_t from, const timeout& t) {
  const seat sender = members().seats[from];
  const epoch_number epoch = t.shown.high.epoch;
  if (!is_current(sender.id, epoch, t)) return nullptr;
  if (t.last_vote) watch_.note(sender, *t.last_vote);
  if (const objection why = learn(sender.id, t.shown)) return why;
  if (epoch != members().epoch || t.shown.view() < view()) {
    if (sender.id != self_) tell({sender.id});
    return nullptr;
  }
  if (pace_.timed_out()[from]) return nullptr;
  const timeout_report r{static_cast<std::uint8_t>(from), t.shown.high.at, t.value};
  if (sender.id != self_ && !notary_.verify(members(), view(), r)) return "a timeout is invalid";
  pace_.add(r);
  if (members().is_quorum(pace_.timed_out())) {
    enter(view().next(), pace_.certify());
    if (!leads()) tell({leader()});
  } else if (sender.id == leader() || members().has_correct(pace_.timed_out())) {
    time_out();
  }
  return nullptr;
}

core::objection core::receive(std::size_t from, const news& n) {
  const node_id sender = members().seats[from].id;
  const objection why = n.shown.high.epoch == members().epoch ? learn(sender, n.shown) : nullptr;
  if (n.committed > committed()) suspect(sender);
  return why;
}

core::objection core::receive(std::size_t from, const fetch& f) {
  const node_id sender = members().seats[from].id;
  out_.next().fetches.push_back({sender, f.after});
  if (f.high.epoch != members().epoch || !chain_.tree().lacks_certificate(f.high.block)) return nullptr;
  if (!is_valid(f.high)) return "a certificate is invalid";
  learn(sender, f.high);
  return nullptr;
}

/// False if the chain names a batch that this member needs and lacks.
bool core::fill_in(hotstuff::chain& c) const {
  return std::ranges::all_of(c.blocks, [this](block_ref& b) {
    if (b->height <= committed() || chain_.tree().holds(b->id)) return true;
    b = filled_in(b, pool_);
    return b->is_whole();
  });
}

core::objection core::receive(std::size_t from, const answer& a) {
  const node_id sender = members().seats[from].id;
  if (!fetches_.awaits(sender)) return nullptr;
  const block_height before = committed();
  bool grew = false;
  for (hotstuff::chain c : a.chains) {
    if (c.proof.top.epoch != members().epoch || c.blocks.back()->height <= committed()) continue;
    if (!chain_.is_linked(c) || !is_valid(c.proof.top)) return "fetched blocks are not certified";
    if (!fill_in(c)) {
      receipts_.take(sender, probe());
      suspect(sender);
      break;
    }
    grew = chain_.add(c) || grew;
    commit(c.blocks.back()->id, c.proof);
    if (c.proof.top.epoch == members().epoch) learn(sender, c.proof.top);
  }
  if (grew) learn(self_, certificate(high()));
  moved_ = moved_ || grew;
  fetches_.answered(sender, grew || committed() > before, now_);
  return nullptr;
}

core::objection core::receive(std::size_t from, const batch_ref& b) {
  if (b->is_name) return "a batch has no content";
  if (incomplete_) incomplete_->offered.block = filled_in(incomplete_->offered.block, pool_, b);
  if (!pool_.wants(*b, receipts_.arrived(members().seats[from].id, *b))) return nullptr;
  if (!is_valid(*b)) return "a batch is invalid";
  downlink_.arrived(members().seats[from].id, *b);
  pool_.add(b, now_);
  return nullptr;
}

core::objection core::receive(std::size_t, const evidence& e) {
  const auto accused = members().seat_of(e.member);
  return !accused || watch_.take(members().seats[*accused], e) ? nullptr : "evidence is invalid";
}

core::objection core::receive(std::size_t from, const receipt& r) {
  for (const lane_receipt& each : r.lanes) {
    known_.take(members().seats[from].id, each);
    downlink_.take(each);
  }
  sender_.take_echo(members().seats[from].id, r);
  return nullptr;
}

core::objection core::receive(std::size_t from, const probe& p) {
  receipts_.take(members().seats[from].id, p);
  return nullptr;
}

core::objection core::receive(std::size_t from, const batch_request& r) {
  if (!ballot_ || ballot_->whole->id != r.block || ballot_->supplied[from]) return nullptr;
  ballot_->supplied.set(from);
  ballot_->requests[members().seats[from].id] = r;
  sender_.supply(members().seats[from].id, *ballot_->whole, r, false);
  return nullptr;
}

// --- certificates ---

/// Checks only what is new to this member. Afterwards it is at least in the view of `s`, or in a later epoch.
core::objection core::learn(node_id from, const standing& s) {
  const bool opens = s.opener && s.opener->view >= std::max(view(), s.high.at.view);
  if (opens && (s.high.at < s.opener->highest() || !notary_.verify(members(), *s.opener)))
    return "timeouts are invalid";
  if (s.high.at > high().at) {
    if (!is_valid(s.high)) return "a certificate is invalid";
    learn(from, s.high);
  }
  if (opens && s.high.epoch == members().epoch) enter(s.opener->view.next(), s.opener);
  return nullptr;
}

/// The certificate is valid, and of this epoch.
void core::learn(node_id from, const certificate& q) {
  QUORUMD_INVARIANT(q.epoch == members().epoch, "a certificate counts only in its own epoch");
  for (const seat_signature& s : q.votes) watch_.note(members().seats[s.seat], {q.epoch, q.at, q.block, s.value});
  const bool is_higher = q.at > high().at;
  signer_.saw(q);
  if (q.at.view > view()) enter(q.at.view, std::nullopt);
  if (ballot_ && q.at >= ballot_->offered.block->at) ballot_.reset();
  chain_.tree().certify(q);
  if (is_higher && lacks_high()) suspect(from);
  commit(q.block, {{}, q});
}

void core::commit(const digest& block, const chain_proof& proof) {
  const block_height before = committed();
  const bool inherits = chain_.tree().root().at.view < view();
  chain_.commit(block, proof, out_.next().committed);
  if (committed() == before) return;
  follow_chain();
  // A block of an earlier view may have ended the run for which the leader refused the passed batches.
  if (inherits) pool_.pass_again();
}

void core::follow_chain() {
  moved_ = true;
  committed_at_ = now_;
  announce_at_ = std::min(announce_at_, now_ + announce_every);
  for (const seat& s : members().seats)
    pool_.advance(s.id, app_.head_of(s.id), now_, pace_.timeout(now_) / batches_a_timeout);
  offer_own();
  if (high().epoch == members().epoch) return;
  signer_.begin(members());
  seat_members();
  watch_.keep_only(members());
  pace_.count_streams(members(), self_, now_);
  enter(view_number(1), std::nullopt);
}

void core::seat_members() {
  const auto origins = members().seats | std::views::transform(&seat::id) | std::ranges::to<std::vector>();
  pool_.begin_epoch(origins, members().names_batches ? light_bytes_ / origins.size() : SIZE_MAX, now_);
  known_.begin_epoch();
  sender_.send_probe(others());
}

void core::enter(view_number v, std::optional<timeout_certificate> opener) {
  QUORUMD_INVARIANT(v > view() || (v == view_number(1) && high().at.view <= v), "views rise within an epoch");
  downlink_.view_changed(v > view_number(1) && pace_.reaches(leader()));
  pace_.enter(v, std::move(opener), now_);
  ballot_.reset();
  has_untold_ = false;
  incomplete_.reset();
  relay_.begin_again();
  pool_.restart_timers(now_);
  announce_at_ = std::min(announce_at_, now_ + announce_every);
}

// --- timeouts ---

void core::time_out() {
  if (has_timed_out() || !votes()) return;
  const node_id next = members().leader_of(view().next());
  const bool tells_all = leads() || (next != self_ && !pace_.reaches(next));
  std::vector<node_id> to = tells_all ? others() : std::vector<node_id>(next == self_ ? 0 : 1, next);
  to.push_back(self_);
  out_.save();
  send_timeout(std::move(to));
  if (!tells_all) pace_.tell_all_at(now_ + pace_.timeout(now_) / 2);
}

void core::send_timeout(std::vector<node_id> to) {
  QUORUMD_INVARIANT(shown().view() == view(), "a timeout's certificates prove the view that it signs");
  const signature value = signer_.time_out(view());
  out_.hold(std::move(to), timeout{shown(), value, signer_.state().last_vote});
}

/// Any commit restarts the timer of this member's own batch, because the member may only be catching up. The other
/// correct members hold more than a third of the weight, so their timers suffice. Certified blocks that this member
/// still fetches may have any of its batches.
millis core::batch_deadline() const {
  if (lacks_high()) return never;
  if (has_timed_out() || !votes()) return never;
  const millis own = std::max(pool_.waits_since(self_), committed_at_);
  return pace_.batch_deadline(std::min(own, pool_.others_wait_since(self_)), now_);
}

millis core::stream_deadline() const {
  return has_timed_out() || !votes() || leads() ? never : pace_.stream_deadline(leader());
}

/// Usually a quorum votes without the member, whose copy from the origin is still on its way.
millis core::supply_at() const {
  return ballot_ && !ballot_->requests.empty() ? ballot_->offered_at + lent_.timeout / 8 : never;
}

millis core::stall_deadline() const {
  return ballot_ && !ballot_->has_stalled ? ballot_->offered_at + lent_.timeout / 2 : never;
}

/// The block waits for a member that lacks a batch. So the others should have voted.
void core::note_withheld_votes() {
  ballot_->has_stalled = true;
  std::vector<node_id> holders;
  bool is_incomplete = false;
  for (std::size_t at = 0; at < members().seats.size(); ++at) {
    const seat& s = members().seats[at];
    if (ballot_->voters[at] || s.weight == 0 || s.id == self_ || !pace_.reaches(s.id)) continue;
    const auto lacks = [&](const batch_ref& b) {
      return b->origin != s.id && b->size() > light_bytes() && known_.lacks(s.id, *b);
    };
    if (std::ranges::any_of(ballot_->whole->batches, lacks))
      is_incomplete = true;
    else
      holders.push_back(s.id);
  }
  if (!is_incomplete) return;
  for (const node_id id : holders) votes_.withheld(id, now_);
}

void core::keep_time() {
  if (now_ >= supply_at())
    for (const auto& [id, r] : std::exchange(ballot_->requests, {})) sender_.supply(id, *ballot_->whole, r, true);
  if (now_ >= stall_deadline()) note_withheld_votes();
  if (now_ >= batch_deadline()) {
    time_out();
    pace_.failed(now_);
  }
  if (now_ >= stream_deadline() || downlink_.should_hand_over()) time_out();
  if (now_ >= pace_.tell_all_at()) {
    pace_.tell_all_at(never);
    send_timeout(others());
  }
  if (now_ < announce_at_) return;
  announce_at_ = never;
  tell(others());
}

// --- output ---

void core::lead() {
  if (!leads() || ballot_ || has_timed_out() || !chain_.tree().holds(high().block)) return;
  const round at = high().at.view == view() ? round{view(), high().at.step + 1} : round{view(), 0};
  if (at <= signer_.voted()) return time_out(); // a restart has lost the votes for its block
  const std::vector<block_ref> uncommitted = chain_.tree().path_to(high().block);
  std::vector<batch_ref> batches = at.step == 0 ? std::vector<batch_ref>() : pool_.select(uncommitted);
  const bool is_needed = at.step == 0 || !batches.empty() ||
                         std::ranges::any_of(uncommitted, [](const block_ref& b) { return !b->batches.empty(); });
  if (std::exchange(has_untold_, false) && !is_needed) tell(others());
  if (!is_needed) return;
  const block_height height = chain_.tree().height_of(high().block)->next();
  const proposal p{make_block(notary_.tools(), at, height, high(), std::move(batches)), shown().opener};
  const block_ref outline = outline_of(*p.block, [this](const batch&) { return members().names_batches; });
  ballot_ = {p.block, {outline, p.opener}, {}, {}, {}, now_};
  votes_.proposed(members(), now_);
  out_.send(others(), ballot_->offered);
  hold_and_vote(p);
}

answer core::answer_with(const fetch_request& f, std::span<const committed_block> logged) const {
  answer a = chain_.answer_with(f.after, logged);
  for (hotstuff::chain& c : a.chains)
    for (block_ref& b : c.blocks) b = outline_of(*b, [&](const batch& each) { return known_.holds(f.from, each); });
  return a;
}

bool core::is_in_certificate() const {
  const auto own = members().seat_of(self_);
  return own && std::ranges::contains(high().votes, *own, &seat_signature::seat);
}

bool core::lacks_high() const {
  return high().at > chain_.tree().root().at && !chain_.tree().holds(high().block);
}

/// The receipt goes first, because the answers leave out the batches that it lists.
void core::ask_for_missing() {
  if (!lacks_high()) {
    ask_all_at_ = never;
  } else if (ask_all_at_ == never || now_ >= ask_all_at_) {
    if (ask_all_at_ != never)
      for (const node_id id : others()) suspect(id);
    ask_all_at_ = now_ + pace_.timeout(now_) / 4;
  }
  // No leader waits for an origin that has lost its heavy batch in a restart. Each member that it asks would send that.
  const auto is_lost = [this](const batch_ref& b) { return b->is_name && b->origin == self_; };
  if (incomplete_ && std::ranges::any_of(incomplete_->offered.block->batches, is_lost))
    fetches_.set_patience(2 * lent_.timeout);
  else if (!lacks_high())
    fetches_.set_patience(lent_.timeout / 4);
  const node_id source = fetches_.next(now_);
  receipts_.send(bool(source));
  if (source) out_.send({source}, fetch{committed(), high()});
  if (incomplete_ && !std::exchange(incomplete_->is_requested, true))
    out_.send({leader()}, batch_request{incomplete_->offered.block->id, missing_in(*incomplete_->offered.block)});
}

void core::retry_early() {
  if (incomplete_ && incomplete_->offered.block->is_whole()) {
    take(leader(), std::exchange(incomplete_, std::nullopt)->offered);
    moved_ = true;
  }
  while (std::exchange(moved_, false))
    for (const auto& [from, m] : std::exchange(too_early_, {})) take(from, m);
  if (incomplete_ && incomplete_->offered.block->height <= committed()) incomplete_.reset();
}

ready core::take_output() {
  for (bool more = true; std::exchange(more, false);) {
    retry_early();
    known_.rate_lanes();
    keep_time();
    sender_.send(); // ahead of a proposal that names them
    lead();
    while (auto o = out_.release()) {
      const bool is_for_self = std::erase(o->to, self_) != 0;
      out_.send(o->to, o->what);
      if (is_for_self) take(self_, o->what);
      more = more || is_for_self;
    }
  }
  relay_.send();
  ask_for_missing();
  for (const evidence& e : watch_.take_new()) {
    out_.next().accused.push_back(e);
    out_.send(others(), e);
    out_.save();
  }
  QUORUMD_INVARIANT(high().epoch == members().epoch, "the signer's promises belong to the chain's epoch");
  if (out_.next().write) out_.next().write->state = saved();
  return std::exchange(out_.next(), {});
}

millis core::due() const {
  return std::min({batch_deadline(), stream_deadline(), pace_.tell_all_at(), announce_at_, ask_all_at_, relay_.due(),
                   known_.due(), sender_.due(), receipts_.due(), fetches_.due(), supply_at(), stall_deadline()});
}

} // namespace quorumd::hotstuff
