#pragma once

#include "coro/task.hpp"
#include "daemon/archive/failure.hpp"

#include <cstdint>
#include <vector>

namespace quorumd::archive {

/// S3's minimum. Some stores demand equal parts.
inline constexpr std::size_t part_bytes = std::size_t{5} * 1024 * 1024;

/// An object that is written in parts.
struct upload {
  std::string name;
  std::string id{};                 ///< the store's, from the first part on
  std::vector<std::string> parts{}; ///< the store's receipt for each
};

/// Holds objects, which appear whole or not at all. A name is FOLDER/NAME. Several coroutines of one loop may use it.
/// Views and pointers must stay valid until a call has ended.
class object_store {
 public:
  using visitor = std::function<void(std::string_view name)>;

  virtual ~object_store() = default;
  /// Visits the names in a folder, or with "" those of the folders. It may omit names up to `after`.
  [[nodiscard]] virtual coro::task<result<>> list(std::string folder, std::string after, visitor visit) = 0;
  /// Returns part_bytes, or fewer at the end.
  [[nodiscard]] virtual coro::task<result<std::string>> read(std::string name, std::uint64_t offset) = 0;
  /// Each part but the last has part_bytes. The last one makes the object durable, and replaces any of that name.
  [[nodiscard]] virtual coro::task<result<>> write(upload* to, std::string_view part, bool is_last) = 0;
  /// Succeeds if there is no such object.
  [[nodiscard]] virtual coro::task<result<>> remove(std::string name) = 0;
  /// Returns some or all uploads in the folder that have not ended.
  [[nodiscard]] virtual coro::task<result<std::vector<upload>>> unfinished(std::string folder) = 0;
  [[nodiscard]] virtual coro::task<result<>> abandon(upload u) = 0;
};

} // namespace quorumd::archive
