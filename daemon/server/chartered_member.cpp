#include "daemon/server/chartered_member.hpp"

#include "daemon/node/hotstuff/member_key.hpp"
#include "daemon/server/charter_file.hpp"

#include <utility>

namespace quorumd::daemon {

std::string chartered_member::open(const config::settings& s, storage::file_system& files, coro::network& plain) {
  if (!s.cluster.by_charter()) return {};
  const auto charter = load_charter(s.cluster.charter);
  if (!charter) return charter.error().list().front().text();
  const auto key = node::read_member_key(files, s.node.data_dir.string());
  if (!key) return key.error().message();
  options_ = {.charter = *charter,
              .keys = std::make_shared<node::member_crypto>(*key),
              .own_key = key->public_key(),
              .timeout = s.hotstuff.timeout,
              .backup = s.hotstuff.backup.string()};

  port_worker_ = std::make_unique<tls::handshake_workers>(1, "tls-members");
  dial_worker_ = std::make_unique<tls::handshake_workers>(1, "tls-dial", coro::thread_worker::priority::normal);
  tls::secure_network::options o{
      .workers = port_worker_.get(), .dial_workers = dial_worker_.get(), .names_host = false};
  for (const bool server : {false, true}) {
    const auto made = tls::context::load({.server = server,
                                          .peer_certificate = tls::demand::required,
                                          .protocols = {tls::member_protocol},
                                          .only_1_3 = true,
                                          .own_key = *key});
    if (!made) return made.error().what();
    (server ? o.server : o.client) = std::make_shared<const tls::live_context>(*made);
  }
  network_ = std::make_unique<tls::secure_network>(plain, std::move(o));
  return {};
}

} // namespace quorumd::daemon
