#pragma once

#include "coro/clock.hpp"

#include <cstddef>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::api {

/// Sealed invitations that wait for their new members (wire/tls/invitation.hpp). They are in this node's memory only,
/// so no other node and no backup can hand one out a second time. From any thread.
class invitations {
 public:
  static constexpr std::size_t kept_max = 64;
  struct kept {
    std::string name; ///< the new member's
    std::string sealed;
    coro::time_point expires;
  };

  /// False: too many are kept. It replaces an earlier invitation for the same name.
  [[nodiscard]] bool keep(const std::string& id, kept k, coro::time_point now) {
    const std::lock_guard lock(mutex_);
    std::erase_if(all_, [&](const auto& each) { return each.second.expires <= now || each.second.name == k.name; });
    if (all_.size() >= kept_max) return false;
    all_[id] = std::move(k);
    return true;
  }
  /// Returns each invitation once.
  [[nodiscard]] std::optional<kept> take(const std::string& id, coro::time_point now) {
    const std::lock_guard lock(mutex_);
    auto found = all_.extract(id);
    if (!found || found.mapped().expires <= now) return std::nullopt;
    return std::move(found.mapped());
  }

  /// This node's use of TLS, which a new member takes over. Its form is the daemon's.
  void set_terms(std::string terms) {
    const std::lock_guard lock(mutex_);
    terms_ = std::move(terms);
  }
  [[nodiscard]] std::string terms() const {
    const std::lock_guard lock(mutex_);
    return terms_;
  }

 private:
  mutable std::mutex mutex_; // no other request takes it
  std::map<std::string, kept> all_;
  std::string terms_;
};

} // namespace quorumd::api
