#include "daemon/etcd_files/etcd_database.hpp"

#include "consensus/types/crc32c.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/bolt_writer.hpp"
#include "daemon/etcd_files/etcd_layout.hpp"

#include "consensus/types/number.hpp"
#include "rpc.pb.h"

#include <algorithm>

namespace quorumd::etcd_files {
namespace {

void add_to_crc(std::uint32_t& crc, const bolt_reader::pair& p) {
  for (const std::string_view part : {p.key, p.value}) crc = crc32c(std::as_bytes(std::span(part)), crc);
}

void add_to_outline(database_outline& o, const bolt_reader::pair& p) {
  const std::uint64_t number = from_big_endian(p.value);
  if (p.bucket == "key") {
    o.revision = std::max(o.revision, from_big_endian(p.key));
  } else if (p.bucket == "meta") {
    if (p.key == "consistent_index") o.index = number;
    if (p.key.ends_with("CompactRev")) o.compacted = std::max(o.compacted, number);
  } else if (p.bucket == "auth") {
    if (p.key == "authEnabled") o.auth_enabled = number != 0;
    if (p.key == "authRevision") o.auth_revision = std::max(o.auth_revision, number);
  } else if (p.bucket == "authUsers" || p.bucket == "authRoles") {
    add_to_crc(o.accounts_crc, p);
  } else if (p.bucket == "lease") {
    o.leases.insert(static_cast<std::int64_t>(from_big_endian(p.key)));
  } else if (p.bucket == "members") {
    o.members[parse_number(p.key, 16).value_or(0)] = p.value;
  } else if (p.bucket == "alarm") {
    etcdserverpb::AlarmMember alarm;
    o.has_corrupt_alarm |= parse_stored(alarm, p.key) && alarm.alarm() == etcdserverpb::CORRUPT;
  }
}

} // namespace

storage::result<database_outline> outline_of(storage::file& database) {
  auto reader = bolt_reader::open(database);
  if (!reader) return reader.error();
  database_outline o;
  const auto walked = reader->walk([&](const bolt_reader::pair& p) {
    if (!p.key.empty()) add_to_outline(o, p);
    return storage::result<void>();
  });
  if (!walked) return walked.error();
  o.revision = std::max(o.revision, o.compacted);
  return o;
}

storage::result<std::uint32_t> history_crc(storage::file& database, std::uint64_t after, std::uint64_t last) {
  auto reader = bolt_reader::open(database);
  if (!reader) return reader.error();
  std::uint32_t crc = 0;
  const auto add = [&](const bolt_reader::pair& p) {
    if (const std::uint64_t revision = from_big_endian(p.key); revision > after && revision <= last) add_to_crc(crc, p);
    return storage::result<void>();
  };
  if (auto walked = reader->walk(add, "key"); !walked) return walked.error();
  return crc;
}

std::string placeholder_database() {
  const std::string notice = "This is no database of etcd. quorumd keeps the data in the folder 'quorumd'.";
  bolt_writer w;
  w.begin_bucket(std::string(placeholder_bucket));
  w.begin_bucket("key");
  w.add(revision_key(2), '\0' + notice); // no protobuf message begins with a zero
  const std::string front = w.finish();
  return front + w.take();
}

} // namespace quorumd::etcd_files
