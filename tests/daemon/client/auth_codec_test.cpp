#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/protocol/protocol.hpp"
#include "tests/support/sample.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// Users and permissions in the log, in snapshots, and in the client protocol.
namespace quorumd::testing::auth_codec_test {
namespace {

using namespace kv;

std::span<const std::byte> frame_content(const byte_buffer& frame) {
  return frame.bytes().subspan(frame_header_bytes);
}

std::vector<kv::command> auth_commands() {
  return {auth_command{enable_auth{}},
          auth_command{disable_auth{}},
          auth_command{add_user{.name = "u", .password = "h"}},
          auth_command{add_user{.name = "u", .password = ""}},
          auth_command{delete_user{"u"}},
          auth_command{set_password{.name = "u", .password = "h"}},
          auth_command{grant_role{.user = "u", .role = "r"}},
          auth_command{revoke_role{.user = "u", .role = "r"}},
          auth_command{add_role{"r"}},
          auth_command{delete_role{"r"}},
          auth_command{grant_permission{"r", {permission_type::read_write, "k", std::string_view("\0", 1)}}},
          auth_command{revoke_permission{.role = "r", .key = "k", .range_end = "l"}},
          auth_command{kv::log_in{.user = "u", .password = "h", .token = "t", .idle_ms_max = 7}},
          auth_command{note_tokens{{"one", std::string_view("\0two", 4)}}},
          auth_command{note_tokens{}},
          auth_question{.what = auth_question::kind::role, .name = "r"}};
}

} // namespace

TEST_CASE("commands about users come back as they were, with who sent them") {
  chunk_arena arena;
  const std::vector<caller> callers{{},
                                    {.how = caller::kind::token, .name = std::string_view("di\0gest", 7)},
                                    {.how = caller::kind::user, .name = "u"},
                                    the_member_itself};
  for (const kv::command& c : auth_commands()) {
    for (const caller& by : callers) {
      const kv::session_call call{.session = session_id(by ? 5 : 0), .sequence = 6, .answered = 1};
      const proposal p = encode_command(arena, c, call, by);
      const auto back = decode_command(p.payload());
      REQUIRE(back.has_value());
      CHECK(dump(*back) == dump(logged_command{c, by ? call : kv::session_call(), by}));
      const std::string principal = principal_of(by);
      const auto same = caller_in(principal);
      REQUIRE(same.has_value());
      CHECK(*same == by);
    }
  }
  CHECK_FALSE(caller_in("x").has_value());
  CHECK(caller_in("muid 0") == caller{.how = caller::kind::member, .name = "uid 0"}); // through the admin socket
}

// A member writes the sender into the context of a command. Here a client writes it into its own frame.
TEST_CASE("a client's command cannot say who sends it") {
  constexpr std::uint64_t marker = 0x1122334455667788;
  byte_buffer out;
  encode_request(out, 1, std::chrono::seconds(1), kv::command(kv::put{.key = "k"}),
                 {.session = session_id(marker), .sequence = 2, .answered = 1});
  REQUIRE(decode_request(frame_content(out)).has_value());
  std::vector<std::uint64_t> words(frame_content(out).size() / sizeof(std::uint64_t));
  std::memcpy(words.data(), frame_content(out).data(), frame_content(out).size());
  // The context has four words of data, of which the session is the first, and then the pointer to the principal.
  const auto context = std::find(words.begin(), words.end(), marker);
  REQUIRE(context != words.end());
  const auto pointer = static_cast<std::size_t>(context - words.begin()) + 4;
  REQUIRE(words.at(pointer) == 0);
  constexpr std::uint64_t list = 1;
  constexpr std::uint64_t of_bytes = std::uint64_t{2} << 32;
  constexpr std::uint64_t two = std::uint64_t{2} << 35; // the letter and its zero
  words[pointer] = list | (words.size() - pointer - 1) << 2 | of_bytes | two;
  words.push_back('m'); // a member
  const auto read = decode_request(std::as_bytes(std::span(words)));
  REQUIRE(read.has_error());
  CHECK(std::string(read.error().what()).contains("cannot say"));
}

TEST_CASE("answers about users come back as they were") {
  chunk_arena arena;
  std::vector<kv::reply> all{
      {.revision = revision(5), .body = log_in_reply{.at = log_index(9), .token = "abc.9"}},
      {.revision = revision(5), .body = log_in_reply{.at = log_index(9)}},
      {.revision = revision(5), .body = auth_answer{.enabled = true, .revision = 3, .names = {"a", "b"}}},
      {.revision = revision(5),
       .body = auth_answer{.permissions = {{permission_type::write, "k", {}}, {permission_type::read, "a", "b"}}}}};
  for (const kv::reply& r : all) {
    const shared_bytes bytes = encode_result(arena, r);
    const auto back = decode_result(bytes.bytes);
    REQUIRE(back.has_value());
    CHECK(dump(*back) == dump(kv::result<kv::reply>(r)));
  }
  for (auto code = static_cast<int>(errc::user_needed); code <= static_cast<int>(errc::too_many_accounts); ++code) {
    const kv::result<kv::reply> refused = kv::error(static_cast<errc>(code));
    const shared_bytes bytes = encode_result(arena, refused);
    CHECK(decode_result(bytes.bytes)->error() == refused.error());
  }
}

TEST_CASE("requests with passwords and tokens come back as they were") {
  byte_buffer out;
  const client_request password{
      .id = 7, .body = password_request{.what = password_use::add_user, .name = "u", .password = "secret"}};
  encode_request(out, password);
  CHECK(dump(*decode_request(frame_content(out))) == dump(password));
  byte_buffer greeting;
  const client_request hello{.id = 7, .body = client_hello{.software = "s", .token = "abc.9"}};
  encode_request(greeting, hello);
  CHECK(dump(*decode_request(frame_content(greeting))) == dump(hello));
}

TEST_CASE("users in a snapshot come back as they were") {
  const std::vector<account_item> all{
      {account_item::status{.enabled = true, .revision = 12}},
      {account_item::role{"r"}},
      {account_item::permission{
          .role = "r", .type = permission_type::write, .key = "k", .range_end = std::string(1, '\0')}},
      {account_item::user{.name = "u", .password = "", .added = log_index(3), .password_set = log_index(4)}},
      {account_item::grant{.user = "u", .role = "r"}},
      {account_item::token{.digest = std::string("d\0", 2),
                           .user = log_index(3),
                           .made = log_index(5),
                           .idle_ms_max = 6,
                           .used_ms = 7}}};
  byte_buffer out;
  encode_snapshot_accounts(out, all);
  std::span<const std::byte> rest = out.bytes();
  const auto section = take_snapshot_section(rest);
  REQUIRE(section.has_value());
  CHECK(section->kind == snapshot_section::accounts);
  const auto back = decode_snapshot_accounts(section->body);
  REQUIRE(back.has_value());
  CHECK(*back == all);

  // A reader that follows a pointer several times reaches its traversal limit only with many items.
  for (const account_item& item : all) {
    const std::vector<account_item> many(1000, item);
    out.clear();
    encode_snapshot_accounts(out, many);
    rest = out.bytes();
    CHECK(decode_snapshot_accounts(take_snapshot_section(rest)->body).value() == many);
  }
}

} // namespace quorumd::testing::auth_codec_test
