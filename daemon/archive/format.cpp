#include "daemon/archive/format.hpp"

#include "consensus/types/crc32c.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/little_endian.hpp"
#include "consensus/types/number.hpp"
#include "coro/utc.hpp"
#include "wire/peer_message.hpp"

#include <absl/time/time.h>
#include <algorithm>
#include <cstring>
#include <format>

namespace quorumd::archive {

namespace {

constexpr std::string_view archive_magic = "quorumdA";
constexpr std::uint64_t piece_version = 1;
constexpr std::uint64_t head_version = 2;
constexpr std::uint64_t policy_version = 1;
constexpr const char* name_time = "%Y-%m-%dT%H%M%E3SZ";
constexpr std::size_t name_time_bytes = 22;
constexpr std::size_t id_digits = 16;

void append_words(std::string& out, std::initializer_list<std::uint64_t> words) {
  for (const std::uint64_t word : words) {
    std::array<std::byte, 8> bytes{};
    store_le(bytes.data(), word);
    out += text_in(bytes);
  }
}

/// Takes 0 from bytes that have ended.
std::uint64_t take_word(std::string_view& bytes) {
  const std::uint64_t word = bytes.size() < 8 ? 0 : load_le<std::uint64_t>(bytes_in(bytes).data());
  bytes.remove_prefix(std::min<std::size_t>(8, bytes.size()));
  return word;
}

result<std::uint64_t> take_version(std::string_view& bytes, std::uint64_t newest) {
  if (!bytes.starts_with(archive_magic)) return damaged("it is no part of an archive");
  bytes.remove_prefix(archive_magic.size());
  if (const std::uint64_t version = take_word(bytes); version != 0 && version <= newest) return version;
  return failure{failure::kind::version, "a later version of quorumd wrote it"};
}

/// Removes the checksum from the end of the bytes, and the version from their beginning.
result<std::uint64_t> take_checked_version(std::string_view& bytes, std::uint64_t newest) {
  std::string_view sum = bytes.substr(bytes.size() - std::min<std::size_t>(8, bytes.size()));
  bytes.remove_suffix(sum.size());
  if (take_word(sum) != crc32c(bytes_in(bytes))) return damaged("its checksum is wrong");
  return take_version(bytes, newest);
}

point_id id_at(std::string_view name, std::size_t at) {
  return point_id(parse_number(name.substr(at, id_digits), 16).value_or(0));
}

} // namespace

std::string object_name::name() const {
  const char* const suffix = is == kind::piece      ? ".log.zst"
                             : is == kind::snapshot ? ".snap.zst"
                             : is == kind::seal     ? ".seal"
                             : is == kind::intent   ? ".intent"
                                                    : ".end";
  return std::format("{}-{}-{}{}{}", coro::utc_text(at_ms, coro::time_form::file_name_ms), hex64(from.value()),
                     hex64(id.value()), suffix, is_encrypted ? ".age" : "");
}

std::optional<object_name> object_name::named(std::string_view name) {
  constexpr std::size_t stem_bytes = name_time_bytes + 2 * (1 + id_digits);
  absl::Time at;
  if (name.size() < stem_bytes ||
      !absl::ParseTime(name_time, std::string(name.substr(0, name_time_bytes)), &at, nullptr) || at < absl::UnixEpoch())
    return std::nullopt;
  const std::string_view suffix = name.substr(stem_bytes);
  const object_name found{.at_ms = static_cast<std::uint64_t>(absl::ToUnixMillis(at)),
                          .from = id_at(name, name_time_bytes + 1),
                          .id = id_at(name, stem_bytes - id_digits),
                          .is = suffix.starts_with(".log")    ? kind::piece
                                : suffix.starts_with(".snap") ? kind::snapshot
                                : suffix == ".seal"           ? kind::seal
                                : suffix == ".intent"         ? kind::intent
                                                              : kind::end,
                          .is_encrypted = suffix.ends_with(".age")};
  return found.name() == name ? std::optional(found) : std::nullopt;
}

bool head::is_of(const client::log_reply& r) const {
  return cluster == r.cluster &&
         (directories == r.directories || std::ranges::find_first_of(directories, r.directories) != directories.end());
}

bool head::is_within(std::span<const client::log_position> others) const {
  return !positions.empty() && positions.size() <= others.size() &&
         std::equal(positions.begin(), positions.end(), others.begin(), [](const auto& own, const auto& other) {
           return own.term <= other.term && own.index <= other.index;
         });
}

bool head::is_beyond(std::span<const client::log_position> others) const {
  if (positions.size() < others.size()) return false;
  bool is_further = false;
  for (std::size_t i = 0; i != others.size(); ++i) {
    if ((positions[i].term && positions[i].term < others[i].term) || positions[i].index < others[i].index) return false;
    is_further = is_further || positions[i].index > others[i].index;
  }
  return is_further;
}

std::string head::encode() const {
  std::string out(archive_magic);
  append_words(out, {head_version, cluster.value(), point.value(), at_ms, recipients, positions.size()});
  for (const client::log_position& p : positions) append_words(out, {p.index.value(), p.term.value(), p.fingerprint});
  for (const std::uint64_t hash : directories) append_words(out, {hash});
  append_words(out, {crc32c(bytes_in(out))});
  return out;
}

result<head> head::decode(std::string_view bytes) {
  const auto version = take_checked_version(bytes, head_version);
  if (!version) return version.error();
  head h{.cluster = cluster_id(take_word(bytes)),
         .point = point_id(take_word(bytes)),
         .at_ms = take_word(bytes),
         .recipients = take_word(bytes)};
  const std::uint64_t groups = take_word(bytes);
  if (groups == 0 || groups > wire::groups_max) return damaged("its number of groups is wrong");
  while (h.positions.size() != groups)
    h.positions.push_back({log_index(take_word(bytes)), term(take_word(bytes)), *version == 1 ? 0 : take_word(bytes)});
  while (!bytes.empty()) h.directories.push_back(take_word(bytes));
  return h;
}

std::string policy::encode() const {
  std::string out(archive_magic);
  append_words(out, {policy_version, static_cast<std::uint64_t>(keep.count()), recipients.size()});
  for (const age_key& key : recipients) out.append(key.begin(), key.end());
  out += cluster_name;
  append_words(out, {crc32c(bytes_in(out))});
  return out;
}

result<policy> policy::decode(std::string_view bytes) {
  if (const auto version = take_checked_version(bytes, policy_version); !version) return version.error();
  policy p{.keep = std::chrono::milliseconds(static_cast<std::int64_t>(take_word(bytes)))};
  const std::uint64_t keys = take_word(bytes);
  if (p.keep.count() <= 0 || keys > bytes.size() / sizeof(age_key)) return damaged("it is malformed");
  p.recipients.resize(keys);
  for (age_key& key : p.recipients) {
    std::memcpy(key.data(), bytes.data(), key.size());
    bytes.remove_prefix(key.size());
  }
  p.cluster_name = bytes;
  return p;
}

result<std::vector<entry>> parse_entries(std::string_view bytes, group_id group) {
  std::vector<entry> all;
  if (bytes.empty()) return all;
  const chunk_ref chunk = chunk_ref::allocate(bytes.size());
  std::memcpy(chunk.data(), bytes.data(), bytes.size());
  for (std::span<const std::byte> rest(chunk.data(), bytes.size()); !rest.empty();
       rest = rest.subspan(all.back().encoded().size())) {
    entry::parsed e = entry::parse(chunk, rest, group);
    if (!e.value) return damaged(std::format("an entry is damaged: {}", describe(e.error)));
    if (!all.empty() && e.value->index() != all.back().index().next()) return damaged("its entries have a gap");
    all.push_back(std::move(*e.value));
  }
  return all;
}

std::string piece_header(const object_name& piece) {
  std::string out(archive_magic);
  append_words(out, {piece_version, piece.at_ms, piece.from.value(), piece.id.value()});
  return out;
}

void append_section(std::string& out, group_id group, const client::log_reply& r) {
  append_words(out, {group.value(), r.mark.index.value(), r.mark.hash, r.entries.size()});
  out += r.entries;
}

result<std::vector<section>> parse_piece(std::string_view bytes, const object_name& piece) {
  if (auto known = take_version(bytes, piece_version); !known) return known.error();
  for (const std::uint64_t named : {piece.at_ms, piece.from.value(), piece.id.value()})
    if (take_word(bytes) != named) return damaged("its content belongs to another name");
  std::vector<section> all;
  while (!bytes.empty()) {
    const group_id group(take_word(bytes));
    const client::state_mark mark{log_index(take_word(bytes)), take_word(bytes), {}};
    const std::uint64_t size = take_word(bytes);
    if (!group || group.value() > wire::groups_max || size == 0 || size > bytes.size())
      return damaged("a section is malformed");
    auto entries = parse_entries(bytes.substr(0, size), group);
    if (!entries) return entries.error();
    all.push_back({group, mark, std::move(*entries)});
    bytes.remove_prefix(size);
  }
  return all;
}

} // namespace quorumd::archive
