#include "daemon/api/etcd/encoding/staging.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <utility>

namespace quorumd::api::etcd {
namespace {

void stage_record(wire::byte_buffer& out, staged_kind kind, grpc_code code, std::uint64_t stream,
                  std::string_view content) {
  std::byte* const at = out.prepare(staged_head_bytes);
  std::memset(at, 0, staged_head_bytes);
  store_le(at, static_cast<std::uint32_t>(content.size()));
  at[4] = static_cast<std::byte>(kind);
  at[5] = static_cast<std::byte>(code);
  store_le(at + 8, stream);
  out.commit(staged_head_bytes);
  if (!content.empty()) out.append(std::as_bytes(std::span(content)));
}

} // namespace

void stage_end(wire::byte_buffer& out, std::uint64_t stream, const grpc_status& s) {
  stage_record(out, staged_kind::end, s.code, stream, s.text);
}

void stage_too_large(wire::byte_buffer& out, std::uint64_t stream, const grpc_status& s) {
  stage_record(out, staged_kind::too_large, s.code, stream, s.text);
}

void stage_result(wire::byte_buffer& out, std::uint64_t stream, const response_header& h, const kv::reply& r) {
  chunk_arena arena;
  const wire::shared_bytes encoded = kv::encode_result(arena, r);
  std::string content(reinterpret_cast<const char*>(&h), sizeof h);
  content.append(reinterpret_cast<const char*>(encoded.bytes.data()), encoded.bytes.size());
  stage_record(out, staged_kind::result, grpc_code::ok, stream, content);
}

staged_result staged_result::in(const std::string& content) {
  response_header h;
  std::memcpy(&h, content.data(), sizeof h);
  auto decoded = kv::decode_result(std::as_bytes(std::span(content)).subspan(sizeof h));
  QUORUMD_INVARIANT(decoded && decoded->has_value(), "this node encoded the result itself");
  return {h, std::move(**decoded)};
}

void stage_plain(wire::byte_buffer& out, std::uint64_t stream, std::string_view reply) {
  stage_record(out, staged_kind::plain, grpc_code::ok, stream, reply);
}

staged next_staged(std::span<const std::byte>& rest) {
  const std::size_t size = load_le<std::uint32_t>(rest.data());
  const staged s{.kind = static_cast<staged_kind>(rest[4]),
                 .code = static_cast<grpc_code>(rest[5]),
                 .stream = static_cast<std::int32_t>(load_le<std::uint64_t>(rest.data() + 8)),
                 .content = rest.subspan(staged_head_bytes, size)};
  rest = rest.subspan(staged_head_bytes + size);
  return s;
}

} // namespace quorumd::api::etcd
