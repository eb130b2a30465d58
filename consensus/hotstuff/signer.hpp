#pragma once

#include "consensus/hotstuff/notary.hpp"

#include <optional>
#include <utility>

namespace quorumd::hotstuff {

/// Signs votes and timeouts, and nothing else does. The chain cannot fork while the correct members keep its rules;
/// docs/internals/hotstuff-protocol.md has the proof. The caller has verified every certificate that it passes, and
/// makes state() durable before a signature leaves.
class signer {
 public:
  signer(const notary& n, signer_state s)
      : notary_(n)
      , state_(std::move(s)) {}

  /// Whether the block may follow its parent. A step above 0 needs the certificate of the step before. Step 0 needs the
  /// previous view's timeouts, and a certificate that is as high as each of them reports.
  [[nodiscard]] static bool is_justified(const header& h, const std::optional<timeout_certificate>& opener);

  /// Votes in rising rounds only, and never in a view up to that of the last timeout. It repeats its last vote.
  [[nodiscard]] std::optional<vote> vote_for(const header& h, const std::optional<timeout_certificate>& opener);
  /// Closes the view and all earlier ones. The signature reports the round of the highest certificate.
  [[nodiscard]] signature time_out(view_number v);
  /// A certificate of this epoch.
  void saw(const certificate& q);
  /// The promises of the previous epoch end.
  void begin(const committee& c);

  [[nodiscard]] const signer_state& state() const { return state_; }
  [[nodiscard]] round voted() const { return state_.last_vote ? state_.last_vote->at : round(); }

 private:
  [[nodiscard]] bool is_closed(round at) const;

  const notary& notary_;
  signer_state state_;
};

} // namespace quorumd::hotstuff
