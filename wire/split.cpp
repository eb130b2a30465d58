#include "wire/split.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <string_view>
#include <vector>

namespace quorumd::wire {
namespace {

using directory_list = std::vector<known_directory>;

bool is_taken_over(std::string_view cluster_name) {
  constexpr std::string_view prefix = "etcd-";
  return cluster_name.starts_with(prefix) && cluster_name.size() == prefix.size() + 16 &&
         cluster_name.find_first_not_of("0123456789abcdef", prefix.size()) == std::string_view::npos;
}

bool knows_records_of(const directory_list& own, const directory_list& other) {
  std::set<incarnation> known;
  for (const known_directory& d : own) known.insert(d.incarnation);
  return std::ranges::all_of(other,
                             [&](const known_directory& d) { return !d.member || known.contains(d.incarnation); });
}

bool records_another(const directory_list& all, node_id member, incarnation current) {
  return std::ranges::any_of(all,
                             [&](const known_directory& d) { return d.member == member && d.incarnation != current; });
}

/// A name alone proves little: many clusters keep the default one, and one may get an address that another still dials.
bool has_common_origin(const local_identity& self, const hello& other) {
  const auto is_same = [](const member& a, const member& b) { return a.name == b.name && a.address == b.address; };
  // A founding name rules no split out, because nothing checks the flags of a member that has data.
  return (may_share_configuration(self, other) ||
          is_taken_over(self.cluster_name) != is_taken_over(other.cluster_name)) &&
         (self.cluster == other.cluster ||
          std::ranges::find_first_of(self.members, other.members, is_same) != self.members.end());
}

} // namespace

bool may_share_configuration(const local_identity& self, const hello& other) {
  const auto may_begin = [](const auto& heir, const std::string& name) {
    return heir.founding_name.empty() ? is_taken_over(heir.cluster_name) && !is_taken_over(name)
                                      : heir.founding_name == name;
  };
  return self.cluster_name == other.cluster_name || may_begin(self, other.cluster_name) ||
         may_begin(other, self.cluster_name);
}

std::optional<std::string> find_split(const local_identity& self, const hello& other) {
  if (!has_common_origin(self, other) || knows_records_of(self.directories, other.directories) ||
      knows_records_of(other.directories, self.directories))
    return std::nullopt;
  std::string text = std::format("the cluster is SPLIT: {} and {} have different histories", self.name, other.name);
  const bool is_older = records_another(self.directories, other.id, other.incarnation);
  if (is_older != records_another(other.directories, self.id, self.incarnation))
    text += std::format(". {} has the earlier one, and {} began again with an empty or restored data directory",
                        is_older ? self.name : other.name, is_older ? other.name : self.name);
  return std::format("{}. Each side may hold the only copy of its data, so keep every data directory "
                     "(docs/operating/troubleshooting.md)",
                     text);
}

bool knows_earlier_start(const local_identity& self, const hello& other) {
  return self.directories.empty() && !self.members_index && self.cluster_name == other.cluster_name &&
         records_another(other.directories, self.id, self.incarnation);
}

} // namespace quorumd::wire
