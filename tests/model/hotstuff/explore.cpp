#include "consensus/hotstuff/byte_cursor.hpp"
#include "tests/model/hotstuff/adversary.hpp"
#include "tests/sim/prng.hpp"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace quorumd::hotstuff::model {
namespace {

digest log_end(const bare_member& m) {
  return m.engine().chain().tree().root().id;
}

/// Each member's state depends only on the moves that it got. So a state of the cluster is three numbers, and a core
/// runs only once for each state and move.
class explorer {
 public:
  explicit explorer(const bounds& b)
      : bounds_(b)
      , liar_(b) {}

  std::uint64_t run() {

    std::deque<state> open{{intern({.seat = 1}), intern({.seat = 2}), intern({.seat = 3})}};
    absl::flat_hash_set<state> seen{open.front()};
    for (; !open.empty(); open.pop_front()) {
      const state s = open.front();
      signatures given;
      for (const std::uint32_t l : s) given.add(locals_[l].given);
      const std::array ends{locals_[s[0]].log_end, locals_[s[1]].log_end, locals_[s[2]].log_end};
      for (const move* m : liar_.moves(given, ends))
        for (std::size_t who = 0; who < s.size(); ++who)
          for (const state& next : bounds_.in_pairs ? without(s, who, m) : std::array{at_one(s, who, m), s})
            if (next != s && seen.insert(next).second) open.push_back(next);
    }
    return seen.size();
  }

 private:
  using state = std::array<std::uint32_t, 3>;
  struct local {
    std::size_t seat = 0;
    std::vector<const move*> path{};
    signatures given{};
    digest log_end{};
    epoch_number epoch{};
  };

  state at_one(state s, std::size_t who, const move* m) {
    s[who] = after(s[who], m);
    return s;
  }

  /// The states after the move at all but one member, and after the move and a timeout. A useless one is `s`.
  std::array<state, 2> without(const state& s, std::size_t spared, const move* m) {
    const std::size_t a = (spared + 1) % 3;
    const std::size_t b = (spared + 2) % 3;
    const state next = at_one(at_one(s, a, m), b, m);
    const state closed = m->block ? s : at_one(at_one(next, a, &time_out_), b, &time_out_);
    const auto votes = [&](std::size_t who) {
      return locals_[next[who]].given.votes.contains({m->block->id, who + 1});
    };
    const auto ends = [&](std::size_t who) { return locals_[next[who]].epoch != locals_[s[who]].epoch; };
    const auto closes = [&](std::size_t who) {
      return locals_[closed[who]].given.timeouts.size() != locals_[s[who]].given.timeouts.size();
    };
    const bool is_useful = m->block ? votes(a) && votes(b) : m->what == move::kind::restart || ends(a) || ends(b);
    return {is_useful ? next : s, closes(a) && closes(b) ? closed : s};
  }

  std::uint32_t after(std::uint32_t from, const move* m) {
    if (const auto known = steps_.find(std::pair(from, m)); known != steps_.end()) return known->second;
    local next{.seat = locals_[from].seat, .path = locals_[from].path};
    next.path.push_back(m);
    return steps_[std::pair(from, m)] = intern(std::move(next));
  }

  std::uint32_t intern(local l) {
    bare_member member(liar_.cluster(), l.seat);
    const move nothing{.what = move::kind::show};
    liar_.play(nothing, member, l.given);
    for (const move* m : l.path) liar_.play(*m, member, l.given);
    l.log_end = log_end(member);
    l.epoch = member.engine().members().epoch;
    const auto [at, is_new] = numbers_.try_emplace(key_of(member, l), static_cast<std::uint32_t>(locals_.size()));
    if (is_new) locals_.push_back(std::move(l));
    return at->second;
  }

  /// Blocks without a vote are left out: the adversary supplies the ancestors of each offer anyway.
  [[nodiscard]] bytes key_of(const bare_member& m, const local& l) const {
    byte_writer w;
    w.put(l.seat, l.log_end, m.engine().view(), m.engine().saved().signer.high.block);
    for (const auto& [block, seat] : l.given.votes) w.put(block);
    for (const signatures::timed_out& t : l.given.timeouts) w.put(t.epoch, t.view, t.high);
    if (bounds_.restarts && m.journal().state) w.put(m.journal().state->signer.high.block);
    return w.take();
  }

  const bounds bounds_;
  adversary liar_;
  const move time_out_{.what = move::kind::time_out};
  std::deque<local> locals_;
  std::map<bytes, std::uint32_t> numbers_;
  absl::flat_hash_map<std::pair<std::uint32_t, const move*>, std::uint32_t> steps_;
};

} // namespace

std::uint64_t explore(const bounds& b) {
  return explorer(b).run();
}

void play_at_random(std::uint64_t seed) {
  sim::prng dice(seed);
  adversary liar({.epochs = dice.between(1, 3),
                  .views = 6,
                  .steps = dice.between(2, 4),
                  .restarts = dice.coin(),
                  .forgeries = true});
  std::deque<bare_member> members;
  for (std::size_t seat = 1; seat < 4; ++seat) members.emplace_back(liar.cluster(), seat);
  signatures given;
  std::set<const move*> tried;
  const std::uint64_t timeouts = dice.between(50, 350);
  for (int turn = 0; turn < 80; ++turn) {
    const std::vector<const move*> all =
        liar.moves(given, std::array{log_end(members[0]), log_end(members[1]), log_end(members[2])});
    const move* m = all[dice.below(all.size())];
    for (int left = 8; left != 0 && tried.contains(m); --left) m = all[dice.below(all.size())];
    if (dice.per_mille(timeouts)) m = all.front();
    tried.insert(m);
    const std::uint64_t spared = dice.below(4);
    for (std::size_t who = 0; who < members.size(); ++who)
      if (who != spared && !dice.per_mille(100)) liar.play(*m, members[who], given);
  }
}

} // namespace quorumd::hotstuff::model
