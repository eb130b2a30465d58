#pragma once

#include "daemon/archive/core/archiver_context.hpp"
#include "daemon/archive/core/history_search.hpp"

namespace quorumd::archive {

/// The state machine that copies the log. Each round does these steps, and skips those that have nothing to do:
///
/// 1. It marks the end of a chain, and finds the history if it has no branch that can continue.
/// 2. It gathers the new entries of all groups, and checks the history's head after a new connection.
/// 3. It stores an intent and the piece, the seal of a new snapshot, and the head.
///
/// It repeats 2 and 3 while pieces get full. If only the cluster fails, it still stores what it has gathered.
class log_follower {
 public:
  explicit log_follower(archiver_context& context)
      : context_(context)
      , reader_(context.ids.next()) {}

  /// Takes the outcome of the last action, and returns the next one. The first call takes an empty answer.
  [[nodiscard]] action step(result<answer> outcome);
  /// The next round begins at once, and is the last.
  void stop();

 private:
  /// The action in flight.
  enum class state : std::uint8_t {
    waiting,
    marking_end,
    searching,
    gathering,
    reading_head,
    checking_loss,
    announcing_piece,
    storing_piece,
    sealing,
    comparing_head,
    storing_head,
  };
  /// One turn through steps 2 and 3.
  struct pass {
    bool seals = false; ///< only a later reply proves that a snapshot is of this history, and bounds its time
    result<> gathered{};
    bool has_more = false;
    group_id group{}; ///< the request in flight is for this one
    object_name piece{};
    head offered{};
  };

  [[nodiscard]] action await(state s, action a);
  [[nodiscard]] result<> take_time(const answer& a);
  [[nodiscard]] action take(answer a);
  [[nodiscard]] action begin_round();
  [[nodiscard]] action attach_if_needed();
  [[nodiscard]] action search(answer a);
  [[nodiscard]] action attach(const history_search& done);
  [[nodiscard]] action report_refusal(failure why);
  [[nodiscard]] action begin_pass();
  [[nodiscard]] action gather();
  [[nodiscard]] action take_entries(member_reply r);
  [[nodiscard]] action end_gathering(result<> gathered);
  [[nodiscard]] action check_head(std::optional<head> end);
  [[nodiscard]] action announce_piece();
  [[nodiscard]] action seal();
  [[nodiscard]] action offer_head();
  [[nodiscard]] action store_head();
  [[nodiscard]] action end_pass();
  [[nodiscard]] action end_round(result<> outcome);
  [[nodiscard]] std::string failure_to_report() const;
  [[nodiscard]] branch& own() const { return *context_.current; }

  archiver_context& context_;
  const std::uint64_t reader_;
  state state_ = state::waiting;
  pass pass_;
  std::optional<history_search> search_;
  std::optional<loss_check> check_;
  bool has_reported_ = false;   ///< a member knows of a time that can be restored
  bool is_asking_ = false;      ///< the action in flight is a request to the cluster
  bool cluster_failed_ = false; ///< in this round
  std::string store_failure_;   ///< from the last round that the cluster has served
  std::string reported_failure_;
  std::optional<failure> refusal_; ///< by the policy; the action in flight is the last
  int refusals_ = 0;
  bool is_stopping_ = false;
  bool is_last_round_ = false;
};

} // namespace quorumd::archive
