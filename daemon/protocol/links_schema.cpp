#include "daemon/protocol/client_schema.hpp"

#include <algorithm>
#include <span>

namespace quorumd::client::detail {
namespace {

std::string_view link_text(std::string_view text) {
  return text.substr(0, link_text_max);
}

template <class Row>
std::span<const Row> sent_rows(const std::vector<Row>& all) {
  return std::span(all).first(std::min(all.size(), link_rows_max));
}

/// The bound leaves room to add ages.
std::optional<std::chrono::milliseconds> link_age(std::int64_t ms) {
  return ms < 0 ? std::nullopt : std::optional(std::chrono::milliseconds(std::min(ms, INT64_MAX / 8)));
}

} // namespace

std::size_t words_behind(const site_row& s) {
  return text_words(link_text(s.name).size()) + text_words(link_text(s.version).size()) +
         text_words(link_text(s.error).size());
}

void fill(schema::SiteRow::Builder to, const site_row& s) {
  copy_text(link_text(s.name), [&](unsigned n) { return to.initName(n); });
  copy_text(link_text(s.version), [&](unsigned n) { return to.initVersion(n); });
  to.setMode(static_cast<std::uint8_t>(s.mode));
  to.setReads(s.reads);
  to.setReadAgeMs(s.read_age ? s.read_age->count() : -1);
  copy_text(link_text(s.error), [&](unsigned n) { return to.initError(n); });
  to.setErrorAgeMs(s.error_age.count());
  to.setCertificateExpiry(s.certificate_expiry_s);
  to.setReportsEveryMs(s.reports_every.count());
  to.setReportAgeMs(s.report_age ? s.report_age->count() : -1);
  to.setIsStopped(s.is_stopped);
}

site_row read(schema::SiteRow::Reader from) {
  constexpr std::chrono::milliseconds none(0);
  constexpr std::uint64_t expiry_max = 253'402'300'799; // the end of the year 9999
  return {.name = std::string(link_text(text(from.getName()))),
          .version = std::string(link_text(text(from.getVersion()))),
          .mode = enumerator(from.getMode(), link_mode::good),
          .reads = from.getReads(),
          .read_age = link_age(from.getReadAgeMs()),
          .error = std::string(link_text(text(from.getError()))),
          .error_age = link_age(from.getErrorAgeMs()).value_or(none),
          .certificate_expiry_s = std::min(from.getCertificateExpiry(), expiry_max),
          .reports_every = link_age(from.getReportsEveryMs()).value_or(none),
          .report_age = link_age(from.getReportAgeMs()),
          .is_stopped = from.getIsStopped()};
}

std::size_t words_behind(const links_reply& l) {
  std::size_t words = list_words<schema::LinkRow>(sent_rows(l.rows).size());
  for (const link_row& r : sent_rows(l.rows))
    words += data_words(link_text(r.prefix).size()) + text_words(link_text(r.other).size()) +
             text_words(link_text(r.note).size());
  for (const site_row& s : sent_rows(l.sites)) words += words_behind(s);
  return words + list_words<schema::SiteRow>(sent_rows(l.sites).size());
}

void fill(schema::LinksReply::Builder to, const links_reply& l) {
  const auto rows = sent_rows(l.rows);
  to.setMore(l.more || rows.size() < l.rows.size());
  to.setRuns(l.runs);
  auto list = to.initRows(static_cast<unsigned>(rows.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    const link_row& r = rows[i];
    schema::LinkRow::Builder row = list[i];
    row.setPrefix(data(link_text(r.prefix)));
    row.setIsCopy(r.is_copy);
    copy_text(link_text(r.other), [&](unsigned n) { return row.initOther(n); });
    row.setMode(static_cast<std::uint8_t>(r.mode));
    row.setWhole(r.whole);
    row.setRevision(r.revision.value());
    row.setAgeMs(r.age ? r.age->count() : -1);
    row.setByCalendar(r.by_calendar);
    row.setBytes(r.bytes);
    copy_text(link_text(r.note), [&](unsigned n) { return row.initNote(n); });
    row.setStandby(r.standby);
    row.setSizeBytes(r.size_bytes);
    row.setLimitBytes(r.limit_bytes.value_or(UINT64_MAX));
    row.setIsStopped(r.is_stopped);
  }
  auto sites = to.initSites(static_cast<unsigned>(sent_rows(l.sites).size()));
  for (unsigned i = 0; i < sites.size(); ++i) fill(sites[i], l.sites[i]);
}

links_reply read(schema::LinksReply::Reader from) {
  links_reply l{.rows = {}, .more = from.getMore(), .runs = from.getRuns()};
  const auto list = from.getRows();
  require(list.size() <= link_rows_max, codec_errc::count, "a reply names too many links");
  for (const schema::LinkRow::Reader r : list)
    l.rows.push_back({.prefix = std::string(link_text(view(r.getPrefix()))),
                      .is_copy = r.getIsCopy(),
                      .other = std::string(link_text(text(r.getOther()))),
                      .mode = enumerator(r.getMode(), link_mode::good),
                      .whole = r.getWhole(),
                      .revision = number<revision>(r.getRevision()),
                      .age = link_age(r.getAgeMs()),
                      .by_calendar = r.getByCalendar(),
                      .bytes = r.getBytes(),
                      .note = std::string(link_text(text(r.getNote()))),
                      .standby = r.getStandby(),
                      .size_bytes = r.getSizeBytes(),
                      .limit_bytes = r.getLimitBytes() == UINT64_MAX ? std::nullopt : std::optional(r.getLimitBytes()),
                      .is_stopped = r.getIsStopped()});
  const auto sites = from.getSites();
  require(sites.size() <= link_rows_max, codec_errc::count, "a reply names too many sites");
  for (const schema::SiteRow::Reader s : sites) l.sites.push_back(read(s));
  return l;
}

} // namespace quorumd::client::detail
