#include "daemon/server/recovery_aid.hpp"

#include "daemon/node/state/recovery/directory_upgrade.hpp"
#include "daemon/node/state/recovery/peer_fetcher.hpp"
#include "daemon/telemetry/logging.hpp"

namespace quorumd::daemon {
namespace {
constexpr std::chrono::seconds repair_extension{90}; ///< members may need up to a minute to send something
} // namespace

void recovery_aid::tell_progress(const char* what, std::uint64_t done, std::uint64_t total) {
  manager_.extend_start(start_extension);
  telemetry::debug("recovery_progress", "{step}: {bytes} of {total_bytes} bytes", what, done, total);
}

storage::result<void> recovery_aid::upgrade_directory(const std::string& place) {
  const auto tell = [this](std::uint64_t done, std::uint64_t total) {
    tell_progress("upgrading the data directory", done, total);
  };
  const auto kept = node::directory_upgrade(seams_.files, seams_.entropy, place, tell).run();
  if (!kept) return kept.error();
  if (*kept)
    telemetry::warn("directory_upgraded",
                    "upgraded {path} from the format of 0.1.0. The old files are in {old_path}, which that version can "
                    "open. Remove "
                    "them when you no longer need to go back",
                    place, **kept);
  return {};
}

node::recovery_progress recovery_aid::progress() {
  return {.snapshot = [this](std::uint64_t done,
                             std::uint64_t total) { tell_progress("loading the snapshot", done, total); },
          .log = [this](std::uint64_t done, std::uint64_t total) { tell_progress("replaying the log", done, total); }};
}

storage::result<void> recovery_aid::repair_snapshot(const node::snapshot_place& place, log_index at_least,
                                                    const wire::transport_options& others, const std::string& why) {
  telemetry::error("snapshot_damaged",
                   "{error}. Getting a snapshot from the other members. Until then, this member does not take part",
                   why);
  manager_.extend_start(repair_extension);
  node::peer_fetcher peers(others, seams_.clock, seams_.network, seams_.entropy, seams_.peer_observer);
  auto fetched = peers.fetch_snapshot(place, at_least, [this](std::uint64_t done, std::uint64_t total) {
    tell_progress("receiving a snapshot", done, total);
  });
  if (fetched) telemetry::info("snapshot_repaired", "received a snapshot in place of the damaged or missing one");
  return fetched;
}

storage::result<void> recovery_aid::repair_entries(std::span<const storage::lost_entry> lost,
                                                   const wire::transport_options& others, const std::string& why) {
  telemetry::error(
      "entries_damaged",
      "{error}. Getting the damaged entries from the other members. Until then, this member does not take part", why);
  manager_.extend_start(repair_extension);
  node::peer_fetcher peers(others, seams_.clock, seams_.network, seams_.entropy, seams_.peer_observer);
  for (const storage::lost_entry& l : lost) {
    const auto from = peers.fetch_entry(seams_.files, l);
    if (!from) return from.error();
    telemetry::info("entry_repaired", "restored entry {index} at offset {offset} of {path} from {member}",
                    l.header.index.value(), l.offset, l.path, *from);
    manager_.extend_start(repair_extension);
  }
  return {};
}

} // namespace quorumd::daemon
