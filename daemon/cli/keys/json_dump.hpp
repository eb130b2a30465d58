#pragma once

#include "daemon/cli/framework/terminal/json_output.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {

/// Reads the JSON of `etcdctl get -w json`, `consul kv export` and `quorumd get -w json`. A document may have any size,
/// and several may follow each other.
class json_dump {
 public:
  json_dump();
  ~json_dump();

  /// Whether a file with this first line is such a document.
  [[nodiscard]] static bool begins_with(std::string_view line);

  /// Takes text from the front of `input` until a pair is complete. Returns nothing if it needs more, or at the end.
  [[nodiscard]] result<std::optional<json_pair>> next(std::string_view& input, bool is_last);
  /// The line and the entry that were read last, for messages.
  [[nodiscard]] std::string place(std::uint64_t lines_before) const;
  /// Says what the document had and the pairs lack.
  [[nodiscard]] std::vector<std::string> notes() const;

 private:
  struct parser;

  std::unique_ptr<parser> parser_;
  std::uint64_t line_ = 1;
  bool in_document_ = false;
};

} // namespace quorumd::cli
