#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

namespace quorumd::kv {

/// Maximum number of sessions. This and the limits below are constants, since every node must judge alike.
inline constexpr std::size_t sessions_max = 1024;
/// Maximum size of the answers that are kept for one session: keys, values, and an overhead for each answer, key and
/// operation.
inline constexpr std::size_t session_answer_bytes_max = std::size_t{32} * 1024;
/// If the maximum of sessions is open, a new one replaces the one that was idle longest, provided that this was at
/// least this long.
inline constexpr std::uint64_t session_kept_ms_least = 60'000;

/// A reply that owns its bytes.
class owned_reply {
 public:
  explicit owned_reply(const reply& r);
  owned_reply(const owned_reply&) = delete;
  owned_reply& operator=(const owned_reply&) = delete;

  [[nodiscard]] const reply& get() const { return reply_; }

 private:
  reply reply_;
  std::unique_ptr<char[]> bytes_;
};

/// The outcome of a session's command, kept in case the client sends the command again.
struct kept_answer {
  struct plain_put {}; ///< it took effect; nothing about the previous version was asked for
  struct not_kept {};  ///< it took effect; its answer was too large

  std::uint64_t sequence = 0;
  revision after; ///< the store's revision after the command
  std::variant<plain_put, not_kept, error, std::shared_ptr<const owned_reply>> what;

  /// The answer to a repeated request. The views are valid as long as this object.
  [[nodiscard]] result<reply> answer() const;
};

/// One client's session (thesis 6.3).
struct session_record {
  session_id id;
  std::uint64_t idle_ms_max = 0;
  std::uint64_t used_ms = 0;    ///< the log's time of the session's last command
  std::uint64_t answered = 0;   ///< the client sends no command up to this one again
  log_index user;               ///< the entry that added the user whose session it is; 0: none was needed
  std::deque<kept_answer> kept; ///< the answers of later commands, ascending
  std::size_t kept_bytes = 0;   ///< the size of the kept replies

  [[nodiscard]] const kept_answer* find(std::uint64_t sequence) const;
};

/// The sessions of all clients, a part of the state: at most sessions_max, each with at most session_window answers. A
/// session ends when it is closed, or was idle too long by the log's time.
class sessions {
 public:
  /// The id derives from the log entry and the nonce, so it is unique.
  [[nodiscard]] result<session_id> open(log_index at, const open_session& o, log_index user = {});
  [[nodiscard]] result<void> close(session_id id);
  /// Advances the log's time and ends the sessions that have expired.
  void pass(std::uint64_t ms);

  /// The answer to a command that was carried out before, or must be refused. Empty: carry it out, then call settle().
  /// The views are valid until the session's next settle() or end.
  [[nodiscard]] std::optional<result<reply>> known(const session_call& c) const;
  /// Keeps the command's outcome until the client acknowledges the answer.
  void settle(const session_call& c, const result<reply>& r);

  /// Whether there is such a session, and it is this user's.
  [[nodiscard]] bool is_of(session_id id, log_index user) const;

  [[nodiscard]] std::size_t size() const { return all_.size(); }
  /// The log's time: the milliseconds that leaders have counted.
  [[nodiscard]] std::uint64_t now_ms() const { return now_ms_; }
  /// A hash of the sessions, without the bytes of kept answers; 0 if there never was a session.
  [[nodiscard]] std::uint64_t hash() const;
  /// The same hash, computed anew. For tests.
  [[nodiscard]] std::uint64_t recompute_hash() const;

  /// All sessions as they are now. No copy is made until one of them changes.
  [[nodiscard]] std::vector<std::shared_ptr<const session_record>> capture() const;
  /// Adds a session from a snapshot. Returns `snapshot_record` if it contradicts itself or others. The size of its
  /// answers is not a reason to refuse it.
  [[nodiscard]] result<void> restore(session_record s);
  void restore_time(std::uint64_t ms) { now_ms_ = ms; }

 private:
  using table = std::map<session_id, std::shared_ptr<session_record>>;

  [[nodiscard]] session_record& edit(table::iterator at);
  void end(table::iterator at);
  void use(session_record& s, std::uint64_t answered);
  [[nodiscard]] std::size_t counted(const kept_answer& k) const;
  [[nodiscard]] kept_answer keep(std::uint64_t sequence, const result<reply>& r, std::size_t bytes_left) const;

  table all_;
  std::uint64_t now_ms_ = 0;
  std::uint64_t hash_ = 0; ///< the sum over the sessions
};

} // namespace quorumd::kv
