#pragma once

#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/chain_log.hpp"
#include "daemon/node/hotstuff/hotstuff_options.hpp"
#include "daemon/node/hotstuff/own_batches.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

namespace quorumd::node {

/// Connects the core with the book, the log and the other members, and carries out its output. A member that waits for
/// its first snapshot has no core yet. Belongs to the group's loop.
class core_driver final : private hotstuff::application {
 public:
  core_driver(const turn_context& turn, const charter_options& settings, node_id self, wire::peer_sender& transport,
              chain_log& log, peer_lanes& lanes, block_runner& runner, own_batches& batches, hotstuff::journaled kept);

  /// Continues from this book: at the start, and after a snapshot.
  void start_from(const ledger::book& b);
  void take(node_id from, std::span<const std::byte> message);
  void journal_persisted(std::uint64_t number);
  void set_time();
  void carry_out();
  [[nodiscard]] coro::time_point due() const;
  [[nodiscard]] hotstuff::millis now() const;

  /// Null before the first snapshot of a member that has joined.
  [[nodiscard]] hotstuff::core* core() { return core_ ? &*core_ : nullptr; }
  [[nodiscard]] const hotstuff::core* core() const { return core_ ? &*core_ : nullptr; }
  /// As of the last commit. Only if there is a core.
  [[nodiscard]] const ledger::book& book() const { return *book_; }
  /// Whether the core waits, because the operator's charter may lack members of the log's charter.
  [[nodiscard]] bool is_outdated() const { return outdated_ && !core_; }
  /// The newest charter: the book's, or the operator's.
  [[nodiscard]] const ledger::charter& trusted() const;
  [[nodiscard]] std::string name_of(node_id id) const;
  /// How long the oldest write of the journal has waited, and with it this member's vote.
  [[nodiscard]] coro::duration journal_wait() const {
    return syncing_.empty() ? coro::duration() : turn_.loop.now() - syncing_.front().second;
  }
  /// Writes the journal as for a vote. Returns the moment for has_synced(). Only if there is a core.
  [[nodiscard]] coro::time_point try_journal();
  /// Whether all writes of the journal up to that moment are durable.
  [[nodiscard]] bool has_synced(coro::time_point begun) const {
    return syncing_.empty() || syncing_.front().second > begun;
  }

 private:
  /// Measures signing and verifying.
  class timed_crypto final : public hotstuff::crypto {
   public:
    timed_crypto(const hotstuff::crypto& keys, const turn_context& turn)
        : keys_(keys)
        , turn_(turn) {}
    [[nodiscard]] hotstuff::digest hash(std::span<const std::byte> text) const override { return keys_.hash(text); }
    [[nodiscard]] hotstuff::signature sign(std::span<const std::byte> text) const override;
    [[nodiscard]] bool verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                              const hotstuff::signature& s) const override;

   private:
    const hotstuff::crypto& keys_;
    const turn_context& turn_;
  };

  [[nodiscard]] bool accepts(const hotstuff::batch& b) const override;
  [[nodiscard]] std::optional<hotstuff::committee> commit(const hotstuff::block& b) override;
  [[nodiscard]] hotstuff::origin_head head_of(node_id origin) const override { return book_->head_of(origin); }

  void send(const hotstuff::outgoing& o);
  void answer(const hotstuff::fetch_request& f);
  [[nodiscard]] coro::task<void> answer_from_disk(hotstuff::fetch_request f);

  const turn_context& turn_;
  const charter_options& settings_;
  const node_id self_;
  wire::peer_sender& transport_;
  chain_log& log_;
  peer_lanes& lanes_;
  block_runner& runner_;
  own_batches& batches_;
  const timed_crypto crypto_;
  hotstuff::journaled kept_; ///< until the core has it
  std::optional<ledger::book> book_;
  std::optional<hotstuff::core> core_;
  std::deque<std::pair<std::uint64_t, coro::time_point>> syncing_; ///< writes of the journal
  std::set<node_id> reading_for_;
  bool outdated_ = false;
  bool stopped_ = false; ///< a charter needs a later version
};

} // namespace quorumd::node
