#include "daemon/protocol/protocol.hpp"
#include "wire/frame.hpp"

#include <doctest/doctest.h>

#include <string>

namespace quorumd::client::keyspaces_codec_test {
namespace {

keyspace_settings with_certificates(std::size_t count, std::size_t bytes) {
  keyspace_settings s;
  for (std::size_t i = 0; i < count; ++i) s.certificates.emplace_back(bytes, static_cast<char>('a' + i));
  return s;
}

} // namespace

TEST_CASE("the name of a keyspace is a DNS label in lower case") {
  for (const char* good : {"a", "7", "blue-2", "default-2"}) CHECK_FALSE(objection_to_keyspace_name(good));
  for (const char* bad : {"", "Blue", "a.b", "a_b", "-a", "a-", "a b", "gr\xc3\xbcn", "default"})
    CHECK(objection_to_keyspace_name(bad));
  CHECK_FALSE(objection_to_keyspace_name(std::string(63, 'a')));
  CHECK(objection_to_keyspace_name(std::string(64, 'a')).value().is == keyspace_flaw::kind::name_length);
  CHECK_FALSE(objection_to_selecting("default"));
}

TEST_CASE("the settings of a keyspace have a least quota and distinct, printable certificate names") {
  CHECK_FALSE(objection_to(keyspace_settings{.quota_bytes = keyspace_quota_least}));
  CHECK(objection_to(keyspace_settings{.quota_bytes = keyspace_quota_least - 1}).value().is ==
        keyspace_flaw::kind::small_quota);
  CHECK_FALSE(objection_to(with_certificates(16, 255)));
  CHECK(objection_to(with_certificates(17, 1)).value().is == keyspace_flaw::kind::many_certificates);
  CHECK(objection_to(with_certificates(1, 256)).value().is == keyspace_flaw::kind::certificate_length);
  CHECK(objection_to(with_certificates(1, 0)).value().is == keyspace_flaw::kind::certificate_length);
  CHECK(objection_to(keyspace_settings{.certificates = {"a", "b", "a"}}).value().is ==
        keyspace_flaw::kind::repeated_certificate);
  CHECK(objection_to(keyspace_settings{.certificates = {"a\nb"}}).value().is ==
        keyspace_flaw::kind::certificate_characters);
}

TEST_CASE("a record of the catalog is decoded at any alignment, and a truncated one is refused") {
  const keyspace_record r{"blue", {true, {"one", "two"}, 5, 6, 7, 8}, keyspace_state::building, group_id(3)};
  const std::string bytes = encode_keyspace(r);
  for (std::size_t shift = 0; shift < 8; ++shift) {
    const std::string shifted = std::string(shift, 'x') + bytes;
    CHECK(decode_keyspace(std::string_view(shifted).substr(shift)).value() == r);
  }
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK(decode_keyspace(bytes.substr(0, size)).has_error());
}

TEST_CASE("the decoder refuses a keyspace beyond its bounds") {
  const auto error_of = [](const keyspace_record& r) { return decode_keyspace(encode_keyspace(r)).error().code(); };
  CHECK(error_of({std::string(64, 'a')}) == codec_errc::length);
  CHECK(error_of({"a", with_certificates(17, 1)}) == codec_errc::count);
  CHECK(error_of({"a", with_certificates(1, 256)}) == codec_errc::length);
  CHECK(error_of({"a", {}, static_cast<keyspace_state>(3)}) == codec_errc::unknown_kind);
}

TEST_CASE("a piece of a keyspace's snapshot with two of the largest values fits into a reply") {
  const std::string piece(etcd_snapshot_piece_max, 'p');
  byte_buffer out;
  encode_reply(out, 1, snapshot_reply{.handle = 1, .bytes = piece});
  CHECK(out.size() <= client_reply_frame_max);
}

TEST_CASE("a reply with too many of the largest keyspace rows is cut and says so") {
  keyspaces_reply all;
  all.rows.assign(keyspace_rows_max + 1, {.record = {std::string(63, 'a'), with_certificates(16, 255)}});
  byte_buffer out;
  encode_reply(out, 1, all);
  const auto got = std::get<keyspaces_reply>(decode_reply(out.bytes().subspan(wire::frame_header_bytes)).value().body);
  CHECK(got.rows.size() == keyspace_rows_max);
  CHECK(got.rows.back().record == all.rows.back().record);
  CHECK(got.more);
}

} // namespace quorumd::client::keyspaces_codec_test
