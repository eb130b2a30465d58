#include "daemon/cli/framework/access/streams.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/number.hpp"
#include "daemon/archive/packing/masked_files.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/server/options.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <format>
#include <optional>
#include <span>

namespace quorumd::cli {
namespace {

constexpr std::size_t stream_piece_bytes = std::size_t{256} * 1024;

/// The descriptor that the path names. Opening such a path again fails for a socket, and for another user's pipe.
std::optional<int> descriptor_of(std::string_view path, int for_dash) {
  if (path == "-") return for_dash;
  if (path == "/dev/stdin") return STDIN_FILENO;
  if (path == "/dev/stdout") return STDOUT_FILENO;
  if (path == "/dev/stderr") return STDERR_FILENO;
  for (const std::string_view folder : {"/dev/fd/", "/proc/self/fd/"})
    if (path.starts_with(folder)) return parse_number<int>(path.substr(folder.size()));
  return std::nullopt;
}

result<int> open_stream(const std::string& path, const std::string& name, bool writes) {
  const std::optional<int> own = descriptor_of(path, writes ? STDOUT_FILENO : STDIN_FILENO);
  const int fd = own ? ::fcntl(*own, F_DUPFD_CLOEXEC, 0)
                     : ::open(path.c_str(), (writes ? O_WRONLY : O_RDONLY) | O_CLOEXEC | O_NOCTTY);
  if (fd < 0) return usage(std::format("{}: {}", name, std::strerror(errno)));
  if (::isatty(fd) != 1) return fd;
  ::close(fd);
  return usage(std::format("{} is a terminal, and the data is binary. Use a pipe, or name a file", name));
}

/// Whether to repeat the call that has failed. Another program may have made the stream non-blocking.
bool is_ready_again(int fd, short events) {
  pollfd p{.fd = fd, .events = events, .revents = 0};
  return errno == EINTR || (errno == EAGAIN && (::poll(&p, 1, -1) >= 0 || errno == EINTR));
}

result<std::unique_ptr<storage::file>> spool(storage::file_system& files, int fd, const std::string& name) {
  const auto no_copy = [&](const storage::error& e) {
    return error(config::exit_code::disk,
                 std::format("cannot keep a copy of {}: {}. Set TMPDIR to another directory", name, e.message()));
  };
  auto copy = etcd_files::scratch_file(files, temporary_directory());
  if (!copy) return no_copy(copy.error());
  std::string piece(stream_piece_bytes, '\0');
  for (std::uint64_t at = 0;;) {
    const ssize_t got = ::read(fd, piece.data(), piece.size());
    if (got < 0 && is_ready_again(fd, POLLIN)) continue;
    if (got < 0) return error(config::exit_code::disk, std::format("{}: {}", name, std::strerror(errno)));
    if (got == 0 && at == 0) return usage(std::format("{} is empty", name));
    if (got == 0) return std::move(*copy);
    const auto bytes = std::as_bytes(std::span(piece)).first(static_cast<std::size_t>(got));
    if (auto written = (*copy)->write(at, bytes); !written) return no_copy(written.error());
    at += bytes.size();
  }
}

result<std::unique_ptr<etcd_files::snapshot_input>> open_seekable(storage::file_system& files,
                                                                  const std::string& path) {
  // A file behind a descriptor needs no copy, and a device such as /dev/zero has no end.
  struct stat s{};
  const bool seeks = path != "-" && ::stat(path.c_str(), &s) == 0 && !S_ISFIFO(s.st_mode) && !S_ISSOCK(s.st_mode);
  if (seeks || !is_stream(path))
    return std::make_unique<etcd_files::snapshot_input>(files, path, temporary_directory());
  const std::string name = path == "-" ? "standard input" : path;
  const result<int> fd = open_stream(path, name, false);
  if (!fd) return fd.error();
  auto copy = spool(files, *fd, name);
  ::close(*fd);
  if (!copy) return copy.error();
  return std::make_unique<etcd_files::snapshot_input>(files, name, temporary_directory(), nullptr, std::move(*copy));
}

/// Decrypts the file, and unpacks what it holds. Neither step leaves plain text on a disk.
result<std::unique_ptr<storage::file>> masked_copy(storage::file_system& files, storage::file& encrypted,
                                                   const archive::age_keys& identities, const std::string& name) {
  const auto no_copy = [](const storage::error& e) {
    return error(config::exit_code::disk, std::format("{}. Set TMPDIR to another directory", e.message()));
  };
  archive::masked_files masked(files);
  auto content = etcd_files::scratch_file(masked, temporary_directory());
  if (!content) return no_copy(content.error());
  if (const auto done = decrypt_file(encrypted, identities, **content); !done)
    return error_of({done.error().is, std::format("{}: {}", name, done.error().text)});
  etcd_files::snapshot_input unpacking(masked, name, temporary_directory(), nullptr, std::move(*content));
  auto unpacked = unpacking.open(name, storage::file_system::mode::read);
  if (!unpacked) return error(daemon::exit_code_of(unpacked.error()), unpacked.error().message());
  return std::move(*unpacked);
}

} // namespace

bool is_stream(const std::string& path) {
  struct stat s{};
  return descriptor_of(path, 0) || (::stat(path.c_str(), &s) == 0 && (S_ISFIFO(s.st_mode) || S_ISCHR(s.st_mode)));
}

std::string temporary_directory() {
  if (const char* const named = std::getenv("TMPDIR"); named != nullptr && *named != '\0') return named;
  for (const char* usual : {"/var/tmp", "/tmp", "/dev/shm"}) // /tmp is often in memory
    if (::access(usual, W_OK) == 0) return usual;
  return ".";
}

result<std::unique_ptr<etcd_files::snapshot_input>> open_snapshot_input(storage::file_system& files,
                                                                        const std::string& path, const invocation& in) {
  auto input = open_seekable(files, path);
  if (!input) return input;
  const std::string name = (*input)->path();
  const auto file = (*input)->open(name, storage::file_system::mode::read);
  if (!file || !is_encrypted(**file)) return input;
  const auto identities = archive::read_identities(in.all("identity"));
  if (!identities) return error_of(identities.error());
  auto plain = masked_copy(files, **file, *identities, name);
  if (!plain) return plain.error();
  return std::make_unique<etcd_files::snapshot_input>(files, name, temporary_directory(), nullptr, std::move(*plain));
}

result<std::unique_ptr<output_stream>> output_stream::open(const std::string& path) {
  std::string name = path == "-" ? "standard output" : path;
  const result<int> fd = open_stream(path, name, true);
  if (!fd) return fd.error();
  return std::unique_ptr<output_stream>(new output_stream(std::move(name), *fd));
}

output_stream::~output_stream() {
  ::close(fd_);
}

bool output_stream::is_standard_output() const {
  struct stat own{};
  struct stat standard{};
  return ::fstat(fd_, &own) == 0 && ::fstat(STDOUT_FILENO, &standard) == 0 && own.st_dev == standard.st_dev &&
         own.st_ino == standard.st_ino;
}

storage::result<void> output_stream::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t put = ::write(fd_, bytes.data(), bytes.size());
    if (put < 0 && is_ready_again(fd_, POLLOUT)) continue;
    if (put < 0)
      return storage::error(storage::error_code::io, name_,
                            std::format("the output is incomplete: {}", std::strerror(errno)));
    bytes.remove_prefix(static_cast<std::size_t>(put));
  }
  return {};
}

storage::result<void> output_stream::copy(storage::file& from) {
  std::string piece(stream_piece_bytes, '\0');
  for (std::uint64_t at = 0; !piece.empty(); at += piece.size()) {
    const auto got = from.read(at, std::as_writable_bytes(std::span(piece)));
    if (!got) return got.error();
    piece.resize(*got);
    if (auto written = write(piece); !written) return written;
  }
  if (::fsync(fd_) == 0 || errno == EINVAL || errno == EROFS) return {};
  return storage::error(storage::error_code::io, name_, std::format("fsync: {}", std::strerror(errno)));
}

} // namespace quorumd::cli
