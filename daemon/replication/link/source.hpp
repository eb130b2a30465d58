#pragma once

#include "daemon/marks/mark.hpp"
#include "daemon/replication/link/cluster_end.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::link {

/// The home of a prefix. All answers between two looks come from one history: every call but look() and probe() throws
/// start_over if the timeline has changed, or if a process answers that look() has not met.
class source {
 public:
  struct sighting {
    revision latest; ///< includes every write that the home acknowledged before the look
    std::string name;
    std::uint64_t connection = 0; ///< a home cannot go back while one lasts
    kv::ancestry past;            ///< the verdict on the point that was asked about
    std::string id{};
    bool is_new = false; ///< this process or timeline of the home has not answered before
  };

  source(cluster_end& home, const key_span& keys, coro::entropy& e)
      : home_(home)
      , keys_(keys)
      , entropy_(e) {}

  /// Sets neither `id` nor `is_new`. Fails if the prefix overlaps a copy there.
  [[nodiscard]] coro::task<sighting> probe(kv::history_point asked = {});
  /// Begins with probe(). It gives the home an id if it has none.
  [[nodiscard]] coro::task<sighting> look(kv::history_point asked);
  /// Says whether the point is in the home's past.
  [[nodiscard]] coro::task<kv::ancestry> trace(kv::history_point asked);
  /// The newest one for the prefix.
  [[nodiscard]] coro::task<acceptance> accepted();
  /// The Unix time by its calendar, in milliseconds; 0: unknown.
  [[nodiscard]] coro::task<std::uint64_t> time();
  /// See cluster_end::read().
  [[nodiscard]] coro::task<std::optional<page>> read(client::range_read r);
  /// The changes after that revision, in the prefix and in order, as a client::watch_reply. Nothing: they are
  /// compacted.
  [[nodiscard]] coro::task<std::optional<client::client_answer>> watch(revision after, std::chrono::milliseconds wait);
  [[nodiscard]] std::size_t bytes_a_call() const { return home_.bytes_a_call(); }

 private:
  void expect_known() const;
  void expect_timeline(kv::timeline_id present) const;

  cluster_end& home_;
  const key_span& keys_;
  coro::entropy& entropy_;
  kv::timeline_id timeline_; ///< at the last look
  std::vector<boot_id> met_; ///< the latest ones
  bool met_new_ = false;     ///< and no look has reported it
};

} // namespace quorumd::link
