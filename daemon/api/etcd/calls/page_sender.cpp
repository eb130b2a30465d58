#include "daemon/api/etcd/calls/page_sender.hpp"

#include "daemon/api/etcd/encoding/fields.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

/// Replaces unread_answer_timeout while the memory of all clients is nearly full.
constexpr std::chrono::seconds pressed_timeout{1};
/// A page that was read again stays for so long, so that a small window does not cause a reading for each of its
/// updates.
constexpr std::chrono::milliseconds reread_page_stays{100};
/// The memory of a transfer besides its paged_answer.
constexpr std::size_t transfer_bytes = 512;
/// A page that is being read counts at least so much, which bounds the requests for pages.
constexpr std::size_t asked_bytes_least = std::size_t{16} * 1024;

/// A RangeStreamResponse with its prefix, around fields of a RangeResponse.
void write_range_part(wire::byte_buffer& out, std::span<const std::byte> fields) {
  static_cast<void>(out.prepare(prefix_bytes));
  out.commit(prefix_bytes);
  const std::uint64_t size =
      message_writer().append(out, [&](auto& s) { s.message(range_part_field, [&](auto& m) { m.fields(fields); }); });
  write_prefix(out.at(0), size);
}

} // namespace

void page_sender::take(const staged& s, const call_head& head) {
  if (s.kind == staged_kind::page) {
    const auto found = transfers_.find(s.stream);
    if (found == transfers_.end()) return discard(s); // reading the page has kept the revision again
    return take_page(s.stream, found->second, s.content);
  }
  std::span<const std::byte> first;
  transfer begun{.answer = {s.content, first},
                 .by = head.by,
                 .streams = head.what == method::range_stream,
                 .since = service_.loop().now(),
                 .memory = service_.budget().request_bytes.reserve()};
  const auto [at, is_new] = transfers_.emplace(s.stream, std::move(begun));
  QUORUMD_INVARIANT(is_new, "a call has one answer in pages");
  transfer& t = at->second;
  recount(t);
  wire::byte_buffer message(0);
  if (t.streams) {
    if (first.size() != prefix_bytes) write_range_part(message, first.subspan(prefix_bytes));
    first = message.bytes();
  }
  if (!first.empty()) output_.count_sent(s.stream);
  t.unsent = first.size();
  queue(s.stream, t);
  output_.send_piece(s.stream, first);
}

void page_sender::take_page(std::int32_t id, transfer& t, std::span<const std::byte> page) {
  page_bytes_ -= std::exchange(t.asked, 0);
  if (std::exchange(t.asked_is_stale, false)) return queue(id, t);
  paged_answer::cursor from = t.answer.position();
  wire::byte_buffer fields(0);
  const bool good = t.answer.take(page, fields);
  wire::byte_buffer message(0);
  if (t.streams) write_range_part(message, fields.bytes());
  const std::span<const std::byte> whole = t.streams ? message.bytes() : fields.bytes();
  const std::size_t sent = t.pages.empty() ? t.offset : 0;
  if (!good || sent >= whole.size())
    return end_early(id, {grpc_code::internal, "etcdserver: a page of the answer differs from its announced size"});
  const std::span<const std::byte> piece = whole.subspan(sent);
  const coro::time_point now = service_.loop().now();
  if (t.unsent == 0) t.since = now; // the client had nothing to take, so its time begins here
  if (sent != 0) t.kept_until = now + reread_page_stays;
  t.pages.push_back({std::move(from), whole.size()});
  t.unsent += piece.size();
  page_bytes_ += piece.size();
  holding_.insert(id);
  recount(t);
  queue(id, t);
  const std::size_t repeated = std::min(t.taken_back, piece.size());
  t.taken_back -= repeated;
  output_.send_piece(id, piece, repeated);
}

void page_sender::recount(transfer& t) {
  t.memory.resize(transfer_bytes + t.answer.bytes());
}

/// The beginning of an answer cannot be read again, so it must have left before a page follows it.
bool page_sender::wants_page(std::int32_t id, const transfer& t) const {
  if (t.asked != 0 || t.answer.whole() || t.unsent > (t.pages.empty() ? 0 : answer_page_bytes)) return false;
  return output_.transport().window_of(id) > t.unsent;
}

void page_sender::queue(std::int32_t id, transfer& t) {
  if (!t.turn && wants_page(id, t)) t.turn = due_.insert(due_.end(), id);
}

void page_sender::ask(std::int32_t id, transfer& t) {
  if (!t.turn) return;
  due_.erase(*t.turn);
  t.turn.reset();
  if (!wants_page(id, t)) return;
  t.asked = std::max(t.answer.next_bytes(), asked_bytes_least);
  page_bytes_ += t.asked;
  service_.next_page(static_cast<std::uint64_t>(id), slot_of(method::page, t.answer.next_field()), t.by,
                     t.answer.next());
}

void page_sender::ask_for_pages() {
  for (const std::int32_t id : std::exchange(complete_, {})) {
    if (!sends(id)) continue;
    drop(id);
    output_.end(id, {});
  }
  while (!due_.empty() && admits_page()) ask(due_.front(), transfers_.at(due_.front()));
  // The oldest answer needs no budget. So a client that reads its answers in their order always gets them.
  if (!idle()) ask(transfers_.begin()->first, transfers_.begin()->second);
}

/// Returns whether the budget allows one more page.
bool page_sender::admits_page() {
  const std::size_t share = service_.outbox().backpressure().share();
  if (page_bytes_ <= share / 4) return true;
  const std::size_t stuck = take_back_paused();
  return page_bytes_ - (service_.budget().reply_bytes.used() < share / 4 * 3 ? stuck : 0) <= share / 4;
}

/// Returns the bytes of paused pages that the carrier cannot give back.
std::size_t page_sender::take_back_paused() {
  const coro::time_point now = service_.loop().now();
  std::size_t stuck = 0;
  std::erase_if(holding_, [&](std::int32_t id) {
    transfer& t = transfers_.at(id);
    if (now < t.kept_until || !is_paused(id)) return false;
    if (!output_.take_back(id)) {
      stuck += t.unsent;
      return false;
    }
    t.answer.rewind(std::move(t.pages.front().from));
    t.pages.clear();
    t.asked_is_stale = t.asked != 0;
    t.taken_back += t.unsent;
    page_bytes_ -= std::exchange(t.unsent, 0);
    recount(t);
    return true;
  });
  return stuck;
}

void page_sender::sent(std::int32_t id, std::size_t bytes) {
  const auto found = transfers_.find(id);
  if (found == transfers_.end()) return;
  transfer& t = found->second;
  bytes = std::min(bytes, t.unsent);
  t.unsent -= bytes;
  t.since = service_.loop().now();
  if (!t.pages.empty()) {
    page_bytes_ -= bytes;
    for (t.offset += bytes; !t.pages.empty() && t.offset >= t.pages.front().bytes; t.pages.erase(t.pages.begin())) {
      t.offset -= t.pages.front().bytes;
      t.kept_until = {};
      if (t.streams) output_.count_sent(id);
    }
    if (t.pages.empty()) holding_.erase(id);
    if (t.pages.empty() && t.answer.whole()) complete_.push_back(id);
  }
  queue(id, t);
}

void page_sender::window_changed(std::int32_t id) {
  if (const auto found = transfers_.find(id); found != transfers_.end()) queue(id, found->second);
}

void page_sender::end_early(std::int32_t id, const grpc_status& s) {
  if (!transfers_.at(id).streams) return cut_off(id, s); // the length of the whole message was sent already
  drop(id);
  output_.finish(id, s);
}

/// Also frees the bytes that the carrier has not sent.
void page_sender::cut_off(std::int32_t id, const grpc_status& s) {
  drop(id);
  output_.cut_off(id, s);
}

void page_sender::end_slow(coro::time_point now) {
  if (idle()) return;
  const bool pressed = service_.shared().reply_bytes.is_nearly_full();
  if (pressed || service_.budget().reply_bytes.used() > service_.outbox().backpressure().share() / 2)
    take_back_paused();
  const bool cursors_pressed = service_.shared().request_bytes.is_nearly_full();
  std::vector<std::int32_t> slow;
  for (const auto& [id, t] : transfers_) {
    const bool in_the_way = (pressed && t.unsent != 0) || cursors_pressed;
    if (now - t.since >= (in_the_way ? pressed_timeout : unread_answer_timeout) && (t.unsent != 0 || is_paused(id)))
      slow.push_back(id);
  }
  for (const std::int32_t id : slow) {
    if (!sends(id)) continue;
    const grpc_status why = answer_not_read();
    if (pressed)
      cut_off(id, why);
    else
      end_early(id, why);
  }
  if (!slow.empty()) output_.transport().flush();
}

void page_sender::drop(std::int32_t id) {
  const auto found = transfers_.find(id);
  if (found == transfers_.end()) return;
  const transfer& t = found->second;

  page_bytes_ -= t.asked + (t.pages.empty() ? 0 : t.unsent);
  if (t.turn) due_.erase(*t.turn);
  holding_.erase(id);
  transfers_.erase(found);
  QUORUMD_INVARIANT(!idle() || page_bytes_ == 0, "only answers in pages count in the budget for pages");
  release_revision(id);
}

void page_sender::drop_all() {
  while (!idle()) drop(transfers_.begin()->first);
}

} // namespace quorumd::api::etcd
