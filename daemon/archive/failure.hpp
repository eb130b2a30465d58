#pragma once

#include "consensus/storage/storage_error.hpp"

#include <functional>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>

namespace quorumd::archive {

/// The response with which a proxy or a service for credentials has refused a request.
struct http_refusal {
  unsigned status = 0;
  std::string code{}; ///< AWS's error code; empty if there is none
  std::string retry_after{};
};

struct failure {
  enum class kind : std::uint8_t {
    unavailable, ///< a store, a disk or the cluster; a later try may work
    missing,     ///< there is no such object or time
    damaged,
    usage,   ///< a wrong key or setting
    version, ///< a later version wrote it
    policy,  ///< the archiver's options would weaken the archive
  };

  kind is = kind::unavailable;
  std::string text{};
  std::optional<http_refusal> refusal{};

  [[nodiscard]] static failure of(const storage::error& e) {
    using enum storage::error_code;
    return {e.code == not_found ? kind::missing
            : e.code == corrupt ? kind::damaged
            : e.code == version ? kind::version
                                : kind::unavailable,
            e.message()};
  }
};

[[noreturn]] inline void throw_exception_from_error(const failure& f, const boost::source_location&) {
  throw std::runtime_error(f.text);
}

template <class T = void>
using result = boost::system::result<T, failure>;

[[nodiscard]] inline failure damaged(std::string text) {
  return {failure::kind::damaged, std::move(text)};
}
[[nodiscard]] inline failure unavailable(std::string text, std::optional<http_refusal> refusal = std::nullopt) {
  return {failure::kind::unavailable, std::move(text), std::move(refusal)};
}
[[nodiscard]] inline failure misused(std::string text) {
  return {failure::kind::usage, std::move(text)};
}
[[nodiscard]] inline result<> checked(const storage::result<void>& r) {
  return r ? result<>() : failure::of(r.error());
}

/// Takes the next bytes of a stream.
using byte_sink = std::function<result<>(std::string_view)>;

[[nodiscard]] inline std::span<const std::byte> bytes_in(std::string_view text) {
  return std::as_bytes(std::span(text));
}
[[nodiscard]] inline std::string_view text_in(std::span<const std::byte> b) {
  return {reinterpret_cast<const char*>(b.data()), b.size()};
}

} // namespace quorumd::archive
