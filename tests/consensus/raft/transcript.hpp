#pragma once

#include "harness.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::raft::test {

/// Runs a transcript (see tests/support/transcript_pages.hpp) of a few bare cores.
///
///     nodes 5 members 1 2 3      the first command; `+ 4` for learners
///     campaign 1 · elect 1       node 1 campaigns · and is elected, after all has settled
///     propose 1 TEXT · change 1 1 4 5 · transfer 1 to 2 · snapshot 1 [keep 2]
///     settle · run 10 (ticks of all nodes, and everything that follows) · tick 1 5
///     cut 1 2 · isolate 3 · heal · lose appends to 2 3 · lose nothing
///     crash 1 · restart 1 · slow disk 1 · quick disk 1
///     show messages · hide messages
///
/// The results contain messages, if they are shown, except heartbeats (`1 > 2  …`, `lost` if they do not arrive), and
/// the changes of each node. A log shows the term of each entry; `*` marks changes of the members.
class transcript final : private watcher {
 public:
  /// Returns the page with the actual results of its commands. Throws std::runtime_error with the line of an invalid
  /// command.
  [[nodiscard]] std::string run(std::string_view page);

 private:
  void started(const cluster::node&) override {}
  void stepped(const cluster::node&, const char*, const envelope*) override {}
  void writing(const cluster::node&) override {}
  void durable(const cluster::node&) override {}
  void sent(const envelope& e) override;

  void obey(const std::vector<std::string>& words);
  void begin(const std::vector<std::string>& words);
  void tell(std::string line) { told_ += std::move(line) + '\n'; }
  void tell_states();
  [[nodiscard]] std::string state_of(const cluster::node& n) const;

  std::unique_ptr<cluster> cluster_;
  std::map<std::uint64_t, std::string> states_; ///< as last written
  std::string told_;
  bool shows_messages_ = false;
};

} // namespace quorumd::raft::test
