#include "daemon/protocol/field_codec.hpp"

#include <absl/strings/ascii.h>
#include <cmath>
#include <format>

namespace quorumd::client {

using wire::detail::refuse;

std::string_view sent_part(std::string_view text, const size_rule& rule) {
  if (text.size() <= rule.max || rule.how == size_rule::excess::refused) return text;
  return text.substr(0, rule.how == size_rule::excess::omitted ? 0 : rule.max);
}

wire_target::wire_target(capnp::DynamicStruct::Builder& in, const char* name)
    : struct_(&in)
    , field_(in.getSchema().getFieldByName(name))
    , type_(field_.getType()) {}

wire_target::wire_target(capnp::DynamicList::Builder& in, unsigned index)
    : list_(&in)
    , index_(index)
    , type_(in.getSchema().getElementType()) {}

void wire_target::assign(const capnp::DynamicValue::Reader& value) {
  struct_ != nullptr ? struct_->set(field_, value) : list_->set(index_, value);
}

capnp::DynamicValue::Builder wire_target::init(std::size_t size) {
  const auto count = static_cast<unsigned>(size);
  return struct_ != nullptr ? struct_->init(field_, count) : list_->init(index_, count);
}

capnp::DynamicStruct::Builder wire_target::init_struct() {
  return (struct_ != nullptr ? struct_->init(field_) : (*list_)[index_]).as<capnp::DynamicStruct>();
}

std::optional<capnp::DynamicStruct::Builder> wire_target::select() {
  if (type_.isStruct()) return init_struct();
  if (type_.isVoid()) assign(capnp::VOID);
  return std::nullopt;
}

void wire_target::set(std::uint64_t value) {
  const std::uint64_t max = type_.isUInt8()    ? UINT8_MAX
                            : type_.isUInt16() ? UINT16_MAX
                            : type_.isUInt32() ? UINT32_MAX
                                               : UINT64_MAX;
  assign(std::min(value, max));
}

void wire_target::set(std::int64_t value) {
  if (type_.isInt32() || type_.isInt64()) return assign(value);
  set(static_cast<std::uint64_t>(std::max<std::int64_t>(value, 0)));
}

void wire_target::set(std::string_view text, const size_rule& rule) {
  text = sent_part(text, rule);
  if (type_.isData()) {
    if (!text.empty() || !rule.is_null_if_empty) assign(wire::detail::data(text));
    return;
  }
  const bool is_in_union =
      struct_ != nullptr && field_.getProto().getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT;
  if (text.empty() && is_in_union) init(0);
  wire::detail::copy_text(text, [this](unsigned size) { return init(size).as<capnp::Text>(); });
}

capnp::StructSchema::Field field_reader::selected() const {
  KJ_IF_MAYBE (member, from_.which()) return *member;
  refuse_unknown_kind();
}

std::string_view field_reader::read_text(const capnp::DynamicValue::Reader& from, const size_rule& rule) const {
  const std::string_view text = from.getType() == capnp::DynamicValue::TEXT
                                    ? wire::detail::text(from.as<capnp::Text>())
                                    : wire::detail::view(from.as<capnp::Data>());
  return text.substr(0, accepted_size(text.size(), rule, wire::codec_errc::length));
}

double field_reader::read_rate(const capnp::DynamicValue::Reader& from) const {
  const auto rate = from.as<double>();
  if (!std::isfinite(rate) || rate < 0) refuse_field(wire::codec_errc::malformed, "is no finite, positive number");
  return rate;
}

std::size_t field_reader::accepted_size(std::size_t size, const size_rule& rule, wire::codec_errc otherwise) const {
  if (size > rule.max && rule.how != size_rule::excess::clipped)
    refuse_field(otherwise, std::format("is longer than allowed: {}, and the limit is {}", size, rule.max));
  return std::min(size, rule.max);
}

void field_reader::refuse_field(wire::codec_errc code, const std::string& what) const {
  refuse(code, std::format("the field {}.{} {}", from_.getSchema().getShortDisplayName().cStr(),
                           field_.getProto().getName().cStr(), what));
}

void field_reader::refuse_unknown_kind() const {
  refuse(wire::codec_errc::unknown_kind,
         std::format("the {} is of a kind that this version does not know",
                     absl::AsciiStrToLower(from_.getSchema().getShortDisplayName().cStr())));
}

} // namespace quorumd::client
