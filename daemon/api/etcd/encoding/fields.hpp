#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"

#include <cstdint>

/// Fields that several messages have, written to a message_writer's sink.
namespace quorumd::api::etcd {

/// The header of every answer. It names the node that answers.
struct response_header {
  std::uint64_t cluster = 0;
  std::uint64_t member = 0;
  std::uint64_t term = 0;
  std::uint64_t revision = 0; ///< 0: the field is absent
};

/// Writes an etcdserverpb.ResponseHeader in field 1.
template <class Sink>
void write_header(Sink& s, const response_header& h) {
  s.message(1, [&](auto& m) {
    m.number(1, h.cluster);
    m.number(2, h.member);
    m.number(3, h.revision);
    m.number(4, h.term);
  });
}

/// The field RangeResponse.kvs.
inline constexpr std::uint32_t kvs_field = 2;

/// The field RangeStreamResponse.range_response.
inline constexpr std::uint32_t range_part_field = 1;

/// Writes the fields of a mvccpb.KeyValue.
template <class Sink>
void write_version(Sink& m, const kv::key_value_view& kv) {
  m.bytes(1, kv.key);
  m.number(2, kv.create_revision.value());
  m.number(3, kv.mod_revision.value());
  m.number(4, kv.version);
  m.bytes(5, kv.value);
  m.number(6, kv.lease.value());
}
template <class Sink>
void write_version(Sink& s, std::uint32_t field, const kv::key_value_view& kv) {
  s.message(field, [&](auto& m) { write_version(m, kv); });
}

/// Writes the fields of an etcdserverpb.RangeRequest, which read_of() in requests.hpp reads.
template <class Sink>
void write_range_request(Sink& m, const kv::range_request& r) {
  m.bytes(1, r.key);
  m.bytes(2, r.range_end);
  m.number(3, r.limit);
  m.number(4, r.revision.value());
  m.number(5, static_cast<std::uint64_t>(r.order));
  m.number(6, static_cast<std::uint64_t>(r.target));
  m.number(8, r.keys_only ? 1 : 0);
  m.number(9, r.count_only ? 1 : 0);
  m.number(10, r.min_mod_revision.value());
  m.number(11, r.max_mod_revision.value());
  m.number(12, r.min_create_revision.value());
  m.number(13, r.max_create_revision.value());
}

} // namespace quorumd::api::etcd
