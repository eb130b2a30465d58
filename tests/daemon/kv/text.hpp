#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/store.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::kv::test {

/// As range_end: all keys from the first on.
inline constexpr std::string_view rest{"\0", 1};

// Replies as text, so that a test has its expectation in one readable line, and a mismatch shows both.
//   a version        a=1 c2 m3 v2            (create, mod revision, version)
//   a put            put, put was [a=1 c2 m2 v1]
//   a deletion       deleted 2 [a=1 …, b=2 …]
//   a range          r3 2/5 more [a=1 …, b=2 …]   (store's revision, keys given / counted)
//   a transaction    yes {put; deleted 0 []}
//   a whole reply    r3: …
[[nodiscard]] std::string text(const key_value_view& kv);
[[nodiscard]] std::string text(const range_reply& r);
[[nodiscard]] std::string text(const result<range_reply>& r);
[[nodiscard]] std::string text(const result<reply>& r);

/// A store, and the log index of its next command.
struct machine {
  store s{options{}};
  log_index index;

  std::string operator()(const command& c, const session_call& call = {}) {
    index = index.next();
    return text(s.apply(index, c, call));
  }
  /// The keys of a lease in one line.
  [[nodiscard]] std::string keys(std::uint64_t lease) const {
    std::string out = std::to_string(s.leases().keys(lease_id(lease), {}, SIZE_MAX).size()) + ":";
    for (const std::string_view key : s.leases().keys(lease_id(lease), {}, 100)) (out += ' ') += key;
    return out;
  }
  /// Opens a session.
  session_id open(std::uint64_t idle_ms_max = 60'000, std::uint64_t nonce = 0) {
    index = index.next();
    const result<reply> r = s.apply(index, open_session{.nonce = nonce, .idle_ms_max = idle_ms_max});
    return r ? std::get<open_session_reply>(r->body).session : session_id();
  }
  [[nodiscard]] std::string range(const range_request& r) const { return text(s.range(r)); }
  /// All keys at a revision; 0: now.
  [[nodiscard]] std::string all(std::uint64_t at = 0) const {
    return range({.key = {"\0", 1}, .range_end = {"\0", 1}, .revision = revision(at)});
  }
  void finish_compaction() {
    while (s.compact_step(1)) {
    }
  }
};

/// Takes a step of a pass that moves everything, and begins one if none runs.
inline void move_some(store& s, std::size_t visits_max) {
  if (!s.is_moving()) s.begin_moving(s.pages().begin_pass(page_heap::extent::all_pages));
  s.move_step(visits_max);
}

} // namespace quorumd::kv::test
