#pragma once

#include "coro/net.hpp"
#include "coro/task.hpp"
#include "wire/request_error.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

/// The start of a connection, before a session serves it. To give these functions a time limit, close the stream.
namespace quorumd::api {

enum class spoken : std::uint8_t { native, http_2, http_1, invitation };

struct opening {
  boost::system::error_code error{};     ///< the connection ended first
  std::optional<std::string> keyspace{}; ///< the name in a client::keyspace_greeting, unchecked
  std::array<std::byte, 4> first{};      ///< the protocol's first bytes
  spoken protocol = spoken::native;
};

[[nodiscard]] coro::task<opening> read_opening(coro::stream* s);
/// Reads at least one byte. 0: the connection has ended.
[[nodiscard]] coro::task<std::size_t> read_any(coro::stream* s, std::span<std::byte> into);

/// Tells the client in its protocol why it is not served, and waits until it closes the connection. An earlier close
/// would reset the connection, and the client could lose the answer. `text` is printable ASCII without `%`.
[[nodiscard]] coro::task<void> refuse_opening(coro::stream* s, opening o, wire::request_errc why, std::string text);

} // namespace quorumd::api
