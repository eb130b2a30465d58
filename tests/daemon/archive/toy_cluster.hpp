#pragma once

#include "daemon/archive/core/actions.hpp"

namespace quorumd::archive::test {

/// One member with one group, as an archiver sees it. Its log has only puts.
class toy_cluster {
 public:
  /// `unix_ms` is the right time.
  [[nodiscard]] result<member_reply> answer_to(const client::log_request& r, std::uint64_t unix_ms) const;
  void put(std::uint64_t unix_ms);

  void drop_log() { dropped_ = log_.size(); }
  /// Starts from an older copy of the data directory.
  void roll_back(std::size_t entries);
  /// Starts from a backup, with new data directories.
  void restore(std::string name);
  void set_running(bool runs);
  void set_clock(std::int64_t ahead_ms) { ahead_ms_ = ahead_ms; }
  void set_clocks_agree(bool agree) { clocks_agree_ = agree; }

 private:
  [[nodiscard]] client::log_position position_of(std::size_t index) const;

  std::string name_ = "production";
  std::uint64_t directory_ = 1;
  term term_{1};
  chunk_arena arena_;
  std::vector<entry> log_;
  std::size_t dropped_ = 0;
  std::uint64_t connections_ = 1;
  bool runs_ = true;
  std::int64_t ahead_ms_ = 0;
  bool clocks_agree_ = true;
};

} // namespace quorumd::archive::test
