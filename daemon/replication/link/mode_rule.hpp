#pragma once

#include "coro/clock.hpp"
#include "daemon/protocol/links.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumd::link {

/// Chooses the mode of a link from the outcomes of its calls. The mode gets worse at once, and better slowly. It begins
/// as cut off.
class mode_rule {
 public:
  /// The copy at a check.
  enum class standing : std::uint8_t {
    caught_up, ///< it is whole, and has reached the revisions of all earlier checks
    near,
    behind, ///< it has not reached the revision of a check within the time between two checks
  };

  explicit mode_rule(coro::duration check_every)
      : check_every_(check_every) {}

  /// A check got all its answers. `slowest` is the longest wait for one.
  void checked(coro::time_point now, coro::duration slowest, standing copy);
  /// A call got no answer.
  void failed(coro::time_point now, std::string why);
  /// A cluster refuses the link. It is cut off until it has written again.
  void refused(coro::time_point now, std::string why);
  void wrote() { is_refused_ = false; }

  [[nodiscard]] client::link_mode mode() const { return mode_; }
  [[nodiscard]] bool is_refused() const { return is_refused_; }
  /// The latest reason for the mode.
  [[nodiscard]] const std::string& why() const { return why_; }

 private:
  void worsen(coro::time_point now, client::link_mode to, std::string why);

  const coro::duration check_every_;
  client::link_mode mode_ = client::link_mode::cut_off;
  std::string why_ = "the link has just started";
  bool is_refused_ = false;
  unsigned failures_ = 0; ///< in a row
  std::optional<coro::time_point> calm_since_;
  std::optional<coro::time_point> left_good_at_;
  unsigned doublings_ = 0; ///< how often the calm time has doubled
};

} // namespace quorumd::link
