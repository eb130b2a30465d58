#include "daemon/node/control/members/format_agreement.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/health/catalog.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

health::condition stays_packed(const std::string& name) {
  return {.code = name_of(health::code::stays_packed),
          .how = health::severity::threatens,
          .member = name,
          .title = "Snapshots stay packed",
          .text = phrases::escaped_text(name) +
                  " asks for plain snapshots, by its version or by storage.snapshot_format. "
                  "But the data fits into the memory limit or the volume only packed.",
          .advice = "Upgrade that member, or remove its setting. To go back to an earlier version, first make the data "
                    "smaller or raise the limits.",
          .commands = {"quorumd du --memory"}};
}

} // namespace

void format_agreement::maintain(const roster& members, health::board& conditions) {
  constexpr std::uint64_t feature = wire::feature_packed_snapshots;
  std::optional<std::string> objects;
  if ((self_.features & feature) == 0) objects = self_.name;
  bool has_met_all = true;
  for (const auto& [id, record] : members.records) {
    if (id == self_.id) continue;
    const std::optional<bool> supports = last_knew(peers_, id, feature);
    if (supports == false && !objects) objects = peers_.at(id).name;
    has_met_all = has_met_all && supports.has_value();
  }
  snapshot_format_choice& format = budget_.format();
  if (objects)
    format.one_objects(budget_.fits_plain());
  else if (has_met_all)
    format.all_support();
  const std::string overruled = format.is_packed() ? objects.value_or("") : "";
  if (std::exchange(overruled_, overruled) == overruled) return;
  conditions.post("format",
                  overruled.empty() ? std::vector<health::condition>() : std::vector{stays_packed(overruled)});
}

} // namespace quorumd::node
