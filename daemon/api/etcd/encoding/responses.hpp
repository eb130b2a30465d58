#pragma once

#include "daemon/api/etcd/calls/methods.hpp"
#include "daemon/api/etcd/encoding/fields.hpp"
#include "daemon/api/etcd/encoding/message_writer.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"
#include "wire/byte_buffer.hpp"

#include <cstdint>
#include <span>

namespace quorumd::api::etcd {

/// The header of an answer that this node makes now. On the group's loop.
[[nodiscard]] response_header header_now(node::keyspace_host& n);

/// Continues the message of an earlier lease_answer with the leases or keys of this one.
void append_lease_items(wire::byte_buffer& out, const kv::lease_answer& a);

/// Encodes replies of the state machine as etcd's messages. They are views of the store, so encode them before the next
/// command.
class response_writer {
 public:
  /// Sets the header's revision to that of the reply. For a reply about leases, `what` is the call.
  std::uint64_t append(wire::byte_buffer& out, response_header h, const kv::reply& r, method what = method::none);
  std::uint64_t append(wire::byte_buffer& out, response_header h, const kv::range_reply& r);
  /// For RangeStream. A reply without a rest becomes its only message. Another becomes a RangeResponse whose header,
  /// `more` and `count` follow the keys, so that they are in the last page.
  std::uint64_t append_streamed(wire::byte_buffer& out, response_header h, const kv::range_reply& r);
  /// The places of keys that later pages bring, in the last message.
  [[nodiscard]] std::span<const message_writer::gap> gaps() const { return writer_.gaps(); }

 private:
  message_writer writer_;
};

} // namespace quorumd::api::etcd
