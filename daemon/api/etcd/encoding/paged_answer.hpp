#pragma once

#include "daemon/api/etcd/encoding/message_writer.hpp"
#include "daemon/api/session/session_context.hpp"
#include "daemon/kv/paging.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/byte_buffer.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {

/// A client may read nothing of an answer in pages for so long. The group keeps the answer's revision for the same
/// time.
inline constexpr std::chrono::seconds unread_answer_timeout{60};
/// The size of the keys and values in a later page.
inline constexpr std::size_t answer_page_bytes = std::size_t{256} * 1024;

/// The size of a key and its value in a RangeResponse, for paging::measure. A previous value has the same size.
[[nodiscard]] std::size_t listed_bytes(const kv::key_value_view& kv);
/// For reads whose answers have any size.
[[nodiscard]] inline kv::paging measured_paging(const session_options& o) {
  return {.measure = listed_bytes, .sorted_bytes_max = o.sorted_bytes_max};
}

/// An answer that is sent while it is made. The first reading measures the whole answer, because its length is sent
/// first. The later pages are read at the same revision. This class knows which page comes next and which bytes are
/// between the ranges. It holds no page. Belongs to the connection's loop.
class paged_answer {
 public:
  /// A place between two pages.
  struct cursor {
    std::size_t range = 0;  ///< the index in gaps_
    std::uint64_t keys = 0; ///< taken from that range
    std::uint64_t bytes = 0;
    std::string after{}; ///< the last of those keys
  };

  /// `record` was completed by stage_rest(). `first` becomes the part of it with the beginning of the message.
  paged_answer(std::span<const std::byte> record, std::span<const std::byte>& first);

  [[nodiscard]] bool whole() const { return at_.range == gaps_.size(); }
  /// The next page to read. Its views are valid until take().
  [[nodiscard]] client::range_read next() const;
  /// The field in which the keys of that page stand.
  [[nodiscard]] std::uint32_t next_field() const { return gaps_[at_.range].field; }
  /// Takes a page that stage_page() staged, and appends its bytes of the message. False: the page differs from what was
  /// measured.
  [[nodiscard]] bool take(std::span<const std::byte> page, wire::byte_buffer& out);
  /// An estimate of the next page's size.
  [[nodiscard]] std::size_t next_bytes() const;
  [[nodiscard]] const cursor& position() const { return at_; }
  /// Returns to an earlier position(). The same pages follow again, byte for byte.
  void rewind(cursor to) { std::swap(at_, to); }
  /// The memory that this object takes.
  [[nodiscard]] std::size_t bytes() const { return fixed_bytes_ + at_.after.capacity(); }

 private:
  /// A range whose keys come in pages.
  struct gap {
    std::uint64_t bytes = 0;
    std::uint64_t keys = 0;
    quorumd::revision revision;
    std::optional<std::uint32_t> next_changes; ///< see kv::range_request
    std::uint32_t field = 0;
    std::string request; ///< an encoded RangeRequest
    std::string after;
    std::size_t offset = 0;      ///< its place in between_
    std::size_t followed_by = 0; ///< bytes of between_ that follow the range
  };

  std::vector<gap> gaps_;
  cursor at_;
  std::size_t fixed_bytes_ = 0;
  std::string between_; ///< the message's bytes after the first missing range, without the ranges
};

// --- on the group's loop ---
/// Completes the record at `record`, if ranges of its message are continued in later pages.
void stage_rest(wire::byte_buffer& out, std::size_t record, std::span<const message_writer::gap> gaps);
/// Stages a page that paged_answer::next() asked for.
void stage_page(wire::byte_buffer& out, std::uint64_t stream, std::uint32_t field, const kv::range_reply& r);

} // namespace quorumd::api::etcd
