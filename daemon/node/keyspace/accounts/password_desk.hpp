#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/accounts/access_guard.hpp"
#include "daemon/node/keyspace/accounts/password_hasher.hpp"
#include "daemon/node/keyspace/accounts/wrong_passwords.hpp"
#include "daemon/node/keyspace/keyspace_context.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::node {

/// A request with a password in clear. It becomes a command without one.
struct password_request {
  enum class kind : std::uint8_t { log_in = 0, add_user = 1, set_password = 2 };
  kind what = kind::log_in;
  std::string name;
  std::string password;
};

/// Takes requests with passwords. It compares or hashes the password, and then proposes the command.
///
/// The requests of one host about one user form a lane, and only a lane's first request is looked at. If its password
/// was proven before, a keyed digest shows that at once. Every other password waits for the hasher, which serves hosts
/// with few wrong passwords first. So each guess costs its lane one hash, however many a client sends at a time, and
/// guesses do not hold up other lanes.
///
/// A user who has its share of the tokens gets its newest token again, instead of one more. So log-ins never end the
/// tokens of other users. Belongs to the group's loop.
class password_desk final : public reply_sink {
 public:
  struct options {
    std::chrono::milliseconds token_idle_max = std::chrono::minutes(5);
    std::size_t waiting_max = 10'000; ///< one host may fill half of it, and so may all hosts with wrong passwords
    /// A user's share of the tokens. While half of the table is in use, the share is one token.
    std::size_t user_tokens_max = 1024;
    std::size_t hashing_max = SIZE_MAX; ///< passwords that the hasher has from this desk at a time
    /// If not 0, the share is also one token while the store has a token for each so many bytes of its quota.
    std::uint64_t quota_per_token = 0;

    /// The share of a tenant. The hasher works in order, so such keyspaces take turns.
    [[nodiscard]] options for_tenant() const {
      options share = *this;
      share.waiting_max /= 4;
      share.hashing_max = 1;
      share.quota_per_token = 4096;
      return share;
    }
  };
  /// Without a hasher, every request is refused.
  password_desk(const options& o, password_hasher* h, const keyspace_context& c, access_guard& guard);

  /// The state must have everything that was acknowledged before the request (read_barrier).
  void ask(const reply_to& to, coro::time_point deadline, const credentials_ref& by, password_request r);
  /// Fails the requests that are past their deadline, and answers wrong passwords whose delay is over.
  void expire(coro::time_point now);
  /// Fails all requests.
  void clear(request_errc why);
  [[nodiscard]] std::size_t size() const { return waiting_ + delayed_.size() + logging_in_.size() + parked_.size(); }

  // The answers of log-ins: the token is added to them.
  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to& to, request_errc why, std::string_view detail) override;
  void flush() override {}

 private:
  struct job {
    reply_to to; ///< without a sink once it has failed
    coro::time_point deadline;
    credentials_ref by;
    password_request what;
    std::string hashed{}; ///< log_in: the user's password, as the state has it
  };
  struct lane {
    std::list<job> jobs;     ///< never empty
    std::uint64_t since = 0; ///< orders the lanes that wait for the hasher
    bool hashing = false;    ///< the hasher has the first job
  };
  using lane_table = std::map<std::pair<std::string, std::string>, lane>; ///< by host and user
  struct proven {
    std::string hashed;
    std::string digest;
    std::optional<password_hasher::grant> newest{}; ///< the user's last log-in at this member
  };
  struct log_in_under_way {
    reply_to to;
    password_hasher::grant made;
    bool proposed = false; ///< it waits for the log, and counts in `proposed_`
  };

  [[nodiscard]] kv::result<void> check(job& j) const;
  [[nodiscard]] bool is_proven(const job& j) const;
  void advance(lane_table::iterator at);
  void work();
  [[nodiscard]] lane_table::iterator next_lane();
  void compared(lane_table::iterator at, bool same);
  void hashed(lane_table::iterator at, std::string_view password);
  void finish(lane_table::iterator at);
  /// Ends the jobs whose deadline has come, or whose client has left.
  void drop(request_errc why, coro::time_point now);
  void count_out(const std::string& host, std::size_t jobs);
  void log_in(const job& j);
  [[nodiscard]] bool has_its_share(const std::string& user) const;
  void log_in_again(const job& j, const password_hasher::grant& newest);
  void hand_out(std::uint64_t id, revision current);
  void settle(log_in_under_way& l);
  void resume(const std::string& user);
  void propose(const reply_to& to, const job& j, const kv::command& c);
  [[nodiscard]] reply_to end_log_in(std::uint64_t id);

  const options options_;
  password_hasher* const hasher_;
  const keyspace_context& context_;
  access_guard& guard_;
  chunk_arena arena_{1024}; ///< small, because every keyspace has one
  lane_table lanes_;
  std::size_t waiting_ = 0; ///< jobs in all lanes
  std::map<std::string, std::size_t> waiting_by_host_;
  std::size_t hashing_ = 0; ///< at most the hasher's width
  wrong_passwords by_host_;
  wrong_passwords by_user_;
  std::multimap<coro::time_point, reply_to> delayed_; ///< wrong passwords, by the time of their answer
  std::map<std::string, proven> proven_;              ///< by user
  std::map<std::uint64_t, log_in_under_way> logging_in_;
  std::map<std::string, std::size_t> proposed_; ///< log-ins that wait for the log, by user
  std::multimap<std::string, job> parked_;      ///< log-ins beyond their user's share, which wait for one of those
  std::uint64_t last_id_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(); ///< the hasher may answer after this is gone
};

} // namespace quorumd::node
