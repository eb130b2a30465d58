#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/auth_command.hpp"
#include "daemon/kv/key_rights.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/token_table.hpp"

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::kv {

/// Maximum users, roles, grants and permissions in all, and maximum tokens. Constants: every node must judge alike.
inline constexpr std::size_t accounts_max = 100'000;
inline constexpr std::size_t tokens_max = 65'536;
/// The memory of a user, role, grant or permission besides its texts.
inline constexpr std::size_t account_overhead = 256;

/// A part of the accounts, as snapshots hold it. Each refers only to earlier ones.
struct account_item {
  struct status {
    bool enabled = false;
    std::uint64_t revision = 1;
    friend bool operator==(const status&, const status&) = default;
  };
  struct user {
    std::string name;
    std::string password; ///< hashed; empty: none
    log_index added;
    log_index password_set;
    friend bool operator==(const user&, const user&) = default;
  };
  struct role {
    std::string name;
    friend bool operator==(const role&, const role&) = default;
  };
  struct grant {
    std::string user;
    std::string role;
    friend bool operator==(const grant&, const grant&) = default;
  };
  struct permission {
    std::string role;
    permission_type type = permission_type::read;
    std::string key;
    std::string range_end;
    friend bool operator==(const permission&, const permission&) = default;
  };
  struct token {
    std::string digest;
    log_index user; ///< the entry that added the user
    log_index made; ///< the entry of the log-in
    std::uint64_t idle_ms_max = 0;
    std::uint64_t used_ms = 0; ///< the log's time at the last use
    friend bool operator==(const token&, const token&) = default;
  };
  std::variant<status, user, role, grant, permission, token> what;

  friend bool operator==(const account_item&, const account_item&) = default;
};

/// The user behind a caller. It stays valid while the user exists and has the same password.
struct identity {
  log_index user;         ///< the entry that added the user; 0: nobody
  log_index password;     ///< the entry that set the password by which the user was recognised; 0: by a certificate
  bool is_member = false; ///< a member itself, who may do everything

  friend bool operator==(const identity&, const identity&) = default;
};

/// Users, roles, permissions and tokens: a part of the state. It says who may do what; decision.hpp says what a request
/// needs. Nothing here ends by itself: leaders count the time by which idle tokens end.
class accounts {
 public:
  struct role {
    std::vector<account_item::permission> permissions; ///< sorted by key
  };
  struct user {
    std::string name;
    std::string password;
    log_index added;
    log_index password_set;
    std::set<std::string, std::less<>> roles;

    [[nodiscard]] bool is_root() const { return roles.contains(root_name); }

   private:
    friend class accounts;
    mutable std::uint64_t rights_of = 0; ///< the accounts' version that the rights below derive from
    mutable key_rights reads;
    mutable key_rights writes;
  };

  /// Whether requests need a user.
  [[nodiscard]] bool enabled() const { return enabled_; }
  /// Starts at 1, and grows by one with each change of users, roles and permissions.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  /// Grows whenever somebody may have lost a right: then watches must be judged again.
  [[nodiscard]] std::uint64_t losses() const { return losses_; }
  [[nodiscard]] const user* find_user(std::string_view name) const;
  [[nodiscard]] const role* find_role(std::string_view name) const;
  /// The approximate memory of users, roles, grants and permissions. The outcome of no command depends on it.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t tokens() const { return tokens_.all().size(); }
  [[nodiscard]] std::size_t tokens_of(const user& u) const { return tokens_.count_of(u.added); }
  /// Whether a token ends when the log's time reaches this moment.
  [[nodiscard]] bool ends_tokens_at(std::uint64_t now_ms) const { return !tokens_.idle_at(now_ms).empty(); }

  /// Errors: user_needed, token_unknown, user_unknown.
  [[nodiscard]] result<identity> recognise(const caller& by) const;
  /// The identity's user; null if there is none any more.
  [[nodiscard]] const user* user_of(const identity& who) const;
  /// The keys that the user may read, and write. For root they do not count: root may do everything.
  [[nodiscard]] const key_rights& reads_of(const user& u) const;
  [[nodiscard]] const key_rights& writes_of(const user& u) const;
  /// Whether somebody may have a right to one of the keys, but not to the other. `low` is below `high`.
  [[nodiscard]] bool separates(std::string_view low, std::string_view high) const;
  /// The token was used long enough ago for members to note later uses.
  [[nodiscard]] bool wants_note(std::string_view token, std::uint64_t now_ms) const;

  [[nodiscard]] auth_answer answer(const auth_question& q) const;
  /// Errors of questions: user_unknown, role_unknown.
  [[nodiscard]] result<void> check(const auth_question& q) const;

  /// A hash of everything here; 0 if nothing was ever changed.
  [[nodiscard]] std::uint64_t hash() const;
  /// The same hash, computed anew. For tests.
  [[nodiscard]] std::uint64_t recompute_hash() const;
  /// All of it, for a snapshot.
  [[nodiscard]] std::vector<account_item> capture() const;

  // The rest is only for the store.

  /// Carries out the command of that entry, at that moment of the log's time.
  [[nodiscard]] result<void> apply(log_index at, std::uint64_t now_ms, const auth_command& c);
  /// The token was used.
  void use(std::string_view token, std::uint64_t now_ms);
  /// Ends the tokens that were idle for too long.
  void pass(std::uint64_t now_ms);
  /// Adds an item of a snapshot. Returns `snapshot_record` if it contradicts itself or others.
  [[nodiscard]] result<void> restore(account_item i);
  /// A cluster that begins from a snapshot has users, and nobody logged in.
  void end_tokens();
  /// Anybody may lose a right by it.
  void replace(accounts other);

 private:
  using token = token_table::token;
  using user_table = std::map<std::string, user, std::less<>>;
  using role_table = std::map<std::string, role, std::less<>>;

  [[nodiscard]] result<void> apply(const enable_auth& c);
  [[nodiscard]] result<void> apply(const disable_auth& c);
  [[nodiscard]] result<void> apply(const add_user& c);
  [[nodiscard]] result<void> apply(const delete_user& c);
  [[nodiscard]] result<void> apply(const set_password& c);
  [[nodiscard]] result<void> apply(const grant_role& c);
  [[nodiscard]] result<void> apply(const revoke_role& c);
  [[nodiscard]] result<void> apply(const add_role& c);
  [[nodiscard]] result<void> apply(const delete_role& c);
  [[nodiscard]] result<void> apply(const grant_permission& c);
  [[nodiscard]] result<void> apply(const revoke_permission& c);
  [[nodiscard]] result<void> apply(const log_in& c);
  [[nodiscard]] result<void> apply(const note_tokens& c);

  void add(const account_item& i);
  void remove(const account_item& i);
  [[nodiscard]] static std::uint64_t hash_of_item(const account_item& i);
  [[nodiscard]] static account_item item_of(const user& u);
  [[nodiscard]] static account_item item_of(std::string_view digest, const token& t);
  void changed(bool may_lose);
  void end_tokens_of(const user& u);
  void end(std::string_view digest);
  void derive_rights(const user& u) const;

  bool enabled_ = false;
  std::uint64_t revision_ = 1;
  std::uint64_t losses_ = 0;
  user_table users_;
  role_table roles_;
  token_table tokens_;
  std::multiset<std::string, std::less<>> bounds_;       ///< the first key and the end of each permission
  absl::flat_hash_map<log_index, const user*> by_entry_; ///< the users; never iterated
  std::size_t items_ = 0;                                ///< users, roles, grants and permissions
  std::uint64_t hash_ = 0;                               ///< the sum over all items but the status
  std::uint64_t rights_version_ = 1;
  std::uint64_t bytes_ = 0;

  // These belong to the command that is being applied.
  log_index at_;
  std::uint64_t now_ms_ = 0;
};

} // namespace quorumd::kv
