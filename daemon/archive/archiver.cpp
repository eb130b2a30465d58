#include "daemon/archive/archiver.hpp"

#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <set>

namespace quorumd::archive {

namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t idle_head_ms = 60'000; ///< an idle archive renews its head so often
constexpr std::uint64_t setback_ms_max = 1000; ///< the members agree on the time more closely
constexpr std::uint64_t upload_ms_max = 86'400'000;
/// A snapshot is due early after this much log and twice its own size, which bounds the time of a replay.
constexpr std::uint64_t logged_bytes_least = std::uint64_t{512} * 1024 * 1024;

constexpr const char* entries_lost = "the cluster has lost entries that the archive has";
constexpr const char* clocks_disagree = "the members' clocks disagree: see 'quorumd status'";

std::uint64_t hash_of_keys(const age_keys& keys) {
  std::uint64_t sum = 0;
  for (const age_key& key : keys) sum += kv::hash_of_text(text_in(std::as_bytes(std::span(key))));
  return sum;
}

/// Two archivers that begin together choose the same name. The members may have changed since a folder got its name.
std::string name_of_history(const client::log_reply& r, std::uint64_t ended, const std::set<std::string>& headless) {
  const auto name_by = [&](std::uint64_t directory) {
    return hex64(kv::hash_of(std::array{r.cluster.value(), directory, ended}));
  };
  for (const std::uint64_t directory : r.directories)
    if (headless.contains(name_by(directory))) return name_by(directory);
  return name_by(r.directories.empty() ? 0 : r.directories.front());
}

/// HotStuff's index also grows by commands that change nothing. Earlier members send their hash as the term.
bool is_same_state(const client::log_position& a, const client::log_position& b) {
  return a.term == b.term && a.fingerprint == b.fingerprint;
}

} // namespace

coro::task<result<>> archiver::run() {
  tasks_.spawn(follow());
  tasks_.spawn(look_after());
  co_await tasks_.join();
  co_return outcome_;
}

void archiver::stop() {
  is_stopping_ = true;
  next_round_.set(with_.loop.now());
}

void archiver::tell(const std::string& work, const result<>& outcome) {
  if (outcome) {
    if (failing_.erase(work) != 0) with_.report(work + " works again");
  } else if (coro::time_point& due = failing_[work]; due <= with_.loop.now()) {
    due = with_.loop.now() + 1min;
    with_.report(work + " fails, and is retried: " + outcome.error().text +
                 (archived_ms_ == 0 ? "" : ". The last good time is " + coro::utc_text(archived_ms_)));
  }
}

coro::task<result<client::log_reply>> archiver::ask(client::log_request r) {
  r.reader = reader_;
  r.archived_ms = archived_ms_;
  client::client_body body = r;
  client::call_result answer = co_await with_.cluster.call(std::move(body), with_.loop.now() + options_.timeout);
  if (!answer) {
    const client::call_error& e = answer.error();
    if (!e.is_refusal() && !e.refuses_log_in()) co_return unavailable(e.message());
    with_.cluster.hang_up(); // another member may be no witness, or have a later version
    co_return misused(e.message() + (e.code() == wire::request_errc::invalid ? ". Upgrade that member first" : ""));
  }
  auto* const reply = std::get_if<client::log_reply>(&answer->reply.body);
  if (reply == nullptr) co_return unavailable("the member sends an answer of the wrong kind");
  if (reply->groups != 0 && reply->directories.empty())
    co_return unavailable("the cluster has yet to record its members");
  cluster_ms_ = reply->latest_ms = std::max(reply->latest_ms, reply->unix_ms);
  knows_time_ = reply->unix_ms != 0;
  if (started_ms_ == 0) started_ms_ = cluster_ms_;
  reported_ms_ = r.archived_ms;
  co_return std::move(*reply);
}

// --- the log ---

coro::task<void> archiver::follow() {
  constexpr int refusals_max = 3; // each may come from another member
  for (int refusals = 0;;) {
    const bool is_last = is_stopping_;
    next_round_.set(with_.loop.now() + options_.interval);
    outcome_ = co_await round();
    const bool is_refused = !outcome_ && cluster_ms_ == 0 && outcome_.error().is == failure::kind::usage;
    if (is_last || (is_refused && ++refusals == refusals_max)) break;
    if (is_refused) continue;
    tell("copying the log", outcome_);
    if (!outcome_ && !is_stopping_) next_round_.set(with_.loop.now() + std::min<coro::duration>(1s, options_.interval));
    co_await next_round_.wait();
  }
  tasks_.cancel();
}

coro::task<result<>> archiver::round() {
  result<> done;
  if (branch_ && branch_->end) {
    done = co_await branch_->folder.write(branch_->end->name(), "");
    if (!done) co_return done;
    branch_->end.reset();
  }
  // The log before a gap is stored first, because the cluster may no longer have it.
  if (!branch_ || (!gap_.empty() && !branch_->tail.has_piece())) done = co_await attach();
  if (!done) co_return done;
  branch* const b = branch_.get();
  for (bool has_more = true; has_more;) {
    // Only a later reply proves that a snapshot is of this history, and bounds its time.
    const bool seals = b->unsealed && !b->tail.is_full();
    const result<> gathered = co_await gather(b);
    done = co_await check_head(b);
    if (!done) co_return done;
    has_more = b->tail.is_full();
    if (b->tail.has_piece()) done = co_await store_piece(b); // also the last words of a lost cluster
    if (done && gathered && gap_.empty() && seals && knows_time_) done = co_await seal(b);
    if (done) done = co_await store_head(b, !gathered || has_more || !gap_.empty());
    if (!done || !gathered) co_return done ? gathered : done;
  }
  if (!gap_.empty() || (reported_ms_ == 0 && archived_ms_ != 0)) next_round_.set(with_.loop.now() + 100ms);
  co_return done;
}

coro::task<result<bool>> archiver::has_lost(head end) {
  for (std::size_t n = 0; n != end.positions.size(); ++n) {
    const auto reply = co_await ask({.group = group_id(n + 1), .after = end.positions[n]});
    if (!reply) co_return reply.error();
    if (reply->is == client::log_reply::verdict::diverged && end.is_of(*reply)) co_return true;
  }
  co_return false;
}

/// The head then names no data directory, because a cluster cannot tell of the loss once it has dropped that log.
/// It does not ask about what the own branch has read, so the last piece of a dead cluster need not wait.
coro::task<result<bool>> archiver::give_up_if_lost(history_folder folder, head end, const branch* own) {
  auto ends = co_await folder.read_intents(end.at_ms);
  if (!ends) co_return ends.error();
  ends->push_back(end);
  for (const head& each : *ends) {
    if (own != nullptr && (each.point == own->written.point || own->tail.has_read(each))) continue;
    const auto is_lost = co_await has_lost(each);
    if (!is_lost) co_return is_lost.error();
    if (!*is_lost) continue;
    end.directories.clear();
    const auto written = co_await folder.write_head(end);
    co_return written ? result<bool>(true) : written.error();
  }
  co_return false;
}

/// A rollback ends every connection. It may spare this archiver's position, but not that of another one.
coro::task<result<>> archiver::check_head(branch* b) {
  if (!b->trusted) co_return result<>();
  const auto end = co_await b->folder.read_head();
  if (!end) co_return end.error();
  result<bool> is_lost = gap_ == entries_lost || (*end && (*end)->directories.empty());
  if (*end && !*is_lost) is_lost = co_await give_up_if_lost(b->folder, **end, b);
  if (!is_lost) co_return is_lost.error();
  if (*is_lost || (!*end && b->written.point)) {
    gap_ = *is_lost ? entries_lost : "its head was lost while the archiver had no connection";
    b->tail = std::move(*b->trusted);
    b->end_here();
  }
  b->trusted.reset();
  co_return result<>();
}

/// A history is one log, whose time only moves forward. So it is not continued if the cluster has lost its last
/// entries, or if it ends in the future. Nobody knows which history is right, so a restore then asks the operator.
coro::task<result<archiver::history>> archiver::find_history(client::log_reply now, coro::time_point asked_at) {
  const auto folders = co_await history_folder::all_in(&with_.store);
  if (!folders) co_return folders.error();
  const auto progress = [](const head& h) { return std::pair(h.positions.front().index, h.at_ms); };
  std::string name;
  std::optional<head> end;
  std::uint64_t ended = 0;
  std::set<std::string> headless;
  for (const history_folder& each : *folders) {
    const auto its = co_await each.read_head();
    if (!its) co_return its.error();
    if (!*its) headless.insert(each.name());
    const bool is_given_up = *its && (*its)->cluster == now.cluster && now.groups != 0 && (*its)->directories.empty();
    if (is_given_up) ended += kv::hash_of_text(each.name());
    if (!*its || !(*its)->is_of(now)) continue;
    const auto all = co_await each.read_chains(); // another archiver may have replaced a later head
    if (!all) co_return all.error();
    const auto is_lost = co_await give_up_if_lost(each, **its, nullptr);
    if (!is_lost) co_return is_lost.error();
    if (*is_lost || all->end_ms() > now.latest_ms + (with_.loop.now() - asked_at) / 1ms + setback_ms_max)
      ended += kv::hash_of_text(each.name());
    else if (!end || progress(**its) > progress(*end))
      std::tie(name, end) = std::tie(each.name(), *its);
  }
  if (!end) name = name_of_history(now, ended, headless);
  co_return std::pair(history_folder(with_.store, name), end);
}

/// Continues at the head of the cluster's history. After a gap, it begins at the end of the logs.
coro::task<result<>> archiver::attach() {
  const coro::time_point asked_at = with_.loop.now();
  const auto first = co_await ask({});
  if (!first) co_return first.error();
  auto found = co_await find_history(*first, asked_at);
  if (!found) co_return found.error();
  const history_folder& folder = found->first;
  std::optional<head>& end = found->second;
  const bool continues = end && gap_.empty();
  if (!continues && first->unix_ms == 0) co_return unavailable(clocks_disagree);
  if (!continues)
    end = head{.cluster = first->cluster,
               .directories = first->directories,
               .point = draw_id(),
               .positions = {first->end},
               .at_ms = first->unix_ms};
  while (!continues && end->positions.size() < first->groups) {
    const auto further = co_await ask({.group = group_id(end->positions.size() + 1)});
    if (!further) co_return further.error();
    if (!end->is_of(*further)) co_return unavailable("the endpoints belong to different clusters");
    end->positions.push_back(further->end);
  }
  if (!gap_.empty())
    with_.report("the archive has a gap after " + coro::utc_text(branch_->tail.stored().at_ms) + ": " +
                 std::exchange(gap_, ""));
  with_.report("history " + folder.name() +
               (continues ? " continues after " + coro::utc_text(end->at_ms) : " begins a chain with a snapshot"));
  if (first->groups == 0) with_.report("a HotStuff cluster is archived by snapshots alone");
  branch_ = std::make_shared<branch>(
      branch{.folder = folder, .tail = log_tail(*end), .has_log = first->groups != 0, .recipients = end->recipients});
  if (continues) branch_->written = *end;
  co_return result<>();
}

std::string archiver::why_broken(const branch& b, const client::log_reply& r) const {
  if (!b.tail.stored().is_of(r)) return "the cluster was restored or replaced";
  if (r.is == client::log_reply::verdict::diverged) return entries_lost;
  if (r.is == client::log_reply::verdict::dropped)
    return "the archive fell behind, and " + with_.cluster.node_name() + " has dropped that part of its log";
  // This member may know the time while the leader does not. A new chain would then break before it has a snapshot.
  const bool is_settled =
      r.unix_ms != 0 && with_.loop.now() > undated_at_ + std::max<coro::duration>(2s, 2 * options_.interval);
  if (is_settled && b.tail.has_undated()) return "writes were made while the members' clocks disagreed";
  const std::uint64_t reached_ms = std::max(b.tail.stored().at_ms, b.others_ms);
  return r.latest_ms + setback_ms_max < reached_ms ? "the cluster's clock was set back" : "";
}

coro::task<result<>> archiver::gather(branch* b) {
  if (!gap_.empty()) co_return result<>();
  b->tail.begin_round();
  while (const auto request = b->tail.next_request()) {
    auto reply = co_await ask(*request);
    if (!reply) co_return reply.error();
    const std::uint64_t connections = with_.cluster.counters().connections;
    if (std::exchange(b->connections, connections) != connections && b->has_log && !b->trusted) b->trusted = b->tail;
    const auto entries = parse_entries(reply->entries, request->group);
    if (!entries) co_return entries.error();
    if (std::ranges::count(*entries, kv::undated, stamp_of) != 0) undated_at_ = with_.loop.now();
    tell("dating the log", knows_time_ && !b->tail.has_undated() ? result<>() : unavailable(clocks_disagree));
    gap_ = why_broken(*b, *reply);
    const auto is_ahead = [this](const entry& e) {
      return stamp_of(e) != kv::undated && std::uint64_t{1000} * stamp_of(e) > cluster_ms_ + setback_ms_max;
    };
    if (gap_.empty() && std::ranges::any_of(*entries, is_ahead)) gap_ = "a wrong clock has dated a write in the future";
    const head& last = b->tail.stored();
    const bool has_changed = !b->has_log && !is_same_state(reply->end, last.positions.front());
    if (!gap_.empty() || (has_changed && b->written.point == last.point)) b->end_here();
    if (!gap_.empty()) break;
    if (has_changed) { // without a log, each change leads to a point without a chain
      b->tail = log_tail({.cluster = reply->cluster,
                          .point = draw_id(),
                          .positions = {reply->end},
                          .at_ms = std::max(last.at_ms, reply->unix_ms)});
      break;
    }
    if (!b->has_log) reply->end = last.positions.front();
    if (auto taken = b->tail.take(request->group, *reply, *entries); !taken) co_return taken;
  }
  co_return result<>();
}

coro::task<result<>> archiver::store_piece(branch* b) {
  object_name piece = b->tail.piece(draw_id());
  const object_name intent{.at_ms = piece.at_ms, .from = piece.from, .id = piece.id, .is = object_name::kind::intent};
  const auto announced = co_await b->folder.write(intent.name(), b->tail.head_after(piece).encode());
  if (!announced) co_return announced;
  piece.is_encrypted = !options_.recipients.empty();
  packer packed(options_.recipients);
  packed.add(piece_header(piece));
  packed.add(b->tail.sections());
  packed.finish();
  const auto written = co_await b->folder.write(piece.name(), std::move(packed.output()));
  if (!written) co_return written;
  b->logged_bytes += b->tail.sections().size();
  b->tail.piece_stored(piece);
  co_return written;
}

coro::task<result<>> archiver::seal(branch* b) {
  const object_name seal{
      .at_ms = cluster_ms_, .from = b->unsealed->from, .id = b->unsealed->id, .is = object_name::kind::seal};
  const auto written = co_await b->folder.write(seal.name(), "");
  if (!written) co_return written;
  b->base = std::exchange(b->unsealed, std::nullopt);
  b->recipients = hash_of_keys(options_.recipients);
  b->written = {};
  b->review_at = {};
  archived_ms_ = b->base->at_ms;
  with_.report("stored the snapshot " + b->folder.path_of(*b->base));
  co_return written;
}

coro::task<result<>> archiver::store_head(branch* b, bool is_behind) {
  // The head of a chain without a snapshot would hide how far the last good chain reaches.
  if (!b->base) co_return result<>();
  head now = b->tail.stored();
  if (!b->has_log && b->base->from != now.point) { // the state has changed since the snapshot, which is the end
    if (b->base->from != b->at_snapshot.point || b->base->from == b->written.point) co_return result<>();
    now = b->at_snapshot;
    is_behind = true;
  }
  now.recipients = b->tail.has_undated() ? undated_mark : b->recipients;
  if (now.point != b->written.point || now.at_ms >= b->written.at_ms + idle_head_ms || is_stopping_ || !gap_.empty()) {
    if (is_behind) { // another archiver may have continued meanwhile
      const auto other = co_await b->folder.read_head();
      if (!other) co_return other.error();
      const bool is_later = *other && (*other)->at_ms > now.at_ms && !b->tail.has_undated();
      // An archiver with a log replaces a head from the future once it has caught up. One without may never catch up.
      if (is_later && !b->has_log) b->others_ms = (*other)->at_ms;
      // Without a log, only times order the heads: a HotStuff cluster that began again keeps its history.
      const bool is_outdone =
          *other && b->has_log && ((*other)->directories.empty() || (*other)->is_beyond(now.positions));
      if (is_later || is_outdone) co_return result<>();
    }
    const auto written = co_await b->folder.write_head(now);
    if (!written) co_return written;
    b->written = now;
  }
  archived_ms_ = now.at_ms;
  co_return result<>();
}

// --- snapshots and retention ---

coro::task<void> archiver::look_after() {
  const coro::duration usual = std::min<coro::duration>(options_.interval, 250ms);
  for (coro::duration pause = usual;;) {
    // Snapshots and retention become due by time alone, so this task polls.
    co_await with_.loop.timers().sleep_for(pause);
    const std::shared_ptr<branch> b = branch_;
    if (!b) continue;
    result<> done;
    if (b->review_at <= with_.loop.now()) done = co_await review(b.get());
    if (done && b == branch_ && gap_.empty() && !b->unsealed && is_snapshot_due(*b))
      done = co_await store_snapshot(b.get());
    tell("storing a snapshot", done);
    // Each attempt may cost the member a snapshot.
    pause = done ? usual : std::clamp<coro::duration>(2 * pause, options_.interval, 60 * options_.interval);
  }
}

/// The store's listing decides whether the chain is whole. So a lost piece causes a new snapshot.
coro::task<result<>> archiver::review(branch* b) {
  const point_id own = b->has_log || !b->base ? b->tail.stored().point : b->base->from;
  const std::optional<object_name> known = b->base;
  const auto all = co_await b->folder.read_chains();
  if (!all) co_return all.error();
  if (b->base != known) co_return result<>(); // a seal was stored meanwhile
  const chains::base* const found = all->base_of(own);
  if (found == nullptr && b->base) with_.report("objects of the chain are missing, so a new snapshot follows");
  b->base = found != nullptr ? std::optional(found->snapshot) : std::nullopt;
  b->review_at = with_.loop.now() + 120 * options_.interval;
  // One clock that is ahead must not expire the archive.
  const std::uint64_t now_ms = std::min(cluster_ms_, with_.loop.timers().the_clock().calendar_ms());
  const auto before = [now_ms](std::uint64_t ms) { return now_ms - std::min(now_ms, ms); };
  if (options_.keep == 0ms) co_return result<>();
  const auto pruned = co_await b->folder.prune(all->expired(before(options_.keep.count()), own), before(upload_ms_max));
  tell("removing old objects", pruned);
  co_return result<>();
}

bool archiver::is_snapshot_due(const branch& b) const {
  if (!b.base || b.setbacks != b.tail.setbacks() || b.recipients != hash_of_keys(options_.recipients)) return true;
  const std::chrono::milliseconds every = options_.snapshot_every.value_or(b.has_log ? 360min : 10min);
  return b.base->from != b.tail.stored().point && (b.tail.stored().at_ms >= b.base->at_ms + every.count() ||
                                                   b.logged_bytes > std::max(logged_bytes_least, 2 * b.snapshot_bytes));
}

coro::task<result<>> archiver::store_snapshot(branch* b) {
  const object_name snapshot{.at_ms = b->tail.stored().at_ms,
                             .from = b->tail.stored().point,
                             .id = draw_id(),
                             .is = object_name::kind::snapshot,
                             .is_encrypted = !options_.recipients.empty()};
  const head at_snapshot = b->tail.stored();
  const std::uint64_t logged_bytes = b->logged_bytes;
  const std::uint64_t setbacks = b->tail.setbacks();
  std::uint64_t bytes = 0;
  upload to{b->folder.path_of(snapshot)};
  packer packed(options_.recipients);
  const backup_sink pack = [&](std::string_view next) {
    bytes += next.size();
    packed.add(next);
    return b->folder.drain(&to, &packed.output(), false);
  };
  result<> done = co_await with_.download(pack);
  packed.finish();
  if (done) done = co_await b->folder.drain(&to, &packed.output(), true);
  if (!done) {
    co_await b->folder.abandon(to);
    if (!to.id.empty()) (void)co_await b->folder.prune({}, started_ms_); // a killed upload may take the space
    co_return done;
  }
  b->unsealed = snapshot;
  b->at_snapshot = at_snapshot;
  b->setbacks = setbacks;
  b->snapshot_bytes = bytes;
  b->logged_bytes -= logged_bytes;
  next_round_.set(with_.loop.now());
  co_return done;
}

} // namespace quorumd::archive
