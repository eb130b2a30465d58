#include "daemon/server/audit_log.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <thread>

namespace audit_log_test {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t daily_bytes = 1024 * 1024;
const std::chrono::system_clock::time_point midnight{};

/// The content of an audit log after the function has added to it.
struct audited {
  explicit audited(const std::function<void(quorumd::daemon::audit_log&)>& events) {
    const auto file = std::filesystem::temp_directory_path() / ("quorumd-audited-" + std::to_string(::getpid()));
    {
      quorumd::daemon::audit_log log({.file = file, .daily_bytes_max = daily_bytes}, "n1");
      events(log);
    }
    std::getline(std::ifstream(file), text, '\0');
    std::filesystem::remove(file);
  }
  [[nodiscard]] std::size_t count(const std::string& part) const {
    std::size_t n = 0;
    for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++n;
    return n;
  }
  [[nodiscard]] std::size_t omitted() const {
    const std::string part = R"("action":"omit events","object":")";
    std::size_t n = 0;
    for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1))
      n += std::stoul(text.substr(at + part.size(), 20));
    return n;
  }
  std::string text;
};

} // namespace

TEST_CASE("audit log: a flood of refusals is counted, and pushes out no change") {
  const auto file = std::filesystem::temp_directory_path() / ("quorumd-audit-" + std::to_string(::getpid()));
  {
    quorumd::daemon::audit_log log({.file = file}, "n1");
    for (int i = 0; i < 5000; ++i) log.add({.action = "put", .missing = "a user"}, {});
    log.add({.action = "user add", .object = "a\"\n\xff", .user = "root"}, {});
  }
  int refused = 0;
  int omitted = 0;
  std::string other;
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    const std::string count = R"("action":"omit events","object":")";
    if (line.contains("refused"))
      ++refused;
    else if (const auto at = line.find(count); at != std::string::npos)
      omitted += std::stoi(line.substr(at + count.size()));
    else
      other += line;
  }
  std::filesystem::remove(file);
  CHECK(refused == 100);
  CHECK(omitted == 4900);
  CHECK(other == R"({"time":"1970-01-01T00:00:00.000Z","node":"n1","user":"root","action":"user add",)"
                 R"("object":"a\"\\x0a\\xff","outcome":"done"})");
}

TEST_CASE("audit log: refusals and log-ins of a day stay within its bytes, and every change is written") {
  constexpr int minutes = 24 * 60;
  const audited day([](auto& log) {
    for (int i = 0; i < minutes; ++i) {
      const std::string from = "10.0.0." + std::to_string(i % 200) + ":1";
      log.add({.action = "read", .from = from, .missing = std::string(1000, 'k')}, midnight + i * 1min);
      log.add({.action = "log in", .user = std::string(1000, 'u'), .from = from}, midnight + i * 1min);
      if (i % 60 == 59) log.add({.action = "user add"}, midnight + i * 1min);
    }
  });
  CHECK(day.text.size() <= daily_bytes);
  CHECK(day.text.size() > daily_bytes / 2);
  CHECK(day.count("user add") == 24);
  CHECK(day.count(R"("read")") + day.count("log in") + day.omitted() == 2 * minutes);
  CHECK(day.count("T23:00:00.000Z") == 2);
}

TEST_CASE("audit log: a user who repeats what it may stays within the bytes too") {
  const audited hour([](auto& log) {
    for (int i = 0; i < 2000; ++i) {
      log.add({.action = "user password", .object = "bob", .user = "bob"}, midnight + i * 1s);
      log.add({.action = "snapshot save", .user = "bob"}, midnight + i * 1s);
    }
    log.add({.action = "user password", .object = "bob", .user = "root"}, midnight + 2000s);
  });
  CHECK(hour.text.size() <= daily_bytes / 24);
  CHECK(hour.count(R"("user":"root")") == 1);
}

TEST_CASE("audit log: one caller's flood hides no refusal of others") {
  const audited hour([](auto& log) {
    for (int second = 0; second < 10; ++second) {
      const auto now = midnight + second * 1s;
      for (int i = 0; i < 200; ++i) { // it varies its port, and the user whose password it guesses
        const std::string n = std::to_string(i);
        log.add({.action = "log in", .user = n, .from = "10.0.0.1:" + n, .missing = "the right password"}, now);
      }
      log.add({.action = "read", .from = "10.0.0.2:1", .missing = "a user"}, now);
      log.add({.action = "read", .user = "zoe", .from = "10.0.0.1:1", .missing = "read on z"}, now);
    }
  });
  CHECK(hour.count("10.0.0.2") == 10);
  CHECK(hour.count("zoe") == 10);
  CHECK(hour.text.size() <= daily_bytes / 24);
}

TEST_CASE("audit log: a keyspace uses a quarter of the bytes, and all of them leave room for default") {
  const auto flood = [](auto& log, const std::string& keyspace) {
    for (int i = 0; i < 300; ++i) {
      log.add({.action = "put", .missing = "a user", .keyspace = keyspace}, midnight + i * 1s);
      log.add({.action = "role add", .keyspace = keyspace}, midnight + i * 1s);
    }
  };
  const audited one([&](auto& log) { flood(log, "blue"); });
  CHECK(one.text.size() <= daily_bytes / 24 / 4);
  CHECK(one.count("role add") >= 20);
  const audited many([&](auto& log) {
    for (int i = 0; i < 40; ++i) flood(log, "k" + std::to_string(i));
    for (int i = 0; i < 10; ++i) log.add({.action = "read", .missing = "read on z"}, midnight + 300s);
  });
  CHECK(many.count("read on z") == 10);
}

TEST_CASE("audit log: the counts of omitted events are no flood themselves") {
  const audited moment([](auto& log) {
    for (int i = 0; i < 100; ++i) log.add({.action = "put", .missing = "a user"}, midnight);
    for (int i = 0; i < 20; ++i) {
      log.add({.action = "put", .missing = "a user"}, midnight);
      log.add({.action = "user add"}, midnight);
      std::this_thread::sleep_for(1ms);
    }
  });
  CHECK(moment.omitted() == 20);
  CHECK(moment.count("omit events") <= 2); // the first one, and one at the end
}

} // namespace audit_log_test
