// The share of encoding and decoding in the round trip of one message.
#include "tests/bench/rpc/appends.hpp"
#include "tests/bench/rpc/problems.hpp"

namespace quorumd::bench {

void round_trip(table& t) {
  constexpr std::size_t entry_bytes = 250;
  t.columns("message (KB)", {"round trip (us)", "encode and decode (us)", "share (%)"});
  for (const std::size_t kb : {1, 10, 100}) {
    const append_load load{.entries = kb * 1000 / entry_bytes, .entry_bytes = entry_bytes, .length = t.round(200)};
    t.compare(with_commas(kb), append_ways(load, [](const append_result& r) -> figures {
                const double coding_us = r.encode_us + r.decode_us;
                return {r.round_trip_us, coding_us, 100 * coding_us / r.round_trip_us};
              }));
  }
  t.method("One append with entries of 250 bytes is in flight on a blocking socket. All ways get the same 16-byte "
           "acknowledgement. Times are medians. Loopback has no delay, so the share is smaller on a real network.");
}

} // namespace quorumd::bench
