#pragma once

#include "daemon/api/etcd/calls/call_request.hpp"
#include "daemon/api/etcd/calls/long_call.hpp"
#include "daemon/kv/decision.hpp"

#include <memory>
#include <optional>

/// The services of etcd's API. The table in methods.cpp assigns each method to one.
namespace quorumd::api::etcd {

/// Passes a known call with one message to its service.
void dispatch(const call_request& r);
/// The right that a method needs. Empty: the contents of the call decide.
[[nodiscard]] std::optional<kv::action> required_right(method m);

/// etcd's KV service.
void serve_kv(const call_request& r);
/// Serves a Txn or DeleteRange again that was refused for the size of its answer.
void serve_large_write(const call_request& r);

/// Begins a call of etcd's Watch service. Null: the call was refused, and has ended.
[[nodiscard]] std::shared_ptr<long_call> open_watch(const call_context& context, call& c);

/// etcd's Lease service, except LeaseKeepAlive.
void serve_lease(const call_request& r);
/// Serves a LeaseLeases or LeaseTimeToLive again whose answer is larger than one reply of the leader.
void serve_lease_pages(const call_request& r);
/// Begins a LeaseKeepAlive.
[[nodiscard]] std::shared_ptr<long_call> open_keep_alive(const call_context& context, call& c);

/// etcd's Cluster service.
void serve_cluster(const call_request& r);

/// etcd's Maintenance service, except Snapshot.
void serve_maintenance(const call_request& r);

/// etcd's Snapshot. It converts the member's newest snapshot that has everything acknowledged before the call.
void serve_snapshot(const call_request& r);

/// etcd's Auth service. Each call becomes a command, a question, or a request with a password.
void serve_auth(const call_request& r);

/// etcd's Lock service.
void serve_lock(const call_request& r);
/// etcd's Election service.
void serve_election(const call_request& r);

/// quorumd's own call for receipts.
void serve_receipt(const call_request& r);

/// gRPC's Health service.
void serve_health(const call_request& r);

} // namespace quorumd::api::etcd
