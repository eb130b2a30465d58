#include "daemon/health/alarms.hpp"

#include "daemon/health/hotstuff_conditions.hpp"
#include "daemon/health/member_conditions.hpp"

#include <algorithm>
#include <array>

namespace quorumd::health {
namespace {

std::string reason_of(const condition& c, const client::status_row& r) {
  if (is(c, code::keyspace_full)) return c.text + " " + c.advice;
  switch (kind_of(c).raises) {
  case alarm::no_space:
    return no_space(r).value_or(c.text);
  case alarm::corrupt:
    return corruption_of(r);
  case alarm::split:
    return r.split;
  case alarm::double_vote:
  case alarm::none:
    break;
  }
  return "it has voted for two blocks in one round";
}

} // namespace

std::string_view name_of(alarm a) {
  constexpr std::array<std::string_view, 5> names{"", "DOUBLEVOTE", "SPLIT", "NOSPACE", "CORRUPT"};
  return names.at(static_cast<std::size_t>(a));
}

std::vector<raised_alarm> alarms_of(const client::status_row& r, status_rows rows) {
  std::vector<condition> conditions = conditions_of_member(r);
  if (const client::hotstuff_report* const h = hotstuff_in(rows))
    for (const client::seat_row& s : h->seats)
      if (s.id == r.id && s.accused) conditions.push_back(double_vote(s));
  std::vector<raised_alarm> all;
  for (const condition& c : conditions)
    if (const alarm a = kind_of(c).raises; a != alarm::none)
      all.push_back({a, reason_of(c, r), is(c, code::keyspace_full)});
  std::ranges::stable_sort(all, {}, &raised_alarm::what);
  return all;
}

} // namespace quorumd::health
