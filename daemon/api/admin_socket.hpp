#pragma once

#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "daemon/kv/decision.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::api {

/// Owns the admin socket at a path. The lock `PATH.lock` protects it, so a socket that a crash left behind is removed,
/// but never one of a running daemon. This object removes the socket and the lock when it is destroyed.
class admin_socket {
 public:
  /// Creates the directory if needed, takes the lock, removes an old socket, and listens. Every user can connect; their
  /// credentials decide what they may do. An error is a sentence with the path.
  struct opened;
  [[nodiscard]] static opened open(coro::loop& owner, coro::network& net, const std::string& path);
  admin_socket(const admin_socket&) = delete;
  admin_socket& operator=(const admin_socket&) = delete;
  ~admin_socket();

 private:
  admin_socket(std::string path, int lock)
      : path_(std::move(path))
      , lock_(lock) {}
  std::string path_;
  int lock_; ///< file descriptor
};

struct admin_socket::opened {
  std::unique_ptr<admin_socket> socket;
  std::unique_ptr<coro::acceptor> acceptor;
  std::string error;        ///< empty: success
  bool lacks_space = false; ///< the error ends when the volume has room
};

/// The users who may use the admin socket: root, the daemon's own user, and those in the configuration.
class admins {
 public:
  /// Takes `NAME` or `NAME:LEVEL`, and looks the names up at once. Returns a sentence for each unknown one.
  [[nodiscard]] std::vector<std::string> add(const std::vector<std::string>& users,
                                             const std::vector<std::string>& groups);
  /// The highest level of the user and the user's groups. Nothing: the user may not use the socket.
  [[nodiscard]] std::optional<kv::admin_level> judge(const coro::credentials& c) const;

 private:
  struct grant {
    std::uint32_t id;
    kv::admin_level level;
  };
  std::vector<grant> users_;
  std::vector<grant> groups_;
};

} // namespace quorumd::api
