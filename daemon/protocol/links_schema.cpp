#include "daemon/protocol/client_schema.hpp"

#include <algorithm>
#include <span>

namespace quorumd::client::detail {
namespace {

std::string_view link_text(std::string_view text) {
  return text.substr(0, link_text_max);
}

std::span<const link_row> sent_rows(const links_reply& l) {
  return std::span(l.rows).first(std::min(l.rows.size(), link_rows_max));
}

} // namespace

std::size_t words_behind(const links_reply& l) {
  std::size_t words = list_words<schema::LinkRow>(sent_rows(l).size());
  for (const link_row& r : sent_rows(l))
    words += data_words(link_text(r.prefix).size()) + text_words(link_text(r.other).size()) +
             text_words(link_text(r.note).size());
  return words;
}

void fill(schema::LinksReply::Builder to, const links_reply& l) {
  const auto rows = sent_rows(l);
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
  }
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
                      .age = r.getAgeMs() < 0 ? std::nullopt : std::optional(std::chrono::milliseconds(r.getAgeMs())),
                      .by_calendar = r.getByCalendar(),
                      .bytes = r.getBytes(),
                      .note = std::string(link_text(text(r.getNote())))});
  return l;
}

} // namespace quorumd::client::detail
