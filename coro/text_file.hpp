#pragma once

#include <boost/system/error_code.hpp>
#include <boost/system/result.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::coro {

/// The category of the errors which say that a file is no text.
[[nodiscard]] const boost::system::error_category& text_category();

/// Turns a user's file into UTF-8, in pieces of any size. A byte order mark decides the encoding, and is removed.
/// Without a mark of UTF-16, all other bytes stay as they are. Line ends stay too, because in a value a CR is data.
class text_decoder {
 public:
  /// Appends the piece's text, up to the first error. A few bytes may wait for the next piece.
  void feed(std::string& out, std::string_view piece);
  /// Appends the rest, at the end of the file.
  void finish(std::string& out);

  /// Why the file is no text. After an error, the decoder appends nothing.
  [[nodiscard]] boost::system::error_code error() const { return error_; }
  [[nodiscard]] std::uint64_t error_line() const { return error_line_; }
  [[nodiscard]] bool is_utf16() const { return from_ == encoding::utf16_le || from_ == encoding::utf16_be; }

 private:
  enum class encoding : std::uint8_t { unknown, bytes, utf16_le, utf16_be };

  void take_mark(std::string& out);
  void convert_utf16(std::string& out);

  encoding from_ = encoding::unknown;
  std::string waiting_;
  boost::system::error_code error_;
  std::uint64_t error_line_ = 1;
};

/// Decodes a whole file that holds no values of keys. CR LF and CR become LF, and so does the CR CR LF of a
/// file that was converted twice. Joined files may have a byte order mark at the start of any line.
[[nodiscard]] boost::system::result<std::string> decode_text(std::string_view file);

/// Reads a small file that the user names. A pipe has its bytes only once, but a command may need them several times,
/// so the process remembers them. More than `bytes_max` bytes are `file_too_large`. Blocking; from any thread.
[[nodiscard]] boost::system::result<std::string> read_file_bytes(const std::string& path, std::size_t bytes_max);
/// The same, with decode_text().
[[nodiscard]] boost::system::result<std::string> read_text_file(const std::string& path, std::size_t bytes_max);
[[nodiscard]] boost::system::result<std::string> read_standard_input(std::size_t bytes_max);

} // namespace quorumd::coro
