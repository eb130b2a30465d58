#include "tests/daemon/archive/transcript.hpp"
#include "tests/support/transcript_pages.hpp"

namespace quorumd::archive::test {

TEST_CASE("the transcripts match the archiver's behaviour") {
  CHECK(testing::check_pages(QUORUMD_TRANSCRIPTS, [](std::string_view page) { return transcript().run(page); }) >= 9);
}

} // namespace quorumd::archive::test
