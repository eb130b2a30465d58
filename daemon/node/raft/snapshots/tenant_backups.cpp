#include "daemon/node/raft/snapshots/tenant_backups.hpp"

#include "daemon/etcd_files/etcd_export.hpp"
#include "daemon/node/state/snapshots/backup_origin.hpp"
#include "daemon/node/state/snapshots/snapshot_copies.hpp"

#include <array>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

/// A client asks again at once after an empty piece.
constexpr auto empty_piece_after = std::chrono::milliseconds(200);

snapshot_answer piece_of(std::uint64_t handle, std::uint64_t total = 0, std::string_view bytes = {}) {
  snapshot_answer a;
  a.reply = {.handle = handle, .index = {}, .total = total, .bytes = bytes, .note = {}};
  return a;
}

} // namespace

void tenant_backups::ask(const client::snapshot_request& r, kv::keyspace_id of, snapshot_receiver done) {
  if (const auto no = snapshot_copies::objection(turn_.admitted)) return done(*no);
  if (r.at_least > stores_.reached())
    return done(snapshot_answer(request_errc::no_quorum, "the node has not applied what the snapshot is to hold"));
  if (r.handle == 0) return open(of, done);
  const auto found = backups_.find(of);
  if (found == backups_.end() || found->second->handle != r.handle)
    return done(snapshot_answer(request_errc::refused, snapshot_not_open));
  backup& b = *found->second;
  if (r.abandons) {
    drop(b);
    return done({});
  }
  if (b.client) return done(snapshot_answer(request_errc::overloaded, "one piece of a snapshot is read at a time"));
  b.client = std::move(done);
  b.asked = turn_.loop.now();
  b.changed.set();
}

/// A further client of the keyspace gets no handle, and asks again.
void tenant_backups::open(kv::keyspace_id of, const snapshot_receiver& done) {
  snapshot_answer a;
  a.reply.index = stores_.reached();
  if (!backups_.contains(of)) {
    const auto now = static_cast<std::uint64_t>(turn_.loop.now().time_since_epoch().count());
    a.reply.handle = kv::hash_of(std::array{++opened_, now}) | 1;
    line_.push_back(backups_[of] = std::make_shared<backup>(turn_.loop, of, a.reply.handle));
  }
  done(a);
  start_next();
}

void tenant_backups::start_next() {
  if (turn_.tasks.cancelled() || state_.is_loading()) return;
  while (running_ < running_max && !line_.empty()) {
    ++running_;
    std::shared_ptr<backup> next = std::move(line_.front());
    line_.pop_front();
    turn_.tasks.spawn(run(std::move(next)));
  }
}

coro::task<void> tenant_backups::run(std::shared_ptr<backup> b) {
  exported from = co_await read_store(b);
  b->blocks.reset();
  turn_.wake.set(); // writes may have waited for its old versions
  if (!from || *from)
    co_await serve(b, std::move(from));
  else if (!b->is_dropped)
    line_.push_front(b);
  --running_;
  start_next();
}

coro::task<tenant_backups::exported> tenant_backups::read_store(std::shared_ptr<backup> b) {
  const std::shared_ptr<etcd_files::etcd_export> none;
  const snapshot_place& place = folder_.place;
  const storage::error deleted(storage::error_code::not_found, {}, keyspace_deleted);
  if (b->is_dropped || state_.is_loading()) co_return none;
  if (stores_.find(b->of) == nullptr) co_return deleted;

  const log_index at = stores_.reached();
  const storage::snapshot_info info{.cluster = place.cluster,
                                    .group = place.group,
                                    .mark = {.index = at, .term = core_.term_at(at), .members = {}},
                                    .created_unix_ms = turn_.loop.calendar_ms()};
  // The scratch file leaves the space for the group's next snapshot.
  const std::uint64_t needed_bytes = stores_.find(b->of)->store().stored_bytes() + stores_.stored_bytes();
  b->blocks.emplace(stores_, b->changed, b->of);
  auto begin = [&place, &info, needed_bytes,
                of = b->of]() -> storage::result<std::unique_ptr<etcd_files::etcd_export>> {
    if (const auto made = place.files.make_directory(place.directory); !made) return made.error();
    return etcd_files::etcd_export::begin(info, needed_bytes, place.files, storage::join(place.directory, "sorting"),
                                          of);
  };
  auto begun = co_await folder_.on_worker(std::move(begin));
  if (!begun) co_return begun.error();
  const std::shared_ptr<etcd_files::etcd_export> to = folder_.leftovers.shared(std::move(*begun));
  const membership& members = state_.members();
  for (const std::uint64_t hash : directory_hashes(members, members.roster().members.voters)) to->add_directory(hash);

  for (wire::byte_buffer block; b->blocks && !b->blocks->done();) {
    if (stores_.find(b->of) == nullptr) co_return deleted;
    if (b->blocks->waits()) {
      co_await b->changed.wait();
      continue;
    }
    b->blocks->next(block, slice_bytes_);
    turn_.loop.worked(b->blocks->visits());
    if (stores_.memory().hurries_snapshots()) turn_.wake.set(); // for the writes that wait for this progress
    auto add = [e = to.get(), bytes = block.bytes()] { return e->add(bytes); };
    const coro::time_point started = turn_.loop.now();
    const auto added = co_await folder_.on_worker(std::move(add));
    if (!added) co_return added.error();
    co_await pace_.after_piece(block.size(), turn_.loop.now() - started);
  }
  co_return b->blocks ? to : none;
}

coro::task<void> tenant_backups::serve(std::shared_ptr<backup> b, exported from) {
  b->has_pieces = true;
  while (!b->is_dropped) {
    if (!b->client) {
      co_await b->changed.wait();
      continue;
    }
    if (!from) {
      answer(*b, snapshot_answer(request_errc::refused, from.error().message()));
      break;
    }
    auto next = [e = from->get()] { return e->next(); };
    const coro::time_point started = turn_.loop.now();
    const auto piece = co_await folder_.on_worker(std::move(next));
    if (!piece) {
      answer(*b, snapshot_answer(request_errc::internal, piece.error().message()));
      break;
    }
    co_await pace_.after_piece(piece->size(), turn_.loop.now() - started);
    answer(*b, piece_of(b->handle, (*from)->bytes(), *piece));
    if ((*from)->done()) break;
  }
  drop(*b);
}

void tenant_backups::answer(backup& b, const snapshot_answer& a) {
  if (!b.client) return;
  b.asked = turn_.loop.now();
  std::exchange(b.client, nullptr)(a);
  turn_.wake.set(); // answers leave at the end of a turn
}

/// This may destroy the backup.
void tenant_backups::drop(backup& b) {
  if (std::exchange(b.is_dropped, true)) return;
  answer(b, snapshot_answer(request_errc::refused, snapshot_not_open));
  b.blocks.reset();
  b.changed.set();
  std::erase_if(line_, [&b](const auto& other) { return other.get() == &b; });
  backups_.erase(kv::keyspace_id(b.of));
}

void tenant_backups::maintain() {
  const coro::time_point now = turn_.loop.now();
  std::vector<std::shared_ptr<backup>> idle;
  for (const auto& [id, b] : backups_)
    if (!b->client && now - b->asked > snapshot_copies::idle_max)
      idle.push_back(b);
    else if (!b->has_pieces && now - b->asked >= empty_piece_after)
      answer(*b, piece_of(b->handle));
  for (const std::shared_ptr<backup>& b : idle) drop(*b);
  start_next();
}

void tenant_backups::release_stores() {
  for (const auto& [id, b] : backups_) {
    b->blocks.reset();
    b->changed.set();
  }
}

void tenant_backups::end() {
  while (!backups_.empty()) {
    const std::shared_ptr<backup> b = backups_.begin()->second;
    answer(*b, snapshot_answer(request_errc::shutting_down, "the node is stopping"));
    drop(*b);
  }
}

} // namespace quorumd::node
