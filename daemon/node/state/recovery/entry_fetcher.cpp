#include "daemon/node/state/recovery/entry_fetcher.hpp"

#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "coro/task_group.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

/// On its loop.
class entry_fetcher final : public wire::peer_handler {
 public:
  entry_fetcher(const wanted_entries& wanted, storage::file_system& files, coro::loop& l, coro::network& network,
                coro::entropy& entropy, wire::peer_observer& observer, const entry_progress& restored,
                entry_patience patience)
      : wanted_(wanted)
      , files_(files)
      , loop_(l)
      , restored_(restored)
      , patience_(patience)
      , transport_(l, network, entropy, wanted.transport, *this, observer)
      , changed_(l)
      , looking_(l) {}

  coro::task<storage::result<void>> run() {
    const auto started = transport_.start();
    if (!started) co_return storage::error(storage::error_code::io, {}, "cannot listen: " + started.error().message());
    began_ = loop_.now();
    looking_.spawn(run_looking());
    storage::result<void> fetched;
    for (const storage::lost_entry& l : wanted_.lost) {
      fetched = co_await fetch(l);
      if (!fetched) break;
    }
    looking_.cancel();
    co_await looking_.join();
    co_await transport_.stop();
    co_return fetched;
  }

 private:
  struct member {
    std::string name;
    bool lends = false;    ///< its version lends entries, and it has answered so far
    bool declined = false; ///< to lend the current entry
    bool asked = false;    ///< on its current stream; a question is lost if another stream replaces that one
  };

  /// Wakes the waiting task, which also looks at the time.
  coro::task<void> run_looking() {
    for (;;) {
      co_await loop_.timers().sleep_for(std::chrono::milliseconds(100));
      changed_.set();
    }
  }

  coro::task<storage::result<void>> fetch(const storage::lost_entry& lost) {
    for (auto& [id, m] : up_) m.declined = !m.lends;
    why_.clear();
    for (const coro::time_point since = loop_.now();;) {
      const auto next = std::find_if(up_.begin(), up_.end(), [](const auto& m) { return !m.second.declined; });
      if (auto over = give_up(lost, next == up_.end(), since)) co_return std::move(*over);
      if (next == up_.end()) {
        co_await changed_.wait();
        continue;
      }
      const node_id from = next->first;
      co_await ask(from, lost);
      const auto taken = take(from, lost);
      if (!taken) co_return taken.error();
      if (*taken) co_return storage::result<void>();
    }
  }

  /// Waits for the answer, or until the time is up.
  coro::task<void> ask(node_id from, const storage::lost_entry& lost) {
    answer_.reset();
    up_.at(from).asked = true;
    const entry_header& h = lost.header;
    transport_.send(from, wire::entry_query{.group = h.group, .term = h.term, .index = h.index});
    const coro::time_point until = loop_.now() + patience_.answer;
    while (!answered(from, h) && up_.contains(from) && up_.at(from).asked && loop_.now() < until)
      co_await changed_.wait();
  }

  [[nodiscard]] bool answered(node_id from, const entry_header& h) const {
    return answer_ && answer_->first == from && answer_->second.group == h.group && answer_->second.term == h.term &&
           answer_->second.index == h.index;
  }

  /// Whether the entry is restored. If not, its sender is not asked for it again.
  storage::result<bool> take(node_id from, const storage::lost_entry& lost) {
    const auto member = up_.find(from);
    if (member == up_.end() || !member->second.asked) return false;
    if (answered(from, lost.header) && answer_->second.found) {
      const auto restored = storage::restore_entry(files_, lost, *answer_->second.found);
      if (!restored) return restored.error();
      if (*restored && restored_) restored_(lost, member->second.name);
      if (*restored) return true;
      answer_->second.text = "its entry differs";
    }
    member->second.declined = true;
    member->second.lends = answered(from, lost.header);
    why_ += (why_.empty() ? "" : "; ") + member->second.name + ": " +
            (answered(from, lost.header) ? answer_->second.text : "it did not answer");
    return false;
  }

  /// Why waiting any longer is useless; empty: it is not.
  [[nodiscard]] std::optional<storage::error> give_up(const storage::lost_entry& lost, bool all_declined,
                                                      coro::time_point since) const {
    const bool too_long = loop_.now() - since >= patience_.nobody;
    const std::string which = "entry " + std::to_string(lost.header.index.value());
    if (all_declined && !up_.empty() && (too_long || enough_are_reached()))
      return storage::error(storage::error_code::not_found, {},
                            "no member that is reached gives " + which + (why_.empty() ? "" : " (" + why_ + ")"));
    if (!too_long) return std::nullopt;
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(patience_.nobody).count();
    return storage::error(storage::error_code::io, {},
                          "no other member gave " + which + " within " + std::to_string(seconds) +
                              " s: start the others first");
  }

  /// Whether so many members can elect a leader without this one. If not, nobody can send a snapshot either, so it is
  /// better to wait for a member that has the entry.
  [[nodiscard]] bool enough_are_reached() const {
    const std::size_t members = wanted_.transport.self.members.size();
    if (up_.size() + 1 >= members) return true;
    return up_.size() > members / 2 && loop_.now() - began_ >= patience_.connect;
  }

  void on_peer_up(node_id id, const wire::peer_info& info) override {
    const bool lends = (info.features & wire::feature_lent_entries) != 0;
    up_[id] = {.name = info.name, .lends = lends, .declined = !lends};
    changed_.set();
  }
  void on_peer_down(node_id id, const std::string&) override {
    up_.erase(id);
    changed_.set();
  }
  void on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold) override {
    for (wire::peer_message& m : batch)
      if (auto* a = std::get_if<wire::entry_answer>(&m)) {
        answer_.emplace(from, std::move(*a));
        changed_.set();
      } else if (const auto* q = std::get_if<wire::entry_query>(&m)) {
        transport_.send(from, wire::entry_answer{.group = q->group,
                                                 .term = q->term,
                                                 .index = q->index,
                                                 .found = {},
                                                 .text = "it is being repaired itself"});
      }
  }
  void on_peer_writable(node_id, bool) override {}
  std::optional<std::string> check_incarnation(node_id, incarnation, log_index) override { return std::nullopt; }

  const wanted_entries& wanted_;
  storage::file_system& files_;
  coro::loop& loop_;
  const entry_progress& restored_;
  const entry_patience patience_;
  wire::transport transport_;
  coro::event changed_;
  coro::task_group looking_;
  coro::time_point began_;
  std::map<node_id, member> up_;
  std::optional<std::pair<node_id, wire::entry_answer>> answer_;
  std::string why_; ///< why the members that were asked do not have the entry
};

} // namespace

storage::result<void> fetch_entries(const wanted_entries& wanted, storage::file_system& files, const coro::clock& clock,
                                    coro::network& network, coro::entropy& entropy, wire::peer_observer& observer,
                                    const entry_progress& restored, entry_patience patience) {
  coro::loop loop("repair", clock);
  entry_fetcher f(wanted, files, loop, network, entropy, observer, restored, patience);
  loop.start();
  auto fetched = boost::asio::co_spawn(loop.get_executor(), f.run(), boost::asio::use_future).get();
  loop.stop();
  return fetched;
}

} // namespace quorumd::node
