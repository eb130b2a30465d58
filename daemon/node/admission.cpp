#include "daemon/node/admission.hpp"

#include "daemon/node/snapshots/witness.hpp"

#include <utility>

namespace quorumd::node {

admission::refusal admission::objection() const {
  if (!seams_.corrupt.empty()) return {request_errc::corrupt, seams_.corrupt};
  if (seams_.members.is_removed()) return {request_errc::not_leader, seams_.members.removal()};
  return {};
}

bool admission::is_closed_to(const reply_to& to) const {
  return closed_ && !(passes_on_ && to.sink != nullptr && to.sink->is_for_member());
}

void admission::admit(write_request r) {
  if (is_closed_to(r.to)) return seams_.failures.fail(r.to, request_errc::shutting_down);
  if (const refusal no = objection(); no.why != request_errc::none)
    return seams_.failures.fail(r.to, no.why, no.detail);
  if (seams_.rights.passes(r)) seams_.writes.add(std::move(r));
}

void admission::admit(read_request r) {
  seams_.stages.read_taken(r);
  if (is_closed_to(r.to) && !r.to.continues) return seams_.sinks.failed(r.to, request_errc::shutting_down);
  if (const refusal no = objection(); no.why != request_errc::none) return seams_.sinks.failed(r.to, no.why, no.detail);
  if (witness_ && r.needs_data) return seams_.sinks.failed(r.to, request_errc::not_leader, witness_refusal);
  seams_.reads.add(std::move(r), coro::boot_now(seams_.loop.timers().the_clock()));
}

void admission::stop_passing_on() {
  if (!std::exchange(passes_on_, false)) return;
  seams_.writes.refuse(request_errc::shutting_down, {});
  seams_.wake.set();
}

void admission::retry() {
  seams_.writes.retry();
  seams_.reads.queue().retry();
  if (seams_.reads.queue().has_gathered() || seams_.writes.size() != 0) seams_.wake.set();
}

} // namespace quorumd::node
