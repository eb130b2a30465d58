#include "daemon/cli/cluster/backup_folder.hpp"

#include "coro/utc.hpp"
#include "daemon/node/state/snapshots/backup_origin.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <format>
#include <sys/file.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::string_view date_form = "-00000000T000000Z.snap"; // 0 stands for any digit

} // namespace

std::string dated_backups::name(std::chrono::sys_seconds at) const {
  return std::format("{}-{}.snap", cluster_, coro::utc_text(at, coro::time_form::compact));
}

bool dated_backups::is_one(std::string_view name) const {
  if (!name.starts_with(cluster_)) return false;
  name.remove_prefix(cluster_.size());
  return std::equal(name.begin(), name.end(), date_form.begin(), date_form.end(),
                    [](char c, char form) { return form == '0' ? c >= '0' && c <= '9' : c == form; });
}

std::vector<std::string> dated_backups::before(std::span<const std::string> names, const std::string& newest) const {
  std::vector<std::string> all;
  std::ranges::copy_if(names, std::back_inserter(all), [&](const auto& name) { return is_one(name) && name < newest; });
  std::sort(all.rbegin(), all.rend());
  return all;
}

backup_folder::backup_folder(storage::file_system& files, std::string path, std::string series)
    : files_(files)
    , path_(std::move(path))
    , names_(std::move(series))
    , lock_(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
  // The wait has an end, because the script that runs this command may hold the lock.
  for (int tries = 0; tries != 100 && ::flock(lock_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
}

backup_folder::~backup_folder() {
  if (lock_ >= 0) ::close(lock_);
}

storage::result<std::string> backup_folder::add(storage::new_file& backup) {
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    std::string name = names_.name(std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
    const std::string path = storage::join(path_, name);
    if (::access(path.c_str(), F_OK) == 0) continue;
    if (auto published = backup.publish(path); !published) return published.error();
    return name;
  }
}

storage::result<backup_folder::pruned> backup_folder::prune(const std::string& newest, std::size_t keep,
                                                            std::span<const node_id> members) {
  const auto own = node::read_origin(files_, storage::join(path_, newest), members);
  if (!own) return own.error();
  const auto all = files_.list(path_);
  if (!all) return all.error();
  pruned done;
  for (std::size_t count = 1; const std::string& name : names_.before(*all, newest)) {
    const std::string path = storage::join(path_, name);
    if (const auto its = node::read_origin(files_, path, members); !its || !own->supersedes(*its)) {
      done.foreign.push_back(name);
    } else if (++count > keep) {
      if (auto gone = files_.remove(path); !gone) return gone.error();
      done.removed.push_back(name);
    }
  }
  std::ranges::reverse(done.removed);
  return done;
}

} // namespace quorumd::cli
