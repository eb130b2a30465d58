#pragma once

#include "daemon/api/etcd/encoding/responses.hpp"
#include "daemon/api/http/http_router.hpp"
#include "daemon/api/session/reply_outbox.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quorumd::api::etcd {

/// Stages the group's answers for one connection (staging.hpp). It knows a call only by the slot of its reply_to.
/// Belongs to the group's loop.
class answer_encoder final : public reply_encoder {
 public:
  answer_encoder(node::keyspace_host& n, const http_router& routes)
      : node_(n)
      , routes_(routes) {}

  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, const kv::result<kv::range_reply>& r) override;
  void encode(wire::byte_buffer& out, const node::reply_to& to, node::request_errc why, std::string_view text,
              std::string_view leader) override;

 private:
  void complete(wire::byte_buffer& out, const node::reply_to& to, std::size_t record, std::uint64_t bytes);

  node::keyspace_host& node_;
  const http_router& routes_;
  response_writer responses_;
};

} // namespace quorumd::api::etcd
