#include "daemon/api/auth/keyspace_route.hpp"
#include "daemon/protocol/cluster_status.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace quorumd::api::tenants_test {

TEST_CASE("a server name has a keyspace only under a listed domain") {
  const std::vector<std::string> domains{"example", "N1.example"};
  CHECK(keyspace_in_host("Blue.n1.example.", domains).value_or("") == "blue");
  CHECK(keyspace_in_host("a.blue.n1.example", domains).value_or("") == "a.blue");
  for (const char* host : {"", "n1.example", "anexample", "blue.n1.example.org"})
    CHECK_FALSE(keyspace_in_host(host, domains).has_value());
}

TEST_CASE("a route gives a member only addresses that lead to the keyspace") {
  const auto urls = [](const keyspace_route& route, const char* address, const char* listed) {
    client::member_row row;
    row.client_address = address;
    row.client_urls = listed;
    route.redirect(row);
    return row.client_address + " " + row.client_urls;
  };
  using by = keyspace_route::by;
  const node::route_table routes({.domains = {"n1.example"}});
  const keyspace_route by_name(routes, by::server_name, {"blue", 1, true});
  CHECK(urls(by_name, "n1.example:1", "") == "blue.n1.example:1 https://blue.n1.example:1");
  CHECK(urls(by_name, "10.0.0.1:1", "http://n1.example:2,https://n1.example:3") == " https://blue.n1.example:3");
  CHECK(urls(by_name, "n2.example:1", "") == " ");
  CHECK(urls(keyspace_route(routes, by::port, {"blue", 9, false}), "[::1]:1", "https://[::1]:1,http://[::1]:2") ==
        "[::1]:9 http://[::1]:9");
  CHECK(urls(keyspace_route(routes, by::port, {"blue", 0, false}), "n1.example:1", "") == " ");
  CHECK(urls(keyspace_route(routes, by::certificate, {"blue", 1, true}), "a:1", "https://a:1,http://a:2") ==
        "a:1 https://a:1");
}

TEST_CASE("a member follows the routes of another one until that one drops them or leaves") {
  node::route_table routes({}, "n4.example", false);
  const client::member_routes strict{.domains = {"n1.example"}, .default_closed = true};
  routes.learn(node_id(1), {strict});
  CHECK(routes.now()->common.domains == std::vector<std::string>{"n1.example", "n4.example"});
  CHECK(routes.report() == client::member_routes());
  routes.learn(node_id(2), {strict});
  routes.learn(node_id(1), {client::member_routes()});
  CHECK(routes.now()->common.default_closed);
  node::roster after;
  after.members.voters = {node_id(1), node_id(4)};
  for (const node_id id : after.members.voters) after.records[id] = {};
  node::roster before = after;
  before.records[node_id(2)].name = "n2";
  routes.follow(node_id(4), after, node::membership(before), {}); // the removal may be undone
  CHECK(routes.now()->closure(before) == "n2 reported keyspaces.default_closed");
  routes.follow(node_id(4), after, node::membership(after), {});
  CHECK(routes.now()->common == client::member_routes());
}

TEST_CASE("a port with two meanings serves only the one that more members give it") {
  const client::member_routes blue{.ports = {{"blue", 9, false}}};
  node::route_table routes(blue);
  routes.learn(node_id(2), {client::member_routes{.ports = {{"green", 9, false}}}});
  CHECK(routes.now()->is_disputed("blue", 9));
  routes.learn(node_id(3), {blue});
  CHECK_FALSE(routes.now()->is_disputed("blue", 9));
  CHECK(routes.now()->is_disputed("green", 9));
  CHECK(routes.now()->is_disputed("", 9));
}

TEST_CASE("any number of routes fits into a status") {
  client::member_routes many{.domains = {"a"}, .default_closed = true, .default_certificates = {"ann"}};
  many.ports.assign(10'000, {"eight-ch", 9, true});
  client::status_row row;
  row.routes = node::route_table(many).report();
  CHECK(row.routes->partial);
  CHECK(client::decode_status(client::encode_status(row)).value() == row);
}

} // namespace quorumd::api::tenants_test
