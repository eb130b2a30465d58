#pragma once

#include "tests/sim/hotstuff/false_snapshots.hpp"
#include "tests/sim/hotstuff/rogue_leader.hpp"

#include <map>
#include <span>
#include <vector>

namespace quorumd::sim {

/// Makes a member faulty. It drops and changes the messages of a real node, and adds its own. It signs only with that
/// member's key. The seed chooses its repertoire, and it never stops lying.
class liar final : tapped_network::tap {
 public:
  /// Before the machine's first start. The liar must outlive the machine's last one.
  liar(machine& m, vote_checker& votes, prng p);
  /// For the node's streams to the other members.
  [[nodiscard]] coro::network& network() { return network_; }

 private:
  void greets(wire::hello h, wire::byte_buffer& out) override;
  void says(node_id to, const wire::peer_message& m) override;
  void hears(node_id from, const wire::peer_message& m) override;

  void say_receipt(node_id to, hotstuff::receipt r);
  void say_aside(node_id to, node::side_message m);
  void say_status(node_id to, const wire::status_answer& a);
  void remember(std::span<const std::byte> message);
  void act();
  void send_raft(node_id to);
  void send_garbage(node_id to);

  tapped_network network_;
  liar_context context_;
  rogue_leader leader_{context_};
  false_snapshots snapshots_{context_};
  const coro::duration pause_most_; ///< between two acts
  std::map<node_id, coro::time_point> silent_until_;
  std::vector<hotstuff::bytes> remembered_; ///< some earlier messages of all members
};

} // namespace quorumd::sim
