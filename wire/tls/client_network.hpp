#pragma once

#include "wire/tls/network.hpp"
#include "wire/tls/watched_files.hpp"

#include <memory>
#include <string>
#include <vector>

namespace quorumd::tls {

/// The network of a client that may outlive its certificates. Before a dial it reads the files again if they have
/// changed. While the new files are unusable, the old ones stay in use. Belongs to one loop.
class client_network final : public coro::network {
 public:
  /// `first` has the files as they are now; null: without TLS.
  client_network(coro::network& below, const std::shared_ptr<const live_context>& first);

  coro::task<boost::system::result<std::unique_ptr<coro::stream>>> connect(coro::loop& owner, coro::endpoint to,
                                                                           coro::duration timeout) override;
  coro::task<boost::system::result<std::unique_ptr<coro::stream>>> connect_local(coro::loop& owner,
                                                                                 std::string path) override;
  boost::system::result<std::unique_ptr<coro::acceptor>> listen(coro::loop& owner, coro::endpoint at) override;
  boost::system::result<std::unique_ptr<coro::acceptor>> listen_local(coro::loop& owner,
                                                                      const std::string& path) override;

 private:
  const std::shared_ptr<live_context> context_;
  secure_network secure_;
  std::vector<std::string> paths_;
  watched_files files_;
};

} // namespace quorumd::tls
