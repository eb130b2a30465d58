#pragma once

#include "consensus/hotstuff/core.hpp"
#include "tests/support/toy_crypto.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <tuple>
#include <vector>

namespace quorumd::hotstuff::model {

/// An oracle has found a fault.
struct violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline constexpr millis base_timeout{1000};

/// Seat i has the id i + 1. The epochs take the rows of weights in turn.
struct toy_cluster {
  std::vector<std::vector<std::uint32_t>> rows;
  epoch_number names_from{number_max}; ///< from this epoch on, proposals name their batches
  std::size_t light_bytes = usual_light_bytes;

  [[nodiscard]] std::size_t size() const { return rows.front().size(); }
  [[nodiscard]] committee committee_of(epoch_number e, const digest& begins_after) const;
  [[nodiscard]] static bool ends_epoch(const block& b);
};

/// A batch with this body ends its epoch.
inline const bytes last_words{std::byte{'E'}};

/// A real core with its journal and its log in memory.
class bare_member final : private application {
 public:
  /// Twins have the same seat and another `life`.
  bare_member(const toy_cluster& c, std::size_t seat, std::uint64_t life = 1);

  [[nodiscard]] core& engine() { return *core_; }
  [[nodiscard]] const core& engine() const { return *core_; }
  [[nodiscard]] node_id id() const { return node_id(seat_ + 1); }

  /// Carries out the core's output. Without `sync`, writes stay in the disk's cache.
  [[nodiscard]] ready flush(millis now, bool sync = true);
  /// A power cut. The member then has streams to all others.
  void restart(millis now);
  void connect_all();
  /// Signs a batch, unless the last one may still count.
  void write(const bytes& body);
  /// Signs batches that follow each other, and returns them.
  std::vector<batch_ref> write_many(std::size_t count, const bytes& body = {});
  [[nodiscard]] bool is_waiting() const { return last_ && head_of(id()).sequence < last_->sequence; }

  [[nodiscard]] const std::vector<committed_block>& log() const { return log_; }
  [[nodiscard]] const journaled& journal() const { return journal_; }

 private:
  [[nodiscard]] bool accepts(const batch&) const override { return true; }
  [[nodiscard]] std::optional<committee> commit(const block& b) override;
  [[nodiscard]] origin_head head_of(node_id origin) const override;
  void start(millis now);
  void check_durable(const outgoing& o) const;

  const toy_cluster& cluster_;
  std::size_t seat_;
  std::uint64_t life_;
  test::toy_crypto crypto_;
  epoch_number epoch_{1};
  std::map<node_id, origin_head> heads_;
  std::optional<core> core_;
  batch_ref last_;

  std::vector<committed_block> log_;
  std::size_t durable_ = 0; ///< entries of the log
  journaled journal_;
  std::vector<journal_write> cached_;
};

/// Checks that all correct members commit the same blocks, and that none votes twice in a round.
class safety_oracle {
 public:
  void committed(const block& b);
  void voted(node_id by, const vote& v);
  /// Looks at everything in a correct member's output.
  void saw(node_id by, const ready& r);

 private:
  std::map<block_height, digest> chain_;
  std::map<std::tuple<node_id, epoch_number, round>, digest> votes_;
};

} // namespace quorumd::hotstuff::model
