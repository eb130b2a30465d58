#include "tests/sim/archives.hpp"

#include "daemon/archive/stores/directory_store.hpp"
#include "daemon/cli/cluster/backup_download.hpp"
#include "daemon/node/state/recovery/offline.hpp"

#include <set>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t skew_ms = 200; ///< between the members

/// Delays writes and removals. Some fail, before or after they took effect.
class unreliable_store final : public archive::object_store {
 public:
  using outcome = coro::task<archive::result<>>;

  unreliable_store(coro::loop& loop, archive::object_store& below, prng random, visitor on_removal)
      : loop_(loop)
      , below_(below)
      , random_(random)
      , on_removal_(std::move(on_removal)) {}

  outcome list(std::string folder, std::string after, visitor visit) override {
    return disturb(below_.list(std::move(folder), std::move(after), std::move(visit)));
  }
  coro::task<archive::result<std::string>> read(std::string name, std::uint64_t offset) override {
    return below_.read(std::move(name), offset);
  }
  outcome write(archive::upload* to, std::string_view part, bool is_last) override {
    return disturb(below_.write(to, part, is_last));
  }
  outcome remove(std::string name) override {
    on_removal_(name);
    return disturb(below_.remove(std::move(name)));
  }
  coro::task<archive::result<std::vector<archive::upload>>> unfinished(std::string folder) override {
    return below_.unfinished(std::move(folder));
  }
  outcome abandon(archive::upload u) override { return disturb(below_.abandon(std::move(u))); }

 private:
  outcome disturb(outcome work) {
    co_await loop_.timers().sleep_for(
        random_.between(coro::duration(), coro::duration(random_.below(40) == 0 ? 2s : 10ms)));
    if (random_.below(30) == 0) co_return archive::unavailable("the store is full");
    const archive::result<> done = co_await std::move(work);
    co_await loop_.timers().sleep_for(random_.between(coro::duration(), coro::duration(10ms)));
    co_return random_.below(30) == 0 ? archive::unavailable("the answer was lost") : done;
  }

  coro::loop& loop_;
  archive::object_store& below_;
  prng random_;
  const visitor on_removal_;
};

coro::task<void> run_archiver(archive::archiver* one) {
  (void)co_await one->run();
}

coro::task<void> kill_archiver(coro::loop* loop, coro::task_group* life, std::function<bool()> is_due) {
  while (!is_due() && life->alive() > 1) co_await loop->timers().sleep_for(23ms);
  life->cancel();
}

} // namespace

archives::archives(client_host& h)
    : host_(h)
    , random_(h.clock().random().fork(6100))
    , entropy_(random_.fork(1))
    , keep_(random_.below(20) == 0 ? archive::for_ever : std::chrono::seconds(random_.between(2, 12))) {
  const plan& p = host_.nodes().the_plan();
  if (p.charter || p.links) return; // these axes set the calendars
  owns_clocks_ = p.lasting != lasting_fault::wrong_clock;
  steps_clocks_ = owns_clocks_ && random_.coin();
  // The right clocks must stay a majority of the members.
  if (owns_clocks_ && !steps_clocks_ && p.nodes >= 3 && p.spares == 0) error_ = random_.pick(std::array{0s, 7s, -7s});
  set_calendars(); // before the members compare them, or they would differ by many minutes
}

void archives::start(coro::time_point until) {
  samples_end_ = until;
  if (owns_clocks_) host_.spawn([this, until] { return keep_time(until); });
  for (std::uint64_t n = random_.between(1, 2); n != 0; --n) host_.spawn([this, until] { return work(until); });
}

void archives::set_calendars() {
  const plan& p = host_.nodes().the_plan();
  host_.clock().set_calendar(client_host::host, calendar_); // objects expire by the archiver's clock too
  for (std::uint64_t id = 1; id <= p.nodes + p.spares; ++id)
    host_.clock().set_calendar(id, calendar_ + (id == 2 ? error_ : 0ms) +
                                       std::chrono::milliseconds(random_.below(skew_ms)));
}

coro::task<void> archives::keep_time(coro::time_point until) {
  // After a step back, members keep the earlier time until they have compared their clocks again.
  for (std::chrono::milliseconds highest = calendar_; host_.clock().now() < until;) {
    const std::uint64_t latest_ms = host_.clock().clock_of(1).calendar_ms() + skew_ms + (highest - calendar_).count();
    committed_before_[latest_ms] = host_.nodes().changes().history().last();
    if (steps_clocks_ && random_.below(60) == 0) {
      const auto step = std::chrono::milliseconds(random_.below(12'000)) - 7s;
      host_.note("all clocks step by " + std::to_string(step.count()) + " ms");
      highest = std::max(highest, calendar_ += step);
      set_calendars();
    }
    co_await host_.loop().timers().sleep_for(50ms); // the interval of the samples, in virtual time
  }
}

coro::task<void> archives::work(coro::time_point until) {
  while (host_.clock().now() < until) {
    co_await live(std::min(until, host_.clock().now() + random_.between(coro::duration(50ms), coro::duration(10s))));
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), coro::duration(500ms)));
  }
}

coro::task<void> archives::live(std::optional<coro::time_point> until) {
  const plan& p = host_.nodes().the_plan();
  const bool is_slow = p.network.bytes_a_second != 0 || p.network.delay_most >= 5ms;
  const archive::archiver_options how{
      .interval = std::chrono::milliseconds(random_.between(100, 700)),
      .snapshot_every = std::chrono::milliseconds(random_.between(500, 8000)),
      .keep =
          until && is_recorded_
              ? random_.pick(std::array<std::optional<std::chrono::milliseconds>, 4>{keep_, keep_, std::nullopt, 1s})
              : keep_,
      .timeout = std::chrono::ceil<std::chrono::milliseconds>((is_slow ? 60s : 5s) + 20 * p.log_worker.most)};
  client::client_options way;
  for (const node_id id : host_.nodes().with_data()) way.endpoints.push_back({admin_endpoint_of(id), {}});
  std::swap(way.endpoints.front(), way.endpoints[random_.below(way.endpoints.size())]);
  client::client& c = host_.open(way);
  cli::command_context context{{host_.loop(), host_.network(), entropy_, c, way, how.timeout}};
  archive::directory_store plain(disk_, entropy_, "/archive");
  unreliable_store faulty(host_.loop(), plain, random_.fork(random_.next()),
                          [this](std::string_view path) { check_removal(path); });
  archive::archiver one(
      {host_.loop(), entropy_, c, until ? static_cast<archive::object_store&>(faulty) : plain,
       [&](archive::archiver::backup_sink to) { return cli::download_for_archive(&context, std::move(to)); },
       [this](const std::string& text) { host_.note("an archiver: " + text); }},
      how);
  std::set<std::uint64_t> reported; // the first ones may stem from an earlier life
  const auto is_due = [&] {
    is_recorded_ = is_recorded_ || one.archived_ms() != 0;
    reported.insert(one.archived_ms() / 1000);
    return until ? host_.clock().now() >= *until : reported.size() > 4;
  };
  coro::task_group life(host_.loop());
  life.spawn(run_archiver(&one));
  life.spawn(kill_archiver(&host_.loop(), &life, is_due));
  co_await life.join();
  co_await host_.close(&c);
}

void archives::check_removal(std::string_view path) {
  const auto o = archive::object_name::named(path.substr(path.find('/') + 1));
  if (!o || o->is == archive::object_name::kind::intent || committed_before_.empty()) return;
  constexpr std::uint64_t sample_age_ms = 100;
  const auto ahead_ms = static_cast<std::uint64_t>(std::max(error_, 0ms).count());
  const std::uint64_t latest_ms = committed_before_.rbegin()->first + ahead_ms + sample_age_ms;
  if (host_.clock().now() < samples_end_ && o->at_ms + static_cast<std::uint64_t>(keep_.count()) > latest_ms)
    host_.complain("the archive", std::string(path) + " is removed within the retention");
}

void archives::finish() {
  host_.spawn([this] { return conclude(); });
  host_.finish("the last archiver");
}

coro::task<void> archives::conclude() {
  const std::uint64_t revision_before = host_.nodes().changes().history().last();
  co_await live(std::nullopt);
  archive::directory_store store(disk_, entropy_, "/archive");
  const auto folders = co_await archive::history_folder::all_in(&store);
  for (const archive::history_folder& folder : folders.value()) {
    const complaint wrong = co_await check(folder);
    host_.complain("the archive", wrong);
    const complaint unnoticed = co_await check_losses(&store, folder);
    host_.complain("the archive", unnoticed);
  }
  if (newest_restored_ < std::max<std::uint64_t>(revision_before, 1))
    host_.complain("the archive", "its end lacks acknowledged writes");
}

coro::task<archive::result<archive::restored>> archives::restore(archive::history_folder folder, std::uint64_t at_ms) {
  const auto all = co_await folder.read_chains();
  const auto scratch = [this] { return disk_.open("/archive/scratch", storage::file_system::mode::truncate); };
  archive::restoration one(folder, all.value(), {.at_ms = at_ms, .scratch = scratch});
  co_return co_await one.run();
}

/// Removes some of the newest objects. A restore to the end must then reach the head, warn, or fail.
coro::task<complaint> archives::check_losses(archive::object_store* store, archive::history_folder folder) {
  const auto end = co_await folder.read_head();
  if (end.value() && (*end)->directories.empty() && !host_.nodes().the_plan().charter)
    co_return "a history was given up, although the cluster has lost nothing";
  std::vector<std::string> names;
  const archive::object_store::visitor collect = [&names](std::string_view name) { names.emplace_back(name); };
  (co_await store->list(folder.name(), "", collect)).value();
  std::erase_if(names, [](const std::string& name) { return name.ends_with(".intent"); }); // no restore reads them
  std::ranges::sort(names, std::greater());
  for (int losses = 0; losses != 2 && end.value(); ++losses) {
    const std::string lost = names[random_.below(std::min<std::size_t>(names.size(), 8))];
    (void)co_await store->remove(folder.name() + '/' + lost);
    auto state = co_await restore(folder, archive::latest);
    if (!state) break;
    std::vector<client::log_position> reached;
    for (const archive::group_state& g : state->groups) reached.push_back({g.info.mark.index, g.info.mark.term});
    const bool is_heads_state =
        state->groups.front().state.store->content_hash() == (*end)->positions.front().fingerprint;
    if (!state->lacks_head && !is_heads_state && (*end)->is_beyond(reached))
      co_return "the loss of " + lost + " is not noticed";
    if (complaint wrong = compare(*state); !wrong.empty()) co_return wrong;
  }
  co_return complaint();
}

coro::task<complaint> archives::check(archive::history_folder folder) {
  const auto all = co_await folder.read_chains();
  if (all.value().bases().empty()) co_return complaint(); // its archivers were killed early
  const plan& p = host_.nodes().the_plan();
  const bool has_wrong_clocks = steps_clocks_ || p.links || p.lasting == lasting_fault::wrong_clock;
  std::vector<std::uint64_t> times{archive::latest};
  for (const archive::time_range& r : all.value().ranges())
    times.insert(times.end(), {r.from_ms, r.until_ms, random_.between(r.from_ms, r.until_ms) / 1000 * 1000});
  for (const std::uint64_t at_ms : times) {
    auto state = co_await restore(folder, at_ms);
    // The clocks of a leader and of the archiver's member differ a little.
    if (!state && state.error().text.contains("newer than its name")) continue;
    if (!state && state.error().text.contains("ambiguous") && has_wrong_clocks) continue;
    // A step back may end a history whose last chain has no snapshot yet. conclude() requires the end of the newest.
    if (!state && state.error().is == archive::failure::kind::missing && at_ms == archive::latest && has_wrong_clocks)
      continue;
    if (!state) co_return state.error().text;
    if (has_wrong_clocks)
      std::erase_if(state->damage, [](const std::string& why) { return why.contains("ambiguous"); });
    if (complaint wrong = compare(*state); !wrong.empty()) co_return wrong;
    std::unique_ptr<kv::store>& store = state->groups.front().state.store;
    newest_restored_ = std::max(newest_restored_, store->current().value());
    if (const auto later = committed_before_.lower_bound(state->complete_ms);
        later != committed_before_.begin() && store->current().value() < std::prev(later)->second)
      co_return "a restore to " + std::to_string(state->complete_ms) + " lacks an earlier write";
    // A snapshot may have a stamp that a wrong clock has set later. It dates all writes up to the next stamp.
    const std::uint64_t index = state->groups.front().info.mark.index.value();
    const bool is_replayed =
        state->groups.size() == 1 && store->times().of(store->current()).first.value() >
                                         host_.nodes().changes().revision_at(log_index(index - state->entries)) + 1;
    if ((!has_wrong_clocks || is_replayed) && std::uint64_t{1000} * store->times().of(store->current()).from_s >= at_ms)
      co_return "a restore has a later write";
    const bool may_be_disputed = has_wrong_clocks || error_ != 0ms;
    if (!p.charter && !may_be_disputed && store->current() > revision(1) &&
        store->times().of(store->current()).from_s == 0)
      co_return "a revision has no time";
  }
  co_return complaint();
}

complaint archives::compare(archive::restored& r) {
  for (const std::string& why : r.damage)
    if (!why.ends_with("newer than its name")) return why;
  const auto file = disk_.open("/archive/restored", storage::file_system::mode::truncate).value();
  r.write([&](std::string_view bytes) {
     return archive::checked(file->write(file->size().value(), archive::bytes_in(bytes)));
   }).value();
  const auto saved = node::examine_snapshot(disk_, file->path(), {});
  if (!saved) return "a restored file cannot be read: " + saved.error().message();
  host_.nodes().counts()[counter::archive_hashes] += r.hashes_compared;
  return saved->hash == host_.nodes().changes().hash_at(saved->info.mark.index)
             ? ""
             : "the cluster never had a restored state";
}

} // namespace quorumd::sim
