#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quorumd::coro {

using duration = std::chrono::steady_clock::duration;
using time_point = std::chrono::steady_clock::time_point;

/// The interface to time. The clock is monotonic, and virtual in the simulator.
class clock {
 public:
  virtual ~clock() = default;
  [[nodiscard]] virtual time_point now() const = 0;
  /// Microseconds since an arbitrary moment. The count continues while the machine sleeps.
  [[nodiscard]] virtual std::uint64_t boot_us() const {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(now().time_since_epoch()).count());
  }
  /// Milliseconds since 1970 by the machine's calendar clock. Only for display and timetables: it may jump.
  [[nodiscard]] virtual std::uint64_t calendar_ms() const { return boot_us() / 1000; }
  /// Reports work that the caller did on its loop, counted in visited records. Real time passes by itself; virtual time
  /// passes through this call.
  virtual void worked(std::size_t /*visits*/) const {}
};

class steady_clock final : public clock {
 public:
  [[nodiscard]] time_point now() const override { return std::chrono::steady_clock::now(); }
  [[nodiscard]] std::uint64_t boot_us() const override;
  [[nodiscard]] std::uint64_t calendar_ms() const override;
};

} // namespace quorumd::coro
