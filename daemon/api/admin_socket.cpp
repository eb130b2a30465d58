#include "daemon/api/admin_socket.hpp"

#include "consensus/types/number.hpp"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <format>
#include <system_error>
#include <utility>

namespace quorumd::api {
namespace {

std::string sentence(const std::string& what, const std::string& path, int error) {
  return std::format("the admin socket {}: {}: {}", path, what, std::strerror(error));
}

bool is_out_of_space(int error) {
  return error == ENOSPC || error == EDQUOT;
}

/// Splits `NAME:LEVEL`. The configuration has checked the level.
std::pair<std::string, kv::admin_level> split_level(const std::string& item) {
  using enum kv::admin_level;
  const std::size_t colon = item.find(':');
  const bool everything = colon == std::string::npos || item.ends_with(":all");
  return {item.substr(0, colon), everything ? all : item.ends_with(":operate") ? operate : read};
}

} // namespace

admin_socket::opened admin_socket::open(coro::loop& owner, coro::network& net, const std::string& path) {
  struct stat there{};
  if (::lstat(path.c_str(), &there) == 0 && !S_ISSOCK(there.st_mode))
    return {nullptr, nullptr,
            std::format("the admin socket {}: this path exists and is not a socket. Set listen.admin to another path",
                        path)};
  std::error_code ignored; // if the directory is missing, open() below reports it
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  const int lock = ::open((path + ".lock").c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
  if (const int why = errno; lock < 0)
    return {nullptr, nullptr, sentence("cannot open its lock", path, why), is_out_of_space(why)};
  if (::flock(lock, LOCK_EX | LOCK_NB) != 0) {
    ::close(lock);
    return {nullptr, nullptr,
            std::format("the admin socket {}: another daemon uses it. Set another listen.admin", path)};
  }
  // Its destructor removes the socket, which needs the lock.
  std::unique_ptr<admin_socket> socket(new admin_socket(path, lock));
  if (::unlink(path.c_str()) != 0 && errno != ENOENT)
    return {nullptr, nullptr, sentence("cannot remove the old socket", path, errno)};
  auto acceptor = net.listen_local(owner, path);
  if (!acceptor && acceptor.error() == boost::system::errc::filename_too_long)
    return {nullptr, nullptr,
            std::format("the admin socket {}: its file name is too long. Shorten it in listen.admin", path)};
  if (!acceptor)
    return {nullptr, nullptr, std::format("the admin socket {}: cannot listen: {}", path, acceptor.error().message()),
            is_out_of_space(acceptor.error().value())};
  if (::chmod(path.c_str(), 0666) != 0) return {nullptr, nullptr, sentence("cannot set its mode", path, errno)};
  return {std::move(socket), std::move(*acceptor), {}};
}

admin_socket::~admin_socket() {
  ::unlink(path_.c_str());
  ::close(lock_);
}

std::vector<std::string> admins::add(const std::vector<std::string>& users, const std::vector<std::string>& groups) {
  std::vector<std::string> unknown;
  for (const std::string& item : users) {
    const auto [name, level] = split_level(item);
    if (const auto id = parse_number<std::uint32_t>(name))
      users_.push_back({*id, level});
    else if (const passwd* found = ::getpwnam(name.c_str()))
      users_.push_back({found->pw_uid, level});
    else
      unknown.push_back(std::format("admin.users: this machine has no user '{}'", name));
  }
  for (const std::string& item : groups) {
    const auto [name, level] = split_level(item);
    if (const auto id = parse_number<std::uint32_t>(name))
      groups_.push_back({*id, level});
    else if (const ::group* found = ::getgrnam(name.c_str()))
      groups_.push_back({found->gr_gid, level});
    else
      unknown.push_back(std::format("admin.groups: this machine has no group '{}'", name));
  }
  return unknown;
}

std::optional<kv::admin_level> admins::judge(const coro::credentials& c) const {
  if (c.uid == 0 || c.uid == ::geteuid()) return kv::admin_level::all;
  std::optional<kv::admin_level> best;
  for (const grant& g : users_)
    if (g.id == c.uid) best = std::max(best, {g.level});
  for (const grant& g : groups_)
    if (g.id == c.gid || std::ranges::count(c.groups, g.id) != 0) best = std::max(best, {g.level});
  return best;
}

} // namespace quorumd::api
