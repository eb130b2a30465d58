#pragma once

#include "tests/model/hotstuff/bare_member.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

/// Seat 0 of four lies. It also controls the network and every leader's stream, and sends anything that it can sign or
/// assemble from the signatures of the three correct members.
namespace quorumd::hotstuff::model {

struct bounds {
  std::uint64_t epochs = 1;
  std::uint64_t views = 2; ///< in each epoch
  std::uint64_t steps = 2; ///< in each view
  bool restarts = false;
  /// For explore(): each move goes to two members at once, and counts only if it brings a quorum's signatures or ends
  /// their epoch. A signature outside a quorum only restricts its signer, so this loses few games and reaches further.
  bool in_pairs = false;
  bool forgeries = false; ///< it also sends certificates without a real quorum, and batches in other members' names
};

struct move {
  enum class kind : std::uint8_t { offer, show, time_out, restart };
  kind what = kind::time_out;
  block_ref block{}; ///< offer
  standing shown{};  ///< show; an offer uses only the opener
};

/// The signatures that correct members have given.
struct signatures {
  struct timed_out {
    epoch_number epoch;
    view_number view;
    round high;
    std::size_t seat = 0;
    friend auto operator<=>(const timed_out&, const timed_out&) = default;
  };
  std::set<std::pair<digest, std::size_t>> votes; ///< block and seat
  std::set<timed_out> timeouts;

  void add(const signatures& more);
};

class adversary {
 public:
  explicit adversary(const bounds& b);

  [[nodiscard]] const toy_cluster& cluster() const { return cluster_; }
  /// Everything that it can do with these signatures. Throws a violation if they decide two chains, or if a member's
  /// log has left the decided one.
  [[nodiscard]] std::vector<const move*> moves(const signatures& given, std::span<const digest> log_ends);
  /// Plays the move at a correct member, and notes the member's new signatures.
  void play(const move& m, bare_member& at, signatures& given);

 private:
  struct epoch_facts {
    committee members;
    std::vector<const certificate*> certificates;
  };
  [[nodiscard]] epoch_facts facts_of(const committee& c, const signatures& given);
  [[nodiscard]] std::vector<block_ref> decided_in(const epoch_facts& f) const;
  [[nodiscard]] std::vector<timeout_certificate> openers(const committee& c, view_number v,
                                                         const signatures& given) const;
  void add_moves(const epoch_facts& f, const signatures& given, std::vector<const move*>& to);
  void add_offers(const certificate& parent, view_number v, const std::optional<timeout_certificate>& opener,
                  std::uint64_t how, std::vector<const move*>& to);
  [[nodiscard]] const certificate* certify(const block& b, std::vector<std::uint8_t> seats);
  [[nodiscard]] std::vector<block_ref> path_to(const digest& id, epoch_number e) const;
  [[nodiscard]] answer answer_to(const certificate& q) const;

  const bounds bounds_;
  const toy_cluster cluster_{{{1, 1, 1, 1}, {3, 2, 3, 3}}};
  std::vector<test::toy_crypto> keys_;
  std::map<digest, block_ref> blocks_;
  std::map<std::pair<digest, std::vector<std::uint8_t>>, certificate> certificates_;
  /// By the certificate, the view, and the opener. The moves never change their places.
  std::map<std::tuple<const certificate*, view_number, std::uint64_t>, std::deque<move>> offers_;
  const move time_out_{.what = move::kind::time_out};
  const move restart_{.what = move::kind::restart};
};

/// Visits every state that the moves reach. Returns their number.
std::uint64_t explore(const bounds& b);
/// A random game, with wider bounds than explore() can cover.
void play_at_random(std::uint64_t seed);

} // namespace quorumd::hotstuff::model
