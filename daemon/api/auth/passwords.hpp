#pragma once

#include "coro/worker.hpp"
#include "daemon/node/keyspace/accounts/password_hasher.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <vector>

namespace quorumd::api {

class live_jwt_keys;

/// Hashes passwords with scrypt (RFC 7914), and also compares them with etcd's bcrypt hashes. Stop the callers' loops
/// before this is destroyed.
class passwords final : public node::password_hasher {
 public:
  struct options {
    std::size_t threads = 2;
    unsigned log_cost = 15;             ///< new hashes use 2^15 blocks: 32 MiB and a tenth of a second
    unsigned bcrypt_cost = 0;           ///< if set, new hashes are bcrypt's, which etcd can compare too
    const live_jwt_keys* jwt = nullptr; ///< tokens are JWTs while these keys can sign
  };
  explicit passwords(const options& o);
  ~passwords() override;

  [[nodiscard]] std::size_t width() const override { return lanes_.size(); }
  void hash(std::string password, coro::loop& back, std::function<void(std::string)> done) override;
  void compare(std::string password, std::string hashed, coro::loop& back, std::function<void(bool)> done) override;
  [[nodiscard]] std::string keyed_digest(std::string_view password) override;
  [[nodiscard]] token new_token() override;
  void write_token(grant g, coro::loop& back, std::function<void(std::string)> done) override;

 private:
  /// A job that knows its place among all.
  struct listed_job;
  template <class Result>
  struct one_job;
  /// A thread, and the number of its jobs whose callers still wait.
  struct lane {
    std::unique_ptr<coro::thread_worker> thread;
    std::size_t jobs = 0;
  };
  enum class job_kind : std::uint8_t { password, signature };
  template <class Result>
  void run(job_kind kind, std::function<Result()> work, coro::loop& back, std::function<void(Result)> done);
  /// The caller holds the mutex.
  [[nodiscard]] lane& lane_for(job_kind kind);

  const options options_;
  std::array<unsigned char, 32> key_{};
  std::mutex mutex_; ///< guards the jobs and the content of the lanes
  std::list<std::unique_ptr<listed_job>> jobs_;
  std::vector<lane> lanes_; ///< their threads end first
  lane signer_;             ///< made for the first JWT. Signatures do not wait for passwords
};

/// The same at once, for tests and the worker threads. The hash names its cost and its salt.
[[nodiscard]] std::string hash_password(std::string_view password, unsigned log_cost);
/// Whether this is a hash that matches_password() can compare with, at a bounded cost.
[[nodiscard]] bool is_password_hash(std::string_view hashed);
[[nodiscard]] bool matches_password(std::string_view password, const std::string& hashed);

} // namespace quorumd::api
