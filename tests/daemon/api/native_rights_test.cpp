#include "daemon/receipt/statement.hpp"
#include "tests/daemon/api/etcd/rights_rig.hpp"

#include <set>
#include <vector>

// Each caller tries every request of quorumd's own protocol.
namespace quorumd::testing::native_rights_test {
namespace {

/// Each includes the earlier ones.
enum class rank : std::uint8_t { anybody, user, owner, root };

struct native_row {
  client::client_body body;
  rank needs;
  kv::admin_level level;
};

kv::txn inside(kv::operation o) {
  kv::txn t;
  t.failure.push_back(std::move(o));
  return t;
}

std::vector<native_row> native_rows() {
  using enum rank;
  using enum kv::admin_level;
  using kv::command;
  std::vector<native_row> rows{
      {client::client_hello{}, anybody, read},
      {client::health_request{}, anybody, read},
      {client::metrics_request{}, anybody, read},
      {client::profile_request{}, anybody, read},                                      // this port serves none
      {client::member_question{node_id(2), client::metrics_request{}}, anybody, read}, // nor these
      {client::join_request{"n9", "a:1"}, anybody, read},
      {client::password_request{client::password_use::log_in, "u", "password of u"}, anybody, read},
      {client::status_request{}, user, read},
      {client::members_request{}, user, read},
      {client::charter_request{}, user, read},
      {client::receipt_request{receipt::encoded_command(receipt::command_for({.key = "k"})), "n"}, user, read},
      {client::receipt_request{receipt::encoded_command(kv::put{.key = "k"}), "n"}, user, all}, // Raft refuses both
      {client::site_report{{.name = "s1"}}, user, all}, // a user who is no site gets another refusal
      {command(kv::open_session{.idle_ms_max = 60'000}), user, all},
      {command(kv::grant_lease{.ttl_s = 60}), user, all},
      {command(kv::revoke_lease{lease_id(9)}), user, all},
      {command(kv::lease_question{.what = kv::lease_question::kind::list}), user, read},
      {client::range_read{.request = {.key = "k"}}, owner, read},
      {client::range_read{.request = {.key = "k", .range_end = "l"}, .serializable = true}, owner, read},
      {client::watch_request{.key = "k"}, owner, read},
      {command(kv::put{.key = "k"}), owner, all},
      {command(kv::delete_range{.key = "k"}), owner, all},
      {client::watchers_request{"k"}, root, read},
      {client::links_request{}, root, read},
      {client::keyspace_request{.action = client::keyspace_action::list}, root, read},
      {client::keyspace_request{.action = client::keyspace_action::busiest}, root, read},
      {client::keyspace_request{.action = client::keyspace_action::remove, .name = "absent"}, root, all},
      {client::range_read{.request = {.key = "k", .range_end = "l", .kind = kv::range_kind::digest}}, owner, read},
      {command(kv::auth_question{kv::auth_question::kind::users}), root, read},
      {client::member_change{client::member_action::remove, {{.name = "n9"}}}, root, operate},
      {client::leader_transfer{"n9"}, root, operate},
      {client::charter_request{"a charter"}, anybody, operate}, // this port takes no approval
      {client::snapshot_request{.handle = 9}, root, operate},
      {client::clients_request{}, root, read},
      {client::clients_request{client::clients_action::close}, root, operate},
      {client::log_request{}, root, operate},
      {client::range_read{.request = {.key = "k", .range_end = "l", .kind = kv::range_kind::versions}}, owner, read},
      {client::invitation_request{"n9", std::string(32, 'i'), "sealed", 1s}, root, operate},
      {command(kv::compact{revision(1)}), root, operate},
      {command(kv::configure{.keep_revisions = 0}), root, operate},
      {command(kv::auth_command{kv::add_role{"r"}}), root, all},
      {client::password_request{client::password_use::set_password, "absent", "p"}, root, all},
  };
  for (const kv::operation& o :
       {kv::operation{kv::put{.key = "k"}}, {kv::delete_range{.key = "k"}}, {kv::range_request{.key = "k"}}})
    for (const kv::txn& t : {inside(o), inside({inside(o)})})
      rows.push_back({command(t), owner, kv::only_reads(t) ? read : all});
  std::set<std::size_t> kinds;
  for (const native_row& row : rows) kinds.insert(row.body.index());
  REQUIRE(kinds.size() == std::variant_size_v<client::request_variant>);
  return rows;
}

/// The text of the answer's error; empty if there is none.
std::string native_error(const node_rig& rig, std::string_view token, const client::client_body& body) {
  raw_connection c(at(rig));
  wire::byte_buffer out;
  client::encode_request(out, 1, 20s, client::client_hello{.token = token});
  client::encode_request(out, {.id = 2, .limits = 20s, .body = body});
  REQUIRE(c.send(out));
  REQUIRE(c.receive(20s).has_value());
  const auto reply = c.receive(20s);
  REQUIRE(reply.has_value());
  const auto* e = std::get_if<client::client_error>(&reply->body);
  return e == nullptr ? "" : e->code == request_errc::store ? e->store.message() : std::string(e->text);
}

void check_caller(const rights_rig& r, std::string_view token, rank has, kv::errc refusal) {
  int number = 0;
  for (const native_row& row : native_rows()) {
    const std::string error = native_error(r.rig, token, row.body);
    ++number;
    INFO("row ", number, ": ", error);
    for (const kv::errc e : {kv::errc::user_needed, kv::errc::token_unknown, kv::errc::permission_denied})
      CHECK((error == kv::error(e).message()) == (e == refusal && has < row.needs));
  }
}

} // namespace

TEST_CASE("rights: every native request, asked by everybody") {
  const rights_rig r;
  check_caller(r, "", rank::anybody, kv::errc::user_needed);
  check_caller(r, "bad.1", rank::anybody, kv::errc::token_unknown);
  check_caller(r, r.none[0].second, rank::user, kv::errc::permission_denied);
  check_caller(r, r.u[0].second, rank::owner, kv::errc::permission_denied);
  check_caller(r, r.root[0].second, rank::root, kv::errc::permission_denied);
  check_caller(rights_rig({}, certified_as_u()), "", rank::owner, kv::errc::permission_denied);
}

TEST_CASE("rights: every native request, at each level of the admin socket") {
  for (const auto level : {kv::admin_level::read, kv::admin_level::operate, kv::admin_level::all}) {
    const node_rig rig(with(1, {.own = node::of_the_member(), .admin = level}));
    for (const native_row& row : native_rows())
      CHECK((native_error(rig, "", row.body).contains("needs the level")) == (level < row.level));
  }
}

} // namespace quorumd::testing::native_rights_test
