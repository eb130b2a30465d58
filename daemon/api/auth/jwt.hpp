#pragma once

#include "daemon/api/auth/jwks.hpp"
#include "wire/tls/context.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::api {

/// The claims of a JWT that quorumd reads. Times are seconds since 1970.
struct jwt_claims {
  std::string user;
  std::int64_t begins = 0;
  std::int64_t expires = INT64_MAX;
  std::optional<std::uint64_t> auth_revision{}; ///< see kv::accounts::revision()
  /// The log-in, if a member issued the JWT. The JWT then also ends with the user's password.
  std::string log_in{};
  std::optional<std::vector<std::string>> audiences{};
  std::string issuer{};
  std::string keyspace{}; ///< empty: `default`
};

/// Signs and verifies JWTs (RFC 7519). Each key has one method, and a token's header cannot choose another one. It
/// never changes, so any thread may use it.
class jwt_keys {
 public:
  static constexpr std::size_t token_bytes_max = 8192;
  /// The `kid` of a key in PEM is the name of its file without the extension.
  struct options {
    std::string method;                   ///< such as RS256
    std::string signing_key{};            ///< PEM file; empty: this node issues no JWT
    std::vector<std::string> more_keys{}; ///< PEM files of further keys that verify
    // For JWTs of other issuers.
    std::string jwks_file{};                          ///< further keys that verify, each with its own method
    std::vector<std::string> user_claims{"username"}; ///< the first that a JWT has names its user
    std::vector<std::string> audiences{};             ///< `aud` must have one of them; empty: there must be no `aud`
    std::vector<std::string> issuers{};               ///< `iss` must be one of them; empty: any
    bool checks_revision = false; ///< a JWT with `revision` ends with the next change of users or roles
  };
  [[nodiscard]] static tls::loaded<std::shared_ptr<const jwt_keys>> load(const options& o);
  /// The same for a reload. A broken file keeps its keys of `earlier`, if it had the same role, method and issuers
  /// there. So it cannot keep a removed key in force. `earlier` may be null.
  struct reading {
    std::shared_ptr<const jwt_keys> keys; ///< null: a broken file has no keys to keep
    std::vector<std::string> errors{};    ///< one for each broken file
  };
  [[nodiscard]] static reading load_over(const jwt_keys* earlier, const options& o);
  ~jwt_keys();

  [[nodiscard]] const options& loaded_with() const { return options_; }
  [[nodiscard]] bool signs() const { return !options_.signing_key.empty(); }
  [[nodiscard]] std::string sign(const jwt_claims& c) const;
  [[nodiscard]] bool checks_revision() const { return options_.checks_revision; }
  /// Nothing unless one of the keys signed the token, and it is meant for this cluster. The caller compares the times,
  /// the revision and the keyspace. `keyspace` is the client's, and is empty for `default`.
  [[nodiscard]] std::optional<jwt_claims> verify(std::string_view token, std::string_view keyspace) const;
  [[nodiscard]] const std::vector<std::string>& warnings() const { return set_.warnings(); }

 private:
  struct key;
  jwt_keys();
  [[nodiscard]] bool is_for_us(const jwt_claims& c) const;
  [[nodiscard]] std::optional<jwt_claims> claims_from_set(std::string_view json, std::string_view keyspace) const;

  options options_;
  std::vector<key> keys_; ///< the one that signs is the first
  jwks set_;
};

/// The claims in a JWT's JSON text; nothing if they are malformed or name no user.
[[nodiscard]] std::optional<jwt_claims> parse_claims(std::string_view json,
                                                     const std::vector<std::string>& user_claims);

/// The keys in force. From any thread.
class live_jwt_keys {
 public:
  /// Null: this node takes no JWT.
  [[nodiscard]] std::shared_ptr<const jwt_keys> current() const {
    const std::lock_guard lock(mutex_);
    return current_;
  }
  void replace(std::shared_ptr<const jwt_keys> k) {
    const std::lock_guard lock(mutex_);
    current_ = std::move(k);
    ++changes_;
  }
  [[nodiscard]] std::uint64_t changes() const { return changes_.load(); }

 private:
  mutable std::mutex mutex_; // taken once for each new token; other requests read only changes_
  std::shared_ptr<const jwt_keys> current_;
  std::atomic<std::uint64_t> changes_{0};
};

} // namespace quorumd::api
