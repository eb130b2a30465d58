#include "daemon/api/etcd/encoding/json_codec.hpp"

#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/encoding/json_enumerators.hpp"

#include <boost/beast/http/status.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <format>
#include <memory>
#include <utility>

namespace quorumd::api::etcd {
namespace {

namespace pbu = google::protobuf::util;

constexpr const char* types = "type.googleapis.com";

pbu::TypeResolver& resolver() {
  static const std::unique_ptr<pbu::TypeResolver> all(
      pbu::NewTypeResolverForDescriptorPool(types, google::protobuf::DescriptorPool::generated_pool()));
  return *all;
}

std::string type_url(std::string_view message) {
  return std::string(types) + "/" + std::string(message);
}

/// Quotes the text as a JSON string.
std::string json_string(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text.data(), text.size()));
}

bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

} // namespace

unsigned http_status_of(grpc_code code) {
  switch (code) {
  case grpc_code::ok:
    return 200;
  case grpc_code::canceled:
    return 408;
  case grpc_code::invalid_argument:
  case grpc_code::out_of_range:
  case grpc_code::failed_precondition:
    return 400;
  case grpc_code::not_found:
    return 404;
  case grpc_code::already_exists:
  case grpc_code::aborted:
    return 409;
  case grpc_code::permission_denied:
    return 403;
  case grpc_code::unauthenticated:
    return 401;
  case grpc_code::resource_exhausted:
    return 429;
  case grpc_code::unimplemented:
    return 501;
  case grpc_code::unavailable:
    return 503;
  case grpc_code::deadline_exceeded:
    return 504;
  default:
    return 500;
  }
}

std::string json_error(const grpc_status& s) {
  const std::string text = json_string(s.text);
  return R"({"error":)" + text + R"(,"message":)" + text + R"(,"code":)" + std::to_string(std::to_underlying(s.code)) +
         "}";
}

bool json_codec::take(std::span<const std::byte> bytes, std::string& messages) {
  if (taken_ && !is_client_streaming(what_)) return true;
  text_.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  return take_objects(messages);
}

bool json_codec::take_objects(std::string& messages) {
  std::size_t begin = 0; // where the current object begins
  while (scanned_ < text_.size()) {
    const char c = text_[scanned_++];
    if (in_string_) {
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
      continue;
    }
    if (depth_ == 0 && is_space(c)) {
      begin = scanned_;
      continue;
    }
    if (depth_ == 0 && c != '{') {
      wrong_ = std::format("invalid character '{}' looking for beginning of an object", std::string(1, c));
      return false;
    }
    if (c == '"') in_string_ = true;
    if (c == '{' || c == '[') ++depth_;
    if (c != '}' && c != ']') continue;
    if (--depth_ != 0) continue;
    const std::string_view object = std::string_view(text_).substr(begin, scanned_ - begin);
    begin = scanned_;
    taken_ = true;
    if (!take_object(object, messages)) return false;
    if (!is_client_streaming(what_)) break;
  }
  drop_front(text_, taken_ && !is_client_streaming(what_) ? text_.size() : begin);
  scanned_ = text_.size();
  return true;
}

bool json_codec::take_object(std::string_view text, std::string& messages) {
  std::string message;
  const auto read = [&](bool ignore_unknown) {
    pbu::JsonParseOptions how;
    how.ignore_unknown_fields = ignore_unknown;
    message.clear();
    return pbu::JsonToBinaryString(&resolver(), type_url(request_of(what_)),
                                   google::protobuf::StringPiece(text.data(), text.size()), &message, how);
  };
  auto made = read(false);
  if (!made.ok()) { // unknown fields are allowed, but unknown enumerator names are not
    made = read(true);
    wrong_ = made.ok() ? unknown_enumerator(request_of(what_), text) : made.message().as_string();
    if (!wrong_.empty()) return false;
  }
  const std::size_t before = messages.size();
  messages.resize(before + prefix_bytes);
  write_prefix(reinterpret_cast<std::byte*>(messages.data() + before), message.size());
  messages += message;
  return true;
}

bool json_codec::finish(std::string& messages) {
  if (!text_.empty()) {
    wrong_ = "unexpected EOF";
    return false;
  }
  if (taken_ || is_client_streaming(what_)) return true;
  taken_ = true;
  return take_object("{}", messages);
}

bool json_codec::add(std::span<const std::byte> piece, std::string& text) {
  if (!pieces_) pieces_.emplace(response_of(what_));
  return pieces_->take(piece, text);
}

std::string json_codec::answer(std::span<const std::byte> message) const {
  const auto content = message.subspan(prefix_bytes);
  pbu::JsonPrintOptions how;
  how.preserve_proto_field_names = true;
  std::string text;
  const auto made =
      pbu::BinaryToJsonString(&resolver(), type_url(response_of(what_)),
                              std::string(reinterpret_cast<const char*>(content.data()), content.size()), &text, how);
  if (!made.ok()) return json_error({grpc_code::internal, made.message().as_string()});
  return is_server_streaming(what_) ? R"({"result":)" + text + "}\n" : text;
}

std::string json_codec::last_line(const grpc_status& s) {
  const unsigned status = http_status_of(s.code);
  const auto phrase = boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(status));
  return R"({"error":{"grpc_code":)" + std::to_string(std::to_underlying(s.code)) + R"(,"http_code":)" +
         std::to_string(status) + R"(,"message":)" + json_string(s.text) + R"(,"http_status":)" +
         json_string({phrase.data(), phrase.size()}) + "}}\n";
}

} // namespace quorumd::api::etcd
