#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/auth_command.hpp"

#include <memory>
#include <string>

namespace quorumd::node {

/// A client's proof of its user. The client's requests share it.
struct credentials {
  kv::caller::kind how = kv::caller::kind::nobody;
  std::string name;   ///< as in kv::caller
  log_index token_at; ///< the log-in of which a token says that it is from: this member may not have applied it yet
  std::string from{}; ///< the client's address, if this member knows it
  std::string jwt{};  ///< the JWT that proved it, if any. That proof may expire

  [[nodiscard]] kv::caller view() const { return {.how = how, .name = name}; }
};

/// Null: nobody.
using credentials_ref = std::shared_ptr<const credentials>;

[[nodiscard]] inline kv::caller caller_of(const credentials_ref& by) {
  return by ? by->view() : kv::caller();
}

/// For requests of the member itself.
[[nodiscard]] inline const credentials_ref& of_the_member() {
  static const credentials_ref itself =
      std::make_shared<const credentials>(credentials{.how = kv::caller::kind::member, .name = {}, .token_at = {}});
  return itself;
}

} // namespace quorumd::node
