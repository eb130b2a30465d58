#include "daemon/cli/keys/draft.hpp"

#include "config/exit_codes.hpp"
#include "coro/text_file.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/kv/command.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <format>
#include <fstream>

namespace quorumd::cli {
namespace {

std::string extension_of_key(std::string_view key) {
  constexpr std::size_t letters_max = 8;
  const std::size_t dot = key.rfind('.');
  if (dot == std::string_view::npos) return {};
  const std::string_view letters = key.substr(dot + 1);
  const bool is_plain = letters.size() <= letters_max && std::ranges::all_of(letters, absl::ascii_isalnum);
  return is_plain ? std::string(key.substr(dot)) : std::string();
}

} // namespace

draft::~draft() {
  std::error_code ignored; // the system cleans its temporary directory
  if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
}

result<void> draft::create(std::string_view key, std::string_view value) {
  std::string folder = std::filesystem::absolute(temporary_directory()) / "quorumd-edit-XXXXXX";
  const auto failed = [&folder] {
    return error(config::exit_code::disk,
                 std::format("{}: {}. Set TMPDIR to another directory", folder, std::strerror(errno)));
  };
  if (::mkdtemp(folder.data()) == nullptr) return failed();
  folder_ = folder;
  file_ = folder_ / ("value" + extension_of_key(key));
  original_ = value;
  std::ofstream out(file_, std::ios::binary);
  out << value;
  out.close();
  return out ? result<void>() : failed();
}

std::vector<std::string> draft::editor() const {
  std::string command = "vi";
  for (const char* const name : {"EDITOR", "VISUAL"})
    if (const char* const set = std::getenv(name); set != nullptr && *set != '\0') command = set;
  // The variable may have options. Without the trap, the shell would die of a Ctrl-C that the editor handles.
  return {"/bin/sh", "-c", std::format("trap : INT QUIT; {} \"$1\"", command), "sh", file_};
}

result<std::string> draft::read() const {
  auto text = coro::read_file_bytes(file_, kv::widest_limits.bytes);
  if (!text) return usage(std::format("the edited file cannot be read: {}", text.error().message()));
  if (original_.ends_with('\n') || !text->ends_with('\n')) return std::move(*text);
  if (*text == original_ + '\n') return original_;
  if (original_.contains('\0')) return std::move(*text); // in binary data, the byte is no line end
  text->pop_back();
  if (text->ends_with('\r') && !original_.ends_with('\r')) text->pop_back();
  return std::move(*text);
}

std::string draft::keep() {
  folder_.clear();
  return file_;
}

} // namespace quorumd::cli
