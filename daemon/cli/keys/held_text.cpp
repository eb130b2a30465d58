#include "daemon/cli/keys/held_text.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

std::string folder_for_held_text() {
  const char* const named = std::getenv("TMPDIR");
  return named != nullptr && *named != '\0' ? named : "/tmp";
}

error held_text_failure() {
  const std::string why = std::strerror(errno);
  return usage(std::format("this input needs a temporary file in {}: {}. Set TMPDIR to another directory",
                           folder_for_held_text(), why));
}

} // namespace

result<void> held_text::append(std::string_view text) {
  rest_ += text;
  if (rest_.size() < memory_bytes_max) return {};
  if (!file_) {
    std::string path = folder_for_held_text() + "/quorumd-import-XXXXXX";
    const int fd = ::mkstemp(path.data());
    if (fd < 0) return held_text_failure();
    ::unlink(path.c_str());
    file_.reset(::fdopen(fd, "w+"));
    if (!file_) return held_text_failure();
  }
  if (std::fwrite(rest_.data(), 1, rest_.size(), file_.get()) != rest_.size() || std::fflush(file_.get()) != 0)
    return held_text_failure();
  rest_.clear();
  return {};
}

result<std::string> held_text::take() {
  constexpr std::size_t read_bytes = std::size_t{256} * 1024;
  if (file_) {
    if (!std::exchange(is_rewound_, true) && std::fseek(file_.get(), 0, SEEK_SET) != 0) return held_text_failure();
    std::string piece(read_bytes, '\0');
    piece.resize(std::fread(piece.data(), 1, piece.size(), file_.get()));
    if (std::ferror(file_.get()) != 0) return held_text_failure();
    if (!piece.empty()) return piece;
  }
  std::string last = std::move(rest_);
  clear();
  return last;
}

void held_text::clear() {
  file_.reset();
  rest_.clear();
  is_rewound_ = false;
}

} // namespace quorumd::cli
