#include "daemon/api/native/watch_requests.hpp"

#include "daemon/api/native/required_right.hpp"

#include <cstddef>
#include <string>

namespace quorumd::api {
namespace {

/// A request with its own copy of the key and range_end.
struct kept_watch {
  explicit kept_watch(const client::watch_request& w)
      : key(w.key)
      , range_end(w.range_end)
      , asked(w) {}
  [[nodiscard]] client::watch_request request() const {
    client::watch_request w = asked;
    w.key = key;
    w.range_end = range_end;
    return w;
  }
  std::string key;
  std::string range_end;
  client::watch_request asked;
};

/// The memory that a wait takes, here and in the hub, besides its key and range_end.
constexpr std::size_t wait_bytes = 512;

} // namespace

void watch_requests::take(std::uint64_t id, const node::credentials_ref& by, const client::watch_request& w) {
  auto kept = std::make_shared<const kept_watch>(w);
  const std::size_t held = 2 * (w.key.size() + w.range_end.size()) + wait_bytes;
  service_.call(id, 0, held, false, {by, required_right(w)},
                [waits = waits_, by, kept](node::keyspace& space, const node::reply_to& to) {
                  waits->begin(space, to, by, kept->request());
                });
}

void watch_requests::resume() {
  service_.node().call([waits = waits_](node::keyspace& space) { waits->resume(space); });
}

void watch_requests::end_all() {
  service_.node().call([waits = waits_](node::keyspace&) { waits->end_all(); });
}

} // namespace quorumd::api
