#include "daemon/api/etcd/encoding/paged_answer.hpp"
#include "daemon/api/etcd/encoding/requests.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/kv/split_answer.hpp"
#include "daemon/kv/validate_command.hpp"

#include <cstddef>
#include <utility>

namespace quorumd::api::etcd {
namespace {

void write_with_reads(const call_request& r, const kv::command& c) {
  kv::may_read_too_much(c) ? r.try_write(c) : r.write(c);
}

void serve_range(const call_request& r) {
  const auto read = read_of(r.message());
  if (!read) return r.refuse_message();
  r.the_service().list(r.number(), r.slot(), r.until(), r.head().by, *read, measured_paging(r.the_service().options()));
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
  kv::paging how = measured_paging(r.the_service().options());
  how.room = std::size_t{16} * 1024; // only later pages can be taken back from a client that pauses
  r.the_service().list(r.number(), r.slot(), r.until(), r.head().by, *read, how);
}

void serve_delete(const call_request& r) {
  const auto d = delete_of(r.message());
  if (!d) return r.refuse_message();
  write_with_reads(r, *d);
}

/// A transaction that only reads never enters the log.
void serve_txn(const call_request& r) {
  bool serializable = false;
  auto t = txn_of(r.message(), &serializable);
  if (!t) return r.refuse_message();
  if (!*t) return r.finish(status_of(t->error()));
  const bool writes = !kv::only_reads(**t);
  const kv::command command = *std::move(*t);
  if (writes) return write_with_reads(r, command);
  r.the_service().list(r.number(), r.slot(), r.until(), r.head().by, command, serializable,
                       measured_paging(r.the_service().options()));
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

} // namespace quorumd::api::etcd
