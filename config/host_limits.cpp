#include "config/host_limits.hpp"

#include <absl/strings/escaping.h>
#include <absl/strings/str_split.h>

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace quorumd::config {
namespace {

/// The least of several limits. Files say "no limit" with `max`, -1 or a huge number, or by their absence.
class least_limit {
 public:
  void add(std::int64_t n) {
    constexpr std::int64_t endless = std::int64_t{1} << 60;
    if (n > 0 && n < endless && (least_ == 0 || n < least_)) least_ = n;
  }
  void add_quota(std::int64_t quota_us, std::int64_t period_us) {
    if (quota_us > 0 && period_us > 0) add((quota_us - 1) / period_us + 1);
  }
  [[nodiscard]] std::uint64_t value() const { return static_cast<std::uint64_t>(least_); }

 private:
  std::int64_t least_ = 0;
};

std::int64_t number_in_file(const std::filesystem::path& file) {
  std::int64_t n = 0;
  std::ifstream(file) >> n;
  return n;
}

bool lists_controller(const std::string& list, const std::string& controller) {
  return ("," + list + ",").contains("," + controller + ",");
}

/// The process's group in the hierarchy of that controller. Version 2 has the empty name.
std::optional<std::filesystem::path> own_cgroup(const std::filesystem::path& root, const std::string& controller) {
  std::ifstream in(root / "proc/self/cgroup");
  for (std::string line; std::getline(in, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() == 3 && lists_controller(fields[1], controller)) return fields[2];
  }
  return std::nullopt;
}

/// The kernel writes blanks and backslashes in octal.
std::filesystem::path mounted_path(const std::string& field) {
  std::string plain;
  return absl::CUnescape(field, &plain) ? plain : field;
}

unsigned processors_by_affinity() {
  cpu_set_t allowed;
  if (::sched_getaffinity(0, sizeof allowed, &allowed) == 0) return static_cast<unsigned>(CPU_COUNT(&allowed));
  return std::max(std::thread::hardware_concurrency(), 1U); // the machine has more than a cpu_set_t holds
}

} // namespace

control_groups::control_groups(const std::filesystem::path& root) {
  std::ifstream mounts(root / "proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    // ID PARENT DEVICE SUBTREE PLACE OPTIONS [TAG ...] - TYPE SOURCE CONTROLLERS
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    if (fields.size() < 10) continue;
    const std::string& type = fields[fields.size() - 3];
    const std::string controller = lists_controller(fields.back(), "memory") ? "memory" : "cpu";
    if (type != "cgroup2" && (type != "cgroup" || !lists_controller(fields.back(), controller))) continue;
    const auto own = own_cgroup(root, type == "cgroup2" ? std::string() : controller);
    // A container may have mounted only its own subtree.
    const std::filesystem::path below = own ? own->lexically_relative(mounted_path(fields[3])) : "";
    if (below.empty() || *below.begin() == "..") continue;
    folders_.push_back(root / mounted_path(fields[4]).relative_path());
    for (const std::filesystem::path& part : below)
      if (part != ".") folders_.push_back(folders_.back() / part);
  }
}

std::uint64_t control_groups::memory_bytes() const {
  least_limit least;
  for (const std::filesystem::path& folder : folders_) {
    // Above memory.high, the kernel nearly stops the process.
    for (const char* file : {"memory.max", "memory.high"}) least.add(number_in_file(folder / file));
    const std::int64_t of_version_1 = number_in_file(folder / "memory.limit_in_bytes");
    if (of_version_1 == 0) continue;
    least.add(of_version_1);
    std::ifstream figures(folder / "memory.stat"); // it also knows the groups above a container
    std::string name;
    for (std::int64_t n = 0; figures >> name >> n;)
      if (name == "hierarchical_memory_limit") least.add(n);
  }
  return least.value();
}

std::uint64_t control_groups::processors() const {
  least_limit least;
  for (const std::filesystem::path& folder : folders_) {
    std::int64_t quota_us = 0;
    std::int64_t period_us = 0;
    std::ifstream(folder / "cpu.max") >> quota_us >> period_us;
    least.add_quota(quota_us, period_us);
    least.add_quota(number_in_file(folder / "cpu.cfs_quota_us"), number_in_file(folder / "cpu.cfs_period_us"));
  }
  return least.value();
}

const host_limits& this_host() {
  static const host_limits limits = [] {
    const control_groups groups;
    const std::uint64_t quota = groups.processors();
    const unsigned allowed = processors_by_affinity();
    return host_limits{groups.memory_bytes(), quota != 0 && quota < allowed ? static_cast<unsigned>(quota) : allowed};
  }();
  return limits;
}

std::uint64_t volume_bytes_of(const std::filesystem::path& directory) {
  static std::mutex mutex; // any thread may parse a configuration
  static std::pair<std::filesystem::path, std::uint64_t> last;
  const std::lock_guard lock(mutex);
  if (directory == last.first) return last.second;
  last = {directory, 0};
  std::error_code failed;
  for (auto at = std::filesystem::absolute(directory, failed); !at.empty(); at = at.parent_path()) {
    if (const auto space = std::filesystem::space(at, failed); !failed) return last.second = space.capacity;
    if (failed != std::errc::no_such_file_or_directory || at == at.root_path()) break;
  }
  return 0;
}

} // namespace quorumd::config
