#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/keyspaces/keyspace_records.hpp"

#include <string>
#include <utility>

namespace quorumd::sim {

/// An operator creates an open keyspace that lists the certificate of the same name. Later it may turn authentication
/// on, with a user for each tenant's certificate, or delete the keyspace.
class tenant_life {
 public:
  struct facts {
    bool is_requested = false;
    bool is_created = false; ///< the cluster has acknowledged that
    bool has_users = false;  ///< likewise
    bool is_doomed = false;  ///< the deletion was requested
  };

  tenant_life(client_host& h, keyspace_records& r, prng p, std::string name)
      : host_(h)
      , records_(r)
      , random_(p)
      , name_(std::move(name)) {}

  [[nodiscard]] coro::task<void> run(coro::time_point until);
  [[nodiscard]] const facts& now() const { return facts_; }
  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  [[nodiscard]] coro::task<client::call_result> ask(std::string keyspace, client::client_body request);
  [[nodiscard]] coro::task<kv::keyspace_id> create();
  [[nodiscard]] coro::task<void> add_users();
  [[nodiscard]] coro::task<void> pause(coro::time_point until);

  client_host& host_;
  keyspace_records& records_;
  prng random_;
  const std::string name_;
  facts facts_;
};

} // namespace quorumd::sim
