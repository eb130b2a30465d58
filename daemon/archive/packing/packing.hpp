#pragma once

#include "daemon/archive/packing/age.hpp"

#include <memory>
#include <optional>

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace quorumd::archive {

/// Compresses a stream with zstd, and encrypts it if there are recipients.
class packer {
 public:
  explicit packer(const age_keys& recipients);
  packer(const packer&) = delete;
  ~packer();

  void add(std::string_view bytes) { compress(bytes, false); }
  void finish();
  /// The caller removes the bytes that it has stored.
  [[nodiscard]] std::string& output() { return out_; }

 private:
  void compress(std::string_view bytes, bool ends);

  ZSTD_CCtx_s* const zstd_;
  std::string buffer_;
  std::string out_;
  std::optional<age_encryptor> age_;
};

/// Reverses a packer. The sink's bytes are right only if finish() succeeds.
class unpacker {
 public:
  /// `identities` is null if the stream is not encrypted.
  unpacker(const age_keys* identities, byte_sink to);
  unpacker(const unpacker&) = delete;
  ~unpacker();

  [[nodiscard]] result<> add(std::string_view bytes) { return age_ ? age_->add(bytes) : expand(bytes); }
  [[nodiscard]] result<> finish();

 private:
  [[nodiscard]] result<> expand(std::string_view bytes);

  ZSTD_DCtx_s* const zstd_;
  const byte_sink sink_;
  std::string buffer_;
  std::optional<age_decryptor> age_;
  bool is_whole_ = false;
};

} // namespace quorumd::archive
