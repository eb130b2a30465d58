#pragma once

#include "consensus/hotstuff/committee.hpp"
#include "consensus/hotstuff/messages.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace quorumd::hotstuff {

/// The current view, the timeouts that members have sent for it, and how long this member waits for its leader. The
/// wait is never measured, because a faulty member controls its own lateness.
class pacemaker {
 public:
  static constexpr millis timeout_max{10'000};
  static constexpr millis calm{60'000};

  pacemaker(millis timeout, millis now)
      : least_(timeout)
      , changed_(now) {}

  /// `opener` is missing in view 1, and if a certificate of the view itself shows that the view has begun.
  void enter(view_number v, std::optional<timeout_certificate> opener, millis now);
  [[nodiscard]] view_number view() const { return view_; }
  [[nodiscard]] const std::optional<timeout_certificate>& opener() const { return opener_; }

  /// A verified timeout for this view.
  void add(const timeout_report& r) { reports_.try_emplace(r.seat, r); }
  [[nodiscard]] seat_set timed_out() const;
  [[nodiscard]] timeout_certificate certify() const;

  /// The configured timeout. It doubles with each failure, and halves after each calm minute.
  [[nodiscard]] millis timeout(millis now) const;
  /// A batch has waited for a whole timeout.
  void failed(millis now);

  /// A member sends its timeout to the next leader first, and to all if no new view follows.
  void tell_all_at(millis at) { tell_all_at_ = at; }
  [[nodiscard]] millis tell_all_at() const { return tell_all_at_; }

  void stream_began(node_id id) { lost_at_[id] = never; }
  void stream_lost(node_id id, millis now) { lost_at_[id] = now; }
  [[nodiscard]] bool reaches(node_id id) const { return lost_at(id) == never; }
  /// Call it after a change of the streams or of the committee.
  void count_streams(const committee& c, node_id self, millis now);
  [[nodiscard]] bool reaches_quorum() const { return quorum_since_ != never; }

  /// When a batch that waits since then ends the view. Timers run only while this member reaches a quorum: a lonely
  /// timeout changes no view, and would keep the member from voting after it has rejoined.
  [[nodiscard]] millis batch_deadline(millis since, millis now) const;
  /// When the view ends for want of a stream to its leader. The time counts from the loss of the stream, so the views
  /// of dead members end at once.
  [[nodiscard]] millis stream_deadline(node_id leader) const;

 private:
  [[nodiscard]] millis lost_at(node_id id) const;
  [[nodiscard]] int doublings(millis now) const;

  millis least_;
  int doublings_ = 0;
  millis changed_; ///< when doublings_ was set
  view_number view_{1};
  millis entered_{};
  std::optional<timeout_certificate> opener_;
  std::map<std::uint8_t, timeout_report> reports_;
  millis tell_all_at_ = never;
  std::map<node_id, millis> lost_at_;
  millis quorum_since_ = never;
};

} // namespace quorumd::hotstuff
