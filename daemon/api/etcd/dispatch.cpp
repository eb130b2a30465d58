#include "daemon/api/etcd/first_reads.hpp"
#include "daemon/api/etcd/open_calls.hpp"
#include "daemon/api/etcd/requests.hpp"

#include "health.pb.h"
#include "rpc.pb.h"

#include <algorithm>
#include <array>
#include <utility>

/// Passes each call to the code that carries it out.
namespace quorumd::api::etcd {
namespace {

namespace pb = etcdserverpb;

/// Longer than any call lasts.
constexpr std::chrono::milliseconds for_ever = std::chrono::hours(24 * 365);

} // namespace

/// For reads whose answers have any size.
kv::paging open_calls::measured() const {
  return {.measure = listed_bytes, .sorted_bytes_max = service_.options().sorted_bytes_max};
}

void open_calls::dispatch(std::int32_t id, call& c, std::string_view message) {
  const auto number = static_cast<std::uint64_t>(id);
  const std::uint32_t slot = slot_of(c.head.what);
  const service::time_limits until = the_service().limits(c.head.timeout);
  const auto write = [&](const kv::command& command) { the_service().write(number, slot, until, c.head.by, command); };
  const auto write_if = [&](const auto& request) { return request ? write(*request) : refuse_message(id); };
  switch (c.head.what) {
  case method::range: {
    const auto r = read_of(message);
    if (!r) return refuse_message(id);
    return the_service().list(number, slot, until, c.head.by, *r, measured());
  }
  case method::put:
    return write_if(put_of(message));
  case method::delete_range: {
    const auto d = delete_of(message);
    if (!d) return refuse_message(id);
    kv::txn alone;
    alone.success.push_back({*d});
    if (!look_first(id, c, until, alone)) write(*d);
    return;
  }
  case method::compact:
    return write_if(compact_of(message));
  case method::txn:
    return take_txn(id, c, until, message);
  case method::health_check:
    return parse<grpc::health::v1::HealthCheckRequest>(id, message, [&](const auto& m) {
      if (!m.service().empty()) return finish(id, {grpc_code::not_found, "unknown service"});
      if (!the_service().node().leader().known()) return say_not_serving(id);
      const auto patience = c.head.timeout.count() > 0 ? c.head.timeout : health_patience;
      the_service().range(number, slot, the_service().limits(patience), c.head.by, health_read(), true);
    });
  case method::member_list:
  case method::status:
  case method::alarm:
  case method::defragment:
  case method::hash:
  case method::hash_kv:
  case method::move_leader:
  case method::member_add:
  case method::member_remove:
  case method::member_update:
  case method::member_promote:
  case method::downgrade:
    return ask_group(id, c, until, message);
  case method::auth_status:
  case method::auth_enable:
  case method::auth_disable:
  case method::authenticate:
  case method::user_add:
  case method::user_get:
  case method::user_list:
  case method::user_delete:
  case method::user_change_password:
  case method::user_grant_role:
  case method::user_revoke_role:
  case method::role_add:
  case method::role_get:
  case method::role_list:
  case method::role_delete:
  case method::role_grant_permission:
  case method::role_revoke_permission:
    return ask_auth(id, c, until, message);
  case method::lease_grant:
    return parse<pb::LeaseGrantRequest>(id, message, [&](const auto& m) {
      write(kv::grant_lease{.id = lease_id(static_cast<std::uint64_t>(m.id())), .ttl_s = m.ttl()});
    });
  case method::lease_revoke:
    return parse<pb::LeaseRevokeRequest>(
        id, message, [&](const auto& m) { write(kv::revoke_lease{lease_id(static_cast<std::uint64_t>(m.id()))}); });
  case method::lease_time_to_live:
    return parse<pb::LeaseTimeToLiveRequest>(id, message, [&](const auto& m) {
      write(kv::lease_question{.what = kv::lease_question::kind::time,
                               .id = lease_id(static_cast<std::uint64_t>(m.id())),
                               .keys = m.keys()});
    });
  case method::lease_leases:
    return write(kv::lease_question{.what = kv::lease_question::kind::list});
  case method::lock:
  case method::unlock:
  case method::campaign:
  case method::proclaim:
  case method::resign:
  case method::leader:
  case method::observe:
  case method::health_watch:
  case method::snapshot:
    return begin_recipe(id, c, message);
  case method::lease_keep_alive: // streams.cpp takes their messages one by one
  case method::watch:
  case method::page:
  case method::look:
  case method::step:
  case method::none:
    return finish(id, {grpc_code::unimplemented, "unknown"});
  }
}

/// Answers at once, without the group.
void open_calls::say_not_serving(std::int32_t id) {
  wire::byte_buffer message;
  message.append(std::array<std::byte, prefix_bytes>{});
  const std::size_t bytes = write_serving(message, false);
  write_prefix(message.at(0), bytes);
  carrier_.answer(id, message.bytes());
  carrier_.end(id, {});
}

/// Reads what the transaction would answer with, so that one whose answer is too large never enters the log. False: it
/// reads single keys at most.
bool open_calls::look_first(std::int32_t id, call& c, service::time_limits until, const kv::txn& t) {
  auto reads = first_reads_of(t);
  if (!reads) return false;
  c.looks = true;
  the_service().list(static_cast<std::uint64_t>(id), slot_of(method::look), until, c.head.by, *std::move(reads), false,
                     {});
  return true;
}

/// A transaction that only reads never enters the log.
void open_calls::take_txn(std::int32_t id, call& c, service::time_limits until, std::string_view message) {
  const auto number = static_cast<std::uint64_t>(id);
  const std::uint32_t slot = slot_of(c.head.what);
  bool serializable = false;
  auto t = txn_of(message, &serializable);
  if (!t) return refuse_message(id);
  if (!*t) return refuse(number, t->error());
  const bool writes = !kv::only_reads(**t);
  if (writes && look_first(id, c, until, **t)) return;
  const kv::command command = *std::move(*t);
  return writes ? the_service().write(number, slot, until, c.head.by, command)
                : the_service().list(number, slot, until, c.head.by, command, serializable, measured());
}

void open_calls::write_looked(std::int32_t id) {
  const auto found = calls_.find(id);
  if (found == calls_.end() || !std::exchange(found->second.looks, false)) return;
  call& c = found->second;
  const std::string_view message = std::string_view(c.body).substr(prefix_bytes);
  const kv::command changes =
      c.head.what == method::txn ? kv::command(**txn_of(message)) : kv::command(*delete_of(message));
  the_service().write(static_cast<std::uint64_t>(id), slot_of(c.head.what), the_service().limits(c.head.timeout),
                      c.head.by, changes);
  drop_body(c);
}

/// The recipe gets its own copy of the message, because the read's messages are dropped long before it ends.
void open_calls::begin_recipe(std::int32_t id, call& c, std::string_view message) {
  if (!the_service().take_lasting_place(static_cast<std::uint64_t>(id), recipe::bytes_of(message.size()))) return;
  const coro::time_point now = the_service().loop().now();
  c.steps = std::make_shared<recipe>(
      recipe::parts{.asks = the_service(), .by = carrier_, .events = events_, .id = id, .who = c.head.by},
      c.head.timeout.count() > 0 ? now + std::min(c.head.timeout, for_ever) : coro::time_point::max());
  carrier_.run(recipe::run(c.steps, c.head.what, std::string(message)));
}

} // namespace quorumd::api::etcd
