#include "consensus/storage/posix_files.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <format>
#include <optional>
#include <string_view>
#include <utility>

namespace quorumd::storage {
namespace {

std::string user_name(uid_t id) {
  char text[1024];
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(id, &entry, text, sizeof text, &found) == 0 && found != nullptr) return found->pw_name;
  return std::to_string(id);
}

/// Quotes a path for a shell. Otherwise its part before a space would name another directory.
std::string as_argument(const std::string& path) {
  if (path.find_first_of(" \t\n\"#$&'()*;<>?[\\`{|~!") == std::string::npos) return path;
  std::string out = "'";
  for (const char c : path) out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + "'";
}

bool is_own_data_directory(const std::string& path) {
  struct stat s{};
  return ::stat((path + "/LOCK").c_str(), &s) == 0 && ::stat((path + "/wal").c_str(), &s) == 0 &&
         ::stat(path.c_str(), &s) == 0 && s.st_uid == ::geteuid();
}

/// Names the owner of the file, and says how this process gets access. A command changes only a new directory or this
/// user's data directory, because any other may hold the files of other programs.
std::string repair_of_access(const std::string& path, bool makes_directory) {
  struct stat s{};
  const bool is_missing = ::stat(path.c_str(), &s) != 0 && errno == ENOENT;
  std::string existing = path;
  while (::stat(existing.c_str(), &s) != 0 && existing != "/" && existing != ".") existing = parent_of(existing);
  const std::string self = user_name(::geteuid());
  if (s.st_uid == ::geteuid()) return std::format(". The mode of {} denies this to its owner, {}", existing, self);
  const std::string facts =
      std::format(". {} belongs to {}, and this process runs as {}", existing, user_name(s.st_uid), self);
  for (std::string above = existing; above != "/" && above != "."; above = parent_of(above))
    if (is_own_data_directory(above))
      return std::format("{}. As root, run: chown -R {}: {}", facts, self, as_argument(above));
  if (makes_directory && is_missing)
    return std::format("{}. As root, run: install -d -m 700 -o {} {}", facts, self, as_argument(path));
  return std::format(
      "{}. Run quorumd as the daemon's user, which must own the data directory and its files, or choose another path",
      facts);
}

/// Converts errno of the call into an error.
error failed(const char* call, const std::string& path, int number) {
  error_code code = error_code::io;
  // EFBIG is a limit on file sizes. Like a quota, it is no failure of the disk.
  if (number == ENOSPC || number == EDQUOT || number == EFBIG) code = error_code::no_space;
  if (number == ENOENT) code = error_code::not_found;
  if (number == EEXIST) code = error_code::exists;
  std::string detail = std::format("{}: {}", call, std::strerror(number));
  if (number == EACCES && ::geteuid() != 0) detail += repair_of_access(path, std::string_view(call) == "mkdir");
  return {code, path, std::move(detail)};
}

/// Repeats the call while a signal interrupts it.
template <class F>
auto uninterrupted(F call) {
  auto got = call();
  while (got < 0 && errno == EINTR) got = call();
  return got;
}

class descriptor {
 public:
  explicit descriptor(int fd)
      : fd_(fd) {}
  descriptor(descriptor&& other) noexcept
      : fd_(std::exchange(other.fd_, -1)) {}
  descriptor& operator=(descriptor&&) = delete;
  ~descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  [[nodiscard]] int get() const { return fd_; }
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

/// Returns false and sets errno on failure.
bool give_to_owner_of(const std::string& directory, int fd) {
  struct stat s{};
  return ::stat(directory.c_str(), &s) == 0 && ::fchown(fd, s.st_uid, s.st_gid) == 0;
}

/// Opens the file a second time, for writes that are durable at once. Reads still use the page cache. Only file systems
/// that are known to keep it consistent with such writes get them.
descriptor open_through(const std::string& path, int fd) {
  struct statfs volume{};
  if (::fstatfs(fd, &volume) != 0 || (volume.f_type != EXT4_SUPER_MAGIC && volume.f_type != XFS_SUPER_MAGIC))
    return descriptor(-1);
  descriptor through(uninterrupted([&] { return ::open(path.c_str(), O_WRONLY | O_DIRECT | O_DSYNC | O_CLOEXEC); }));
  struct stat a{};
  struct stat b{};
  const bool is_same =
      ::fstat(fd, &a) == 0 && ::fstat(through.get(), &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
  return is_same ? std::move(through) : descriptor(-1);
}

class posix_file final : public file {
 public:
  posix_file(std::string path, descriptor fd, posix_files::syncs s)
      : path_(std::move(path))
      , fd_(std::move(fd))
      , syncs_(s) {}

  [[nodiscard]] const std::string& path() const override { return path_; }

  [[nodiscard]] result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    std::size_t done = 0;
    while (done < into.size()) {
      const ssize_t got = uninterrupted([&] {
        return ::pread(fd_.get(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
      });
      if (got < 0) return failed("read", path_, errno).at(offset + done);
      if (got == 0) break;
      done += static_cast<std::size_t>(got);
    }
    return done;
  }

  [[nodiscard]] result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
    is_synced_ = false;
    std::size_t done = 0;
    while (done < bytes.size()) {
      const ssize_t put = uninterrupted([&] {
        return ::pwrite(fd_.get(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
      });
      if (put < 0) return failed("write", path_, errno).at(offset + done);
      done += static_cast<std::size_t>(put);
    }
    return {};
  }

  [[nodiscard]] result<void> sync() override {
    if (syncs_ == posix_files::syncs::skipped) return {}; // so write_through() declines too
    if (uninterrupted([&] { return ::fdatasync(fd_.get()); }) != 0) return failed("fdatasync", path_, errno);
    is_synced_ = true;
    return {};
  }

  [[nodiscard]] result<bool> write_through(std::uint64_t offset, std::span<const std::byte> blocks) override {
    if (!is_synced_) return false; // O_DSYNC would not cover the earlier changes
    if (!through_) through_.emplace(open_through(path_, fd_.get()));
    if (through_->get() < 0) return false;
    const ssize_t put = uninterrupted(
        [&] { return ::pwrite(through_->get(), blocks.data(), blocks.size(), static_cast<off_t>(offset)); });
    if (put < 0 && errno == EINVAL) { // the device has larger blocks
      through_.emplace(-1);
      return false;
    }
    if (put < 0) return failed("write", path_, errno).at(offset);
    const auto done = static_cast<std::size_t>(put);
    if (done == blocks.size()) return true;
    if (const result<void> rest = write(offset + done, blocks.subspan(done)); !rest) return rest.error();
    if (const result<void> synced = sync(); !synced) return synced.error();
    return true;
  }

  [[nodiscard]] result<void> truncate(std::uint64_t bytes) override {
    is_synced_ = false;
    if (uninterrupted([&] { return ::ftruncate(fd_.get(), static_cast<off_t>(bytes)); }) != 0)
      return failed("truncate", path_, errno);
    return {};
  }

  [[nodiscard]] result<void> allocate(std::uint64_t bytes) override {
    is_synced_ = false;
    // posix_fallocate() writes blocks if the file system cannot allocate them. It returns the error instead of setting
    // errno.
    int number = ::posix_fallocate(fd_.get(), 0, static_cast<off_t>(bytes));
    while (number == EINTR) number = ::posix_fallocate(fd_.get(), 0, static_cast<off_t>(bytes));
    if (number != 0) return failed("allocate", path_, number);
    return {};
  }

  [[nodiscard]] result<std::uint64_t> size() override {
    struct stat s{};
    if (::fstat(fd_.get(), &s) != 0) return failed("stat", path_, errno);
    return static_cast<std::uint64_t>(s.st_size);
  }

 private:
  std::string path_;
  descriptor fd_;
  const posix_files::syncs syncs_;
  std::optional<descriptor> through_; ///< empty until it is needed
  std::atomic<bool> is_synced_ = false;
};

class posix_lock final : public file_lock {
 public:
  explicit posix_lock(descriptor fd)
      : fd_(std::move(fd)) {}

 private:
  descriptor fd_;
};

/// Opens the file, or creates it if needed. The owner changes only if this call creates the file. So a link that the
/// directory's owner placed there gives no access to other files.
descriptor open_or_create(const std::string& path, int flags, posix_files::owner of_new) {
  const auto open = [&](int more) { return uninterrupted([&] { return ::open(path.c_str(), flags | more, 0640); }); };
  const bool given_away = of_new == posix_files::owner::directory && ::geteuid() == 0;
  if (!given_away) return descriptor(open(O_CREAT));
  for (int tries = 0; tries < 3; ++tries) { // another process may create or remove it meanwhile
    descriptor created(open(O_CREAT | O_EXCL));
    if (created.get() >= 0) {
      if (!give_to_owner_of(parent_of(path), created.get())) return descriptor(-1);
      return created;
    }
    if (errno != EEXIST || (flags & O_EXCL) != 0) return descriptor(-1);
    descriptor existing(open(O_NOFOLLOW));
    if (existing.get() >= 0 || errno != ENOENT) return existing;
  }
  return descriptor(-1);
}

/// Reads the pid of the process that holds the lock.
std::string holder_of(int fd) {
  char text[32] = {};
  const ssize_t got = ::pread(fd, text, sizeof text - 1, 0);
  const std::string_view digits(text, got > 0 ? static_cast<std::size_t>(got) : 0);
  const std::size_t end = digits.find_first_not_of("0123456789");
  const std::string_view pid = digits.substr(0, end);
  return pid.empty() ? std::string("another process") : std::format("the process with pid {}", pid);
}

} // namespace

result<std::unique_ptr<file>> posix_files::open(const std::string& path, mode m) {
  const auto open_existing = [&](int flags) {
    return descriptor(uninterrupted([&] { return ::open(path.c_str(), flags | O_CLOEXEC); }));
  };
  const auto open_new = [&](int flags) { return open_or_create(path, flags | O_RDWR | O_CLOEXEC, of_new_); };
  descriptor fd = m == mode::read     ? open_existing(O_RDONLY)
                  : m == mode::write  ? open_existing(O_RDWR)
                  : m == mode::create ? open_new(O_EXCL)
                                      : open_new(O_TRUNC);
  if (fd.get() < 0) return failed("open", path, errno);
  return std::unique_ptr<file>(std::make_unique<posix_file>(path, std::move(fd), syncs_));
}

result<void> posix_files::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return failed("rename", from, errno);
  return {};
}

result<void> posix_files::remove(const std::string& path) {
  struct stat s{};
  const bool large = ::lstat(path.c_str(), &s) == 0 && S_ISREG(s.st_mode) &&
                     static_cast<std::uint64_t>(s.st_size) >= file_reaper::large_bytes;
  descriptor fd(large ? ::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1);
  if (::unlink(path.c_str()) != 0) return failed("remove", path, errno);
  // The removal must be durable first. Otherwise a power cut could bring back the name with half of the file.
  if (fd.get() >= 0 && sync_directory(parent_of(path))) reaper_.take(fd.release());
  return {};
}

result<void> posix_files::sync_directory(const std::string& path) {
  const descriptor fd(uninterrupted([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
  if (fd.get() < 0) return failed("open", path, errno);
  if (syncs_ == syncs::skipped) return {};
  if (uninterrupted([&] { return ::fsync(fd.get()); }) != 0) return failed("fsync", path, errno);
  return {};
}

result<std::vector<std::string>> posix_files::list(const std::string& path) {
  struct closer {
    void operator()(DIR* d) const { ::closedir(d); }
  };
  const std::unique_ptr<DIR, closer> d(::opendir(path.c_str()));
  if (!d) return failed("open", path, errno);
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* e = ::readdir(d.get())) {
    const std::string_view name = e->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0) return failed("list", path, errno);
  std::sort(names.begin(), names.end());
  return names;
}

result<void> posix_files::make_directory(const std::string& path) {
  for (std::size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
    const std::string part = path.substr(0, slash);
    if (::mkdir(part.c_str(), 0750) == 0) {
      if (of_new_ == owner::directory && ::geteuid() == 0) {
        const descriptor made(::open(part.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
        if (made.get() < 0 || !give_to_owner_of(parent_of(part), made.get())) return failed("chown", part, errno);
      }
      const result<void> synced = sync_directory(parent_of(part));
      if (!synced) return synced;
    } else if (errno != EEXIST) {
      return failed("mkdir", part, errno);
    }
    if (slash == std::string::npos) break;
  }
  struct stat s{};
  if (::stat(path.c_str(), &s) != 0) return failed("stat", path, errno);
  if (!S_ISDIR(s.st_mode)) return error(error_code::io, path, "this is a file, but must be a directory");
  return {};
}

result<std::unique_ptr<file_lock>> posix_files::lock(const std::string& path) {
  descriptor fd = open_or_create(path, O_RDWR | O_CLOEXEC, of_new_);
  if (fd.get() < 0) return failed("open", path, errno);
  if (uninterrupted([&] { return ::flock(fd.get(), LOCK_EX | LOCK_NB); }) != 0) {
    if (errno != EWOULDBLOCK) return failed("lock", path, errno);
    return error(error_code::locked, path, std::format("{} holds the lock", holder_of(fd.get())));
  }
  const std::string pid = std::format("{}\n", ::getpid());
  if (::ftruncate(fd.get(), 0) != 0) return failed("truncate", path, errno);
  // The pid is only a hint for other processes. A full disk must not stop a daemon from starting.
  if (::pwrite(fd.get(), pid.data(), pid.size(), 0) < 0 && errno != ENOSPC && errno != EFBIG)
    return failed("write", path, errno);
  return std::unique_ptr<file_lock>(std::make_unique<posix_lock>(std::move(fd)));
}

result<std::uint64_t> posix_files::free_bytes(const std::string& path) {
  struct statvfs s{};
  if (uninterrupted([&] { return ::statvfs(path.c_str(), &s); }) != 0) return failed("statvfs", path, errno);
  return std::uint64_t{s.f_bavail} * s.f_frsize;
}

} // namespace quorumd::storage
