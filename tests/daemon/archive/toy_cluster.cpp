#include "tests/daemon/archive/toy_cluster.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/version.hpp"

namespace quorumd::archive::test {

client::log_position toy_cluster::position_of(std::size_t index) const {
  constexpr std::uint64_t timeline = 7;
  return {log_index(index), index == 0 ? term(1) : log_[index - 1].term(), timeline};
}

result<member_reply> toy_cluster::answer_to(const client::log_request& r, std::uint64_t unix_ms) const {
  using verdict = client::log_reply::verdict;
  if (!runs_) return unavailable("the member does not answer");
  const std::uint64_t own_ms = unix_ms + static_cast<std::uint64_t>(ahead_ms_);
  client::log_reply reply{.end = position_of(log_.size()),
                          .unix_ms = clocks_agree_ ? own_ms : 0,
                          .groups = 1,
                          .cluster = cluster_id(kv::hash_of_text(name_)),
                          .directories = {directory_},
                          .latest_ms = own_ms};
  if (r.after) {
    const std::size_t after = r.after->index.value();
    if (after > log_.size() || position_of(after).term != r.after->term)
      reply.is = verdict::diverged;
    else if (after < dropped_)
      reply.is = verdict::dropped;
    else
      for (const entry& e : std::span(log_).subspan(after)) reply.entries += text_in(e.encoded());
  }
  return member_reply{std::move(reply), "n1", name_, connections_};
}

void toy_cluster::put(std::uint64_t unix_ms) {
  const auto own_s = static_cast<kv::unix_seconds>((unix_ms + static_cast<std::uint64_t>(ahead_ms_)) / 1000);
  const log_index index(log_.size() + 1);
  const entry plain =
      kv::encode_command(arena_, kv::put{.key = "k", .value = "v", .lease = {}}).seal(group_id(1), term_, index);
  log_.push_back(
      kv::with_time(arena_, plain.payload(), clocks_agree_ ? own_s : kv::undated).seal(group_id(1), term_, index));
}

void toy_cluster::roll_back(std::size_t entries) {
  log_.erase(log_.end() - static_cast<std::ptrdiff_t>(std::min(entries, log_.size())), log_.end());
  term_ = term_.next();
  ++connections_;
}

void toy_cluster::restore(std::string name) {
  name_ = std::move(name);
  ++directory_;
  ++connections_;
}

void toy_cluster::set_running(bool runs) {
  runs_ = runs;
  ++connections_;
}

} // namespace quorumd::archive::test
