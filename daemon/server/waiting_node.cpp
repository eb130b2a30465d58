#include "daemon/server/waiting_node.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/api/early_probe.hpp"
#include "daemon/api/early_status.hpp"
#include "daemon/health/catalog.hpp"
#include "daemon/server/listeners.hpp"
#include "daemon/server/options.hpp"
#include "daemon/server/version/version.hpp"

#include <format>
#include <utility>
#include <vector>

namespace quorumd::daemon {

void waiting_node::open(const config::settings& s, coro::network& network, security& secured) {
  std::vector<std::unique_ptr<coro::acceptor>> ports;
  early_server& probes = probes_.emplace(clock_, api::answer_early_probe);
  for (const client_listener& l : client_listeners(s))
    if (auto a = network.listen(probes.loop(), endpoint_of(l.at))) ports.push_back(secured.secure(std::move(*a), l));
  probes.start(std::move(ports));

  (void)allowed_.add(s.admin.users, s.admin.groups); // the node warns of unknown ones
  early_server& admins = admins_.emplace(clock_, [this, name = s.node.name, cluster = s.cluster.name](coro::stream* c) {
    const auto caller = c->peer_credentials();
    return api::answer_early_status(c, row(name, caller && allowed_.judge(*caller)), cluster);
  });
  auto opened = api::admin_socket::open(admins.loop(), network, s.listen.admin.string());
  if (!opened.error.empty()) return;
  socket_ = std::move(opened.socket);
  std::vector<std::unique_ptr<coro::acceptor>> one;
  one.push_back(std::move(opened.acceptor));
  admins.start(std::move(one));
}

void waiting_node::close() {
  admins_.reset();
  probes_.reset();
  socket_.reset();
}

void waiting_node::set_reason(std::string why, bool awaits_founders) {
  const std::lock_guard lock(mutex_);
  reason_ = std::move(why);
  awaits_founders_ = awaits_founders;
}

bool waiting_node::awaits_founders() const {
  const std::lock_guard lock(mutex_);
  return awaits_founders_;
}

client::status_row waiting_node::row(const std::string& name, bool tells_reason) const {
  client::status_row r;
  r.name = name;
  r.version = version::number();
  r.speaks = client::protocol_level;
  r.accepting = true;
  const std::lock_guard lock(mutex_);
  r.assessed = {
      {.code = name_of(health::code::waiting_to_join),
       .how = health::severity::stops,
       .member = name,
       .title = std::format("{} waits to join its cluster", phrases::escaped_text(name)),
       .text = tells_reason ? std::format("Reason: {}.", reason_) : "Only the users of the admin socket see why.",
       .advice = awaits_founders_ ? "Start the other members. A new cluster begins when all of them answer."
                                  : "Ask 'quorumd status' at another member.",
       .commands = {"journalctl -u quorumd -n 50"}}};
  return r;
}

} // namespace quorumd::daemon
