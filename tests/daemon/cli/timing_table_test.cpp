#include "daemon/cli/measuring/timing_table.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/health/cluster_notes.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace quorumd::cli::timing_table_test {
namespace {

using namespace std::chrono_literals;

/// n1 leads, n2 follows on a bad line, n3 runs an earlier version, and n4 does not answer.
std::vector<client::status_row> timed_rows() {
  std::vector<client::status_row> rows(4);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    rows[i].id = node_id(i + 1);
    rows[i].name = "n" + std::to_string(i + 1);
    rows[i].leader = node_id(1);
  }
  rows[0].role = raft::role::leader;
  rows[0].timing = {.mode = client::timing_mode::advise, .patience = 300ms, .heartbeat = 50ms, .configured = 300ms};
  rows[1].timing = {.mode = client::timing_mode::measured,
                    .reason = client::patience_reason::late,
                    .patience = 1420ms,
                    .heartbeat = 50ms,
                    .configured = 300ms,
                    .advised = 1420ms,
                    .false_elections = 1,
                    .line = {.observed = 24h,
                             .largest = 681ms,
                             .percentile = 300us,
                             .advised_alarms = 2,
                             .alarms = {{200ms, 1400}, {300ms, 14}, {740ms, 0}}}};
  rows[3].error = "unreachable at n4:2380";
  return rows;
}

} // namespace

TEST_CASE("timing shows for each follower what was measured, and what other timeouts would have done") {
  CHECK(timing_text(timed_rows()) == R"(n1 leads (raft.timing: advise)
  election timeout 300ms: raft.election_timeout sets it
  a heartbeat leaves every 50ms

n2 follows n1 (raft.timing: measured)
  election timeout 1.42s: the leader was heard 681ms late
  1 false election since its start
  the leader was late by 681ms at most in 10 minutes, and by 0.3ms at p99.9 of the last day
  election_timeout 300ms: 14 false alarms in the last day; 200ms: 1,400; 740ms: none
  measured timeout, now 1.42s: 2

n3: it reports no timing

n4: unreachable at n4:2380
)");
  CHECK(health::line_of(health::cluster_notes(timed_rows()).at(0)) ==
        "n2 has election timeout 1.42s: the leader was heard 681ms late. See 'quorumd timing'");
  std::vector<client::status_row> calm = timed_rows();
  for (const auto reason : {client::patience_reason::calm, client::patience_reason::idle}) {
    calm[1].timing->reason = reason;
    CHECK(health::cluster_notes(calm).empty());
  }
  calm[1].timing->line.observed = 9s;
  CHECK(timing_text(calm).contains("at most in 9 seconds, and by 0.3ms at p99.9 of 9 seconds"));
  CHECK(timing_json(timed_rows()).contains(R"({"timeout_ms":300,"alarms":14})"));
}

TEST_CASE("a row's timing reaches the other members, and a reason of a later version costs only the timing") {
  client::status_row row = timed_rows()[1];
  CHECK(client::decode_status(client::encode_status(row)).value() == row);
  row.timing->reason = static_cast<client::patience_reason>(200);
  const client::status_row read = client::decode_status(client::encode_status(row)).value();
  CHECK(read.name == "n2");
  CHECK_FALSE(read.timing);
}

} // namespace quorumd::cli::timing_table_test
