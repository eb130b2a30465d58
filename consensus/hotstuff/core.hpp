#pragma once

#include "consensus/hotstuff/batch_pool.hpp"
#include "consensus/hotstuff/chain_state.hpp"
#include "consensus/hotstuff/downlink_watch.hpp"
#include "consensus/hotstuff/fetch_plan.hpp"
#include "consensus/hotstuff/outbox.hpp"
#include "consensus/hotstuff/pacemaker.hpp"
#include "consensus/hotstuff/signer.hpp"
#include "consensus/hotstuff/vote_watch.hpp"

#include "consensus/hotstuff/batch_sender.hpp"
#include "consensus/hotstuff/leader_relay.hpp"
#include "consensus/hotstuff/receipt_writer.hpp"
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {

struct options {
  node_id self;
  digest chain{}; ///< the hash of the first charter
  millis timeout{1000};
  std::size_t light_bytes = usual_light_bytes; ///< the same at all members
};

/// The journal's content at the start.
struct journaled {
  std::optional<saved_state> state; ///< never of a later epoch than the anchor
  std::vector<block_ref> blocks;
};

/// One member's part in pipelined two-chain HotStuff with a stable leader (docs/internals/hotstuff-protocol.md). It has
/// no I/O, clock, randomness or threads, and any message is safe to pass in.
///
/// The owner sets the time, passes input, and then carries out take_output(). It calls take_output() again at due().
class core {
 public:
  core(const options& o, const crypto& c, application& app, anchor from, journaled kept, millis now);
  core(const core&) = delete;
  core& operator=(const core&) = delete;

  // --- input ---
  /// The time never goes back.
  void set_time(millis now) { now_ = now; }
  /// The stream proves who the sender is. Messages may be lost only with the stream, or rarely.
  void take(node_id from, const message& m);
  void stream_began(node_id id);
  void stream_lost(node_id id);
  /// A batch of this member. The core sends it until it counts, or until another one has taken its place.
  void submit(batch_ref own);
  /// The journal's writes up to this number are durable.
  void persisted(std::uint64_t number) { out_.persisted(number); }
  /// The next output writes the journal, although nothing may have changed.
  void save() { out_.save(); }
  /// Gives up the current view. If this member leads it, the others follow at once.
  void time_out();
  /// A snapshot has replaced the chain up to a later block. The application has that state already.
  void jump_to(anchor a);

  // --- output ---
  [[nodiscard]] ready take_output();
  [[nodiscard]] millis due() const;
  /// Whether the next output refuses a member.
  [[nodiscard]] bool has_refused() const { return out_.has_refused(); }
  [[nodiscard]] const chain_state& chain() const { return chain_; }
  /// The answer to a fetch. `logged` begins after the height that was asked for.
  [[nodiscard]] answer answer_with(const fetch_request& f, std::span<const committed_block> logged) const;

  // --- state ---
  [[nodiscard]] const notary& signatures() const { return notary_; }
  [[nodiscard]] const committee& members() const { return chain_.members(); }
  [[nodiscard]] block_height committed() const { return chain_.tree().root().height; }
  [[nodiscard]] millis committed_at() const { return committed_at_; }
  [[nodiscard]] view_number view() const { return pace_.view(); }
  [[nodiscard]] node_id leader() const { return members().leader_of(view()); }
  [[nodiscard]] bool leads() const { return leader() == self_; }
  [[nodiscard]] bool reaches_quorum() const { return pace_.reaches_quorum(); }
  /// Whether this member leads, and its last block has no certificate yet.
  [[nodiscard]] bool awaits_votes() const { return ballot_.has_value(); }
  [[nodiscard]] bool has_timed_out() const { return signer_.state().timed_out >= view(); }
  /// Whether this member lacks the highest certified block that it knows of.
  [[nodiscard]] bool lacks_high() const;
  /// Whether that block's certificate has this member's vote.
  [[nodiscard]] bool is_in_certificate() const;
  [[nodiscard]] bool is_awaited(node_id member) const { return known_.is_awaited(member); }
  [[nodiscard]] millis current_timeout() const { return pace_.timeout(now_); }
  [[nodiscard]] saved_state saved() const { return {signer_.state(), shown().opener, watch_.accusations()}; }
  [[nodiscard]] const std::vector<evidence>& accusations() const { return watch_.accusations(); }
  /// The id of this member's last batch that a block has brought.
  [[nodiscard]] const digest& own_proposed() const { return own_proposed_; }
  /// An origin may have so many bytes under way that need no receipts.
  [[nodiscard]] std::size_t light_bytes() const { return pool_.light_bytes(); }

 private:
  /// The leader's block that waits for votes.
  struct ballot {
    block_ref whole;
    proposal offered;
    std::map<std::uint8_t, signature> votes;
    seat_set voters;
    seat_set supplied; ///< their batch_request is answered
    millis offered_at{};
    std::map<node_id, batch_request> requests{}; ///< their heavy batches are not supplied yet
    bool has_stalled = false;
  };
  /// A proposal of this view that waits for batches.
  struct incomplete {
    proposal offered;
    bool is_requested = false;
  };
  /// Why a message is refused; null if it is not.
  using objection = const char*;

  objection receive(std::size_t from, const proposal& p);
  objection receive(std::size_t from, const vote& v);
  objection receive(std::size_t from, const timeout& t);
  objection receive(std::size_t from, const news& n);
  objection receive(std::size_t from, const fetch& f);
  objection receive(std::size_t from, const answer& a);
  objection receive(std::size_t from, const batch_ref& b);
  objection receive(std::size_t from, const evidence& e);
  objection receive(std::size_t from, const receipt& r);
  objection receive(std::size_t from, const probe& p);
  objection receive(std::size_t from, const batch_request& r);

  [[nodiscard]] bool is_current(node_id from, epoch_number e, const message& m);
  [[nodiscard]] bool is_valid(const certificate& q) const;
  [[nodiscard]] bool is_valid(const batch& b) const;
  [[nodiscard]] objection check_batches(const block& b) const;
  [[nodiscard]] objection complete_and_vote(proposal p);
  [[nodiscard]] bool fill_in(hotstuff::chain& c) const;
  [[nodiscard]] objection learn(node_id from, const standing& s);
  void learn(node_id from, const certificate& q);
  void commit(const digest& block, const chain_proof& proof);
  void follow_chain();
  void offer_own();
  void seat_members();
  void enter(view_number v, std::optional<timeout_certificate> opener);
  void hold_and_vote(const proposal& p);
  void send_timeout(std::vector<node_id> to);

  void keep_time();
  void note_withheld_votes();
  void lead();
  void retry_early();
  void ask_for_missing();
  [[nodiscard]] millis batch_deadline() const;
  [[nodiscard]] millis stream_deadline() const;
  [[nodiscard]] millis supply_at() const;
  [[nodiscard]] millis stall_deadline() const;
  [[nodiscard]] bool votes() const;

  [[nodiscard]] const certificate& high() const { return signer_.state().high; }
  [[nodiscard]] standing shown() const;
  [[nodiscard]] std::vector<node_id> others() const { return lent_.others(); }
  void tell(std::vector<node_id> to) { out_.send(std::move(to), news{shown(), committed()}); }
  void suspect(node_id id);

  const node_id self_;
  const std::size_t light_bytes_;
  application& app_;
  const notary notary_;
  millis now_;
  chain_state chain_;
  signer signer_;
  pacemaker pace_;
  batch_pool pool_;
  fetch_plan fetches_;
  vote_watch watch_;
  outbox out_;
  const core_view lent_;
  leader_relay relay_{lent_};
  vote_record votes_{lent_.timeout};
  availability known_{lent_, votes_};
  batch_sender sender_{lent_, known_};
  receipt_writer receipts_{lent_, known_};
  downlink_watch downlink_{lent_, known_};

  std::vector<batch_ref> own_; ///< the submitted batches that may still count
  std::optional<ballot> ballot_;
  std::optional<incomplete> incomplete_;
  bool has_untold_ = false;              ///< this leader has a certificate that no block has carried yet
  std::map<node_id, message> too_early_; ///< one for each sender: of a later epoch, or without its parent
  bool moved_ = false;                   ///< the chain has grown since those were tried
  digest own_proposed_{};
  millis committed_at_{};
  millis announce_at_ = never;
  millis ask_all_at_{};
};

} // namespace quorumd::hotstuff
