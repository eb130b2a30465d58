#include "tests/sim/sim_disk.hpp"

#include "consensus/storage/snapshot_format.hpp"

#include <optional>
#include <utility>

namespace quorumd::sim {

using testing::memory_files;

namespace {

/// Nothing if the file is no unfinished snapshot.
std::optional<group_id> writer_of(const std::string& path) {
  const auto name = storage::parse_snapshot_name(path.substr(path.rfind('/') + 1), storage::snapshot_unfinished);
  return name.transform([](const storage::parsed_snapshot_name& n) { return n.group; });
}

} // namespace

sim_disk::sim_disk(scheduler& s, std::uint64_t owner, prng p)
    : clock_(s)
    , owner_(owner)
    , random_(p) {
  files_.set_hook([this](const memory_files::operation& o) { return before(o); });
  files_.set_on_synced([this](const std::string& path, std::span<const std::byte> bytes) {
    if (on_logged_ && path.ends_with(".log")) on_logged_(bytes);
  });
}

memory_files::fault sim_disk::before(const memory_files::operation& o) {
  if (o.call == memory_files::call::read || o.call == memory_files::call::write) moved_bytes_ += o.bytes;
  if (o.call == memory_files::call::write) written_bytes_ += o.bytes;
  if (!o.changes()) return memory_files::fault::none;
  if (o.path.ends_with(".log")) logged_at_ = clock_.now();
  if (o.call == memory_files::call::open) find_leak(o.path);
  if (std::exchange(named_, false) && on_named_) on_named_();
  named_ = o.call == memory_files::call::sync_directory && o.path.ends_with("/wal");
  clock_.record("disk", owner_, static_cast<std::uint64_t>(o.call), o.bytes);
  if (freeze_in_ != 0 && --freeze_in_ == 0) {
    on_freeze_();
    return memory_files::fault::freeze;
  }
  if (o.call == memory_files::call::sync && failing_sync_ != 0 && --failing_sync_ == 0) {
    ++failed_syncs_;
    return memory_files::fault::io;
  }
  return memory_files::fault::none;
}

void sim_disk::find_leak(const std::string& created) const {
  const std::optional<group_id> group = writer_of(created);
  if (!group || !on_leak_) return;
  for (const std::string& path : files_.paths())
    if (writer_of(path) == group && storage::parent_of(path) == storage::parent_of(created)) on_leak_(path);
}

void sim_disk::freeze_after(std::uint64_t effects, std::function<void()> f) {
  freeze_in_ = effects;
  on_freeze_ = std::move(f);
}

void sim_disk::recover() {
  files_.crash(random_.next());
  calm();
  clock_.record("disk recovered", owner_, files_.used_bytes());
}

} // namespace quorumd::sim
