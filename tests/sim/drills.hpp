#pragma once

#include "tests/sim/etcd/text_client.hpp"

#include <functional>
#include <string>

namespace quorumd::sim {

/// Situations with one right answer that must come at once. Among random faults, a late answer always has an excuse.
/// A member loses its majority, a waiting lock loses its lease, a machine sleeps, a list has 8 MB, a change would leave
/// half of the voters, a newcomer loses its first disk, or a leader stops beside a corrupt follower.
/// The seed chooses the order, the nodes and the moments. Needs three members, a spare node and no other clients.
class drills {
 public:
  /// Lets the cluster run until the condition holds or the time is up. Returns whether it holds.
  using waiter = std::function<bool(const std::function<bool()>&, coro::duration)>;

  drills(scheduler& s, cluster& c, const plan& p, waiter until);
  drills(const drills&) = delete;
  drills& operator=(const drills&) = delete;
  ~drills() { dialer_.close(); }

  void run();

 private:
  void lose_lease_in_queue();
  void lose_majority();
  void ask_without_leader(node_id alone);
  void list_much();
  void read_after_sleep();
  void leave_half();
  void lose_first_disk();
  void stop_beside_corrupt();

  void settle();
  void rest(coro::duration least, coro::duration most);
  [[nodiscard]] node_id any_node() { return node_id(random_.between(1, plan_.nodes)); }
  [[nodiscard]] node_id any_follower() { return node_id((cluster_.leader().value() + random_.below(2)) % 3 + 1); }
  /// Returns the leader's answer.
  [[nodiscard]] node::request_errc change(client::member_action action, node_id who);
  void join(node_id who);
  [[nodiscard]] std::string grant();
  void expect(const etcd::text_client& c, std::string_view part, const std::string& what);
  void ask(node_id at, const std::string& text, std::string_view part);

  /// Keeps the revision of the last answer to a read.
  struct last_read final : node::reply_sink {
    void wrote(const node::reply_to&, const kv::result<kv::reply>&) override {}
    void ranged(const node::reply_to&, const kv::result<kv::range_reply>& r) override {
      if (r) at = r->revision;
    }
    void failed(const node::reply_to&, node::request_errc, std::string_view) override {}
    void flush() override {}
    revision at;
  };

  scheduler& clock_;
  cluster& cluster_;
  const plan& plan_;
  const waiter until_;
  prng random_;
  etcd::dialer dialer_;
  last_read read_;
  std::uint64_t leases_ = 0; ///< the number of grants, and the id of the last one
};

} // namespace quorumd::sim
