#include "consensus/storage/new_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <format>
#include <utility>

namespace quorumd::storage {
namespace {

error failed_call(const char* call, const std::string& path) {
  const bool full = errno == ENOSPC || errno == EDQUOT || errno == EFBIG;
  return {full ? error_code::no_space : error_code::io, path, std::format("{}: {}", call, std::strerror(errno))};
}

} // namespace

result<std::unique_ptr<new_file>> new_file::create(file_system& files, const std::string& directory) {
  const auto adopt = [&](int fd, std::string part) -> result<std::unique_ptr<new_file>> {
    std::unique_ptr<new_file> made(new new_file(files, directory, fd, std::move(part)));
    auto content = files.open(made->path_, file_system::mode::write);
    if (!content) return content.error();
    made->content_ = std::move(*content);
    return made;
  };
  const int nameless = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0640);
  if (nameless >= 0) return adopt(nameless, {});
  if (errno != EOPNOTSUPP && errno != EISDIR && errno != EINVAL) return failed_call("open", directory);
  for (unsigned n = 0;; ++n) { // a command may have several
    std::string part = join(directory, std::format("quorumd-{}-{}.part", ::getpid(), n));
    const int named = ::open(part.c_str(), O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0640);
    if (named >= 0) return adopt(named, std::move(part));
    if (errno != EEXIST) return failed_call("open", part);
  }
}

new_file::new_file(file_system& files, std::string directory, int fd, std::string part)
    : files_(files)
    , directory_(std::move(directory))
    , fd_(fd)
    , part_(std::move(part))
    , path_(part_.empty() ? std::format("/proc/self/fd/{}", fd) : part_) {}

new_file::~new_file() {
  ::close(fd_);
  if (!part_.empty()) ::unlink(part_.c_str());
}

result<void> new_file::append(std::string_view bytes) {
  result<void> done = content_->write(size_, std::as_bytes(std::span(bytes)));
  if (done) done = content_->sync();
  if (done) {
    size_ += bytes.size();
    return {};
  }
  error why = done.error();
  why.path = directory_; // the file has no name yet
  return why;
}

result<void> new_file::publish(const std::string& name) {
  if (part_.empty()) { // link() does not replace a file, but rename() does
    std::string part = name + ".part";
    ::unlink(part.c_str());
    if (::linkat(AT_FDCWD, path_.c_str(), AT_FDCWD, part.c_str(), AT_SYMLINK_FOLLOW) != 0)
      return failed_call("link", part);
    part_ = std::move(part);
  }
  if (auto renamed = files_.rename(part_, name); !renamed) return renamed;
  part_.clear();
  return files_.sync_directory(directory_);
}

} // namespace quorumd::storage
