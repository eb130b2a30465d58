#pragma once

#include "tests/sim/sites/copy_checker.hpp"
#include "tests/sim/sites/machine.hpp"

#include <deque>
#include <functional>
#include <string>
#include <vector>

namespace quorumd::sim {

inline constexpr std::chrono::seconds sites_check_every{1};

/// A centre or a site.
struct location {
  std::string name;
  std::string prefix;      ///< its own keys
  host_id client_host = 0; ///< near its members
  std::vector<machine*> members{};
  revision latest{}; ///< that any member has applied
  std::chrono::milliseconds calendar{};
  bool calendar_fell = false;
  coro::time_point disturbed_until{}; ///< its members may fail requests until then

  [[nodiscard]] std::vector<client::client_endpoint> endpoints() const;
};

/// A prefix with its home and a copy.
struct copied_prefix {
  location& home;
  location& target;
  copy_checker checker;
};

/// A centre of three members, a site of one, and a site of three, on one virtual clock. The sites read the centre's
/// prefix, and the centre has copies of theirs. It checks the copies at every revision, and keeps the first complaint.
class sites_world final : machine::listener {
 public:
  /// The seed chooses the line, the weather, the calendars and the size of transactions.
  sites_world(std::uint64_t seed, bool print);
  ~sites_world();

  /// Runs until the condition holds. False if the time is up, or after a complaint.
  bool until(const std::function<bool()>& condition, coro::duration at_most);
  void complain(std::string what) override;
  [[nodiscard]] const std::string& complaint() const { return complaint_; }
  void note(const std::string& text) const;

  [[nodiscard]] scheduler& clock() { return clock_; }
  [[nodiscard]] fabric& network() { return fabric_; }
  /// The centre is the first.
  [[nodiscard]] std::deque<location>& locations() { return locations_; }
  [[nodiscard]] std::deque<copied_prefix>& copies() { return copies_; }
  [[nodiscard]] bool is_narrow() const { return fabric_.options().bytes_a_second != 0; }
  void set_calendar(location& l, std::chrono::milliseconds to);
  /// Checks the ages that every member reports now.
  void check_ages();
  /// Whether the leader of each site says that all its links are good.
  [[nodiscard]] bool all_good() const;

 private:
  void add_location(const std::string& name, const std::string& prefix, std::uint64_t members, link::options links);
  [[nodiscard]] location& location_of(host_id h);
  void check_ages(machine& m);
  void applied(machine& m) override;
  void mode_changed(machine& m, const std::string& prefix, client::link_mode now, const std::string& why) override;

  const bool print_;
  plan plan_;
  scheduler clock_;
  prng random_;
  fabric fabric_;
  std::optional<weather> weather_;
  std::deque<machine> machines_;
  std::deque<location> locations_;
  std::deque<copied_prefix> copies_;
  std::string complaint_;
};

} // namespace quorumd::sim
