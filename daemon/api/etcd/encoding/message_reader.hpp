#pragma once

#include <cstdint>
#include <string_view>

namespace quorumd::api::etcd {

/// The size of the longest varint, which has 64 bits.
inline constexpr unsigned varint_bytes_max = 10;

/// Removes a protobuf varint from the front. Returns false and removes nothing if none ends within `bytes_max` bytes.
[[nodiscard]] inline bool take_varint(std::string_view& rest, unsigned bytes_max, std::uint64_t& n) {
  n = 0;
  for (unsigned i = 0; i < bytes_max && i < rest.size(); ++i) {
    const auto byte = static_cast<std::uint8_t>(rest[i]);
    n |= static_cast<std::uint64_t>(byte & 0x7f) << (7 * i);
    if ((byte & 0x80) != 0) continue;
    rest.remove_prefix(i + 1);
    return true;
  }
  return false;
}

/// Reads the fields of a protobuf message in place, without a copy. It accepts and refuses the same bytes as protobuf's
/// parser:
///   while (r.next()) if (r.is_text(1)) key = r.text();
///   if (!r.good()) refuse();
/// Fields that the caller does not ask for are skipped. So are fields with another wire type than expected.
class message_reader {
 public:
  /// The largest depth of nested messages and groups.
  static constexpr int depth_max = 100;

  explicit message_reader(std::string_view message, int depth = 0)
      : rest_(message)
      , depth_(depth)
      , good_(depth <= depth_max) {}

  /// Goes to the next field. False: the message has ended, or its bytes are invalid.
  [[nodiscard]] bool next();
  [[nodiscard]] bool good() const { return good_; }
  /// Whether this is that field and has a number, or has bytes. Messages are bytes too.
  [[nodiscard]] bool is_number(std::uint32_t field) const { return tag_ == (field << 3); }
  [[nodiscard]] bool is_text(std::uint32_t field) const { return tag_ == ((field << 3) | 2); }
  [[nodiscard]] std::int64_t number() const { return static_cast<std::int64_t>(number_); }
  [[nodiscard]] bool flag() const { return number_ != 0; }
  /// The number as an enumerator: its lowest 32 bits.
  [[nodiscard]] std::int32_t enumerator() const { return static_cast<std::int32_t>(number_); }
  [[nodiscard]] std::string_view text() const { return text_; }
  [[nodiscard]] message_reader message() const { return message_reader(text_, depth_ + 1); }

 private:
  [[nodiscard]] bool read_tag();
  [[nodiscard]] bool read_number();
  [[nodiscard]] bool read_text();
  [[nodiscard]] bool read_content(int depth);
  [[nodiscard]] bool pass_group(int depth);
  [[nodiscard]] bool pass(std::size_t bytes);

  std::string_view rest_;
  const int depth_;
  bool good_;
  std::uint32_t tag_ = 0;
  std::uint64_t number_ = 0;
  std::string_view text_;
};

} // namespace quorumd::api::etcd
