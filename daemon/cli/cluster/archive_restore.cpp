#include "daemon/cli/cluster/archive_restore.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/archive/object_check.hpp"
#include "daemon/archive/packing/masked_files.hpp"
#include "daemon/archive/restoration.hpp"
#include "daemon/cli/cluster/snapshot_save.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/cli/framework/terminal/time_text.hpp"

#include <algorithm>
#include <format>

namespace quorumd::cli {

namespace {

/// A progress bar that begins again with each stage.
class stage_bar {
 public:
  void update(const char* counted, double share, std::uint64_t count) {
    if (std::exchange(counted_, counted) != counted) bar_.emplace(counted, clock_.now());
    bar_->update(std::min(share, 1.0), count, clock_.now());
  }

 private:
  coro::steady_clock clock_;
  std::string_view counted_;
  std::optional<progress_bar> bar_;
};

/// One cluster writes its histories one after the other. So it never has two for the same seconds, unless its clock
/// went back. A chain also serves the second after its end, which does not count.
bool may_be_of_two_clusters(const archive_place::history& a, const archive_place::history& b) {
  if (a.policy && b.policy && a.policy->cluster_name != b.policy->cluster_name) return true;
  if (a.chains.bases().empty() || b.chains.bases().empty()) return false;
  const std::uint64_t both_from_ms = std::max(a.chains.bases().front().seal.at_ms, b.chains.bases().front().seal.at_ms);
  return both_from_ms + 1000 < std::min(a.chains.end_ms(), b.chains.end_ms());
}

/// The history that has the time, or else the one that comes closest.
result<archive_place::history*> history_for(std::vector<archive_place::history>& all, std::uint64_t at_ms) {
  const auto last_good = [at_ms](const archive_place::history& h) { return h.chains.last_good(at_ms).value_or(0); };
  archive_place::history& best = at_ms == archive::latest ? all.back() : *std::ranges::max_element(all, {}, last_good);
  // If another history began before this one ends, this one's clock was ahead from some unknown time on.
  const auto contradicts = [&](const archive_place::history& h) {
    const auto& its = h.chains.bases();
    return &h != &best && (last_good(h) == at_ms || (!its.empty() && its.front().seal.at_ms >= at_ms &&
                                                     its.front().seal.at_ms < best.chains.end_ms()));
  };
  // The cluster that the operator means may have died long before the time.
  const auto is_rival = [&](const archive_place::history& h) { return &h != &best && may_be_of_two_clusters(h, best); };
  if (at_ms != 0 &&
      (std::ranges::any_of(all, contradicts) || (at_ms != archive::latest && std::ranges::any_of(all, is_rival))))
    return usage("the archive has several histories, from several clusters or from a wrong clock. Choose one with "
                 "--history: see 'quorumd archive status'");
  if (all.size() > 1)
    remark(std::format(
        "using {}{}, one of {} histories. --history chooses another: see 'quorumd archive status'", best.folder.name(),
        best.policy ? std::format(" of the cluster {}", shown(best.policy->cluster_name)) : "", grouped(all.size())));
  return &best;
}

/// `masked` holds the copy of a snapshot that may be encrypted.
result<archive::restoration::options> restore_options(const invocation& in, storage::file_system& plain,
                                                      archive::masked_files& masked) {
  const auto identities = archive::read_identities(in.all("identity"));
  if (!identities) return error_of(identities.error());
  const auto at_ms =
      in.has("to-time") ? parse_past_time(in.text("to-time"), coro::steady_clock().calendar_ms()) : archive::latest;
  if (!at_ms) return at_ms.error();
  storage::file_system& files = identities->empty() ? plain : masked;
  return archive::restoration::options{.at_ms = *at_ms, .identities = *identities, .scratch = [&files] {
                                         return etcd_files::scratch_file(files, temporary_directory());
                                       }};
}

coro::task<archive::result<archive::restored>> restore_with_bar(archive_place::history* from,
                                                                archive::restoration::options how) {
  stage_bar bar;
  how.progress = [&bar](auto... all) { bar.update(all...); };
  archive::restoration one(from->folder, from->chains, std::move(how));
  co_return co_await one.run();
}

/// A restore reads only the newest snapshot and the pieces after it, but each older object serves some time too.
coro::task<archive::result<archive::checked_objects>> check_objects(const std::vector<archive_place::history>* all,
                                                                    const archive::restored* state,
                                                                    const archive::age_keys* identities) {
  archive::checked_objects found;
  for (const archive_place::history& h : *all) {
    std::vector<archive::object_name> unread = h.chains.contents();
    std::erase_if(unread, [&](const archive::object_name& o) { return state->objects.contains(o); });
    stage_bar bar;
    for (std::size_t n = 0; n != unread.size(); ++n) {
      bar.update("objects read", static_cast<double>(n) / static_cast<double>(unread.size()), n);
      const auto read = co_await archive::check_object(h.folder, unread[n], identities, &found);
      if (!read) co_return read.error();
    }
  }
  co_return found;
}

void tell_of_objects(const archive::checked_objects& others) {
  for (const archive::failure& why : others.damage) remark(why.text);
  if (!others.damage.empty())
    remark("older times may be lost. Move the damaged objects away, and 'quorumd archive status' lists what remains");
  if (others.unopened != 0)
    remark(std::format("{} could not be checked, such as {}", counted(others.unopened, "older object"),
                       others.first_unopened));
}

void tell_of_gaps(const archive_place::history& h) {
  constexpr std::size_t shown_max = 10;
  const std::vector<archive::time_range> gaps = h.chains.gaps();
  if (gaps.empty()) return;
  std::string times;
  for (std::size_t i = 0; i != std::min(gaps.size(), shown_max); ++i)
    times += std::format("{}{} to {}", i == 0 ? "" : ", ", coro::utc_text(gaps[i].from_ms),
                         coro::utc_text(gaps[i].until_ms));
  if (gaps.size() > shown_max) times += std::format(", and {}", counted(gaps.size() - shown_max, "later gap"));
  remark(std::format("history {} cannot restore {}. Objects are lost, unless no archiver ran then or a removal of "
                     "expired objects is unfinished",
                     h.folder.name(), times));
}

int write_restored(const invocation& in, storage::file_system& files, std::unique_ptr<storage::new_file> file,
                   archive::restored& state) {
  const auto written = [&, bar = stage_bar(), total = static_cast<double>(state.bytes() + 1)]() mutable {
    return state.write([&](std::string_view bytes) {
      bar.update("bytes written", static_cast<double>(file->size()) / total, file->size());
      return archive::checked(file->append(bytes));
    });
  }();
  if (!written) return complain(error(config::exit_code::disk, written.error().text));
  const auto final =
      in.text("format") == "etcd" ? in_etcd_format(files, *file, storage::parent_of(in.argument(1))) : std::move(file);
  const auto published = final ? (*final)->publish(in.argument(1)) : final.error();
  return published ? config::exit_code::ok : complain(published.error());
}

std::string restored_text(const archive::restored& r, const std::string& history,
                          const std::optional<archive::checked_objects>& others, bool json) {
  const kv::store& first = *r.groups.front().state.store;
  std::uint64_t keys = first.keys();
  std::uint64_t keyspaces = 1;
  for (const archive::group_state& g : r.groups)
    for (const auto& t : g.state.tenants) {
      if (t.id == kv::catalog_keyspace) continue;
      keys += t.store->keys();
      ++keyspaces;
    }
  if (!json)
    return std::format(
        "state of {}: revision {}, {} in {}\nreplayed {}; the hash equals the member's at the snapshot and at {}\n"
        "{}",
        coro::utc_text(r.complete_ms), first.current().value(), counted(keys, "key"), counted(keyspaces, "keyspace"),
        counted(r.pieces, "piece"), counted(r.hashes_compared, "later point"),
        others && others->sound != 0
            ? std::format("the checksums of {} are right\n", counted(others->sound, "further object"))
            : "");
  json_writer w;
  w.begin_object()
      .text("history", history)
      .text("time", coro::utc_text(r.complete_ms))
      .number("revision", first.current().value());
  w.number("keys", keys).number("keyspaces", keyspaces).text("hash", hex64(first.content_hash()));
  w.number("pieces", r.pieces).number("entries", r.entries).number("hashes_compared", r.hashes_compared);
  if (others)
    w.number("further_objects_sound", others->sound)
        .number("further_objects_damaged", others->damage.size())
        .number("further_objects_unchecked", others->unopened);
  return w.end_object().line();
}

} // namespace

coro::task<int> restore_archive(const invocation* in, std::vector<archive_place::history> all) {
  storage::posix_files files;
  archive::masked_files masked(files);
  const auto how = restore_options(*in, files, masked);
  const bool writes = in->argument_count() == 2;
  // After a disaster, the newest history may be that of an emptied cluster.
  if (writes && all.size() > 1 && !in->has("to-time"))
    co_return complain(
        usage("the archive has several histories. Choose with --to-time or --history: see 'quorumd archive status'"));
  const auto from = how ? history_for(all, how->at_ms) : how.error();
  if (!from) co_return complain(from.error());
  auto file = writes ? storage::new_file::create(files, storage::parent_of(in->argument(1)))
                     : std::unique_ptr<storage::new_file>();
  if (!file) co_return complain(file.error());

  auto state = co_await restore_with_bar(*from, *how);
  if (!state) co_return complain(error_of(state.error()));
  for (const std::string& why : state->damage) remark(std::format("{}. Other objects stood in for it", why));
  if ((*from)->is_ahead)
    remark("this history ends in the future, so newer writes may have earlier times: see 'quorumd archive status'");
  if (state->lacks_head) remark("the archive's head is missing or damaged, so its newest objects may be lost too");
  if (state->may_lack_end || (how->at_ms != archive::latest && state->complete_ms < how->at_ms))
    remark(std::format("this state may lack writes from {} on", coro::utc_text(state->complete_ms)));
  if (state->other_ms != 0)
    remark(std::format(
        "another chain has a later time, as after a rollback or a step of the clocks. Compare with --to-time {}",
        coro::utc_text(state->other_ms)));
  if (in->has("keyspace") || in->text("format") == "etcd") {
    if (!in->has("keyspace") && !state->groups.front().state.tenants.empty())
      remark("etcd's format holds only the keyspace 'default'. --keyspace chooses another");
    if (const auto one = state->narrow_to(in->text("keyspace", client::default_keyspace)); !one)
      co_return complain(error_of(one.error()));
  }
  std::optional<archive::checked_objects> others;
  if (!writes && how->at_ms == archive::latest) {
    auto checked = co_await check_objects(&all, &*state, &how->identities);
    if (!checked) co_return complain(error_of(checked.error()));
    tell_of_objects(others.emplace(std::move(*checked)));
    for (const archive_place::history& h : all) tell_of_gaps(h);
  }
  int code = writes ? write_restored(*in, files, std::move(*file), *state) : config::exit_code::ok;
  if (code == config::exit_code::ok) code = print(restored_text(*state, (*from)->folder.name(), others, in->json()));
  const bool is_sound = state->damage.empty() && !state->lacks_head && (!others || others->damage.empty()) &&
                        std::ranges::none_of(all, &archive_place::history::has_damaged_policy);
  co_return writes || is_sound ? code : config::exit_code::corruption;
}

} // namespace quorumd::cli
