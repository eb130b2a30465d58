#include "daemon/archive/packing/packing.hpp"

#include "consensus/types/invariant.hpp"

#include <zstd.h>

#include <format>

namespace quorumd::archive {

packer::packer(const age_keys& recipients)
    : zstd_(ZSTD_createCCtx())
    , buffer_(ZSTD_CStreamOutSize(), '\0') {
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_compressionLevel, 1); // the archiver shares its machine with a member
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_checksumFlag, 1);
  if (!recipients.empty()) age_.emplace(recipients, out_);
}

packer::~packer() {
  ZSTD_freeCCtx(zstd_);
}

void packer::compress(std::string_view bytes, bool ends) {
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  for (std::size_t left = 1; in.pos != in.size || (ends && left != 0);) {
    ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
    left = ZSTD_compressStream2(zstd_, &out, &in, ends ? ZSTD_e_end : ZSTD_e_continue);
    QUORUMD_INVARIANT(ZSTD_isError(left) == 0, "zstd compresses any bytes");
    if (age_)
      age_->add({buffer_.data(), out.pos});
    else
      out_.append(buffer_, 0, out.pos);
  }
}

void packer::finish() {
  compress({}, true);
  if (age_) age_->finish();
}

unpacker::unpacker(const age_keys* identities, byte_sink to)
    : zstd_(ZSTD_createDCtx())
    , sink_(std::move(to))
    , buffer_(ZSTD_DStreamOutSize(), '\0') {
  if (identities != nullptr) age_.emplace(*identities, [this](std::string_view bytes) { return expand(bytes); });
}

unpacker::~unpacker() {
  ZSTD_freeDCtx(zstd_);
}

/// zstd keeps the last byte of a frame in the input until all output is taken.
result<> unpacker::expand(std::string_view bytes) {
  for (ZSTD_inBuffer in{bytes.data(), bytes.size(), 0}; in.pos != in.size;) {
    ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
    const std::size_t left = ZSTD_decompressStream(zstd_, &out, &in);
    if (ZSTD_isError(left) != 0) return damaged(std::format("it is damaged: {}", ZSTD_getErrorName(left)));
    is_whole_ = left == 0;
    if (auto taken = sink_({buffer_.data(), out.pos}); !taken) return taken;
  }
  return {};
}

result<> unpacker::finish() {
  if (auto last = age_ ? age_->finish() : result<>(); !last) return last;
  return is_whole_ ? result<>() : damaged("it is truncated");
}

} // namespace quorumd::archive
