#pragma once

#include "daemon/protocol/member_routes.hpp"
#include "daemon/protocol/members.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// A new member, and how its operator starts it. `HOST:PORT` stands for an address that is not known.
struct joiner {
  std::string name;
  std::string contact; ///< the client address of the member that it asks
  std::string peer;
  std::string client;
  bool is_invited = false;        ///< it needs a certificate, which it gets with a token
  client::member_routes routes{}; ///< those of the other members

  [[nodiscard]] std::string command() const;
  /// The steps for the operator, one sentence each.
  [[nodiscard]] std::vector<std::string> steps() const;
};

/// The members that the change brings. They join through a member that stays, or through `endpoint`. With TLS they are
/// invited, and join through `endpoint`, where the operator will leave the invitation.
[[nodiscard]] std::vector<joiner> joiners_of(const client::member_change& c, const client::members_reply& m,
                                             std::string_view endpoint, bool with_tls = false);

} // namespace quorumd::cli
