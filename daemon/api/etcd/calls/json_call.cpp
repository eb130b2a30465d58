#include "daemon/api/etcd/calls/json_call.hpp"

#include "daemon/api/etcd/calls/call.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"

namespace quorumd::api::etcd {

std::size_t json_call::text_bytes_max(const session_options& o) {
  return 2 * message_bytes_max(o);
}

std::optional<grpc_status> json_call::parse(std::span<const std::byte> text, bool is_last, parsed& into) {
  service_.loop().assert_here();
  last_text_at_ = service_.read_at();
  if (codec_.bytes() + text.size() > text_bytes_max(service_.options())) return request_too_large();
  if (!service_.admission().buffer(unparsed_, text.size(), renews(options_.what))) return no_memory_for_request();

  bool is_valid = codec_.take(text, into.messages);
  into.is_complete = is_last || (options_.has_no_end && codec_.has_all());
  if (is_valid && into.is_complete) is_valid = codec_.finish(into.messages);
  unparsed_.resize(codec_.bytes());
  if (into.is_complete) to_.request_complete(*this);
  if (!is_valid) return grpc_status{grpc_code::invalid_argument, codec_.wrong()};
  return std::nullopt;
}

std::size_t json_call::sent(std::size_t text_bytes) {
  sent_text_bytes_ += text_bytes;
  std::size_t bytes = 0;
  for (; !unsent_.empty() && unsent_.front().text_end <= sent_text_bytes_; unsent_.pop_front())
    bytes += unsent_.front().bytes;
  return bytes;
}

void json_call::send_text(std::string_view text, std::size_t message_bytes, bool is_piece) {
  made_text_bytes_ += text.size();
  unsent_.push_back({made_text_bytes_, message_bytes});
  to_.send_text(*this, text, is_piece);
}

void json_call::send(std::int32_t, std::span<const std::byte> message) {
  QUORUMD_INVARIANT(message.size() >= prefix_bytes, "a message has its prefix");
  send_text(codec_.answer(message), message.size(), false);
}

void json_call::send_piece(std::int32_t, std::span<const std::byte> piece) {
  std::string text;
  if (!codec_.add(piece, text)) return to_.abort_text(*this, "etcdserver: the answer is no valid message");
  send_text(text, piece.size(), true);
}

void json_call::end(std::int32_t, const grpc_status& s) {
  if (s.code == grpc_code::ok) return to_.end_text(*this, std::nullopt);
  const std::string last_line = json_codec::last_line(s);
  to_.end_text(*this, json_failure{http_status_of(s.code), streams() ? last_line : json_error(s), last_line});
}

void json_call::cut_off(std::int32_t, const grpc_status& s) {
  to_.abort_text(*this, s.text);
}

bool known_paths::has_call(std::string_view path) const {
  return known_to(as_, find_json_method(path)) != method::none;
}

std::optional<etcd_paths::refusal> known_paths::refusal_of(std::string_view path) const {
  if (!is_json_path(path)) return std::nullopt;
  if (has_call(path)) return refusal{405, json_error({grpc_code::unimplemented, "Method Not Allowed"})};
  return refusal{404, json_error({grpc_code::not_found, "Not Found"})};
}

std::string_view known_paths::grpc_type_of(std::string_view grpc_path) const {
  const method m = find_method(grpc_path);
  return is_client_streaming(m) ? "bidi_stream" : is_server_streaming(m) ? "server_stream" : "unary";
}

} // namespace quorumd::api::etcd
