#include "daemon/replication/mirror/verification.hpp"

#include "daemon/replication/mirror/survey.hpp"

#include <cstdint>
#include <limits>
#include <string>

namespace quorumd::mirror {
namespace {

/// The keys that the target wrote after one of its revisions, up to another, come from `revision` of the source.
struct origin {
  std::int64_t revision = 0;
  std::int64_t after = 0;
  std::int64_t until = std::numeric_limits<std::int64_t>::max();
};

/// If the source has compacted the revision, the keys that it has not changed since can still be checked.
void check_origin(const origin& o, replica& copy, key_span& source, source_history& history) {
  const mark m = *copy.mark();
  const bool is_readable = source.is_readable(o.revision);
  const std::int64_t at = is_readable ? o.revision : source.revision();
  const bool may_have_lost_keys = !is_readable && !history.includes(m.timeline, m.latest());
  const bool is_unfinished = m.state == mark::phase::copying;
  for (pair_walk p(source, at, copy.keys(), copy.revision()); !(is_unfinished ? p.copy_is_done() : p.done());
       p.next()) {
    const auto* wanted = p.wanted();
    const auto* there = p.there();
    if (p.has_same_value()) continue;
    if (there == nullptr && (is_unfinished || (m.state == mark::phase::switching && wanted->lease() != 0))) continue;
    if (there != nullptr && (there->mod_revision() <= o.after || there->mod_revision() > o.until)) continue;
    const std::string key = copy.keys().prefix() + std::string(p.name());
    if (is_readable || (wanted != nullptr && wanted->mod_revision() <= o.revision)) throw differs_at(key);
    // A later key is a client's. The next write objects to that.
    if (wanted == nullptr && may_have_lost_keys && there->mod_revision() <= copy.marked_at())
      throw objection{"the source lacks the copy's key " + key +
                      ", and has compacted its history. Either it was deleted, or the source was restored from a "
                      "backup and the copy holds the only version"};
  }
}

} // namespace

void verify(replica& copy, key_span& source, source_history& history) {
  const mark m = *copy.mark();
  if (m.state != mark::phase::copying) return check_origin({.revision = m.revision}, copy, source, history);
  if (!m.parts || history.includes(m.timeline, m.latest())) return; // the marks of 0.7.0 name no parts
  if (m.revision != 0) check_origin({.revision = m.revision, .until = m.parts->after}, copy, source, history);
  check_origin({.revision = m.parts->first, .after = m.parts->after}, copy, source, history);
}

} // namespace quorumd::mirror
