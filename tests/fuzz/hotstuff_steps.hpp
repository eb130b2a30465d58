#pragma once

#include "tests/model/hotstuff/bare_member.hpp"

#include <cstddef>
#include <cstdint>

/// The input of hotstuff_fuzz: a byte for the core's seat, a byte for the seat whose signatures all pass, and steps.
namespace quorumd::fuzz {

inline constexpr std::size_t seats = 4;
inline const hotstuff::model::toy_cluster four_seats{{{1, 1, 1, 1}, {2, 3, 3, 2}}, hotstuff::epoch_number(2), 600};
inline constexpr hotstuff::millis one_wait{150};

/// A lower byte is the seat that sends a message. The message's length and bytes follow.
enum class step : std::uint8_t { stranger = seats, wait, write, lose_stream, restart, count };

} // namespace quorumd::fuzz
