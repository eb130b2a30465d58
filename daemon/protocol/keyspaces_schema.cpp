#include "daemon/protocol/client_schema.hpp"

#include <algorithm>
#include <span>
#include <vector>

namespace quorumd::client::detail {
namespace {

std::size_t settings_words(const keyspace_settings& s) {
  std::size_t words = struct_words<schema::KeyspaceSettings> + s.certificates.size();
  for (const std::string& name : s.certificates) words += text_words(name.size());
  return words;
}

void fill_settings(schema::KeyspaceSettings::Builder to, const keyspace_settings& s) {
  to.setOpen(s.open);
  to.setQuotaBytes(s.quota_bytes);
  to.setConnectionsMax(s.connections_max);
  to.setWatchesBytesMax(s.watches_bytes_max);
  to.setQueuesBytesMax(s.queues_bytes_max);
  auto names = to.initCertificates(static_cast<unsigned>(s.certificates.size()));
  for (unsigned i = 0; i < names.size(); ++i)
    copy_text(s.certificates[i], [&](unsigned n) { return names.init(i, n); });
}

keyspace_settings read_settings(schema::KeyspaceSettings::Reader from) {
  keyspace_settings s{.open = from.getOpen(),
                      .quota_bytes = from.getQuotaBytes(),
                      .connections_max = from.getConnectionsMax(),
                      .watches_bytes_max = from.getWatchesBytesMax(),
                      .queues_bytes_max = from.getQueuesBytesMax()};
  const auto names = from.getCertificates();
  require(names.size() <= keyspace_certificates_max, codec_errc::count, "a keyspace lists too many certificates");
  for (const capnp::Text::Reader name : names) {
    require(name.size() <= keyspace_certificate_bytes_max, codec_errc::length, "the name of a certificate is too long");
    s.certificates.emplace_back(text(name));
  }
  return s;
}

std::string read_keyspace_name(capnp::Text::Reader name) {
  require(name.size() <= keyspace_name_max, codec_errc::length, "the name of a keyspace is too long");
  return std::string(text(name));
}

std::size_t record_words(const keyspace_record& r) {
  return struct_words<schema::KeyspaceRecord> + text_words(r.name.size()) + settings_words(r.settings);
}

void fill_record(schema::KeyspaceRecord::Builder to, const keyspace_record& r) {
  copy_text(r.name, [&](unsigned n) { return to.initName(n); });
  fill_settings(to.initSettings(), r.settings);
  to.setState(static_cast<std::uint8_t>(r.state));
  to.setGroup(r.group.value());
}

keyspace_record read_record(schema::KeyspaceRecord::Reader from) {
  return {.name = read_keyspace_name(from.getName()),
          .settings = read_settings(from.getSettings()),
          .state = enumerator(from.getState(), keyspace_state::building),
          .group = group_id(from.getGroup())};
}

std::span<const keyspace_row> sent_rows(const keyspaces_reply& k) {
  return std::span(k.rows).first(std::min(k.rows.size(), keyspace_rows_max));
}

} // namespace

std::size_t words_behind(const keyspace_request& k) {
  return text_words(k.name.size()) + settings_words(k.settings) + settings_words(k.before) + data_words(k.bytes.size());
}

void fill(schema::KeyspaceRequest::Builder to, const keyspace_request& k) {
  to.setAction(static_cast<std::uint8_t>(k.action));
  copy_text(k.name, [&](unsigned n) { return to.initName(n); });
  to.setId(k.id.value());
  fill_settings(to.initSettings(), k.settings);
  fill_settings(to.initBefore(), k.before);
  to.setPart(k.part);
  to.setBytes(data(std::string_view(k.bytes)));
}

keyspace_request read(schema::KeyspaceRequest::Reader from) {
  const std::string_view bytes = view(from.getBytes());
  require(bytes.size() <= keyspace_part_bytes_max, codec_errc::length, "a part of a keyspace is too long");
  return {.action = enumerator(from.getAction(), keyspace_action::busiest),
          .name = read_keyspace_name(from.getName()),
          .id = kv::keyspace_id(from.getId()),
          .settings = read_settings(from.getSettings()),
          .before = read_settings(from.getBefore()),
          .part = from.getPart(),
          .bytes = std::string(bytes)};
}

std::size_t words_behind(const keyspaces_reply& k) {
  std::size_t words = list_words<schema::KeyspaceRow>(sent_rows(k).size());
  for (const keyspace_row& r : sent_rows(k)) words += record_words(r.record);
  return words;
}

void fill(schema::KeyspacesReply::Builder to, const keyspaces_reply& k) {
  const auto rows = sent_rows(k);
  to.setMore(k.more || rows.size() < k.rows.size());
  to.setTotal(k.total);
  auto list = to.initRows(static_cast<unsigned>(rows.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    const keyspace_row& r = rows[i];
    schema::KeyspaceRow::Builder row = list[i];
    fill_record(row.initRecord(), r.record);
    row.setId(r.id.value());
    row.setRevision(r.revision.value());
    row.setKeys(r.keys);
    row.setStoredBytes(r.stored_bytes);
    row.setLeases(r.leases);
    row.setWatches(r.watches);
    row.setRequests(r.requests);
    row.setWrites(r.writes);
    row.setHasUsers(r.has_users);
  }
}

keyspaces_reply read(schema::KeyspacesReply::Reader from) {
  keyspaces_reply k{.more = from.getMore(), .total = from.getTotal()};
  const auto list = from.getRows();
  require(list.size() <= keyspace_rows_max, codec_errc::count, "a reply names too many keyspaces");
  for (const schema::KeyspaceRow::Reader r : list)
    k.rows.push_back({.record = read_record(r.getRecord()),
                      .id = kv::keyspace_id(r.getId()),
                      .revision = number<revision>(r.getRevision()),
                      .keys = r.getKeys(),
                      .stored_bytes = r.getStoredBytes(),
                      .leases = r.getLeases(),
                      .watches = r.getWatches(),
                      .requests = r.getRequests(),
                      .writes = r.getWrites(),
                      .has_users = r.getHasUsers()});
  return k;
}

} // namespace quorumd::client::detail

namespace quorumd::client {

std::string encode_keyspace(const keyspace_record& r) {
  std::vector<std::uint64_t> words(1 + detail::record_words(r));
  const std::size_t used =
      detail::build_at<schema::KeyspaceRecord>(reinterpret_cast<std::byte*>(words.data()), words.size(), 0,
                                               [&](schema::KeyspaceRecord::Builder to) { detail::fill_record(to, r); });
  return {reinterpret_cast<const char*>(words.data()), used};
}

wire::decoded<keyspace_record> decode_keyspace(std::string_view bytes) {
  std::vector<std::uint64_t> aligned(detail::data_words(bytes.size()));
  std::ranges::copy(bytes, reinterpret_cast<char*>(aligned.data()));
  return detail::decode_segment<schema::KeyspaceRecord>(std::as_bytes(std::span(aligned)).first(bytes.size()),
                                                        detail::nesting_max, detail::read_record);
}

} // namespace quorumd::client
