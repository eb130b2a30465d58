#include "daemon/etcd_files/snapshot_input.hpp"

#include "consensus/storage/backup_file.hpp"
#include "daemon/etcd_files/archives.hpp"

#include <format>

namespace quorumd::etcd_files {

storage::result<std::unique_ptr<storage::file>> scratch_file(storage::file_system& files,
                                                             const std::string& directory) {
  for (std::uint64_t n = 0;; ++n) {
    const std::string path = storage::join(directory, std::format("quorumd-scratch-{}", n));
    auto file = files.open(path, storage::file_system::mode::create);
    if (!file && file.error().code == storage::error_code::exists) continue;
    if (!file) return file;
    if (auto nameless = files.remove(path); !nameless) return nameless.error();
    return file;
  }
}

storage::result<std::unique_ptr<storage::file>> snapshot_input::open(const std::string& path, mode m) {
  if (path != path_ || m != mode::read) return files_.open(path, m);
  if (!prepared_) prepared_ = prepare();
  if (prepared_->has_error()) return prepared_->error();
  return view();
}

storage::result<std::unique_ptr<storage::file>> snapshot_input::view() const {
  const auto bytes = content_->size();
  if (!bytes) return bytes.error();
  return storage::part_of(content_, path_, 0, *bytes);
}

storage::result<void> snapshot_input::prepare() {
  if (!content_) {
    auto opened = files_.open(path_, mode::read);
    if (!opened) return opened.error();
    content_ = std::move(*opened);
  }
  if (!is_archive(*content_)) return {};
  const auto archive = view();
  if (!archive) return archive.error();
  auto plain = scratch_file(files_, scratch_);
  if (!plain) return plain.error();
  content_ = std::move(*plain);
  return unpack_snapshot(**archive, *content_, progress_);
}

} // namespace quorumd::etcd_files
