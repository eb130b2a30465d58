#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <thread>

namespace quorumd::storage {

/// Gives the blocks of large removed files back to the volume, a few at a time, on a thread of its own. If the kernel
/// frees them all at once, every sync of the log waits meanwhile: 200 ms for 500 MB on a volume that discards blocks.
/// It is no job of a worker, because its pauses would delay that worker's other jobs.
/// A crash loses nothing, because the files have no names any more. Any thread may use it.
class file_reaper {
 public:
  static constexpr std::uint64_t large_bytes = std::uint64_t{16} << 20; ///< smaller files are not worth it
  static constexpr std::uint64_t step_bytes = std::uint64_t{2} << 20;
  static constexpr std::size_t files_max = 64;

  file_reaper() = default;
  file_reaper(const file_reaper&) = delete;
  file_reaper& operator=(const file_reaper&) = delete;
  /// Frees the rest at once.
  ~file_reaper();

  /// Takes a descriptor that is open for writing, of a file that was removed. It closes the descriptor at once if the
  /// file is small or has another name, if files_max wait, or if the volume needs the space. It never changes a file
  /// that somebody else has open.
  void take(int fd);
  /// The files that are not closed yet.
  [[nodiscard]] std::size_t waiting() const;

 private:
  void run();

  mutable std::mutex mutex_; // several workers remove files; no loop takes it, and it is free during each step
  std::condition_variable changed_;
  std::deque<int> files_; ///< the thread works on the first
  bool stopping_ = false;
  std::thread thread_; ///< starts with the first large file
};

} // namespace quorumd::storage
