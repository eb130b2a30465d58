#include "daemon/replication/mirror/mirror.hpp"

#include "daemon/replication/engine.hpp"
#include "daemon/replication/mirror/change_feed.hpp"
#include "daemon/replication/mirror/replica.hpp"
#include "daemon/replication/mirror/source_history.hpp"
#include "daemon/replication/mirror/switchover.hpp"
#include "daemon/replication/mirror/verification.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <span>

namespace quorumd::mirror {
namespace {

using namespace std::chrono_literals;
using phase = mark::phase;
/// Its times are Unix milliseconds.
using engine = replication::engine<std::uint64_t>;

/// Revisions are merged into one delta up to this size.
constexpr std::size_t merged_bytes_max = std::size_t{1024} * 1024;
/// An idle mirror renews the time in its mark this often.
constexpr std::uint64_t renew_every_ms = 10'000;

std::uint64_t unix_ms(const side& s) {
  return s.loop.timers().the_clock().calendar_ms();
}

constexpr const char* gone_back = "the source has gone back to an earlier revision";

/// Whether a lease that `b` grants exists in `a`. A lease changes no revision.
bool shares_new_lease(remote& a, remote& b) {
  pb::LeaseGrantRequest grant;
  grant.set_ttl(61);
  const auto made = b.call<pb::LeaseGrantResponse>("Lease/LeaseGrant", grant);
  pb::LeaseTimeToLiveRequest question;
  question.set_id(made.id());
  const auto seen = a.call<pb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", question);
  pb::LeaseRevokeRequest end;
  end.set_id(made.id());
  pb::LeaseRevokeResponse ended;
  (void)b.attempt("Lease/LeaseRevoke", end, ended); // otherwise it expires
  return seen.grantedttl() == made.ttl();
}

/// Clusters with the same names have the same id, and in containers they may have the same addresses too.
bool is_one_cluster(remote& a, remote& b) {
  const auto addresses = [](remote& r) {
    const auto list = r.call<pb::MemberListResponse>("Cluster/MemberList", pb::MemberListRequest());
    std::set<std::string> all;
    for (const pb::Member& m : list.members()) all.insert(m.clienturls().begin(), m.clienturls().end());
    return all;
  };
  return a.cluster() == b.cluster() && addresses(a) == addresses(b) && shares_new_lease(a, b);
}

/// Replaces deletions by ranges in which the source has no key at that revision. Returns false once `to` is too large.
bool add_as_ranges(delta& to, std::span<const std::string* const> names, key_span& source, std::int64_t at,
                   const replica& copy) {
  if (names.empty()) return true;
  const std::string& first = *names.front();
  const std::string& last = *names.back();
  if (names.size() == 1 || (copy.may_erase(first, last) && !source.has_between(first, last, at))) {
    to.add(first, {change::kind::erase, names.size() == 1 ? "" : last + '\0'});
    return copy.fits(to.size(), to.bytes());
  }
  const std::size_t half = names.size() / 2;
  return add_as_ranges(to, names.first(half), source, at, copy) &&
         add_as_ranges(to, names.subspan(half), source, at, copy);
}

/// A copy of all keys also has the leases without keys, if both sides list them.
bool has_all_leases(key_span& source, replica& copy) {
  pb::LeaseLeasesResponse wanted;
  pb::LeaseLeasesResponse there;
  const auto lists = [](key_span& keys, pb::LeaseLeasesResponse& into) {
    return keys.cluster().attempt("Lease/LeaseLeases", pb::LeaseLeasesRequest(), into).code == grpc_code::ok;
  };
  if (!source.prefix().empty() || !lists(copy.keys(), there) || !lists(source, wanted)) return true;
  std::set<std::int64_t> ids;
  for (const pb::LeaseStatus& l : there.leases()) ids.insert(l.id());
  return std::ranges::all_of(wanted.leases(), [&](const pb::LeaseStatus& l) { return ids.contains(l.id()); });
}

/// Compares everything that a switch has made equal.
bool is_still_equal(key_span& source, replica& copy) {
  for (;; copy.load()) {
    try {
      return survey::of({source, source.revision(), copy.keys(), copy.revision()}).is_equal() &&
             has_all_leases(source, copy);
    } catch (const start_over&) { // a compaction took one of the revisions
    }
  }
}

/// Carries out the engine's steps through etcd's API.
class mirroring {
 public:
  explicit mirroring(const plan& p)
      : plan_(p) {}

  standing run() {
    try {
      copy_.load();
      check_start();
      history_.guard_calls();
      if (plan_.overwrite) engine_.request_resync();
      for (;; copy_.load())
        if (const auto ended = try_to_end()) return *ended;
    } catch (const objection& o) {
      throw failure(
          std::format("{}. --overwrite makes the target's keys equal to the source's, and deletes the others", o.why));
    }
  }

 private:
  [[nodiscard]] coro::time_point now() const { return plan_.from.loop.now(); }
  [[nodiscard]] std::int64_t copied() const { return copy_.mark()->revision; }
  [[nodiscard]] replication::delta_limits limits() const { return copy_.limits().within(merged_bytes_max); }

  /// Nothing: the mirror must read the mark again.
  std::optional<standing> try_to_end() {
    try {
      std::optional<standing> ended;
      while (!ended) {
        switch (engine_.next(limits())) {
        case replication::step::resume:
          ended = resume();
          break;
        case replication::step::resync:
          compare();
          break;
        case replication::step::follow:
          ended = follow();
          break;
        case replication::step::write:
          write();
          break;
        }
      }
      return ended;
    } catch (const start_over& why) {
      if (why.lacks_history) plan_.from.tell("the source cannot tell the changes since the last delta");
      if (why.must_verify) verified_.reset();
      if (why.lacks_history) engine_.request_resync();
    } catch (const objection& o) {
      if (!plan_.overwrite) throw;
      plan_.from.tell(o.why);
      engine_.request_resync();
    }
    engine_.restart();
    feed_.reset();
    plan_.to.thread.sleep(plan_.until_equal ? 10ms : 100ms);
    return std::nullopt;
  }

  /// Has a result if a mirror has switched.
  std::optional<standing> resume() {
    wait_for_other_mirror();
    const auto& m = copy_.mark();
    if (copy_.has_moved() && (!m || m->source != identity_))
      throw failure("somebody removed or replaced the mirror's checkpoint in the target");
    if (m && m->has_ended() && (copy_.has_moved() || !plan_.overwrite)) return found_ended();
    if (m && !(plan_.overwrite && engine_.needs_resync())) {
      check_revision(look());
      // A switch verifies the copy anyway.
      if (!plan_.until_equal || engine_.needs_resync() || m->state != phase::following) verify();
    }
    engine_.resume(revision_of(m ? m->revision : 0), m && m->state == phase::following);
    return std::nullopt;
  }

  /// Another mirror may be copying or switching. Two would interrupt each other for ever.
  void wait_for_other_mirror() {
    while (copy_.mark() && !copy_.is_own()) {
      const phase state = copy_.mark()->state;
      if (state != phase::copying && state != phase::switching) return;
      if (moves_within(state == phase::copying ? 2s : switch_patience_)) continue;
      if (state == phase::switching) switch_patience_ = std::min<coro::duration>(2 * switch_patience_, 10min);
      return;
    }
  }

  /// Polls the mark, because mirrors do not know each other.
  bool moves_within(coro::duration d) {
    for (const coro::time_point until = now() + d; now() < until; plan_.to.thread.sleep(100ms))
      if (copy_.load()) return true;
    return false;
  }

  void check_start() {
    const std::string& a = plan_.from.prefix;
    const std::string& b = plan_.to.prefix;
    const bool is_one = is_one_cluster(source_.cluster(), copy_.keys().cluster());
    if (is_one && (a.starts_with(b) || b.starts_with(a)))
      throw failure("the source and the target are the same keys of one cluster");
    if (plan_.until_equal) switch_.emplace(plan_, source_, copy_, is_one);
    if (plan_.overwrite) return;
    if (!copy_.mark() && copy_.keys().count(0) != 0) {
      copy_.load(); // another mirror may just have begun
      if (!copy_.mark()) throw objection{"the target has keys that no mirror wrote"};
    }
    if (copy_.mark() && copy_.mark()->source != identity_)
      throw objection{"the target is a copy of another cluster or prefix"};
  }

  /// The target belongs to its clients now, so this only looks.
  standing found_ended() {
    const mark m = *copy_.mark();
    standing s{.mark = m, .source_revision = m.revision};
    if (copy_.has_moved() && !plan_.until_equal) return s; // the source may be gone already
    const bool is_changed = copy_.keys().count(0) != m.keys || copy_.keys().has_newer(copy_.marked_at(), 0);
    s.is_equal = !is_changed && is_still_equal(source_, copy_);
    if (*s.is_equal || copy_.has_moved()) return s;
    throw objection{
        std::format("the target has taken over at revision {} of the source, and {}", m.revision,
                    is_changed ? "clients have changed the target since then" : "the two sides differ now")};
  }

  /// Asks the source for its revision, and remembers when.
  std::int64_t look() {
    const std::uint64_t before = unix_ms(plan_.from);
    const std::int64_t revision = source_.revision();
    looked_ = now();
    history_.refresh();
    engine_.sighted(revision_of(revision), before);
    return revision;
  }

  void check_revision(std::int64_t revision) const {
    if (revision < copy_.mark()->latest()) throw objection{gone_back};
  }

  /// Once is enough until the source is interrupted.
  void verify() {
    const std::uint64_t interruptions = source_.cluster().interruptions();
    if (verified_ == interruptions) return;
    mirror::verify(copy_, source_, history_);
    verified_ = interruptions;
  }

  /// An unfinished copy stays with its revision if it can. Otherwise nobody could tell where its keys come from.
  std::int64_t revision_to_copy() {
    const std::int64_t latest = look();
    const auto& m = copy_.mark();
    const bool is_unfinished = m && m->source == identity_ && m->parts && m->parts->last.revision <= latest;
    return is_unfinished && source_.is_readable(m->parts->last.revision) ? m->parts->last.revision : latest;
  }

  /// Makes the copy equal to one revision, without leases. It writes only the differences.
  void compare() {
    const std::uint64_t began = unix_ms(plan_.from);
    const std::int64_t revision = revision_to_copy();
    verified_ = source_.cluster().interruptions(); // the copy is verified, empty, or may be overwritten
    plan_.from.tell(std::format("comparing all keys with revision {} of the source", revision));
    copy_.aim_at({.revision = revision, .timeline = history_.timeline(), .unix_ms = began});
    std::uint64_t differences = 0;
    // The target's pages are current ones. This mirror writes only keys that the walk has passed.
    for (pair_walk p(source_, revision, copy_.keys(), 0); !p.done(); p.next()) {
      const std::int64_t lease = p.there() == nullptr ? 0 : p.there()->lease();
      if (p.has_same_value() && lease == 0) continue;
      ++differences;
      // The target began as a snapshot of the source, or the reverse.
      if (lease != 0 && p.wanted() != nullptr && p.wanted()->lease() == lease &&
          (p.has_same_value() || p.wanted()->create_revision() == p.there()->create_revision()))
        copy_.note_shared_leases();
      copy_.stage(std::string(p.name()),
                  p.wanted() == nullptr ? change{change::kind::erase} : change{.text = p.wanted()->value()});
    }
    engine_.resynced({}, revision_of(revision));
    commit();
    plan_.from.tell(std::format("the copy is whole after {} changes", differences));
  }

  /// Waits for the watch, and looks at both sides if it is quiet. Has a result if this mirror has switched.
  std::optional<standing> follow() {
    const std::int64_t from = copied();
    if (!feed_) {
      feed_.emplace(source_, from);
      moved_ = now();
    }
    if (read_feed(plan_.until_equal ? 20ms : 500ms)) return std::nullopt;
    if (copy_.load()) throw start_over{};
    const std::int64_t revision = look();
    check_revision(revision);
    // A watch of all keys sees every revision, so waiting is cheaper than asking.
    const bool may_ask = now() >= next_scan_ && (!source_.prefix().empty() || now() - moved_ > watch_patience_ / 2);
    if (revision == from || (may_ask && is_copied(revision))) {
      if (switch_ && switch_->run())
        return standing{.mark = *copy_.mark(), .source_revision = copied(), .is_equal = true};
      if (copied() != from) throw start_over{}; // the switch began at another mirror's mark
      verify();
      engine_.skip_to(revision_of(revision));
      if (revision > from || unix_ms(plan_.from) - copy_.mark()->unix_ms > renew_every_ms) engine_.renew();
      moved_ = now();
    } else if (may_ask && now() - moved_ > watch_patience_) { // the watch's connection may be dead
      watch_patience_ *= 2;
      throw start_over{};
    }
    return std::nullopt;
  }

  /// A revision without keys of the copy still moves the mark.
  bool read_feed(coro::duration timeout) {
    constexpr std::size_t change_bytes = 128; // in memory
    return feed_->read(engine_, timeout, [this](delta& changes, mvccpb::Event& e) {
      mvccpb::KeyValue& kv = *e.mutable_kv();
      if (!source_.has(kv.key())) return;
      changes.add(kv.key().substr(source_.prefix().size()),
                  change::of_key(e.type() != mvccpb::Event::PUT, std::move(*kv.mutable_value())));
      if (changes.bytes() + changes.size() * change_bytes > plan_.from.message_bytes_max)
        throw start_over{.lacks_history = true};
    });
  }

  /// Whether the source's keys at that revision are those of the copy. A watch cannot prove this: etcd 3.4 reports
  /// progress before it has sent the events. The source visits every key for it, so the next time has to wait.
  bool is_copied(std::int64_t revision) {
    const coro::time_point began = now();
    const bool same = !source_.has_changed(copied(), revision);
    next_scan_ = now() + (now() - began) * (plan_.until_equal ? 1 : 20);
    return same;
  }

  /// Writes all revisions that have arrived and fit into one transaction.
  void write() {
    if (now() - looked_ > 1s) look();
    while (engine_.gather(limits()) && read_feed(0s)) {
    }
    if (history_.has_timelines() && feed_ && feed_->needs_timeline()) feed_->note_timeline(revision_of(look()));
    verify();
    commit();
    moved_ = now();
    watch_patience_ = plan_.from.timeout;
  }

  void commit() {
    auto [changes, at, as_of] = engine_.take();
    const auto revision = static_cast<std::int64_t>(at.value());
    if (!copy_.fits(changes.size(), changes.bytes())) shrink(changes, revision);
    const std::uint64_t ms = as_of.value_or(copy_.mark() ? copy_.mark()->unix_ms : 0);
    copy_.aim_at({.revision = revision, .timeline = history_.timeline(), .unix_ms = ms});
    for (const auto& [name, c] : changes.changes()) copy_.stage(name, c);
    copy_.commit({.state = phase::following, .revision = revision, .unix_ms = ms, .timeline = history_.timeline()});
    engine_.written();
  }

  /// One revision may delete any number of keys.
  void shrink(delta& large, std::int64_t revision) {
    delta small;
    std::vector<const std::string*> erased;
    for (const auto& [name, c] : large.changes()) {
      if (c.what == change::kind::erase)
        erased.push_back(&name);
      else
        small.add(name, c);
    }
    if (copy_.fits(small.size(), small.bytes()) && add_as_ranges(small, erased, source_, revision, copy_))
      large = std::move(small);
    else
      plan_.from.tell(
          std::format("revision {} is too large for one transaction of the target, and goes in parts", revision));
  }

  const plan& plan_;
  key_span source_{plan_.from};
  const std::uint64_t identity_ = source_.identity();
  source_history history_{source_};
  replica copy_{plan_.to, identity_, plan_.overwrite};
  std::optional<switchover> switch_;
  engine engine_{replication::oversized::write};
  std::optional<change_feed> feed_;
  std::optional<std::uint64_t> verified_; ///< the source's interruptions when the copy was last known to be right
  coro::time_point moved_;                ///< when the copy last advanced, or was up to date
  coro::time_point looked_;
  coro::time_point next_scan_;
  coro::duration watch_patience_ = plan_.from.timeout;
  /// A switch counts as abandoned if its mark stands still for so long. It doubles, in case the switch was only slow.
  coro::duration switch_patience_ = plan_.until_equal ? 2s : std::max<coro::duration>(2s, 2 * plan_.to.timeout);
};

} // namespace

standing run(const plan& p) {
  return mirroring(p).run();
}

standing status(const plan& p) {
  key_span source(p.from);
  const std::uint64_t identity = source.identity();
  replica copy(p.to, identity, false);
  copy.load();
  if (!copy.mark() || copy.mark()->source != identity)
    throw failure("the target has no copy of these keys. Use the same options as for the mirror");
  standing s{.mark = *copy.mark(), .source_revision = source.revision()};
  if (s.source_revision < s.mark.latest())
    throw failure(std::format("{}: it has {}, and the copy has {}", gone_back, s.source_revision, s.mark.latest()));
  if (s.mark.has_ended() && s.source_revision == s.mark.revision) s.is_equal = is_still_equal(source, copy);
  if (s.source_revision != s.mark.revision)
    s.lag_seconds = static_cast<double>(std::max(unix_ms(p.from), s.mark.unix_ms) - s.mark.unix_ms) / 1000;
  return s;
}

} // namespace quorumd::mirror
