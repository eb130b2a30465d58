#pragma once

#include "wire/byte_buffer.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// Prefixes, time limits and errors of gRPC over HTTP/2.
namespace quorumd::api::etcd {

/// The prefix of each message has a flag for compression and the message's length.
inline constexpr std::size_t prefix_bytes = 5;

/// Reads a grpc-timeout: at most eight digits and a unit (H, M, S, m, u, n). The result is rounded up. Nothing: the
/// text is invalid.
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_timeout(std::string_view text);
/// The length in a prefix, of which all five bytes must be there.
[[nodiscard]] std::size_t message_length(std::string_view prefixed);
/// Writes the prefix of an uncompressed message.
void write_prefix(std::byte* at, std::size_t message_bytes);
/// Erases bytes of a request that were taken. It also frees their memory, because no budget counts unused capacity.
void drop_front(std::string& received, std::size_t bytes);
/// The error text for a path that names no call.
[[nodiscard]] std::string unknown_call(std::string_view path);
/// Appends a grpc.health.v1.HealthCheckResponse and returns its length.
std::size_t write_serving(wire::byte_buffer& out, bool serving);

} // namespace quorumd::api::etcd
