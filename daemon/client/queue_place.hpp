#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace quorumd::client {

inline constexpr std::string_view release_suffix = ".released";

/// The keys of all clients that want one name, by etcd's recipe for locks and elections: NAME/LEASE, where LEASE is
/// hexadecimal. The client with the oldest key has the name. The requests are views of this object.
class name_queue {
 public:
  explicit name_queue(std::string_view name);

  [[nodiscard]] const std::string& prefix() const { return prefix_; }
  [[nodiscard]] const std::string& end() const { return end_; }
  /// Reads the oldest key.
  [[nodiscard]] kv::range_request holder() const;

 private:
  std::string prefix_;
  std::string end_;
};

/// One client's key in such a queue. This class decides; its owner sends the requests, passes on the answers, keeps the
/// lease alive, and watches. The steps:
///
/// 1. enter(), and entered() with the answer.
/// 2. replace_value(), if there is one.
/// 3. look(), and looked() with the answer. If the client has to wait, watch before() from watch_from() on. Look again
///    when that key is deleted, or the watch ends.
class queue_place {
 public:
  enum class standing {
    waits, ///< an older key exists
    has_name,
    blocked, ///< the older key is a lock's, but has no lease, so waiting would never end
    lost,    ///< the client's own key is gone: it ended with its lease, or somebody deleted it
  };
  /// A key that an answer names.
  struct named_key {
    std::string_view key;
    revision created;
    std::string_view value{};
    lease_id lease{};
  };

  queue_place(std::string_view name, std::string value, lease_id lease);

  [[nodiscard]] const name_queue& queue() const { return queue_; }
  [[nodiscard]] const std::string& key() const { return key_; }
  /// The revision that created the key.
  [[nodiscard]] revision created() const { return created_; }

  /// Creates the key, or reads it if an earlier try created it.
  [[nodiscard]] kv::command enter() const;
  /// `at` is the answer's revision, and `earlier` the key that it read.
  void entered(revision at, const std::optional<named_key>& earlier);
  /// Sets the value, if an earlier try created the key with another one.
  [[nodiscard]] std::optional<kv::command> replace_value() const;

  /// Reads the next older key, and this one, at one revision. The answer has a range for each, in this order.
  [[nodiscard]] kv::command look() const;
  [[nodiscard]] standing looked(revision at, const std::optional<named_key>& older,
                                const std::optional<named_key>& own);
  [[nodiscard]] const std::string& before() const { return before_; }
  [[nodiscard]] revision watch_from() const { return watch_from_; }

  /// Puts a second key, with release_suffix, that ends with the lease. History then tells a release from a revocation.
  /// That key is younger than this one, so observers of an election never see it.
  [[nodiscard]] kv::command announce_release() const;

 private:
  name_queue queue_;
  std::string key_;
  std::string release_key_;
  std::string value_;
  lease_id lease_;
  revision created_;
  bool other_value_ = false; ///< the key exists with another value
  std::string before_;
  revision watch_from_;
};

/// Explains to people that this key of a queue has no lease. Only they can know whether its owner still works.
[[nodiscard]] std::string without_lease(std::string_view key);

/// The first key that this operation of a transaction has read.
[[nodiscard]] std::optional<queue_place::named_key> first_key(const kv::txn_reply& r, std::size_t response);

} // namespace quorumd::client
