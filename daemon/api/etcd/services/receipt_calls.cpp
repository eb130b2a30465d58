#include "daemon/api/etcd/encoding/requests.hpp"
#include "daemon/api/etcd/services/admin_call.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/receipt/statement.hpp"
#include "receipt.pb.h"

#include <memory>
#include <span>
#include <string>

namespace quorumd::api::etcd {
namespace {

/// On the group's loop.
void send_receipt(const group_reply& reply, const node::receipt_answer& a) {
  // etcd has no such call, so no client compares the text with etcd's.
  if (a.error != wire::request_errc::none) return send_status(reply, {status_of(a.error, a.text).code, a.text});
  const kv::result<kv::reply> outcome = kv::decode_result(std::as_bytes(std::span(a.reply.outcome))).value();
  if (!outcome) return send_status(reply, status_of(outcome.error()));
  auto response = response_for<quorumdpb::ReceiptResponse>(reply);
  response.mutable_header()->set_revision(static_cast<std::int64_t>(outcome->revision.value()));
  response.set_receipt(a.reply.receipt);
  send_response(reply, response);
}

void ask_for_receipt(const call_request& r, const kv::command& c, const std::string& nonce) {
  if (!r.the_service().is_good(r.number(), c)) return;
  const auto asked = std::make_shared<const client::receipt_request>(receipt::encoded_command(c), nonce);
  ask_admin(r.the_service(), r.number(), asked->rules().bytes, false, access_of(r),
            [asked, until = r.until().deadline](const cluster_admin& admin, const group_reply& reply) {
              admin.ask_receipt(*asked, until, reply, [reply](const auto& a) { send_receipt(reply, a); });
            });
}

} // namespace

void serve_receipt(const call_request& r) {
  r.parse<quorumdpb::ReceiptRequest>([&](const quorumdpb::ReceiptRequest& m) {
    const auto ask_if = [&](const auto& c) { return c ? ask_for_receipt(r, *c, m.nonce()) : r.refuse_message(); };
    if (m.has_request_put()) return ask_if(put_of(m.request_put().SerializeAsString()));
    if (m.has_request_delete_range()) return ask_if(delete_of(m.request_delete_range().SerializeAsString()));
    if (m.has_request_range()) {
      const auto as_command = [](const client::range_read& read) { return receipt::command_for(read.request); };
      return ask_if(read_of(m.request_range().SerializeAsString()).transform(as_command));
    }
    if (!m.has_request_txn())
      return answer_in_group(r, access_of(r), [](const cluster_admin&, const group_reply& reply) {
        send_status(reply, {grpc_code::invalid_argument,
                            "a receipt needs one of request_range, request_put, request_delete_range and request_txn"});
      });
    const std::string message = m.request_txn().SerializeAsString();
    const auto t = txn_of(message);
    if (!t) return r.refuse_message();
    *t ? ask_for_receipt(r, **t, m.nonce()) : r.finish(status_of(t->error()));
  });
}

} // namespace quorumd::api::etcd
