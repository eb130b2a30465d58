#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

/// Keys and values are any bytes. A revision counts the changes of the whole store.
namespace quorumd::v1 {

/// Only `outcome_unknown` and `answer_lost` can follow a write that took effect.
enum class errc {
  unavailable = 1, ///< no member could serve the call within options::timeout
  outcome_unknown, ///< the write may have taken effect, or may still do so
  answer_lost,     ///< the transaction ran, but its answer was lost and too large to be kept
  compacted,       ///< history no longer has the revision, or a restore has replaced it
  lease_ended,     ///< the lease has expired, or was revoked
  denied,          ///< the log-in failed, or the user lacks a right
  no_space,        ///< the cluster has reached its quota, or another limit
  too_large,       ///< the request or its answer exceeds a limit
  invalid,         ///< an argument or an option is wrong
  timed_out,       ///< somebody else still has the lock
  cancelled,       ///< by Asio's cancellation, or by the end of the client
};

/// Every call fails with this exception. Its text is for people.
class error : public std::runtime_error {
 public:
  error(errc code, const std::string& what)
      : std::runtime_error(what)
      , code_(code) {}
  [[nodiscard]] errc code() const noexcept { return code_; }

 private:
  errc code_;
};

struct options {
  std::string endpoints = "127.0.0.1:2379"; ///< HOST:PORT, with commas between several. https:// turns TLS on
  std::string ca_file{};                    ///< turns TLS on; empty: the system's CAs
  std::string cert_file{};                  ///< the client's own certificate; turns TLS on
  std::string key_file{};
  std::string user{};
  std::string password{};
  std::string jwt{};                         ///< instead of a user; see client::set_jwt()
  std::chrono::milliseconds timeout{10'000}; ///< how long a call keeps trying
};

inline constexpr std::chrono::milliseconds forever = std::chrono::milliseconds::max();

struct key_value {
  std::string key;
  std::string value;
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t version = 0; ///< the number of puts since the key was created
  std::int64_t lease_id = 0;
};

/// One key, or the keys from `key` to just before `end`.
struct range {
  range(std::string first, std::string after = {}) // NOLINT(google-explicit-constructor)
      : key(std::move(first))
      , end(std::move(after)) {}
  range(const char* one) // NOLINT(google-explicit-constructor)
      : key(one) {}

  std::string key;
  std::string end; ///< empty: only `key`; one zero byte: no end
};
/// All keys that begin with the text.
[[nodiscard]] range prefix(const std::string& text);

struct list_options {
  std::int64_t revision = 0; ///< 0: the current one
  std::uint64_t limit = 0;   ///< 0: all keys
  bool keys_only = false;
  /// The answer may lack writes that were acknowledged within this time. The member then need not ask the leader.
  std::chrono::milliseconds max_age{0};
};

struct listing {
  std::int64_t revision = 0;    ///< all pairs are as of this revision
  std::vector<key_value> pairs; ///< in the order of their keys
  bool more = false;            ///< the limit left keys out
};

/// A place in history.
struct position {
  std::int64_t revision = 0; ///< the first one that is wanted; 0: the next one
  std::uint32_t skipped = 0; ///< its changes that are known already
};

struct change {
  key_value pair; ///< after a deletion: only the key and mod_revision
  bool deleted = false;
};

struct changes {
  std::vector<change> list; ///< in order; 1 MiB at most, or one
  position next;            ///< for the next call. Unless `skipped` is 0, the last revision has further changes
};

/// Keys that are put with a lease are deleted when it ends. The client renews it while a copy of this object exists,
/// and then revokes it. Any thread may use it.
class lease {
 public:
  struct state;

  lease() = default; ///< no lease
  explicit lease(std::shared_ptr<state> s)
      : state_(std::move(s)) {}

  [[nodiscard]] std::int64_t id() const;
  /// False for good once the cluster may have let it expire. A revocation by others, or the deletion of a lock's key,
  /// shows within a third of the time to live.
  [[nodiscard]] bool is_alive() const;

 private:
  std::shared_ptr<state> state_;
};

/// `subject` of the key, `relation`, operand. An absent key has zeros, and no comparison of its value holds.
struct condition {
  enum class field { version, create_revision, mod_revision, value, lease_id };
  enum class order { equal, greater, less, not_equal };

  std::string key;
  field subject = field::version;
  order relation = order::equal;
  std::int64_t number = 0; ///< the operand, unless the subject is the value
  std::string value{};

  [[nodiscard]] static condition absent(std::string key) { return {std::move(key)}; }
  /// With the revision 0, the key must be absent.
  [[nodiscard]] static condition unchanged(std::string key, std::int64_t mod_revision) {
    return {std::move(key), field::mod_revision, order::equal, mod_revision};
  }
  [[nodiscard]] static condition has_value(std::string key, std::string value) {
    return {std::move(key), field::value, order::equal, 0, std::move(value)};
  }
};

struct operation {
  enum class kind { get, put, erase };

  kind what;
  range keys;
  std::string value{};
  std::int64_t lease_id = 0;

  [[nodiscard]] static operation get(range keys) { return {kind::get, std::move(keys)}; }
  [[nodiscard]] static operation put(std::string key, std::string value, const lease& with = {}) {
    return {kind::put, std::move(key), std::move(value), with.id()};
  }
  [[nodiscard]] static operation erase(range keys) { return {kind::erase, std::move(keys)}; }
};

/// Runs one of its lists, as one revision.
struct transaction {
  std::vector<condition> when{};
  std::vector<operation> then{}; ///< if all conditions hold
  std::vector<operation> otherwise{};
};

struct outcome {
  bool succeeded = false; ///< `then` ran
  std::int64_t revision = 0;
  std::vector<std::vector<key_value>> reads; ///< one for each operation that ran; empty unless it is a get
};

/// The outcome of a transaction, and the members' signatures of it.
struct signed_outcome {
  v1::outcome outcome;
  std::string receipt; ///< JSON, for verify_receipt()
};

struct receipt_signer {
  std::string name;
  std::uint32_t weight = 0;
  std::chrono::system_clock::time_point signed_at; ///< by its own clock
};

/// The content of a valid receipt.
struct proof {
  std::string cluster;
  std::string charter_hash; ///< in hexadecimal; the members of that charter have signed
  std::vector<receipt_signer> signers;
  std::uint64_t total_weight = 0; ///< they hold more than a third of it
  std::int64_t revision = 0;      ///< the store's, after the request
  std::string origin;             ///< the member that was asked
  std::string nonce;
  std::string statement; ///< the request and the reply, in JSON (docs/reference/receipt-format.md)
};

/// Checks a receipt without a cluster. `charter_hash` has the 64 hexadecimal digits of the cluster's first charter, or
/// of a later one. Fails with `invalid` unless the receipt is valid.
[[nodiscard]] proof verify_receipt(const std::string& receipt, const std::string& charter_hash);

/// A lock, or the leadership of an election. It ends with its lease.
struct lock {
  v1::lease lease;
  std::string key;
  std::int64_t fence = 0; ///< higher than that of every earlier holder

  /// For transactions that must run only while the lock is held.
  [[nodiscard]] condition is_held() const {
    return {key, condition::field::create_revision, condition::order::equal, fence};
  }
};

} // namespace quorumd::v1
