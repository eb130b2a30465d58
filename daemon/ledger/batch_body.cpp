#include "daemon/ledger/batch_body.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "daemon/kv/validate_command.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <variant>

namespace quorumd::ledger {
namespace {

constexpr std::size_t padding_of(std::size_t size) {
  return (8 - size % 8) % 8;
}

bool is_within(std::string_view prefix, std::string_view key, std::string_view range_end) {
  if (!key.starts_with(prefix)) return false;
  if (range_end.empty()) return true;
  const std::string end = kv::prefix_end(prefix);
  return end == kv::no_end || (range_end != kv::no_end && range_end <= end);
}

bool may_change(const charter_member& m, std::string_view key, std::string_view range_end = {}) {
  return std::ranges::any_of(m.prefixes, [&](const std::string& p) {
    if (!key.starts_with(link_keys)) {
      // Marks protect the keys of all members. So a prefix such as `q` gives no right to them.
      const bool reaches_links = !range_end.empty() && key < link_keys && kv::below(link_keys, range_end);
      return is_within(p, key, range_end) && (p.empty() || !reaches_links);
    }
    const std::size_t folder = key.find('/', link_keys.size());
    return p.empty() ||
           (folder != std::string_view::npos && is_within(std::string(key.substr(0, folder + 1)) + p, key, range_end));
  });
}

/// The first site that reads from the cluster gives it a random id. Every member may create that key, and nothing more.
bool creates_link_id(const kv::txn& t) {
  constexpr std::string_view id_key = "quorumd-link/id";
  constexpr std::size_t id_bytes_max = 64;
  if (t.compares.size() != 1 || t.success.size() != 1 || !t.failure.empty()) return false;
  const kv::compare& c = t.compares.front();
  const auto* const p = std::get_if<kv::put>(&t.success.front().what);
  return c.key == id_key && c.range_end.empty() && c.target == kv::compare_target::version &&
         c.relation == kv::compare_relation::equal && c.number == 0 && p != nullptr && p->key == id_key && !p->lease &&
         p->value.size() <= id_bytes_max;
}

/// Each visit compares keys.
constexpr std::size_t key_bytes_max = 4096;

/// The budget of a block counts visits. These would take time that it does not see.
std::optional<unoffered> costly_part_of(const kv::txn& t) {
  for (const kv::compare& c : t.compares)
    if (!c.range_end.empty() && c.target == kv::compare_target::value) return unoffered::unbounded_range;
  for (const auto* const list : {&t.success, &t.failure})
    for (const kv::operation& o : *list) {
      if (const auto* const p = std::get_if<kv::put>(&o.what); p != nullptr && p->key.size() > key_bytes_max)
        return unoffered::long_key;
      const auto* const r = std::get_if<kv::range_request>(&o.what);
      if (r != nullptr && !r->range_end.empty() &&
          (r->revision || r->target == kv::sort_target::value || r->kind != kv::range_kind::keys))
        return unoffered::unbounded_range;
      if (const auto* const nested = std::get_if<kv::txn>(&o.what))
        if (const auto part = costly_part_of(*nested)) return part;
    }
  return std::nullopt;
}

struct write_check {
  const charter_member& member;

  bool operator()(const kv::put& p) const { return may_change(member, p.key); }
  bool operator()(const kv::delete_range& d) const { return may_change(member, d.key, d.range_end); }
  bool operator()(const kv::txn& t) const {
    if (creates_link_id(t)) return true;
    const auto allowed = [this](const kv::operation& o) { return std::visit(*this, o.what); };
    return std::ranges::all_of(t.success, allowed) && std::ranges::all_of(t.failure, allowed);
  }
  template <class Other>
  bool operator()(const Other&) const {
    return true;
  }
};

template <class T, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<T, Kinds> || ...);

} // namespace

bytes encode(const batch_body& b) {
  std::size_t size = b.approval.size();
  for (const std::span<const std::byte> command : b.commands) size += sizeof(std::uint64_t) + command.size();
  hotstuff::byte_writer w;
  w.reserve(size);
  const auto add = [&](std::span<const std::byte> part) {
    static constexpr std::array<std::byte, 8> zeros{};
    w.put(std::uint64_t{part.size()}).raw(part);
    w.raw(std::span(zeros).first(padding_of(part.size())));
  };
  add(b.approval);
  std::ranges::for_each(b.commands, add);
  return w.take();
}

std::optional<batch_body> parse_body(std::span<const std::byte> from) {
  hotstuff::byte_reader r(from);
  const auto next = [&] {
    const auto part = r.raw(r.next<std::uint64_t>());
    (void)r.raw(padding_of(part.size()));
    return part;
  };
  batch_body b{.approval = next(), .commands = {}};
  while (r.good() && !r.whole() && b.commands.size() < batch_commands_max) b.commands.push_back(next());
  return r.whole() && b.approval.size() <= charter_bytes_max ? std::optional(std::move(b)) : std::nullopt;
}

bool any_operation(const kv::txn& t, const std::function<bool(const kv::operation&)>& is) {
  const auto has = [&](const kv::operation& o) {
    const auto* const nested = std::get_if<kv::txn>(&o.what);
    return nested != nullptr ? any_operation(*nested, is) : is(o);
  };
  return std::ranges::any_of(t.success, has) || std::ranges::any_of(t.failure, has);
}

const char* describe(unoffered what) {
  switch (what) {
  case unoffered::long_key:
    return "a HotStuff cluster does not offer keys above 4 KiB";
  case unoffered::unbounded_range:
    return "a HotStuff cluster does not offer ranges at a revision, sorted by value or compared by value, in a "
           "transaction that writes: read them separately";
  case unoffered::compaction:
    return "a HotStuff cluster does not offer compaction: it compacts by itself, within the charter's settings";
  case unoffered::settings:
    return "a HotStuff cluster does not offer changes of settings: approve a charter with them";
  case unoffered::accounts:
    return "a HotStuff cluster does not offer users and roles: each member admits its clients by their certificates";
  case unoffered::standby:
    return "a HotStuff cluster does not offer standbys: no single member may decide about all keys";
  case unoffered::time_or_level:
    return "a HotStuff cluster takes no member's word about time or levels";
  }
  std::unreachable();
}

std::optional<unoffered> unoffered_in(const kv::command& c) {
  if (const auto* const p = std::get_if<kv::put>(&c); p != nullptr && p->key.size() > key_bytes_max)
    return unoffered::long_key;
  if (const auto* const t = std::get_if<kv::txn>(&c)) return costly_part_of(*t);
  const auto judge = []<class T>(const T&) -> std::optional<unoffered> {
    if constexpr (is_one_of<T, kv::put, kv::delete_range, kv::txn, kv::grant_lease, kv::revoke_lease,
                            kv::lease_question, kv::open_session, kv::close_session>)
      return std::nullopt;
    else if constexpr (std::is_same_v<T, kv::compact>)
      return unoffered::compaction;
    else if constexpr (std::is_same_v<T, kv::configure>)
      return unoffered::settings;
    else if constexpr (is_one_of<T, kv::auth_command, kv::auth_question>)
      return unoffered::accounts;
    else if constexpr (is_one_of<T, kv::standby_step, kv::standby_question>)
      return unoffered::standby;
    else
      return unoffered::time_or_level;
  };
  return std::visit(judge, c);
}

bool is_valid_body(std::span<const std::byte> body, std::uint16_t level) {
  const std::optional<batch_body> parsed = parse_body(body);
  return parsed && std::ranges::all_of(parsed->commands, [level](std::span<const std::byte> encoded) {
           const auto c = kv::decode_exact_command(encoded);
           return c && !c->by && !unoffered_in(c->what) && kv::validate(c->call) && kv::validate(c->what) &&
                  kv::needed_level(c->what, c->call) <= level;
         });
}

bool may_write(const charter_member& m, const kv::command& c) {
  return std::visit(write_check{m}, c);
}

} // namespace quorumd::ledger
