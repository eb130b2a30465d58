#include "daemon/cli/framework/grammar/commands.hpp"
#include "daemon/cli/framework/grammar/manual.hpp"

#include "config/exit_codes.hpp"
#include "config/keys.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

namespace quorumd::cli::manual_test {
namespace {

bool contains(const std::string& text, const std::string& what) {
  return text.contains(what);
}

/// A text with dashes as roff needs them.
std::string dashed(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '-') out += '\\';
    out += c;
  }
  return out;
}

} // namespace

// Each manual page has all options and examples of the command, and no accidental roff commands.
TEST_CASE("manual pages") {
  const std::string overview = overview_manual(all_commands());
  for (const auto& c : all_commands()) {
    CHECK(contains(overview, ".TP\n\\fB" + dashed(c.name) + "\\fR\n"));
    const std::string page = command_manual(c);
    CHECK(contains(page, ".SH NAME\nquorumd\\-" + dashed(c.name) + " \\- "));
    for (const auto& o : c.options) CHECK(contains(page, "\\fB\\-\\-" + dashed(o.name) + "\\fR"));
    CHECK(static_cast<std::size_t>(std::count(page.begin(), page.end(), '\n')) > c.examples.size());
    CHECK_FALSE(contains(page, "…"));
    CHECK_FALSE(contains(page, "\n'"));
  }
  const std::string keys = configuration_manual();
  for (const auto& k : config::describe_keys()) CHECK(contains(keys, "\\fB" + dashed(k.path) + "\\fR ("));
}

// The help of 'serve' and the manual page of quorumd have every exit code of a node.
TEST_CASE("exit codes are documented") {
  namespace code = config::exit_code;
  const auto all = all_commands();
  const auto serve = std::find_if(all.begin(), all.end(), [](const auto& c) { return c.name == "serve"; });
  REQUIRE(serve != all.end());
  const std::string overview = overview_manual(all);
  for (const int c :
       {code::identity, code::corruption, code::disk, code::not_yet, code::version, code::configuration}) {
    CAPTURE(c);
    CHECK(contains(help_text(*serve), std::to_string(c) + " "));
    CHECK(contains(overview, (c == code::identity ? "\n" : ", ") + std::to_string(c)));
  }
  for (const int c : {code::ok, code::absent, code::unavailable, code::usage})
    CHECK(contains(overview, ".TP\n" + std::to_string(c) + "\n"));
  CHECK(contains(overview, ".TP\n" + std::to_string(code::corruption) + "\n.B status \\-\\-verify\n"));
}

} // namespace quorumd::cli::manual_test
