#pragma once

#include <atomic>
#include <cstdint>

namespace quorumd::node {

/// Whether this member writes packed snapshots (storage::snapshot_info). Only those bring a store back in the memory
/// that it had, and a member that cannot read them holds every value whole. So the memory budget counts what packing
/// saves only while the format is packed. One for a node, from any thread.
///
/// Stores that fit only packed stay packed. Otherwise one member with an old program or a wrong setting would cost the
/// cluster its history and its puts. For the same reason, a member that is down changes nothing.
class snapshot_format_choice {
 public:
  /// Without this call at the start, the format stays plain.
  void allow() { state_ = state::undecided; }
  /// Every member supports packed snapshots.
  void all_support() { change_to(state::packed); }
  /// A member is known not to. `fits_plain`: the stores would fit into memory and volume at their full size.
  void one_objects(bool fits_plain) {
    if (fits_plain || !is_packed()) change_to(state::plain);
  }
  /// A group has loaded a packed snapshot, or has applied more than leaders accept without packing.
  void stores_were_packed(bool fits_plain) {
    if (is_undecided() || !fits_plain) change_to(state::packed);
  }

  [[nodiscard]] bool is_packed() const { return state_ == state::packed; }
  [[nodiscard]] bool is_undecided() const { return state_ == state::undecided; }

 private:
  enum class state : std::uint8_t { forbidden, undecided, plain, packed };

  void change_to(state next) {
    if (state_ != state::forbidden) state_ = next;
  }

  std::atomic<state> state_ = state::forbidden;
};

} // namespace quorumd::node
