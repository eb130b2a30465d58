#include "config/config.hpp"

#include "config/variables.hpp"
#include "coro/text_file.hpp"

#include <boost/throw_exception.hpp>

#include <algorithm>
#include <cerrno>
#include <format>
#include <stdexcept>
#include <utility>
#include <variant>

namespace quorumd::config {

namespace {

/// Larger files are rejected.
constexpr std::size_t file_bytes_max = 256 * kib;

/// The file's text, or the reason why it cannot be read.
std::variant<std::string, mistake> read_file(const std::filesystem::path& file) {
  const auto refused = [&](std::string what) { return mistake{file.string(), 0, 0, std::move(what)}; };
  auto text =
      file == "-" ? coro::read_standard_input(file_bytes_max) : coro::read_text_file(file.string(), file_bytes_max);
  if (text) return *std::move(text);
  if (text.error().value() == EFBIG)
    return refused(std::format("expected a configuration of at most {} KiB, got more", file_bytes_max / kib));
  return refused(std::format("cannot be read: {}", text.error().message()));
}

} // namespace

const member* cluster_settings::find(std::string_view member_name) const {
  const auto found =
      std::find_if(members.begin(), members.end(), [&](const member& m) { return m.name == member_name; });
  return found == members.end() ? nullptr : &*found;
}

const member* settings::own_member() const {
  const member* const named = cluster.find(node.name);
  return named != nullptr ? named : cluster.find(advertise.peer.text());
}

std::string member::text() const {
  return peer.text() + (witness ? " witness" : "");
}

std::string mistake::text() const {
  return std::format("{}: {}", place(), what);
}

std::string mistake::place() const {
  if (line == 0) return source;
  return std::format("{}:{}:{}", source, line, column);
}

std::string mistakes::text() const {
  std::string out;
  for (const mistake& m : list_) out.append(m.text()).append("\n");
  return out;
}

void throw_exception_from_error(const mistakes& e, const boost::source_location& where) {
  boost::throw_exception(std::runtime_error(e.text()), where);
}

result<std::string> read_text(const std::filesystem::path& file) {
  auto read = read_file(file);
  if (auto* why = std::get_if<mistake>(&read); why != nullptr) return mistakes({std::move(*why)});
  return std::get<std::string>(std::move(read));
}

result<settings> load(const std::filesystem::path& file, overrides set, environment env,
                      std::uint64_t container_bytes) {
  const auto text = read_text(file);
  if (!text) return text.error();
  return parse(*text, file.string(), set, env, container_bytes);
}

result<std::vector<value_origin>> explain(const std::filesystem::path& file, overrides set, environment env,
                                          std::uint64_t container_bytes) {
  const auto text = read_text(file);
  if (!text) return text.error();
  return explain_text(*text, file.string(), set, env, container_bytes);
}

} // namespace quorumd::config
