#include "daemon/api/etcd/encoding/answer_encoder.hpp"

#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/encoding/paged_answer.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"
#include "daemon/kv/split_answer.hpp"

#include <variant>

namespace quorumd::api::etcd {

void answer_encoder::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) {
  const method what = method_in(to.slot);
  if (!r && kv::has_read_too_much(r.error())) return stage_too_large(out, to.id, status_of(r.error()));
  if (!r) return stage_end(out, to.id, status_of(r.error()));
  const response_header h = header_now(node_);
  if (what == method::result) return stage_result(out, to.id, h, *r);
  const auto* lease = std::get_if<kv::lease_answer>(&r->body);
  if (lease != nullptr && lease->more) return stage_too_large(out, to.id, lease_too_large());
  const staged_kind kind = is_client_streaming(what) ? staged_kind::part : staged_kind::answer;
  const std::size_t record = out.size();
  std::uint64_t bytes = 0;
  stage_message(out, kind, to.id, [&](wire::byte_buffer& b) { return bytes = responses_.append(b, h, *r, what); });
  complete(out, to, record, bytes);
}

/// Completes the message staged at `record`, whose ranges may continue in later pages.
void answer_encoder::complete(wire::byte_buffer& out, const node::reply_to& to, std::size_t record,
                              std::uint64_t bytes) {
  if (bytes <= answer_bytes_max) return stage_rest(out, record, responses_.gaps());
  out.erase(record, out.size() - record);
  node_.the_keyspace().answer_ended(node::answer_id::of(to)); // no page of this answer will be read
  stage_end(out, to.id, answer_too_large(bytes));
}

void answer_encoder::encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  if (is_plain_number(to.id)) return stage_plain(out, to.id, routes_.encode(to, {}));
  if (method_in(to.slot) == method::health_check)
    return stage_message(out, staged_kind::answer, to.id, [](wire::byte_buffer& b) { return write_serving(b, true); });
  if (!r) return stage_end(out, to.id, status_of(r.error()));
  if (method_in(to.slot) == method::page) return stage_page(out, to.id, limit_in(to.slot), *r);
  // A multi-step call must not take a part of a range for the whole.
  const std::uint32_t limit = limit_in(to.slot);
  if (method_in(to.slot) == method::step && r->more && (limit == 0 || r->kvs.size() < limit))
    return stage_end(out, to.id, range_too_large());
  const response_header h = header_now(node_);
  const std::size_t record = out.size();
  if (method_in(to.slot) == method::range_stream) { // gRPC limits the size of a message, but not that of a stream
    stage_message(out, staged_kind::answer, to.id,
                  [&](wire::byte_buffer& b) { return responses_.append_streamed(b, h, *r); });
    return stage_rest(out, record, responses_.gaps());
  }
  std::uint64_t bytes = 0;
  stage_message(out, staged_kind::answer, to.id,
                [&](wire::byte_buffer& b) { return bytes = responses_.append(b, h, *r); });
  complete(out, to, record, bytes);
}

void answer_encoder::encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why,
                            std::string_view text, std::string_view) {
  if (is_plain_number(to.id)) return stage_plain(out, to.id, routes_.encode(to, text));
  if (method_in(to.slot) == method::health_check)
    return stage_message(out, staged_kind::answer, to.id, [](wire::byte_buffer& b) { return write_serving(b, false); });
  grpc_status s = status_of(why, text);
  // etcd's client knows the usual texts, and gives up the stream that needs the log-in. After another it tries again.
  if (method_in(to.slot) == method::authenticate && s.code == grpc_code::unavailable) s.text += "; log in again";
  stage_end(out, to.id, s);
}

} // namespace quorumd::api::etcd
