#include "daemon/cli/cluster/dated_backups.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>

namespace quorumd::cli {
namespace {

constexpr std::string_view date_form = "-00000000T000000Z.snap"; // 0 stands for any digit

} // namespace

std::string dated_backups::name(std::chrono::sys_seconds at) const {
  const std::time_t seconds = at.time_since_epoch().count();
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  std::array<char, 32> date{};
  const std::size_t size = std::strftime(date.data(), date.size(), "-%Y%m%dT%H%M%SZ.snap", &utc);
  return cluster_ + std::string(date.data(), size);
}

bool dated_backups::is_one(std::string_view name) const {
  if (!name.starts_with(cluster_)) return false;
  name.remove_prefix(cluster_.size());
  return std::equal(name.begin(), name.end(), date_form.begin(), date_form.end(),
                    [](char c, char form) { return form == '0' ? c >= '0' && c <= '9' : c == form; });
}

std::vector<std::string> dated_backups::before(std::span<const std::string> names, const std::string& newest) const {
  std::vector<std::string> all;
  std::ranges::copy_if(names, std::back_inserter(all), [&](const auto& name) { return is_one(name) && name < newest; });
  std::sort(all.rbegin(), all.rend());
  return all;
}

} // namespace quorumd::cli
