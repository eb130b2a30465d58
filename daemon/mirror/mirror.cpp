#include "daemon/mirror/mirror.hpp"

#include "daemon/kv/record.hpp"
#include "daemon/mirror/change_feed.hpp"
#include "daemon/mirror/replica.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <thread>

namespace quorumd::mirror {
namespace {

using namespace std::chrono_literals;
using phase = mark::phase;

/// Revisions are merged into one jump up to this size.
constexpr std::size_t merged_bytes_max = std::size_t{1024} * 1024;
/// An idle mirror renews the time in its mark this often.
constexpr std::uint64_t renew_every_ms = 10'000;

std::uint64_t unix_ms(const side& s) {
  return s.loop.timers().the_clock().calendar_ms();
}

std::uint64_t identity_of(key_span& source) {
  source.revision();
  return kv::hash_of_text(std::to_string(source.cluster().cluster()) + " " + source.prefix());
}

/// Clusters with the same names have the same id, so the addresses count too.
bool is_one_cluster(remote& a, remote& b) {
  const auto addresses = [](remote& r) {
    const auto list = r.call<pb::MemberListResponse>("Cluster/MemberList", pb::MemberListRequest());
    std::set<std::string> all;
    for (const pb::Member& m : list.members()) all.insert(m.clienturls().begin(), m.clienturls().end());
    return all;
  };
  return a.cluster() == b.cluster() && addresses(a) == addresses(b);
}

/// Replaces deletions by ranges in which the source has no key at that revision. Returns false once `to` is too large.
bool add_as_ranges(jump& to, std::span<const std::string* const> names, key_span& source, std::int64_t at,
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

/// The source's leases that the copy needs.
std::vector<pb::LeaseTimeToLiveResponse> leases_of(key_span& source) {
  std::vector<pb::LeaseTimeToLiveResponse> all;
  const auto list = source.cluster().call<pb::LeaseLeasesResponse>("Lease/LeaseLeases", pb::LeaseLeasesRequest());
  for (const pb::LeaseStatus& l : list.leases()) {
    pb::LeaseTimeToLiveRequest r;
    r.set_id(l.id());
    r.set_keys(true);
    auto lease = source.cluster().call<pb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", r);
    const bool needed = source.prefix().empty() || std::any_of(lease.keys().begin(), lease.keys().end(),
                                                               [&](const auto& key) { return source.has(key); });
    if (needed && lease.grantedttl() > 0) all.push_back(std::move(lease));
  }
  return all;
}

/// Decides what the copy needs next.
class mirroring {
 public:
  explicit mirroring(const plan& p)
      : plan_(p) {}

  mark run() {
    copy_.load();
    check_start();
    const std::int64_t found_at = copy_.marked_at();
    for (;; copy_.load()) {
      try {
        // Another mirror may be copying. Two would interrupt each other for ever.
        while (copy_.mark() && copy_.mark()->state == phase::copying && moves_within(2s)) {
        }
        if (copy_.marked_at() != found_at && (!copy_.mark() || copy_.mark()->source != identity_))
          throw failure("somebody removed or replaced the mirror's mark in the target");
        if (copy_.marked_at() != found_at && copy_.mark()->has_ended()) return *copy_.mark();
        if (must_compare_ || !copy_.mark() || copy_.mark()->state == phase::copying) compare();
        follow();
        return *copy_.mark();
      } catch (const start_over& why) {
        if (why.lacks_history) plan_.from.tell("the source cannot tell the changes since the last jump");
        must_compare_ |= why.lacks_history;
        std::this_thread::sleep_for(plan_.until_equal ? 10ms : 100ms); // not a loop's thread
      }
    }
  }

 private:
  [[nodiscard]] coro::time_point now() const { return plan_.from.loop.now(); }
  [[nodiscard]] std::int64_t copied() const { return copy_.mark()->revision; }

  /// Polls the mark, because mirrors do not know each other. This is not a loop's thread, so it may sleep.
  bool moves_within(coro::duration d) {
    for (const coro::time_point until = now() + d; now() < until; std::this_thread::sleep_for(100ms))
      if (copy_.load()) return true;
    return false;
  }

  void check_start() {
    const std::string& a = plan_.from.prefix;
    const std::string& b = plan_.to.prefix;
    if ((a.starts_with(b) || b.starts_with(a)) && is_one_cluster(source_.cluster(), copy_.keys().cluster()))
      throw failure("the source and the target are the same keys of one cluster");
    if (const std::string why = plan_.overwrite ? "" : objection(); !why.empty())
      throw failure(why + ". --overwrite makes the target's keys equal to the source's, and deletes the others");
  }

  /// Why the mirror might destroy data in the target; empty if it cannot.
  std::string objection() {
    const auto& m = copy_.mark();
    key_span& there = copy_.keys();
    if (!m) return there.count(0) == 0 ? "" : copy_.load() ? objection() : "the target has keys that no mirror wrote";
    if (m->source != identity_) return "the target is a copy of another cluster or prefix";
    if (m->revision > source_.revision()) return "the source has gone back to an earlier revision";
    if (m->state == phase::leased) return "the target has taken over, with leases";
    if (m->has_ended() && (there.has_newer(copy_.marked_at(), 0) || there.count(0) != m->keys))
      return "clients have changed the target since it was equal";
    return {};
  }

  /// Asks the source for its revision, and remembers when.
  std::int64_t look() {
    const std::uint64_t before = unix_ms(plan_.from);
    const std::int64_t revision = source_.revision();
    looked_ = now();
    if (seen_.size() < 100'000) seen_[revision] = before;
    return revision;
  }

  void arrive(std::int64_t revision, phase state = phase::following, std::int64_t keys = 0) {
    std::uint64_t ms = copy_.mark() ? copy_.mark()->unix_ms : 0;
    for (; !seen_.empty() && seen_.begin()->first <= revision; seen_.erase(seen_.begin())) ms = seen_.begin()->second;
    copy_.commit({.state = state, .revision = revision, .unix_ms = ms, .keys = keys});
  }

  /// Makes the copy equal to one revision. It writes only the differences.
  void compare() {
    const std::int64_t revision = look();
    plan_.from.tell("comparing all keys with revision " + std::to_string(revision) + " of the source");
    key_walk wanted(source_, revision);
    key_walk there(copy_.keys(), 0); // this mirror writes only keys that the walk has passed
    std::uint64_t differences = 0;
    while (!wanted.done() || !there.done()) {
      const int order = wanted.done() ? 1 : there.done() ? -1 : wanted.name().compare(there.name());
      if (order != 0 || wanted.pair().value() != there.pair().value() || there.pair().lease() != 0) {
        ++differences;
        if (order > 0)
          copy_.stage(std::string(there.name()), {change::kind::erase});
        else
          copy_.stage(std::string(wanted.name()), {.text = wanted.pair().value()});
      }
      if (order <= 0) wanted.next();
      if (order >= 0) there.next();
    }
    arrive(revision);
    must_compare_ = false;
    plan_.from.tell("the copy is whole after " + std::to_string(differences) + " changes");
  }

  /// Returns when the mirror has ended.
  void follow() {
    change_feed feed(source_, copied());
    for (coro::time_point moved = now();;) {
      if (feed.peek(plan_.until_equal ? 20ms : 500ms) != nullptr) {
        if (now() - looked_ > 1s) look();
        take_jump(feed);
        moved = now();
        watch_patience_ = plan_.from.timeout;
        continue;
      }
      if (copy_.load()) throw start_over{};
      const std::int64_t revision = look();
      // A watch of all keys sees every revision, so waiting is cheaper than asking.
      const bool may_ask = now() >= next_scan_ && (!source_.prefix().empty() || now() - moved > watch_patience_ / 2);
      if (revision == copied() || (may_ask && is_copied(revision))) {
        if (plan_.until_equal && end()) return;
        if (revision != copied() || unix_ms(plan_.from) - copy_.mark()->unix_ms > renew_every_ms) arrive(revision);
        moved = now();
      } else if (may_ask && now() - moved > watch_patience_) { // the watch's connection may be dead
        watch_patience_ *= 2;
        throw start_over{};
      }
    }
  }

  /// Whether the source's keys at that revision are those of the copy. A watch cannot prove this: etcd 3.4 reports
  /// progress before it has sent the events. The source visits every key for it, so the next time has to wait.
  bool is_copied(std::int64_t revision) {
    if (revision == copied()) return true;
    const coro::time_point began = now();
    const bool same = source_.count(copied()) == source_.count(revision) && !source_.has_newer(copied(), revision);
    next_scan_ = now() + (now() - began) * (plan_.until_equal ? 1 : 20);
    return same;
  }

  /// Writes all revisions that have arrived and fit into one transaction.
  void take_jump(change_feed& feed) {
    jump all;
    std::int64_t to = copied();
    for (int n = 0; auto* next = feed.peek(0s); feed.pop()) {
      const std::size_t bytes = all.bytes() + next->changes.bytes();
      if (n++ != 0 && (n > 10'000 || bytes > merged_bytes_max || !copy_.fits(all.size() + next->changes.size(), bytes)))
        break;
      if (next->revision <= to) continue;
      to = next->revision;
      all.add(std::move(next->changes));
    }
    if (!copy_.fits(all.size(), all.bytes())) shrink(all, to);
    for (const auto& [name, c] : all.changes()) copy_.stage(name, c);
    if (to != copied()) arrive(to);
  }

  /// One revision may delete any number of keys.
  void shrink(jump& large, std::int64_t revision) {
    jump small;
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
      plan_.from.tell("revision " + std::to_string(revision) +
                      " is too large for one transaction of the target, and goes in parts");
  }

  /// Until now the copy had no leases, so that a pause of the mirror could not end them. False: the source has changed.
  bool end() {
    const auto leases = leases_of(source_);
    const std::int64_t keys = source_.count(copied());
    const std::int64_t there = copy_.keys().count(0);
    const std::int64_t revision = look();
    if (!is_copied(revision)) return false;
    if (copy_.load()) throw start_over{};
    if (keys != there)
      throw failure("the source has " + std::to_string(keys) + " keys and the copy " + std::to_string(there) +
                    ", so a client writes to the copy. Stop it, and use --overwrite");
    for (const auto& lease : leases) grant(lease);
    arrive(revision, leases.empty() ? phase::equal : phase::leased, keys);
    return true;
  }

  void grant(const pb::LeaseTimeToLiveResponse& lease) {
    pb::LeaseGrantRequest request;
    request.set_id(lease.id());
    request.set_ttl(lease.grantedttl());
    pb::LeaseGrantResponse answer;
    remote& target = copy_.keys().cluster();
    if (const auto s = target.attempt("Lease/LeaseGrant", request, answer); !mentions(s, "already exists"))
      target.check(s, answer.header());
    for (const std::string& key : lease.keys())
      if (source_.has(key))
        copy_.stage(key.substr(source_.prefix().size()), {.what = change::kind::attach, .lease = lease.id()});
    copy_.flush(); // before a short lease ends
  }

  const plan& plan_;
  key_span source_{plan_.from};
  const std::uint64_t identity_ = identity_of(source_);
  replica copy_{plan_.to, identity_};
  bool must_compare_ = plan_.overwrite;
  std::map<std::int64_t, std::uint64_t> seen_; ///< the last time at which the source had each revision
  coro::time_point looked_;
  coro::time_point next_scan_;
  coro::duration watch_patience_ = plan_.from.timeout;
};

} // namespace

mark run(const plan& p) {
  return mirroring(p).run();
}

standing status(const plan& p) {
  key_span source(p.from);
  const std::uint64_t identity = identity_of(source);
  replica copy(p.to, identity);
  copy.load();
  if (!copy.mark() || copy.mark()->source != identity)
    throw failure("the target has no copy of these keys. Use the same options as for the mirror");
  standing s{.mark = *copy.mark(), .source_revision = source.revision()};
  if (s.source_revision != s.mark.revision)
    s.lag_seconds = static_cast<double>(std::max(unix_ms(p.from), s.mark.unix_ms) - s.mark.unix_ms) / 1000;
  return s;
}

} // namespace quorumd::mirror
