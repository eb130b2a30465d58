#pragma once

#include "consensus/types/ids.hpp"
#include "coro/loop.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace quorumd::node {

/// The cryptography of passwords and tokens. Hashing a password takes a tenth of a second and 32 MiB on purpose, so it
/// runs on threads of its own. Any loop may call it.
class password_hasher {
 public:
  struct token {
    std::string letters; ///< for the client
    std::string digest;  ///< for the log
  };

  /// A log-in that the log has.
  struct grant {
    token secret;
    std::string user;
    std::chrono::milliseconds lifetime{};
    log_index at{};
    std::uint64_t auth_revision = 0;
  };

  virtual ~password_hasher() = default;
  /// How many passwords can be worked on at a time. More than these only wait.
  [[nodiscard]] virtual std::size_t width() const = 0;
  /// Calls `done` on the loop with the hash, which names its method and its salt.
  virtual void hash(std::string password, coro::loop& back, std::function<void(std::string)> done) = 0;
  /// Calls `done` on the loop: whether the hash is of that password. An empty hash is of none, and takes as long.
  virtual void compare(std::string password, std::string hashed, coro::loop& back, std::function<void(bool)> done) = 0;
  /// A digest that only this process can compute, at once.
  [[nodiscard]] virtual std::string keyed_digest(std::string_view password) = 0;
  [[nodiscard]] virtual token new_token() = 0;
  /// Calls `done` on the loop, perhaps at once, with the text that the client shows from now on.
  virtual void write_token(grant g, coro::loop& back, std::function<void(std::string)> done) = 0;
};

} // namespace quorumd::node
