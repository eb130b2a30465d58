#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/kv/folders.hpp"
#include "tests/support/sample.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <span>
#include <string>
#include <vector>

// Every decoder at its largest valid input. A decoder that visits a list too often fails only if that list is most of
// its message. So each list is tried alone, with the smallest items too.
namespace quorumd::testing::largest_test {
namespace {

template <class Decoded>
void require_decoded(const Decoded& d) {
  REQUIRE_MESSAGE(d.has_value(), (d ? std::string() : d.error().what()));
}

std::span<const std::byte> content_of(const byte_buffer& frame, std::size_t frame_max) {
  REQUIRE(frame.size() <= frame_max);
  return frame.bytes().subspan(frame_header_bytes);
}

template <class Body>
void check_largest_reply(const Body& body) {
  byte_buffer out;
  encode_reply(out, 1, body);
  const auto back = decode_reply(content_of(out, client_reply_frame_max));
  require_decoded(back);
  CHECK((dump(*back) == dump(client_reply{.id = 1, .body = body})));
}

template <class Body>
void check_largest_request(const Body& body) {
  const client_request asked{.id = 1, .body = body};
  byte_buffer out;
  encode_request(out, asked);
  const auto back = decode_request(content_of(out, client_request_skip_max));
  require_decoded(back);
  CHECK((dump(*back) == dump(asked)));
}

void check_largest_message(const peer_message& m) {
  byte_buffer out;
  encode_peer(out, m);
  frame_reader reader(peer_frame_max);
  chunk_arena arena;
  std::vector<peer_message> back;
  feed(reader, out.bytes(), out.size(), [&](const decoded<std::span<const std::byte>>& frame) {
    require_decoded(frame);
    require_decoded(decode_peer(*frame, reader, arena, back));
  });
  REQUIRE(back.size() == 1);
  CHECK((dump(back[0]) == dump(m)));
}

/// To a client, and from the leader to a follower.
template <class Body>
void check_largest_result(const Body& body) {
  const kv::reply r{revision(2), body};
  check_largest_reply(r);
  chunk_arena arena;
  const shared_bytes encoded = kv::encode_result(arena, r);
  const auto back = kv::decode_result(encoded.bytes);
  require_decoded(back);
  CHECK((dump(*back) == dump(kv::result<kv::reply>(r))));
  check_largest_message(forward_reply{.id = 1, .error = request_errc::none, .result = encoded});
}

/// From a client, and in the log.
void check_largest_command(const kv::command& c) {
  check_largest_request(c);
  chunk_arena arena;
  const proposal encoded = kv::encode_command(arena, c);
  const auto back = kv::decode_command(encoded.payload());
  require_decoded(back);
  CHECK((dump(*back) == dump(kv::logged_command{c, {}, {}})));
}

std::span<const std::byte> section_in(const byte_buffer& out) {
  std::span<const std::byte> rest = out.bytes();
  return kv::take_snapshot_section(rest).value().body;
}

const std::string& largest_value() {
  static const std::string value(kv::widest_limits.bytes - 1, 'v');
  return value;
}

} // namespace

TEST_CASE("largest: answers about leases and users") {
  for (const std::size_t count : {std::size_t{75}, std::size_t{20'000}, kv::leases_max})
    check_largest_result(kv::lease_answer{.leases = std::vector(count, lease_id(7))});
  check_largest_result(kv::lease_answer{.keys = {kv::reply_bytes_max / kv::reply_item_bytes, "k"}});
  check_largest_result(kv::lease_answer{.keys = {largest_value()}});
  check_largest_result(kv::auth_answer{.names = {kv::accounts_max, "n"}});
  check_largest_result(kv::auth_answer{.permissions = {kv::accounts_max, {.key = "k"}}});
}

TEST_CASE("largest: answers with keys") {
  const kv::key_value_view huge{.key = "k", .value = largest_value()};
  for (const kv::key_values& keys :
       {kv::key_values(kv::reply_bytes_max / kv::reply_item_bytes, {.key = "k"}), kv::key_values(1, huge)}) {
    check_largest_reply(kv::range_reply{.kvs = keys});
    check_largest_result(kv::delete_range_reply{.prev = keys});
    check_largest_result(kv::txn_reply{.responses = {{kv::range_reply{.kvs = keys}}}});
    watch_reply changes;
    for (const kv::key_value_view& k : keys) changes.events.push_back({.kv = k, .prev = k});
    check_largest_reply(changes);
  }
  check_largest_result(kv::put_reply{.prev = huge});
  for (const kv::operation_reply& one : std::vector<kv::operation_reply>{
           {kv::put_reply()}, {kv::range_reply()}, {kv::delete_range_reply()}, {kv::txn_reply()}})
    check_largest_result(kv::txn_reply{.responses = {kv::widest_limits.operations, one}});
  const auto folders = std::make_shared<std::vector<kv::folder_usage>>(kv::folders::page_rows_max);
  check_largest_reply(kv::range_reply{.usage = folders});
}

TEST_CASE("largest: commands and reads") {
  const std::string& huge = largest_value();
  check_largest_command(kv::put{.key = "k", .value = huge});
  check_largest_command(kv::delete_range{.key = huge});
  check_largest_command(kv::lease_question{.after = huge});
  check_largest_command(kv::txn{.compares = {{.key = "k", .value = huge}}});
  kv::txn compares;
  compares.compares.assign(kv::txn_items_max, {.key = "k"});
  check_largest_command(compares);
  for (const kv::operation& one : std::vector<kv::operation>{
           {kv::put{.key = "k"}}, {kv::range_request{.key = "k"}}, {kv::delete_range{.key = "k"}}, {kv::txn()}}) {
    check_largest_command(kv::txn{.success = {kv::txn_items_max, one}});
    check_largest_command(kv::txn{.failure = {kv::txn_items_max, one}});
  }
  check_largest_command(kv::checkpoint_leases{std::vector<kv::lease_checkpoint>(kv::lease_checkpoints_max)});
  check_largest_command(kv::auth_command{kv::note_tokens{{kv::noted_tokens_max, "digest"}}});
  const std::string name(kv::auth_text_bytes_max, 'n');
  check_largest_command(kv::auth_command{kv::log_in{.user = name, .password = name, .token = name}});
  check_largest_command(kv::auth_command{kv::grant_permission{name, {.key = name, .range_end = name}}});
  check_largest_request(range_read{.request = {.key = huge}});
  check_largest_request(range_read{.request = {.key = "k", .next_changes = UINT32_MAX}, .after = huge});
  check_largest_request(watch_request{.key = huge});
  check_largest_request(watchers_request{huge});
}

TEST_CASE("largest: messages about the cluster") {
  const std::string name(member_name_max, 'n');
  check_largest_request(member_change{.members = std::vector<member_spec>(member_rows_max)});
  check_largest_request(keyspace_request{.bytes = std::string(keyspace_part_bytes_max, 'b')});
  const std::string certificate(keyspace_certificate_bytes_max, 'c');
  check_largest_request(keyspace_request{.settings = {.certificates = {keyspace_certificates_max, certificate}}});
  check_largest_reply(members_reply{.rows = std::vector<member_row>(member_rows_max)});
  check_largest_reply(
      members_reply{.rows = {member_rows_max, {.name = name, .urls = std::string(member_urls_max, 'u')}}});
  check_largest_reply(keyspaces_reply{.rows = std::vector<keyspace_row>(keyspace_rows_max)});
  check_largest_reply(clients_reply{.clients = std::vector<client_row>(client_rows_max)});
  check_largest_reply(clients_reply{.prefixes = std::vector<prefix_row>(client_rows_max)});
  check_largest_reply(links_reply{.rows = std::vector<link_row>(link_rows_max)});
  check_largest_reply(links_reply{.sites = std::vector<site_row>(link_rows_max)});
  check_largest_reply(charter_reply{.evidence = std::vector<signed_text>(member_rows_max)});
  check_largest_reply(log_reply{.directories = std::vector<std::uint64_t>(log_directories_max)});
  check_largest_reply(log_reply{.entries = std::string(entry_payload_max, 'e')});
  check_largest_reply(snapshot_reply{.bytes = std::string(etcd_snapshot_piece_max, 's')});
  check_largest_reply(profile_reply{.bytes = std::string(profile_bytes_max, 'p')});
  check_largest_reply(watchers_reply{.ranges = {100, {.key = "k", .clients = {watchers_named_max, "client"}}}});
  distribution wide;
  for (std::size_t i = 0; i < metrics::histogram::bucket_count; ++i) wide.values.add_bucket(i, 1);
  check_largest_reply(metrics_reply{.distributions = {distributions_max, wide}});
  check_largest_reply(metrics_reply{.readings = std::vector<client::reading>(readings_max)});
  check_largest_reply(metrics_reply{.members = std::vector<named_member>(named_members_max)});
}

TEST_CASE("largest: the status of a member") {
  const std::vector<state_mark> marks(state_marks_max);
  const std::vector<std::string> names(1000, "a.example");
  for (const status_row& row : std::vector<status_row>{
           {.marks = marks},
           {.routes = member_routes{.domains = names}},
           {.routes = member_routes{.ports = std::vector<port_route>(1000)}},
           {.routes = member_routes{.default_certificates = names}},
           {.timing = timing_report{.line = {.alarms = std::vector<alarm_count>(alarm_counts_max)}}},
           {.hotstuff = hotstuff_report{.seats = std::vector<seat_row>(member_rows_max)}},
           {.further = {groups_max - 1, {.marks = marks}}}}) {
    check_largest_reply(status_reply{{row}});
    const std::vector<std::byte> encoded = encode_status(row);
    require_decoded(decode_status(encoded));
    check_largest_message(status_answer{.id = 1, .row = encoded});
  }
  check_largest_reply(status_reply{std::vector<status_row>(member_rows_max)});
}

TEST_CASE("largest: messages between members") {
  for (const hello& h : std::vector<hello>{{.members = std::vector<wire::member>(members_max)},
                                           {.directories = std::vector<known_directory>(known_directories_max)}}) {
    byte_buffer out;
    encode_hello(out, h);
    const auto back = decode_greeting(content_of(out, control_frame_max));
    require_decoded(back);
    CHECK((dump(std::get<hello>(*back)) == dump(h)));
  }
  snapshot_mark mark;
  for (std::uint64_t id = 1; id <= members_max; ++id) mark.members.learners.emplace_back(id);
  check_largest_message(raft_message{group_id(1), raft::install_snapshot{.term = term(1), .mark = mark}});
  check_largest_message(snapshot_known{.blocks = std::vector<std::uint64_t>(snapshot_known_max)});
  check_largest_message(relay_request{.request = std::vector<std::byte>(relayed_bytes_max)});
  check_largest_message(relay_reply{.reply = std::vector<std::byte>(relayed_bytes_max)});
  chunk_arena arena;
  const kv::command put = kv::put{.key = "k", .value = largest_value()};
  check_largest_message(forward_request{.command = kv::encode_command(arena, put)});
}

// auth_codec_test.cpp has the users.
TEST_CASE("largest: sections of a snapshot") {
  for (const kv::snapshot_header& h :
       std::vector<kv::snapshot_header>{{.timelines = std::vector<kv::timeline>(kv::timelines::size_max)},
                                        {.times = std::vector<kv::time_span>(kv::revision_times::size_max)}}) {
    byte_buffer out;
    kv::encode_snapshot_header(out, h);
    CHECK((kv::decode_snapshot_header(section_in(out)).value() == h));
  }
  for (const std::vector<kv::record_view>& records :
       {std::vector<kv::record_view>(50'000, {.key = "k", .version = 1}),
        std::vector<kv::record_view>(50'000, {.key = "k", .mod_revision = revision(5)}),
        std::vector<kv::record_view>(1, {.key = "k", .value = largest_value(), .version = 1})}) {
    byte_buffer out;
    kv::encode_snapshot_records(out, records, revision(5));
    std::vector<kv::record_view> back;
    require_decoded(kv::decode_snapshot_records(section_in(out), back));
    CHECK((back == records));
  }
  byte_buffer out;
  kv::encode_snapshot_leases(out, std::vector<kv::lease_record>(kv::leases_max));
  CHECK(kv::decode_snapshot_leases(section_in(out)).value().size() == kv::leases_max);
  kv::session_record session;
  for (std::uint64_t i = 1; i <= kv::session_window; ++i)
    session.kept.push_back({.sequence = i, .what = kv::error(kv::errc::compacted)});
  out.clear();
  kv::encode_snapshot_session(out, session);
  CHECK(kv::decode_snapshot_session(section_in(out)).value().kept.size() == kv::session_window);
}

} // namespace quorumd::testing::largest_test
