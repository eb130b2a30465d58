#include "daemon/api/etcd/encoding/json_pieces.hpp"

#include "consensus/types/base64.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/encoding/message_reader.hpp"

#include <boost/json/serialize.hpp>
#include <google/protobuf/descriptor.h>

namespace quorumd::api::etcd {
namespace {

using google::protobuf::FieldDescriptor;

constexpr std::uint64_t wire_varint = 0;
constexpr std::uint64_t wire_bytes = 2;

void print_number(const FieldDescriptor& f, std::uint64_t v, std::string& text) {
  switch (f.type()) {
  case FieldDescriptor::TYPE_BOOL:
    text += v != 0 ? "true" : "false";
    return;
  case FieldDescriptor::TYPE_INT64:
    text += '"' + std::to_string(static_cast<std::int64_t>(v)) + '"';
    return;
  case FieldDescriptor::TYPE_UINT64:
    text += '"' + std::to_string(v) + '"';
    return;
  case FieldDescriptor::TYPE_UINT32:
    text += std::to_string(static_cast<std::uint32_t>(v));
    return;
  default:
    break;
  }
  const auto number = static_cast<std::int32_t>(v);
  const auto* const name = f.type() == FieldDescriptor::TYPE_ENUM ? f.enum_type()->FindValueByNumber(number) : nullptr;
  text += name != nullptr ? '"' + name->name() + '"' : std::to_string(number);
}

void print_bytes(const FieldDescriptor& f, std::string_view v, std::string& text) {
  if (f.type() == FieldDescriptor::TYPE_STRING) {
    text += boost::json::serialize(boost::json::string_view(v.data(), v.size()));
    return;
  }
  text += '"';
  text += to_base64(v);
  text += '"';
}

} // namespace

json_pieces::json_pieces(std::string_view message) {
  const auto* const type =
      google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(std::string(message));
  open_.push_back({.type = type, .left = 0});
}

bool json_pieces::take(std::span<const std::byte> bytes, std::string& text) {
  const std::string_view came(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  if (!held_.empty()) held_ += came;
  std::string_view rest = held_.empty() ? came : std::string_view(held_);
  if (!begun_ && rest.size() >= prefix_bytes) {
    begun_ = true;
    open_.front().left = message_length(rest);
    rest.remove_prefix(prefix_bytes);
    text += '{';
    end_messages(text);
  }
  while (begun_ && !whole_ && !rest.empty()) {
    const step s = take_field(rest, text);
    if (s == step::wrong) return false;
    if (s == step::incomplete) break;
  }
  if (whole_ && !rest.empty()) return false;
  held_ = std::string(rest);
  return true;
}

json_pieces::step json_pieces::take_field(std::string_view& rest, std::string& text) {
  frame& in = open_.back();
  std::string_view at = rest;
  std::uint64_t tag = 0;
  std::uint64_t value = 0;
  if (!take_varint(at, varint_bytes_max, tag) || !take_varint(at, varint_bytes_max, value))
    return at.size() >= varint_bytes_max || rest.size() >= in.left ? step::wrong : step::incomplete;
  const FieldDescriptor* const f = in.type->FindFieldByNumber(static_cast<int>(tag >> 3));
  const std::uint64_t kind = tag & 7;
  const bool in_bytes =
      f != nullptr && (f->type() == FieldDescriptor::TYPE_BYTES || f->type() == FieldDescriptor::TYPE_STRING);
  const bool is_message = f != nullptr && f->type() == FieldDescriptor::TYPE_MESSAGE;
  if (f == nullptr || kind != (in_bytes || is_message ? wire_bytes : wire_varint)) return step::wrong;
  const std::uint64_t head = rest.size() - at.size();
  const std::uint64_t whole = head + (kind == wire_bytes ? value : 0);
  if (head > in.left || whole - head > in.left - head) return step::wrong;
  if (in_bytes && at.size() < value) return step::incomplete;
  in.left -= whole;
  begin_value(*f, text);
  rest = at;
  if (is_message) {
    text += '{';
    open_.push_back({.type = f->message_type(), .left = value});
  } else if (in_bytes) {
    print_bytes(*f, rest.substr(0, value), text);
    rest.remove_prefix(value);
  } else {
    print_number(*f, value, text);
  }
  end_messages(text);
  return step::done;
}

/// Writes the field's name, or a comma before the next item of a list.
void json_pieces::begin_value(const FieldDescriptor& f, std::string& text) {
  frame& in = open_.back();
  if (in.list == &f) {
    text += ',';
    return;
  }
  if (in.list != nullptr) text += ']';
  if (!in.empty) text += ',';
  in.empty = false;
  in.list = f.is_repeated() ? &f : nullptr;
  text += '"' + f.name() + "\":";
  if (in.list != nullptr) text += '[';
}

void json_pieces::end_messages(std::string& text) {
  while (!open_.empty() && open_.back().left == 0) {
    if (open_.back().list != nullptr) text += ']';
    text += '}';
    open_.pop_back();
  }
  whole_ = open_.empty();
}

} // namespace quorumd::api::etcd
