#include "config/utf8.hpp"
#include "coro/text_file.hpp"
#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

namespace saved_files_test {

using namespace quorumd::config;
using namespace std::chrono_literals;

namespace {

std::string with_client(const std::string& text) {
  return sample_with("client: 127.0.0.1:12379", "client: " + text);
}

std::string with_windows_line_ends(const std::string& text) {
  std::string out;
  for (const char c : text) out += c == '\n' ? std::string("\r\n") : std::string(1, c);
  return out;
}

/// ASCII as UTF-16.
std::string utf16(const std::string& text, bool big_endian) {
  std::string out;
  for (const char c : text) out += big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return out;
}

} // namespace

// Editors on Windows add a byte order mark, write CR LF, or save UTF-16.
TEST_CASE("a file is read in the encodings that editors use") {
  const std::string little = "\xff\xfe";
  const std::string big = "\xfe\xff";
  for (const std::string& file : {"\xef\xbb\xbf" + sample, with_windows_line_ends(sample),
                                  little + utf16(with_windows_line_ends(sample), false), big + utf16(sample, true)}) {
    const auto read = parse(quorumd::coro::decode_text(file).value(), "f.yaml");
    REQUIRE(read.has_value());
    CHECK(read->listen.client == address{"127.0.0.1", 12379});
    CHECK(read->cluster.members.size() == 2);
  }
}

TEST_CASE("only a well-formed character of UTF-8 has a size") {
  for (const std::string_view good : {"a", "ä", "€", "😀", "\xf4\x8f\xbf\xbf"})
    CHECK(character_bytes(good) == good.size());
  for (const char* bad :
       {"\x80", "\xc3", "\xc3(", "\xc0\x80", "\xe0\x9f\xbf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xff"})
    CHECK(character_bytes(bad) == 0);
}

// YAML's own errors do not help here: "end of map not found", "illegal map value".
TEST_CASE("the usual mistakes in YAML are named") {
  CHECK(complaints(with_client("[::1]:2379")) ==
        lines{"f.yaml:11:11: expected quotes around an address that begins with a bracket: \"[::1]:2379\""});
  CHECK(complaints("listen: {peer: [::1]:2380, client: [::1]:2379}\n") ==
        lines{"f.yaml:1:16: expected quotes around an address that begins with a bracket: \"[::1]:2380\""});
  CHECK(complaints(with_client("\"[::1]:2379\"")).empty());
  CHECK(complaints("node:\n\tname: n1\n") ==
        lines{"f.yaml:2:1: expected spaces, got a tab: YAML takes no tabs in front of a key"});
  CHECK(complaints(with_windows_line_ends("node:\n  name: n1\n\tdata_dir: /d\n")) ==
        lines{"f.yaml:3:1: expected spaces, got a tab: YAML takes no tabs in front of a key"});
  CHECK(complaints(with_client("\t127.0.0.1:2379\t# a tab is allowed here")).empty());
  CHECK(complaints("node:\n  name:n1\n  data_dir: /d\n") == lines{"f.yaml:2:8: expected a space after the colon"});
  for (const char* url : {"http://10.0.0.1:2379", "http://10.0.0.1:2379/"})
    CHECK(complaints(with_client(url))[0].ends_with(": an address has no http://: write 10.0.0.1:2379"));
}

// Texts that went through a word processor, a chat, or an old encoding.
TEST_CASE("changed characters are named") {
  CHECK(complaints(with_client("“127.0.0.1:2379”")) ==
        lines{"f.yaml:11:11: expected straight quotes (\" or '), got `“127.0.0.1:2379”`"});
  CHECK(complaints("node:\n\xc2\xa0 name: n1\n") ==
        lines{"f.yaml:2:1: expected a space, got a no-break space (U+00A0): type it again"});
  CHECK(complaints(with_client("127.0.0.1:2379\xc2\xa0")).empty());
  CHECK(complaints(sample_with("/var/lib/quorumd", "/srv/M\xfcller"))[0].ends_with(": save the file as UTF-8"));
  CHECK(complaints(sample + "# M\xfcller's machine\n").empty());
}

// Every common spelling of a value is read, or the message says what is wrong with it.
TEST_CASE("durations, sizes and counts in other spellings") {
  const auto read = parse(sample + "raft: {heartbeat: 100 ms, election_timeout: 1.5 sec, disk_stall: 1m30s}\n"
                                   "storage: {quota_bytes: 8 gib, segment_bytes: 67108864, reserve_bytes: 0.5GiB}\n"
                                   "history: {keep_for: 7 days}\n",
                          "f.yaml");
  REQUIRE(read.has_value());
  CHECK(read->raft.heartbeat == 100ms);
  CHECK(read->raft.election_timeout == 1500ms);
  CHECK(read->raft.disk_stall == 90s);
  CHECK(read->storage.quota_bytes == 8 * gib);
  CHECK(read->storage.segment_bytes == 64 * mib);
  CHECK(read->storage.reserve_bytes == 512 * mib);
  CHECK(read->history.keep_for == 168h);

  const auto reason = [](const std::string& key_and_value) {
    const std::string what = complaints(sample, {key_and_value})[0];
    return what.substr(what.rfind("`: ") + 3);
  };
  CHECK(reason("raft.heartbeat=50") == "the unit (ms, s, m, h or d) is missing");
  CHECK(reason("raft.heartbeat=1,5s") == "write decimals with a point, and thousands without a comma");
  CHECK(reason("raft.heartbeat=50us") == "`us` is not a unit; use ms, s, m, h or d");
  CHECK(reason("raft.heartbeat=0.5ms") == "that is not a whole number of milliseconds");
  CHECK(complaints(sample, {"storage.quota_bytes=64MB"})[0].ends_with(
      "got `64MB`: `MB` has two meanings; write 64MiB, or the number of bytes"));
  CHECK(reason("storage.quota_bytes=1,5GiB") == "write decimals with a point, and thousands without a comma");
  CHECK(reason("storage.trailing_entries=10,000") == "write it without separators, as 10000");
}

} // namespace saved_files_test
