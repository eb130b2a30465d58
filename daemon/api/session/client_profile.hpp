#pragma once

#include "daemon/api/budget/pool.hpp"
#include "daemon/kv/keyspace_id.hpp"
#include "daemon/protocol/clients.hpp"

#include <mutex>
#include <string_view>

namespace quorumd::api {

/// Says who is at the other end of a connection. Samples of its requests keep it after the connection has ended. From
/// any loop.
class client_profile {
 public:
  /// `known` has the id, the address, the keyspace, and perhaps a user.
  client_profile(client::client_row known, kv::keyspace_id in, bool admin)
      : keyspace(in)
      , is_admin(admin)
      , row_(std::move(known)) {}

  /// Both keep the last value.
  void set_user(std::string_view name) { set(row_.user, name); }
  void set_agent(std::string_view name) { set(row_.agent, name); }
  /// Without rates.
  [[nodiscard]] client::client_row row() const {
    const std::lock_guard lock(mutex_);
    client::client_row r = row_;
    r.watches = watches.used();
    return r;
  }

  const kv::keyspace_id keyspace;
  const bool is_admin;
  pool watches; ///< it only counts

 private:
  void set(std::string& field, std::string_view to) {
    const std::lock_guard lock(mutex_);
    field = to.substr(0, client::client_text_max);
  }

  mutable std::mutex mutex_; ///< the group's loop sets the user, and other loops read it; held for a copy
  client::client_row row_;
};

} // namespace quorumd::api
