// Five encodings of an append with 64 entries.
#include "tests/bench/rpc/appends.hpp"
#include "tests/bench/rpc/problems.hpp"

namespace quorumd::bench {

void encodings(table& t) {
  constexpr std::size_t entries = 64;
  t.columns("entry (bytes)", {"entries/s", "encode (us)", "decode (us)", "on the wire (bytes)"});
  for (const std::size_t bytes : {16, 256, 4096, 65536}) {
    const append_load load{.entries = entries, .entry_bytes = bytes, .under_way = 4, .length = t.round(250)};
    t.compare(with_commas(bytes), append_ways(load, [](const append_result& r) -> figures {
                return {r.appends_per_second * entries, r.encode_us, r.decode_us, r.wire_bytes};
              }));
  }
  t.method("Four appends are in flight on a blocking socket. Times and bytes are for one append. Every decoder "
           "validates its input and reads every byte of every entry. Payloads are binary, so JSON carries them as "
           "base64. Only quorumd's block has checksums: both ends compute a CRC-32C of the frame, and the receiver "
           "checks two more for each entry. Its entries already have their 40-byte headers, because the log stores the "
           "same bytes.");
}

} // namespace quorumd::bench
