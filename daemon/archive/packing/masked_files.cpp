#include "daemon/archive/packing/masked_files.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <sodium.h>
#include <vector>

namespace quorumd::archive {

namespace {

using mask_key = std::array<unsigned char, crypto_stream_xchacha20_KEYBYTES>;
using mask_nonce = std::array<unsigned char, crypto_stream_xchacha20_NONCEBYTES>;

/// The file begins with its nonce. The content follows on the next page.
constexpr std::uint64_t content_offset = 4096;

class masked_file final : public storage::file {
 public:
  masked_file(std::unique_ptr<storage::file> below, const mask_key& key, const mask_nonce& nonce)
      : below_(std::move(below))
      , key_(key)
      , nonce_(nonce) {}

  [[nodiscard]] const std::string& path() const override { return below_->path(); }

  storage::result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    storage::result<std::size_t> got = below_->read(content_offset + offset, into);
    if (got) mask(offset, into.first(*got));
    return got;
  }

  storage::result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
    std::vector<std::byte> masked(bytes.begin(), bytes.end());
    mask(offset, masked);
    return below_->write(content_offset + offset, masked);
  }

  storage::result<void> sync() override { return below_->sync(); }
  storage::result<void> truncate(std::uint64_t bytes) override { return below_->truncate(content_offset + bytes); }
  storage::result<void> allocate(std::uint64_t bytes) override { return below_->allocate(content_offset + bytes); }

  storage::result<std::uint64_t> size() override {
    const storage::result<std::uint64_t> whole = below_->size();
    if (!whole) return whole;
    return *whole - std::min(*whole, content_offset);
  }

 private:
  /// Masking twice gives the plain bytes. The cipher's stream can begin only at one of its blocks.
  void mask(std::uint64_t offset, std::span<std::byte> bytes) const {
    std::array<std::byte, 64> block{};
    const auto mask_blocks = [&](std::uint64_t at, std::span<std::byte> part) {
      auto* const raw = reinterpret_cast<unsigned char*>(part.data());
      crypto_stream_xchacha20_xor_ic(raw, raw, part.size(), nonce_.data(), at / block.size(), key_.data());
    };
    const std::size_t skipped = offset % block.size();
    const std::size_t leading = std::min(bytes.size(), block.size() - skipped);
    mask_blocks(offset, block);
    for (std::size_t i = 0; i != leading; ++i) bytes[i] ^= block[skipped + i];
    if (leading != bytes.size()) mask_blocks(offset + leading, bytes.subspan(leading));
  }

  const std::unique_ptr<storage::file> below_;
  const mask_key key_;
  const mask_nonce nonce_;
};

} // namespace

masked_files::masked_files(storage::file_system& below)
    : below_(below) {
  const bool is_ready = sodium_init() >= 0;
  QUORUMD_INVARIANT(is_ready, "the machine has a source of random numbers");
  randombytes_buf(key_.data(), key_.size());
}

storage::result<std::unique_ptr<storage::file>> masked_files::open(const std::string& path, mode m) {
  auto file = below_.open(path, m);
  const storage::result<std::uint64_t> size = file ? (*file)->size() : file.error();
  if (!size) return size.error();
  mask_nonce nonce{};
  storage::result<void> has_nonce;
  if (*size != 0) {
    has_nonce = storage::read_exactly(**file, 0, std::as_writable_bytes(std::span(nonce)));
  } else if (m != mode::read) {
    randombytes_buf(nonce.data(), nonce.size());
    has_nonce = (*file)->write(0, std::as_bytes(std::span(nonce)));
  }
  if (!has_nonce) return has_nonce.error();
  return std::unique_ptr<storage::file>(std::make_unique<masked_file>(std::move(*file), key_, nonce));
}

} // namespace quorumd::archive
