#include "daemon/node/common/requests/admission.hpp"

namespace quorumd::node {

admission::refusal admission::objection_to_all() const {
  if (!corrupt_.empty()) return {request_errc::corrupt, corrupt_};
  if (!removed_.empty()) return {request_errc::not_leader, removed_};
  return {};
}

bool admission::is_closed_to(const reply_to& to) const {
  return closed_ && !(passes_on_ && to.sink != nullptr && to.sink->is_for_member());
}

admission::refusal admission::objection_to(const write_request& r) const {
  return is_closed_to(r.to) ? refusal{request_errc::shutting_down} : objection_to_all();
}

admission::refusal admission::objection_to(const read_request& r) const {
  if (is_closed_to(r.to) && !r.to.continues) return {request_errc::shutting_down};
  if (const refusal no = objection_to_all()) return no;
  if (witness_ && r.needs_data) return {request_errc::not_leader, witness_refusal};
  return {};
}

} // namespace quorumd::node
