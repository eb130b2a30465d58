#pragma once

#include "consensus/types/ids.hpp"
#include "consensus/types/out_of_line.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

/// Commands and questions about users, roles and permissions, in etcd v3's model. All strings are views, as in
/// command.hpp.
namespace quorumd::kv {

/// The user without whom authentication cannot be on, and the role that may do everything.
inline constexpr std::string_view root_name = "root";
/// Ready-made roles. Their prefix keeps them apart from the roles of clusters that come from etcd.
inline constexpr std::string_view backup_role = "quorumd:backup";   ///< may copy snapshots
inline constexpr std::string_view monitor_role = "quorumd:monitor"; ///< may see hashes and watchers
/// Whether the role can be granted without having been added.
[[nodiscard]] constexpr bool is_ready_made(std::string_view role) {
  return role == root_name || role == backup_role || role == monitor_role;
}

/// Maximum bytes of a user's or role's name, of a hashed password, and of a permission's key or range_end. Constants:
/// every node must judge a command in the log alike.
inline constexpr std::size_t auth_text_bytes_max = 1024;
/// Maximum tokens in one note_tokens.
inline constexpr std::size_t noted_tokens_max = 1000;

enum class permission_type : std::uint8_t { read = 0, write = 1, read_write = 2 };

/// Lets a role read or write the keys of a range.
struct permission {
  permission_type type = permission_type::read;
  std::string_view key;
  std::string_view range_end;

  friend bool operator==(const permission&, const permission&) = default;
};

struct enable_auth {};
struct disable_auth {};
struct add_user {
  std::string_view name;
  std::string_view password; ///< hashed; empty: the user has none, and only a certificate identifies the user
};
struct delete_user {
  std::string_view name;
};
struct set_password {
  std::string_view name;
  std::string_view password; ///< hashed
};
struct grant_role {
  std::string_view user;
  std::string_view role;
};
struct revoke_role {
  std::string_view user;
  std::string_view role;
};
struct add_role {
  std::string_view name;
};
struct delete_role {
  std::string_view name;
};
struct grant_permission {
  std::string_view role;
  permission what;
};
struct revoke_permission {
  std::string_view role;
  std::string_view key;
  std::string_view range_end;
};
/// A member has compared a user's password, and issues a token. Only members propose it.
struct log_in {
  std::string_view user;
  std::string_view password;     ///< hashed, as it was compared: it may have changed since
  std::string_view token;        ///< a digest; the token itself never enters the log
  std::uint64_t idle_ms_max = 0; ///< the token ends after this much of the log's time without use
};
/// These tokens were used for requests that are not in the log. Only members propose it.
struct note_tokens {
  std::vector<std::string_view> tokens; ///< digests
};

using auth_variant =
    std::variant<enable_auth, disable_auth, add_user, delete_user, set_password, grant_role, revoke_role, add_role,
                 delete_role, grant_permission, revoke_permission, log_in, note_tokens>;

/// A change of the users, roles, permissions or tokens.
struct auth_command {
  out_of_line<auth_variant> what;
};

/// A read of the users and roles. It never enters the log.
struct auth_question {
  enum class kind : std::uint8_t {
    status = 0, ///< whether authentication is on
    users = 1,  ///< the names of all users
    roles = 2,  ///< the names of all roles
    user = 3,   ///< the roles of one
    role = 4,   ///< the permissions of one
  };
  kind what = kind::status;
  std::string_view name{};
};

/// The sender of a request, as far as the receiving member knows. The state decides which user that is.
struct caller {
  enum class kind : std::uint8_t {
    nobody = 0,
    token = 1,  ///< `name` is a token's digest
    user = 2,   ///< a certificate, or a JWT of another issuer, names the user
    member = 3, ///< a member itself, or an administrator on its admin socket, whom `name` describes
  };
  kind how = kind::nobody;
  std::string_view name{};

  [[nodiscard]] explicit operator bool() const { return how != kind::nobody; }
  friend bool operator==(const caller&, const caller&) = default;
};
inline constexpr caller the_member_itself{.how = caller::kind::member, .name = {}};

} // namespace quorumd::kv

extern template class quorumd::out_of_line<quorumd::kv::auth_variant>;
