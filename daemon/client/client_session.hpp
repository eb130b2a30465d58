#pragma once

#include "coro/entropy.hpp"
#include "daemon/client/client.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <utility>

namespace quorumd::client {

/// A client's session with the cluster (thesis 6.3). Its commands take effect once even if they are sent several times.
/// So the client may repeat a command whose outcome is unknown. Belongs to the client's loop; must be destroyed before
/// the client.
class client_session {
 public:
  client_session(client& c, coro::entropy& e)
      : client_(c)
      , entropy_(e) {}
  client_session(const client_session&) = delete;
  client_session& operator=(const client_session&) = delete;

  /// Opens the session. Errors `refused` and `invalid`: the cluster cannot use sessions yet. The cluster ends the
  /// session after idle_max without a command.
  [[nodiscard]] coro::task<boost::system::result<void, call_error>> open(coro::time_point deadline,
                                                                         std::chrono::milliseconds idle_max);
  /// Closes the session, if it is open. Errors are ignored.
  [[nodiscard]] coro::task<void> close(coro::time_point deadline);
  [[nodiscard]] bool is_open() const { return static_cast<bool>(id_); }

  /// One command of the session. Its destruction tells the session that the answer is no longer needed.
  class turn {
   public:
    turn() = default;
    turn(turn&& other) noexcept
        : of_(std::exchange(other.of_, nullptr))
        , sequence_(other.sequence_) {}
    turn& operator=(turn&&) = delete;
    ~turn() {
      if (of_ != nullptr) of_->ended(sequence_);
    }
    /// Pass this to client::call() with repeat::idempotent. Call it anew each time the command is sent.
    [[nodiscard]] kv::session_call call() const;

   private:
    friend class client_session;
    turn(client_session& of, std::uint64_t sequence)
        : of_(&of)
        , sequence_(sequence) {}

    client_session* of_ = nullptr;
    std::uint64_t sequence_ = 0;
  };
  /// Whether another command may begin. Not if too many have begun since the oldest one without an answer.
  [[nodiscard]] bool has_room() const { return ended_.size() < kv::session_window; }
  /// Begins a command. The session must be open and have room.
  [[nodiscard]] turn begin();

 private:
  void ended(std::uint64_t sequence);

  client& client_;
  coro::entropy& entropy_;
  session_id id_;
  std::uint64_t answered_ = 0; ///< all commands up to this one have ended
  std::deque<bool> ended_;     ///< whether each later command has ended
};

} // namespace quorumd::client
