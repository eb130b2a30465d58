#pragma once

#include "consensus/types/little_endian.hpp"
#include "daemon/api/etcd/encoding/fields.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "wire/byte_buffer.hpp"

#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

/// Answers on their way from the group's loop to the connection's loop. Each record has a head of fixed size, followed
/// by the content.
namespace quorumd::api::etcd {

enum class staged_kind : std::uint8_t {
  answer,    ///< a message with its prefix, which ends the call
  part,      ///< a message; the call continues
  begun,     ///< the beginning of a message whose ranges continue in pages (paged_answer.hpp)
  page,      ///< a page of such a range
  too_large, ///< like `end`, unless the call can continue in pages
  result,    ///< see staged_result
  end,       ///< the call ends with a status, whose text is the content
  plain,     ///< the reply to a request that is no call, such as a health check over HTTP
};

struct staged {
  staged_kind kind = staged_kind::end;
  grpc_code code = grpc_code::ok; ///< only for `end` and `too_large`
  std::int32_t stream = 0;
  std::span<const std::byte> content;

  [[nodiscard]] std::string_view text() const {
    return {reinterpret_cast<const char*>(content.data()), content.size()};
  }
  /// Only for `end` and `too_large`.
  [[nodiscard]] grpc_status status() const { return {code, std::string(text())}; }
};

/// A command's reply that is not sent as it is.
struct staged_result {
  response_header header;
  kv::reply reply;

  /// Reads the content of such a record. The reply has views of it. It is a string, because it must be aligned.
  [[nodiscard]] static staged_result in(const std::string& content);
};

inline constexpr std::size_t staged_head_bytes = 16;

/// Stages a message. `encode` appends it and returns its length, including pages that come later.
template <class Encode>
void stage_message(wire::byte_buffer& out, staged_kind kind, std::uint64_t stream, Encode encode) {
  const std::size_t before = out.size();
  std::memset(out.prepare(staged_head_bytes + prefix_bytes), 0, staged_head_bytes + prefix_bytes);
  out.commit(staged_head_bytes + prefix_bytes);
  const std::uint64_t size = encode(out);
  std::byte* const at = out.at(before);
  store_le(at, static_cast<std::uint32_t>(out.size() - before - staged_head_bytes));
  at[4] = static_cast<std::byte>(kind);
  store_le(at + 8, stream);
  write_prefix(at + staged_head_bytes, size);
}
void stage_end(wire::byte_buffer& out, std::uint64_t stream, const grpc_status& s);
void stage_too_large(wire::byte_buffer& out, std::uint64_t stream, const grpc_status& s);
void stage_result(wire::byte_buffer& out, std::uint64_t stream, const response_header& h, const kv::reply& r);
void stage_plain(wire::byte_buffer& out, std::uint64_t stream, std::string_view reply);
/// Removes the first record and returns it.
[[nodiscard]] staged next_staged(std::span<const std::byte>& rest);

} // namespace quorumd::api::etcd
