#include "daemon/api/native/errands.hpp"
#include "daemon/api/native/native_session.hpp"

#include <memory>
#include <string>
#include <utility>

/// Requests that wait for changes of keys.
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

void native_session::take_watch(std::uint64_t id, const client::watch_request& w) {
  auto kept = std::make_shared<const kept_watch>(w);
  const std::size_t held = 2 * (w.key.size() + w.range_end.size()) + wait_bytes;
  the_service().call(id, 0, held, false, {by_, errand_of(w)},
                     [this, waits = waits_, by = by_, kept](node::group& g, const node::reply_to& to) {
                       if (g.state().is_witness())
                         return the_service().reply(g, to, [&](wire::byte_buffer& b) {
                           encode(b, to, wire::request_errc::refused,
                                  "this node is a witness, which holds no data to watch", {});
                         });
                       waits->begin(g, to, by, kept->request());
                     });
}

void native_session::take_watchers(std::uint64_t id, std::string key) {
  const std::size_t held = key.size() + wait_bytes;
  the_service().call(id, 0, held, false, {by_, errand_of(client::watchers_request())},
                     [this, key = std::move(key)](node::group& g, const node::reply_to& to) {
                       const client::watchers_reply found{
                           .ranges = g.watching().hub().watching(key, client::watchers_named_max)};
                       the_service().reply(g, to, [&](wire::byte_buffer& b) { client::encode_reply(b, to.id, found); });
                     });
}

void native_session::reply_room_came() {
  the_service().node().call([waits = waits_](node::group& g) { waits->resume(g); });
}

/// Otherwise the waits would keep the session until their time is up.
void native_session::end_watches() {
  the_service().node().call([waits = waits_](node::group&) { waits->end_all(); });
}

} // namespace quorumd::api
