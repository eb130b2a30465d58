#pragma once

#include "consensus/types/little_endian.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

/// A bbolt database is a B+ tree of buckets, each a B+ tree of pairs. docs/disk-format.md has every field.
namespace quorumd::etcd_files {

inline constexpr std::uint32_t bolt_magic = 0xED0CDAED;
inline constexpr std::uint32_t bolt_version = 2;
inline constexpr std::size_t page_head_bytes = 16;
inline constexpr std::size_t element_bytes = 16;
inline constexpr std::size_t bucket_head_bytes = 16;
inline constexpr std::size_t meta_summed_bytes = 56; ///< the checksum follows them
enum page_kind : std::uint16_t { branch_page = 1, leaf_page = 2, meta_page = 4, freelist_page = 16 };

/// FNV-1a.
[[nodiscard]] constexpr std::uint64_t meta_checksum(std::string_view meta) {
  std::uint64_t sum = 0xcbf29ce484222325;
  for (const char c : meta.substr(0, meta_summed_bytes)) sum = (sum ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return sum;
}

/// The caller has checked that the number is within the bytes.
template <std::integral T>
[[nodiscard]] T number_at(std::string_view bytes, std::size_t at) {
  return load_le<T>(reinterpret_cast<const std::byte*>(bytes.data() + at));
}
template <std::integral T>
void append_number(std::string& out, std::uint64_t value) {
  out.resize(out.size() + sizeof(T));
  store_le(reinterpret_cast<std::byte*>(&out[out.size() - sizeof(T)]), static_cast<T>(value));
}
[[nodiscard]] inline std::span<std::byte> room_in(std::string& s) {
  return std::as_writable_bytes(std::span(s));
}

} // namespace quorumd::etcd_files
