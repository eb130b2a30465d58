#pragma once

#include "wire/message_build.hpp"
#include "wire/message_read.hpp"

#include "daemon/kv/accounts.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/codec/schema/command.capnp.h"
#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

/// Cap'n Proto schema of the state machine's commands and replies, for the codecs of this folder and of daemon/client.
namespace quorumd::kv::codec {

using namespace wire;
using namespace wire::detail;

/// Maximum depth of pointers: three for each nested transaction, and those around the outermost.
inline constexpr int command_nesting_max = 8 + 3 * static_cast<int>(txn_depth_max);

// words_behind() returns the words that the struct's pointers refer to, without the struct itself.
[[nodiscard]] std::size_t words_behind(const command& c, const session_call& call, const caller& by = {});
void fill(schema::Command::Builder to, const command& c, const session_call& call, const caller& by = {});
[[nodiscard]] logged_command read(schema::Command::Reader from);

// Users and permissions (auth_schema.cpp).
[[nodiscard]] std::size_t words_behind(const caller& by);
void fill(schema::Context::Builder to, const caller& by);
[[nodiscard]] caller read_caller(schema::Context::Reader from);
[[nodiscard]] std::size_t words_behind(const auth_command& c);
void fill(schema::AuthCommand::Builder to, const auth_command& c);
[[nodiscard]] auth_command read(schema::AuthCommand::Reader from);
[[nodiscard]] std::size_t words_behind(const auth_question& q);
void fill(schema::AuthQuestion::Builder to, const auth_question& q);
[[nodiscard]] auth_question read(schema::AuthQuestion::Reader from);
[[nodiscard]] std::size_t words_behind(const auth_answer& a);
void fill(schema::AuthAnswer::Builder to, const auth_answer& a);
[[nodiscard]] auth_answer read(schema::AuthAnswer::Reader from);

// Standbys (standby_schema.cpp).
[[nodiscard]] std::size_t words_behind(const standby_step& s);
void fill(schema::StandbyStep::Builder to, const standby_step& s);
[[nodiscard]] standby_step read(schema::StandbyStep::Reader from);
[[nodiscard]] std::size_t words_behind(const standby_head& h);
void fill(schema::StandbyHead::Builder to, const standby_head& h);
[[nodiscard]] standby_head read(schema::StandbyHead::Reader from);
[[nodiscard]] std::size_t words_behind(const standby_answer& a);
void fill(schema::StandbyAnswer::Builder to, const standby_answer& a);
[[nodiscard]] standby_answer read(schema::StandbyAnswer::Reader from);
/// The words of the whole list.
[[nodiscard]] std::size_t records_words(std::span<const source_record> records);
void fill_records(capnp::List<schema::KeyValue>::Builder to, std::span<const source_record> records);
[[nodiscard]] std::vector<source_record> read_source_records(capnp::List<schema::KeyValue>::Reader from);

/// The encoded value of a lease's remaining time if none is recorded.
inline constexpr std::uint64_t all_remains = std::numeric_limits<std::uint64_t>::max();
[[nodiscard]] inline std::optional<std::uint64_t> lease_remaining(std::uint64_t ms) {
  return ms == all_remains ? std::nullopt : std::optional(ms);
}

void fill(schema::Settings::Builder to, const settings& s);
[[nodiscard]] settings read(schema::Settings::Reader from);

[[nodiscard]] std::size_t words_behind(const range_request& r);
void fill(schema::Range::Builder to, const range_request& r);
[[nodiscard]] range_request read(schema::Range::Reader from);

[[nodiscard]] std::size_t words_behind(const result<reply>& r);
void fill(schema::Outcome::Builder to, const result<reply>& r);
[[nodiscard]] result<reply> read(schema::Outcome::Reader from);

[[nodiscard]] std::size_t words_behind(const range_reply& r);
void fill(schema::RangeReply::Builder to, const range_reply& r);
[[nodiscard]] range_reply read(schema::RangeReply::Reader from);

/// The words of a key and its value, including the struct.
[[nodiscard]] std::size_t item_words(const key_value_view& k);
void fill_item(schema::KeyValue::Builder to, const key_value_view& k);
[[nodiscard]] key_value_view read_item(schema::KeyValue::Reader from);

[[nodiscard]] error read(schema::StoreError::Reader from);
void fill(schema::StoreError::Builder to, const error& e);

void fill(capnp::List<schema::TimeSpan>::Builder to, std::span<const time_span> times);
[[nodiscard]] std::vector<time_span> read(capnp::List<schema::TimeSpan>::Reader from);

} // namespace quorumd::kv::codec
