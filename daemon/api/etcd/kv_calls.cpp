#include "daemon/api/etcd/first_reads.hpp"
#include "daemon/api/etcd/paged_answer.hpp"
#include "daemon/api/etcd/requests.hpp"
#include "daemon/api/etcd/services.hpp"
#include "daemon/kv/validate_command.hpp"

#include <cstddef>
#include <optional>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// For reads whose answers have any size.
kv::paging measured_paging(const call_request& r) {
  return {.measure = listed_bytes, .sorted_bytes_max = r.the_service().options().sorted_bytes_max};
}

/// Reads what the transaction would answer with, so that one whose answer is too large never enters the log. False: it
/// reads single keys at most, and needs no dry run.
bool starts_dry_run(const call_request& r, const kv::txn& t) {
  auto reads = first_reads_of(t);
  if (!reads) return false;
  r.begin_dry_run();
  r.the_service().list(r.number(), slot_of(method::look), r.until(), r.head().by, *std::move(reads), false, {});
  return true;
}

void serve_range(const call_request& r) {
  const auto read = read_of(r.message());
  if (!read) return r.refuse_message();
  r.the_service().list(r.number(), r.slot(), r.until(), r.head().by, *read, measured_paging(r));
}

/// Reads as a Range does. Only the form of the answer differs (page_sender).
void serve_range_stream(const call_request& r) {
  const auto read = read_of(r.message());
  if (!read) return r.refuse_message();
  const kv::range_request& asked = read->request;
  if (const auto valid = kv::validate(asked); !valid) return r.finish(status_of(valid.error()));
  const bool by_key = asked.target == kv::sort_target::key && asked.order == kv::sort_order::ascend;
  if (asked.order != kv::sort_order::none && !by_key)
    return r.finish({grpc_code::unimplemented, "RangeStream does not support custom sort orders"});
  if (has_revision_filter(r.message()))
    return r.finish({grpc_code::unimplemented, "RangeStream does not support revision filters"});
  kv::paging how = measured_paging(r);
  how.room = std::size_t{16} * 1024; // only later pages can be taken back from a client that pauses
  r.the_service().list(r.number(), r.slot(), r.until(), r.head().by, *read, how);
}

void serve_delete(const call_request& r) {
  const auto d = delete_of(r.message());
  if (!d) return r.refuse_message();
  kv::txn alone;
  alone.success.push_back({*d});
  if (!starts_dry_run(r, alone)) r.write(*d);
}

/// A transaction that only reads never enters the log.
void serve_txn(const call_request& r) {
  bool serializable = false;
  auto t = txn_of(r.message(), &serializable);
  if (!t) return r.refuse_message();
  if (!*t) return r.finish(status_of(t->error()));
  const bool writes = !kv::only_reads(**t);
  if (writes && starts_dry_run(r, **t)) return;
  const kv::command command = *std::move(*t);
  if (writes) return r.write(command);
  r.the_service().list(r.number(), r.slot(), r.until(), r.head().by, command, serializable, measured_paging(r));
}

} // namespace

void serve_kv(const call_request& r) {
  const auto write_if = [&](const auto& command) { return command ? r.write(*command) : r.refuse_message(); };
  switch (r.head().what) {
  case method::range:
    return serve_range(r);
  case method::range_stream:
    return serve_range_stream(r);
  case method::put:
    return write_if(put_of(r.message()));
  case method::delete_range:
    return serve_delete(r);
  case method::txn:
    return serve_txn(r);
  default:
    return write_if(compact_of(r.message()));
  }
}

void write_after_dry_run(const call_request& r) {
  r.write(r.head().what == method::txn ? kv::command(**txn_of(r.message())) : kv::command(*delete_of(r.message())));
}

} // namespace quorumd::api::etcd
