#include "daemon/archive/core/history_search.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>

namespace quorumd::archive {

history_search::next history_search::await(state s, action a) {
  state_ = s;
  return std::optional(std::move(a));
}

history_search::next history_search::step(answer a, coro::time_point now) {
  switch (state_) {
  case state::asking:
    first_ = std::get<member_reply>(std::move(a));
    return await(state::listing, act::list_histories{});
  case state::listing:
    for (std::string& name : std::get<std::vector<std::string>>(a)) folders_.push_back({std::move(name)});
    return read_next_folder();
  case state::reading_policy:
    current().recorded = std::get<std::optional<policy>>(std::move(a));
    return await(state::reading_head, act::read_head{current().name});
  case state::reading_head:
    return take_head(std::get<std::optional<head>>(std::move(a)));
  case state::reading_chains:
    return take_chains(std::get<chains>(a));
  case state::checking_loss:
    return check_loss(std::move(a), now);
  case state::asking_group:
    break;
  }
  const client::log_reply& r = std::get<member_reply>(a).log;
  if (!found_.end.is_of(r)) return unavailable("the endpoints belong to different clusters");
  found_.end.positions.push_back(r.end);
  return ask_next_group();
}

history_search::next history_search::read_next_folder() {
  if (begun_ == folders_.size()) return choose();
  ++begun_;
  return await(state::reading_policy, act::read_policy{current().name});
}

history_search::next history_search::take_head(std::optional<head> end) {
  folder& f = current();
  f.end = std::move(end);
  if (!f.end && f.recorded) return read_next_folder();
  if (!f.end) return await(state::reading_chains, act::read_chains{f.name}); // only its objects can tell
  f.has_ended = f.end->cluster == first_.log.cluster && first_.log.groups != 0 && f.end->is_given_up();
  f.is_encrypted = f.end->recipients != 0;
  if (!f.end->is_of(first_.log) && f.end->recipients != undated_mark) return read_next_folder();
  return await(state::reading_chains, act::read_chains{f.name}); // another archiver may have replaced a later head
}

history_search::next history_search::take_chains(const chains& all) {
  folder& f = current();
  if (!all.bases().empty()) f.is_encrypted = all.bases().back().snapshot.is_encrypted;
  if (!f.end) f.kept = all.kept();
  if (!f.end || !f.end->is_of(first_.log)) return read_next_folder();
  f.end_ms = all.end_ms();
  f.kept = all.kept();
  return await(state::checking_loss, check_.emplace(f.name, f.end.value(), nullptr).begin());
}

history_search::next history_search::check_loss(answer a, coro::time_point now) {
  if (std::optional<action> more = check_.value().step(std::move(a))) return more;
  const auto passed_ms = static_cast<std::uint64_t>((now - began_at_) / std::chrono::milliseconds(1));
  const std::uint64_t latest_ms = std::max(first_.log.latest_ms, first_.log.unix_ms) + passed_ms;
  folder& f = current();
  f.has_ended = check_.value().is_lost() || f.end_ms > latest_ms + setback_ms_max;
  f.may_continue = !f.has_ended;
  return read_next_folder();
}

history_search::next history_search::choose() {
  const auto progress = [](const folder& f) {
    return f.may_continue ? std::tuple(true, f.end->positions.front().index, f.end->at_ms)
                          : std::tuple(false, log_index(), std::uint64_t{0});
  };
  const auto best = std::ranges::max_element(folders_, {}, progress);
  const bool has_history = best != folders_.end() && best->may_continue;
  const client::log_reply& now = first_.log;
  found_ = {.history = has_history ? best->name : name_of_new_history(),
            .end = {},
            .continues = has_history && !follows_gap_,
            .has_log = now.groups != 0};
  if (found_.continues) {
    found_.end = best->end.value();
    return std::optional<action>();
  }
  if (now.unix_ms == 0) return unavailable(clocks_disagree);
  found_.end = {.cluster = now.cluster,
                .directories = now.directories,
                .point = point_id(ids_.next()),
                .positions = {now.end},
                .at_ms = now.unix_ms};
  return ask_next_group();
}

history_search::next history_search::ask_next_group() {
  const std::size_t known = found_.end.positions.size();
  if (known >= first_.log.groups) return std::optional<action>();
  return await(state::asking_group, act::ask{{.group = group_id(known + 1)}});
}

/// Two archivers that begin together choose the same name. The members may have changed since a folder got its name.
std::string history_search::name_of_new_history() const {
  std::uint64_t ended = 0;
  for (const folder& f : folders_)
    if (f.has_ended) ended += kv::hash_of_text(f.name);
  const client::log_reply& r = first_.log;
  const auto name_by = [&](std::uint64_t directory) {
    return hex64(kv::hash_of(std::array{r.cluster.value(), directory, ended}));
  };
  for (const std::uint64_t directory : r.directories) {
    const auto same = std::ranges::find(folders_, name_by(directory), &folder::name);
    if (same != folders_.end() && !same->end) return same->name;
  }
  return name_by(r.directories.empty() ? 0 : r.directories.front());
}

/// A new history follows the cluster's newest one. Another cluster's history only shows that the place is encrypted.
precedent history_search::before() const {
  const auto is_own = [this](const folder& f) { return !f.recorded || f.recorded->cluster_name == cluster_name(); };
  const auto rank = [&](const folder& f) {
    const bool tells = f.recorded || f.end || f.is_encrypted || f.kept.count() != 0;
    return std::tuple(tells, f.name == found_.history, is_own(f), f.end ? f.end->at_ms : 0);
  };
  const auto best = std::ranges::max_element(folders_, {}, rank);
  if (best == folders_.end()) return {};
  const bool counts = best->name == found_.history || is_own(*best);
  return {.recorded = counts ? best->recorded : std::nullopt, .is_encrypted = best->is_encrypted, .kept = best->kept};
}

} // namespace quorumd::archive
