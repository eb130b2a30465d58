#include "daemon/api/etcd/open_calls.hpp"

#include <algorithm>
#include <utility>

/// Answers in pages.
namespace quorumd::api::etcd {
namespace {

/// Replaces answer_patience while the memory of all clients is nearly full.
constexpr std::chrono::seconds least_patience{1};

} // namespace

/// The next page is read when the client has taken most of the previous one. So a client that reads nothing holds only
/// one page.
struct open_calls::pages_under_way {
  paged_answer answer;
  coro::time_point since; ///< when the client last took something, or began to have something to take
  std::size_t unsent = 0; ///< bytes that the carrier has not sent yet
  bool asked = false;     ///< a page is being read
};

void open_calls::take_pages(const staged& s) {
  const auto found = calls_.find(s.stream);
  if (found == calls_.end()) return the_service().list_ended(static_cast<std::uint64_t>(s.stream));
  call& c = found->second;
  if (s.kind == staged_kind::begun) {
    std::span<const std::byte> first;
    c.pages = std::make_shared<pages_under_way>(
        pages_under_way{.answer = {s.content, first}, .since = the_service().loop().now()});
    page_bytes_ += c.pages->answer.bytes();
    ++paged_;
    ++counts_of(c).sent;
    return add_piece(s.stream, c, first);
  }
  if (!c.pages)
    return the_service().list_ended(
        static_cast<std::uint64_t>(s.stream)); // reading the page has kept the revision again
  c.pages->asked = false;
  const std::size_t before = c.pages->answer.bytes();
  wire::byte_buffer piece(0);
  const bool good = c.pages->answer.take(s.content, piece);
  page_bytes_ -= before - c.pages->answer.bytes();
  if (!good)
    return cut_off(s.stream, c,
                   {grpc_code::internal, "etcdserver: a page of the answer differs from its announced size"});
  add_piece(s.stream, c, piece.bytes());
  if (!c.pages || !c.pages->answer.whole()) return; // the carrier may have closed the call
  drop_pages(s.stream, c);
  carrier_.end(s.stream, {});
}

void open_calls::add_piece(std::int32_t id, call& c, std::span<const std::byte> bytes) {
  // The client had nothing to take until now, so its time begins here.
  if (c.pages->unsent == 0) c.pages->since = the_service().loop().now();
  c.pages->unsent += bytes.size();
  carrier_.add(id, bytes);
}

/// Called where requests are submitted afterwards.
void open_calls::ask_for_pages() {
  if (paged_ == 0) return;
  for (auto& [id, c] : calls_) {
    if (!c.pages || c.pages->asked || c.pages->unsent > answer_page_bytes) continue;
    c.pages->asked = true;
    const paged_answer::page next = c.pages->answer.next();
    the_service().next_page(static_cast<std::uint64_t>(id), slot_of(method::page), c.head.by, next.read, next.after);
  }
}

/// The client took a part of the answer.
void open_calls::page_left(call& c, std::size_t bytes) {
  c.pages->unsent -= std::min(bytes, c.pages->unsent);
  c.pages->since = the_service().loop().now();
}

/// The message's length was sent already, so the call can only end early, with the reason as its status.
void open_calls::cut_off(std::int32_t id, call& c, const grpc_status& s) {
  drop_pages(id, c);
  c.over = true;
  carrier_.cut_off(id, s);
}

void open_calls::cut_off_slow(coro::time_point now) {
  if (paged_ == 0) return;
  const coro::duration patience = the_service().memory().replies.nearly_full() ? least_patience : answer_patience;
  std::vector<std::int32_t> slow;
  for (const auto& [id, c] : calls_)
    if (c.pages && c.pages->unsent != 0 && now - c.pages->since >= patience) slow.push_back(id);
  for (const std::int32_t id : slow)
    if (const auto found = calls_.find(id); found != calls_.end())
      cut_off(
          id, found->second,
          {grpc_code::resource_exhausted, "etcdserver: the answer is incomplete because the client does not read it"});
  if (!slow.empty()) carrier_.said();
}

void open_calls::drop_pages(std::int32_t id, call& c) {
  if (!c.pages) return;
  page_bytes_ -= c.pages->answer.bytes();
  --paged_;
  c.pages.reset();
  the_service().list_ended(static_cast<std::uint64_t>(id));
}

} // namespace quorumd::api::etcd
