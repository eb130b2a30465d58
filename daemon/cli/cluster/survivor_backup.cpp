#include "daemon/cli/cluster/survivor_backup.hpp"

#include "consensus/types/hex.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/node/hotstuff/member_key.hpp"
#include "daemon/node/hotstuff/survivor_export.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <format>
#include <span>
#include <system_error>
#include <utility>

namespace quorumd::cli {
namespace {

/// Keeps a daemon out of a data directory. Unlike file_system::lock(), it writes nothing.
class reading_lock {
 public:
  explicit reading_lock(const std::string& data_dir)
      : fd_(::open(storage::join(data_dir, "LOCK").c_str(), O_RDONLY | O_CLOEXEC))
      , is_refused_(fd_ >= 0 && ::flock(fd_, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {}
  reading_lock(const reading_lock&) = delete;
  reading_lock& operator=(const reading_lock&) = delete;
  ~reading_lock() {
    if (fd_ >= 0) ::close(fd_);
  }
  [[nodiscard]] bool is_refused() const { return is_refused_; }

 private:
  const int fd_;
  const bool is_refused_;
};

/// A snapshot's writer chooses the file's name, so it gets a directory of its own.
storage::result<void> write_survivor(storage::file_system& files, node::survivor_state& from,
                                     const std::string& directory, storage::new_file& to,
                                     const storage::snapshot_progress& progress) {
  const std::string scratch = storage::join(directory, ".saving-" + hex64(coro::system_entropy().next()));
  const auto written = node::write_state(files, scratch, from.info, from.state, progress);
  const auto file = written ? files.open(written->path, storage::file_system::mode::read) : written.error();
  std::error_code ignored;
  std::filesystem::remove_all(scratch, ignored);
  if (!file) return file.error();
  for (std::string piece(std::size_t{4} * 1024 * 1024, '\0');;) {
    const auto got = (*file)->read(to.size(), std::as_writable_bytes(std::span(piece)));
    if (!got) return got.error();
    if (*got == 0) return {};
    if (auto appended = to.append({piece.data(), *got}); !appended) return appended;
  }
}

} // namespace

std::string survivor_backup::report(const std::string& path, bool json) const {
  if (!json)
    return std::format("{}: {} bytes from {}, rank {}, revision {}, hash {}\n", path == "-" ? "standard output" : path,
                       grouped(file->size()), escaped_text(member), rank, grouped(revision), hex64(hash));
  json_writer w;
  w.begin_object().text("path", path).number("bytes", file->size()).number("index", index).text("member", member);
  w.text("rank", rank).number("revision", revision).text("hash", hex64(hash)).texts("damage", damage);
  return w.end_object().line();
}

storage::result<survivor_backup> back_up_survivor(storage::file_system& files, const std::string& data_dir,
                                                  storage::file_system& drafts, const std::string& directory) {
  const reading_lock lock(data_dir);
  if (lock.is_refused())
    return storage::error(storage::error_code::locked, data_dir, "the member still runs. Stop it first");
  auto file = storage::new_file::create(drafts, directory);
  if (!file) return file.error();
  coro::steady_clock clock;
  progress_bar bar("bytes", clock.now());
  const storage::snapshot_progress progress = [&](std::uint64_t done, std::uint64_t) {
    bar.update(-1, done, clock.now());
  };
  const node::member_crypto hashes(tls::ed25519_key::from_seed({}));
  auto found = node::read_survivor(files, hashes, data_dir, {}, progress);
  if (!found) return found.error();
  if (auto written = write_survivor(drafts, *found, directory, **file, progress); !written) return written.error();
  const auto& [epoch, at] = found->rank;
  return survivor_backup{.file = std::move(*file),
                         .member = found->member,
                         .rank = std::format("{}.{}.{}", epoch.value(), at.view.value(), at.step),
                         .index = found->info.mark.index.value(),
                         .revision = found->state.store->current().value(),
                         .hash = found->state.store->content_hash(),
                         .damage = std::move(found->damage)};
}

} // namespace quorumd::cli
