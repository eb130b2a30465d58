#include "daemon/health/standby_conditions.hpp"

#include "config/phrases/phrases.hpp"
#include "config/phrases/plain_line.hpp"
#include "daemon/protocol/keyspaces.hpp"

#include <format>

namespace quorumd::health {

condition condition_of_standby(const std::string& keyspace, const kv::standby_head& head, std::uint64_t now_ms) {
  const kv::standby_report& r = head.report;
  const std::string selection = keyspace == client::default_keyspace ? "" : std::format("--keyspace {} ", keyspace);
  condition c{.code = name_of(code::standby),
              .subject = keyspace,
              .title = std::format("The keyspace {} is a standby", keyspace),
              .text = std::format("The keyspace {} takes no writes. Its source is {}.", keyspace,
                                  phrases::plain_line(r.source)),
              .advice = "Promote it when its clients should move here.",
              .commands = {std::format("quorumd {}standby status", selection)}};
  if (r.has_stopped()) {
    c.code = name_of(r.trouble == kv::standby_trouble::differs ? code::standby_differs : code::standby_source_restored);
    c.how = severity::threatens;
    c.title = std::format("The standby {} has stopped", keyspace);
    c.text = std::format("Its replicator says: {}.", phrases::plain_line(r.trouble_text));
    c.advice = "It may hold the only copy of some writes. Save a snapshot before you overwrite it.";
  } else if (r.reported_ms == 0) {
    c.text = std::format("The keyspace {} has moved to {}. It takes no writes, and its reads and watches are stale.",
                         keyspace, phrases::plain_line(r.source));
    c.advice = "Move its clients. Then let it follow with 'quorumd standby run', or delete it.";
  } else if (r.as_of_ms < now_ms && now_ms - r.as_of_ms > standby_lag_ms_max) {
    c.code = name_of(code::standby_lagging);
    c.how = severity::threatens;
    c.title = std::format("The standby {} lags", keyspace);
    c.text = std::format("It may lack the source's writes of the last {}. Its replicator reported {} ago.",
                         phrases::time_since(r.as_of_ms, now_ms), phrases::time_since(r.reported_ms, now_ms));
    c.advice = "Check that 'quorumd standby run' runs, and read its messages.";
  }
  return c;
}

} // namespace quorumd::health
