#include "tests/model/hotstuff/adversary.hpp"

#include "consensus/hotstuff/codec.hpp"

#include <algorithm>
#include <variant>

namespace quorumd::hotstuff::model {
namespace {

constexpr node_id liar_id{1};

} // namespace

void signatures::add(const signatures& more) {
  votes.insert(more.votes.begin(), more.votes.end());
  timeouts.insert(more.timeouts.begin(), more.timeouts.end());
}

adversary::adversary(const bounds& b)
    : bounds_(b) {
  for (std::size_t seat = 0; seat < cluster_.size(); ++seat) keys_.emplace_back(test::toy_crypto::key_of(seat));
}

const certificate* adversary::certify(const block& b, std::vector<std::uint8_t> seats) {
  const auto [at, is_new] = certificates_.try_emplace({b.id, seats}, certificate{b.epoch(), b.at, b.id, {}});
  for (const std::uint8_t seat : is_new ? seats : std::vector<std::uint8_t>())
    at->second.votes.push_back({seat, keys_[seat].sign(notary(keys_[0], {}).vote_text(b.epoch(), b.at, b.id))});
  return &at->second;
}

/// Any quorum is as good as another. So a block with a real quorum gets one certificate, with all four votes.
adversary::epoch_facts adversary::facts_of(const committee& c, const signatures& given) {
  epoch_facts f{c, {&certificates_.try_emplace({c.begins_after, {0xff}}, beginning_of(c)).first->second}};
  for (auto at = given.votes.begin(); at != given.votes.end();) {
    const block& b = *blocks_.at(at->first);
    seat_set voters(1);
    for (; at != given.votes.end() && at->first == b.id; ++at) voters.set(at->second);
    if (b.epoch() != c.epoch) continue;
    if (c.is_quorum(voters)) {
      f.certificates.push_back(certify(b, {0, 1, 2, 3}));
    } else if (bounds_.forgeries) {
      for (const std::vector<std::uint8_t>& seats : {std::vector<std::uint8_t>{}, {0}, {0, 0, 0, 0}})
        if (const certificate* q = certify(b, seats); notary(keys_[0], {}).verify(c, *q)) f.certificates.push_back(q);
    }
  }
  return f;
}

std::vector<block_ref> adversary::path_to(const digest& id, epoch_number e) const {
  std::vector<block_ref> path;
  for (auto at = blocks_.find(id); at != blocks_.end() && at->second->epoch() == e;
       at = blocks_.find(at->second->parent.block))
    path.insert(path.begin(), at->second);
  return path;
}

/// The blocks that some member would commit if it saw the certificates.
std::vector<block_ref> adversary::decided_in(const epoch_facts& f) const {
  std::vector<block_ref> longest;
  for (const certificate* q : f.certificates) {
    std::vector<block_ref> path = path_to(q->block, q->epoch);
    const chain_proof proof{{}, *q};
    path.resize(certified_path(path, proof).committed());
    if (path.size() > longest.size()) path.swap(longest);
    if (!path.empty() && path.back()->id != longest[path.size() - 1]->id) throw violation("the chain forks");
  }
  const auto end = std::ranges::find_if(longest, [](const block_ref& b) { return toy_cluster::ends_epoch(*b); });
  if (end != longest.end()) longest.erase(end + 1, longest.end());
  return longest;
}

/// The quorum with the lowest reports allows the most. A forgery lowers the reports, and keeps the signatures.
std::vector<timeout_certificate> adversary::openers(const committee& c, view_number v, const signatures& given) const {
  const notary texts(keys_[0], {});
  seat_set quorum(1);
  for (const signatures::timed_out& t : given.timeouts) {
    if (t.epoch != c.epoch || t.view != v || !c.is_quorum(quorum.set(t.seat))) continue;
    timeout_certificate real{v, {}};
    for (std::uint8_t seat = 0; seat < 4; ++seat)
      real.reports.push_back({seat, t.high, keys_[seat].sign(texts.timeout_text(c.epoch, v, t.high))});
    timeout_certificate lowered = real;
    for (timeout_report& r : lowered.reports) r.high = {};
    if (bounds_.forgeries && texts.verify(c, lowered)) return {lowered};
    return {real};
  }
  return {};
}

void adversary::add_offers(const certificate& parent, view_number v, const std::optional<timeout_certificate>& opener,
                           std::uint64_t how, std::vector<const move*>& to) {
  const auto [at, is_new] = offers_.try_emplace({&parent, v, how});
  const auto known = blocks_.find(parent.block);
  const block_height height = known == blocks_.end() ? block_height(1) : known->second->height.next();
  if (is_new && (opener ? parent.at.view < v : parent.at.view == v))
    at->second.push_back({.what = move::kind::show, .shown = {parent, opener}});
  for (std::uint64_t step = 0; is_new && step < bounds_.steps; ++step)
    for (int variant = 0; variant < (step == 0 ? 1 : bounds_.forgeries ? 3 : 2); ++variant) {
      const bool ends = variant == 1 && parent.epoch.value() < bounds_.epochs;
      const batch words{.origin = variant == 2 ? liar_id.next() : liar_id,
                        .sequence = 1,
                        .boot = {},
                        .body = ends ? last_words : bytes()};
      std::vector<batch_ref> batches(variant == 0 ? 0 : 1, notary(keys_[0], {}).seal(words));
      const block_ref b = make_block(keys_[0], {v, step}, height, parent, std::move(batches));
      if (!signer::is_justified(*b, opener) || (opener && signer::is_justified(*b, std::nullopt))) continue;
      blocks_.emplace(b->id, b);
      at->second.push_back({.what = move::kind::offer, .block = b, .shown = {{}, opener}});
    }
  for (const move& m : at->second) to.push_back(&m);
}

void adversary::add_moves(const epoch_facts& f, const signatures& given, std::vector<const move*>& to) {
  for (view_number v(1); v.value() <= bounds_.views; v = v.next()) {
    const std::vector<timeout_certificate> all = openers(f.members, v.prev(), given);
    for (const certificate* q : f.certificates) {
      add_offers(*q, v, std::nullopt, 0, to);
      for (const timeout_certificate& t : all)
        add_offers(*q, v, t, 1 + t.highest().view.value() * bounds_.steps + t.highest().step, to);
    }
  }
}

std::vector<const move*> adversary::moves(const signatures& given, std::span<const digest> log_ends) {
  std::vector<const move*> all{&time_out_};
  if (bounds_.restarts) all.push_back(&restart_);
  std::set<digest> decided{digest()};
  for (std::optional c = cluster_.committee_of(epoch_number(1), {}); c;) {
    const epoch_facts f = facts_of(*c, given);
    add_moves(f, given, all);
    const std::vector<block_ref> path = decided_in(f);
    for (const block_ref& b : path) decided.insert(b->id);
    const bool ends = !path.empty() && toy_cluster::ends_epoch(*path.back());
    c = ends ? std::optional(cluster_.committee_of(f.members.epoch.next(), path.back()->id)) : std::nullopt;
  }
  for (const digest& id : log_ends)
    if (!decided.contains(id)) throw violation("a member has committed a block that is not decided");
  return all;
}

/// After the end of an epoch, the blocks come as headers, as they do from a log.
answer adversary::answer_to(const certificate& q) const {
  chain c{path_to(q.block, q.epoch), {{}, q}};
  if (c.blocks.empty()) return {};
  const auto end = std::ranges::find_if(c.blocks, [](const block_ref& b) { return toy_cluster::ends_epoch(*b); });
  if (end == c.blocks.end() || q.at.step % 2 == 1) return {{c}};
  for (auto at = end + 1; at != c.blocks.end(); ++at) c.proof.later.push_back(static_cast<const header&>(**at));
  c.blocks.erase(end + 1, c.blocks.end());
  return {{c}};
}

void adversary::play(const move& m, bare_member& at, signatures& given) {
  const committee c = at.engine().members();
  const certificate& needed = m.block ? m.block->parent : m.shown.high;
  if (m.what == move::kind::restart) at.restart({});
  if (m.what == move::kind::time_out) at.engine().time_out();
  if (m.what == move::kind::show && needed.epoch == c.epoch)
    at.engine().take(liar_id, news{m.shown, block_height(number_max)});
  if (m.what == move::kind::offer && needed.epoch == c.epoch)
    at.engine().take(c.leader_of(m.block->at.view), proposal{m.block, m.shown.opener});
  const std::size_t seat = at.id().value() - 1;
  for (bool more = true; std::exchange(more, false);) {
    for (const outgoing& o : at.flush({}).messages) {
      if (const auto* p = std::get_if<proposal>(&o.what)) blocks_.emplace(p->block->id, p->block);
      if (const auto* t = std::get_if<timeout>(&o.what))
        given.timeouts.insert({t->shown.high.epoch, t->shown.view(), t->shown.high.at, seat});
      if (std::holds_alternative<fetch>(o.what)) at.engine().take(o.to.front(), answer_to(needed));
      more = more || std::holds_alternative<fetch>(o.what);
    }
    // A member sends neither vote nor timeout to itself, and may pass them on later.
    const std::optional<saved_state>& saved = at.journal().state;
    if (saved && saved->signer.last_vote) given.votes.emplace(saved->signer.last_vote->block, seat);
    if (saved && saved->signer.timed_out && !std::ranges::any_of(given.timeouts, [&](const auto& t) {
          return t.seat == seat && t.epoch == saved->signer.high.epoch && t.view == saved->signer.timed_out;
        }))
      given.timeouts.insert({saved->signer.high.epoch, saved->signer.timed_out, saved->signer.high.at, seat});
  }
  for (const committed_block& each : at.log())
    for (const batch_ref& b : each.block->batches)
      if (b->origin != liar_id) throw violation("a forged batch is committed");
}

} // namespace quorumd::hotstuff::model
