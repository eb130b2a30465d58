#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace quorumd::tls {

/// The SHA-256 of bytes that come in pieces.
class sha256 {
 public:
  static constexpr std::size_t digest_bytes = 32;

  sha256();
  void add(std::string_view bytes);
  /// Call it once, after the last piece.
  [[nodiscard]] std::string digest();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

} // namespace quorumd::tls
