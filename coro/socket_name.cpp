#include "coro/socket_name.hpp"

#include <fcntl.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <format>
#include <utility>

namespace quorumd::coro {

socket_name::socket_name(const std::string& path) {
  std::string name = path;
  const std::size_t slash = path.rfind('/');
  if (name.size() >= sizeof(sockaddr_un::sun_path) && slash != std::string::npos) {
    directory_ = ::open(path.substr(0, slash + 1).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory_ < 0) {
      error_.assign(errno, boost::system::system_category());
      return;
    }
    name = std::format("/proc/self/fd/{}{}", directory_, path.substr(slash));
  }
  if (name.size() >= sizeof(sockaddr_un::sun_path))
    error_.assign(ENAMETOOLONG, boost::system::system_category());
  else
    text_ = std::move(name);
}

socket_name::~socket_name() {
  if (directory_ >= 0) ::close(directory_);
}

} // namespace quorumd::coro
