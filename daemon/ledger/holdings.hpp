#pragma once

#include "consensus/hotstuff/byte_cursor.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace quorumd::ledger {

/// The owner and the end of each lease and each client session, by the log's time. A part of the replicated state.
class holdings {
 public:
  enum class kind : std::uint8_t { lease = 0, session = 1 };
  struct key {
    kind what = kind::lease;
    std::uint64_t id = 0;
    friend auto operator<=>(const key&, const key&) = default;
  };
  struct holding {
    node_id owner;
    std::uint64_t span_ms = 0;
    std::uint64_t until_ms = 0;
    bool spared = false; ///< once since its last renewal
  };

  [[nodiscard]] const holding* find(const key& k) const;
  [[nodiscard]] std::size_t count(node_id owner, kind what) const;
  /// The first end after that time.
  [[nodiscard]] std::optional<std::uint64_t> next_end(std::uint64_t after_ms) const;

  void add(const key& k, const holding& h);
  /// Its span begins again at that time. The end never moves back.
  void renew(const key& k, std::uint64_t from_ms);
  void erase(const key& k);
  /// The function may change the span and the end of each holding.
  void revise(const std::function<void(holding&)>& change);
  /// Takes the session that has been idle longest from its owner, and lets it end. False if each was used since then.
  [[nodiscard]] bool give_up_session(node_id owner, std::uint64_t idle_since_ms);
  /// Removes and returns those that have ended by then, and looks at `most` at most. One whose end is before
  /// `missed_before_ms` is spared once: its span begins again.
  [[nodiscard]] std::vector<key> take_ended(std::uint64_t time_ms, std::size_t most,
                                            std::uint64_t missed_before_ms = 0);
  [[nodiscard]] bool has_ended(std::uint64_t time_ms) const {
    return !ends_.empty() && ends_.begin()->first <= time_ms;
  }

  void write(hotstuff::byte_writer& to) const;
  [[nodiscard]] static holdings read(hotstuff::byte_reader& from);

 private:
  std::map<key, holding> all_;
  std::set<std::pair<std::uint64_t, key>> ends_;
  std::map<std::pair<node_id, kind>, std::size_t> counts_;
};

} // namespace quorumd::ledger
