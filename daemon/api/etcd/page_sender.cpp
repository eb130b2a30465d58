#include "daemon/api/etcd/page_sender.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {
namespace {

/// Replaces answer_patience while the memory of all clients is nearly full.
constexpr std::chrono::seconds least_patience{1};

} // namespace

void page_sender::take(const staged& s, const node::credentials_ref& by) {
  if (s.kind == staged_kind::page) {
    const auto found = transfers_.find(s.stream);
    if (found == transfers_.end()) return discard(s); // reading the page has kept the revision again
    return take_page(s.stream, found->second, s.content);
  }
  std::span<const std::byte> first;
  transfer begun{.answer = {s.content, first}, .by = by, .since = service_.loop().now()};
  transfer& t = transfers_.emplace(s.stream, std::move(begun)).first->second;
  bytes_ += t.answer.bytes();
  output_.count_sent(s.stream);
  add_piece(s.stream, t, first);
}

void page_sender::take_page(std::int32_t id, transfer& t, std::span<const std::byte> page) {
  t.asked = false;
  const std::size_t before = t.answer.bytes();
  wire::byte_buffer piece(0);
  const bool good = t.answer.take(page, piece);
  bytes_ -= before - t.answer.bytes();
  if (!good)
    return cut_off(id, {grpc_code::internal, "etcdserver: a page of the answer differs from its announced size"});
  const bool is_last = t.answer.whole();
  add_piece(id, t, piece.bytes());
  if (!is_last || !sends(id)) return; // the carrier may have closed the call
  drop(id);
  output_.end(id, {});
}

void page_sender::add_piece(std::int32_t id, transfer& t, std::span<const std::byte> piece) {
  // The client had nothing to take until now, so its time begins here.
  if (t.unsent == 0) t.since = service_.loop().now();
  t.unsent += piece.size();
  output_.add(id, piece);
}

void page_sender::ask_for_pages() {
  for (auto& [id, t] : transfers_) {
    if (t.asked || t.unsent > answer_page_bytes) continue;
    t.asked = true;
    const paged_answer::page next = t.answer.next();
    service_.next_page(static_cast<std::uint64_t>(id), slot_of(method::page), t.by, next.read, next.after);
  }
}

void page_sender::left(std::int32_t id, std::size_t bytes) {
  const auto found = transfers_.find(id);
  if (found == transfers_.end()) return;
  transfer& t = found->second;
  t.unsent -= std::min(bytes, t.unsent);
  t.since = service_.loop().now();
}

void page_sender::cut_off(std::int32_t id, const grpc_status& s) {
  drop(id);
  output_.cut_off(id, s);
}

void page_sender::cut_off_slow(coro::time_point now) {
  if (idle()) return;
  const coro::duration patience = service_.memory().replies.nearly_full() ? least_patience : answer_patience;
  std::vector<std::int32_t> slow;
  for (const auto& [id, t] : transfers_)
    if (t.unsent != 0 && now - t.since >= patience) slow.push_back(id);
  for (const std::int32_t id : slow)
    if (sends(id))
      cut_off(id, {grpc_code::resource_exhausted,
                   "etcdserver: the answer is incomplete because the client does not read it"});
  if (!slow.empty()) output_.said();
}

void page_sender::drop(std::int32_t id) {
  const auto found = transfers_.find(id);
  if (found == transfers_.end()) return;
  bytes_ -= found->second.answer.bytes();
  transfers_.erase(found);
  release_revision(id);
}

void page_sender::drop_all() {
  while (!idle()) drop(transfers_.begin()->first);
}

} // namespace quorumd::api::etcd
