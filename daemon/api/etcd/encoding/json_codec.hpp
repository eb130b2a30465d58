#pragma once

#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/json_pieces.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

/// etcd's API in JSON, over any transport. It uses protobuf's own mapping and keeps the field names.
namespace quorumd::api::etcd {

/// The HTTP status for a gRPC status code.
[[nodiscard]] unsigned http_status_of(grpc_code code);
/// The body of an answer to a call that failed.
[[nodiscard]] std::string json_error(const grpc_status& s);

/// Translates one call between JSON and gRPC's messages. A call with one message takes the first object and ignores the
/// rest. A call with many messages takes one object after the other.
class json_codec {
 public:
  explicit json_codec(method what)
      : what_(what) {}

  /// Takes bytes of the request, and appends the messages that are now complete. False: the JSON is invalid or does not
  /// fit the call, and wrong() has the reason.
  [[nodiscard]] bool take(std::span<const std::byte> bytes, std::string& messages);
  /// The request is complete. If a call with one message got no object, its message is empty.
  [[nodiscard]] bool finish(std::string& messages);
  [[nodiscard]] const std::string& wrong() const { return wrong_; }
  /// The size of the incomplete object.
  [[nodiscard]] std::size_t bytes() const { return text_.size(); }

  /// Whether the call has its only message and ignores the rest.
  [[nodiscard]] bool has_all() const { return taken_ && !is_client_streaming(what_); }
  /// Takes a piece of the answer's only message, and appends its JSON. The first piece has the prefix. False: the bytes
  /// are invalid.
  [[nodiscard]] bool add(std::span<const std::byte> piece, std::string& text);
  /// The JSON for a whole message with its prefix. It ends with a line break if more messages may follow.
  [[nodiscard]] std::string answer(std::span<const std::byte> message) const;
  /// The last line of a call with many answers that failed.
  [[nodiscard]] static std::string last_line(const grpc_status& s);

 private:
  [[nodiscard]] bool take_objects(std::string& messages);
  [[nodiscard]] bool take_object(std::string_view text, std::string& messages);

  const method what_;
  std::string text_;        ///< the incomplete object, from its beginning
  std::size_t scanned_ = 0; ///< bytes of text_ that were scanned
  std::size_t depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
  bool taken_ = false; ///< an object was taken
  std::string wrong_;
  std::optional<json_pieces> pieces_; ///< for an answer that comes in pieces
};

} // namespace quorumd::api::etcd
