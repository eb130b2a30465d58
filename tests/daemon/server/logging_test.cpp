#include "daemon/telemetry/logging.hpp"

#include "daemon/server/log_observer.hpp"

#include <doctest/doctest.h>

#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <string>

namespace logging_test {

namespace {

/// The bytes that the journal gets while the function runs.
std::string journal_of(const std::function<void()>& logs, quorumd::config::log_format format = {}) {
  const int before = ::dup(STDERR_FILENO);
  const int file = ::memfd_create("journal", 0);
  ::dup2(file, STDERR_FILENO);
  ::setenv("JOURNAL_STREAM", "1:1", 1);
  quorumd::telemetry::set_up_log({.format = format});
  logs();
  ::unsetenv("JOURNAL_STREAM");
  quorumd::telemetry::set_up_log({});
  ::dup2(before, STDERR_FILENO);
  std::string all(static_cast<std::size_t>(::lseek(file, 0, SEEK_END)), '\0');
  CHECK(::pread(file, all.data(), all.size(), 0) == std::ssize(all));
  ::close(file);
  ::close(before);
  return all;
}

/// The journal's line for a warning that begins with the text, without the warning's own words.
std::string logged(const std::string& text) {
  quorumd::daemon::audit_log audit({}, "n1");
  quorumd::daemon::log_observer observer({}, {}, audit);
  std::string line = journal_of([&] { observer.log_damaged(text); });
  const std::string own = ". No entry is missing";
  if (const std::size_t at = line.find(own); at != std::string::npos) line.erase(at, own.size());
  return line;
}

} // namespace

TEST_CASE("log: a message forges no line, no severity and no audit event") {
  CHECK(logged("a\n<2>b\r\n{\"user\":\"root\"}") == "<4>a\\x0a<2>b\\x0d\\x0a{\"user\":\"root\"}\n");
  CHECK(logged(std::string("a\0b", 3)) == "<4>a\\x00b\n"); // the journal ends a line there too
  CHECK(logged(" {\"user\":\"root\"}") == "<4> \\x7b\"user\":\"root\"}\n");
  CHECK(logged(std::string(100'000, 'x')).size() < 4096); // it splits long lines
}

TEST_CASE("log: a message gives a terminal no orders, and other text stays") {
  CHECK(logged("\x1b[2J \xc2\x9b \xff \xe2\x80\xa8") == "<4>\\x1b[2J \\xc2\\x9b \\xff \\xe2\\x80\\xa8\n");
  CHECK(logged("Zoë … \\x0a {}") == "<4>Zoë … \\x0a {}\n");
}

TEST_CASE("log: a stranger's greeting becomes one short line") {
  quorumd::daemon::audit_log audit({}, "n1");
  quorumd::daemon::log_observer observer({}, {}, audit);
  const std::string line = journal_of([&] { observer.on_handshake_refused({}, "h:1", std::string(9000, '\n')); });
  CHECK(line.find('\n') == line.size() - 1);
  CHECK(line.size() < 1100);
}

TEST_CASE("log: in JSON, values become fields and forge none") {
  const auto logs = [] { quorumd::telemetry::warn("e", "{{{n}} {} {key}", 7, "x", "\",\"a\":\\\n\xff{n}"); };
  const std::string line = journal_of(logs, quorumd::config::log_format::json);
  const std::string key = R"(\",\"a\":\\\\x0a\\xff{n}")";
  CHECK(line.starts_with("<4>{\"ts\":\"2"));
  CHECK(line.substr(line.find(',')) ==
        R"(,"level":"warn","event":"e","msg":"\\x7b7} x )" + key + R"(,"n":7,"key":")" + key + "}\n");
}

} // namespace logging_test
