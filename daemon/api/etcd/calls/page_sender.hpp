#pragma once

#include "daemon/api/etcd/calls/call_output.hpp"
#include "daemon/api/etcd/encoding/paged_answer.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

namespace quorumd::api::etcd {

/// Sends the answers in pages of one connection. The pages are pieces of one message, but for RangeStream each is a
/// message. The answers take turns within one budget for their pages. If the budget or the memory is short, a paused
/// answer gives its pages back and keeps only a cursor. It reads them again when its client continues. Belongs to the
/// connection's loop.
class page_sender {
 public:
  page_sender(service& s, call_output& output)
      : service_(s)
      , output_(output) {}

  /// Takes the beginning of the call's answer, or a later page.
  void take(const staged& s, const call_head& head);
  /// Drops such a record, because its call is closed.
  void discard(const staged& s) { release_revision(s.stream); }
  /// Asks for the pages that are due, and ends the calls whose last page has left. The caller must submit the requests
  /// afterwards.
  void ask_for_pages();
  /// The client took a part of the call's answer.
  void sent(std::int32_t id, std::size_t bytes);
  /// The client may have resumed the call.
  void window_changed(std::int32_t id);
  /// Ends the call without the rest of its answer, with the reason as its status.
  void end_early(std::int32_t id, const grpc_status& s);
  /// Ends the answers that their client does not read.
  void end_slow(coro::time_point now);
  /// Forgets the call's answer, if it has one here.
  void drop(std::int32_t id);
  void drop_all();

  [[nodiscard]] bool sends(std::int32_t id) const { return transfers_.contains(id); }
  [[nodiscard]] bool idle() const { return transfers_.empty(); }

 private:
  struct unsent_page {
    paged_answer::cursor from;
    std::size_t bytes;
  };
  struct transfer {
    paged_answer answer;
    node::credentials_ref by;
    bool streams;           ///< each page is a message
    coro::time_point since; ///< when the client last took something, or began to have something to take
    std::size_t unsent = 0; ///< bytes that the carrier has: either of the answer's beginning, or of `pages`
    std::vector<unsent_page> pages{};
    std::size_t offset = 0;        ///< bytes that have left of the first page that is not sent completely
    std::size_t taken_back = 0;    ///< bytes that the carrier must get again
    coro::time_point kept_until{}; ///< its pages are not taken back earlier
    std::size_t asked = 0;         ///< the estimated size of the page that is being read; 0: there is none
    bool asked_is_stale = false;   ///< that page follows pages that were taken back
    std::optional<std::list<std::int32_t>::iterator> turn{}; ///< its position in due_
    reservation memory{};                                    ///< for this record and its cursor
  };

  void take_page(std::int32_t id, transfer& t, std::span<const std::byte> page);
  [[nodiscard]] bool is_paused(std::int32_t id) const { return output_.transport().window_of(id) == 0; }
  [[nodiscard]] bool wants_page(std::int32_t id, const transfer& t) const;
  void queue(std::int32_t id, transfer& t);
  void ask(std::int32_t id, transfer& t);
  [[nodiscard]] bool admits_page();
  std::size_t take_back_paused();
  static void recount(transfer& t);
  void cut_off(std::int32_t id, const grpc_status& s);
  void release_revision(std::int32_t id) { service_.list_ended(static_cast<std::uint64_t>(id)); }

  service& service_;
  call_output& output_;
  std::map<std::int32_t, transfer> transfers_;
  std::list<std::int32_t> due_;        ///< answers that wait for the budget, in their order
  std::set<std::int32_t> holding_;     ///< answers with unsent pages
  std::vector<std::int32_t> complete_; ///< answers whose last page has left
  std::size_t page_bytes_ = 0;         ///< pages that are being read or unsent
};

} // namespace quorumd::api::etcd
