#pragma once

#include "coro/entropy.hpp"
#include "daemon/archive/core/actions.hpp"
#include "daemon/archive/core/chain_base.hpp"
#include "daemon/archive/core/cluster_time.hpp"

namespace quorumd::archive {

/// Why a branch cannot continue.
enum class gap_cause : std::uint8_t {
  entries_lost,
  head_lost,
  other_cluster,
  log_dropped,
  undated_writes,
  clock_set_back,
  future_write,
};

/// Where a branch begins.
struct attachment {
  std::string history;
  head end;
  bool continues = false; ///< `end` is the history's head, and no new point
  bool has_log = true;    ///< false for HotStuff
};

/// The chain that one archiver extends. It decides whether a member's replies continue the chain, and which head is
/// true of it. A gap ends it for good.
class branch {
 public:
  /// `own_recipients` is a hash of the archiver's public keys.
  branch(const attachment& at, std::uint64_t own_recipients);

  [[nodiscard]] const std::string& history() const { return history_; }
  [[nodiscard]] bool has_log() const { return has_log_; }
  [[nodiscard]] const log_tail& tail() const { return tail_; }
  [[nodiscard]] chain_base& base() { return base_; }
  [[nodiscard]] std::optional<gap_cause> gap() const { return gap_; }
  [[nodiscard]] std::string gap_text() const;

  void begin_round();
  /// Nothing if the round has ended, or the piece is full.
  [[nodiscard]] std::optional<client::log_request> next_request() const;
  /// `time` has taken the reply.
  [[nodiscard]] result<> take(group_id group, member_reply r, cluster_time& time, coro::time_point now,
                              coro::entropy& ids);

  /// A rollback ends every connection. It may spare this branch's position, but not that of another archiver. So what
  /// came over a new connection is stored only after a check of the history's head.
  [[nodiscard]] bool needs_check() const { return trusted_.has_value(); }
  /// Whether the cluster is known to have the log up to that head.
  [[nodiscard]] bool has_read(const head& other) const;
  void checked(bool has_head, bool is_lost);

  void piece_stored(const object_name& piece);
  void seal_stored();
  /// An object of the kind `end`. It must be stored before another chain replaces the head.
  [[nodiscard]] const std::optional<object_name>& unstored_end() const { return end_; }
  void end_stored() { end_.reset(); }

  struct head_offer {
    head value;
    bool is_behind = false; ///< the cluster has more, so another archiver's head may be better
    bool is_due = false;    ///< otherwise the stored head is recent enough
  };
  /// Nothing if the stored head must stay.
  [[nodiscard]] std::optional<head_offer> next_head(bool is_behind, bool is_last) const;
  /// Whether the head that another archiver has stored is better than the offered one.
  [[nodiscard]] bool yields_to(const head& other, const head& offered);
  void head_stored(const head& h) { written_ = h; }

 private:
  [[nodiscard]] std::optional<gap_cause> gap_in(const client::log_reply& r, std::span<const entry> entries,
                                                const cluster_time& time, coro::time_point now) const;
  void end_here();

  const std::string history_;
  const bool has_log_;
  log_tail tail_;
  chain_base base_;
  std::optional<gap_cause> gap_;
  std::string member_; ///< it sent the last reply
  bool round_ended_ = false;
  std::optional<object_name> end_;
  head written_{};
  std::uint64_t others_ms_ = 0;     ///< the time of another archiver's head, which this one has left in place
  std::uint64_t connections_ = 0;   ///< at the last reply
  std::optional<log_tail> trusted_; ///< the tail before a new connection, until checked()
};

} // namespace quorumd::archive
