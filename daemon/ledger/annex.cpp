#include "daemon/ledger/annex.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"

#include <algorithm>
#include <functional>
#include <string_view>

namespace quorumd::ledger {

hotstuff::bytes encode(const annex& a) {
  if (a == annex()) return {};
  hotstuff::byte_writer w;
  w.put(std::uint64_t{0}, a.pledged_for).count(a.pledges.size());
  for (const pledge& p : a.pledges) w.put(p.member, p.clock_ms, p.reached, p.value);
  w.put(a.endorsement.has_value());
  if (a.endorsement) w.put(*a.endorsement);
  w.put(a.rejoins.has_value());
  if (a.rejoins) w.put(a.rejoins->epoch, a.rejoins->view);
  w.count(a.receipts.size());
  for (const signature_request& r : a.receipts) w.put(r.command, r.ticket, std::string_view(r.nonce));
  return w.take();
}

annex annex_in(std::span<const std::byte> body) {
  hotstuff::byte_reader parts(body);
  hotstuff::byte_reader r(parts.raw(parts.next<std::uint64_t>()));
  if (r.next<std::uint64_t>() != 0 || !r.good()) return {};
  annex a;
  a.pledges.resize(r.get(a.pledged_for).count(hotstuff::members_max));
  for (pledge& p : a.pledges) r.get(p.member, p.clock_ms, p.reached, p.value);
  if (r.next<bool>()) r.get(a.endorsement.emplace());
  if (r.next<bool>()) a.rejoins = {r.next<hotstuff::epoch_number>(), r.next<hotstuff::view_number>()};
  a.receipts.resize(r.count(batch_receipts_max));
  for (signature_request& each : a.receipts) {
    r.get(each.command, each.ticket);
    each.nonce = r.text(nonce_bytes_max);
  }
  r.require(std::ranges::adjacent_find(a.receipts, std::greater_equal(), &signature_request::command) ==
            a.receipts.end());
  return r.whole() ? a : annex();
}

} // namespace quorumd::ledger
