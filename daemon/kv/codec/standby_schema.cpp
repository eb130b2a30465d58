#include "daemon/kv/codec/schema.hpp"

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

/// The steps and the state of standbys.
namespace quorumd::kv::codec {
namespace {

constexpr std::uint64_t at_any_sequence = UINT64_MAX;
constexpr std::uint8_t in_place_of_any = UINT8_MAX;

capnp::Data::Reader bytes_of_text(const std::string& text) {
  return data(std::string_view(text));
}

/// With the struct.
std::size_t report_words(const standby_report& r) {
  return struct_words<schema::StandbyReport> + data_words(r.source.size()) + data_words(r.trouble_text.size()) +
         data_words(r.checkpoint.size());
}

void fill_report(schema::StandbyReport::Builder to, const standby_report& r) {
  to.setSource(bytes_of_text(r.source));
  to.setSourceRevision(r.source_revision.value());
  to.setAsOfMs(r.as_of_ms);
  to.setReportedMs(r.reported_ms);
  to.setVerified(r.verified.value());
  to.setTrouble(static_cast<std::uint8_t>(r.trouble));
  to.setTroubleText(bytes_of_text(r.trouble_text));
  to.setCheckpoint(bytes_of_text(r.checkpoint));
}

standby_report read_report(schema::StandbyReport::Reader from) {
  return {.source = std::string(view(from.getSource())),
          .source_revision = number<revision>(from.getSourceRevision()),
          .as_of_ms = from.getAsOfMs(),
          .reported_ms = from.getReportedMs(),
          .verified = number<revision>(from.getVerified()),
          .trouble = enumerator(from.getTrouble(), standby_trouble::source_restored),
          .trouble_text = std::string(view(from.getTroubleText())),
          .checkpoint = std::string(view(from.getCheckpoint()))};
}

struct step_filler {
  schema::StandbyStep::Builder to;

  void operator()(const steps::note&) { to.setNote(); }
  void operator()(const steps::begin_copy& b) { to.setBeginCopy(b.at.value()); }
  void operator()(const steps::copy_keys& c) { to.setCopyKeys(c.is_last); }
  void operator()(const steps::replay& r) { to.setReplay(r.through.value()); }
  void operator()(const steps::stage&) { to.setStage(); }
  void operator()(const steps::commit&) { to.setCommit(); }
  void operator()(const steps::compact& c) { to.setCompact(c.to.value()); }
  void operator()(const steps::set_leases& s) {
    auto list = to.initSetLeases(static_cast<unsigned>(s.leases.size()));
    for (unsigned i = 0; i < list.size(); ++i) {
      list[i].setId(s.leases[i].id.value());
      list[i].setTtlS(s.leases[i].ttl_s);
    }
  }
  void operator()(const steps::set_accounts& s) {
    auto list = to.initSetAccounts(static_cast<unsigned>(s.commands.size()));
    for (unsigned i = 0; i < list.size(); ++i) fill(list[i], s.commands[i]);
  }
  void operator()(const steps::fence&) { to.setFence(); }
  void operator()(const steps::open& o) {
    auto made = to.initOpen();
    made.setIsForced(o.is_forced);
    made.setRaise(o.raise);
  }
  void operator()(const steps::request& r) {
    auto made = to.initRequest();
    made.setTo(static_cast<std::uint8_t>(r.to));
    made.setFrom(r.from ? static_cast<std::uint8_t>(*r.from) : in_place_of_any);
  }
};

steps::set_leases read_source_leases(capnp::List<schema::GrantLease>::Reader from) {
  require(from.size() <= step_leases_max, codec_errc::count, "a step has more leases than allowed");
  steps::set_leases s;
  for (const schema::GrantLease::Reader l : from) s.leases.push_back({lease_id(l.getId()), l.getTtlS()});
  return s;
}

steps::set_accounts read_source_accounts(capnp::List<schema::AuthCommand>::Reader from) {
  require(from.size() <= accounts_max + 1, codec_errc::count, "a step has more users and roles than allowed");
  steps::set_accounts s;
  for (const schema::AuthCommand::Reader c : from) {
    require(!c.isNoteTokens(), codec_errc::malformed, "a step has tokens");
    s.commands.push_back(read(c));
  }
  return s;
}

steps::request read_request(schema::StandbyStep::Request::Reader from) {
  steps::request r{.to = enumerator(from.getTo(), standby_request::abort)};
  if (from.getFrom() != in_place_of_any) r.from = enumerator(from.getFrom(), standby_request::abort);
  return r;
}

decltype(standby_step::what) read_step_body(schema::StandbyStep::Reader from) {
  switch (from.which()) {
  case schema::StandbyStep::NOTE:
    return steps::note{};
  case schema::StandbyStep::BEGIN_COPY:
    return steps::begin_copy{number<revision>(from.getBeginCopy())};
  case schema::StandbyStep::COPY_KEYS:
    return steps::copy_keys{read_source_records(from.getRecords()), from.getCopyKeys()};
  case schema::StandbyStep::REPLAY:
    return steps::replay{number<revision>(from.getReplay()), read_source_records(from.getRecords())};
  case schema::StandbyStep::STAGE:
    return steps::stage{read_source_records(from.getRecords())};
  case schema::StandbyStep::COMMIT:
    return steps::commit{};
  case schema::StandbyStep::COMPACT:
    return steps::compact{number<revision>(from.getCompact())};
  case schema::StandbyStep::SET_LEASES:
    return read_source_leases(from.getSetLeases());
  case schema::StandbyStep::SET_ACCOUNTS:
    return read_source_accounts(from.getSetAccounts());
  case schema::StandbyStep::FENCE:
    return steps::fence{};
  case schema::StandbyStep::OPEN:
    return steps::open{.is_forced = from.getOpen().getIsForced(), .raise = from.getOpen().getRaise()};
  case schema::StandbyStep::REQUEST:
    return read_request(from.getRequest());
  }
  refuse(codec_errc::unknown_kind, "a standby's step is of an unknown kind");
}

} // namespace

std::size_t records_words(std::span<const source_record> records) {
  std::size_t words = list_words<schema::KeyValue>(records.size());
  for (const source_record& r : records) words += data_words(r.key.size()) + data_words(r.value.size());
  return words;
}

void fill_records(capnp::List<schema::KeyValue>::Builder to, std::span<const source_record> records) {
  for (unsigned i = 0; i < to.size(); ++i) {
    const source_record& r = records[i];
    schema::KeyValue::Builder one = to[i];
    one.setKey(data(r.key));
    if (!r.value.empty()) one.setValue(data(r.value));
    one.setCreateRevision(r.create.value());
    one.setModRevision(r.mod.value());
    one.setVersion(r.version);
    one.setLease(r.lease.value());
  }
}

std::vector<source_record> read_source_records(capnp::List<schema::KeyValue>::Reader from) {
  require(from.size() <= step_records_max, codec_errc::count, "a step has more records than allowed");
  std::vector<source_record> all;
  all.reserve(from.size());
  for (const schema::KeyValue::Reader r : from)
    all.push_back({.key = view(r.getKey()),
                   .value = view(r.getValue()),
                   .create = number<revision>(r.getCreateRevision()),
                   .mod = number<revision>(r.getModRevision()),
                   .version = r.getVersion(),
                   .lease = lease_id(r.getLease())});
  return all;
}

std::size_t words_behind(const standby_step& s) {
  std::size_t words = (s.report ? report_words(*s.report) : 0) + (s.records().empty() ? 0 : records_words(s.records()));
  if (const auto* l = std::get_if<steps::set_leases>(&s.what))
    words += list_words<schema::GrantLease>(l->leases.size());
  if (const auto* a = std::get_if<steps::set_accounts>(&s.what)) {
    words += list_words<schema::AuthCommand>(a->commands.size());
    for (const auth_command& c : a->commands) words += words_behind(c);
  }
  return words;
}

void fill(schema::StandbyStep::Builder to, const standby_step& s) {
  to.setAfter(s.after.value_or(at_any_sequence));
  if (s.report) fill_report(to.initReport(), *s.report);
  if (!s.records().empty()) fill_records(to.initRecords(static_cast<unsigned>(s.records().size())), s.records());
  step_filler f{to};
  std::visit([&f](const auto& each) { f(each); }, s.what);
}

standby_step read(schema::StandbyStep::Reader from) {
  standby_step s{.what = read_step_body(from)};
  if (from.getAfter() != at_any_sequence) s.after = from.getAfter();
  if (from.hasReport()) s.report = std::make_shared<const standby_report>(read_report(from.getReport()));
  return s;
}

std::size_t words_behind(const standby_head& h) {
  return data_words(h.copied_to.size()) + report_words(h.report);
}

void fill(schema::StandbyHead::Builder to, const standby_head& h) {
  to.setPhase(std::to_underlying(h.phase));
  to.setRequest(static_cast<std::uint8_t>(h.request));
  to.setSequence(h.sequence);
  to.setCopiedTo(bytes_of_text(h.copied_to));
  to.setCopiedKeys(h.copied_keys);
  fill_report(to.initReport(), h.report);
}

standby_head read(schema::StandbyHead::Reader from) {
  return {.phase = enumerator(from.getPhase(), standby_phase::following),
          .request = enumerator(from.getRequest(), standby_request::abort),
          .sequence = from.getSequence(),
          .copied_to = std::string(view(from.getCopiedTo())),
          .copied_keys = from.getCopiedKeys(),
          .report = read_report(from.getReport())};
}

std::size_t words_behind(const standby_answer& a) {
  return struct_words<schema::StandbyHead> + words_behind(*a.head);
}

void fill(schema::StandbyAnswer::Builder to, const standby_answer& a) {
  to.setOutcome(static_cast<std::uint8_t>(a.outcome));
  fill(to.initHead(), *a.head);
  to.setCompacted(a.compacted.value());
  to.setKeys(a.keys);
}

standby_answer read(schema::StandbyAnswer::Reader from) {
  return {.outcome = enumerator(from.getOutcome(), step_outcome::lacks_lease),
          .head = std::make_shared<const standby_head>(read(from.getHead())),
          .compacted = number<revision>(from.getCompacted()),
          .keys = from.getKeys()};
}

} // namespace quorumd::kv::codec
