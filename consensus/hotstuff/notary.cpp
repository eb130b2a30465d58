#include "consensus/hotstuff/notary.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"
#include "consensus/hotstuff/codec.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {
namespace {

/// Whether the seats are distinct, and hold a quorum.
template <class Signed>
bool is_quorum(const committee& c, const std::vector<Signed>& all) {
  std::uint64_t weight = 0;
  std::size_t next = 0;
  for (const Signed& s : all) {
    if (s.seat >= c.seats.size() || s.seat < next) return false;
    next = s.seat + std::size_t{1};
    weight += c.seats[s.seat].weight;
  }
  return c.is_quorum(weight);
}

} // namespace

bytes notary::vote_text(epoch_number e, round at, const digest& block) const {
  return byte_writer().put(std::string_view("quorumd vote"), chain_, e, at, block).take();
}

bytes notary::timeout_text(epoch_number e, view_number v, round high) const {
  return byte_writer().put(std::string_view("quorumd timeout"), chain_, e, v, high).take();
}

bytes notary::batch_text(const digest& id) const {
  return byte_writer().put(std::string_view("quorumd batch"), chain_, id).take();
}

batch_ref notary::seal(batch b) const {
  b.id = id_of(crypto_, b);
  b.signed_by = crypto_.sign(batch_text(b.id));
  return std::make_shared<const batch>(std::move(b));
}

bool notary::verify(const public_key& key, const batch& b) const {
  return crypto_.verify(key, batch_text(b.id), b.signed_by);
}

bool notary::verify(const public_key& key, const vote& v) const {
  return crypto_.verify(key, vote_text(v.epoch, v.at, v.block), v.value);
}

bool notary::verify(const public_key& key, const evidence& e) const {
  return e.first.epoch == e.second.epoch && e.first.at == e.second.at && e.first.block != e.second.block &&
         verify(key, e.first) && verify(key, e.second);
}

bool notary::verify(const committee& c, view_number v, const timeout_report& r) const {
  return r.high.view <= v && crypto_.verify(c.seats[r.seat].key, timeout_text(c.epoch, v, r.high), r.value);
}

bool notary::verify(const committee& c, const timeout_certificate& t) const {
  return is_quorum(c, t.reports) &&
         std::ranges::all_of(t.reports, [&](const timeout_report& r) { return verify(c, t.view, r); });
}

bool notary::verify(const committee& c, const certificate& q, const std::optional<vote>& own,
                    std::size_t own_seat) const {
  if (!q.at.view) return q == beginning_of(c);
  if (q.epoch != c.epoch || !is_quorum(c, q.votes)) return false;
  const bytes text = vote_text(q.epoch, q.at, q.block);
  return std::ranges::all_of(q.votes, [&](const seat_signature& s) {
    const bool is_own = s.seat == own_seat && own == vote{q.epoch, q.at, q.block, s.value};
    return is_own || crypto_.verify(c.seats[s.seat].key, text, s.value);
  });
}

} // namespace quorumd::hotstuff
