#include "tests/sim/values.hpp"

#include <algorithm>
#include <cstdint>

namespace quorumd::sim {

void pad_randomly(std::string& value, std::size_t bytes, prng p) {
  value.reserve(bytes);
  while (value.size() < bytes)
    for (std::uint64_t bits = p.next(); bits != 0 && value.size() < bytes; bits >>= 6U)
      value += static_cast<char>('0' + bits % 64);
}

void pad_similarly(std::string& value, std::size_t bytes, prng p) {
  const std::size_t own_bytes = value.size();
  if (bytes <= own_bytes) return;
  pad_randomly(value, bytes, prng(p.below(p.below(4) + 1)));
  const std::size_t piece_max = 1 + (bytes - own_bytes) / p.between(8, 200);
  for (std::uint64_t edits = p.below(4); edits != 0; --edits) {
    std::string piece;
    pad_randomly(piece, p.below(piece_max), p.fork(edits));
    value.replace(own_bytes + p.below(value.size() - own_bytes + 1), p.below(piece_max), piece);
  }
  value.resize(bytes, '.');
}

} // namespace quorumd::sim
