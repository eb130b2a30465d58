#include "daemon/node/admission.hpp"

#include "daemon/node/snapshots/witness.hpp"

#include <utility>

namespace quorumd::node {

admission::refusal admission::objection() const {
  if (!seams_.corrupt.empty()) return {request_errc::corrupt, seams_.corrupt};
  if (seams_.members.is_removed()) return {request_errc::not_leader, seams_.members.removal()};
  return {};
}

void admission::admit(write_request r) {
  if (closed_) return seams_.failures.fail(r.to, request_errc::shutting_down);
  if (const refusal no = objection(); no.why != request_errc::none)
    return seams_.failures.fail(r.to, no.why, no.detail);
  if (seams_.rights.passes(r)) seams_.writes.add(std::move(r));
}

void admission::admit(read_request r) {
  seams_.stages.read_taken(r);
  if (closed_ && !r.to.continues) return seams_.sinks.failed(r.to, request_errc::shutting_down);
  if (const refusal no = objection(); no.why != request_errc::none) return seams_.sinks.failed(r.to, no.why, no.detail);
  if (witness_ && r.needs_data) return seams_.sinks.failed(r.to, request_errc::not_leader, witness_refusal);
  seams_.reads.add(std::move(r), coro::boot_now(seams_.loop.timers().the_clock()));
}

void admission::retry() {
  seams_.writes.retry();
  seams_.reads.queue().retry();
  if (seams_.reads.queue().has_gathered() || seams_.writes.size() != 0) seams_.wake.set();
}

} // namespace quorumd::node
