#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/requests/credentials.hpp"
#include "daemon/node/keyspace/accounts/password_hasher.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api {

class jwt_keys;
class live_jwt_keys;

/// The state stores this instead of the token's letters.
[[nodiscard]] std::string token_digest(std::string_view letters);
/// The token for a client: a JWT if `signer` is given, else `LETTERS.INDEX`.
[[nodiscard]] std::string token_text(const node::password_hasher::grant& g, const jwt_keys* signer);

/// Turns the tokens of one connection into credentials. It remembers the last token, because clients send the same one
/// with every call. Belongs to the connection's loop.
class token_reader {
 public:
  /// A signature takes up to a millisecond of the loop. After so many bad ones in a second, no further one is verified.
  static constexpr unsigned bad_signatures_max = 4;

  /// Without keys, no JWT is valid. `from` is the client's address. `keyspace` is empty for `default`.
  token_reader(const live_jwt_keys* keys, std::string from, std::string keyspace = {})
      : keys_(keys)
      , from_(std::move(from))
      , keyspace_(std::move(keyspace)) {}

  /// Takes a token with or without `Bearer ` before it. Any other text gives credentials that no state knows.
  /// `auth_revision` is this member's (kv::accounts::revision()).
  [[nodiscard]] const node::credentials_ref& read(std::string_view text, coro::time_point now,
                                                  std::uint64_t auth_revision = 0);
  /// Whether the keys for JWTs have changed since the last call.
  [[nodiscard]] bool keys_changed();
  /// Whether the keys in force accept the JWT of these credentials, whatever its times say. True if there is none.
  [[nodiscard]] bool is_still_signed(const node::credentials& c) const;

 private:
  void read_jwt(std::string_view text);
  [[nodiscard]] node::credentials_ref make(kv::caller::kind how, std::string name, log_index at = {},
                                           std::string_view jwt = {}) const;
  [[nodiscard]] const node::credentials_ref& unknown();

  const live_jwt_keys* const keys_;
  const std::string from_;
  const std::string keyspace_;
  node::credentials_ref unknown_;

  // The last token.
  std::string text_;
  node::credentials_ref last_;
  bool is_jwt_ = false;
  std::uint64_t key_changes_ = 0;
  std::int64_t begins_ = 0; ///< seconds since 1970
  std::int64_t expires_ = 0;
  std::uint64_t revision_ = UINT64_MAX; ///< it ends after this revision of the users and roles

  std::uint64_t key_changes_told_ = 0;
  unsigned bad_signatures_ = 0;
  coro::time_point counted_until_;
};

} // namespace quorumd::api
