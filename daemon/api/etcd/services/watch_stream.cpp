#include "daemon/api/etcd/services/watch_stream.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/encoding/responses.hpp"
#include "daemon/api/session/call_counts.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "daemon/node/keyspace/keyspace.hpp"

#include <algorithm>
#include <format>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

/// The memory of a watch besides its key and range_end.
constexpr std::size_t watch_overhead = 512;
/// The time until the next check whether all watches have caught up.
constexpr auto progress_pause = std::chrono::milliseconds(20);
/// The id in responses that belong to the stream, not to a watch.
constexpr std::int64_t no_watch = -1;

/// As etcd has it in a watch's cancel_reason.
std::string reason_of(const kv::error& e) {
  const grpc_status s = status_of(e);
  return std::format("rpc error: code = {} desc = {}", code_name(static_cast<std::size_t>(s.code)), s.text);
}

} // namespace

void watch_stream::begin() {
  node::keyspace& space = the_keyspace();
  space.assert_here();
  if (space.is_witness())
    return end({grpc_code::unavailable, "etcdserver: this member is a witness, which holds no data to watch"});
  if (!space.corrupt().empty()) return state_lost();
  space.watching().add(*this);
  if (!options_.needs_leader) return;
  if (outbox().session().node.leader().missed(space.now())) return leader_lost();
  space.watching().need_leader(*this);
}

void watch_stream::ask(std::function<void()> act, std::optional<std::int64_t> cancels) {
  the_keyspace().assert_here();
  if (turn_.is_free() || (cancels && turn_.is_of(*cancels))) return act();
  turn_.wait(std::move(act));
  if (turn_.waiting() > outbox().session().options.inflight_max / 2)
    end({grpc_code::unavailable, "etcdserver: too many requests wait because the client does not read a response"});
}

kv::result<void> watch_stream::allows(std::string_view key, std::string_view range_end) {
  const kv::store& s = the_keyspace().store();
  if (!s.accounts().enabled()) return {};
  const kv::key_read what{.key = key.empty() ? std::string_view("\0", 1) : key, .range_end = range_end};
  if (!who_)
    if (const auto known = s.accounts().recognise(node::caller_of(options_.by))) who_ = *known;
  node::access_guard& guard = the_keyspace().accounts().guard();
  const kv::accounts::user* u = who_ ? s.accounts().user_of(*who_) : nullptr;
  if (u == nullptr) return guard.check(options_.by, what);
  return guard.check({.how = kv::caller::kind::user, .name = u->name}, options_.by->from, what);
}

void watch_stream::rights_lost() {
  if (watches_.empty()) return; // its first watch still waits until the member knows the token
  // The token may be valid, so the client must not take this for a refusal.
  if (the_keyspace().store().accounts().enabled() && the_keyspace().accounts().gate().is_late(options_.by))
    return end({grpc_code::unavailable, "etcdserver: this member does not know the token yet: watch again"});
  std::vector<std::pair<std::int64_t, std::string>> lost;
  for (const std::int64_t id : sorted_ids()) {
    const auto [key, range_end] = the_keyspace().watching().hub().range_of(watches_.at(id).id);
    if (const auto allowed = allows(key, range_end); !allowed) lost.emplace_back(id, reason_of(allowed.error()));
  }
  for (const auto& [id, reason] : lost) end_watch(id, reason);
}

/// It was not the client who ended it.
void watch_stream::end_watch(std::int64_t id, const std::string& reason) {
  the_keyspace().watching().hub().cancel(watches_.find(id)->second.id);
  watches_.erase(id);
  const auto tell = [this, id, reason] {
    respond({.revision = current(), .id = id, .canceled = true, .reason = reason});
  };
  if (!turn_.admits(id)) return turn_.wait(tell);
  tell();
  if (turn_.is_of(id)) end_turn();
}

void watch_stream::create(const watch_create& w) {
  if (ended()) return;
  if (w.start_revision < 0 && !outbox().session().options.etcd.before_3_5())
    return refuse(status_of(kv::error(kv::errc::compacted)).text);
  if (const auto allowed = allows(w.key, w.range_end); !allowed) return refuse(reason_of(allowed.error()));
  if (!w.range_end.empty() && !kv::below(w.key, w.range_end)) return refuse("mvcc: watcher range is empty");
  if (w.id != 0 && watches_.contains(w.id)) return refuse("mvcc: duplicate watch ID provided on the WatchStream");
  const std::size_t held = w.key.size() + w.range_end.size() + watch_overhead;
  if (held > outbox().session().shared.watch_bytes.available())
    return refuse("etcdserver: the watches of all clients take as much memory as this member gives them "
                  "(limits.watches_bytes_max)");
  const auto start = revision(static_cast<std::uint64_t>(w.start_revision < 0 ? 1 : w.start_revision));
  const std::int64_t id = name_for(w.id);
  const auto added = the_keyspace().watching().hub().add({.key = w.key,
                                                          .range_end = w.range_end,
                                                          .start = start,
                                                          .no_put = w.no_put,
                                                          .no_delete = w.no_delete,
                                                          .prev_kv = w.prev_kv},
                                                         *this, static_cast<std::uint64_t>(id));
  QUORUMD_INVARIANT(added || added.error().code() == kv::errc::compacted, "the hub takes every watch of some key");
  respond({.revision = current(), .id = id, .created = true});
  if (!added) return respond({.id = id, .canceled = true, .compact_revision = added.error().bound().value()});
  watches_.emplace(id, watch{.id = *added,
                             .starts = start,
                             .memory = outbox().session().shared.watch_bytes.reserve(held),
                             .counted = outbox().session().profile->watches.reserve(1),
                             .progress_notify = w.progress_notify,
                             .fragment = w.fragment});
  if (!w.progress_notify || next_progress_ != coro::time_point::max()) return;
  next_progress_ = the_keyspace().now() + interval();
  wake_again();
}

std::int64_t watch_stream::name_for(std::int64_t asked) {
  if (asked != 0) return asked;
  while (watches_.contains(next_id_)) ++next_id_;
  return next_id_++;
}

void watch_stream::cancel_watch(std::int64_t id) {
  const auto found = watches_.find(id);
  if (ended() || found == watches_.end()) return;
  the_keyspace().watching().hub().cancel(found->second.id);
  watches_.erase(id);
  respond({.revision = current(), .id = id, .canceled = true});
  if (turn_.is_of(id)) end_turn();
}

void watch_stream::refuse(std::string_view reason) {
  respond({.revision = current(), .id = no_watch, .created = true, .canceled = true, .reason = reason});
}

std::uint64_t watch_stream::current() const {
  return the_keyspace().store().current().value();
}

void watch_stream::respond(const notice& n) {
  if (ended()) return;
  response_header h = header_now(outbox().session().node);
  h.revision = n.revision;
  send([&](wire::byte_buffer& out) {
    return writer_.append(out, [&](auto& m) {
      write_header(m, h);
      m.number(2, static_cast<std::uint64_t>(n.id));
      m.number(3, n.created ? 1 : 0);
      m.number(4, n.canceled ? 1 : 0);
      m.number(5, n.compact_revision);
      m.bytes(6, n.reason);
      m.number(7, n.fragment ? 1 : 0);
      m.fields(n.events);
    });
  });
}

bool watch_stream::has_room(std::uint64_t tag, std::size_t bytes) {
  const auto id = static_cast<std::int64_t>(tag);
  return try_promise(id, bytes, turn_.is_of(id));
}

bool watch_stream::has_room_for_part(std::uint64_t tag, std::size_t bytes) {
  const auto id = static_cast<std::int64_t>(tag);
  if (!try_promise(id, bytes, true)) return false;
  turn_.begin(id);
  return true;
}

bool watch_stream::try_promise(std::int64_t id, std::size_t bytes, bool in_parts) {
  if (!turn_.admits(id) || large_) return false;
  if (joined_memory_) return true;
  if (!has_capacity(bytes)) return false;
  // A response that has begun must not wait for memory, because such responses could hold all of it.
  if (in_parts && !watches_.find(id)->second.fragment) {
    joined_memory_ = reserve_for_join(options_.joined_bytes_max);
    return bool(joined_memory_);
  }
  if (bytes != 0) promise(bytes);
  return true;
}

void watch_stream::deliver(const kv::delivery& d, std::span<const std::uint64_t> tags) {
  clear_promises();
  const std::span<const std::byte> events = encoder_.encode(d);
  for (const std::uint64_t tag : tags) {
    const auto id = static_cast<std::int64_t>(tag);
    deliver_to(id, watches_.find(id)->second, d, events);
  }
}

void watch_stream::deliver_to(std::int64_t id, watch& w, const kv::delivery& d, std::span<const std::byte> events) {
  w.quiet = false;
  const revision last = std::max(d.through, d.events.back().kv.mod_revision);
  const bool in_parts = turn_.is_of(id);
  if (in_parts && !w.fragment) {
    if (!join(events, d.events.front().kv.mod_revision)) return wake_again();
    if (d.more) return;
    events = joined_.bytes();
    outbox().backpressure().expect(events.size());
  }
  respond({.revision = last.value(), .id = id, .fragment = d.more, .events = events});
  if (in_parts && !d.more) end_turn();
}

/// False: there are too many events, and no more are taken.
bool watch_stream::join(std::span<const std::byte> events, revision of) {
  QUORUMD_INVARIANT(bool(joined_memory_), "events are joined only in reserved memory");
  if (joined_.size() + events.size() > options_.joined_bytes_max) large_ = of;
  if (!large_) joined_.append(events);
  return !large_;
}

void watch_stream::drop_joined() {
  joined_memory_.release();
  joined_.clear();
}

void watch_stream::end_turn() {
  drop_joined();
  large_.reset();
  turn_.end();
  wake_again();
}

void watch_stream::cancelled(std::uint64_t tag, revision floor) {
  const auto id = static_cast<std::int64_t>(tag);
  watches_.erase(id);
  const auto tell = [this, id, floor] { respond({.id = id, .canceled = true, .compact_revision = floor.value()}); };
  if (!turn_.admits(id)) return turn_.wait(tell);
  tell();
  if (turn_.is_of(id)) end_turn();
}

/// The order of the hash table differs between processes, so it must have no effect.
std::vector<std::int64_t> watch_stream::sorted_ids() const {
  auto ids = watches_ | std::views::keys | std::ranges::to<std::vector>();
  std::ranges::sort(ids);
  return ids;
}

void watch_stream::leave_group() {
  node::watches& all = the_keyspace().watching();
  all.forget(*this);
  for (const std::int64_t id : sorted_ids()) all.hub().cancel(watches_.at(id).id);
  watches_.clear();
  drop_joined();
  turn_.go_on(); // has no effect, but each waiting request must return its slot
}

void watch_stream::resume() {
  the_keyspace().watching().hub().resume(*this);
}

void watch_stream::leader_lost() {
  end(no_leader());
}

void watch_stream::state_lost() {
  end(status_of(wire::request_errc::corrupt, {}));
}

void watch_stream::ask_progress() {
  if (ended() || watches_.empty()) return;
  progress_asked_ = true;
  answer_progress(the_keyspace().now());
  wake_again();
}

void watch_stream::time_came(coro::time_point now) {
  cancel_too_large();
  if (turn_.is_over()) {
    turn_.go_on();
    resume();
  }
  if (now >= ask_again_) answer_progress(now);
  if (now >= next_progress_) send_progress(now);
  wake_again();
}

/// The revision is reported as compacted. Otherwise the client would ask for it again.
void watch_stream::cancel_too_large() {
  if (!large_) return;
  const revision at = *std::exchange(large_, std::nullopt);
  const std::int64_t id = turn_.whose();
  the_keyspace().watching().hub().cancel(watches_.find(id)->second.id);
  watches_.erase(id);
  const std::string why = std::format(
      "etcdserver: the events of revision {} are too large for one response: watch with fragments", at.value());
  respond({.revision = current(), .id = id, .canceled = true, .compact_revision = at.next().value(), .reason = why});
  end_turn();
}

void watch_stream::answer_progress(coro::time_point now) {
  ask_again_ = coro::time_point::max();
  if (!progress_asked_) return;
  if (!turn_.is_free() || !the_keyspace().watching().hub().in_step(*this)) {
    ask_again_ = now + progress_pause;
    return;
  }
  progress_asked_ = false;
  respond({.revision = current(), .id = no_watch});
}

/// Only for watches that have caught up and got nothing since the last notification. A round that runs out of capacity
/// does not wait for more, because events need it. The next round begins with the watches that it left out.
void watch_stream::send_progress(coro::time_point now) {
  if (!turn_.is_free()) {
    next_progress_ = now + progress_pause;
    return;
  }
  kv::watch_hub& hub = the_keyspace().watching().hub();
  const revision latest(current());
  bool anybody = false;
  std::vector<std::int64_t> due;
  for (auto& [id, w] : watches_) {
    if (!w.progress_notify) continue;
    anybody = true;
    if (std::exchange(w.quiet, true) && w.starts <= latest && hub.progress(w.id) == latest) due.push_back(id);
  }
  std::ranges::sort(due);
  if (unnotified_) std::ranges::rotate(due, std::ranges::lower_bound(due, *unnotified_));
  for (const std::int64_t id : due) {
    unnotified_ = id;
    if (!has_capacity(0)) break;
    unnotified_.reset();
    respond({.revision = latest.value(), .id = id});
  }
  next_progress_ = anybody ? now + interval() : coro::time_point::max();
}

coro::duration watch_stream::interval() {
  return options_.progress_interval + options_.progress_interval * (options_.number % 64) / 640;
}

void watch_stream::wake_again() {
  if (ended()) return;
  const bool now = large_ || turn_.is_over();
  const coro::time_point due = now ? the_keyspace().now() : std::min(ask_again_, next_progress_);
  the_keyspace().watching().wake_at(*this, due);
}

} // namespace quorumd::api::etcd
