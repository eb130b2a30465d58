#include "daemon/kv/codec/snapshot_codec.hpp"

#include "consensus/types/little_endian.hpp"
#include "daemon/kv/codec/schema.hpp"
#include "daemon/kv/codec/schema/snapshot.capnp.h"
#include "wire/message_build.hpp"
#include "wire/message_read.hpp"

#include <absl/container/flat_hash_map.h>
#include <algorithm>
#include <array>
#include <format>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace quorumd::kv {

using namespace codec;
using namespace wire;
using namespace wire::detail;

namespace {

void write_head(std::byte* at, snapshot_section kind, std::size_t body_bytes,
                std::uint16_t version = snapshot_section_version) {
  store_le(at, static_cast<std::uint16_t>(kind));
  store_le(at + 2, version);
  store_le(at + 4, static_cast<std::uint32_t>(body_bytes));
}

template <class Root, class Fill>
void append_message(byte_buffer& out, snapshot_section kind, std::size_t words_max, Fill fill,
                    std::uint16_t version = snapshot_section_version) {
  std::byte* at = out.prepare(snapshot_section_head_bytes + words_max * word_bytes);
  const std::size_t used = build_at<Root>(at + snapshot_section_head_bytes, words_max, 0, fill);
  write_head(at, kind, used, version);
  out.commit(snapshot_section_head_bytes + used);
}

template <class Root>
void append_header(byte_buffer& out, const snapshot_header& header) {
  const auto fill_header = [&](typename Root::Builder to) {
    to.setApplied(header.applied.value());
    to.setCurrent(header.current.value());
    to.setCompacted(header.compacted.value());
    to.setContentHash(header.content_hash);
    to.setLevel(header.level);
    to.setTimeMs(header.time_ms);
    to.setCompactedUnasked(header.compacted_unasked);
    to.setHasFloorDeletions(!header.lacks_floor_deletions);
    to.setStrict(!header.is_lenient);
    if constexpr (std::is_same_v<Root, schema::SnapshotHeaderWithTimelines>) {
      auto list = to.initTimelines(static_cast<unsigned>(header.timelines.size()));
      for (unsigned i = 0; i < list.size(); ++i) {
        list[i].setId(header.timelines[i].id.value());
        list[i].setFirst(header.timelines[i].first.value());
      }
      fill(to.initTimes(static_cast<unsigned>(header.times.size())), header.times);
    }
  };
  append_message<Root>(out, snapshot_section::state,
                       root_words<Root> + list_words<schema::SnapshotTimeline>(header.timelines.size()) +
                           list_words<schema::TimeSpan>(header.times.size()),
                       fill_header, header.level >= link_level ? snapshot_state_version : snapshot_section_version);
}

std::vector<timeline> read_timelines(capnp::List<schema::SnapshotTimeline>::Reader from) {
  require(from.size() <= timelines::size_max, codec_errc::count, "the state has too many timelines");
  std::vector<timeline> all;
  for (const auto t : from) all.push_back({timeline_id(t.getId()), number<revision>(t.getFirst())});
  return all;
}

void fill_record(schema::SnapshotRecord::Builder to, const record_view& r, std::uint32_t base) {
  to.setKey(data(r.key));
  if (!r.value.empty()) to.setValue(data(r.value));
  to.setCreateRevision(r.create_revision.value());
  to.setModRevision(r.mod_revision.value());
  to.setSub(r.sub);
  to.setVersion(r.version);
  to.setLease(r.lease.value());
  to.setBase(base);
}

record_view read_record(schema::SnapshotRecord::Reader from, std::span<const std::string_view> bases) {
  const std::size_t base = bases.empty() ? 0 : from.getBase(); // earlier versions ignore the field in `records`
  require(base <= bases.size(), codec_errc::malformed, "a record names a base that its block lacks");
  return {.key = view(from.getKey()),
          .value = view(from.getValue()),
          .create_revision = number<revision>(from.getCreateRevision()),
          .mod_revision = number<revision>(from.getModRevision()),
          .sub = from.getSub(),
          .version = from.getVersion(),
          .lease = lease_id(from.getLease()),
          .base = base == 0 ? std::string_view() : bases[base - 1]};
}

/// Merges the two lists of a section of so many bytes.
void read_records(const auto& from, std::span<const std::string_view> bases, std::size_t body_bytes,
                  std::vector<record_view>& out) {
  const auto list = from.getRecords();
  const auto floor = from.getFloorDeletions();
  const std::size_t count = std::size_t{list.size()} + floor.size();
  require(count <= body_bytes / word_bytes, codec_errc::count, "a block has more records than fit it");
  std::vector<record_view> deletions;
  for (const schema::SnapshotRecord::Reader r : floor) deletions.push_back(read_record(r, bases));
  out.reserve(count);
  auto deletion = deletions.begin(); // each is the first version of its key
  for (const schema::SnapshotRecord::Reader r : list) {
    const record_view next = read_record(r, bases);
    while (deletion != deletions.end() && deletion->key <= next.key) out.push_back(*deletion++);
    out.push_back(next);
  }
  out.insert(out.end(), deletion, deletions.end());
}

/// The bases of some records, numbered from 1 in the order of their first use.
class base_list {
 public:
  explicit base_list(std::span<const record_view> records) {
    for (const record_view& r : records)
      if (!r.base.empty() && numbers_.try_emplace(r.base.data(), all_.size() + 1).second) all_.push_back(r.base);
  }
  [[nodiscard]] std::span<const std::string_view> all() const { return all_; }
  [[nodiscard]] std::uint32_t number_of(const record_view& r) const {
    return r.base.empty() ? 0 : numbers_.at(r.base.data());
  }

 private:
  std::vector<std::string_view> all_;
  absl::flat_hash_map<const void*, std::uint32_t> numbers_;
};

// --- a session ---

enum : std::uint8_t { kept_plain_put = 0, kept_nothing = 1, kept_outcome = 2 };

bool has_outcome(const kept_answer& k) {
  return std::holds_alternative<error>(k.what) || std::holds_alternative<std::shared_ptr<const owned_reply>>(k.what);
}

std::size_t outcome_words(const kept_answer& k) {
  return has_outcome(k) ? struct_words<schema::Outcome> + words_behind(k.answer()) : 0;
}

void fill_answer(schema::SnapshotAnswer::Builder to, const kept_answer& k) {
  to.setSequence(k.sequence);
  to.setAfter(k.after.value());
  if (std::holds_alternative<kept_answer::not_kept>(k.what)) to.setKept(kept_nothing);
  if (!has_outcome(k)) return;
  to.setKept(kept_outcome);
  fill(to.initOutcome(), k.answer());
}

kept_answer read_answer(schema::SnapshotAnswer::Reader from) {
  kept_answer k{
      .sequence = from.getSequence(), .after = number<revision>(from.getAfter()), .what = kept_answer::plain_put{}};
  if (from.getKept() == kept_plain_put) return k;
  if (from.getKept() == kept_nothing) {
    k.what = kept_answer::not_kept{};
    return k;
  }
  require(from.getKept() == kept_outcome, codec_errc::unknown_kind, "a session's answer is of an unknown kind");
  const result<reply> r = read(from.getOutcome());
  if (r)
    k.what = std::make_shared<const owned_reply>(*r);
  else
    k.what = r.error();
  return k;
}

// --- users, roles, permissions and tokens ---

struct account_words {
  std::size_t operator()(const account_item::status&) const { return 0; }
  std::size_t operator()(const account_item::user& u) const {
    return struct_words<schema::SnapshotUser> + text_words(u.name.size()) + text_words(u.password.size());
  }
  std::size_t operator()(const account_item::role& r) const { return text_words(r.name.size()); }
  std::size_t operator()(const account_item::grant& g) const {
    return struct_words<schema::SnapshotGrant> + text_words(g.user.size()) + text_words(g.role.size());
  }
  std::size_t operator()(const account_item::permission& p) const {
    return struct_words<schema::SnapshotPermission> + text_words(p.role.size()) + struct_words<schema::Permission> +
           data_words(p.key.size()) + data_words(p.range_end.size());
  }
  std::size_t operator()(const account_item::token& t) const {
    return struct_words<schema::SnapshotToken> + data_words(t.digest.size());
  }
};

struct account_filler {
  schema::SnapshotAccount::Builder to;

  void operator()(const account_item::status& s) {
    to.setRevision(s.revision);
    to.setEnabled(s.enabled);
  }
  void operator()(const account_item::user& u) {
    schema::SnapshotUser::Builder made = to.initUser();
    copy_text(u.name, [&](unsigned n) { return made.initName(n); });
    copy_text(u.password, [&](unsigned n) { return made.initPassword(n); });
    made.setAdded(u.added.value());
    made.setPasswordSet(u.password_set.value());
  }
  void operator()(const account_item::role& r) {
    copy_text(r.name, [&](unsigned n) { return to.initRole(n); });
  }
  void operator()(const account_item::grant& g) {
    schema::SnapshotGrant::Builder made = to.initGrant();
    copy_text(g.user, [&](unsigned n) { return made.initUser(n); });
    copy_text(g.role, [&](unsigned n) { return made.initRole(n); });
  }
  void operator()(const account_item::permission& p) {
    schema::SnapshotPermission::Builder made = to.initPermission();
    copy_text(p.role, [&](unsigned n) { return made.initRole(n); });
    schema::Permission::Builder what = made.initPermission();
    what.setType(std::to_underlying(p.type));
    what.setKey(data(std::string_view(p.key)));
    if (!p.range_end.empty()) what.setRangeEnd(data(std::string_view(p.range_end)));
  }
  void operator()(const account_item::token& t) {
    schema::SnapshotToken::Builder made = to.initToken();
    made.setDigest(data(std::string_view(t.digest)));
    made.setUser(t.user.value());
    made.setMade(t.made.value());
    made.setIdleMsMax(t.idle_ms_max);
    made.setUsedMs(t.used_ms);
  }
};

/// Follows each pointer once, because every visit counts against Cap'n Proto's traversal limit.
account_item read_account(schema::SnapshotAccount::Reader from) {
  switch (from.which()) {
  case schema::SnapshotAccount::ENABLED:
    return {account_item::status{.enabled = from.getEnabled(), .revision = from.getRevision()}};
  case schema::SnapshotAccount::USER: {
    const schema::SnapshotUser::Reader u = from.getUser();
    return {account_item::user{.name = std::string(text(u.getName())),
                               .password = std::string(text(u.getPassword())),
                               .added = number<log_index>(u.getAdded()),
                               .password_set = number<log_index>(u.getPasswordSet())}};
  }
  case schema::SnapshotAccount::ROLE:
    return {account_item::role{std::string(text(from.getRole()))}};
  case schema::SnapshotAccount::GRANT: {
    const schema::SnapshotGrant::Reader g = from.getGrant();
    return {account_item::grant{.user = std::string(text(g.getUser())), .role = std::string(text(g.getRole()))}};
  }
  case schema::SnapshotAccount::PERMISSION: {
    const schema::SnapshotPermission::Reader granted = from.getPermission();
    const schema::Permission::Reader p = granted.getPermission();
    return {account_item::permission{.role = std::string(text(granted.getRole())),
                                     .type = enumerator(p.getType(), permission_type::read_write),
                                     .key = std::string(view(p.getKey())),
                                     .range_end = std::string(view(p.getRangeEnd()))}};
  }
  case schema::SnapshotAccount::TOKEN: {
    const schema::SnapshotToken::Reader t = from.getToken();
    return {account_item::token{.digest = std::string(view(t.getDigest())),
                                .user = number<log_index>(t.getUser()),
                                .made = number<log_index>(t.getMade()),
                                .idle_ms_max = t.getIdleMsMax(),
                                .used_ms = t.getUsedMs()}};
  }
  }
  refuse(codec_errc::unknown_kind, "a part of the users and roles is of an unknown kind");
}

} // namespace

void encode_snapshot_section(byte_buffer& out, snapshot_section kind, std::span<const std::byte> body) {
  const std::size_t padded = data_words(body.size()) * word_bytes;
  std::byte* at = out.prepare(snapshot_section_head_bytes + padded);
  write_head(at, kind, body.size());
  std::copy(body.begin(), body.end(), at + snapshot_section_head_bytes);
  std::fill_n(at + snapshot_section_head_bytes + body.size(), padded - body.size(), std::byte{0});
  out.commit(snapshot_section_head_bytes + padded);
}

decoded<snapshot_section_view> take_snapshot_section(std::span<const std::byte>& rest) {
  return decoding([&] {
    require(rest.size() >= snapshot_section_head_bytes, codec_errc::malformed, "a section's head is cut short");
    const auto kind = load_le<std::uint16_t>(rest.data());
    const auto version = load_le<std::uint16_t>(rest.data() + 2);
    const std::size_t bytes = load_le<std::uint32_t>(rest.data() + 4);
    const bool state = kind == static_cast<std::uint16_t>(snapshot_section::state);
    const bool settings = kind == static_cast<std::uint16_t>(snapshot_section::settings);
    if (kind < static_cast<std::uint16_t>(snapshot_section::state) ||
        kind > static_cast<std::uint16_t>(snapshot_section::standby) || version < snapshot_section_version ||
        version > (settings ? snapshot_settings_version
                   : state  ? snapshot_state_version
                            : snapshot_section_version))
      refuse(codec_errc::unknown_kind,
             std::format("a section of kind {}, version {}, which this quorumd does not know", kind, version));
    rest = rest.subspan(snapshot_section_head_bytes);
    const std::size_t padded = data_words(bytes) * word_bytes;
    require(padded <= rest.size(), codec_errc::malformed, "a section is cut short");
    const snapshot_section_view view{static_cast<snapshot_section>(kind), rest.first(bytes)};
    rest = rest.subspan(padded);
    return view;
  });
}

void encode_snapshot_header(byte_buffer& out, const snapshot_header& header) {
  if (header.timelines.empty() && header.times.empty())
    append_header<schema::SnapshotHeader>(out, header);
  else
    append_header<schema::SnapshotHeaderWithTimelines>(out, header);
  if (!header.settings) return;
  append_message<schema::Settings>(
      out, snapshot_section::settings, root_words<schema::Settings>,
      [&](schema::Settings::Builder to) { fill(to, *header.settings); },
      header.settings->keep_for_ms != 0 ? snapshot_settings_version : snapshot_section_version);
}

void encode_snapshot_keyspace(byte_buffer& out, const snapshot_keyspace& k) {
  std::array<std::byte, 16> body{};
  store_le(body.data(), k.id.value());
  store_le(body.data() + 8, k.index_offset);
  encode_snapshot_section(out, snapshot_section::keyspace, body);
}

decoded<snapshot_keyspace> decode_snapshot_keyspace(std::span<const std::byte> body) {
  return decoding([&] {
    require(body.size() == 16, codec_errc::malformed, "the head of a keyspace has a wrong length");
    return snapshot_keyspace{.id = number<keyspace_id>(load_le<std::uint64_t>(body.data())),
                             .index_offset = number<log_index>(load_le<std::uint64_t>(body.data() + 8)).value()};
  });
}

void encode_snapshot_packing(byte_buffer& out, const packing_savings& s) {
  std::array<std::byte, 16> body{};
  store_le(body.data(), static_cast<std::uint64_t>(s.live_bytes));
  store_le(body.data() + 8, static_cast<std::uint64_t>(s.history_bytes));
  encode_snapshot_section(out, snapshot_section::packing, body);
}

decoded<packing_savings> decode_snapshot_packing(std::span<const std::byte> body) {
  return decoding([&] {
    require(body.size() == 16, codec_errc::malformed, "the savings of packing have a wrong length");
    const auto figure = [&](std::size_t at) {
      const auto bytes = static_cast<std::int64_t>(load_le<std::uint64_t>(body.data() + at));
      require(bytes >= -saved_bytes_max && bytes <= saved_bytes_max, codec_errc::malformed,
              "the savings of packing are too large");
      return bytes;
    };
    return packing_savings{.live_bytes = figure(0), .history_bytes = figure(8)};
  });
}

decoded<settings> decode_snapshot_settings(std::span<const std::byte> body) {
  return decode_segment<schema::Settings>(body, nesting_max, [](schema::Settings::Reader from) { return read(from); });
}

decoded<snapshot_header> decode_snapshot_header(std::span<const std::byte> body) {
  using root = schema::SnapshotHeaderWithTimelines;
  return decode_segment<root>(body, nesting_max, [](root::Reader from) {
    require(from.getLevel() <= keyspace_level, codec_errc::unknown_kind, "the state has features of a later version");
    return snapshot_header{.applied = number<log_index>(from.getApplied()),
                           .current = number<revision>(from.getCurrent()),
                           .compacted = number<revision>(from.getCompacted()),
                           .settings = {},
                           .level = from.getLevel(),
                           .time_ms = from.getTimeMs(),
                           .content_hash = from.getContentHash(),
                           .compacted_unasked = from.getCompactedUnasked(),
                           .lacks_floor_deletions = !from.getHasFloorDeletions(),
                           .is_lenient = !from.getStrict(),
                           .timelines = read_timelines(from.getTimelines()),
                           .times = read(from.getTimes())};
  });
}

void encode_snapshot_session(byte_buffer& out, const session_record& s) {
  std::size_t words = root_words<schema::SnapshotSession> + list_words<schema::SnapshotAnswer>(s.kept.size());
  for (const kept_answer& k : s.kept) words += outcome_words(k);
  append_message<schema::SnapshotSession>(out, snapshot_section::session, words,
                                          [&](schema::SnapshotSession::Builder to) {
                                            to.setId(s.id.value());
                                            to.setIdleMsMax(s.idle_ms_max);
                                            to.setUsedMs(s.used_ms);
                                            to.setAnswered(s.answered);
                                            to.setUser(s.user.value());
                                            auto list = to.initAnswers(static_cast<unsigned>(s.kept.size()));
                                            for (unsigned i = 0; i < list.size(); ++i) fill_answer(list[i], s.kept[i]);
                                          });
}

decoded<session_record> decode_snapshot_session(std::span<const std::byte> body) {
  return decode_segment<schema::SnapshotSession>(body, command_nesting_max, [](schema::SnapshotSession::Reader from) {
    session_record s{.id = session_id(from.getId()),
                     .idle_ms_max = from.getIdleMsMax(),
                     .used_ms = from.getUsedMs(),
                     .answered = from.getAnswered(),
                     .user = number<log_index>(from.getUser()),
                     .kept = {}};
    const auto list = from.getAnswers();
    require(list.size() <= session_window, codec_errc::count, "a session has more answers than it may");
    for (const schema::SnapshotAnswer::Reader a : list) s.kept.push_back(read_answer(a));
    return s;
  });
}

void encode_snapshot_leases(byte_buffer& out, std::span<const lease_record> leases) {
  const std::size_t words = root_words<schema::SnapshotLeases> + list_words<schema::SnapshotLease>(leases.size());
  append_message<schema::SnapshotLeases>(out, snapshot_section::leases, words, [&](schema::SnapshotLeases::Builder to) {
    auto list = to.initLeases(static_cast<unsigned>(leases.size()));
    for (unsigned i = 0; i < list.size(); ++i) {
      list[i].setId(leases[i].id.value());
      list[i].setTtlS(leases[i].ttl_s);
      list[i].setGranted(leases[i].granted.value());
      list[i].setRemainingMs(leases[i].remaining_ms.value_or(all_remains));
    }
  });
}

decoded<std::vector<lease_record>> decode_snapshot_leases(std::span<const std::byte> body) {
  return decode_segment<schema::SnapshotLeases>(body, nesting_max, [&](schema::SnapshotLeases::Reader from) {
    const auto list = from.getLeases();
    require(list.size() <= body.size() / word_bytes, codec_errc::count, "a block has more leases than fit it");
    std::vector<lease_record> leases;
    leases.reserve(list.size());
    for (const schema::SnapshotLease::Reader l : list)
      leases.push_back({.id = lease_id(l.getId()),
                        .ttl_s = l.getTtlS(),
                        .granted = number<log_index>(l.getGranted()),
                        .remaining_ms = lease_remaining(l.getRemainingMs())});
    return leases;
  });
}

void encode_snapshot_accounts(byte_buffer& out, std::span<const account_item> items) {
  std::size_t words = root_words<schema::SnapshotAccounts> + list_words<schema::SnapshotAccount>(items.size());
  for (const account_item& i : items) words += std::visit(account_words(), i.what);
  append_message<schema::SnapshotAccounts>(out, snapshot_section::accounts, words,
                                           [&](schema::SnapshotAccounts::Builder to) {
                                             auto list = to.initItems(static_cast<unsigned>(items.size()));
                                             for (unsigned i = 0; i < list.size(); ++i) {
                                               account_filler f{list[i]};
                                               std::visit([&f](const auto& each) { f(each); }, items[i].what);
                                             }
                                           });
}

decoded<std::vector<account_item>> decode_snapshot_accounts(std::span<const std::byte> body) {
  return decode_segment<schema::SnapshotAccounts>(body, nesting_max, [&](schema::SnapshotAccounts::Reader from) {
    const auto list = from.getItems();
    require(list.size() <= body.size() / word_bytes, codec_errc::count, "a block has more users than fit it");
    std::vector<account_item> items;
    items.reserve(list.size());
    for (const schema::SnapshotAccount::Reader i : list) items.push_back(read_account(i));
    return items;
  });
}

void encode_snapshot_standby(byte_buffer& out, const snapshot_standby& s) {
  using root = schema::SnapshotStandby;
  const std::size_t words =
      root_words<root> + struct_words<schema::StandbyHead> + words_behind(s.head) + records_words(s.staged);
  append_message<root>(out, snapshot_section::standby, words, [&](root::Builder to) {
    if (s.staged.empty())
      fill(to.initHead(), s.head);
    else
      fill_records(to.initStaged(static_cast<unsigned>(s.staged.size())), s.staged);
  });
}

decoded<snapshot_standby> decode_snapshot_standby(std::span<const std::byte> body) {
  return decode_segment<schema::SnapshotStandby>(body, nesting_max, [](schema::SnapshotStandby::Reader from) {
    return snapshot_standby{read(from.getHead()), read_source_records(from.getStaged())};
  });
}

void encode_snapshot_records(byte_buffer& out, std::span<const record_view> records, revision compacted) {
  const auto is_floor_deletion = [&](const record_view& r) {
    return compacted && r.tombstone() && r.mod_revision == compacted;
  };
  const auto deletions = static_cast<unsigned>(std::ranges::count_if(records, is_floor_deletion));
  const auto others = static_cast<unsigned>(records.size()) - deletions;
  const base_list bases(records);
  std::size_t words = root_words<schema::SnapshotPackedRecords> + list_words<schema::SnapshotRecord>(others) +
                      list_words<schema::SnapshotRecord>(deletions);
  for (const record_view& r : records) words += data_words(r.key.size()) + data_words(r.value.size());
  for (const std::string_view base : bases.all()) words += 1 + data_words(base.size());
  const auto fill_list = [&](auto list, bool with_deletions) {
    unsigned i = 0;
    for (const record_view& r : records)
      if (is_floor_deletion(r) == with_deletions) fill_record(list[i++], r, bases.number_of(r));
  };
  const auto fill_lists = [&](auto to) {
    fill_list(to.initRecords(others), false);
    if (deletions != 0) fill_list(to.initFloorDeletions(deletions), true);
  };
  const auto fill_with_bases = [&](schema::SnapshotPackedRecords::Builder to) {
    auto list = to.initBases(static_cast<unsigned>(bases.all().size()));
    for (unsigned i = 0; i < list.size(); ++i) list.set(i, data(bases.all()[i]));
    fill_lists(to);
  };
  if (bases.all().empty())
    append_message<schema::SnapshotRecords>(out, snapshot_section::records, words, fill_lists);
  else
    append_message<schema::SnapshotPackedRecords>(out, snapshot_section::packed_records, words, fill_with_bases);
}

decoded<void> decode_snapshot_records(std::span<const std::byte> body, std::vector<record_view>& out) {
  out.clear();
  return decode_segment<schema::SnapshotRecords>(
      body, nesting_max, [&](schema::SnapshotRecords::Reader from) { read_records(from, {}, body.size(), out); });
}

decoded<void> decode_snapshot_packed_records(std::span<const std::byte> body, std::vector<record_view>& out) {
  out.clear();
  using root = schema::SnapshotPackedRecords;
  return decode_segment<root>(body, nesting_max, [&](root::Reader from) {
    const auto list = from.getBases();
    require(list.size() != 0 && list.size() <= body.size() / packed_bytes_min, codec_errc::count,
            "a block has no bases, or more than fit it");
    std::vector<std::string_view> bases;
    for (const auto base : list)
      require(is_packable(bases.emplace_back(view(base)).size()), codec_errc::malformed, "a base has a wrong size");
    read_records(from, bases, body.size(), out);
  });
}

} // namespace quorumd::kv
