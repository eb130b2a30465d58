#pragma once

#include "daemon/api/session/client_profile.hpp"
#include "daemon/api/session/request_trace.hpp"
#include "metrics/recent.hpp"

#include <memory>
#include <span>
#include <vector>

namespace quorumd::api {

struct request_sample {
  std::shared_ptr<const client_profile> client;
  key_start key;
  std::uint32_t request_bytes = 0;
  std::uint32_t reply_bytes = 0;
  bool is_write = false;
  double rate = 0; ///< it stands for this many requests a second
};

/// Keeps a uniform sample of one loop's recent requests, in fixed memory (reservoir sampling). Belongs to that loop.
class traffic_sketch {
 public:
  static constexpr std::size_t samples_max = 256; ///< in a period

  explicit traffic_sketch(coro::time_point now)
      : periods_(now) {}

  void add(trace_list answered, const std::shared_ptr<client_profile>& client, coro::time_point now);
  void append_to(std::vector<request_sample>& all, coro::time_point now);

 private:
  struct reservoir {
    std::vector<request_sample> samples = std::vector<request_sample>(samples_max);
    std::uint64_t seen = 0;

    void clear() { seen = 0; }
  };

  metrics::recent<reservoir, coro::time_point> periods_;
  std::uint64_t random_ = 0;
};

/// The busiest clients and prefixes, in descending order. A connection with under a twentieth of the requests counts
/// with the others of its host, user and user agent. Such a folder counts with its parent.
[[nodiscard]] client::clients_reply busiest_in(std::span<const request_sample> samples);

} // namespace quorumd::api
