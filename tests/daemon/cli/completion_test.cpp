#include "daemon/cli/completion/expectation.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>

namespace quorumd::cli::completion_test {
namespace {

expectation after(const std::string& line) {
  return expected_after(typed_line(line), all_commands());
}

bool offers(const std::string& line, const std::string& word) {
  return std::ranges::contains(after(line).words, word, &candidate::word);
}

} // namespace

TEST_CASE("completion offers every command and every option") {
  for (const auto& c : all_commands()) {
    const std::string name(c.name);
    CHECK(offers("quorumd ", name));
    for (const auto& o : c.options) CHECK(offers("quorumd " + name + " -", "--" + std::string(o.name)));
  }
}

TEST_CASE("completion finds the place of a name after options with values") {
  CHECK(after("quorumd --endpoint 127.0.0.1:2379 -w json get --limit 5 a/").names == name_kind::key);
  CHECK(after("quorumd put -- -k").names == name_kind::key);
  CHECK(after("quorumd put k ").names == name_kind::none);
  CHECK(after("quorumd export --prefix ").names == name_kind::key);
  CHECK(after("quorumd member remove n1 ").names == name_kind::member);
  CHECK(after("quorumd member add ").names == name_kind::none);
  CHECK(after("quorumd keyspace delete ").names == name_kind::keyspace);
  CHECK(after("quorumd nothing ").names == name_kind::none);
  const expectation e = after("quorumd get --context=pr");
  CHECK(e.names == name_kind::context);
  CHECK(e.before == "--context=");
  CHECK(e.begun == "pr");
}

TEST_CASE("completion passes on only the options that lead to the cluster") {
  CHECK(after("quorumd --endpoints=a:1 del --prefix --user 'ann b' --insecure-skip-verify --timeout 9h ").access ==
        std::vector<std::string>{"--endpoint", "a:1", "--user", "ann b", "--insecure-skip-verify=true"});
}

TEST_CASE("completed bytes stay one word, whatever quotes are open") {
  constexpr std::string_view letters = "a/ '\"\\$!`*;#~";
  std::mt19937 random(1);
  for (int round = 0; round < 5000; ++round) {
    std::string key;
    while (key.size() < 6) key += letters[random() % letters.size()];
    const std::string begun = std::string("quorumd get k") + std::array{"", "'", "\""}.at(random() % 3);
    const std::string whole = begun + typed_line(begun).quoted_for_bash(key);
    CAPTURE(whole);
    CHECK(typed_line(whole).words().size() == 2);
    CHECK(typed_line(whole).current() == "k" + key);
  }
}

} // namespace quorumd::cli::completion_test
