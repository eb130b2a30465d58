#include "tests/sim/features.hpp"

#include "tests/sim/words.hpp"

#include <algorithm>
#include <array>

namespace quorumd::sim {
namespace {

struct feature {
  std::string_view name;
  bool (*is_in)(const plan&);
};

constexpr std::array paired_features{
    feature{"hotstuff", [](const plan& p) { return p.charter != nullptr; }},
    feature{"links", [](const plan& p) { return p.links; }},
    feature{"copy-limits", [](const plan& p) { return p.copy_limit_bytes != 0; }},
    feature{"quota", [](const plan& p) { return p.small_quota; }},
    feature{"learners", [](const plan& p) { return p.learners; }},
    feature{"keyspaces", [](const plan& p) { return p.load.keyspaces != 0; }},
    feature{"groups", [](const plan& p) { return p.has_groups(); }},
    feature{"witness", [](const plan& p) { return p.first_witness; }},
    feature{"members", [](const plan& p) { return p.changes_members(); }},
    feature{"users", [](const plan& p) { return p.load.users; }},
    feature{"leases", [](const plan& p) { return p.load.leases != 0; }},
    feature{"locks", [](const plan& p) { return p.locks; }},
    feature{"archives", [](const plan& p) { return p.archives; }},
    feature{"deletion-grace", [](const plan& p) { return p.group.grace.length_s != 0; }},
    feature{"maintenance", [](const plan& p) { return p.maintenance; }},
    feature{"routes", [](const plan& p) { return p.routes; }},
    feature{"standby", [](const plan& p) { return p.standby; }},
    feature{"sessions", [](const plan& p) { return p.load.session_clients != 0; }},
    feature{"watches", [](const plan& p) { return p.load.watchers != 0; }},
    feature{"etcd", [](const plan& p) { return p.load.api_clients != 0; }},
    feature{"large", [](const plan& p) { return p.load.large_per_mille != 0; }},
    feature{"similar-values", [](const plan& p) { return p.load.similar_values; }},
    feature{"backups", [](const plan& p) { return p.load.backups; }},
    feature{"read-leases", [](const plan& p) { return p.lease_ticks != 0; }},
    feature{"timing", [](const plan& p) { return p.measures_timing(); }},
    feature{"edits", [](const plan& p) { return p.edits_per_mille != 0; }},
    feature{"narrow", [](const plan& p) { return p.network.bytes_a_second != 0; }},
};
/// These only select seeds, as the lasting faults do.
constexpr std::array conditions{
    feature{"raft", [](const plan& p) { return !p.charter; }},
    feature{"liar",
            [](const plan& p) { return p.charter && std::ranges::any_of(p.charter->members, &member_plan::lies); }},
    feature{"level-8", [](const plan& p) { return p.charter && p.charter->last().level == ledger::first_level; }},
    feature{"level-9", [](const plan& p) { return p.charter && p.charter->first.level == ledger::quota_level; }},
    feature{"level-10", [](const plan& p) { return p.charter && p.charter->has_pledges(); }},
    feature{"receipts", [](const plan& p) { return p.charter && p.charter->asks_receipts; }},
    feature{"attrition", [](const plan& p) { return p.charter && p.charter->loses_members; }},
    feature{"raised-level",
            [](const plan& p) { return p.charter && p.charter->first.level != p.charter->last().level; }},
    feature{"member-quotas", [](const plan& p) { return p.small_quota && p.charter && p.charter->has_quotas(); }},
    feature{"closed-default", [](const plan& p) { return p.closes_default; }},
    feature{"crashing-candidates", [](const plan& p) { return p.crash_candidates_per_mille != 0; }},
    feature{"gathering", [](const plan& p) { return !p.charter && p.group.gather_max != coro::duration(); }},
    feature{"long-intervals", [](const plan& p) { return !p.charter && p.group.snapshots.large_state_bytes == 0; }},
    feature{"damaged-ends", [](const plan& p) { return p.damages_ends; }},
    feature{"xfs", [](const plan& p) { return p.xfs; }},
    feature{"three", [](const plan& p) { return p.nodes == 3; }},
    feature{"drills", [](const plan& p) { return p.load.drills; }},
    feature{"timing-drills", [](const plan& p) { return p.load.timing_drills; }},
    feature{"pausing-jobs", [](const plan& p) { return p.log_worker.pause_part != 0; }},
    feature{"slow-disks", [](const plan& p) { return p.log_worker.most > p.election_timeout() / 2; }},
    feature{"slow-member", [](const plan& p) { return p.slow_member != 0; }},
    feature{"absent", [](const plan& p) { return p.absent != 0; }},
    feature{"only-adds", [](const plan& p) { return p.only_adds; }},
    feature{"restless", [](const plan& p) { return p.changes_members() && p.several_changes_per_mille != 0; }},
    feature{"lost-newcomers", [](const plan& p) { return p.lost_newcomers_per_mille != 0; }},
    feature{"holds", [](const plan& p) { return p.hold_pause_most != coro::duration::zero(); }},
    feature{"young-reads", [](const plan& p) { return p.load.stale_gets > load_plan().stale_gets; }},
};

bool has_feature(const plan& p, std::string_view name) {
  const auto holds = [&](const feature& f) { return f.name == name && f.is_in(p); };
  return name == name_of(p.lasting) || name == name_of(p.act) || std::ranges::any_of(paired_features, holds) ||
         std::ranges::any_of(conditions, holds);
}

constexpr std::size_t fault_count = first_act_bit + act_names.size() - 1;

std::string_view fault_name(std::size_t bit) {
  if (bit >= first_act_bit) return act_names[bit - first_act_bit + 1];
  return bit < fault_names.size() ? fault_names[bit] : lasting_names[bit - fault_names.size() + 1];
}

bool can_meet(std::string_view feature, std::string_view fault) {
  if (feature == "hotstuff" && (fault.ends_with("candidate") || fault == "split" || fault == "lasting-elections"))
    return false;                                                     // these aim at Raft's steps
  if (fault == "lasting-narrow" && feature == "narrow") return false; // see draw_axes()
  if (feature == "narrow" && (fault == "lasting-unread" || fault == "lasting-settings")) return false;
  if (feature == "hotstuff" && std::ranges::count(act_names, fault) != 0 && fault != "damaged-snapshots")
    return false; // the product refuses them, or they need a new key
  // See draw_act().
  return (fault != "emptied" && fault != "rebuild") || (feature != "members" && feature != "learners");
}

std::string right_aligned(std::string_view text, std::size_t width) {
  return std::string(width - std::min(width, text.size()), ' ') + std::string(text);
}

} // namespace

std::string check_features(std::string_view list) {
  std::vector<std::string_view> known(lasting_names.begin() + 1, lasting_names.end());
  known.insert(known.end(), act_names.begin() + 1, act_names.end());
  for (const feature& f : paired_features) known.push_back(f.name);
  for (const feature& f : conditions) known.push_back(f.name);
  for (const std::string_view one : split(list))
    if (std::ranges::count(known, one) == 0) return quoted(one) + " is not one of: " + join(known);
  return seed_with(list, 1) ? std::string() : "no seed has all of " + quoted(list);
}

std::optional<std::uint64_t> seed_with(std::string_view list, std::uint64_t from) {
  constexpr std::uint64_t tries = 200'000;
  const std::vector<std::string_view> names = list.empty() ? std::vector<std::string_view>() : split(list);
  for (std::uint64_t seed = from; seed - from != tries; ++seed) {
    const plan p = draw_plan(seed);
    if (std::ranges::all_of(names, [&](std::string_view name) { return has_feature(p, name); })) return seed;
  }
  return std::nullopt;
}

bool implies(std::string_view needs, std::string_view list) {
  constexpr int samples = 40;
  std::uint64_t seed = 0;
  for (int n = 0; n != samples && !list.empty(); ++n) {
    seed = seed_with(needs, seed + 1).value();
    const plan p = draw_plan(seed);
    if (!std::ranges::all_of(split(list), [&](std::string_view name) { return has_feature(p, name); })) return false;
  }
  return true;
}

std::string features_of(const plan& p) {
  std::vector<std::string_view> all;
  for (const feature& f : paired_features)
    if (f.is_in(p)) all.push_back(f.name);
  if (p.lasting != lasting_fault::none) all.push_back(name_of(p.lasting));
  if (p.act != operator_act::none) all.push_back(name_of(p.act));
  return join(all);
}

void pair_table::add(const plan& p, fault_set met) {
  for (std::size_t f = 0; f != paired_features.size(); ++f)
    for (std::size_t bit = 0; bit != fault_count; ++bit)
      if ((met >> bit & 1U) != 0 && paired_features[f].is_in(p)) ++runs_[{f, bit}];
}

std::uint64_t pair_table::runs(std::size_t feature, std::size_t fault) const {
  const auto found = runs_.find({feature, fault});
  return found == runs_.end() ? 0 : found->second;
}

std::string pair_table::text() const {
  constexpr std::size_t name_width = 20;
  std::string table(name_width, ' ');
  for (const feature& f : paired_features) table += " " + std::string(f.name);
  for (std::size_t bit = 0; bit != fault_count; ++bit) {
    table += "\n" + right_aligned(fault_name(bit), name_width);
    for (std::size_t f = 0; f != paired_features.size(); ++f) {
      const std::string_view name = paired_features[f].name;
      table += " " + right_aligned(can_meet(name, fault_name(bit)) ? std::to_string(runs(f, bit)) : "-", name.size());
    }
  }
  return table;
}

std::vector<std::string> pair_table::missing() const {
  std::vector<std::string> all;
  for (std::size_t f = 0; f != paired_features.size(); ++f)
    for (std::size_t bit = 0; bit != fault_count; ++bit)
      if (runs(f, bit) == 0 && can_meet(paired_features[f].name, fault_name(bit)))
        all.push_back(std::string(paired_features[f].name) + " with " + std::string(fault_name(bit)));
  return all;
}

} // namespace quorumd::sim
