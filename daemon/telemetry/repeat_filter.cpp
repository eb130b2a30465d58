#include "daemon/telemetry/repeat_filter.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::telemetry {

std::optional<std::uint64_t> repeat_filter::admit(std::string_view kind, std::string_view subject, time_point now) {
  const std::lock_guard lock(mutex_);
  auto found = kinds_.find(kind);
  if (found == kinds_.end()) found = kinds_.emplace(kind, lines_of_kind{}).first;
  lines_of_kind& k = found->second;
  if (k.admits(subject.substr(0, subject_bytes_max), now)) return std::exchange(k.left_out, 0);
  ++k.left_out;
  return std::nullopt;
}

bool repeat_filter::lines_of_kind::admits(std::string_view subject, time_point now) {
  std::erase_if(subjects, [&](const auto& entry) { return now - entry.second.seen >= forgotten_after; });
  const auto found = subjects.find(subject);
  if (found == subjects.end()) return admits_new(subject, now);
  repeated& line = found->second;
  line.seen = now;
  if (now - line.written < line.pause) return false;
  line.written = now;
  line.pause = std::min(line.pause * 4, pause_most);
  return true;
}

bool repeat_filter::lines_of_kind::admits_new(std::string_view subject, time_point now) {
  if (now - second >= std::chrono::seconds(1)) {
    second = now;
    new_in_second = 0;
  }
  if (new_in_second == new_subjects_max || rested_at >= now + new_subjects_burst * new_subject_every) return false;
  rested_at = std::max(rested_at, now) + new_subject_every;
  ++new_in_second;
  if (subjects.size() == subjects_max)
    subjects.erase(std::min_element(subjects.begin(), subjects.end(),
                                    [](const auto& a, const auto& b) { return a.second.seen < b.second.seen; }));
  subjects.emplace(subject, repeated{.written = now, .seen = now});
  return true;
}

} // namespace quorumd::telemetry
