#include "daemon/api/native/watch_requests.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace quorumd::api {
namespace {

constexpr std::chrono::milliseconds wait_max{60'000};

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

class watch_waits::wait final : public node::watch_client {
 public:
  wait(std::shared_ptr<watch_waits> all, node::keyspace& space, const node::reply_to& to,
       const node::credentials_ref& by, kv::change_place start)
      : all_(std::move(all))
      , keyspace_(space)
      , to_(to)
      , by_(by)
      , start_(start) {}

  std::list<std::unique_ptr<wait>>::iterator self;
  kv::watch_id id; ///< 0: the wait has left the hub

  void answer(kv::change_place next, std::span<const kv::event> events) {
    const kv::timeline_id present = keyspace_.store().timelines().of(keyspace_.store().current());
    finish([&](wire::byte_buffer& b) { client::encode_reply(b, to_.id, next, events, present); });
  }
  void fail(const kv::error& e) {
    finish([&](wire::byte_buffer& b) { client::encode_reply(b, to_.id, kv::result<kv::range_reply>(e)); });
  }
  /// This node is corrupt, so its state must not be read.
  void refuse() {
    finish([&](wire::byte_buffer& b) {
      client::encode_reply(b, to_.id,
                           client::client_error{.code = wire::request_errc::corrupt, .text = keyspace_.corrupt()});
    });
  }
  /// Leaves the group and destroys this object.
  void leave() {
    if (!answered_) {
      const auto through = keyspace_.watching().hub().progress(id);
      answer(std::max(start_, kv::change_place{through ? through->next() : revision()}), {});
    }
    keyspace_.watching().forget(*this);
    if (id) keyspace_.watching().hub().cancel(id);
    if (id) keyspace_.watching().note_departure(keyspace_.now());
    const std::shared_ptr<watch_waits> all = std::move(all_);
    all->waits_.erase(self);
  }

  [[nodiscard]] bool has_room(std::uint64_t, std::size_t bytes) override {
    if (answered_ || !all_->outbox_.admits_events(bytes, 0, SIZE_MAX)) return false;
    all_->outbox_.backpressure().expect(bytes);
    return true;
  }
  void deliver(const kv::delivery& d, std::span<const std::uint64_t>) override {
    if (answered_) return;
    const kv::event& last = d.events.back();
    answer(d.more ? kv::change_place{last.kv.mod_revision, last.sub + 1} : kv::change_place{d.through.next()},
           d.events);
    leave_soon();
  }
  void cancelled(std::uint64_t, revision floor) override {
    id = kv::watch_id();
    if (!answered_) fail(kv::error(kv::errc::compacted, floor));
    leave_soon();
  }
  [[nodiscard]] std::string_view name() const override { return all_->outbox_.session().client; }
  void time_came(coro::time_point) override { leave(); }
  void leader_lost() override {}
  void rights_lost() override {
    if (answered_ || !id) return;
    const auto [key, range_end] = keyspace_.watching().hub().range_of(id);
    const auto allowed = allows(key, range_end);
    if (allowed) return;
    if (keyspace_.accounts().gate().is_late(by_)) // the token may be valid
      finish([&](wire::byte_buffer& b) {
        client::encode_reply(b, to_.id,
                             client::client_error{.code = wire::request_errc::timeout,
                                                  .text = "this member does not know the token yet"});
      });
    else
      fail(allowed.error());
    leave_soon();
  }
  [[nodiscard]] kv::result<void> allows(std::string_view key, std::string_view range_end) const {
    const kv::key_read what{.key = key.empty() ? std::string_view("\0", 1) : key, .range_end = range_end};
    return keyspace_.accounts().guard().check(by_, what);
  }
  void state_lost() override {
    if (!answered_) refuse();
    leave_soon();
  }

 private:
  template <class Encode>
  void finish(Encode encode) {
    answered_ = true;
    counted_.release();
    all_->outbox_.reply(keyspace_, to_, encode);
  }
  /// For calls from within the hub, which must not be changed then.
  void leave_soon() { keyspace_.watching().wake_at(*this, keyspace_.now()); }

  std::shared_ptr<watch_waits> all_;
  node::keyspace& keyspace_;
  const node::reply_to to_;
  const node::credentials_ref by_;
  const kv::change_place start_;
  reservation counted_ = all_->outbox_.session().profile->watches.reserve(1);
  bool answered_ = false;
};

watch_waits::watch_waits(reply_outbox& outbox)
    : outbox_(outbox) {}

watch_waits::~watch_waits() = default;

void watch_waits::begin(node::keyspace& space, const node::reply_to& to, const node::credentials_ref& by,
                        client::watch_request w) {
  space.assert_here();
  if (space.is_witness())
    return outbox_.reply(space, to, [&](wire::byte_buffer& b) {
      client::encode_reply(b, to.id,
                           client::client_error{.code = wire::request_errc::refused,
                                                .text = "this node is a witness, which holds no data to watch"});
    });
  const bool asks_where = !w.start.at;
  if (asks_where) w.start = {space.store().current().next()};
  waits_.push_front(std::make_unique<wait>(shared_from_this(), space, to, by, w.start));
  wait& one = *waits_.front();
  one.self = waits_.begin();
  space.watching().add(one);
  if (!space.corrupt().empty()) {
    one.refuse();
    return one.leave();
  }
  if (const auto allowed = one.allows(w.key, w.range_end); !allowed) {
    one.fail(allowed.error());
    return one.leave();
  }
  const auto added = space.watching().hub().add({.key = w.key,
                                                 .range_end = w.range_end,
                                                 .start = w.start.at,
                                                 .start_sub = w.start.sub,
                                                 .no_put = w.no_put,
                                                 .no_delete = w.no_delete,
                                                 .prev_kv = w.prev_kv},
                                                one, 0);
  if (added)
    one.id = *added;
  else
    one.fail(added.error());
  if (added) space.watching().note_arrival();
  if (added && asks_where) one.answer(w.start, {});
  if (!added || asks_where || has_ended_) return one.leave();
  space.watching().wake_at(one, space.now() + std::clamp(w.wait, std::chrono::milliseconds(0), wait_max));
}

void watch_waits::resume(node::keyspace& space) {
  for (const auto& one : waits_) space.watching().hub().resume(*one);
}

void watch_waits::end_all() {
  has_ended_ = true;
  while (!waits_.empty()) waits_.front()->leave();
}

void watch_requests::take(std::uint64_t id, const node::credentials_ref& by, const client::watch_request& w) {
  auto kept = std::make_shared<const kept_watch>(w);
  const std::size_t held = 2 * (w.key.size() + w.range_end.size()) + wait_bytes;
  service_.call(id, 0, held, false, {by, kv::action::open_stream},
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
