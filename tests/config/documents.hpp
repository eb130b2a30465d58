#pragma once

#include <string>

// Generates the parts of the documentation that come from the tables in config/.
namespace quorumd::config {

/// The keys as a Markdown table with a heading row.
[[nodiscard]] std::string keys_markdown();
/// The example file: every key with its default and a comment. The required keys describe a cluster of one on loopback.
[[nodiscard]] std::string example_yaml();
/// The flags that etcd_flags_help() lists, as a Markdown table with a heading row.
[[nodiscard]] std::string etcd_flags_markdown();

} // namespace quorumd::config
