#include "daemon/node/control/leaders/member_priorities.hpp"

#include <utility>
#include <variant>

namespace quorumd::node {

void member_priorities::follow(const member_records& records) {
  std::erase_if(members_, [&](const auto& m) { return !records.contains(m.first); });
  for (const auto& [id, record] : records) {
    known& k = members_[id];
    k.usual = record.priority;
    if (k.text == record.timetable) continue;
    k.text = record.timetable;
    k.by_clock = {};
    if (k.text.empty()) continue;
    auto read = client::timetable::parse(k.text);
    auto* const table = std::get_if<client::timetable>(&read);
    if (table == nullptr)
      observer_.timetable_unusable(id, std::get<std::string>(read));
    else if (const auto zone = table->missing_zone())
      observer_.timetable_unusable(id, zone->message());
    else
      k.by_clock = std::move(*table);
  }
}

std::uint8_t member_priorities::of(node_id id, std::chrono::milliseconds calendar_time) const {
  const auto found = members_.find(id);
  if (found == members_.end()) return client::priority_default;
  return found->second.by_clock.priority_at(calendar_time).value_or(found->second.usual);
}

} // namespace quorumd::node
