#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::tls {

/// Notices changes of files that belong together, such as a certificate and its key.
class watched_files {
 public:
  /// Call it before the files are read.
  void watch(std::vector<std::string> paths) {
    paths_ = std::move(paths);
    read_ = signature();
  }
  /// Whether these are other files than those of watch(), or have changed since.
  [[nodiscard]] bool differ_from(const std::vector<std::string>& paths) const {
    return paths != paths_ || signature() != read_;
  }
  /// Whether they have changed since watch(), but not since the last call. So all of them were replaced.
  [[nodiscard]] bool have_changed() {
    const std::vector<std::int64_t> now = signature();
    return std::exchange(last_, now) == now && now != read_;
  }

 private:
  [[nodiscard]] std::vector<std::int64_t> signature() const {
    std::vector<std::int64_t> out;
    for (const std::string& path : paths_) {
      struct stat file{};
      if (::stat(path.c_str(), &file) != 0) file = {};
      out.insert(out.end(),
                 {file.st_ctim.tv_sec, file.st_ctim.tv_nsec, file.st_size, static_cast<std::int64_t>(file.st_ino)});
    }
    return out;
  }

  std::vector<std::string> paths_;
  std::vector<std::int64_t> read_;
  std::vector<std::int64_t> last_;
};

} // namespace quorumd::tls
