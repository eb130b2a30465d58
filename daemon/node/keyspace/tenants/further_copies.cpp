#include "daemon/node/keyspace/tenants/further_copies.hpp"

#include "daemon/node/keyspace/tenants/catalog_desk.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace quorumd::node {
namespace {

constexpr auto majority_patience = std::chrono::seconds(4);

snapshot_answer no_copy(request_errc why, std::string text) {
  return {.error = why, .text = std::move(text), .reply = {}};
}

/// On the further group's loop.
void copy_there(keyspace& k, const client::snapshot_request& r, const snapshot_receiver& done) {
  if (r.handle != 0 || r.at_least || r.stale) return k.cluster().copy_snapshot(r, snapshot_format::own, done);
  when_current(k, k.now() + majority_patience, [&k, r, done](request_errc failure) {
    if (failure != request_errc::none) return done(no_copy(failure, describe(failure)));
    k.cluster().copy_snapshot(r, snapshot_format::own, done);
  });
}

} // namespace

void copy_from_group(tenant_context& c, const group_caller& further, const client::snapshot_request& r,
                     snapshot_receiver done) {
  const std::uint16_t groups = c.of_default.state().members().roster().groups.count;
  if (!r.group || r.group.value() > groups)
    return done(no_copy(request_errc::refused,
                        "this cluster has several groups, and this client would save only one: use a later version"));
  if (c.turn.admitted.is_closed()) return done(no_copy(request_errc::shutting_down, "the node is stopping"));
  const auto its = std::make_shared<snapshot_receiver>(std::move(done));
  const auto come_back = [&c, its, groups](const snapshot_answer& a) {
    c.later([done = std::exchange(*its, nullptr), groups, whole = a, bytes = std::string(a.reply.bytes),
             note = std::string(a.reply.note)]() mutable {
      whole.reply.bytes = bytes;
      whole.reply.note = note;
      whole.reply.groups = groups;
      done(whole);
    });
  };
  if (!further || !further(r.group, [r, come_back](keyspace& k) { copy_there(k, r, come_back); }))
    (*its)(no_copy(request_errc::overloaded, "this member is still catching up; ask another member"));
}

} // namespace quorumd::node
