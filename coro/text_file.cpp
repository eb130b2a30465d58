#include "coro/text_file.hpp"

#include <absl/strings/str_replace.h>
#include <boost/locale/utf.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <map>
#include <mutex>
#include <utility>

namespace quorumd::coro {
namespace {

using file_text = boost::system::result<std::string>;

boost::system::error_code file_failure(int number) {
  return {number, boost::system::generic_category()};
}

file_text bytes_of_descriptor(int fd, std::size_t bytes_max) {
  std::string text;
  std::array<char, 16384> block{};
  while (text.size() <= bytes_max) {
    const ssize_t n = ::read(fd, block.data(), block.size());
    if (n == 0) return text;
    if (n < 0 && errno != EINTR) return file_failure(errno);
    if (n > 0) text.append(block.data(), static_cast<std::size_t>(n));
  }
  return file_failure(EFBIG);
}

file_text bytes_of_path(const std::string& path, std::size_t bytes_max) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return file_failure(errno);
  file_text text = bytes_of_descriptor(fd, bytes_max);
  ::close(fd);
  return text;
}

enum class text_fault : std::uint8_t { zero_byte = 1, broken_utf16 };

class text_faults final : public boost::system::error_category {
 public:
  [[nodiscard]] const char* name() const noexcept override { return "quorumd.text"; }
  [[nodiscard]] std::string message(int fault) const override {
    if (fault == std::to_underlying(text_fault::broken_utf16))
      return "it has the byte order mark of UTF-16, but half of a character is missing. Save it as UTF-8";
    return "it has a zero byte at its start, so it is binary, UTF-32, or UTF-16 without a byte order mark. Save it "
           "as UTF-8";
  }
};

boost::system::error_code no_text(text_fault fault) {
  return {std::to_underlying(fault), text_category()};
}

} // namespace

const boost::system::error_category& text_category() {
  static const text_faults category;
  return category;
}

void text_decoder::feed(std::string& out, std::string_view piece) {
  if (from_ == encoding::unknown) {
    constexpr std::size_t front_bytes = 4; // the mark of UTF-16, and one character
    const std::string_view front = piece.substr(0, front_bytes - waiting_.size());
    waiting_ += front;
    piece.remove_prefix(front.size());
    if (waiting_.size() < front_bytes) return;
    take_mark(out);
  }
  if (error_) return;
  (is_utf16() ? waiting_ : out) += piece;
  if (is_utf16()) convert_utf16(out);
}

void text_decoder::finish(std::string& out) {
  if (from_ == encoding::unknown) take_mark(out); // less than one character of UTF-16 waits
  if (!error_ && !waiting_.empty()) error_ = no_text(text_fault::broken_utf16);
}

void text_decoder::take_mark(std::string& out) {
  const std::string front = waiting_.substr(0, 2);
  from_ = front == "\xff\xfe" ? encoding::utf16_le : front == "\xfe\xff" ? encoding::utf16_be : encoding::bytes;
  waiting_.erase(0, is_utf16() ? 2 : waiting_.starts_with("\xef\xbb\xbf") ? 3 : 0);
  if (is_utf16() ? waiting_ == std::string(2, '\0') : front.contains('\0'))
    error_ = no_text(text_fault::zero_byte);
  else if (!is_utf16())
    out += std::exchange(waiting_, {});
}

/// glibc's iconv would need its modules at run time, so Boost.Locale converts.
void text_decoder::convert_utf16(std::string& out) {
  namespace utf = boost::locale::utf;
  std::u16string units(waiting_.size() / 2, u'\0');
  std::memcpy(units.data(), waiting_.data(), 2 * units.size());
  if ((from_ == encoding::utf16_be) != (std::endian::native == std::endian::big))
    for (char16_t& unit : units) unit = std::byteswap(unit);
  auto done = units.begin();
  for (auto at = done; at != units.end(); done = at) {
    const utf::code_point character = utf::utf_traits<char16_t>::decode(at, units.end());
    if (character == utf::illegal) error_ = no_text(text_fault::broken_utf16);
    if (character == utf::illegal || character == utf::incomplete) break;
    if (character == '\n') ++error_line_;
    utf::utf_traits<char>::encode(character, std::back_inserter(out));
  }
  waiting_.erase(0, 2 * static_cast<std::size_t>(done - units.begin()));
}

file_text decode_text(std::string_view file) {
  std::string text;
  text_decoder decoder;
  decoder.feed(text, file);
  decoder.finish(text);
  if (decoder.error()) return decoder.error();
  absl::StrReplaceAll({{"\r\r\n", "\n"}, {"\r\n", "\n"}, {"\r", "\n"}}, &text);
  absl::StrReplaceAll({{"\n\xef\xbb\xbf", "\n"}}, &text);
  return text;
}

file_text read_file_bytes(const std::string& path, std::size_t bytes_max) {
  struct stat s{};
  if (::stat(path.c_str(), &s) != 0 || !S_ISFIFO(s.st_mode)) return bytes_of_path(path, bytes_max);
  // A pipe can be read only once in a process, and any thread may ask for it.
  static std::mutex mutex;
  static std::map<std::string, file_text> texts;
  const std::lock_guard lock(mutex);
  if (const auto known = texts.find(path); known != texts.end()) return known->second;
  file_text text = bytes_of_path(path, bytes_max);
  if (text || text.error().value() == EFBIG) texts.emplace(path, text); // a failed open has consumed nothing
  return text;
}

file_text read_text_file(const std::string& path, std::size_t bytes_max) {
  file_text bytes = read_file_bytes(path, bytes_max);
  if (!bytes) return bytes;
  file_text text = decode_text(*bytes);
  ::explicit_bzero(bytes->data(), bytes->size()); // the file may hold a private key
  return text;
}

file_text read_standard_input(std::size_t bytes_max) {
  static const file_text bytes = bytes_of_descriptor(STDIN_FILENO, bytes_max);
  return bytes ? decode_text(*bytes) : bytes;
}

} // namespace quorumd::coro
