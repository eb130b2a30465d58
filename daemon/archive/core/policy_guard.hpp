#pragma once

#include "daemon/archive/chains.hpp"
#include "daemon/archive/core/archiver_options.hpp"

namespace quorumd::archive {

inline constexpr std::chrono::milliseconds usual_retention = std::chrono::days(7);

/// How the cluster was archived before an archiver's start.
struct precedent {
  std::optional<policy> recorded{};
  // Earlier versions record no policy, so their objects must tell.
  bool is_encrypted = false;
  std::chrono::milliseconds kept{0}; ///< see chains::kept()
};

/// Keeps an archiver from weakening an archive by a slip. The retention only grows, and recipients are only added,
/// unless an option says otherwise. Such an option counts only until the archive has recorded the change.
///
/// An archiver adopts a recorded retention, but never a recorded key. Otherwise the right to write to the store would
/// give the right to read the cluster.
class policy_guard {
 public:
  /// The options outlive the guard.
  explicit policy_guard(const archiver_options& o)
      : options_(o) {}

  /// Comes before the archiver stores anything. It must end after a failure here or in compare().
  [[nodiscard]] result<> admit(const precedent& before, std::string cluster_name);
  [[nodiscard]] bool has_admitted() const { return own_.has_value(); }
  /// The endpoints may come to belong to another cluster, whose history must not bear the first one's name.
  void follow_cluster(std::string name);
  /// Takes the record in the archiver's history, which another archiver may have changed.
  [[nodiscard]] result<> compare(const std::optional<policy>& recorded);
  void record_stored();

  [[nodiscard]] const policy& own() const;
  /// Whether the last record that was compared or stored equals own().
  [[nodiscard]] bool is_recorded() const { return is_recorded_; }

 private:
  [[nodiscard]] result<> follow(const policy& recorded);

  const archiver_options& options_;
  std::optional<policy> own_;
  bool is_starting_ = true;
  bool is_recorded_ = false;
};

/// `for 30d`, or `for ever`.
[[nodiscard]] std::string retention_text(std::chrono::milliseconds keep);

} // namespace quorumd::archive
