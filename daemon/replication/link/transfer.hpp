#pragma once

#include "daemon/replication/link/replica.hpp"
#include "daemon/replication/link/shorter_values.hpp"
#include "daemon/replication/link/source.hpp"

#include <optional>
#include <string>

namespace quorumd::link {

/// Brings a copy to one revision of its home, page by page. The home merges the changes, so each key crosses the line
/// once. The changes wait in memory while they fit one transaction. Beyond that they are written as parts, whose marks
/// let any link continue.
class transfer {
 public:
  /// Continues the pass in the copy's mark, or begins one to the home's present revision. The copy shows `position`, if
  /// it is whole. After a refused write it begins anew, with the deletions and the shorter values.
  transfer(source& home, replica& copy, const key_span& keys, revision position, bool was_refused);

  /// Reads one page. True: it is done, so write take_rest() as whole. After `trouble` at the home it can be called
  /// again.
  [[nodiscard]] coro::task<bool> step();
  [[nodiscard]] revision at() const { return pass_.at; }
  [[nodiscard]] replication::delta take_rest() { return std::exchange(staged_, {}); }

 private:
  // Both return false if a revision is compacted. They leave pass_.next empty after the last page.
  [[nodiscard]] coro::task<bool> copy_page();
  [[nodiscard]] coro::task<bool> sweep_page();
  [[nodiscard]] coro::task<void> shorten_page();
  /// Whether the copy may have a longer value for that key of the home.
  [[nodiscard]] bool may_be_shorter(const kv::key_value_view& at_home) const;
  [[nodiscard]] client::range_read next_page() const;
  [[nodiscard]] coro::task<std::optional<page>> read(client::range_read r);
  [[nodiscard]] bool has_room(std::size_t bytes) const {
    return copy_.limits().fits(staged_.size() + 1, staged_.bytes() + bytes);
  }
  /// Writes the staged changes. The step continues at that key.
  [[nodiscard]] coro::task<void> write_part(std::string next);

  source& home_;
  replica& copy_;
  const key_span& keys_;
  pass pass_;
  bool floats_; ///< the next page is read at the home's present revision, which becomes pass_.at
  bool is_new_; ///< no page of this pass was read
  /// The refused pass. The keys that it has copied need not cross the line again unless they have changed.
  std::optional<pass> refused_;
  /// After a refusal, the sweep fills it, and the values wait for it.
  std::optional<shorter_values> shorter_;
  revision swept_from_; ///< the revision of the first page that was swept
  replication::delta staged_;
};

} // namespace quorumd::link
