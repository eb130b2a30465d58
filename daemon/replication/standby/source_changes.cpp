#include "daemon/replication/standby/source_changes.hpp"

#include "daemon/replication/mirror/change_feed.hpp"

#include <utility>

namespace quorumd::standby {

kv::source_record record_of(const mvccpb::KeyValue& pair) {
  return {.key = pair.key(),
          .value = pair.value(),
          .create = mirror::revision_of(pair.create_revision()),
          .mod = mirror::revision_of(pair.mod_revision()),
          .version = static_cast<std::uint64_t>(pair.version()),
          .lease = lease_id(static_cast<std::uint64_t>(pair.lease()))};
}

std::vector<std::vector<kv::source_record>> in_steps(const std::vector<kv::source_record>& records) {
  std::vector<std::vector<kv::source_record>> runs;
  for (std::size_t bytes = 0; const kv::source_record& r : records) {
    const std::size_t more = r.key.size() + r.value.size();
    if (runs.empty() || !step_limits.fits(runs.back().size() + 1, bytes + more)) {
      runs.emplace_back();
      bytes = 0;
    }
    runs.back().push_back(r);
    bytes += more;
  }
  return runs;
}

void source_changes::add(mvccpb::Event& e) {
  mvccpb::KeyValue& made = events_.emplace_back();
  if (e.type() == mvccpb::Event::PUT) {
    made = std::move(*e.mutable_kv());
  } else {
    made.set_key(std::move(*e.mutable_kv()->mutable_key()));
    made.set_mod_revision(e.kv().mod_revision());
  }
  bytes_ += made.key().size() + made.value().size();
}

void source_changes::add(source_changes later) {
  for (mvccpb::KeyValue& e : later.events_) events_.push_back(std::move(e));
  bytes_ += later.bytes_;
}

std::vector<kv::source_record> source_changes::records() const {
  std::vector<kv::source_record> all;
  all.reserve(events_.size());
  for (const mvccpb::KeyValue& e : events_) all.push_back(record_of(e));
  return all;
}

} // namespace quorumd::standby
