#include "daemon/ledger/lineage.hpp"

#include "consensus/types/hex.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <span>
#include <utility>

namespace quorumd::ledger {
namespace {

void write_signatures(hotstuff::byte_writer& to, const std::vector<hotstuff::seat_signature>& all) {
  to.count(all.size());
  for (const hotstuff::seat_signature& s : all) to.put(s.seat, s.value);
}

std::vector<hotstuff::seat_signature> read_signatures(hotstuff::byte_reader& from) {
  std::vector<hotstuff::seat_signature> all(from.count(hotstuff::members_max));
  for (hotstuff::seat_signature& s : all) from.get(s.seat, s.value).require(s.seat < hotstuff::members_max);
  return from.good() ? all : std::vector<hotstuff::seat_signature>();
}

std::size_t size_of(const ancestor& a) {
  return a.encoded.size() + a.endorsements.size() * std::tuple_size_v<hotstuff::signature>;
}

std::uint8_t seat_of(const charter& c, const charter_member& m) {
  return static_cast<std::uint8_t>(&m - c.members.data());
}

} // namespace

std::string endorsement_text(const digest& former, const digest& next) {
  return std::format("quorumd charter 1 {} {}", hex_of_bytes(former), hex_of_bytes(next));
}

hotstuff::seat_set lineage::endorsers() const {
  hotstuff::seat_set some;
  for (const hotstuff::seat_signature& s : endorsements_) some.set(s.seat);
  return some;
}

bool lineage::is_endorsed(const charter& now) const {
  return now.row_with_correct(endorsers()).has_value();
}

bool lineage::needs_endorsement_of(const charter& now, node_id member) const {
  const charter_member* const m = now.find(member);
  return m != nullptr && !endorsers()[seat_of(now, *m)] && !is_endorsed(now);
}

void lineage::endorse(const hotstuff::verifier& tools, const charter& now, const digest& successor, node_id member,
                      const hotstuff::signature& s) {
  if (!needs_endorsement_of(now, member)) return;
  const charter_member& m = *now.find(member);
  const std::string text = endorsement_text(tools.hash(encode(now)), successor);
  if (tools.verify(m.key, std::as_bytes(std::span(text)), s)) endorsements_.push_back({seat_of(now, m), s});
}

void lineage::retire(const charter& former) {
  QUORUMD_INVARIANT(is_endorsed(former), "only an endorsed charter takes effect");
  std::vector<ancestor> all = *ancestors_;
  all.push_back({encode(former), std::exchange(endorsements_, {})});
  std::size_t sum = 0;
  const auto too_old = std::find_if(all.rbegin(), all.rend(), [&](const ancestor& a) {
    sum += size_of(a);
    return sum > bytes_max;
  });
  all.erase(all.begin(), too_old.base());
  ancestors_ = std::make_shared<std::vector<ancestor>>(std::move(all));
}

void lineage::write(hotstuff::byte_writer& to) const {
  write_signatures(to, endorsements_);
  to.count(ancestors_->size());
  for (const ancestor& a : *ancestors_) write_signatures(to.put(std::span(a.encoded)), a.endorsements);
}

lineage lineage::read(hotstuff::byte_reader& from) {
  lineage l;
  l.endorsements_ = read_signatures(from);
  std::vector<ancestor> all;
  for (std::size_t left = from.count(bytes_max); left != 0 && from.good(); --left) {
    const auto encoded = from.blob(charter_bytes_max);
    const std::optional<charter> c = decode_charter(encoded);
    const ancestor& a = all.emplace_back(bytes(encoded.begin(), encoded.end()), read_signatures(from));
    from.require(c && std::ranges::all_of(a.endorsements, [&](const auto& s) { return s.seat < c->members.size(); }));
  }
  l.ancestors_ = std::make_shared<std::vector<ancestor>>(std::move(all));
  return l;
}

} // namespace quorumd::ledger
