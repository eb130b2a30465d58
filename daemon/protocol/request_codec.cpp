#include "daemon/protocol/protocol.hpp"

#include "daemon/kv/codec/schema.hpp"
#include "daemon/protocol/client_schema.hpp"
#include "daemon/protocol/schema/client.capnp.h"

#include <algorithm>
#include <cstring>

namespace quorumd::client {

using namespace detail;
using std::chrono::milliseconds;

namespace {

std::uint32_t count_of(milliseconds m) {
  return static_cast<std::uint32_t>(std::clamp<milliseconds::rep>(m.count(), 0, UINT32_MAX));
}

void fill_head(schema::Request::Builder to, std::uint64_t id, request_limits limits) {
  to.setId(id);
  to.setRemainingMs(count_of(limits.remaining));
  to.setLeaderWaitMs(count_of(limits.leader_wait));
}

template <class Fill>
void append_request(byte_buffer& out, std::uint64_t id, request_limits limits, std::size_t words_behind_root,
                    Fill fill_body) {
  append_frame<schema::Request>(out, root_words<schema::Request> + words_behind_root, [&](schema::Request::Builder to) {
    fill_head(to, id, limits);
    fill_body(to);
  });
}

client_hello read_hello(schema::ClientHello::Reader from) {
  return {.version_min = from.getVersionMin(),
          .version_max = from.getVersionMax(),
          .software = text(from.getSoftware()),
          .bulk = from.getBulk(),
          .token = text(from.getToken())};
}

void take(kv::logged_command c, client_request& r) {
  require(!c.by, codec_errc::unknown_kind, "a client cannot say in a command who it is");
  r.call = c.call;
  r.body = std::move(c.what);
}

/// RangeRead.kind for keys with next_changes. A kind of its own, because earlier versions ignore unknown fields.
constexpr std::uint8_t answer_page_kind = 5;
static_assert(static_cast<std::uint8_t>(kv::range_kind::usage) < answer_page_kind);

range_read read_range(schema::RangeRead::Reader from) {
  kv::range_request request = read(from.getRequest());
  if (from.getKind() == answer_page_kind)
    request.next_changes = from.getNextChanges();
  else
    request.kind = enumerator(from.getKind(), kv::range_kind::usage);
  request.folder_depth = from.getFolderDepth();
  if (from.hasTrace())
    request.trace = {kv::timeline_id(from.getTrace().getTimeline()), number<revision>(from.getTrace().getRevision())};
  return {.request = request,
          .serializable = from.getSerializable(),
          .max_age = milliseconds(from.getMaxAgeMs()),
          .keep = milliseconds(from.getKeepMs()),
          .after = request.next_changes ? view(from.getAfter()) : std::string_view()};
}

log_request read_log_request(schema::LogRequest::Reader from) {
  const log_position after{number<log_index>(from.getIndex()), number<term>(from.getTerm()), from.getFingerprint()};
  return {.group = group_id(from.getGroup()),
          .after = from.getContinues() ? std::optional(after) : std::nullopt,
          .reader = from.getReader(),
          .stored = number<log_index>(from.getStored()),
          .archived_ms = from.getArchivedMs(),
          .failure = std::string(text(from.getFailure()).substr(0, archiver_failure_max)),
          .has_begun_to_work = from.getHasBegunToWork()};
}

member_question read_question(schema::MemberQuestion::Reader from) {
  const node_id member(from.getMember());
  if (from.isWatchers()) return {member, watchers_request{view(from.getWatchers())}};
  if (from.isClients()) return {member, read(from.getClients())};
  if (from.isLinks()) return {member, links_request{}};
  require(from.isMetrics(), codec_errc::unknown_kind, "the question is of a kind that this version does not know");
  return {member, metrics_request{}};
}

decltype(client_request::body) read_body(schema::Request::Reader from) {
  switch (from.which()) {
  case schema::Request::HELLO:
    return read_hello(from.getHello());
  case schema::Request::COMMAND:
    break; // see take()
  case schema::Request::RANGE:
    return read_range(from.getRange());
  case schema::Request::STATUS:
    return status_request{from.getStatus()};
  case schema::Request::HEALTH:
    return health_request{};
  case schema::Request::METRICS:
    return metrics_request{};
  case schema::Request::PROFILE:
    return profile_request{.kind = enumerator(from.getProfile().getKind(), profile_kind::heap),
                           .length = std::chrono::seconds(from.getProfile().getSeconds())};
  case schema::Request::MEMBERS:
    return members_request{};
  case schema::Request::MEMBER_CHANGE:
    return read(from.getMemberChange());
  case schema::Request::LEADER_TRANSFER:
    return leader_transfer{read_member_name(from.getLeaderTransfer())};
  case schema::Request::JOIN:
    return read(from.getJoin());
  case schema::Request::SNAPSHOT:
    return snapshot_request{.handle = from.getSnapshot().getHandle(),
                            .offset = from.getSnapshot().getOffset(),
                            .at_least = log_index(from.getSnapshot().getAtLeast()),
                            .group = group_id(from.getSnapshot().getGroup()),
                            .stale = from.getSnapshot().getStale(),
                            .for_archive = from.getSnapshot().getForArchive()};
  case schema::Request::WATCH:
    return read(from.getWatch());
  case schema::Request::PASSWORD:
    return password_request{.what = enumerator(from.getPassword().getWhat(), password_use::set_password),
                            .name = text(from.getPassword().getName()),
                            .password = text(from.getPassword().getPassword())};
  case schema::Request::INVITATION: {
    const schema::Invitation::Reader i = from.getInvitation();
    return invitation_request{std::string(text(i.getName())), std::string(view(i.getId())),
                              std::string(view(i.getSealed())), std::chrono::seconds(i.getValidS())};
  }
  case schema::Request::ASK_MEMBER:
    return read_question(from.getAskMember());
  case schema::Request::CHARTER:
    return charter_request{std::string(view(from.getCharter()))};
  case schema::Request::KEYSPACE:
    return read(from.getKeyspace());
  case schema::Request::SITE_REPORT:
    return site_report{read(from.getSiteReport())};
  case schema::Request::LOG:
    return read_log_request(from.getLog());
  case schema::Request::CLIENTS:
    return read(from.getClients());
  case schema::Request::LINKS:
    return links_request{};
  case schema::Request::WATCHERS:
    return watchers_request{view(from.getWatchers())};
  }
  refuse(codec_errc::unknown_kind, "the request is of a kind that this version does not know");
}

} // namespace

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const client_hello& h) {
  const std::size_t words =
      struct_words<schema::ClientHello> + text_words(h.software.size()) + text_words(h.token.size());
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::ClientHello::Builder hello = to.initHello();
    hello.setVersionMin(h.version_min);
    hello.setVersionMax(h.version_max);
    hello.setBulk(h.bulk);
    copy_text(h.software, [&](unsigned n) { return hello.initSoftware(n); });
    copy_text(h.token, [&](unsigned n) { return hello.initToken(n); });
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const kv::command& c,
                    const kv::session_call& call) {
  append_request(out, id, limits, struct_words<kv::schema::Command> + words_behind(c, call),
                 [&](schema::Request::Builder to) { fill(to.initCommand(), c, call); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const range_read& r) {
  const std::size_t words = struct_words<schema::RangeRead> + struct_words<kv::schema::Range> +
                            words_behind(r.request) + data_words(r.after.size()) +
                            (r.request.trace ? struct_words<schema::HistoryPoint> : 0);
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::RangeRead::Builder range = to.initRange();
    range.setSerializable(r.serializable);
    range.setKind(r.request.next_changes ? answer_page_kind : static_cast<std::uint8_t>(r.request.kind));
    range.setNextChanges(r.request.next_changes.value_or(0));
    if (!r.after.empty()) range.setAfter(data(r.after));
    range.setFolderDepth(r.request.folder_depth);
    range.setKeepMs(count_of(r.keep));
    range.setMaxAgeMs(count_of(r.max_age));
    fill(range.initRequest(), r.request);
    if (!r.request.trace) return;
    schema::HistoryPoint::Builder point = range.initTrace();
    point.setTimeline(r.request.trace->timeline.value());
    point.setRevision(r.request.trace->at.value());
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const status_request& s) {
  append_request(out, id, limits, 0, [&](schema::Request::Builder to) { to.setStatus(s.all); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const health_request&) {
  append_request(out, id, limits, 0, [](schema::Request::Builder to) { to.setHealth(); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const metrics_request&) {
  append_request(out, id, limits, 0, [](schema::Request::Builder to) { to.setMetrics(); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const profile_request& p) {
  append_request(out, id, limits, struct_words<schema::ProfileRequest>, [&](schema::Request::Builder to) {
    schema::ProfileRequest::Builder profile = to.initProfile();
    profile.setKind(static_cast<std::uint8_t>(p.kind));
    profile.setSeconds(
        static_cast<std::uint32_t>(std::clamp<std::chrono::seconds::rep>(p.length.count(), 0, UINT32_MAX)));
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const members_request&) {
  append_request(out, id, limits, 0, [](schema::Request::Builder to) { to.setMembers(); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const member_change& c) {
  append_request(out, id, limits, struct_words<schema::MemberChange> + words_behind(c),
                 [&](schema::Request::Builder to) { fill(to.initMemberChange(), c); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const leader_transfer& t) {
  append_request(out, id, limits, text_words(t.to.size()), [&](schema::Request::Builder to) {
    if (t.to.empty()) to.initLeaderTransfer(0);
    copy_text(t.to, [&](unsigned n) { return to.initLeaderTransfer(n); });
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const join_request& j) {
  append_request(out, id, limits, struct_words<schema::JoinRequest> + words_behind(j),
                 [&](schema::Request::Builder to) { fill(to.initJoin(), j); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const snapshot_request& s) {
  append_request(out, id, limits, struct_words<schema::SnapshotRequest>, [&](schema::Request::Builder to) {
    schema::SnapshotRequest::Builder snapshot = to.initSnapshot();
    snapshot.setHandle(s.handle);
    snapshot.setOffset(s.offset);
    snapshot.setAtLeast(s.at_least.value());
    snapshot.setGroup(static_cast<std::uint16_t>(s.group.value()));
    snapshot.setStale(s.stale);
    snapshot.setForArchive(s.for_archive);
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const log_request& l) {
  const std::string_view failure = std::string_view(l.failure).substr(0, archiver_failure_max);
  const std::size_t words = struct_words<schema::LogRequest> + text_words(failure.size());
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::LogRequest::Builder log = to.initLog();
    log.setGroup(static_cast<std::uint16_t>(l.group.value()));
    log.setReader(l.reader);
    log.setStored(l.stored.value());
    log.setArchivedMs(l.archived_ms);
    copy_text(failure, [&](unsigned n) { return log.initFailure(n); });
    log.setHasBegunToWork(l.has_begun_to_work);
    if (!l.after) return;
    log.setContinues(true);
    log.setIndex(l.after->index.value());
    log.setTerm(l.after->term.value());
    log.setFingerprint(l.after->fingerprint);
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const watch_request& w) {
  append_request(out, id, limits, struct_words<schema::WatchRequest> + words_behind(w),
                 [&](schema::Request::Builder to) { fill(to.initWatch(), w); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const password_request& p) {
  const std::size_t words =
      struct_words<schema::PasswordRequest> + text_words(p.name.size()) + text_words(p.password.size());
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::PasswordRequest::Builder password = to.initPassword();
    password.setWhat(static_cast<std::uint8_t>(p.what));
    copy_text(p.name, [&](unsigned n) { return password.initName(n); });
    copy_text(p.password, [&](unsigned n) { return password.initPassword(n); });
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const watchers_request& w) {
  append_request(out, id, limits, data_words(w.key.size()),
                 [&](schema::Request::Builder to) { to.setWatchers(data(w.key)); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const invitation_request& i) {
  const std::size_t words = struct_words<schema::Invitation> + text_words(i.name.size()) + data_words(i.id.size()) +
                            data_words(i.sealed.size());
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::Invitation::Builder made = to.initInvitation();
    copy_text(i.name, [&](unsigned n) { return made.initName(n); });
    made.setId(data(std::string_view(i.id)));
    made.setSealed(data(std::string_view(i.sealed)));
    made.setValidS(static_cast<std::uint32_t>(i.valid.count()));
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const member_question& q) {
  const auto* w = std::get_if<watchers_request>(&q.what);
  const auto* c = std::get_if<clients_request>(&q.what);
  const std::size_t words =
      struct_words<schema::MemberQuestion> +
      (c == nullptr ? 0 : struct_words<schema::ClientsRequest>)+(w == nullptr ? 0 : data_words(w->key.size()));
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::MemberQuestion::Builder question = to.initAskMember();
    question.setMember(q.member.value());
    if (w != nullptr) question.setWatchers(data(w->key));
    if (std::holds_alternative<links_request>(q.what)) question.setLinks();
    if (c != nullptr) fill(question.initClients(), *c);
  });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const clients_request& c) {
  append_request(out, id, limits, struct_words<schema::ClientsRequest>,
                 [&](schema::Request::Builder to) { fill(to.initClients(), c); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const links_request&) {
  append_request(out, id, limits, 0, [](schema::Request::Builder to) { to.setLinks(); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const charter_request& c) {
  append_request(out, id, limits, data_words(c.approves.size()),
                 [&](schema::Request::Builder to) { to.setCharter(data(std::string_view(c.approves))); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const keyspace_request& k) {
  append_request(out, id, limits, struct_words<schema::KeyspaceRequest> + words_behind(k),
                 [&](schema::Request::Builder to) { fill(to.initKeyspace(), k); });
}

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const site_report& r) {
  append_request(out, id, limits, struct_words<schema::SiteRow> + words_behind(r.site),
                 [&](schema::Request::Builder to) { fill(to.initSiteReport(), r.site); });
}

void encode_request(byte_buffer& out, const client_request& r) {
  if (const auto* c = std::get_if<kv::command>(&r.body))
    encode_request(out, r.id, r.limits, *c, r.call);
  else
    std::visit([&](const auto& body) { encode_request(out, r.id, r.limits, body); }, r.body);
}

decoded<client_request> decode_request(std::span<const std::byte> frame) {
  return decode_segment<schema::Request>(frame, command_nesting_max, [](schema::Request::Reader from) {
    client_request r;
    r.id = from.getId();
    r.limits = {milliseconds(from.getRemainingMs()), milliseconds(from.getLeaderWaitMs())};
    if (from.isCommand())
      take(read(from.getCommand()), r);
    else
      r.body = read_body(from);
    return r;
  });
}

std::optional<std::uint64_t> request_id(std::span<const std::byte> frame) {
  const decoded<std::uint64_t> id =
      decode_segment<schema::Request>(frame, nesting_max, [](schema::Request::Reader from) { return from.getId(); });
  if (!id) return std::nullopt;
  return *id;
}

// A segment begins with the pointer to its root. The root's data follows, and its first word is the id
// (https://capnproto.org/encoding.html#structs).
std::optional<std::uint64_t> request_id_at_front(std::span<const std::byte> front) {
  const auto word = [&](std::size_t i) -> std::optional<std::uint64_t> {
    if (front.size() < (i + 1) * sizeof(std::uint64_t)) return std::nullopt;
    std::uint64_t value = 0;
    std::memcpy(&value, front.data() + i * sizeof value, sizeof value);
    return value;
  };
  const auto root = word(0);
  if (!root) return std::nullopt;
  const auto low = static_cast<std::uint32_t>(*root);
  const bool is_struct = (low & 3) == 0 && (low >> 31) == 0;
  const auto data_words = static_cast<std::uint16_t>(*root >> 32);
  if (!is_struct || data_words == 0) return std::nullopt;
  return word(1 + (low >> 2));
}

} // namespace quorumd::client
