#include "daemon/cli/keys/txn_text.hpp"
#include "tests/support/parse_txn.hpp"

#include <doctest/doctest.h>

#include <random>
#include <utility>
#include <vector>

namespace quorumd::cli::txn_text_test {

// All five targets and four relations, with quoted and plain numbers.
TEST_CASE("compares") {
  const auto t = parse_txn("mod(\"k\") > \"0\"\ncreate(\"k\")=0\nversion(\"a b\") != \"3\"\nvalue(\"k\") < "
                           "\"x\\ty\"\nlease(\"k\") = \"-1\"\n"
                           "m(\"k\") = 1\nver(\"k\") = 1\nc(\"k\") = 1\nval(\"k\") = \"\"\n");
  REQUIRE(t.has_value());
  const auto& c = t->what.compares;
  REQUIRE(c.size() == 9);
  CHECK(c[0].target == kv::compare_target::mod);
  CHECK(c[0].relation == kv::compare_relation::greater);
  CHECK(c[0].key == "k");
  CHECK(c[0].number == 0);
  CHECK(c[1].target == kv::compare_target::create);
  CHECK(c[1].relation == kv::compare_relation::equal);
  CHECK(c[2].key == "a b");
  CHECK(c[2].relation == kv::compare_relation::not_equal);
  CHECK(c[2].number == 3);
  CHECK(c[3].target == kv::compare_target::value);
  CHECK(c[3].relation == kv::compare_relation::less);
  CHECK(c[3].value == "x\ty");
  CHECK(c[4].target == kv::compare_target::lease);
  CHECK(c[4].number == -1);
  CHECK(c[8].value.empty());
  CHECK(t->what.success.empty());
  CHECK(t->what.failure.empty());
}

TEST_CASE("options in a transaction may have their value after an equals sign") {
  const auto t = parse_txn("\nget a --prefix=true --limit=5 --keys-only=false\ndel a --prefix=false --prev-kv=1\n"
                           "put a b --prev-kv=true\nput a --prev-kv=true\n");
  REQUIRE(t.has_value());
  const auto& range = std::get<kv::range_request>(t->what.success.at(0).what);
  CHECK((range.range_end == "b" && range.limit == 5 && !range.keys_only));
  const auto& deletion = std::get<kv::delete_range>(t->what.success.at(1).what);
  CHECK((deletion.range_end.empty() && deletion.prev_kv));
  CHECK(std::get<kv::put>(t->what.success.at(2).what).prev_kv);
  CHECK(std::get<kv::put>(t->what.success.at(3).what).value == "--prev-kv=true");
  CHECK(parse_txn("\nput --prev-kv=true k\n").has_error());
  CHECK(parse_txn("\ndel a --prefix=perhaps\n").has_error());
}

// The three parts, separated by empty lines, with every option of every operation.
TEST_CASE("operations") {
  const auto t =
      parse_txn("mod(\"k\") > \"0\"\r\n\r\nput key \"over\\nwrote\"\r\nput \"\\xff\" \"\"\r\ndel key --prefix\r\n\r\n"
                "get key\nget a z\nget --prefix p --limit 5 --rev 7 --keys-only\nget k --count-only\ndel \"a b\"\ndel "
                "a z\nget \"\" --prefix");
  REQUIRE(t.has_value());
  REQUIRE(t->what.success.size() == 3);
  const auto& put = std::get<kv::put>(t->what.success[0].what);
  CHECK(put.key == "key");
  CHECK(put.value == "over\nwrote");
  CHECK(std::get<kv::put>(t->what.success[1].what).key == "\xff");
  const auto& del = std::get<kv::delete_range>(t->what.success[2].what);
  CHECK(del.key == "key");
  CHECK(del.range_end == "kez");
  REQUIRE(t->what.failure.size() == 7);
  CHECK(std::get<kv::range_request>(t->what.failure[0].what).range_end.empty());
  CHECK(std::get<kv::range_request>(t->what.failure[1].what).range_end == "z");
  const auto& get = std::get<kv::range_request>(t->what.failure[2].what);
  CHECK(get.key == "p");
  CHECK(get.range_end == "q");
  CHECK(get.limit == 5);
  CHECK(get.revision == revision(7));
  CHECK(get.keys_only);
  CHECK(std::get<kv::range_request>(t->what.failure[3].what).count_only);
  CHECK(std::get<kv::delete_range>(t->what.failure[4].what).key == "a b");
  CHECK(std::get<kv::delete_range>(t->what.failure[5].what).range_end == "z");
  const auto& all = std::get<kv::range_request>(t->what.failure[6].what);
  CHECK(all.key == std::string_view("\0", 1));
  CHECK(all.range_end == std::string_view("\0", 1));
}

// Without compares, the operations after the first empty line always run.
TEST_CASE("parts may be empty") {
  const auto t = parse_txn("\nput a b\n");
  REQUIRE(t.has_value());
  CHECK(t->what.compares.empty());
  CHECK(t->what.success.size() == 1);
  const auto only_failure = parse_txn("\n\nput a b\n");
  REQUIRE(only_failure.has_value());
  CHECK(only_failure->what.failure.size() == 1);
  CHECK(parse_txn("").has_value());
}

// Single quotes allow no escapes and no options, as in etcdctl's examples.
TEST_CASE("single quotes in a transaction") {
  const auto t = parse_txn("value('k') = '\\t\"x'\n\nput 'a key' '{\"n\": \"\\n\"}'\nput k '--prev-kv' --prev-kv\n"
                           "put '' ''\nget '--prefix'\ndel 'p' --prefix --prev-kv\n");
  REQUIRE(t.has_value());
  REQUIRE(t->what.compares.size() == 1);
  CHECK(t->what.compares[0].key == "k");
  CHECK(t->what.compares[0].value == "\\t\"x");
  REQUIRE(t->what.success.size() == 5);
  const auto& json = std::get<kv::put>(t->what.success[0].what);
  CHECK(json.key == "a key");
  CHECK(json.value == "{\"n\": \"\\n\"}");
  CHECK_FALSE(json.prev_kv);
  const auto& option = std::get<kv::put>(t->what.success[1].what);
  CHECK(option.value == "--prev-kv");
  CHECK(option.prev_kv);
  CHECK(std::get<kv::put>(t->what.success[2].what).key.empty());
  CHECK(std::get<kv::range_request>(t->what.success[3].what).key == "--prefix");
  CHECK(std::get<kv::delete_range>(t->what.success[4].what).prev_kv);
}

// A quote inside a word is an ordinary character, as in etcdctl.
TEST_CASE("quotes count only at the beginning of a word") {
  const auto t = parse_txn("\nput c {\"x\":1}\nput it's o'clock\nput d \"{\\\"x\\\": 1}\"\n");
  REQUIRE(t.has_value());
  REQUIRE(t->what.success.size() == 3);
  CHECK(std::get<kv::put>(t->what.success[0].what).value == "{\"x\":1}");
  CHECK(std::get<kv::put>(t->what.success[1].what).key == "it's");
  CHECK(std::get<kv::put>(t->what.success[1].what).value == "o'clock");
  CHECK(std::get<kv::put>(t->what.success[2].what).value == "{\"x\": 1}");
}

// Editors on Windows write a byte order mark, CR LF, or UTF-16. Word processors write curly quotes.
TEST_CASE("transactions as people save them") {
  const std::string text = "mod(\"k\") = 1\r\n\r\nput a b\r\n";
  std::string wide = "\xff\xfe";
  for (const char c : text) wide += {c, '\0'};
  for (const std::string& file : {"\xef\xbb\xbf" + text, wide}) {
    const auto t = parse_txn(file);
    REQUIRE(t.has_value());
    CHECK(t->what.compares.size() == 1);
    CHECK(std::get<kv::put>(t->what.success.at(0).what).value == "b");
  }
  CHECK(parse_txn("mod(“k”) = 1").error().message().ends_with(". Type straight quotes, not curly ones"));
}

// Each error names line and column, in characters.
TEST_CASE("bad transactions") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"size(\"k\") = 1",
       "line 1, column 1: expected a compare with mod, create, version, value or lease, and got 'size'"},
      {"mod(k) = 1", "line 1, column 5: expected the key as (\"…\")"},
      {"mod(\"k = 1", "line 1, column 5: the closing quote is missing"},
      {"mod(\"k\" = 1", "line 1, column 8: the closing parenthesis is missing"},
      {"mod(\"k\") == 1", "line 1, column 10: expected one of = != < >"},
      {"mod(\"k\") =", "line 1, column 11: the value to compare with is missing"},
      {"mod(\"k\") = x", "line 1, column 12: expected a number, and got 'x'"},
      {"mod('ü') = \"x\"", "line 1, column 12: expected a number, and got 'x'"},
      {"mod(\"k\") = \"99999999999999999999\"", "line 1, column 12: expected a number, and got '99999999999999999999'"},
      {"mod(\"k\") = \"1\" or", "line 1, column 16: expected the end of the compare"},
      {"mod(\"k\") = 1\n\nput a", "line 3, column 1: put takes a key and a value"},
      {"\nput a b c",
       "line 2, column 9: one word too many: put takes a key and a value. Values with spaces need quotes"},
      {"\n  set a b", "line 2, column 3: expected put, get or del, and got 'set'"},
      {"\nput a \"b\\q\"", "line 2, column 9: expected one of the escapes \\t \\n \\r \\\" \\\\ \\xHH"},
      {"\nput a 'b", "line 2, column 7: the closing quote is missing"},
      {"\nget", "line 2, column 1: get takes a key, and a range's end or --prefix"},
      {"\nget a b --prefix", "line 2, column 7: one word too many: get takes a key, and a range's end or --prefix"},
      {"\nget a --limit x", "line 2, column 7: --limit takes a whole number"},
      {"\nget a --limit", "line 2, column 7: --limit takes a whole number"},
      {"\ndel a --limit 3", "line 2, column 7: unknown option '--limit'"},
      {"\n\n\nput a b", "line 4, column 1: expected the end after the third part"},
  };
  for (const auto& [text, what] : cases) {
    const auto t = parse_txn(text);
    CAPTURE(text);
    REQUIRE(t.has_error());
    CHECK(t.error().message() == what);
    CHECK(t.error().exit_code() == 64);
  }
}

// Random input never crashes the parser.
TEST_CASE("random transactions") {
  std::mt19937_64 random(9);
  constexpr std::string_view alphabet = "mod(\"k\") =<>!\\x1 \n\tput get del --prefix";
  for (int i = 0; i < 20000; ++i) {
    std::string text;
    for (std::size_t n = random() % 40; n > 0; --n) text += alphabet[random() % alphabet.size()];
    const auto t = parse_txn(text);
    if (t.has_error()) CHECK(t.error().message().starts_with("line "));
  }
}

} // namespace quorumd::cli::txn_text_test
