#include "daemon/ledger/handover.hpp"

#include <algorithm>
#include <string_view>

namespace quorumd::ledger {

hotstuff::bytes pledge_text(const hotstuff::digest& chain, hotstuff::block_height since, const pledge& p) {
  static_assert(hotstuff::members_max <= 8 * sizeof p.reached);
  return hotstuff::byte_writer().put(std::string_view("quorumd pledge"), chain, since, p.clock_ms, p.reached).take();
}

std::optional<std::uint64_t> handover::rejoin_due_ms(hotstuff::view_number in) const {
  return in && in == rejoin_view_ ? std::optional(rejoined_ms_ + rejoin_every_ms) : std::nullopt;
}

void handover::set_back(std::uint64_t now_ms) {
  rejoined_ms_ = std::min(rejoined_ms_, now_ms);
}

void handover::write(hotstuff::byte_writer& to) const {
  to.put(due_since_, rejoin_view_, rejoined_ms_);
}

handover handover::read(hotstuff::byte_reader& from) {
  handover h;
  from.get(h.due_since_, h.rejoin_view_, h.rejoined_ms_);
  return h;
}

} // namespace quorumd::ledger
