#pragma once

#include "consensus/hotstuff/committee.hpp"
#include "consensus/hotstuff/messages.hpp"

#include <cstddef>
#include <optional>

namespace quorumd::hotstuff {

/// Knows the texts that members sign, and checks signatures. Each text names its kind and the chain, so a signature is
/// worthless anywhere else.
class notary {
 public:
  /// `chain` is the hash of the first charter.
  notary(const crypto& c, const digest& chain)
      : crypto_(c)
      , chain_(chain) {}

  [[nodiscard]] const crypto& tools() const { return crypto_; }

  [[nodiscard]] bytes vote_text(epoch_number e, round at, const digest& block) const;
  [[nodiscard]] bytes timeout_text(epoch_number e, view_number v, round high) const;
  /// Gives the batch its id and this member's signature. It names no epoch, because it may count in a later one.
  [[nodiscard]] batch_ref seal(batch b) const;

  [[nodiscard]] bool verify(const public_key& key, const batch& b) const;
  [[nodiscard]] bool verify(const public_key& key, const vote& v) const;
  [[nodiscard]] bool verify(const public_key& key, const evidence& e) const;
  [[nodiscard]] bool verify(const committee& c, view_number v, const timeout_report& r) const;
  [[nodiscard]] bool verify(const committee& c, const timeout_certificate& t) const;
  /// `own` is a vote that seat `own_seat` has signed. It needs no check.
  [[nodiscard]] bool verify(const committee& c, const certificate& q, const std::optional<vote>& own = {},
                            std::size_t own_seat = 0) const;

 private:
  [[nodiscard]] bytes batch_text(const digest& id) const;

  const crypto& crypto_;
  digest chain_;
};

/// The certificate from which the epoch starts.
[[nodiscard]] inline certificate beginning_of(const committee& c) {
  return {.epoch = c.epoch, .at = {}, .block = c.begins_after, .votes = {}};
}

} // namespace quorumd::hotstuff
