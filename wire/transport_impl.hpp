#pragma once

#include "coro/event.hpp"
#include "coro/mailbox.hpp"
#include "coro/task_group.hpp"
#include "wire/greeting.hpp"
#include "wire/peer_stream.hpp"
#include "wire/transport.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::wire {

/// A member, with or without a stream. The contracts in transport.hpp apply.
struct transport_peer final : peer_stream_events {
  transport_peer(coro::loop& l, node_id n, peer_handler& h, peer_observer& o)
      : id(n)
      , handler(h)
      , observer(o)
      , changed(l)
      , lost(l) {
    counters.id = n;
  }

  void on_messages(std::vector<peer_message>& batch, inbound_hold hold) override {
    handler.on_peer_messages(id, batch, std::move(hold));
  }
  void on_writable(bool room) override {
    writable.store(room, std::memory_order_release);
    handler.on_peer_writable(id, room);
  }
  void on_queue(std::size_t bytes) override { queued_bytes.store(bytes, std::memory_order_relaxed); }
  void on_bad_frame(const std::string& reason) override {
    if (current) observer.on_bad_frame(id, current->remote(), reason);
  }
  void on_ended() override {
    connected.store(false, std::memory_order_release);
    writable.store(false, std::memory_order_release);
    queued_bytes.store(0, std::memory_order_relaxed);
    changed.set();
  }

  [[nodiscard]] bool has_stream() const { return current != nullptr || next != nullptr; }
  /// The current stream, or the one that will replace it. Null if there is none or it has ended.
  [[nodiscard]] const peer_stream* incumbent() const {
    if (next) return next.get();
    return current && !current->ended() ? current.get() : nullptr;
  }

  const node_id id;
  peer_handler& handler;
  peer_observer& observer;

  // Any thread may read these:
  std::atomic<bool> connected{false};
  std::atomic<bool> writable{false};
  std::atomic<std::size_t> queued_bytes{0};
  std::atomic<std::size_t> inbox_bytes{0}; ///< large parts of messages on their way to the transport's loop

  // Only for the transport's loop:
  std::string address; ///< empty: this node cannot dial it, so it must dial this node
  std::string urls;
  peer_counters counters;
  std::unique_ptr<peer_stream> current;
  std::unique_ptr<peer_stream> next; ///< replaces `current` once that has ended
  coro::event changed;               ///< wakes the coroutine that runs the streams
  coro::event lost;                  ///< wakes the coroutine that dials: the stream ended or the address changed
  unsigned failures = 0;             ///< consecutive ones
  /// Set while this node's greeting is unanswered. After that time, it counts as hanging.
  std::optional<coro::time_point> answer_due;
  // The last complaints, about dialing the member and about its own dialing. Repeated ones are not reported.
  std::string dial_complaint;
  std::string accept_complaint;
  std::vector<member> vouches_for; ///< its answer to the last question about the members
  bool is_asked = false;
};

class transport::impl {
 public:
  impl(coro::loop& l, coro::network& net, coro::entropy& random, transport_options o, peer_handler& handler,
       peer_observer& observer);

  [[nodiscard]] boost::system::result<void> start();
  [[nodiscard]] coro::task<void> stop();
  void hold() { held_ = true; }
  void release();
  void set_directories(std::vector<known_directory> all) { options_.self.directories = std::move(all); }

  /// Any loop may call it. Null if the node is unknown.
  [[nodiscard]] transport_peer* find(node_id id) const;
  void set_members(log_index index, std::vector<member> members, const std::vector<member>& reachable);
  /// Bytes until its queue is full.
  [[nodiscard]] std::size_t room(const transport_peer& p) const;
  [[nodiscard]] bool would_overflow(const transport_peer& p, std::size_t bytes) const;
  void deliver(transport_peer* p, const auto&... message); ///< takes the arguments of peer_stream::send()
  /// Whether a new stream may replace the current one, or the reason why not.
  enum class verdict { take, duplicate };
  [[nodiscard]] verdict judge(const transport_peer& p, boot_id boot, bool dialed_here) const;

  coro::loop& loop;
  coro::mailbox<peer_outgoing> inbox;
  // Any thread may write these. A mix of an old and a new value lasts for one check of the streams at most.
  std::atomic<node_id> leader{};
  std::atomic<coro::duration> patience{};
  absences absent;
  std::vector<std::unique_ptr<coro::acceptor>> acceptors;
  std::vector<std::unique_ptr<transport_peer>> peers; ///< all nodes ever met; never removed

 private:
  /// The nodes in `peers` by id, for look-ups from other loops. A table never changes. Older tables stay, because
  /// another loop may be using one. Their number is that of the nodes ever met.
  using table = std::vector<transport_peer*>;
  transport_peer& find_or_add(node_id id);
  [[nodiscard]] std::size_t strangers() const;
  void start_peer(transport_peer& p);

  // accepting
  [[nodiscard]] coro::task<void> run_listener(coro::acceptor* acceptor);
  [[nodiscard]] coro::task<void> run_greeting(std::unique_ptr<coro::stream> s);
  [[nodiscard]] coro::task<void> answer(greeting& g, hello other);
  [[nodiscard]] coro::task<void> answer_question(greeting& g, hello other);
  [[nodiscard]] coro::task<void> refuse(greeting& g, node_id id, goodbye bye);
  // dialing
  [[nodiscard]] coro::task<void> run_dialer(transport_peer* p);
  [[nodiscard]] coro::task<bool> dial(transport_peer* p);
  [[nodiscard]] coro::task<bool> greet(transport_peer* p, std::unique_ptr<coro::stream> s, std::string address);
  [[nodiscard]] coro::duration backoff(unsigned failures);
  // streams
  [[nodiscard]] coro::task<void> run_streams(transport_peer* p);
  [[nodiscard]] coro::task<bool> await_own_dial(node_id id);
  /// Makes the stream the current one, unless a better one exists. Returns whether it did.
  bool adopt(transport_peer& p, greeting& g, const hello& other, bool dialed_here);
  [[nodiscard]] coro::task<void> run_inbox();
  [[nodiscard]] coro::task<void> run_watch();
  [[nodiscard]] coro::duration patience_with(node_id id) const;
  [[nodiscard]] coro::time_point watch(transport_peer& p, coro::time_point now) const;
  [[nodiscard]] bool drained() const;
  [[nodiscard]] std::optional<goodbye> objection(const coro::stream& s, const hello& other, node_id dialed);
  void note_refusal(node_id id, const goodbye& bye);
  // nodes that say they were added by a change that this node does not know
  [[nodiscard]] std::optional<std::string> check_stranger(const coro::stream& s, const hello& other);
  [[nodiscard]] coro::task<void> run_question(transport_peer* p);
  [[nodiscard]] coro::task<void> ask_for_members(transport_peer* p);

  coro::network& net_;
  coro::entropy& random_;
  transport_options options_; ///< the members in it change
  peer_handler& handler_;
  peer_observer& observer_;

  // Only for the loop:
  std::vector<member> reachable_ = options_.self.members; ///< by the log, applied or not
  greeting::list greetings_;                              ///< on streams that this node dialed
  greeting::list accepted_;                               ///< on streams that it accepted, the oldest first
  std::vector<peer_outgoing> taken_;
  coro::task_group tasks_;
  bool started_ = false;
  bool held_ = false;
  std::vector<std::unique_ptr<const table>> tables_;
  std::atomic<const table*> table_{nullptr};
};

} // namespace quorumd::wire
