#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
} // namespace google::protobuf

namespace quorumd::api::etcd {

/// Translates a message to JSON while its bytes arrive, in pieces of any size. The text equals that of
/// json_codec::answer() for the whole message. At most one value is held back. It works for messages with ranges: the
/// items of a list must be adjacent, and there must be no floating-point numbers, maps or packed lists.
class json_pieces {
 public:
  /// `message` is protobuf's full name of the type.
  explicit json_pieces(std::string_view message);

  /// Takes bytes of the message, and appends their JSON. The first bytes are gRPC's prefix. False: the bytes are
  /// invalid.
  [[nodiscard]] bool take(std::span<const std::byte> bytes, std::string& text);
  /// Whether the message is complete.
  [[nodiscard]] bool whole() const { return whole_; }

 private:
  struct frame {
    const google::protobuf::Descriptor* type;
    std::uint64_t left;                                      ///< bytes of the message that are still to come
    const google::protobuf::FieldDescriptor* list = nullptr; ///< the list whose items are being read
    bool empty = true;
  };
  enum class step : std::uint8_t { done, incomplete, wrong };

  [[nodiscard]] step take_field(std::string_view& rest, std::string& text);
  void begin_value(const google::protobuf::FieldDescriptor& f, std::string& text);
  void end_messages(std::string& text);

  std::vector<frame> open_; ///< messages that are being read, from the outermost to the innermost
  std::string held_;        ///< an incomplete value
  bool begun_ = false;
  bool whole_ = false;
};

} // namespace quorumd::api::etcd
