#pragma once

#include "tests/sim/client_host.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace quorumd::sim {

/// Creates an open keyspace through the leader's admin socket. A refusal fails the test.
inline coro::task<void> create_keyspace(client_host* h, std::string name, std::vector<std::string> certificates = {}) {
  client::keyspace_request r{.action = client::keyspace_action::create, .name = name, .settings = {.open = true}};
  r.settings.certificates = std::move(certificates);
  client::client& c = h->open("", admin_endpoint_of(h->nodes().leader()));
  const client::call_result answer = co_await c.call(r, h->clock().now() + std::chrono::seconds(5));
  CHECK(answer.has_value());
}

} // namespace quorumd::sim
