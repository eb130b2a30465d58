#pragma once

#include "daemon/kv/decision.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/common/members/audit_record.hpp"
#include "daemon/protocol/members.hpp"

#include <string>

/// Describes requests for the audit log.
namespace quorumd::node {

/// Whether the audit log has the command also if it is allowed.
[[nodiscard]] bool is_audited(const kv::command& c);
/// Whether the error means that the caller lacks a right.
[[nodiscard]] bool is_refusal(const kv::error& e);

/// The action and the object of a request.
[[nodiscard]] audit_record audit_of(const kv::any_request& what);
[[nodiscard]] audit_record audit_of(const client::member_change& c);
/// The same, with the caller and the right that the caller lacks.
[[nodiscard]] audit_record audit_of_refusal(const kv::store& s, const kv::caller& by, const kv::any_request& what);
/// The caller's name; empty for nobody and for an unknown token.
[[nodiscard]] std::string name_of_caller(const kv::store& s, const kv::caller& by);

[[nodiscard]] std::uint64_t deleted_by(const kv::reply& r);
/// Its object names the first ranges that have lost keys. Deletions of single keys do not count.
[[nodiscard]] audit_record audit_of_deletion(const kv::command& c, const kv::reply& r);

} // namespace quorumd::node
