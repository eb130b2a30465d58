#pragma once

#include "daemon/node/common/requests/request.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace quorumd::node {

/// The answer to clients that ask a witness for data.
inline constexpr const char* witness_refusal =
    "this member is a witness, which votes and holds no data: ask another member";

/// Decides which requests get in. A member that stops, was removed, or has a corrupt state serves nobody, and a witness
/// answers only what needs no data. Belongs to the group's loop.
class admission {
 public:
  struct refusal {
    request_errc why = request_errc::none;
    std::string_view detail{};

    [[nodiscard]] explicit operator bool() const { return why != request_errc::none; }
  };

  explicit admission(bool witness)
      : witness_(witness) {}

  [[nodiscard]] bool is_witness() const { return witness_; }
  [[nodiscard]] refusal objection_to(const write_request& r) const;
  [[nodiscard]] refusal objection_to(const read_request& r) const;

  /// The node stops: refuses new requests of its own clients, except for further pages of an answer. Requests of other
  /// members still get in, and go to the successor with the writes that wait.
  void close() { closed_ = true; }
  [[nodiscard]] bool is_closed() const { return closed_; }
  /// After close(): no successor takes requests of other members. True at the first call.
  bool stop_passing_on() { return std::exchange(passes_on_, false); }

  /// Why this member's state is corrupt; empty if it is not.
  [[nodiscard]] const std::string& corrupt() const { return corrupt_; }
  void set_corrupt(std::string why) { corrupt_ = std::move(why); }
  /// How this member was removed, in words; empty if it is a member.
  void set_removed(std::string how) { removed_ = std::move(how); }

 private:
  [[nodiscard]] refusal objection_to_all() const;
  [[nodiscard]] bool is_closed_to(const reply_to& to) const;

  const bool witness_;
  bool closed_ = false;
  bool passes_on_ = true;
  std::string corrupt_;
  std::string removed_;
};

} // namespace quorumd::node
