#include "daemon/api/auth/catalog_check.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace quorumd::api {
namespace {

/// One check, on its way over the loops of the groups. It may outlive its connection and the client port.
struct catalog_check : std::enable_shared_from_this<catalog_check> {
  enum class outcome : std::uint8_t { open, current, failed };

  const node::keyspace_directory* directory = nullptr;
  std::string name;
  coro::time_point deadline;
  std::atomic<outcome> result{outcome::open};

  void end(bool is_current) { result = is_current ? outcome::current : outcome::failed; }

  void ask_catalog(node::keyspace& by_default) {
    node::keyspace_service* const catalog = by_default.cluster().administration().keyspaces;
    if (catalog == nullptr) return end(true); // a HotStuff cluster has no other keyspace
    catalog->ask({.action = client::keyspace_action::show, .name = name}, node::of_the_member(), deadline,
                 [self = shared_from_this()](const node::keyspaces_answer& a) { self->catalog_answered(a); });
  }

  void catalog_answered(const node::keyspaces_answer& a) {
    if (a.reply.rows.empty()) return end(a.error == wire::request_errc::refused); // it does not exist
    if (a.reply.rows.front().record.state != client::keyspace_state::ready) return end(true);
    const auto found = directory->find(name);
    if (!found) return end(false); // this member still builds its store
    found->host->call([self = shared_from_this()](node::keyspace& space) { self->ask_store(space); });
  }

  /// Each keyspace applies its commands at its own pace.
  void ask_store(node::keyspace& space) {
    space.accounts().gate().judge(
        {.by = node::of_the_member(), .what = kv::action::see_cluster, .deadline = deadline, .linearizable = true},
        [self = shared_from_this()](const node::verdict& v) { self->end(v.undecided == wire::request_errc::none); });
  }
};

using first_step = void (catalog_check::*)(node::keyspace&);

/// Begins the check in `default`.
coro::task<bool> await_check(coro::loop* l, node::keyspace_host* by_default, std::shared_ptr<catalog_check> check,
                             first_step begin) {
  if (by_default->leader().missed(l->now())) co_return false;
  by_default->call([check, begin](node::keyspace& space) { (*check.*begin)(space); });
  // A group that has ended never answers, so this loop polls instead of being woken.
  coro::duration pause = std::chrono::milliseconds(1);
  for (; check->result == catalog_check::outcome::open && l->now() < check->deadline; pause += pause / 2)
    co_await l->timers().sleep_for(std::min<coro::duration>(pause, check->deadline - l->now()));
  co_return check->result == catalog_check::outcome::current;
}

} // namespace

coro::task<bool> catch_up_with_keyspace(coro::loop* l, node::keyspace_host* by_default,
                                        const node::keyspace_directory* directory, std::string name,
                                        coro::time_point deadline) {
  const auto check = std::make_shared<catalog_check>();
  check->directory = directory;
  check->name = std::move(name);
  check->deadline = deadline;
  return await_check(l, by_default, check, &catalog_check::ask_catalog);
}

/// The claims are in the log of `default`.
coro::task<bool> catch_up_with_claims(coro::loop* l, node::keyspace_host* by_default, coro::time_point deadline) {
  const auto check = std::make_shared<catalog_check>();
  check->deadline = deadline;
  return await_check(l, by_default, check, &catalog_check::ask_store);
}

} // namespace quorumd::api
