#pragma once

#include "daemon/kv/store.hpp"
#include "tests/daemon/kv/text.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::kv::test {

inline caller user_named(std::string_view name) {
  return {.how = caller::kind::user, .name = name};
}
inline caller token_of(std::string_view digest) {
  return {.how = caller::kind::token, .name = digest};
}

/// A store with users. Commands go into a log: each has the next index.
class auth_rig {
 public:
  explicit auth_rig(store& s)
      : store_(s) {}

  /// `ok`, or what is wrong with it.
  std::string operator()(const caller& by, const command& c, const session_call& call = {}) {
    const result<reply> r = store_.apply(store_.applied().next(), c, call, by);
    return r ? "ok" : r.error().message();
  }
  template <class Change>
  std::string change(const caller& by, const Change& c) {
    return (*this)(by, auth_command{c});
  }
  /// As a member's administrator, who may do everything.
  template <class Change>
  void must(const Change& c) {
    const std::string said = change(the_member_itself, c);
    CAPTURE(said);
    REQUIRE(said == "ok");
  }

  void role(std::string_view name, permission_type type, std::string_view key, std::string_view range_end = {}) {
    if (store_.accounts().find_role(name) == nullptr) must(add_role{name});
    must(grant_permission{.role = name, .what = {.type = type, .key = key, .range_end = range_end}});
  }
  void user(std::string_view name, std::string_view role = {}) {
    must(add_user{.name = name, .password = "hash of " + std::string(name)});
    if (!role.empty()) must(grant_role{.user = name, .role = role});
  }
  void enable() {
    if (store_.accounts().find_user(root_name) == nullptr) user(root_name, root_name);
    must(enable_auth{});
  }
  /// Proves the user's password; the token has the digest.
  void log_in(std::string_view name, std::string_view digest, std::uint64_t idle_ms_max = 300'000) {
    must(kv::log_in{.user = name,
                    .password = store_.accounts().find_user(name)->password,
                    .token = digest,
                    .idle_ms_max = idle_ms_max});
  }
  std::string reads(const caller& by, std::string_view key, std::string_view range_end = {}) const {
    const auto r = store_.allows(by, key_read{.key = key, .range_end = range_end});
    return r ? "ok" : r.error().message();
  }

 private:
  store& store_;
};

inline const std::string denied = error(errc::permission_denied).message();
inline const std::string nobody = error(errc::user_needed).message();
inline const std::string no_token = error(errc::token_unknown).message();

} // namespace quorumd::kv::test
