#pragma once

#include "wire/peer_sender.hpp"

#include <atomic>
#include <cstddef>
#include <utility>
#include <vector>

namespace quorumd::node {

/// One group's share of the streams to the other members. From any loop.
class group_sender final : public wire::peer_sender {
 public:
  /// `groups` counts those that share the streams.
  group_sender(wire::peer_sender& streams, group_id group, const std::atomic<std::size_t>& groups)
      : streams_(streams)
      , group_(group)
      , groups_(groups) {}

  void send(node_id to, wire::peer_message m) override { streams_.send(to, std::move(m)); }
  void send(group_id group, std::vector<raft::outgoing>& messages) override { streams_.send(group, messages); }
  void send(std::vector<wire::peer_outgoing>& messages) override { streams_.send(messages); }
  /// Only the first group closes streams. The others notice a silent leader by their own timers.
  void set_patience(node_id leader, coro::duration patience) override {
    if (group_ == wire::first_group) streams_.set_patience(leader, patience);
  }
  [[nodiscard]] bool connected(node_id id) const override { return streams_.connected(id); }
  [[nodiscard]] wire::absence_map absent() const override { return streams_.absent(); }
  [[nodiscard]] bool writable(node_id id) const override { return streams_.writable(id); }
  [[nodiscard]] std::size_t room(node_id id) const override {
    return streams_.room(id) / groups_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] bool would_overflow(node_id id, std::size_t bytes) const override {
    return streams_.would_overflow(id, bytes);
  }

 private:
  wire::peer_sender& streams_;
  const group_id group_;
  const std::atomic<std::size_t>& groups_;
};

} // namespace quorumd::node
