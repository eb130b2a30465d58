#pragma once

#include "daemon/archive/format.hpp"
#include "daemon/archive/stamp_order.hpp"

namespace quorumd::archive {

/// In place of head::recipients, it keeps log_tail::has_undated() across a restart.
inline constexpr std::uint64_t undated_mark = UINT64_MAX;

/// Gathers the entries after the archive's head into the next piece. Does no I/O.
class log_tail {
 public:
  explicit log_tail(head stored);

  [[nodiscard]] const head& stored() const { return stored_; }
  /// Everything that was acknowledged before this time is stored or gathered.
  [[nodiscard]] std::uint64_t gathered_ms() const;
  /// Whether the log is known to have the positions of that head.
  [[nodiscard]] bool has_read(const head& other) const;

  /// Whether it took a command with the stamp kv::undated. Its time does not advance beyond that.
  [[nodiscard]] bool has_undated() const { return has_undated_; }
  /// How often the time stamps went back.
  [[nodiscard]] std::uint64_t setbacks() const { return setbacks_; }

  /// Each group is to be read up to its present end.
  void begin_round();
  /// Nothing if the round has ended, or the piece is full.
  [[nodiscard]] std::optional<client::log_request> next_request() const;
  /// The reply is of the head's cluster, and continues the log.
  [[nodiscard]] result<> take(group_id group, const client::log_reply& r, std::span<const entry> entries);
  [[nodiscard]] bool is_full() const { return sections_.size() >= piece_bytes_usual; }

  /// False while only the members' upkeep has entered the log. The archiver's own token causes some.
  [[nodiscard]] bool has_piece() const { return has_changes_ || is_full(); }
  [[nodiscard]] object_name piece(point_id end) const;
  [[nodiscard]] std::string_view sections() const { return sections_; }
  [[nodiscard]] head head_after(const object_name& piece) const;
  void piece_stored(const object_name& piece);

 private:
  struct cursor {
    client::log_position at;
    std::uint64_t complete_ms = 0;
    bool is_due = true;
    stamp_order stamps{0};
    std::vector<client::log_position> term_ends{}; ///< since the last piece
  };

  head stored_;
  std::vector<cursor> cursors_; ///< by group
  std::string sections_;
  bool has_undated_ = false;
  bool has_changes_ = false;
  std::uint64_t setbacks_ = 0;
};

} // namespace quorumd::archive
