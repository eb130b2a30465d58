#include "daemon/health/standby_conditions.hpp"

#include "config/phrases/phrases.hpp"
#include "config/phrases/plain_line.hpp"
#include "daemon/protocol/keyspaces.hpp"

namespace quorumd::health {

condition condition_of_standby(const std::string& keyspace, const kv::standby_head& head, std::uint64_t now_ms) {
  const kv::standby_report& r = head.report;
  const std::string selection = keyspace == client::default_keyspace ? "" : "--keyspace " + keyspace + " ";
  condition c{.code = name_of(code::standby),
              .subject = keyspace,
              .title = "The keyspace " + keyspace + " is a standby",
              .text =
                  "The keyspace " + keyspace + " takes no writes. Its source is " + phrases::plain_line(r.source) + ".",
              .advice = "Promote it when its clients should move here.",
              .commands = {"quorumd " + selection + "standby status"}};
  if (r.has_stopped()) {
    c.code = name_of(r.trouble == kv::standby_trouble::differs ? code::standby_differs : code::standby_source_restored);
    c.how = severity::threatens;
    c.title = "The standby " + keyspace + " has stopped";
    c.text = "Its replicator says: " + phrases::plain_line(r.trouble_text) + ".";
    c.advice = "It may hold the only copy of some writes. Save a snapshot before you overwrite it.";
  } else if (r.reported_ms == 0) {
    c.text = "The keyspace " + keyspace + " has moved to " + phrases::plain_line(r.source) +
             ". It takes no writes, and its reads and watches are stale.";
    c.advice = "Move its clients. Then let it follow with 'quorumd standby run', or delete it.";
  } else if (r.as_of_ms < now_ms && now_ms - r.as_of_ms > standby_lag_ms_max) {
    c.code = name_of(code::standby_lagging);
    c.how = severity::threatens;
    c.title = "The standby " + keyspace + " lags";
    c.text = "It may lack the source's writes of the last " + phrases::time_since(r.as_of_ms, now_ms) +
             ". Its replicator reported " + phrases::time_since(r.reported_ms, now_ms) + " ago.";
    c.advice = "Check that 'quorumd standby run' runs, and read its messages.";
  }
  return c;
}

} // namespace quorumd::health
