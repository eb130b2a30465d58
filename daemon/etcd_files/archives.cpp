#include "daemon/etcd_files/archives.hpp"

#include "consensus/storage/snapshot_format.hpp"
#include "daemon/etcd_files/bolt_format.hpp"

#include <minizip/unzip.h>
#include <zlib.h>

#include <cstdint>
#include <format>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::etcd_files {
namespace {

constexpr std::string_view gzip_magic = "\x1f\x8b";
constexpr std::string_view zip_magic = "PK\3\4";
constexpr std::size_t unpacked_piece_bytes = std::size_t{1} << 20;
constexpr std::size_t telling_bytes = page_head_bytes + sizeof bolt_magic;

bool begins_with(storage::file& f, std::string_view magic) {
  std::string head(magic.size(), '\0');
  return storage::read_exactly(f, 0, room_in(head)) && head == magic;
}

/// The program that has compressed the file, if quorumd cannot unpack it; else empty.
std::string other_compressor(storage::file& f) {
  if (begins_with(f, "\xfd\x37zXZ")) return "xz";
  if (begins_with(f, "\x28\xb5\x2f\xfd")) return "zstd";
  if (begins_with(f, "\x04\x22\x4d\x18")) return "lz4";
  return begins_with(f, "BZh") ? "bzip2" : "";
}

bool begins_snapshot(std::string_view head) {
  return head.size() >= telling_bytes && (number_at<std::uint32_t>(head, page_head_bytes) == bolt_magic ||
                                          storage::peek_snapshot_header_bytes(std::as_bytes(std::span(head))));
}

storage::error bad_archive(const storage::file& f, const std::string& why) {
  return {storage::error_code::corrupt, f.path(), why};
}

storage::error no_snapshot_in(const storage::file& f) {
  return {storage::error_code::not_found, f.path(),
          "the archive has no snapshot of quorumd or etcd. If it has a tar file or another archive, unpack it first"};
}

/// Reads all members of a gzip file as one stream.
class gzip_reader {
 public:
  explicit gzip_reader(storage::file& f)
      : file_(f)
      , state_(inflateInit2(&stream_, 16 + MAX_WBITS)) {} // 16: with gzip's header and checksum
  gzip_reader(const gzip_reader&) = delete;
  gzip_reader& operator=(const gzip_reader&) = delete;
  ~gzip_reader() { ::inflateEnd(&stream_); }

  /// Fills the piece, and shortens it at the end of the content.
  storage::result<void> read(std::string& piece) {
    stream_.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream_.avail_out = static_cast<uInt>(piece.size());
    while (stream_.avail_out != 0) {
      if (auto filled = refill(); !filled) return filled;
      if (state_ == Z_STREAM_END && (stream_.avail_in == 0 || *stream_.next_in == 0)) break; // zeros are padding
      if (state_ == Z_STREAM_END) ::inflateReset(&stream_);
      state_ = ::inflate(&stream_, Z_NO_FLUSH);
      if (state_ == Z_BUF_ERROR) return bad_archive(file_, "the gzip file is cut off");
      if (state_ != Z_OK && state_ != Z_STREAM_END)
        return bad_archive(file_, std::format("the gzip file is damaged: {}",
                                              stream_.msg != nullptr ? stream_.msg : ::zError(state_)));
    }
    piece.resize(piece.size() - stream_.avail_out);
    return {};
  }

 private:
  storage::result<void> refill() {
    if (stream_.avail_in != 0) return {};
    const auto got = file_.read(at_, room_in(input_));
    if (!got) return got.error();
    at_ += *got;
    stream_.next_in = reinterpret_cast<Bytef*>(input_.data());
    stream_.avail_in = static_cast<uInt>(*got);
    return {};
  }

  storage::file& file_;
  z_stream stream_{};
  int state_;
  std::string input_ = std::string(unpacked_piece_bytes, '\0');
  std::uint64_t at_ = 0;
};

/// Reads one file of a zip file.
class zip_reader {
 public:
  zip_reader(storage::file& f, std::uint64_t bytes)
      : file_(f)
      , bytes_(bytes) {
    zlib_filefunc64_def calls{};
    calls.opaque = this;
    calls.zopen64_file = [](void* self, const void*, int) { return self; };
    calls.zread_file = [](void* self, void*, void* into, uLong size) -> uLong {
      return static_cast<zip_reader*>(self)->read_raw({static_cast<std::byte*>(into), size});
    };
    calls.ztell64_file = [](void* self, void*) -> ZPOS64_T { return static_cast<zip_reader*>(self)->at_; };
    calls.zseek64_file = [](void* self, void*, ZPOS64_T offset, int from) {
      zip_reader& z = *static_cast<zip_reader*>(self);
      z.at_ = offset + (from == ZLIB_FILEFUNC_SEEK_CUR ? z.at_ : from == ZLIB_FILEFUNC_SEEK_END ? z.bytes_ : 0);
      return z.at_ <= z.bytes_ ? 0L : -1L;
    };
    calls.zclose_file = calls.zerror_file = [](void*, void*) { return 0; };
    zip_.reset(::unzOpen2_64(f.path().c_str(), &calls));
  }
  zip_reader(const zip_reader&) = delete;
  zip_reader& operator=(const zip_reader&) = delete;

  /// Finds the snapshot by its content, because each tool names it differently.
  storage::result<void> open_snapshot() {
    if (!zip_) return failure();
    std::optional<unz64_file_pos> found;
    for (int at = ::unzGoToFirstFile(zip_.get()); at != UNZ_END_OF_LIST_OF_FILE; at = ::unzGoToNextFile(zip_.get())) {
      if (at != UNZ_OK) return failure();
      std::string head(telling_bytes, '\0');
      if (auto opened = open_current(); !opened) return opened;
      if (auto got = read(head); !got) return got;
      if (!begins_snapshot(head)) continue;
      if (found)
        return storage::error(storage::error_code::not_found, file_.path(),
                              "the zip file has several snapshots. Unpack the one that you want");
      if (::unzGetFilePos64(zip_.get(), &found.emplace()) != UNZ_OK) return failure();
    }
    if (!found) return no_snapshot_in(file_);
    if (::unzGoToFilePos64(zip_.get(), &*found) != UNZ_OK) return failure();
    return open_current();
  }

  /// Fills the piece, and shortens it at the end of the content.
  storage::result<void> read(std::string& piece) {
    const int got = ::unzReadCurrentFile(zip_.get(), piece.data(), static_cast<unsigned>(piece.size()));
    if (got < 0) return failure();
    piece.resize(static_cast<std::size_t>(got));
    // Closing compares the checksum, but only if the content has its full length.
    if (got == 0 && (::unzeof(zip_.get()) != 1 || ::unzCloseCurrentFile(zip_.get()) != UNZ_OK)) return failure();
    return {};
  }

 private:
  storage::result<void> open_current() {
    unz_file_info64 about{};
    if (::unzGetCurrentFileInfo64(zip_.get(), &about, nullptr, 0, nullptr, 0, nullptr, 0) != UNZ_OK) return failure();
    if ((about.flag & 1) != 0 || (about.compression_method != 0 && about.compression_method != Z_DEFLATED))
      return storage::error(storage::error_code::not_found, file_.path(),
                            "the zip file is encrypted, or uses another method than deflate. Unpack it first");
    if (::unzOpenCurrentFile(zip_.get()) != UNZ_OK) return failure();
    return {};
  }

  std::size_t read_raw(std::span<std::byte> into) {
    const auto got = file_.read(at_, into);
    if (!got) {
      disk_error_ = got.error();
      return 0;
    }
    at_ += *got;
    return *got;
  }

  [[nodiscard]] storage::error failure() const {
    return disk_error_.value_or(bad_archive(file_, "the zip file is damaged or cut off"));
  }

  storage::file& file_;
  const std::uint64_t bytes_;
  std::uint64_t at_ = 0;
  std::optional<storage::error> disk_error_;
  std::unique_ptr<void, int (*)(unzFile)> zip_{nullptr, ::unzClose};
};

template <class Reader>
storage::result<void> copy_unpacked(const storage::file& archive, Reader& from, storage::file& to,
                                    const storage::snapshot_progress& progress) {
  std::string piece(unpacked_piece_bytes, '\0');
  for (std::uint64_t at = 0; !piece.empty(); at += piece.size()) {
    if (auto got = from.read(piece); !got) return got;
    if (at == 0 && !begins_snapshot(piece)) return no_snapshot_in(archive);
    if (auto written = to.write(at, std::as_bytes(std::span(piece))); !written) return written;
    if (progress) progress(at, 0);
  }
  return {};
}

} // namespace

bool is_archive(storage::file& f) {
  return begins_with(f, gzip_magic) || begins_with(f, zip_magic) || !other_compressor(f).empty();
}

storage::result<void> unpack_snapshot(storage::file& archive, storage::file& to,
                                      const storage::snapshot_progress& progress) {
  if (const std::string program = other_compressor(archive); !program.empty())
    return storage::error(storage::error_code::not_found, archive.path(),
                          std::format("only gzip and zip files are read. Unpack this one with '{} -d' first", program));
  if (begins_with(archive, gzip_magic)) {
    gzip_reader gzip(archive);
    return copy_unpacked(archive, gzip, to, progress);
  }
  const auto bytes = archive.size();
  if (!bytes) return bytes.error();
  zip_reader zip(archive, *bytes);
  if (auto opened = zip.open_snapshot(); !opened) return opened;
  return copy_unpacked(archive, zip, to, progress);
}

} // namespace quorumd::etcd_files
