#include "tests/model/hotstuff/twins.hpp"

#include "tests/sim/prng.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <string>
#include <utility>
#include <variant>

namespace quorumd::hotstuff::model {
namespace {

/// Where it applies, one batch without a body is light.
constexpr std::size_t lane_light_bytes = 200;

bool has(node_set s, std::size_t node) {
  return (s >> node & 1U) != 0;
}

class twins_run {
 public:
  explicit twins_run(const scenario& s)
      : scenario_(s) {
    for (std::size_t seat = 0; seat < s.cluster.size(); ++seat) nodes_.emplace_back(s.cluster, seat);
    for (const std::size_t seat : s.twins) nodes_.emplace_back(s.cluster, seat, 2);
  }

  void play(const phase& p) {
    for (std::size_t n = 0; n < nodes_.size(); ++n) {
      nodes_[n].write(p.ends_epoch ? last_words : bytes(has(p.heavy, n) ? lane_light_bytes : 0));
      if (has(p.time_out, n)) nodes_[n].engine().time_out();
    }
    const auto passes = [&](std::size_t from, std::size_t to, const message&) {
      return has(p.side, from) == has(p.side, to) && !has(p.muted, from);
    };
    for (int hop = p.time_out != 0 ? 4 : 2; hop != 0; --hop) {
      deliver(p.power_cut, passes);
      now_ += p.time_out != 0 ? base_timeout / 4 : millis(1);
    }
    for (std::size_t n = 0; n < nodes_.size(); ++n) {
      if (!has(p.power_cut, n)) continue;
      flush(n, false);
      nodes_[n].restart(now_);
    }
  }

  /// Timeouts that were signed before may end one more view.
  void heal() {
    flying_.clear();
    while (nodes_.size() > scenario_.cluster.size()) nodes_.pop_back();
    for (bare_member& m : nodes_) {
      m.connect_all();
      for (const std::size_t seat : scenario_.then == aftermath::dead ? scenario_.twins : std::vector<std::size_t>())
        if (m.id() != nodes_[seat].id()) m.engine().stream_lost(nodes_[seat].id());
    }
    settle();
    for (int again = 0; again < 2; ++again) await_batches();
    if (scenario_.then == aftermath::censoring && scenario_.cluster.light_bytes == usual_light_bytes) trickle();
  }

 private:
  struct letter {
    std::size_t from;
    outgoing sent;
  };

  [[nodiscard]] bool is_correct(node_id id) const { return std::ranges::count(scenario_.twins, id.value() - 1) == 0; }

  void flush(std::size_t n, bool sync) {
    ready r = nodes_[n].flush(now_, sync);
    if (is_correct(nodes_[n].id())) {
      oracle_.saw(nodes_[n].id(), r);
      for (const refusal& no : r.refused)
        if (is_correct(no.from)) throw violation(std::string("a correct member is refused: ") + no.why);
      for (const evidence& e : r.accused)
        if (is_correct(e.member)) throw violation("a correct member is accused");
    }
    for (outgoing& o : r.messages) flying_.push_back({n, std::move(o)});
  }

  template <class Passes>
  bool deliver(node_set unsynced, const Passes& passes) {
    for (std::size_t n = 0; n < nodes_.size(); ++n) flush(n, !has(unsynced, n));
    const std::vector<letter> letters = std::exchange(flying_, {});
    for (const letter& l : letters)
      for (std::size_t n = 0; n < nodes_.size(); ++n)
        if (std::ranges::count(l.sent.to, nodes_[n].id()) != 0 && passes(l.from, n, l.sent.what))
          nodes_[n].engine().take(nodes_[l.from].id(), l.sent.what);
    return !letters.empty();
  }

  void settle() {
    const auto passes = [&](std::size_t from, std::size_t to, const message& m) {
      if (is_correct(nodes_[from].id()) && is_correct(nodes_[to].id())) return true;
      const auto* b = std::get_if<batch_ref>(&m);
      if (scenario_.then == aftermath::censoring) return b == nullptr || !is_correct((*b)->origin);
      if (scenario_.then != aftermath::withholding) return false;
      return is_correct(nodes_[from].id()) || (b != nullptr ? to % 3 != 0 : !std::holds_alternative<vote>(m));
    };
    for (int hops = 0; deliver(0, passes); ++hops)
      if (hops == 1000) throw violation("the members never stop talking");
  }

  void await_batches() {
    for (bare_member& m : nodes_) m.write({});
    std::set<std::pair<epoch_number, view_number>> views;
    const bare_member& observer = *std::ranges::find_if(nodes_, [&](const auto& m) { return is_correct(m.id()); });
    const auto waits = [&](const bare_member& m) { return is_correct(m.id()) && m.is_waiting(); };
    for (const millis until = now_ + millis(120'000); settle(), std::ranges::any_of(nodes_, waits);) {
      if (!views.empty() && views.begin()->first != observer.engine().members().epoch) views.clear();
      views.emplace(observer.engine().members().epoch, observer.engine().view());
      if (now_ > until) throw violation("a batch of a correct member never counts");
      if (views.size() > scenario_.twins.size() + 2) throw violation("a batch waits for too many views");
      millis due = now_ + (scenario_.then == aftermath::censoring ? base_timeout * 3 / 4 : millis(10'000));
      for (const bare_member& m : nodes_)
        if (is_correct(m.id())) due = std::min(due, m.engine().due());
      if (due <= now_) throw violation("a core asks for a turn in the past");
      now_ = due;
      if (scenario_.then == aftermath::censoring)
        for (const std::size_t seat : scenario_.twins) nodes_[seat].write({});
    }
  }

  /// The faulty members take one batch of a victim at a time, just before its timer ends.
  void trickle() {
    constexpr std::size_t burst = 12;
    constexpr int timeouts_max = 4; // for each view
    bare_member& victim = *std::ranges::find_if(nodes_, [&](const auto& m) { return is_correct(m.id()); });
    for (std::size_t left = nodes_.size(); left != 0 && is_correct(victim.engine().leader()); --left) {
      for (bare_member& m : nodes_) m.engine().time_out();
      settle();
    }
    const std::vector<batch_ref> batches = victim.write_many(burst);
    std::size_t given = 0;
    millis given_at = now_;
    millis view_began = now_;
    for (view_number view = victim.engine().view(); settle(), victim.is_waiting(); now_ += base_timeout / 4) {
      millis timeout{};
      for (const bare_member& m : nodes_) timeout = std::max(timeout, m.engine().current_timeout());
      if (std::exchange(view, victim.engine().view()) != victim.engine().view()) view_began = now_;
      if (now_ > view_began + timeouts_max * timeout) throw violation("a leader lets a member's batches trickle");
      if (given == burst || now_ < given_at + timeout * 3 / 4) continue;
      for (const std::size_t seat : scenario_.twins) nodes_[seat].engine().take(victim.id(), batches[given]);
      ++given;
      given_at = now_;
    }
  }

  const scenario& scenario_;
  std::deque<bare_member> nodes_;
  std::vector<letter> flying_;
  safety_oracle oracle_;
  millis now_{};
};

constexpr std::uint64_t choices = 32; // 16 partitions of five nodes, with and without timeouts

} // namespace

void run(const scenario& s) {
  twins_run r(s);
  for (const phase& p : s.phases) r.play(p);
  r.heal();
}

std::uint64_t enumerated_count(std::size_t phases) {
  std::uint64_t count = 4;
  for (; phases != 0; --phases) count *= choices;
  return count;
}

/// A calm phase comes first, so that the others begin with a block under way. That block ends the first epoch.
scenario enumerated(std::size_t phases, std::uint64_t number) {
  scenario s{.cluster = {{{1, 1, 1, 1}, {3, 2, 3, 3}}, epoch_number(1 + sim::mix(number) / 4 % 3)},
             .twins = {number % 4},
             .phases = {phase{.ends_epoch = true}},
             .then = static_cast<aftermath>(sim::mix(number) % 4)};
  for (number /= 4; phases != 0; --phases, number /= choices)
    s.phases.push_back({.side = static_cast<node_set>(number % 16), .time_out = number % choices >= 16 ? ~0U : 0U});
  return s;
}

scenario drawn(std::uint64_t seed) {
  sim::prng dice(seed);
  scenario s;
  const std::size_t n = dice.coin() ? 4 : dice.between(5, 7);
  s.twins = {dice.below(n)};
  if (n == 7) s.twins.push_back((s.twins[0] + dice.between(1, 6)) % n);
  s.cluster.rows = {std::vector<std::uint32_t>(n, 1)};
  while (s.cluster.rows.size() < 3) {
    toy_cluster one{{{}}};
    for (std::size_t seat = 0; seat < n; ++seat) one.rows[0].push_back(static_cast<std::uint32_t>(dice.below(5)));
    const committee c = one.committee_of(epoch_number(1), {});
    seat_set faulty;
    for (const std::size_t seat : s.twins) faulty.set(seat);
    if (3 * std::max<std::uint64_t>(c.weight_of(faulty), std::ranges::max(one.rows[0])) < c.total())
      s.cluster.rows.push_back(one.rows[0]);
  }
  s.then = static_cast<aftermath>(dice.below(4));
  s.cluster.names_from = epoch_number(dice.pick(std::array<std::uint64_t, 4>{1, 1, 2, number_max}));
  s.cluster.light_bytes = dice.pick(std::array<std::size_t, 3>{0, n * lane_light_bytes, usual_light_bytes});
  const auto some = [&] { return static_cast<node_set>(dice.next()); };
  const auto all_or_some = [&](std::uint64_t chance) {
    return !dice.per_mille(chance) ? 0 : dice.coin() ? ~0U : some();
  };
  const std::uint64_t cuts = dice.coin() ? 0 : 150;
  node_set side = 0;
  for (std::uint64_t left = dice.between(8, 16); left != 0; --left) {
    if (dice.coin()) side = dice.per_mille(250) ? 0 : some();
    s.phases.push_back({.side = side,
                        .muted = dice.per_mille(200) ? 1U << dice.below(n) : 0,
                        .time_out = all_or_some(300),
                        .power_cut = all_or_some(cuts),
                        .heavy = some(),
                        .ends_epoch = dice.per_mille(80)});
  }
  return s;
}

} // namespace quorumd::hotstuff::model
