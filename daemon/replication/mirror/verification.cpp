#include "daemon/replication/mirror/verification.hpp"

#include "daemon/replication/mirror/survey.hpp"

#include <cstdint>
#include <format>
#include <limits>
#include <string>

namespace quorumd::mirror {
namespace {

constexpr std::int64_t no_limit = std::numeric_limits<std::int64_t>::max();

/// If the source has compacted an origin, the keys that it has not changed since can still be checked.
std::int64_t revision_to_check(std::int64_t origin, const mark& m, key_span& source) {
  if (source.is_readable(origin)) return origin;
  return m.latest() != origin && source.is_readable(m.latest()) ? m.latest() : source.revision();
}

/// Checks the keys of that origin which the target wrote up to its revision `until`.
void check_origin(mark::origin o, std::int64_t until, replica& copy, key_span& source, source_history& history) {
  const mark m = *copy.mark();
  const std::int64_t at = revision_to_check(o.revision, m, source);
  const bool is_in_doubt = at != o.revision && !history.includes(m.timeline, m.latest());
  const bool is_other_history = is_in_doubt && m.timeline != 0 && history.has_timelines();
  const bool is_unfinished = m.state == mark::phase::copying;
  for (pair_walk p(source, at, copy.keys(), copy.revision()); !(is_unfinished ? p.copy_is_done() : p.done());
       p.next()) {
    const auto* wanted = p.wanted();
    const auto* there = p.there();
    if (p.has_same_value()) continue;
    if (there == nullptr && (is_unfinished || (m.state == mark::phase::switching && wanted->lease() != 0))) continue;
    if (there != nullptr && (there->mod_revision() <= o.after || there->mod_revision() > until)) continue;
    const std::string key = copy.keys().prefix() + std::string(p.name());
    if (at == o.revision || (wanted != nullptr && wanted->mod_revision() <= o.revision)) throw differs_at(key);
    // A later key is a client's. The next write objects to that.
    if (!is_in_doubt || there == nullptr || there->mod_revision() > copy.marked_at()) continue;
    if (wanted != nullptr && is_other_history) throw differs_at(key);
    if (wanted == nullptr)
      throw objection{
          std::format("the source lacks the copy's key {}, and has compacted its history. Either it was deleted, or "
                      "the source was restored from a backup and the copy holds the only version",
                      key)};
  }
}

} // namespace

void verify(replica& copy, key_span& source, source_history& history) {
  const mark m = *copy.mark();
  const auto check = [&](mark::origin o, std::int64_t until) {
    if (until > o.after) check_origin(o, until, copy, source, history);
  };
  if (m.state != mark::phase::copying) return check({.revision = m.revision}, no_limit);
  if (!m.parts || history.includes(m.timeline, m.latest())) return; // the marks of 0.7.0 name no parts
  const auto [first, last] = *m.parts;
  if (m.revision != 0) check({.revision = m.revision}, first.after);
  check(first, last.after);
  check(last, no_limit);
}

} // namespace quorumd::mirror
