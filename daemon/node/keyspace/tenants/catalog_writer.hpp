#pragma once

#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/keyspace/tenants/tenant_context.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

namespace quorumd::node {

[[nodiscard]] keyspaces_answer changed_meanwhile();

/// Takes commands for the operator through the log. Belongs to the group's loop.
class catalog_writer final : private reply_sink {
 public:
  /// Called when this member's keyspaces have followed the command, or when it has failed.
  using receiver = std::function<void(keyspaces_answer)>;

  explicit catalog_writer(tenant_context& c)
      : context_(c) {}

  /// Takes a transaction of the catalog.
  void store(proposal command, bool grows, coro::time_point deadline, receiver done);
  /// For a command that the caller hands to a keyspace.
  [[nodiscard]] write_request write_for(proposal command, coro::time_point deadline, receiver done);
  [[nodiscard]] std::size_t under_way() const { return writing_.size(); }

 private:
  void ended(std::uint64_t id, keyspaces_answer a);

  // reply_sink
  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to& to, request_errc why, std::string_view detail) override;
  void flush() override {}

  tenant_context& context_;
  std::map<std::uint64_t, receiver> writing_;
  std::uint64_t last_id_ = 0;
};

} // namespace quorumd::node
