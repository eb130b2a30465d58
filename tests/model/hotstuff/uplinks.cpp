#include "tests/model/hotstuff/uplinks.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "tests/model/hotstuff/bare_member.hpp"
#include "tests/sim/prng.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <variant>

namespace quorumd::hotstuff::model {
namespace {

constexpr millis tick{20};
constexpr std::size_t bytes_a_tick = 12'500;
constexpr millis small_wait_max{1500};

/// The streams of one member share its uplink unevenly, as those of TCP do.
class uplink {
 public:
  explicit uplink(sim::prng dice)
      : dice_(dice) {}

  void push(node_id to, const message& m, bool is_bulk) {
    const auto* b = std::get_if<batch_ref>(&m);
    const std::size_t size = b != nullptr ? (*b)->size() : encode(m).size();
    stream& s = streams_[to];
    if (s.share == 0) s.share = dice_.between(400, 500);
    s.queues[is_bulk || size > usual_light_bytes ? 1 : 0].push_back({m, size});
    if (size > usual_light_bytes) large_bytes_ += size;
  }
  void drop(node_id to) { streams_.erase(to); }

  template <class Deliver>
  void carry(const Deliver& deliver) {
    for (std::size_t room = bytes_a_tick, before = 0; std::exchange(before, room) != room;)
      for (auto& [to, s] : streams_) {
        std::deque<packet>& q = s.queues[s.queues[0].empty() ? 1 : 0];
        if (q.empty()) continue;
        const std::size_t part = std::min({room, s.share, q.front().left});
        room -= part;
        q.front().left -= part;
        if (q.front().left != 0) continue;
        deliver(to, q.front().what);
        q.pop_front();
      }
  }
  [[nodiscard]] std::size_t large_bytes() const { return large_bytes_; }

 private:
  struct packet {
    message what;
    std::size_t left = 0;
  };
  struct stream {
    std::size_t share = 0;
    std::array<std::deque<packet>, 2> queues;
  };

  sim::prng dice_;
  std::map<node_id, stream> streams_;
  std::size_t large_bytes_ = 0;
};

enum class trouble : std::uint8_t { none, view_changes, resets, restart, withholds, forks, hangs, asks_for_ever };
constexpr std::array trouble_names{"no fault",  "view changes", "reset streams", "a restart",
                                   "withholds", "forks",        "hangs",         "asks for ever"};

class uplinks_run {
 public:
  explicit uplinks_run(std::uint64_t seed)
      : dice_(seed)
      , trouble_(static_cast<trouble>(seed % trouble_names.size()))
      , cluster_{.rows = {std::vector<std::uint32_t>(dice_.coin() ? 4 : dice_.between(5, 7), 1)},
                 .names_from = epoch_number(1)}
      , faulty_(trouble_ >= trouble::withholds ? cluster_.size() : 0)
      , origin_(trouble_ == trouble::withholds || trouble_ == trouble::forks ? faulty_ : some_correct())
      , victim_(some_correct()) {
    for (std::size_t seat = 0; seat < cluster_.size(); ++seat) {
      members_.emplace_back(cluster_, seat);
      uplinks_.emplace_back(dice_.fork(seat));
    }
  }

  void run() {
    while (now_ < base_timeout) step();
    is_troubled_ = true;
    write_large();
    const millis trouble_at = now_ + tick * dice_.below(300);
    for (; of(origin_).is_waiting(); step()) {
      require(now_ < millis(120'000), "a large batch never counts");
      if (now_ == trouble_at) disturb();
    }
    for (const millis end = now_ + 2 * small_wait_max; now_ < end;) step();
    const std::size_t needed = written_ * (cluster_.size() - 1);
    std::size_t sent = 0;
    for (const bare_member& m : members_) // no rule keeps a faulty origin from repeating its rival
      sent += std::min(uplink_of(m.id()).large_bytes(), m.id() == faulty_ ? needed : SIZE_MAX);
    // A faulty member gets what it asks for. The bytes of a reset stream count, although they never leave.
    const std::size_t allowed = trouble_ == trouble::resets || trouble_ == trouble::forks ? 2 * needed : needed * 3 / 2;
    require(trouble_ == trouble::asks_for_ever || sent <= allowed,
            std::to_string(sent) + " bytes are sent for " + std::to_string(needed));
    require(trouble_ == trouble::view_changes || trouble_ == trouble::restart ||
                std::ranges::all_of(
                    members_,
                    [this](const bare_member& m) { return m.id() == faulty_ || !m.engine().saved().signer.timed_out; }),
            "a member gives up a correct leader");
  }

 private:
  [[nodiscard]] node_id some_correct() { return node_id(dice_.between(1, cluster_.size() - 1)); }
  [[nodiscard]] bare_member& of(node_id id) { return members_[id.value() - 1]; }
  [[nodiscard]] uplink& uplink_of(node_id id) { return uplinks_[id.value() - 1]; }
  void require(bool holds, const std::string& what) const {
    if (!holds)
      throw violation(what + " (" + trouble_names[static_cast<std::size_t>(trouble_)] + ", " +
                      std::to_string(cluster_.size()) + " members, at " + std::to_string(now_.count()) + " ms)");
  }

  void write_large() {
    large_ = of(origin_).write_many(dice_.between(1, 4), bytes(dice_.between(200'000, 1'000'000)));
    for (const batch_ref& b : large_) written_ += b->size();
  }

  /// Whether a rival of the first large batch has counted.
  [[nodiscard]] bool is_displaced(const ready& r) const {
    return !large_.empty() && std::ranges::any_of(r.committed, [&first = *large_.front()](const committed_block& c) {
      return std::ranges::any_of(c.block->batches, [&](const batch_ref& b) {
        return b->origin == first.origin && b->sequence == first.sequence && b->id != first.id;
      });
    });
  }

  void reset(node_id a, node_id b) {
    for (const auto& [at, other] : {std::pair(a, b), std::pair(b, a)}) {
      uplink_of(at).drop(other);
      of(at).engine().stream_lost(other);
      of(at).engine().stream_began(other);
    }
  }

  void disturb() {
    if (trouble_ == trouble::resets && victim_ != origin_) reset(origin_, victim_);
    if (trouble_ != trouble::restart) return;
    of(origin_).restart(now_);
    for (const bare_member& m : members_)
      if (m.id() != origin_) reset(origin_, m.id());
    write_large();
  }

  /// The faulty member never votes, so a quorum may need its victim.
  void lie(node_id to, outgoing o) {
    if (trouble_ == trouble::hangs || std::holds_alternative<vote>(o.what)) return;
    if (auto* b = std::get_if<batch_ref>(&o.what); b != nullptr && to == victim_) {
      if (trouble_ != trouble::forks || (*b)->sequence != 1) return;
      batch rival = **b;
      rival.boot = boot_id(1);
      *b = of(faulty_).engine().signatures().seal(std::move(rival));
    }
    if (auto* r = std::get_if<receipt>(&o.what); r != nullptr && trouble_ == trouble::asks_for_ever)
      for (lane_receipt& l : r->lanes) l = {.origin = l.origin, .counted = l.counted, .asks = to};
    uplink_of(faulty_).push(to, o.what, o.is_bulk);
  }

  void write_small(bare_member& m) {
    millis& since = small_since_[m.id()];
    // Nobody waits for a member that has lost its copy of a large batch. It must get that before its own write counts.
    const auto is_ahead = [&](const bare_member& other) { return other.engine().committed() > m.engine().committed(); };
    const bool falls_behind =
        (trouble_ == trouble::resets || trouble_ == trouble::restart) && std::ranges::any_of(members_, is_ahead);
    if (m.is_waiting())
      return require(now_ <= since + small_wait_max +
                                 (falls_behind ? tick * static_cast<int>(written_ / bytes_a_tick) : millis()),
                     "a small write of member " + std::to_string(m.id().value()) + " stalls");
    since = now_;
    if (dice_.per_mille(50)) m.write({});
  }

  void carry_out(bare_member& m) {
    const ready r = m.flush(now_);
    oracle_.saw(m.id(), r);
    require(r.refused.empty(), "a member is refused");
    if (m.id() == origin_ && is_displaced(r)) write_large();
    for (const outgoing& o : r.messages)
      for (const node_id to : o.to)
        m.id() == faulty_&& is_troubled_ ? lie(to, o) : uplink_of(m.id()).push(to, o.what, o.is_bulk);
  }

  void step() {
    const bool changes_view = trouble_ == trouble::view_changes && now_ % (2 * base_timeout) == millis();
    now_ += tick;
    for (bare_member& m : members_) {
      m.engine().set_time(now_);
      if (changes_view) m.engine().time_out();
      if (m.id() != origin_ && m.id() != faulty_) write_small(m);
      for (std::size_t turns = 0; turns == 0 || m.engine().due() <= now_; ++turns) {
        require(turns <= cluster_.size(), "a core never rests");
        carry_out(m);
      }
    }
    for (const bare_member& m : members_)
      uplink_of(m.id()).carry([&](node_id to, const message& what) { of(to).engine().take(m.id(), what); });
  }

  sim::prng dice_;
  const trouble trouble_;
  const toy_cluster cluster_;
  const node_id faulty_; ///< 0: none
  const node_id origin_; ///< writes the large batches
  const node_id victim_;
  std::deque<bare_member> members_;
  std::deque<uplink> uplinks_;
  safety_oracle oracle_;
  std::map<node_id, millis> small_since_;
  std::vector<batch_ref> large_;
  std::size_t written_ = 0;
  bool is_troubled_ = false;
  millis now_{};
};

} // namespace

void play_behind_uplinks(std::uint64_t seed) {
  uplinks_run(seed).run();
}

} // namespace quorumd::hotstuff::model
