#pragma once

#include "config/config.hpp"
#include "daemon/replication/link/links.hpp"
#include "daemon/server/reload.hpp"
#include "wire/tls/network.hpp"
#include "wire/tls/watched_files.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace quorumd::daemon {

/// Keeps this member's links equal to the section `link` and to its files, and logs their modes. Its functions are the
/// main thread's. The links belong to their loop.
class site final : private link::observer {
 public:
  /// `plain` carries the encrypted bytes, and reaches the admin socket.
  site(coro::network& plain, coro::entropy& e)
      : plain_(plain)
      , entropy_(e) {}

  /// With files that cannot be used, the links are cut off until they can. The site's own store must work on.
  void open(const config::settings& s, coro::loop& l);
  /// If a file cannot be used, the report says why. Links with unchanged settings then keep their earlier files.
  void reload(const config::link_settings& s, reloaded& out);
  /// To be called every now and then: reads files that have changed, and warns of a certificate that expires.
  void look(reloaded& out);
  [[nodiscard]] bool has_files() const { return !settings_.ca.empty(); }
  /// After open().
  [[nodiscard]] link::links& links() { return *links_; }
  [[nodiscard]] const link::links& links() const { return *links_; }

 private:
  void mode_changed(const std::string& prefix, client::link_mode now, const std::string& why) override;
  [[nodiscard]] std::string read_files();
  void hand_over(const std::string& fault = {});
  void warn_of_expiry();

  coro::network& plain_;
  coro::entropy& entropy_;
  coro::loop* loop_ = nullptr;
  std::string socket_;
  config::link_settings settings_;
  tls::watched_files files_;
  bool files_are_read_ = false;
  bool is_cut_off_ = false;        ///< by a file that cannot be used
  std::uint64_t certificates_ = 0; ///< see link::way
  std::optional<std::chrono::steady_clock::time_point> warned_;
  // Made for the first link with TLS. They stay, because a link may still use them.
  std::unique_ptr<tls::handshake_workers> worker_;
  std::shared_ptr<tls::live_context> context_;
  std::unique_ptr<tls::secure_network> secure_;
  std::optional<link::links> links_;
};

} // namespace quorumd::daemon
