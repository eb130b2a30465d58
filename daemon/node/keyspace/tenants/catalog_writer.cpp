#include "daemon/node/keyspace/tenants/catalog_writer.hpp"

#include <string>
#include <utility>
#include <variant>

namespace quorumd::node {

keyspaces_answer changed_meanwhile() {
  return {.error = request_errc::refused,
          .text = "somebody else has changed the keyspace meanwhile. Nothing was changed: try again",
          .detail = client::error_detail::changed_meanwhile};
}

write_request catalog_writer::write_for(proposal command, coro::time_point deadline, receiver done) {
  writing_.emplace(++last_id_, std::move(done));
  return {.to = {.sink = this, .id = last_id_},
          .deadline = deadline,
          .command = std::move(command),
          .level = kv::keyspace_level};
}

void catalog_writer::store(proposal command, bool grows, coro::time_point deadline, receiver done) {
  write_request w = write_for(std::move(command), deadline, std::move(done));
  w.keyspace = kv::catalog_keyspace;
  w.grows = grows;
  if (const auto no = context_.turn.admitted.objection_to(w)) return failed(w.to, no.why, no.detail);
  context_.turn.queues.expect(w.deadline);
  context_.log.submit(std::move(w));
}

void catalog_writer::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  if (!r) return ended(to.id, {.error = request_errc::refused, .text = r.error().message()});
  const auto* const t = std::get_if<kv::txn_reply>(&r->body);
  const bool lost = t != nullptr && !t->succeeded;
  // The keyspaces follow the catalog after this call.
  context_.later([this, id = to.id, lost] { ended(id, lost ? changed_meanwhile() : keyspaces_answer()); });
}

void catalog_writer::failed(const reply_to& to, request_errc why, std::string_view detail) {
  ended(to.id, {.error = why, .text = detail.empty() ? describe(why) : std::string(detail)});
}

void catalog_writer::ended(std::uint64_t id, keyspaces_answer a) {
  writing_.extract(id).mapped()(std::move(a));
}

} // namespace quorumd::node
