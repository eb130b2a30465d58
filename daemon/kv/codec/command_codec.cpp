#include "daemon/kv/codec/command_codec.hpp"
#include "consensus/types/little_endian.hpp"
#include "consensus/types/overloaded.hpp"
#include "daemon/kv/codec/schema.hpp"
#include "daemon/kv/validate_command.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <format>
#include <variant>
#include <vector>

namespace quorumd::kv {

using namespace codec;
using namespace wire;
using namespace wire::detail;

namespace {

/// Members below large_level read no larger entry.
constexpr std::size_t usual_payload_max = std::size_t{2} * 1024 * 1024;

constexpr std::uint16_t keyspace_bit = 0x8000;
/// The place of Command.version, if the root follows its pointer.
constexpr std::size_t version_offset = 10;
constexpr std::size_t remarks_offset = 12;
constexpr unix_seconds year_2020 = 1'577'836'800;
static_assert(undated == year_2020 + INT32_MAX);

/// Whether the root follows its pointer, and has a data section.
bool has_remarks(std::span<const std::byte> payload) {
  return payload.size() >= 2 * word_bytes && load_le<std::uint32_t>(payload.data()) == 0 &&
         load_le<std::uint16_t>(payload.data() + 4) != 0;
}

void check_version(std::uint16_t version) {
  if (version != 0 && version <= command_version) [[likely]]
    return;
  refuse(codec_errc::unknown_kind,
         std::format("a command has version {}, and this quorumd knows 1 to {}", version, command_version));
}

std::uint16_t needed_version(const command& c, const session_call& call, const caller& by) {
  const std::uint16_t level = needed_level(c, call, by);
  const auto* const raised = std::get_if<raise_level>(&c);
  if (level >= standby_level || (raised != nullptr && raised->level >= standby_level)) return 9;
  if (raised != nullptr && raised->level >= keyspace_level) return 8;
  if (level >= link_level) return 7;
  if (level >= large_level) return 6;
  return level >= auth_level ? 5 : level >= age_level ? 4 : level >= lease_level ? 3 : level >= session_level ? 2 : 1;
}

bool within(revision r) {
  return r.value() <= number_max;
}

bool within(const range_request& r) {
  return within(r.revision) && within(r.min_mod_revision) && within(r.max_mod_revision) &&
         within(r.min_create_revision) && within(r.max_create_revision);
}

bool within(const standby_step& s) {
  const auto is_within = overloaded{
      [](const steps::begin_copy& b) { return within(b.at); }, [](const steps::replay& r) { return within(r.through); },
      [](const steps::compact& c) { return within(c.to); }, [](const auto&) { return true; }};
  return std::visit(is_within, s.what) &&
         (!s.report || (within(s.report->source_revision) && within(s.report->verified))) &&
         std::ranges::all_of(s.records(), [](const source_record& r) { return within(r.create) && within(r.mod); });
}

/// Subtracts the transaction's items from `left`, as the decoder does. `depth` is its nesting.
result<void> check_items(const txn& t, std::size_t depth, std::size_t& left) {
  if (depth > txn_depth_max) return error(errc::too_many_operations);
  for (const std::size_t count : {t.compares.size(), t.success.size(), t.failure.size()}) {
    if (count > left) return error(errc::too_many_operations);
    left -= count;
  }
  for (const std::vector<operation>* list : {&t.success, &t.failure})
    for (const operation& o : *list) {
      const auto* range = std::get_if<range_request>(&o.what);
      if (range != nullptr && !within(*range)) return error(errc::future_revision);
      const auto* nested = std::get_if<txn>(&o.what);
      if (nested == nullptr) continue;
      if (result<void> ok = check_items(*nested, depth + 1, left); !ok) return ok;
    }
  return {};
}

} // namespace

result<void> check_encodable(const command& c, const session_call& call, const caller& by) {
  if (by.name.size() > auth_text_bytes_max) return error(errc::request_too_large);
  const auto* k = std::get_if<compact>(&c);
  if (k != nullptr && !within(k->revision)) return error(errc::future_revision);
  if (const auto* s = std::get_if<standby_step>(&c); s != nullptr && !within(*s)) return error(errc::future_revision);
  const txn* const t = std::get_if<txn>(&c);
  if (t == nullptr) return {}; // only its keys and values can be large, and validate() limits them
  std::size_t left = txn_items_max;
  if (result<void> ok = check_items(*t, 1, left); !ok) return ok;
  const std::size_t words = root_words<schema::Command> + words_behind(c, call, by);
  if (words * word_bytes > (is_large(c) ? entry_payload_max : usual_payload_max)) return error(errc::request_too_large);
  return {};
}

proposal encode_command(chunk_arena& arena, const command& c, const session_call& call, const caller& by) {
  QUORUMD_INVARIANT(check_encodable(c, call, by).has_value(),
                    "a command that is proposed can be read by whoever applies it");
  const std::size_t words = root_words<schema::Command> + words_behind(c, call, by);
  proposal p(arena, words * word_bytes);
  const std::size_t used = build_at<schema::Command>(p.payload().data(), words, 0, [&](schema::Command::Builder to) {
    fill(to, c, call, by);
    to.setVersion(needed_version(c, call, by));
  });
  QUORUMD_INVARIANT(used == words * word_bytes, "a command takes what was computed for it");
  p.finish();
  return p;
}

proposal for_keyspace(chunk_arena& arena, std::span<const std::byte> payload, keyspace_id id) {
  proposal p(arena, payload.size() + keyspace_mark_bytes);
  std::byte* const at = p.payload().data();
  std::memcpy(at, payload.data(), payload.size());
  store_le(at + version_offset, static_cast<std::uint16_t>(load_le<std::uint16_t>(at + version_offset) | keyspace_bit));
  store_le(at + payload.size(), id.value());
  p.finish();
  return p;
}

keyspace_id keyspace_of(std::span<const std::byte> payload) {
  if (payload.size() < root_words<schema::Command> * word_bytes + keyspace_mark_bytes) return {};
  const std::byte* const at = payload.data();
  if ((load_le<std::uint16_t>(at + version_offset) & keyspace_bit) == 0 || load_le<std::uint32_t>(at) != 0) return {};
  return keyspace_id(load_le<std::uint64_t>(at + payload.size() - keyspace_mark_bytes));
}

proposal with_time(chunk_arena& arena, std::span<const std::byte> payload, unix_seconds now) {
  proposal p(arena, payload.size());
  std::memcpy(p.payload().data(), payload.data(), payload.size());
  if (const std::uint32_t seconds = now - year_2020; has_remarks(payload) && seconds <= INT32_MAX) {
    std::byte* const at = p.payload().data() + remarks_offset;
    store_le(at, seconds << 1 | (load_le<std::uint32_t>(at) & 1));
  }
  p.finish();
  return p;
}

unix_seconds time_of(std::span<const std::byte> payload) {
  const std::uint32_t seconds = has_remarks(payload) ? load_le<std::uint32_t>(payload.data() + remarks_offset) >> 1 : 0;
  return seconds == 0 ? 0 : year_2020 + seconds;
}

decoded<logged_command> decode_command(std::span<const std::byte> payload) {
  return decode_segment<schema::Command>(payload, command_nesting_max, [payload](schema::Command::Reader from) {
    std::uint16_t version = from.getVersion();
    if (version >= keyspace_bit && keyspace_of(payload)) version -= keyspace_bit;
    check_version(version);
    return read(from);
  });
}

decoded<logged_command> decode_exact_command(std::span<const std::byte> payload) {
  return decode_segment<schema::Command>(payload, command_nesting_max, [](schema::Command::Reader from) {
    logged_command c = read(from);
    require(from.getVersion() == needed_version(c.what, c.call, c.by), codec_errc::malformed,
            "a command has a wrong version");
    return c;
  });
}

decoded<command> decode_first_command(std::span<const std::byte> payload) {
  return decode_segment<schema::Command>(payload, command_nesting_max, [](schema::Command::Reader from) {
    require(from.getVersion() == 0, codec_errc::unknown_kind, "a command of an entry of version 1 has a version");
    return read(from).what;
  });
}

shared_bytes encode_result(chunk_arena& arena, const result<reply>& r) {
  const std::size_t words = root_words<schema::Outcome> + words_behind(r);
  QUORUMD_INVARIANT(words * word_bytes <= encoded_result_max, "a result is within its bound");
  chunk_arena::piece piece = arena.allocate(words * word_bytes);
  const std::size_t used =
      build_at<schema::Outcome>(piece.data, words, 0, [&](schema::Outcome::Builder to) { fill(to, r); });
  return {std::move(piece.chunk), {piece.data, used}};
}

decoded<result<reply>> decode_result(std::span<const std::byte> bytes) {
  return decode_segment<schema::Outcome>(bytes, command_nesting_max,
                                         [](schema::Outcome::Reader from) { return read(from); });
}

} // namespace quorumd::kv
