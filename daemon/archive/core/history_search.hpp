#pragma once

#include "daemon/archive/core/loss_check.hpp"
#include "daemon/archive/core/policy_guard.hpp"

namespace quorumd::archive {

/// Finds the place where an archiver goes on: the head of the cluster's history, or after a gap the end of the logs.
///
/// A history is one log, whose time only moves forward. So it is not continued if the cluster has lost its last
/// entries, or if it ends in the future. Nobody knows which history is right, so a restore then asks the operator.
class history_search {
 public:
  history_search(bool follows_gap, coro::time_point now, coro::entropy& ids)
      : follows_gap_(follows_gap)
      , began_at_(now)
      , ids_(ids) {}

  [[nodiscard]] static action begin() { return act::ask{}; }
  /// Takes the answer to the last action. Returns nothing when the search has ended.
  [[nodiscard]] result<std::optional<action>> step(answer a, coro::time_point now);

  // After the end.
  [[nodiscard]] const attachment& found() const { return found_; }
  [[nodiscard]] const std::string& cluster_name() const { return first_.cluster_name; }
  [[nodiscard]] precedent before() const;

 private:
  using next = result<std::optional<action>>;
  enum class state : std::uint8_t {
    asking,
    listing,
    reading_policy,
    reading_head,
    reading_chains,
    checking_loss,
    asking_group,
  };
  struct folder {
    std::string name;
    std::optional<policy> recorded{};
    std::optional<head> end{};
    bool is_encrypted = false; ///< its newest snapshot
    bool has_ended = false;
    // Only for the histories of this cluster's log.
    std::uint64_t end_ms = 0;
    std::chrono::milliseconds kept{0};
    bool may_continue = false;
  };

  [[nodiscard]] next await(state s, action a);
  [[nodiscard]] folder& current() { return folders_[begun_ - 1]; }
  [[nodiscard]] next read_next_folder();
  [[nodiscard]] next take_head(std::optional<head> end);
  [[nodiscard]] next take_chains(const chains& all);
  [[nodiscard]] next check_loss(answer a, coro::time_point now);
  [[nodiscard]] next choose();
  [[nodiscard]] next ask_next_group();
  [[nodiscard]] std::string name_of_new_history() const;

  const bool follows_gap_;
  const coro::time_point began_at_;
  coro::entropy& ids_;
  state state_ = state::asking;
  member_reply first_;
  std::vector<folder> folders_;
  std::size_t begun_ = 0; ///< folders
  std::optional<loss_check> check_;
  attachment found_;
};

} // namespace quorumd::archive
