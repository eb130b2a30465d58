#include "daemon/telemetry/logging.hpp"

#include "config/etcd_words.hpp"
#include "config/phrases/plain_line.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <format>
#include <iomanip>
#include <memory>
#include <sstream>
#include <string>

namespace quorumd::telemetry {
namespace {

/// Prints `<6>`, which tells the journal the line's severity (sd-daemon(3)).
class journal_severity final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    out.push_back('<');
    out.push_back(severity(message.level));
    out.push_back('>');
  }
  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<journal_severity>();
  }

 private:
  static char severity(spdlog::level::level_enum level) {
    switch (level) {
    case spdlog::level::critical:
      return '2';
    case spdlog::level::err:
      return '3';
    case spdlog::level::warn:
      return '4';
    case spdlog::level::info:
      return '6';
    default:
      return '7';
    }
  }
};

/// The journal and container runtimes split long lines, and the second part would count as a line of its own.
constexpr std::size_t sentence_bytes_max = 4000;
constexpr std::size_t field_bytes_max = 500;

/// set_up_log() sets it before other threads exist.
struct {
  bool is_json = false;
  bool as_etcd = false;
} log_style;

/// The members after the time. `ts`, `level` and `msg` have etcd's names. Only audit events have an `outcome`.
std::string json_members(severity s, const log_event& e, const std::string& sentence) {
  static constexpr std::array levels{"debug", "info", "warn", "error", "fatal"};
  std::ostringstream out;
  out << R"("level":")" << levels.at(static_cast<std::size_t>(s)) << R"(","event":)" << std::quoted(e.name)
      << R"(,"msg":)" << std::quoted(sentence);
  for (const auto& [name, value] : e.fields) {
    out << ',' << std::quoted(name) << ':';
    if (value.is_number)
      out << value.text;
    else
      out << std::quoted(phrases::plain_line(value.text, field_bytes_max)); // valid UTF-8 without control characters
  }
  return std::move(out).str();
}

spdlog::level::level_enum to_spdlog(config::log_level level) {
  switch (level) {
  case config::log_level::trace:
    return spdlog::level::trace;
  case config::log_level::debug:
    return spdlog::level::debug;
  case config::log_level::info:
    return spdlog::level::info;
  case config::log_level::warn:
    return spdlog::level::warn;
  case config::log_level::error:
    return spdlog::level::err;
  }
  return spdlog::level::info;
}

} // namespace

void set_up_log(const config::log_settings& s, bool as_etcd) {
  log_style = {s.format == config::log_format::json, as_etcd};
  auto logger = std::make_shared<spdlog::logger>("quorumd", std::make_shared<spdlog::sinks::stderr_sink_mt>());
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  const bool to_journal = std::getenv("JOURNAL_STREAM") != nullptr;
  const std::string time = "%Y-%m-%dT%H:%M:%S.%eZ";
  const std::string line = log_style.is_json ? R"({"ts":")" + time + R"(",%v})"
                           : to_journal      ? "%v"
                                             : std::format("{} %l: %v", time);
  formatter->add_flag<journal_severity>('*').set_pattern((to_journal ? "%*" : "") + line);
  logger->set_formatter(std::move(formatter));
  logger->set_level(to_spdlog(s.level));
  spdlog::set_default_logger(std::move(logger));
}

void set_log_level(config::log_level level) {
  spdlog::default_logger()->set_level(to_spdlog(level));
}

void log_event::append(std::string_view pattern, std::initializer_list<log_value> values) {
  const log_value* value = values.begin();
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] != '{' || pattern[++at] == '{') {
      sentence += pattern[at];
      continue;
    }
    const std::string_view field = pattern.substr(at, pattern.find('}', at) - at);
    at += field.size();
    if (!field.empty()) fields.emplace_back(field, *value);
    sentence += value++->text;
  }
}

void log(severity s, const log_event& e) {
  const auto level = static_cast<spdlog::level::level_enum>(spdlog::level::debug + static_cast<int>(s));
  if (!spdlog::should_log(level)) return;
  std::string line =
      phrases::plain_line(log_style.as_etcd ? config::in_etcd_words(e.sentence) : e.sentence, sentence_bytes_max);
  // The journal removes the severity and leading spaces. The rest must not look like an audit event.
  if (const std::size_t first = line.find_first_not_of(' '); first != std::string::npos && line[first] == '{')
    line.replace(first, 1, "\\x7b");
  spdlog::log(level, "{}", log_style.is_json ? json_members(s, e, line) : line);
}

} // namespace quorumd::telemetry
