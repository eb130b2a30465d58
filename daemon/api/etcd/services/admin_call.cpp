#include "daemon/api/etcd/services/admin_call.hpp"

#include "daemon/api/etcd/encoding/responses.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"
#include "daemon/api/etcd/services/services.hpp"

#include "rpc.pb.h"

#include <cstdint>

namespace quorumd::api::etcd {

service::access access_of(const call_request& r) {
  const call_head& head = r.head();
  return {.by = head.by, .what = required_right(head.what).value_or(kv::action::maintain), .timeout = head.timeout};
}

void fill_header(etcdserverpb::ResponseHeader& to, node::keyspace_host& n) {
  const response_header h = header_now(n);
  to.set_cluster_id(h.cluster);
  to.set_member_id(h.member);
  to.set_revision(static_cast<std::int64_t>(h.revision));
  to.set_raft_term(h.term);
}

void send_response(const group_reply& reply, const google::protobuf::MessageLite& m) {
  const auto serialize = [&](wire::byte_buffer& out) {
    const std::size_t size = m.ByteSizeLong();
    m.SerializeToArray(out.prepare(size), static_cast<int>(size));
    out.commit(size);
    return size;
  };
  reply.send([&](wire::byte_buffer& out) { stage_message(out, staged_kind::answer, reply.id(), serialize); });
}

void send_status(const group_reply& reply, const grpc_status& s) {
  reply.send([&](wire::byte_buffer& out) { stage_end(out, reply.id(), s); });
}

} // namespace quorumd::api::etcd
