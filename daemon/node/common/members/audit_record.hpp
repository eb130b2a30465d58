#pragma once

#include "consensus/types/ids.hpp"

#include <string>

namespace quorumd::node {

/// An event for the audit log. It never has values, passwords or tokens. Its texts may contain any bytes, and each is
/// empty if it is unknown or does not apply.
struct audit_record {
  std::string action;             ///< such as `user add`
  std::string object{};           ///< the user, role, member or setting that the action is about
  std::string user{};             ///< the caller
  std::string from{};             ///< the caller's address
  std::string missing{};          ///< the request was refused for want of this right
  std::string error{};            ///< the request was allowed, and failed for this reason
  log_index entry{};              ///< its place in the log. Every member reports such an event
  std::string keyspace{};         ///< empty: `default`
  std::uint64_t deleted_keys = 0; ///< by a large deletion of a range
  revision deleted_at{};
};

} // namespace quorumd::node
