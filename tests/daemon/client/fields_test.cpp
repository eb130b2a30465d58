#include "daemon/protocol/protocol.hpp"
#include "wire/capnp.hpp"
#include "wire/frame.hpp"
#include "wire/message_build.hpp"
#include "wire/message_read.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>

// The generated header must follow wire/capnp.hpp.
#include "daemon/protocol/schema/client.capnp.h"

namespace quorumd::client {
namespace {

/// Gives every field of a message a value of its own. A field that a table lacks then does not survive a round trip.
class schema_filler {
 public:
  /// `variant` selects the members of unions.
  explicit schema_filler(unsigned variant)
      : variant_(variant) {}

  void fill(capnp::DynamicStruct::Builder in, capnp::StructSchema::Field field) {
    const capnp::Type type = field.getType();
    if (type.isStruct()) return fill(in.init(field).as<capnp::DynamicStruct>());
    if (!type.isList()) return in.set(field, value_of(type));
    auto list = in.init(field, 2).as<capnp::DynamicList>();
    const capnp::Type item = type.asList().getElementType();
    for (unsigned i = 0; i < list.size(); ++i)
      item.isStruct() ? fill(list[i].as<capnp::DynamicStruct>()) : list.set(i, value_of(item));
  }

 private:
  void fill(capnp::DynamicStruct::Builder in) {
    if (in.getSchema() == capnp::Schema::from<kv::schema::Settings>()) return; // the store's codec has its own tests
    for (const auto field : in.getSchema().getNonUnionFields()) fill(in, field);
    if (const auto members = in.getSchema().getUnionFields(); members.size() != 0)
      fill(in, members[variant_ % members.size()]);
  }

  capnp::DynamicValue::Reader value_of(capnp::Type type) {
    text_ = "v" + std::to_string(++count_);
    if (type.isVoid()) return capnp::VOID;
    if (type.isBool()) return true;
    if (type.isUInt8() || type.isUInt16()) return 1; // enumerations, and the first bucket
    if (type.isText()) return capnp::Text::Reader(text_.c_str());
    if (type.isData()) return wire::detail::data(text_);
    return count_;
  }

  const unsigned variant_;
  unsigned count_ = 0;
  std::string text_;
};

std::span<const std::byte> segment_of(const byte_buffer& frame) {
  return frame.bytes().subspan(wire::frame_header_bytes);
}

template <class Root>
std::string text_of_frame(const byte_buffer& frame) {
  const auto print = [](typename Root::Reader r) { return std::string(kj::str(r).cStr()); };
  return wire::detail::decode_segment<Root>(segment_of(frame), 64, print).value();
}

/// Checks each member of the root's union but those with codecs of their own.
template <class Root, class Repeat>
void check_round_trips(const std::set<std::string>& without_table, Repeat repeat) {
  for (const auto member : capnp::Schema::from<Root>().getUnionFields()) {
    const std::string name = member.getProto().getName().cStr();
    if (without_table.contains(name)) continue;
    CAPTURE(name);
    for (unsigned variant = 0; variant < 4; ++variant) {
      byte_buffer full;
      wire::detail::append_frame<Root>(full, 16'384,
                                       [&](typename Root::Builder to) { schema_filler(variant).fill(to, member); });
      byte_buffer again;
      repeat(segment_of(full), again);
      CHECK(text_of_frame<Root>(again) == text_of_frame<Root>(full));
    }
  }
}

client_error error_after_wire(const client_error& e, byte_buffer& frame) {
  encode_reply(frame, 1, e);
  return std::get<client_error>(decode_reply(segment_of(frame)).value().body);
}

} // namespace

TEST_CASE("the table of each request has every field of its schema") {
  check_round_trips<schema::Request>({"command", "range", "watch"}, [](auto segment, byte_buffer& out) {
    encode_request(out, decode_request(segment).value());
  });
}

TEST_CASE("the table of each reply has every field of its schema") {
  const std::set<std::string> without_table{"error", "outcome", "range", "tracedRange", "versions", "watch"};
  check_round_trips<schema::Reply>(without_table, [](auto segment, byte_buffer& out) {
    std::visit([&out](const auto& body) { encode_reply(out, 0, body); }, decode_reply(segment).value().body);
  });
}

TEST_CASE("a refusal by a table names the field and its limit") {
  byte_buffer frame;
  encode_request(frame, 1, {}, join_request{.name = std::string(256, 'n'), .address = {}});
  CHECK(decode_request(segment_of(frame))
            .error()
            .what()
            .contains("JoinRequest.name is longer than allowed: 256, and the limit is 255"));
}

TEST_CASE("an error's detail travels as a code, and its advice in the text too") {
  byte_buffer frame;
  const client_error e = error_after_wire(
      {.code = request_errc::refused, .text = "no majority", .detail = error_detail::force_risks_majority}, frame);
  CHECK(e.detail == error_detail::force_risks_majority);
  CHECK(e.text == "no majority");
  CHECK(text_of_frame<schema::Reply>(frame).contains("no majority; --force does it all the same"));
}

} // namespace quorumd::client
