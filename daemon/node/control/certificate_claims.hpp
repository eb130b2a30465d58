#pragma once

#include "daemon/node/keyspace/tenants/catalog_service.hpp"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Makes sure that a certificate selects one keyspace, although the keyspaces are in different logs. Around each change
/// of a keyspace that lists further certificates, it writes their claims in the first group twice:
///
/// - Before, so that a crash cannot leave a listed certificate to `default`.
/// - After, because a rival may take over a claim that the keyspace does not list yet. The loser undoes its change.
///
/// The first claim waits until all members know that there are keyspaces, because only then they look for claims.
/// Belongs to the first group's loop.
class certificate_claims {
 public:
  /// Passes a request to the group of its keyspace.
  using sender = std::function<void(const client::keyspace_request&, coro::time_point, keyspaces_receiver)>;

  certificate_claims(tenant_context& c, const tenant_table& table, catalog_writer& writer, sender send)
      : context_(c)
      , table_(table)
      , writer_(writer)
      , send_(std::move(send)) {}

  /// Carries out a creation or an update.
  void change(const client::keyspace_request& r, coro::time_point deadline, keyspaces_receiver done);
  /// Asks all members. The receiver gets the refusal that change() would give for a first claim, or no error.
  void check_members(keyspaces_receiver then);
  /// Called a few times a second, and at the end.
  void maintain();

 private:
  struct order {
    client::keyspace_request what;
    coro::time_point deadline;
    keyspaces_receiver done;
    std::vector<std::string> added{};     ///< the certificates that the keyspace did not list before
    std::vector<std::string> unclaimed{}; ///< those of them that never had a claim
    log_index known_from{};               ///< a member that has applied this knows that there are keyspaces
  };
  using job = std::shared_ptr<order>;

  /// The receiver gets the keyspace's row or none, or an error.
  void look_up(const std::string& name, const job& j, keyspaces_receiver then);
  void await_members(const job& j);
  void begin(const job& j);
  void claim(const job& j, const keyspaces_receiver& then);
  void check(const job& j, std::vector<std::string> unchecked, std::shared_ptr<proposal> claims,
             const keyspaces_receiver& then);
  void store_record(const job& j);
  void release(const job& j, const keyspaces_answer& refusal);
  void undo(const job& j, const client::keyspace_row& made, const keyspaces_answer& refusal);

  tenant_context& context_;
  const tenant_table& table_;
  catalog_writer& writer_;
  const sender send_;
  std::vector<job> parked_; ///< they wait for members; their sessions bound them
};

} // namespace quorumd::node
