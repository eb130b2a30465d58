#include "consensus/storage/backup_file.hpp"

#include "consensus/types/little_endian.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <format>
#include <string_view>
#include <utility>

namespace quorumd::storage {
namespace {

constexpr std::string_view index_magic = "QDGROUPS";
constexpr std::size_t index_end_bytes = 16;
constexpr std::uint64_t parts_max = 1024;

class file_part final : public file {
 public:
  file_part(std::shared_ptr<file> whole, std::string path, std::uint64_t begin, std::uint64_t bytes)
      : whole_(std::move(whole))
      , path_(std::move(path))
      , begin_(begin)
      , bytes_(bytes) {}

  [[nodiscard]] const std::string& path() const override { return path_; }
  result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    if (offset >= bytes_) return std::size_t{0};
    return whole_->read(begin_ + offset, into.first(std::min<std::uint64_t>(into.size(), bytes_ - offset)));
  }
  result<std::uint64_t> size() override { return bytes_; }
  result<void> write(std::uint64_t, std::span<const std::byte>) override { return only_read(); }
  result<void> sync() override { return only_read(); }
  result<void> truncate(std::uint64_t) override { return only_read(); }
  result<void> allocate(std::uint64_t) override { return only_read(); }

 private:
  [[nodiscard]] error only_read() const { return {error_code::io, path(), "a backup is only read"}; }

  const std::shared_ptr<file> whole_;
  const std::string path_;
  const std::uint64_t begin_;
  const std::uint64_t bytes_;
};

error damaged_backup(const std::string& path, const char* what) {
  return {error_code::corrupt, path, std::format("the backup is damaged: {}", what)};
}

/// A file without an index has one part.
result<std::vector<std::uint64_t>> sizes_of_parts(file& f) {
  const result<std::uint64_t> size = f.size();
  if (!size) return size.error();
  std::array<std::byte, index_end_bytes> end{};
  if (*size < end.size()) return std::vector{*size};
  if (const auto got = read_exactly(f, *size - end.size(), end); !got) return got.error();
  if (!std::ranges::equal(std::span(end).last(8), std::as_bytes(std::span(index_magic)))) return std::vector{*size};
  const auto count = load_le<std::uint64_t>(end.data());
  if (count < 2 || count > parts_max || 8 * count > *size - end.size())
    return damaged_backup(f.path(), "its index cannot be read");
  std::vector<std::byte> index(8 * count);
  std::uint64_t left = *size - end.size() - index.size();
  if (const auto got = read_exactly(f, left, index); !got) return got.error();
  std::vector<std::uint64_t> sizes;
  for (std::size_t at = 0; at != index.size() && load_le<std::uint64_t>(&index[at]) <= left; at += 8)
    left -= sizes.emplace_back(load_le<std::uint64_t>(&index[at]));
  if (sizes.size() != count || left != 0) return damaged_backup(f.path(), "its index does not fit its size");
  return sizes;
}

} // namespace

std::unique_ptr<file> part_of(std::shared_ptr<file> whole, std::string path, std::uint64_t begin, std::uint64_t bytes) {
  return std::make_unique<file_part>(std::move(whole), std::move(path), begin, bytes);
}

std::string backup_index(std::span<const std::uint64_t> sizes) {
  std::vector<std::byte> bytes;
  for (const std::uint64_t size : sizes) append_le(bytes, size);
  append_le(bytes, std::uint64_t{sizes.size()});
  return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size()).append(index_magic);
}

result<std::vector<std::unique_ptr<snapshot_reader>>> open_backup(file_system& fs, const std::string& path) {
  auto opened = fs.open(path, file_system::mode::read);
  if (!opened) return opened.error();
  return open_backup(std::move(*opened));
}

result<std::vector<std::unique_ptr<snapshot_reader>>> open_backup(std::unique_ptr<file> f) {
  const std::shared_ptr<file> whole = std::move(f);
  const std::string& path = whole->path();
  const auto sizes = sizes_of_parts(*whole);
  if (!sizes) return sizes.error();
  std::vector<std::unique_ptr<snapshot_reader>> parts;
  for (std::uint64_t begin = 0; const std::uint64_t size : *sizes) {
    auto part = snapshot_reader::open(part_of(whole, path, std::exchange(begin, begin + size), size));
    if (!part) return part.error();
    parts.push_back(std::move(*part));
  }
  std::ranges::sort(parts, {}, [](const auto& p) { return p->info().group; });
  for (std::size_t i = 0; parts.size() > 1 && i != parts.size(); ++i)
    if (parts[i]->info().group.value() != i + 1 || parts[i]->info().cluster != parts.front()->info().cluster)
      return damaged_backup(path, "its parts are not the groups of one cluster");
  return parts;
}

} // namespace quorumd::storage
