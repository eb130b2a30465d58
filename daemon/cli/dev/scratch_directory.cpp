#include "daemon/cli/dev/scratch_directory.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <format>
#include <string>
#include <string_view>

namespace quorumd::cli {
namespace {

constexpr std::string_view scratch_prefix = "quorumd-dev-";
/// Only a directory with this file is ever removed. It gets its name when it is locked.
constexpr const char* scratch_lock_name = ".removed-when-unlocked";

/// Removes all that it can, also from read-only directories such as Go's cache of modules. It enters no link and no
/// mount. The lock file goes last, so that another process can finish an interrupted removal. Returns whether all is
/// gone.
bool remove_scratch(const char* name, int parent = AT_FDCWD) {
  if (::unlinkat(parent, name, 0) == 0 || errno == ENOENT) return true;
  if (::unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno == ENOENT) return true;
  if (errno != ENOTEMPTY && errno != EEXIST) return false; // a mount point gives EBUSY
  ::fchmodat(parent, name, S_IRWXU, AT_SYMLINK_NOFOLLOW);
  const int directory = ::openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  DIR* const entries = ::fdopendir(directory);
  if (entries == nullptr) return false;
  bool is_empty = true;
  while (const dirent* const e = ::readdir(entries))
    if (const std::string_view found = e->d_name; found != "." && found != ".." && found != scratch_lock_name)
      is_empty &= remove_scratch(e->d_name, directory);
  const bool had_lock = is_empty && ::unlinkat(directory, scratch_lock_name, 0) == 0;
  const bool is_gone = ::unlinkat(parent, name, AT_REMOVEDIR) == 0;
  // A process has added a file meanwhile, so a later run must try again.
  if (had_lock && !is_gone) ::mknodat(directory, scratch_lock_name, S_IFREG | S_IRUSR | S_IWUSR, 0);
  ::closedir(entries);
  return is_gone;
}

/// `how` is for flock().
void remove_when_unlocked(const std::filesystem::path& directory, int how) {
  const int lock = ::open((directory / scratch_lock_name).c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC);
  if (lock < 0) return;
  if (::flock(lock, how) == 0) remove_scratch(directory.c_str());
  ::close(lock);
}

void remove_abandoned(const std::filesystem::path& parent) {
  std::error_code failed;
  for (std::filesystem::directory_iterator at(parent, failed), end; !failed && at != end; at.increment(failed)) {
    const std::string name = at->path().filename();
    struct stat s{};
    if (name.starts_with(scratch_prefix) && name.size() == scratch_prefix.size() + std::strlen("XXXXXX") &&
        ::lstat(at->path().c_str(), &s) == 0 && S_ISDIR(s.st_mode) && s.st_uid == ::geteuid())
      remove_when_unlocked(at->path(), LOCK_EX | LOCK_NB);
  }
}

/// In its own session and under another name, the janitor survives a kill of the process group, or of every `quorumd`.
[[noreturn]] void become_janitor(const std::filesystem::path& directory) {
  ::setsid();
  ::prctl(PR_SET_NAME, "janitor");
  std::strncpy(program_invocation_name, "janitor", std::strlen(program_invocation_name));
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) std::signal(number, SIG_IGN);
  ::close_range(0, ~0U, 0); // the lock, and the pipes whose end a caller awaits
  remove_when_unlocked(directory, LOCK_EX);
  std::_Exit(0);
}

} // namespace

scratch_directory::~scratch_directory() {
  if (!path_.empty() && !remove_scratch(path_.c_str()))
    remark(std::format("some files in {} cannot be removed", path_.string()));
  if (lock_ >= 0) ::close(lock_);
  if (janitor_ <= 0) return;
  ::kill(janitor_, SIGKILL);
  while (::waitpid(janitor_, nullptr, 0) < 0 && errno == EINTR) continue;
}

result<void> scratch_directory::create() {
  const char* const named = std::getenv("TMPDIR");
  const auto parent = std::filesystem::absolute(named != nullptr && *named != '\0' ? named : "/tmp");
  const auto failed = [&parent] {
    return error(config::exit_code::disk,
                 std::format("cannot create a directory in {}: {}. Set TMPDIR to another directory", parent.string(),
                             std::strerror(errno)));
  };
  remove_abandoned(parent);
  std::string path = parent / (std::string(scratch_prefix) + "XXXXXX");
  if (::mkdtemp(path.data()) == nullptr) return failed();
  path_ = path;
  const std::filesystem::path unnamed = path_ / "new";
  lock_ = ::open(unnamed.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
  if (lock_ < 0 || ::flock(lock_, LOCK_EX) != 0 ||
      std::rename(unnamed.c_str(), (path_ / scratch_lock_name).c_str()) != 0)
    return failed();
  janitor_ = ::fork();
  if (janitor_ == 0) become_janitor(path_);
  return janitor_ > 0 ? result<void>() : failed();
}

} // namespace quorumd::cli
