#pragma once

#include "daemon/link/cluster_end.hpp"

#include <optional>
#include <string>
#include <vector>

namespace quorumd::link {

/// The home of a prefix. A home can be wiped or restored only while its members are down. So every call but look()
/// throws start_over if a process answers that look() has not met.
class source {
 public:
  struct sighting {
    revision latest; ///< includes every write that the home acknowledged before the look
    std::string name;
    std::string id;      ///< empty: no link has used this home
    bool is_new = false; ///< this process of the home has not answered before
  };

  source(cluster_end& home, const key_span& keys, coro::entropy& e)
      : home_(home)
      , keys_(keys)
      , entropy_(e) {}

  /// The home's revision. Fails if the prefix overlaps a copy there.
  [[nodiscard]] coro::task<revision> probe();
  /// Begins with probe(). With `may_name` it gives the home an id if it has none.
  [[nodiscard]] coro::task<sighting> look(bool may_name);
  /// See cluster_end::read().
  [[nodiscard]] coro::task<std::optional<page>> read(client::range_read r);
  /// The changes after that revision, in the prefix and in order, as a client::watch_reply. Nothing: they are
  /// compacted.
  [[nodiscard]] coro::task<std::optional<client::client_answer>> watch(revision after, std::chrono::milliseconds wait);
  [[nodiscard]] std::size_t bytes_a_call() const { return home_.bytes_a_call(); }

 private:
  void expect_known() const;

  cluster_end& home_;
  const key_span& keys_;
  coro::entropy& entropy_;
  std::vector<boot_id> met_; ///< the latest ones
  bool met_new_ = false;     ///< and no look has reported it
};

} // namespace quorumd::link
