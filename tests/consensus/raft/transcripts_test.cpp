#include "transcript.hpp"

#include "tests/support/transcript_pages.hpp"

using namespace quorumd::raft::test;

TEST_CASE("the transcripts match the cores' behaviour") {
  const auto run = [](std::string_view page) { return transcript().run(page); };
  CHECK(quorumd::testing::check_pages(QUORUMD_TRANSCRIPTS, run) >= 8);
}

TEST_CASE("the error for an invalid command names its line") {
  CHECK_THROWS_WITH((void)transcript().run("elect 1\n"), "line 1: the first command must be 'nodes N'");
  CHECK_THROWS_WITH((void)transcript().run("nodes 3\nelct 1\n"), "line 2: 'elct' is not a command");
  CHECK_THROWS_WITH((void)transcript().run("nodes 3\nelect 4\n"), "line 2: unknown node 4");
  CHECK_THROWS_WITH((void)transcript().run("nodes 3\n\npropose x y\n"), "line 3: stoull");
}
