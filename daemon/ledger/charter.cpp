#include "daemon/ledger/charter.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"

#include <algorithm>
#include <format>
#include <string_view>
#include <utility>

namespace quorumd::ledger {
namespace {

constexpr std::size_t name_bytes_max = 64;
constexpr std::size_t address_bytes_max = 300;

bool is_word(std::string_view text, std::size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

using topic = objection::topic;

std::optional<objection> objection_to_members(const std::vector<charter_member>& all) {
  const auto wrong = [](std::string text) { return objection{topic::members, std::move(text)}; };
  if (all.size() < hotstuff::members_least || all.size() > hotstuff::members_max)
    return wrong(std::format("a charter needs 4 to 16 members, and this one has {}", all.size()));
  for (auto m = all.begin(); m != all.end(); ++m) {
    if (!is_word(m->name, name_bytes_max) || !is_word(m->address, address_bytes_max) || !m->id())
      return wrong("a member needs a name, a key and an address");
    for (const charter_member& other : std::span(all.begin(), m)) {
      if (other.name == m->name) return wrong(std::format("two members have the name {}", m->name));
      if (other.id() == m->id()) return wrong(std::format("{} and {} have the same key", other.name, m->name));
      if (other.address == m->address)
        return wrong(std::format("{} and {} have the same address", other.name, m->name));
    }
    if (std::ranges::any_of(m->prefixes, [](const std::string& p) { return p.size() > prefix_bytes_max; }))
      return wrong(std::format("a prefix of {} is longer than {} bytes", m->name, prefix_bytes_max));
  }
  return std::nullopt;
}

std::optional<objection> objection_to_weights(const charter& c) {
  const auto wrong = [](std::string text) { return objection{topic::weights, std::move(text)}; };
  if (c.weights.empty() || c.weights.size() > rows_max)
    return wrong(std::format("the timetable needs 1 to {} rows", rows_max));
  if (c.weights.size() == 1 && c.period_ms != 0) return wrong("a timetable with one row has no period");
  if (c.weights.size() > 1 && (c.period_ms < period_ms_least || c.period_ms > kv::keep_for_ms_most))
    return wrong("a timetable with several rows needs a period from one second to ten years");
  for (std::size_t r = 0; r < c.weights.size(); ++r) {
    if (c.weights[r].size() != c.members.size())
      return wrong(std::format("row {} of the weights needs one weight for each member", r + 1));
    std::uint64_t total = 0;
    for (const std::uint32_t weight : c.weights[r]) total += weight;
    const auto most = std::ranges::max_element(c.weights[r]);
    if (*most > weight_max) return wrong(std::format("row {} of the weights has a weight above {}", r + 1, weight_max));
    if (3 * std::uint64_t{*most} >= total)
      return wrong(std::format("in row {} of the weights, {} holds {} of {}. Every member must hold less than a third",
                               r + 1, c.members[static_cast<std::size_t>(most - c.weights[r].begin())].name, *most,
                               total));
  }
  return std::nullopt;
}

} // namespace

node_id charter_member::id() const {
  return node_id(load_le<std::uint64_t>(key.data()));
}

const charter_member* charter::find(node_id id) const {
  const auto found = std::ranges::find(members, id, &charter_member::id);
  return found == members.end() ? nullptr : &*found;
}

std::vector<hotstuff::seat> charter::seats_in(std::uint64_t slot) const {
  std::vector<hotstuff::seat> seats;
  for (const charter_member& m : members)
    seats.push_back({m.id(), m.key, weights[slot % weights.size()][seats.size()]});
  return seats;
}

std::optional<std::size_t> charter::row_with_correct(hotstuff::seat_set some) const {
  for (std::size_t row = 0; row < weights.size(); ++row)
    if (hotstuff::committee{.epoch = {}, .seats = seats_in(row)}.has_correct(some)) return row;
  return std::nullopt;
}

std::optional<objection> objection_to(const charter& c) {
  if (!is_word(c.name, name_bytes_max)) return objection{topic::identity, "the cluster needs a name"};
  if (c.serial == 0 || c.serial > number_max) return objection{topic::identity, "serial numbers start at 1"};
  if ((c.serial == 1) != (c.first == digest()))
    return objection{
        topic::identity,
        "every charter but the first names the hash of the first. Begin with the output of 'quorumd charter next'"};
  if (c.level < first_level || c.level > newest_level)
    return objection{topic::level, std::format("this version does not know level {}", c.level)};
  if (auto no = objection_to_members(c.members)) return no;
  if (auto no = objection_to_weights(c)) return no;
  if (!kv::sound(c.settings) || c.settings.keep_for_ms != 0)
    return objection{topic::settings, "the history needs at least 1MiB, and at most half of the quota"};
  if (c.level < quota_level && std::ranges::any_of(c.members, &charter_member::quota_bytes))
    return objection{topic::level, std::format("a member's quota needs 'level: {}'", quota_level)};
  if (c.snapshot_every_bytes < snapshot_bytes_least)
    return objection{topic::settings, "snapshots must be at least 16KiB apart"};
  if (encode(c).size() > charter_bytes_max) return objection{topic::members, "the charter is larger than 64KiB"};
  return std::nullopt;
}

bytes encode(const charter& c) {
  hotstuff::byte_writer w;
  w.put(c.serial, c.level, std::string_view(c.name), c.first, c.backup, c.period_ms, c.settings.keep_revisions,
        c.settings.history_bytes_max, c.settings.quota_bytes, c.snapshot_every_bytes);
  w.count(c.members.size());
  for (const charter_member& m : c.members) {
    w.put(std::string_view(m.name), m.key, std::string_view(m.address)).count(m.prefixes.size());
    for (const std::string_view p : m.prefixes) w.put(p);
    if (c.level >= quota_level) w.put(m.quota_bytes);
  }
  w.count(c.weights.size());
  for (const std::vector<std::uint32_t>& row : c.weights)
    for (const std::uint32_t weight : row) w.put(weight);
  return w.take();
}

std::optional<charter> decode_charter(std::span<const std::byte> from) {
  hotstuff::byte_reader r(from);
  r.require(from.size() <= charter_bytes_max);
  charter c;
  r.get(c.serial, c.level);
  c.name = r.text(name_bytes_max);
  r.get(c.first, c.backup, c.period_ms, c.settings.keep_revisions, c.settings.history_bytes_max, c.settings.quota_bytes,
        c.snapshot_every_bytes);
  c.members.resize(r.count(hotstuff::members_max));
  for (charter_member& m : c.members) {
    m.name = r.text(name_bytes_max);
    r.get(m.key);
    m.address = r.text(address_bytes_max);
    m.prefixes.resize(r.count(charter_bytes_max, 4));
    for (std::string& p : m.prefixes) p = r.text(prefix_bytes_max);
    if (c.level >= quota_level) r.get(m.quota_bytes);
  }
  c.weights.assign(r.count(rows_max), std::vector<std::uint32_t>(c.members.size()));
  for (std::vector<std::uint32_t>& row : c.weights)
    for (std::uint32_t& weight : row) r.get(weight);
  return r.whole() && !objection_to(c) ? std::optional(std::move(c)) : std::nullopt;
}

std::uint64_t serial_in(std::span<const std::byte> encoded) {
  return hotstuff::byte_reader(encoded).next<std::uint64_t>();
}

digest chain_of(const hotstuff::verifier& tools, const charter& c) {
  return c.serial == 1 ? tools.hash(encode(c)) : c.first;
}

} // namespace quorumd::ledger
