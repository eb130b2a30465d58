#include "daemon/archive/restoration.hpp"

#include "consensus/storage/backup_file.hpp"
#include "consensus/storage/snapshot_format.hpp"
#include "coro/utc.hpp"
#include "daemon/archive/log_tail.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

namespace {

group_state new_group(std::size_t number) {
  group_state empty;
  empty.info.group = group_id(number);
  empty.state.store = std::make_unique<kv::store>(kv::options());
  return empty;
}

/// Returns the number of bytes.
result<std::uint64_t> write_group(group_state& g, const byte_sink& to) {
  constexpr std::size_t block_bytes = std::size_t{256} * 1024;
  constexpr std::size_t buffer_bytes = std::size_t{16} * 1024 * 1024;
  std::vector<std::byte> out;
  storage::snapshot_encoder file(node::with_format_of(g.state, g.info), out);
  node::group_blocks blocks(g.state);
  wire::byte_buffer block;
  std::uint64_t bytes = 0;
  while (!blocks.done()) {
    blocks.next(block, block_bytes);
    if (!block.empty()) file.add(block.bytes(), out);
    if (blocks.done())
      file.finish(out);
    else if (out.size() < buffer_bytes)
      continue;
    if (auto written = to(text_in(out)); !written) return written.error();
    bytes += out.size();
    out.clear();
  }
  return bytes;
}

std::unique_ptr<kv::store> take_tenant(node::applier::state& from, const std::string& name) {
  const auto item = node::catalog(from.tenants.empty() ? nullptr : from.tenants.front().store.get()).find(name);
  if (!item || item->record.state != client::keyspace_state::ready) return nullptr;
  return std::move(std::ranges::find(from.tenants, item->id, &node::applier::tenant_store::id)->store);
}

failure no_chain_to(const std::string& goal) {
  return {failure::kind::missing, std::format("no snapshot with an unbroken log leads to {}", goal)};
}

} // namespace

result<> restored::narrow_to(const std::string& keyspace) {
  group_state& first = groups.front();
  auto store = keyspace == client::default_keyspace
                   ? std::move(first.state.store)
                   : take_tenant(groups[node::group_of_name(keyspace, groups.size()).value() - 1].state, keyspace);
  if (!store)
    return failure{failure::kind::missing, std::format("the cluster had no keyspace '{}' at that time", keyspace)};
  first.info.mark.index = store->applied();
  first.state = {.store = std::move(store), .members = {}};
  groups.resize(1);
  return {};
}

std::uint64_t restored::bytes() const {
  std::uint64_t sum = 0;
  for (const group_state& g : groups) {
    sum += g.state.store->stored_bytes();
    for (const auto& t : g.state.tenants) sum += t.store->stored_bytes();
  }
  return sum;
}

result<> restored::write(const byte_sink& to) {
  std::vector<std::uint64_t> sizes;
  for (group_state& g : groups) {
    const auto size = write_group(g, to);
    if (!size) return size.error();
    sizes.push_back(*size);
  }
  return sizes.size() == 1 ? result<>() : to(storage::backup_index(sizes));
}

coro::task<result<restored>> restoration::run() {
  found_chain found = co_await follow(std::nullopt);
  // Positions in the log judge a restore to the end, because pieces gain no time while the clocks disagree.
  if (found && options_.at_ms == latest) {
    if (chains_.stored_head())
      found = co_await reach_head(*found);
    else if (*found)
      found = co_await reach_furthest(**found);
  }
  if (!found) co_return found.error();
  if (!*found) co_return with_good_time(missing_chain());
  co_return finish(**found);
}

coro::task<restoration::found_chain> restoration::reach_head(std::optional<chain> newest) {
  const head end = *chains_.stored_head();
  const client::log_position& root = end.positions.front();
  const bool is_earlier =
      end.recipients != undated_mark && end.at_ms < (newest ? newest->snapshot.at_ms : chains_.end_ms());
  if (newest ? !end.is_beyond(reached()) : is_earlier) co_return newest;
  // If the head is earlier but further, the clocks have probably stepped back. Its chain may continue after it, and
  // keeps its own time, so that the operator is warned of the other chain.
  std::vector<point_id> ends = chains_.branch_ends();
  if (is_earlier) std::ranges::rotate(ends, ends.begin() + 1);
  const std::uint64_t covered_ms = newest && !is_earlier ? newest->complete_ms : 0;
  for (const point_id point : ends) {
    found_chain other = co_await follow(point);
    if (!other) co_return other;
    if (!*other) continue;
    const bool has_end = root.term ? end.is_within(reached()) : groups_.front().root_hash() == root.fingerprint;
    if (point != end.point && !has_end) continue;
    (*other)->complete_ms = std::max({(*other)->complete_ms, end.at_ms, covered_ms});
    co_return other;
  }
  if (is_earlier && damage_.empty())
    co_return with_good_time(no_chain_to(std::format("the archive's head at {}", coro::utc_text(end.at_ms))));
  co_return std::optional<chain>();
}

coro::task<restoration::found_chain> restoration::reach_furthest(chain newest) {
  std::vector<point_id> others = chains_.branch_ends();
  head furthest{.point = newest.pieces.empty() ? newest.snapshot.from : newest.pieces.back().id,
                .positions = reached()};
  std::erase(others, furthest.point);
  if (others.empty()) co_return std::optional(newest);
  for (const point_id point : others) {
    const found_chain other = co_await follow(point);
    if (!other) co_return other;
    // An older branch with right times is longer only if the cluster has given up its entries.
    if (const head its{.point = point, .positions = reached()};
        *other && met_undated_ && its.is_beyond(furthest.positions))
      furthest = its;
  }
  co_return co_await follow(furthest.point);
}

coro::task<restoration::found_chain> restoration::follow(std::optional<point_id> end) {
  for (;;) {
    std::optional<chain> c = end ? chains_.chain_to(*end) : chains_.chain_to(options_.at_ms);
    if (!c) co_return c;
    object_name last = c->snapshot;
    result<> done = co_await load(last);
    for (std::size_t n = 0; done && n != c->pieces.size(); ++n) {
      options_.progress("pieces replayed", static_cast<double>(n) / static_cast<double>(c->pieces.size()), n);
      last = c->pieces[n];
      done = co_await replay(last);
    }
    if (done) co_return c;
    const failure why{done.error().is, std::format("{}: {}", folder_.path_of(last), done.error().text)};
    if (why.is == failure::kind::unavailable) co_return why;
    damage_.push_back(why);
    chains_.exclude(last);
  }
}

failure restoration::missing_chain() const {
  if (!damage_.empty()) {
    failure first = damage_.front();
    if (first.is == failure::kind::damaged)
      first.text += ". Move that object away, and the archiver stores a new snapshot if it needs one";
    return first;
  }
  const std::string end = coro::utc_text(chains_.end_ms());
  if (options_.at_ms != latest && options_.at_ms > chains_.end_ms())
    return {failure::kind::missing,
            std::format("the archive ends at {}. Leave out --to-time to get all that it has", end)};
  return no_chain_to(options_.at_ms == latest ? std::format("the archive's end at {}", end)
                                              : coro::utc_text(options_.at_ms));
}

std::vector<client::log_position> restoration::reached() const {
  std::vector<client::log_position> positions(groups_.size());
  std::ranges::transform(groups_, positions.begin(), &group_replay::position);
  return positions;
}

failure restoration::with_good_time(failure why) const {
  if (const auto good_ms = chains_.last_good(options_.at_ms))
    why.text += std::format(". The last good time is {}", coro::utc_text(*good_ms));
  else if (const auto all = chains_.ranges(); !all.empty())
    why.text += std::format(". The first good time is {}", coro::utc_text(all.front().from_ms));
  return why;
}

coro::task<result<>> restoration::load(object_name snapshot) {
  read_.insert(snapshot);
  groups_.clear();
  timed_ms_ = snapshot.at_ms;
  met_undated_ = false;
  const auto no_scratch = [](const storage::error& e) {
    return unavailable(std::format("cannot keep a copy: {}. Set TMPDIR to another directory", e.message()));
  };
  auto file = options_.scratch();
  if (!file) co_return no_scratch(file.error());
  const byte_sink spool = [&, size = std::uint64_t{0}](std::string_view bytes) mutable {
    options_.progress("bytes fetched", -1, size);
    const auto written = (*file)->write(std::exchange(size, size + bytes.size()), bytes_in(bytes));
    return written ? result<>() : no_scratch(written.error());
  };
  const auto fetched = co_await folder_.read(snapshot, &options_.identities, spool);
  if (!fetched) co_return fetched;
  const auto parts = storage::open_backup(std::move(*file));
  if (!parts) co_return failure::of(parts.error());
  const auto show = [this](std::uint64_t done, std::uint64_t total) {
    options_.progress("bytes loaded", static_cast<double>(done) / static_cast<double>(total), done);
  };
  for (const auto& part : *parts) {
    auto state = node::state_builder().read_all(*part, show);
    if (!state) co_return failure::of(state.error());
    if (state->store->applied() != part->info().mark.index || part->info().group.value() != groups_.size() + 1)
      co_return damaged("its header does not fit its state");
    groups_.emplace_back(group_state{part->info(), std::move(*state)}, snapshot.at_ms, options_.at_ms);
  }
  // Either sign alone may stem from a wrong clock, whose stamp an idle keyspace keeps for ever.
  if (std::ranges::any_of(groups_, &group_replay::began_too_late) &&
      std::ranges::all_of(*parts, [this](const auto& p) { return p->info().created_unix_ms >= options_.at_ms; }))
    co_return damaged("it is newer than its name");
  co_return result<>();
}

coro::task<result<>> restoration::replay(object_name piece) {
  read_.insert(piece);
  const auto sections = co_await folder_.read_piece(piece, &options_.identities);
  if (!sections) co_return sections.error();
  for (const section& s : *sections) {
    met_undated_ = met_undated_ || std::ranges::count(s.entries, kv::undated, stamp_of) != 0;
    while (groups_.size() < s.group.value()) groups_.emplace_back(new_group(groups_.size() + 1), 0, options_.at_ms);
    if (auto taken = groups_[s.group.value() - 1].take(s, piece.at_ms); !taken) co_return taken;
  }
  if (std::ranges::none_of(groups_, &group_replay::lacked_time)) timed_ms_ = piece.at_ms;
  co_return result<>();
}

restored restoration::finish(const chain& c) {
  restored r{.groups = {}, .complete_ms = std::min(c.complete_ms, options_.at_ms), .pieces = c.pieces.size()};
  r.objects = std::move(read_);
  r.lacks_head = options_.at_ms == latest && !chains_.stored_head();
  r.may_lack_end = options_.at_ms == latest && c.complete_ms < chains_.end_ms();
  // This chain also serves the second after its end.
  if (const std::uint64_t good_ms = chains_.last_good(latest).value_or(0);
      r.may_lack_end && good_ms > c.complete_ms + 1000)
    r.other_ms = good_ms;
  for (const failure& f : damage_) r.damage.push_back(f.text);
  for (group_replay& g : groups_) {
    if (g.lacked_time()) r.complete_ms = timed_ms_;
    r.entries += g.entries();
    r.hashes_compared += g.hashes_compared();
    r.groups.push_back(g.release());
  }
  groups_.clear();
  // The time may fall into the creation of the groups.
  const std::size_t count = std::max<std::size_t>(r.groups.front().state.members.roster().groups.count, 1);
  while (r.groups.size() < count) r.groups.push_back(new_group(r.groups.size() + 1));
  r.groups.resize(count);
  const storage::snapshot_info first = r.groups.front().info;
  for (group_state& g : r.groups) {
    if (!g.info.mark.index) {
      g.info.mark = {log_index(1), term(1), {}};
      g.state.store->skip(g.info.mark.index);
    }
    if (g.info.mark.members.voters.empty()) g.info.mark.members = first.mark.members;
    g.info.cluster = first.cluster;
    g.info.created_unix_ms = r.complete_ms;
  }
  return r;
}

} // namespace quorumd::archive
