#include "tests/sim/sim_files.hpp"

#include "tests/sim/fiber.hpp"

#include <cstddef>
#include <utility>

namespace quorumd::sim {

using storage::result;

namespace {

class slow_file final : public storage::file {
 public:
  explicit slow_file(std::unique_ptr<storage::file> under)
      : under_(std::move(under)) {}

  [[nodiscard]] const std::string& path() const override { return under_->path(); }
  [[nodiscard]] result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    fiber::pause();
    return under_->read(offset, into);
  }
  [[nodiscard]] result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
    fiber::pause();
    return under_->write(offset, bytes);
  }
  [[nodiscard]] result<void> sync() override {
    fiber::pause();
    return under_->sync();
  }
  [[nodiscard]] result<void> truncate(std::uint64_t bytes) override {
    fiber::pause();
    return under_->truncate(bytes);
  }
  [[nodiscard]] result<void> allocate(std::uint64_t bytes) override {
    fiber::pause();
    return under_->allocate(bytes);
  }
  [[nodiscard]] result<std::uint64_t> size() override {
    fiber::pause();
    return under_->size();
  }

 private:
  const std::unique_ptr<storage::file> under_;
};

} // namespace

bool sim_files::lacks_room_for(const std::string& name) {
  if (room_for_names_ == 0) return false;
  const result<std::uint64_t> free = under_.free_bytes(name);
  return free && *free < room_for_names_ && !under_.open(name, mode::read);
}

result<std::unique_ptr<storage::file>> sim_files::open(const std::string& path, mode m) {
  fiber::pause();
  if ((m == mode::create || m == mode::truncate) && lacks_room_for(path))
    return storage::error(storage::error_code::no_space, path, "the disk has no room for another file");
  result<std::unique_ptr<storage::file>> opened = under_.open(path, m);
  if (!opened) return opened;
  return std::unique_ptr<storage::file>(std::make_unique<slow_file>(std::move(*opened)));
}

result<void> sim_files::rename(const std::string& from, const std::string& to) {
  fiber::pause();
  if (lacks_room_for(to)) return storage::error(storage::error_code::no_space, from, "the disk has no room for a name");
  return under_.rename(from, to);
}

result<void> sim_files::remove(const std::string& path) {
  fiber::pause();
  return under_.remove(path);
}

result<void> sim_files::sync_directory(const std::string& path) {
  fiber::pause();
  return under_.sync_directory(path);
}

result<std::vector<std::string>> sim_files::list(const std::string& path) {
  fiber::pause();
  return under_.list(path);
}

result<void> sim_files::make_directory(const std::string& path) {
  fiber::pause();
  return under_.make_directory(path);
}

result<std::unique_ptr<storage::file_lock>> sim_files::lock(const std::string& path) {
  fiber::pause();
  return under_.lock(path);
}

result<std::uint64_t> sim_files::free_bytes(const std::string& path) {
  fiber::pause();
  return under_.free_bytes(path);
}

} // namespace quorumd::sim
