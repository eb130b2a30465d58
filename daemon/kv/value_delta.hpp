#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

namespace quorumd::kv {

// A delta describes a value by a similar one, its base. An empty delta means that the two are equal. Any other has the
// value's size (u32), and then one LZ4 block with its size (u16) for each 32 KiB of the value. The dictionary of a
// block is the same part of the base, with up to 16 KiB before and after it. Snapshots hold deltas, so this is a
// format.

/// A smaller value saves too little for its time. A node's lease in Kubernetes has about 500 bytes.
inline constexpr std::size_t packed_bytes_min = 384;
/// Each block of a snapshot repeats its bases. For larger values, that would take as much as the values themselves.
inline constexpr std::size_t packed_bytes_max = std::size_t{256} * 1024;

[[nodiscard]] constexpr bool is_packable(std::size_t value_bytes) {
  return value_bytes >= packed_bytes_min && value_bytes <= packed_bytes_max;
}

/// A value keeps its base in memory, so the base is at most a quarter larger.
[[nodiscard]] constexpr bool may_use_base(std::size_t value_bytes, std::size_t base_bytes) {
  return is_packable(value_bytes) && is_packable(base_bytes) && base_bytes <= value_bytes + value_bytes / 4;
}

/// Writes the delta and returns its size. Empty: it does not fit.
[[nodiscard]] std::optional<std::size_t> make_delta(std::string_view base, std::string_view value,
                                                    std::span<char> into);

/// The size of the value that the delta claims to describe; 0 if it is too short to say.
[[nodiscard]] std::size_t size_after_delta(std::string_view base, std::string_view delta);

/// Writes the value, or as much of its beginning as fits. False: the delta is malformed. It may be any bytes.
[[nodiscard]] bool apply_delta(std::string_view base, std::string_view delta, std::span<char> into);

/// Calls `copied` with the offset and size of each part of the base that the value takes. The delta is well-formed.
void for_each_copied(std::string_view base, std::string_view delta,
                     absl::FunctionRef<void(std::size_t, std::size_t)> copied);

} // namespace quorumd::kv
