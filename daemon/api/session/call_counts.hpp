#pragma once

#include "metrics/histogram.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>

namespace quorumd::api {

namespace etcd {
enum class method : std::uint8_t;
}

/// Counts the calls of etcd's API, and how they ended. Unknown calls do not count, nor do calls of clients beyond
/// limits.clients_max.
struct call_counts {
  static constexpr std::size_t codes = 17;        ///< gRPC's status codes
  static constexpr std::size_t method_count = 56; ///< the values of etcd::method

  struct of_method {
    std::uint64_t started = 0;
    std::uint64_t received = 0;               ///< messages
    std::uint64_t sent = 0;                   ///< messages
    std::array<std::uint64_t, codes> ended{}; ///< by grpc_code
  };

  [[nodiscard]] of_method& operator[](etcd::method m) { return methods[static_cast<std::size_t>(m)]; }
  void merge(const call_counts& o) {
    received_bytes += o.received_bytes;
    sent_bytes += o.sent_bytes;
    for (const auto& [m, took] : o.times) times[m].merge(took);
    for (std::size_t i = 0; i < methods.size(); ++i) {
      methods[i].started += o.methods[i].started;
      methods[i].received += o.methods[i].received;
      methods[i].sent += o.methods[i].sent;
      for (std::size_t c = 0; c < codes; ++c) methods[i].ended[c] += o.methods[i].ended[c];
    }
  }

  std::array<of_method, method_count> methods{};
  std::map<etcd::method, metrics::histogram> times; ///< from a call's first bytes to its end
  std::uint64_t received_bytes = 0;                 ///< in messages
  std::uint64_t sent_bytes = 0;
};

} // namespace quorumd::api
