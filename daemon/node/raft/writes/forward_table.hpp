#pragma once

#include "consensus/types/ids.hpp"
#include "coro/clock.hpp"
#include "daemon/node/common/requests/keyspace_bytes.hpp"
#include "daemon/node/common/requests/request.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

namespace quorumd::node {

/// The requests that this node has forwarded and that wait for the leader's answer. None is forwarded twice: if the
/// stream breaks, their outcome is unknown.
class forward_table {
 public:
  struct record {
    node_id leader; ///< 0: answered
    coro::time_point deadline;
    reply_to to;
    std::size_t bytes = 0; ///< the command's
    bool bulk = false;
    kv::keyspace_id keyspace{};
  };
  using fail = std::function<void(const record&, request_errc)>;

  explicit forward_table(fail f, std::uint64_t first_id = 1)
      : fail_(std::move(f))
      , first_(first_id) {}

  /// Registers a request and returns its id.
  [[nodiscard]] std::uint64_t push(node_id leader, const reply_to& to, coro::time_point deadline, std::size_t bytes = 0,
                                   bool bulk = false, kv::keyspace_id keyspace = {});
  /// The leader answered: removes and returns the request, unless it has ended before.
  [[nodiscard]] std::optional<record> take(node_id leader, std::uint64_t id);
  /// The stream to the leader broke.
  void broken(node_id leader, request_errc what = request_errc::unknown);
  void expire(coro::time_point now);
  void clear();
  [[nodiscard]] std::size_t size() const { return waiting_; }
  /// Bytes of the commands that wait.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t bytes_of(kv::keyspace_id id) const { return by_keyspace_.of(id); }
  [[nodiscard]] std::size_t bulk_bytes() const { return bulk_bytes_; }

 private:
  void fail_record(record& r, request_errc why);
  void forget(const record& r);
  void trim();

  fail fail_;
  std::uint64_t first_; ///< the id of the oldest record
  std::deque<record> records_;
  std::size_t waiting_ = 0;
  std::size_t bytes_ = 0;
  std::size_t bulk_bytes_ = 0; ///< the part of bulk
  keyspace_bytes by_keyspace_;
};

} // namespace quorumd::node
