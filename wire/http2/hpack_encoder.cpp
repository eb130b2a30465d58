#include "wire/http2/hpack_encoder.hpp"

#include <algorithm>
#include <cstdint>
#include <span>

namespace quorumd::http2 {
namespace {

/// Maximum length of values that go into the table. Longer ones rarely repeat.
constexpr std::size_t kept_value_max = 32;

void append_byte(wire::byte_buffer& out, std::size_t byte) {
  *out.prepare(1) = static_cast<std::byte>(byte);
  out.commit(1);
}

/// Writes a number after the bits of a pattern (RFC 7541, 5.1).
void append_number(wire::byte_buffer& out, std::uint8_t pattern, unsigned prefix_bits, std::size_t n) {
  const std::size_t all = (std::size_t{1} << prefix_bits) - 1;
  if (n < all) return append_byte(out, pattern | n);
  append_byte(out, pattern | all);
  for (n -= all; n >= 0x80; n >>= 7) append_byte(out, (n & 0x7f) | 0x80);
  append_byte(out, n);
}

void append_text(wire::byte_buffer& out, std::string_view text) {
  append_number(out, 0, 7, text.size());
  out.append(std::as_bytes(std::span(text)));
}

} // namespace

void hpack_encoder::limit(std::size_t bytes) {
  bytes = std::min(bytes, table_bytes_max);
  if (bytes == table_.limit() && !smallest_) return;
  smallest_ = std::min(smallest_.value_or(bytes), bytes);
  table_.limit(bytes);
}

void hpack_encoder::begin(wire::byte_buffer& out) {
  if (!smallest_) return;
  if (*smallest_ < table_.limit()) append_number(out, 0x20, 5, *smallest_);
  append_number(out, 0x20, 5, table_.limit());
  smallest_.reset();
}

void hpack_encoder::field(wire::byte_buffer& out, const header_field& f) {
  constexpr std::size_t status_200 = 8; // every answer begins with it, and the search would come to it last
  if (f.name == ":status" && f.value == "200") return append_number(out, 0x80, 7, status_200);
  const auto known = static_table();
  std::size_t name_at = 0;
  const auto find = [&](const header_field& h, std::size_t number) {
    if (h.name != f.name) return false;
    if (h.value == f.value) return true;
    if (name_at == 0) name_at = number;
    return false;
  };
  for (std::size_t i = 0; i < table_.size(); ++i)
    if (find(table_.at(i), known.size() + i + 1)) return append_number(out, 0x80, 7, known.size() + i + 1);
  for (std::size_t i = 0; i < known.size(); ++i)
    if (find(known[i], i + 1)) return append_number(out, 0x80, 7, i + 1);
  const bool kept = f.value.size() <= kept_value_max;
  append_number(out, kept ? 0x40 : 0, kept ? 6 : 4, name_at);
  if (name_at == 0) append_text(out, f.name);
  append_text(out, f.value);
  if (kept) table_.insert(f);
}

} // namespace quorumd::http2
