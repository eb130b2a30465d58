
#include "consensus/types/configuration.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/protocol/client_schema.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>

namespace quorumd::client::detail {
namespace {

std::uint32_t as_u32(std::int64_t n) {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(n, 0, UINT32_MAX));
}

void fill_timing(schema::Timing::Builder to, const timing_report& t) {
  to.setMode(static_cast<std::uint8_t>(t.mode));
  to.setReason(static_cast<std::uint8_t>(t.reason));
  to.setPatienceUs(as_u32(t.patience.count()));
  to.setHeartbeatUs(as_u32(t.heartbeat.count()));
  to.setConfiguredUs(as_u32(t.configured.count()));
  to.setAdvisedUs(as_u32(t.advised.count()));
  to.setFalseElections(t.false_elections);
  to.setObservedMs(as_u32(t.line.observed.count() / 1000));
  to.setLargestUs(as_u32(t.line.largest.count()));
  to.setPercentileUs(as_u32(t.line.percentile.count()));
  to.setAdvisedAlarms(t.line.advised_alarms);
  auto alarms = to.initAlarms(static_cast<unsigned>(t.line.alarms.size()));
  for (unsigned i = 0; i < alarms.size(); ++i) {
    alarms[i].setTimeoutUs(as_u32(t.line.alarms[i].timeout.count()));
    alarms[i].setAlarms(t.line.alarms[i].alarms);
  }
}

/// Nothing if a later version names a mode or a reason that this one does not know. The rest of the row still counts.
std::optional<timing_report> read_timing(schema::Timing::Reader from) {
  using us = std::chrono::microseconds;
  if (from.getMode() > static_cast<std::uint8_t>(timing_mode::measured) ||
      from.getReason() > static_cast<std::uint8_t>(patience_reason::followers))
    return std::nullopt;
  timing_report t{.mode = static_cast<timing_mode>(from.getMode()),
                  .reason = static_cast<patience_reason>(from.getReason()),
                  .patience = us(from.getPatienceUs()),
                  .heartbeat = us(from.getHeartbeatUs()),
                  .configured = us(from.getConfiguredUs()),
                  .advised = us(from.getAdvisedUs()),
                  .false_elections = from.getFalseElections(),
                  .line = {.observed = std::chrono::milliseconds(from.getObservedMs()),
                           .largest = us(from.getLargestUs()),
                           .percentile = us(from.getPercentileUs()),
                           .advised_alarms = from.getAdvisedAlarms()}};
  const auto alarms = from.getAlarms();
  require(alarms.size() <= alarm_counts_max, codec_errc::count, "a status has more timeouts than a member sends");
  for (const schema::AlarmCount::Reader a : alarms) t.line.alarms.push_back({us(a.getTimeoutUs()), a.getAlarms()});
  return t;
}

template <class Builder>
void fill_marks(Builder to, const std::vector<state_mark>& all) {
  if (all.empty()) return;
  auto marks = to.initMarks(static_cast<unsigned>(all.size()));
  for (unsigned i = 0; i < marks.size(); ++i) {
    marks[i].setIndex(all[i].index.value());
    marks[i].setHash(all[i].hash);
    marks[i].setRevision(all[i].revision.value());
  }
}

std::vector<state_mark> read_marks(capnp::List<schema::StateMark>::Reader from) {
  require(from.size() <= state_marks_max, codec_errc::count, "a status has more marks than a member sends");
  std::vector<state_mark> marks;
  marks.reserve(from.size());
  for (const schema::StateMark::Reader m : from)
    marks.push_back({number<log_index>(m.getIndex()), m.getHash(), number<revision>(m.getRevision())});
  return marks;
}

void fill_group(schema::GroupReport::Builder to, const group_report& g) {
  to.setLeader(g.leader.value());
  to.setTerm(g.term.value());
  to.setCommit(g.commit.value());
  to.setApplied(g.applied.value());
  to.setReady(g.ready);
  to.setEarlierCommit(g.earlier_commit.value());
  fill_marks(to, g.marks);
  copy_text(g.corrupt, [&](unsigned n) { return to.initCorrupt(n); });
}

std::vector<group_report> read_groups(capnp::List<schema::GroupReport>::Reader from) {
  require(from.size() < wire::groups_max, codec_errc::count, "a status has more groups than a cluster");
  std::vector<group_report> all;
  for (const schema::GroupReport::Reader g : from)
    all.push_back({.leader = node_id(g.getLeader()),
                   .term = number<term>(g.getTerm()),
                   .commit = number<log_index>(g.getCommit()),
                   .applied = number<log_index>(g.getApplied()),
                   .ready = g.getReady(),
                   .marks = read_marks(g.getMarks()),
                   .corrupt = std::string(text(g.getCorrupt())),
                   .earlier_commit = number<log_index>(g.getEarlierCommit())});
  return all;
}

std::size_t routes_words(const member_routes& r) {
  std::size_t words = struct_words<schema::Routes> + list_words<schema::PortRoute>(r.ports.size());
  for (const port_route& p : r.ports) words += text_words(p.keyspace.size());
  for (const auto* names : {&r.domains, &r.default_certificates})
    for (const std::string& name : *names) words += 1 + text_words(name.size());
  return words;
}

void fill_route_names(capnp::List<capnp::Text>::Builder to, const std::vector<std::string>& names) {
  for (unsigned i = 0; i < to.size(); ++i) copy_text(names[i], [&](unsigned n) { return to.init(i, n); });
}

void fill_routes(schema::Routes::Builder to, const member_routes& r) {
  to.setAsksCertificates(r.asks_certificates);
  to.setDefaultClosed(r.default_closed);
  to.setPartial(r.partial);
  fill_route_names(to.initDomains(static_cast<unsigned>(r.domains.size())), r.domains);
  fill_route_names(to.initDefaultCertificates(static_cast<unsigned>(r.default_certificates.size())),
                   r.default_certificates);
  if (r.ports.empty()) return;
  auto ports = to.initPorts(static_cast<unsigned>(r.ports.size()));
  for (unsigned i = 0; i < ports.size(); ++i) {
    copy_text(r.ports[i].keyspace, [&](unsigned n) { return ports[i].initKeyspace(n); });
    ports[i].setPort(r.ports[i].port);
    ports[i].setTls(r.ports[i].tls);
  }
}

member_routes read_routes(schema::Routes::Reader from) {
  const auto domains = from.getDomains();
  const auto ports = from.getPorts();
  const auto certificates = from.getDefaultCertificates();
  require(std::size_t{domains.size()} + ports.size() + certificates.size() <= wire::status_bytes_max / word_bytes,
          codec_errc::count, "a status has more routes than a member sends");
  member_routes r{.asks_certificates = from.getAsksCertificates(),
                  .default_closed = from.getDefaultClosed(),
                  .partial = from.getPartial()};
  for (const capnp::Text::Reader name : domains) r.domains.emplace_back(text(name));
  for (const capnp::Text::Reader name : certificates) r.default_certificates.emplace_back(text(name));
  for (const schema::PortRoute::Reader p : ports)
    r.ports.push_back({std::string(text(p.getKeyspace())), p.getPort(), p.getTls()});
  return r;
}

std::span<const condition> sent_reports(const status_row& r) {
  return first_fitting(r.reported, reported_bytes_max);
}

std::span<const condition> sent_assessment(const status_row& r) {
  return r.assessed ? first_fitting(*r.assessed, SIZE_MAX) : std::span<const condition>();
}

} // namespace

std::size_t words_behind(const status_row& r) {
  std::size_t of_groups = list_words<schema::GroupReport>(r.further.size());
  for (const group_report& g : r.further)
    of_groups += list_words<schema::StateMark>(g.marks.size()) + text_words(g.corrupt.size());
  return of_groups + text_words(r.name.size()) + text_words(r.address.size()) + text_words(r.version.size()) +
         text_words(r.error.size()) + text_words(r.corrupt.size()) + list_words<schema::StateMark>(r.marks.size()) +
         text_words(r.memory_alarm.size()) + text_words(r.split.size()) + r.unreached.size() +
         text_words(r.default_closure.size()) + words_behind(sent_reports(r)) + words_behind(sent_assessment(r)) +
         (r.hotstuff ? struct_words<schema::Hotstuff> + words_behind(*r.hotstuff) : 0) +
         (r.routes ? routes_words(*r.routes) : 0) + (r.settings ? struct_words<kv::schema::Settings> : 0) +
         (r.timing ? struct_words<schema::Timing> + list_words<schema::AlarmCount>(r.timing->line.alarms.size()) : 0);
}

void fill(schema::StatusRow::Builder to, const status_row& r) {
  to.setId(r.id.value());
  copy_text(r.name, [&](unsigned n) { return to.initName(n); });
  copy_text(r.address, [&](unsigned n) { return to.initAddress(n); });
  copy_text(r.version, [&](unsigned n) { return to.initVersion(n); });
  to.setGroup(r.group.value());
  to.setRole(static_cast<std::uint8_t>(r.role));
  to.setLeader(r.leader.value());
  to.setTerm(r.term.value());
  to.setCommit(r.commit.value());
  to.setApplied(r.applied.value());
  to.setRevision(r.revision.value());
  to.setKeys(r.keys);
  to.setDiskBytes(r.disk_bytes);
  to.setLag(r.lag);
  copy_text(r.corrupt, [&](unsigned n) { return to.initCorrupt(n); });
  copy_text(r.error, [&](unsigned n) { return to.initError(n); });
  to.setRefused(r.refused);
  copy_text(r.split, [&](unsigned n) { return to.initSplit(n); });
  if (!r.unreached.empty()) {
    auto ids = to.initUnreached(static_cast<unsigned>(r.unreached.size()));
    for (unsigned i = 0; i < ids.size(); ++i) ids.set(i, r.unreached[i].value());
  }
  copy_text(r.default_closure, [&](unsigned n) { return to.initDefaultClosure(n); });
  to.setSoleCopy(r.sole_copy);
  to.setLoading(r.loading);
  to.setLacksEntries(r.lacks_entries);
  to.setDiverged(r.diverged);
  to.setEarlierCommit(r.earlier_commit.value());
  to.setLogBacklogS(r.log_backlog_s);
  to.setCalendarMs(r.calendar_ms);
  to.setArchivedMs(r.archived_ms);
  to.setClockSkewMs(r.clock_skew_ms);
  to.setVotes(static_cast<std::uint8_t>(r.votes));
  to.setAccepting(r.accepting);
  to.setStoreBytes(r.store_bytes);
  to.setHistoryBytes(r.history_bytes);
  to.setSpeaks(r.speaks);
  to.setWitness(r.witness);
  to.setKeysHash(r.keys_hash);
  to.setCompacted(r.compacted.value());
  to.setLearner(r.learner);
  to.setOpen(r.open);
  to.setOfKeyspace(r.of_keyspace);
  to.setCertificateDays(r.certificate_days);
  to.setHasKeyspaces(r.has_keyspaces);
  if (r.routes) fill_routes(to.initRoutes(), *r.routes);
  to.setMemoryBytes(r.memory_bytes);
  to.setStoresBytes(r.stores_bytes);
  to.setHistoryYields(r.history_yields);
  to.setMemoryShort(r.memory_short);
  copy_text(r.memory_alarm, [&](unsigned n) { return to.initMemoryAlarm(n); });
  if (r.settings) fill(to.initSettings(), *r.settings);
  if (r.hotstuff) fill(to.initHotstuff(), *r.hotstuff);
  if (r.timing) fill_timing(to.initTiming(), *r.timing);
  if (const auto all = sent_reports(r); !all.empty()) fill(to.initReported(static_cast<unsigned>(all.size())), all);
  if (const auto all = sent_assessment(r); r.assessed) fill(to.initAssessed(static_cast<unsigned>(all.size())), all);
  fill_marks(to, r.marks);
  if (r.further.empty()) return;
  auto further = to.initFurther(static_cast<unsigned>(r.further.size()));
  for (unsigned i = 0; i < further.size(); ++i) fill_group(further[i], r.further[i]);
}

status_row read(schema::StatusRow::Reader from) {
  std::vector<node_id> unreached;
  for (const std::uint64_t id : from.getUnreached())
    if (unreached.size() < voters_max) unreached.emplace_back(id);
  return {.id = node_id(from.getId()),
          .name = std::string(text(from.getName())),
          .address = std::string(text(from.getAddress())),
          .version = std::string(text(from.getVersion())),
          .group = group_id(from.getGroup()),
          .role = enumerator(from.getRole(), raft::role::leader),
          .leader = node_id(from.getLeader()),
          .term = number<term>(from.getTerm()),
          .commit = number<log_index>(from.getCommit()),
          .applied = number<log_index>(from.getApplied()),
          .revision = number<revision>(from.getRevision()),
          .keys = from.getKeys(),
          .disk_bytes = from.getDiskBytes(),
          .lag = from.getLag(),
          .accepting = from.getAccepting(),
          .store_bytes = from.getStoreBytes(),
          .history_bytes = from.getHistoryBytes(),
          .settings = from.hasSettings() ? std::optional<kv::settings>(read(from.getSettings())) : std::nullopt,
          .marks = read_marks(from.getMarks()),
          .speaks = from.getSpeaks(),
          .witness = from.getWitness(),
          .keys_hash = from.getKeysHash(),
          .compacted = number<revision>(from.getCompacted()),
          .learner = from.getLearner(),
          .open = from.getOpen(),
          .of_keyspace = from.getOfKeyspace(),
          .certificate_days = from.getCertificateDays(),
          .has_keyspaces = from.getHasKeyspaces(),
          .routes = from.hasRoutes() ? std::optional(read_routes(from.getRoutes())) : std::nullopt,
          .memory_bytes = from.getMemoryBytes(),
          .stores_bytes = from.getStoresBytes(),
          .memory_alarm = std::string(text(from.getMemoryAlarm())),
          .timing = from.hasTiming() ? read_timing(from.getTiming()) : std::nullopt,
          .hotstuff = from.hasHotstuff() ? std::optional(read(from.getHotstuff())) : std::nullopt,
          .further = read_groups(from.getFurther()),
          .corrupt = std::string(text(from.getCorrupt())),
          .error = std::string(text(from.getError())),
          .refused = from.getRefused(),
          .split = std::string(text(from.getSplit())),
          .unreached = std::move(unreached),
          .sole_copy = from.getSoleCopy(),
          .default_closure = std::string(text(from.getDefaultClosure())),
          .log_backlog_s = from.getLogBacklogS(),
          .calendar_ms = from.getCalendarMs(),
          .clock_skew_ms = std::max(from.getClockSkewMs(), -INT64_MAX),
          .votes = voter_state_of(from.getVotes()),
          .loading = from.getLoading(),
          .archived_ms = from.getArchivedMs(),
          .earlier_commit = number<log_index>(from.getEarlierCommit()),
          .lacks_entries = from.getLacksEntries(),
          .diverged = from.getDiverged(),
          .history_yields = from.getHistoryYields(),
          .memory_short = from.getMemoryShort(),
          .reported = read(from.getReported()),
          .assessed = from.hasAssessed() ? std::optional(read(from.getAssessed())) : std::nullopt};
}

} // namespace quorumd::client::detail

namespace quorumd::client {

using namespace detail;

std::vector<std::byte> encode_status(const status_row& r) {
  const std::size_t words = root_words<schema::StatusRow> + words_behind(r);
  std::vector<std::byte> bytes(words * word_bytes);
  bytes.resize(build_at<schema::StatusRow>(bytes.data(), words, 0, [&](auto to) { fill(to, r); }));
  QUORUMD_INVARIANT(bytes.size() <= wire::status_bytes_max, "a status is within its bound");
  return bytes;
}

decoded<status_row> decode_status(std::span<const std::byte> bytes) {
  return decode_segment<schema::StatusRow>(bytes, nesting_max,
                                           [](schema::StatusRow::Reader from) { return read(from); });
}

} // namespace quorumd::client
