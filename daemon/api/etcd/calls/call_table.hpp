#pragma once

#include "consensus/types/spare_list.hpp"
#include "daemon/api/etcd/calls/call.hpp"
#include "daemon/api/etcd/encoding/grpc_status.hpp"
#include "daemon/api/session/service.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>

namespace quorumd::api::etcd {

/// Owns the calls of one connection, and bounds and counts their memory. A function that returns a status has refused,
/// and its caller must end the call with that status. Belongs to the connection's loop.
class call_table {
 public:
  explicit call_table(service& s)
      : service_(s) {}

  /// The call stays at its address until close().
  [[nodiscard]] call& open(std::int32_t id);
  /// Counts the memory of a new call, if the connection has very many.
  [[nodiscard]] std::optional<grpc_status> admit(call& c);
  /// Counts the call as one that may last.
  [[nodiscard]] std::optional<grpc_status> admit_lasting(call& c);
  void close(call& c);
  /// Frees the memory of closed calls that was not used again. Call it at intervals.
  void trim() { spare_.trim(); }

  /// Appends to the call's body. A refusal drops the whole body.
  [[nodiscard]] std::optional<grpc_status> append(call& c, std::span<const std::byte> bytes);
  /// Drops the first bytes of the body.
  void consume(call& c, std::size_t bytes);
  void drop_body(call& c) { consume(c, c.body.size()); }

  /// Null: there is no such call.
  [[nodiscard]] call* find(std::int32_t id) {
    const auto found = calls_.find(id);
    return found != calls_.end() ? &found->second : nullptr;
  }
  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  // Pairs of id and call, by id.
  [[nodiscard]] auto begin() { return calls_.begin(); }
  [[nodiscard]] auto end() { return calls_.end(); }
  [[nodiscard]] auto begin() const { return calls_.begin(); }
  [[nodiscard]] auto end() const { return calls_.end(); }

 private:
  service& service_;
  std::map<std::int32_t, call> calls_;
  spare_list<std::map<std::int32_t, call>::node_type> spare_; ///< nodes of closed calls, to be used again
  std::size_t body_bytes_ = 0;                                ///< the sum over all calls
  std::size_t lasting_ = 0;                                   ///< number of calls that may last
};

} // namespace quorumd::api::etcd
