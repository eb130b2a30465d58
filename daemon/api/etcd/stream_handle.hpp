#pragma once

#include "daemon/api/etcd/call_stream.hpp"
#include "daemon/api/etcd/grpc_status.hpp"
#include "daemon/node/keyspace/keyspace_host.hpp"

#include <cstddef>
#include <memory>
#include <utility>

namespace quorumd::api::etcd {

/// Tells a call_stream on the group's loop what happens to its client. Belongs to the connection's loop.
class stream_handle {
 public:
  stream_handle(node::keyspace_host& n, std::shared_ptr<call_stream> stream)
      : node_(n)
      , stream_(std::move(stream)) {}

  /// The socket took so many bytes of the stream's messages.
  void left(std::size_t bytes) {
    if (stream_->window().remove(bytes)) room_came();
  }
  /// There may be room again.
  void room_came() {
    if (stream_->window().take_wish()) node_.call([stream = stream_](node::keyspace&) { stream->room_came(); });
  }
  /// The client has left.
  void close() {
    node_.call([stream = stream_](node::keyspace&) { stream->close(); });
  }
  void end(const grpc_status& s) {
    node_.call([stream = stream_, s](node::keyspace&) { stream->end(s); });
  }

 private:
  node::keyspace_host& node_;
  std::shared_ptr<call_stream> stream_;
};

} // namespace quorumd::api::etcd
