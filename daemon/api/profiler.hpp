#pragma once

#include "coro/loop.hpp"
#include "daemon/protocol/protocol.hpp"

#include <functional>
#include <optional>
#include <string>

namespace quorumd::api {

/// Takes profiles of this process. Any loop may call it.
class profiler {
 public:
  struct outcome {
    std::string error; ///< empty on success
    std::string note;  ///< describes the profile, for a person
    std::string bytes;
  };
  using receiver = std::function<void(const outcome&)>;

  virtual ~profiler() = default;
  /// Starts a profile, and calls `done` once on the loop `back` when it is complete. Returns the reason if it cannot
  /// start. Only one profile runs at a time.
  [[nodiscard]] virtual std::optional<std::string> begin(const void* who, client::profile_request what,
                                                         coro::loop& back, receiver done) = 0;
  /// Ends the profile early if it belongs to `who`. `done` is called all the same.
  virtual void cancel(const void* who) = 0;
};

} // namespace quorumd::api
