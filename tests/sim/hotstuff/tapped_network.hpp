#pragma once

#include "coro/net.hpp"
#include "wire/peer_codec.hpp"

#include <map>
#include <memory>
#include <span>
#include <string>

namespace quorumd::sim {

/// Stands between a node and its streams to other members. Only probes and goodbyes pass by themselves.
class tapped_network final : public coro::network {
 public:
  class tap {
   public:
    /// Appends the greeting, or a frame in its place.
    virtual void greets(wire::hello h, wire::byte_buffer& out) = 0;
    /// The node wants to send the message. It leaves only by send().
    virtual void says(node_id to, const wire::peer_message& m) = 0;
    /// The node gets the message too.
    virtual void hears(node_id from, const wire::peer_message& m) = 0;

   protected:
    ~tap() = default;
  };

  tapped_network(std::unique_ptr<coro::network> inner, tap& t)
      : inner_(std::move(inner))
      , tap_(t) {}

  /// These do nothing without a stream to the member.
  void send(node_id to, const wire::peer_message& m);
  void send_raw(node_id to, std::span<const std::byte> bytes);

 private:
  class tapped_stream;
  class tapped_acceptor;
  using stream_result = boost::system::result<std::unique_ptr<coro::stream>>;
  using acceptor_result = boost::system::result<std::unique_ptr<coro::acceptor>>;

  coro::task<stream_result> connect(coro::loop& owner, coro::endpoint to, coro::duration timeout) override;
  coro::task<stream_result> connect_local(coro::loop& owner, std::string path) override {
    return inner_->connect_local(owner, std::move(path));
  }
  acceptor_result listen(coro::loop& owner, coro::endpoint at) override;
  acceptor_result listen_local(coro::loop& owner, const std::string& path) override {
    return inner_->listen_local(owner, path);
  }
  [[nodiscard]] coro::task<stream_result> wrap(coro::task<stream_result> opening);

  const std::unique_ptr<coro::network> inner_;
  tap& tap_;
  std::map<node_id, tapped_stream*> streams_; ///< the one that carried the last message
};

} // namespace quorumd::sim
