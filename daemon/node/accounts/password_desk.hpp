#pragma once

#include "coro/clock.hpp"
#include "coro/loop.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/accounts/password_hasher.hpp"
#include "daemon/node/requests/credentials.hpp"
#include "daemon/node/requests/request.hpp"

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// A request with a password in clear. It becomes a command without one.
struct password_request {
  enum class kind : std::uint8_t { log_in = 0, add_user = 1, set_password = 2 };
  kind what = kind::log_in;
  std::string name;
  std::string password;
};

/// Takes requests with passwords. It compares or hashes the password, and then proposes the command. Passwords wait in
/// order, a few are worked on at a time, and one whose client has stopped waiting is not worked on. A password that was
/// proven once is kept as a keyed digest until it changes. Belongs to the group's loop.
class password_desk final : public reply_sink {
 public:
  struct options {
    std::chrono::milliseconds token_idle_max = std::chrono::minutes(5);
    std::size_t waiting_max = 10'000;
  };
  struct seams {
    coro::loop& loop;
    /// The state that is applied now.
    std::function<const kv::store&()> state;
    /// Takes the command as a client's.
    std::function<void(write_request)> propose;
    /// Answers requests and flushes their sinks.
    std::function<void(const reply_to&, const kv::result<kv::reply>&)> wrote;
    std::function<void(const reply_to&, request_errc)> failed;
    /// Sees to a turn of the group: a password was worked on, and what came of it is to leave.
    std::function<void()> wake;
  };
  /// Without a hasher, every request is refused.
  password_desk(const options& o, password_hasher* h, seams s);
  ~password_desk() override;

  /// The state must have everything that was acknowledged before the request (current_waits).
  void ask(const reply_to& to, coro::time_point deadline, const credentials_ref& by, password_request r);
  /// Refuses what is not worked on and past its deadline.
  void expire(coro::time_point now);
  /// Refuses everything.
  void clear(request_errc why);
  [[nodiscard]] std::size_t size() const { return waiting_.size() + worked_on_.size(); }

  // The answers of log-ins: the token is added to them.
  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to& to, request_errc why, std::string_view detail) override;
  void flush() override {}

 private:
  struct job {
    std::uint64_t id = 0;
    reply_to to;
    coro::time_point deadline;
    credentials_ref by;
    password_request what;
    std::string hashed; ///< log_in: the user's password, as the state has it
  };
  struct proven {
    std::string hashed;
    std::string digest;
  };
  struct log_in_under_way {
    reply_to to;
    std::string letters;
  };

  [[nodiscard]] kv::result<void> check(job& j) const;
  void work();
  void begin(const std::shared_ptr<job>& j);
  [[nodiscard]] std::shared_ptr<job> take_back(std::uint64_t id);
  void compared(const job& j, bool same);
  void hashed(const job& j, std::string_view password);
  void log_in(const job& j);
  void propose(const job& j, const kv::command& c);

  const options options_;
  password_hasher* const hasher_;
  const seams seams_;
  chunk_arena arena_;
  std::deque<std::shared_ptr<job>> waiting_;
  std::vector<std::shared_ptr<job>> worked_on_;     ///< as many as the hasher is wide
  absl::flat_hash_map<std::string, proven> proven_; ///< by user; never iterated
  absl::flat_hash_map<std::uint64_t, log_in_under_way> logging_in_;
  std::uint64_t last_id_ = 0;
  std::shared_ptr<password_desk*> alive_; ///< null once this is gone: the hasher may answer later
};

} // namespace quorumd::node
