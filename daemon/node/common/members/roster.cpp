#include "daemon/node/common/members/roster.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"
#include "daemon/protocol/timetable.hpp"
#include "wire/member_endpoints.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>
#include <cstring>
#include <format>
#include <limits>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::uint16_t format = 1;
constexpr std::size_t roster_header_bytes = 4;
constexpr std::size_t roster_record_bytes = 8 + 8 + 1 + 1 + 2; // without the texts
constexpr std::uint8_t promotes_flag = 1;
constexpr std::uint8_t anew_flag = 2;
constexpr std::uint8_t witness_flag = 4;
constexpr std::uint8_t leaving_flag = 8;
constexpr std::size_t group_facts_bytes = 2 + 8; // without the voters

/// Aborts if a text is too long for its length field, because every member would misread it.
template <class T>
void append_length(std::vector<std::byte>& out, std::size_t length) {
  QUORUMD_INVARIANT(length <= std::numeric_limits<T>::max(), "a member's record has room for its texts");
  append_le(out, static_cast<T>(length));
}

void append_text(std::vector<std::byte>& out, std::string_view text) {
  const auto bytes = std::as_bytes(std::span(text.data(), text.size()));
  out.insert(out.end(), bytes.begin(), bytes.end());
}

std::string text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Takes a text with its length off the front. It is empty if no length is left. Nothing: it is too long.
std::optional<std::string> take_text(std::span<const std::byte>& from, std::size_t bytes_max) {
  if (from.size() < 2) return std::string();
  const std::size_t bytes = load_le<std::uint16_t>(from.data());
  if (bytes > bytes_max || from.size() - 2 < bytes) return std::nullopt;
  std::string text = text_of(from.subspan(2, bytes));
  from = from.subspan(2 + bytes);
  return text;
}

/// The bytes after the last record. Nothing: their form is unknown.
std::optional<group_facts> decode_group_facts(std::span<const std::byte> bytes) {
  if (bytes.empty()) return group_facts();
  if (bytes.size() < group_facts_bytes || (bytes.size() - group_facts_bytes) % 8 != 0) return std::nullopt;
  group_facts facts{.count = load_le<std::uint16_t>(bytes.data()),
                    .follows = log_index(load_le<std::uint64_t>(bytes.data() + 2))};
  for (std::size_t at = group_facts_bytes; at != bytes.size(); at += 8)
    facts.first_voters.emplace_back(load_le<std::uint64_t>(bytes.data() + at));
  const bool is_first = facts.count != 0 && facts.count <= wire::groups_max &&
                        !validate(configuration{.voters = facts.first_voters, .outgoing = {}, .learners = {}});
  const bool is_further = facts.count == 0 && facts.follows && facts.first_voters.empty();
  return is_first || is_further ? std::optional(facts) : std::nullopt;
}

} // namespace

node_id roster::find(std::string_view name) const {
  const auto found = std::find_if(records.begin(), records.end(),
                                  [&](const auto& r) { return r.second.name == name && !r.second.leaving; });
  return found == records.end() ? node_id() : found->first;
}

node_id roster::find_unnamed(std::string_view address) const {
  for (const auto& [id, r] : records)
    if (r.unnamed() && wire::is_at(r.address, r.urls, address)) return id;
  return {};
}

node_id roster::find_newcomer(std::string_view name, std::string_view address) const {
  const node_id added = find_unnamed(address);
  return added ? added : find(name);
}

std::string roster::name_of(node_id id) const {
  const auto found = records.find(id);
  if (found != records.end() && !found->second.name.empty()) return found->second.name;
  return hex64(id.value());
}

std::vector<node_id> roster::witnesses() const {
  std::vector<node_id> ids;
  for (const auto& [id, r] : records)
    if (r.witness) ids.push_back(id);
  return ids;
}

std::vector<wire::member> roster::listed() const {
  std::vector<wire::member> all;
  for (const auto& [id, r] : records) all.push_back({id, r.name, r.address, r.witness, r.urls});
  return all;
}

roster roster_of(const std::vector<wire::member>& configured) {
  roster r;
  for (const wire::member& m : configured) {
    r.members.voters.push_back(m.id);
    member_record& record = r.records[m.id];
    record.name = m.name;
    record.address = m.address;
    record.witness = m.witness;
    record.urls = m.urls;
  }
  std::sort(r.members.voters.begin(), r.members.voters.end());
  return r;
}

introduction introduction_from(const client::members_reply& told) {
  roster r{.index = told.index, .members = {}, .records = {}};
  for (const client::member_row& row : told.rows) {
    r.records[row.id] = {.name = row.name,
                         .address = row.address,
                         .promotes = row.promotes,
                         .begins_anew = false,
                         .void_data = {},
                         .witness = row.witness,
                         .priority = row.priority,
                         .timetable = row.timetable,
                         .urls = row.urls};
    const bool votes = row.role == client::member_role::voter || row.role == client::member_role::incoming;
    const bool voted = row.role == client::member_role::voter || row.role == client::member_role::outgoing;
    if (votes) r.members.voters.push_back(row.id);
    if (told.changing && voted) r.members.outgoing.push_back(row.id);
    if (row.role == client::member_role::learner) r.members.learners.push_back(row.id);
  }
  for (auto* ids : {&r.members.voters, &r.members.outgoing, &r.members.learners}) std::sort(ids->begin(), ids->end());
  if (r.members.outgoing == r.members.voters) r.members.outgoing.clear();
  return {std::move(r), told.term};
}

std::vector<std::byte> encode_details(const member_records& records, const group_facts& groups) {
  std::vector<std::byte> out;
  append_le(out, format);
  append_length<std::uint16_t>(out, records.size());
  for (const auto& [id, r] : records) {
    const std::size_t urls_bytes = r.urls.empty() ? 0 : 2 + r.urls.size();
    const std::size_t last_bytes = r.timetable.empty() && r.urls.empty() ? 0 : 2 + r.timetable.size() + urls_bytes;
    append_length<std::uint16_t>(out, roster_record_bytes + r.name.size() + r.address.size() + 1 + last_bytes);
    append_le(out, id.value());
    append_le(out, r.void_data.value());
    append_le(out, static_cast<std::uint8_t>((r.promotes ? promotes_flag : 0) | (r.begins_anew ? anew_flag : 0) |
                                             (r.witness ? witness_flag : 0) | (r.leaving ? leaving_flag : 0)));
    append_length<std::uint8_t>(out, r.name.size());
    append_length<std::uint16_t>(out, r.address.size());
    append_text(out, r.name);
    append_text(out, r.address);
    append_le(out, r.priority);
    if (last_bytes == 0) continue;
    append_length<std::uint16_t>(out, r.timetable.size());
    append_text(out, r.timetable);
    if (urls_bytes == 0) continue;
    append_length<std::uint16_t>(out, r.urls.size());
    append_text(out, r.urls);
  }
  if (groups == group_facts()) return out;
  append_le(out, groups.count);
  append_le(out, groups.follows.value());
  for (const node_id id : groups.first_voters) append_le(out, id.value());
  return out;
}

std::optional<member_records> decode_details(std::span<const std::byte> details, group_facts* groups) {
  if (details.size() < roster_header_bytes || load_le<std::uint16_t>(details.data()) != format) return std::nullopt;
  member_records all;
  const auto count = load_le<std::uint16_t>(details.data() + 2);
  std::span<const std::byte> rest = details.subspan(roster_header_bytes);
  for (std::uint16_t i = 0; i < count; ++i) {
    if (rest.size() < 2) return std::nullopt;
    const std::size_t bytes = load_le<std::uint16_t>(rest.data());
    rest = rest.subspan(2);
    if (bytes < roster_record_bytes || rest.size() < bytes) return std::nullopt;
    const std::byte* at = rest.data();
    const std::size_t name = load_le<std::uint8_t>(at + 17);
    const std::size_t address = load_le<std::uint16_t>(at + 18);
    const std::size_t texts_end = roster_record_bytes + name + address;
    if (bytes < texts_end) return std::nullopt;
    std::span<const std::byte> last = rest.first(bytes).subspan(std::min(texts_end + 1, bytes)); // after the priority
    auto timetable = take_text(last, client::timetable_bytes_max);
    auto urls = take_text(last, client::member_urls_max);
    if (!timetable || !urls) return std::nullopt;
    all[node_id(load_le<std::uint64_t>(at))] = {
        .name = text_of(rest.subspan(roster_record_bytes, name)),
        .address = text_of(rest.subspan(roster_record_bytes + name, address)),
        .promotes = (load_le<std::uint8_t>(at + 16) & promotes_flag) != 0,
        .begins_anew = (load_le<std::uint8_t>(at + 16) & anew_flag) != 0,
        .void_data = incarnation(load_le<std::uint64_t>(at + 8)),
        .witness = (load_le<std::uint8_t>(at + 16) & witness_flag) != 0,
        .priority = bytes > texts_end ? load_le<std::uint8_t>(at + texts_end) : client::priority_default,
        .timetable = std::move(*timetable),
        .urls = std::move(*urls),
        .leaving = (load_le<std::uint8_t>(at + 16) & leaving_flag) != 0,
    };
    rest = rest.subspan(bytes);
  }
  auto facts = decode_group_facts(rest);
  if (!facts) return std::nullopt;
  if (groups != nullptr) *groups = std::move(*facts);
  return all;
}

std::vector<std::byte> encode_roster(const roster& r) {
  std::vector<std::byte> out;
  append_le(out, r.index.value());
  const auto payload = encode_configuration(r.members, encode_details(r.records, r.groups));
  out.insert(out.end(), payload.begin(), payload.end());
  return out;
}

std::optional<roster> decode_roster(std::span<const std::byte> bytes) {
  if (bytes.size() < 8) return std::nullopt;
  const auto index = load_le<std::uint64_t>(bytes.data());
  auto read = decode_configuration(bytes.subspan(8));
  if (!read || index > number_max) return std::nullopt;
  group_facts groups;
  auto records = decode_details(read->details, &groups);
  if (!records) return std::nullopt;
  return roster{.index = log_index(index),
                .members = std::move(read->members),
                .records = std::move(*records),
                .groups = std::move(groups)};
}

std::string joined(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i)
    text += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
  return text;
}

std::string difference(const std::vector<wire::member>& configured, const roster& r) {
  std::string text;
  const auto add = [&](const std::string& what) { text += (text.empty() ? "" : "; ") + what; };
  for (const wire::member& m : configured) {
    const auto known = r.records.find(r.find(m.name));
    if (known == r.records.end())
      add(std::format("{} is no member", m.name));
    else if (known->second.address != m.address)
      add(std::format("{} is at {}, not {}", m.name, known->second.address, m.address));
    else if (known->second.witness != m.witness)
      add(m.name + (m.witness ? " is no witness" : " is a witness"));
  }
  for (const auto& each : r.records) {
    const member_record& record = each.second;
    if (std::none_of(configured.begin(), configured.end(), [&](const auto& m) { return m.name == record.name; }))
      add(std::format("{} at {} is a member too", record.name, record.address));
  }
  return text;
}

std::optional<roster> follow(const roster& before, const entry& e) {
  auto change = decode_configuration(e.payload());
  if (!change) return std::nullopt;
  group_facts groups = before.groups;
  auto records = change->details.empty() ? std::optional(before.records) : decode_details(change->details, &groups);
  if (!records) return std::nullopt;
  std::erase_if(*records, [&](const auto& r) { return !raft::is_member(change->members, r.first); });
  return roster{.index = e.index(),
                .members = std::move(change->members),
                .records = std::move(*records),
                .groups = std::move(groups)};
}

} // namespace quorumd::node
