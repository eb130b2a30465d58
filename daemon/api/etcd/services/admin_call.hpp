#pragma once

#include "daemon/api/etcd/calls/call_request.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/session/cluster_admin.hpp"
#include "daemon/api/session/group_reply.hpp"

#include <cstddef>
#include <utility>

namespace etcdserverpb {
class ResponseHeader;
}
namespace google::protobuf {
class MessageLite;
}

/// The common parts of the calls that cluster_admin carries out.
namespace quorumd::api::etcd {

// --- on the connection's loop ---
/// The caller of the call, and the right that its method needs.
[[nodiscard]] service::access access_of(const call_request& r);

/// Calls `answer(cluster_admin, group_reply)` on the group's loop, if the caller has the right.
template <class Answer>
void answer_in_group(const call_request& r, const service::access& a, Answer answer) {
  constexpr std::size_t held = 2048; // the memory that the call takes until it is answered
  ask_admin(r.the_service(), r.number(), held, true, a, std::move(answer));
}

// --- on the group's loop ---
void fill_header(etcdserverpb::ResponseHeader& to, node::keyspace_host& n);
/// An empty response with the current header.
template <class Response>
[[nodiscard]] Response response_for(const group_reply& reply) {
  Response r;
  fill_header(*r.mutable_header(), reply.node());
  return r;
}
void send_response(const group_reply& reply, const google::protobuf::MessageLite& m);
void send_status(const group_reply& reply, const grpc_status& s);

} // namespace quorumd::api::etcd
