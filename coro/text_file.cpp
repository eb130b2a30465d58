#include "coro/text_file.hpp"

#include <boost/system/error_code.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <mutex>

namespace quorumd::coro {
namespace {

using file_text = boost::system::result<std::string>;

boost::system::error_code file_failure(int number) {
  return {number, boost::system::generic_category()};
}

file_text text_of_descriptor(int fd, std::size_t bytes_max) {
  std::string text;
  std::array<char, 16384> block{};
  while (text.size() <= bytes_max) {
    const ssize_t n = ::read(fd, block.data(), block.size());
    if (n == 0) return text;
    if (n < 0 && errno != EINTR) return file_failure(errno);
    if (n > 0) text.append(block.data(), static_cast<std::size_t>(n));
  }
  return file_failure(EFBIG);
}

file_text text_of_path(const std::string& path, std::size_t bytes_max) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return file_failure(errno);
  file_text text = text_of_descriptor(fd, bytes_max);
  ::close(fd);
  return text;
}

} // namespace

file_text read_text_file(const std::string& path, std::size_t bytes_max) {
  struct stat s{};
  if (::stat(path.c_str(), &s) != 0 || !S_ISFIFO(s.st_mode)) return text_of_path(path, bytes_max);
  // A pipe can be read only once in a process, and any thread may ask for it.
  static std::mutex mutex;
  static std::map<std::string, file_text> texts;
  const std::lock_guard lock(mutex);
  if (const auto known = texts.find(path); known != texts.end()) return known->second;
  file_text text = text_of_path(path, bytes_max);
  if (text || text.error().value() == EFBIG) texts.emplace(path, text); // a failed open has consumed nothing
  return text;
}

file_text read_standard_input(std::size_t bytes_max) {
  static const file_text text = text_of_descriptor(STDIN_FILENO, bytes_max);
  return text;
}

} // namespace quorumd::coro
