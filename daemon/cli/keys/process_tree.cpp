#include "daemon/cli/keys/process_tree.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace quorumd::cli {
namespace {

struct process_facts {
  pid_t parent = 0;
  std::int64_t start_ticks = 0;
  bool is_dead = false;
};

struct descendant {
  int depth;
  pid_t pid;
};

template <class Number>
Number leading_number(std::string_view text) {
  Number n = 0;
  std::from_chars(text.data(), text.data() + text.size(), n);
  return n;
}

std::optional<process_facts> facts_of_process(int proc, pid_t pid) {
  std::array<char, 32> path{};
  std::ranges::copy(std::string_view("/stat"), std::to_chars(path.data(), path.data() + 16, pid).ptr);
  const int file = ::openat(proc, path.data(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  std::array<char, 1024> bytes{};
  const ssize_t size = ::read(file, bytes.data(), bytes.size());
  ::close(file);
  if (size <= 0) return std::nullopt;
  std::string_view rest(bytes.data(), static_cast<std::size_t>(size));
  rest.remove_prefix(rest.rfind(')') + 1); // the second field is a name with any characters
  std::array<std::string_view, 23> field;  // numbered as in proc(5)
  for (std::size_t i = 3; i < field.size(); ++i) field[i] = rest = rest.substr(rest.find(' ') + 1);
  return process_facts{.parent = leading_number<pid_t>(field[4]),
                       .start_ticks = leading_number<std::int64_t>(field[22]),
                       .is_dead = field[3].starts_with('Z') && leading_number<int>(field[20]) <= 1}; // threads
}

/// 1 for a child; 0 if the process is no living descendant.
int depth_below_self(int proc, pid_t pid, std::int64_t since_ticks) {
  constexpr int depth_max = 4096;
  const pid_t self = ::getpid();
  for (int attempt = 0; attempt < 3; ++attempt) { // an ancestor may end during the walk
    auto at = facts_of_process(proc, pid);
    if (!at || at->is_dead) return 0;
    for (int depth = 1; at && depth < depth_max; ++depth) {
      if (at->parent == self) return at->start_ticks >= since_ticks ? depth : 0;
      if (at->parent <= 1) return 0;
      at = facts_of_process(proc, at->parent);
    }
  }
  return 0;
}

/// The /proc of another PID namespace has other numbers for the same processes.
bool is_own_proc(int proc) {
  std::array<char, 32> self{};
  return ::readlinkat(proc, "self", self.data(), self.size() - 1) > 0 &&
         leading_number<pid_t>(self.data()) == ::getpid();
}

std::size_t find_descendants(int proc, std::int64_t since_ticks, std::span<descendant> out) {
  std::size_t count = 0;
  alignas(dirent64) std::array<char, 8192> entries{}; // opendir() would allocate
  for (;;) {
    const ssize_t size = ::getdents64(proc, entries.data(), entries.size());
    if (size <= 0) return count;
    for (ssize_t at = 0; at < size && count < out.size();) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries.data() + at);
      at += entry->d_reclen;
      const auto pid = leading_number<pid_t>(entry->d_name);
      if (const int depth = pid > 0 ? depth_below_self(proc, pid, since_ticks) : 0) out[count++] = {depth, pid};
    }
  }
}

} // namespace

std::size_t signal_descendants(int signal, std::chrono::nanoseconds since) {
  static std::array<descendant, 32'768> storage; // further ones are left for the next call
  const int proc = ::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (proc < 0) return 0;
  const auto tick = std::chrono::nanoseconds(std::chrono::seconds(1)) / ::sysconf(_SC_CLK_TCK);
  const std::span found(storage.data(), is_own_proc(proc) ? find_descendants(proc, since / tick, storage) : 0);
  ::close(proc);
  std::ranges::sort(found, {}, &descendant::depth);
  for (const descendant& d : found) {
    ::kill(d.pid, signal);
    if (signal != SIGKILL) ::kill(d.pid, SIGCONT); // a stopped process handles no signal
  }
  return found.size();
}

} // namespace quorumd::cli
