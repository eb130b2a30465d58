#pragma once

#include "daemon/api/etcd/encoding/message_writer.hpp"
#include "daemon/kv/watch.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace quorumd::api::etcd {

/// Encodes the events of a delivery as the `events` fields of a WatchResponse. Events for many watchers are encoded
/// once. Belongs to the group's loop.
class event_encoder {
 public:
  /// The result is valid until the next call.
  [[nodiscard]] std::span<const std::byte> encode(const kv::delivery& d);

 private:
  message_writer writer_;
  wire::byte_buffer bytes_;
  std::uint64_t number_ = 0; ///< the number of the delivery in bytes_
};

} // namespace quorumd::api::etcd
