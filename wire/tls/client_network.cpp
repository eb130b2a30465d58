#include "wire/tls/client_network.hpp"

#include <utility>

namespace quorumd::tls {

client_network::client_network(coro::network& below, const std::shared_ptr<const live_context>& first)
    : context_(first ? std::make_shared<live_context>(first->current()) : nullptr)
    , secure_(below, {.client = context_}) {
  if (!context_) return;
  const auto now = context_->current();
  paths_ = {now->options().certificate, now->options().key, now->options().authorities};
  files_.watch(paths_);
}

coro::task<boost::system::result<std::unique_ptr<coro::stream>>>
client_network::connect(coro::loop& owner, coro::endpoint to, coro::duration timeout) {
  if (files_.differ_from(paths_)) {
    watched_files before_reading;
    before_reading.watch(paths_);
    if (auto read = context::load(context_->current()->options())) {
      context_->replace(std::move(*read));
      files_ = std::move(before_reading);
    }
  }
  return secure_.connect(owner, std::move(to), timeout);
}

coro::task<boost::system::result<std::unique_ptr<coro::stream>>> client_network::connect_local(coro::loop& owner,
                                                                                               std::string path) {
  return secure_.connect_local(owner, std::move(path));
}

boost::system::result<std::unique_ptr<coro::acceptor>> client_network::listen(coro::loop& owner, coro::endpoint at) {
  return secure_.listen(owner, std::move(at));
}

boost::system::result<std::unique_ptr<coro::acceptor>> client_network::listen_local(coro::loop& owner,
                                                                                    const std::string& path) {
  return secure_.listen_local(owner, path);
}

} // namespace quorumd::tls
