#pragma once

#include "consensus/storage/file.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace quorumd::sim {

/// A disk on which a job's calls take time. A job on a fiber pauses before each call, and the call sees the effects of
/// everything that happened meanwhile. Other callers are not delayed.
class sim_files final : public storage::file_system {
 public:
  /// `under` receives the calls and must outlive this object, but none of its files need be open.
  explicit sim_files(storage::file_system& under)
      : under_(under) {}
  /// Like XFS, it then neither creates nor renames a file unless so many bytes are free.
  void set_room_for_names(std::uint64_t bytes) { room_for_names_ = bytes; }

  [[nodiscard]] storage::result<std::unique_ptr<storage::file>> open(const std::string& path, mode m) override;
  [[nodiscard]] storage::result<void> rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] storage::result<void> remove(const std::string& path) override;
  [[nodiscard]] storage::result<void> sync_directory(const std::string& path) override;
  [[nodiscard]] storage::result<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] storage::result<void> make_directory(const std::string& path) override;
  [[nodiscard]] storage::result<std::unique_ptr<storage::file_lock>> lock(const std::string& path) override;
  [[nodiscard]] storage::result<std::uint64_t> free_bytes(const std::string& path) override;

 private:
  [[nodiscard]] bool lacks_room_for(const std::string& name);

  storage::file_system& under_;
  std::uint64_t room_for_names_ = 0;
};

} // namespace quorumd::sim
