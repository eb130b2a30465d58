#include "daemon/api/etcd/encoding/message_reader.hpp"

#include <cstddef>

namespace quorumd::api::etcd {
namespace {

enum wire_type : std::uint32_t { varint, fixed64, bytes, group, group_end, fixed32 };

constexpr unsigned tag_bytes_max = 5;
constexpr unsigned size_bytes_max = 5;
constexpr std::uint64_t size_max = (std::uint64_t{1} << 31) - 1 - 16;

} // namespace

bool message_reader::next() {
  if (!good_ || rest_.empty()) return false;
  good_ = read_tag() && read_content(depth_);
  return good_;
}

bool message_reader::read_tag() {
  std::uint64_t tag = 0;
  if (!take_varint(rest_, tag_bytes_max, tag)) return false;
  tag_ = static_cast<std::uint32_t>(tag); // protobuf ignores higher bits
  return (tag_ >> 3) != 0;
}

bool message_reader::read_content(int depth) {
  switch (tag_ & 7) {
  case varint:
    return read_number();
  case fixed64:
    return pass(8);
  case bytes:
    return read_text();
  case group:
    return pass_group(depth + 1);
  case fixed32:
    return pass(4);
  default:
    return false;
  }
}

bool message_reader::read_number() {
  return take_varint(rest_, varint_bytes_max, number_);
}

bool message_reader::read_text() {
  std::uint64_t size = 0;
  if (!take_varint(rest_, size_bytes_max, size) || size > size_max || size > rest_.size()) return false;
  text_ = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return true;
}

bool message_reader::pass(std::size_t n) {
  if (rest_.size() < n) return false;
  rest_.remove_prefix(n);
  return true;
}

/// Skips a group. Its end has the same field number.
bool message_reader::pass_group(int depth) {
  if (depth > depth_max) return false;
  const std::uint32_t begun = tag_;
  for (;;) {
    if (!read_tag()) return false;
    if ((tag_ & 7) == group_end) break;
    if (!read_content(depth)) return false;
  }
  if ((tag_ >> 3) != (begun >> 3)) return false;
  tag_ = begun; // an unknown field
  return true;
}

} // namespace quorumd::api::etcd
