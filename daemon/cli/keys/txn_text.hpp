#pragma once

#include "daemon/cli/framework/terminal/command_error.hpp"
#include "daemon/kv/command.hpp"

#include <deque>
#include <functional>
#include <string>

namespace quorumd::cli {

/// A transaction, with the strings that its views refer to.
struct parsed_txn {
  std::deque<std::string> bytes;
  kv::txn what;
};

/// Returns the next piece of a text; an empty one at its end.
using text_source = std::function<result<std::string>()>;

/// Parses etcdctl's text form: lines of compares, an empty line, the operations of `success`, an empty line, those of
/// `failure`. Each part may be empty.
///
///     mod("key") > "0"            also: version, create, value, lease; = != < >
///                                 (an empty line)
///     put key "a value"           put KEY VALUE [--prev-kv]
///     get key                     get KEY [RANGE_END] [--prefix] [--limit N] [--rev R] [--keys-only] [--count-only]
///     del 'another key' --prefix  del KEY [RANGE_END] [--prefix] [--prev-kv]
///
/// Double quotes allow the escapes \t \n \r \" \\ \xHH, single quotes none. Quotes only count at the beginning of a
/// word. The error names line and column, from 1.
/// Reads no further once the transaction is larger than any cluster accepts.
[[nodiscard]] result<parsed_txn> read_txn(const text_source& next);

} // namespace quorumd::cli
