#include "daemon/protocol/client_schema.hpp"

#include <algorithm>

namespace quorumd::client::detail {
namespace {

/// Above the number of events that fit into a reply.
constexpr std::size_t reply_events_max = client_reply_frame_max / word_bytes / struct_words<schema::WatchEvent>;

constexpr std::size_t reply_ranges_max = client_reply_frame_max / word_bytes / struct_words<schema::WatchedRange>;

std::size_t range_words(const kv::watched_range& r) {
  std::size_t words = struct_words<schema::WatchedRange> + data_words(r.key.size()) + data_words(r.range_end.size());
  for (const std::string_view name : r.clients) words += 1 + text_words(name.size());
  return words;
}

} // namespace

std::size_t words_behind(const watch_request& w) {
  return data_words(w.key.size()) + data_words(w.range_end.size());
}

void fill(schema::WatchRequest::Builder to, const watch_request& w) {
  to.setKey(data(w.key));
  if (!w.range_end.empty()) to.setRangeEnd(data(w.range_end));
  to.setStart(w.start.at.value());
  to.setStartSub(w.start.sub);
  to.setNoPut(w.no_put);
  to.setNoDelete(w.no_delete);
  to.setPrevKv(w.prev_kv);
  to.setWaitMs(static_cast<std::uint32_t>(std::clamp<std::int64_t>(w.wait.count(), 0, UINT32_MAX)));
}

watch_request read(schema::WatchRequest::Reader from) {
  return {.key = view(from.getKey()),
          .range_end = view(from.getRangeEnd()),
          .start = {number<revision>(from.getStart()), from.getStartSub()},
          .no_put = from.getNoPut(),
          .no_delete = from.getNoDelete(),
          .prev_kv = from.getPrevKv(),
          .wait = std::chrono::milliseconds(from.getWaitMs())};
}

std::size_t words_behind(std::span<const kv::event> events) {
  std::size_t words = list_words<schema::WatchEvent>(events.size());
  for (const kv::event& e : events) words += item_words(e.kv) + (e.prev ? item_words(*e.prev) : 0);
  return words;
}

void fill(schema::WatchReply::Builder to, kv::change_place next, std::span<const kv::event> events) {
  to.setNext(next.at.value());
  to.setNextSub(next.sub);
  auto list = to.initEvents(static_cast<unsigned>(events.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    fill_item(list[i].initKv(), events[i].kv);
    if (events[i].prev) fill_item(list[i].initPrev(), *events[i].prev);
  }
}

watch_reply read(schema::WatchReply::Reader from) {
  watch_reply w{.next = {number<revision>(from.getNext()), from.getNextSub()},
                .events = {},
                .timeline = kv::timeline_id(from.getTimeline())};
  const auto list = from.getEvents();
  require(list.size() <= reply_events_max, codec_errc::count, "a reply has more events than fit it");
  w.events.reserve(list.size());
  for (const schema::WatchEvent::Reader e : list) {
    kv::event& to = w.events.emplace_back(kv::event{.kv = read_item(e.getKv()), .prev = {}});
    if (e.hasPrev()) to.prev = read_item(e.getPrev());
  }
  return w;
}

std::size_t count_fitting(const watchers_reply& w) {
  std::size_t bytes = 0;
  std::size_t n = 0;
  for (; n < w.ranges.size(); ++n) {
    bytes += range_words(w.ranges[n]) * word_bytes;
    if (n != 0 && bytes > kv::reply_bytes_max) break;
  }
  return n;
}

std::size_t words_behind(const watchers_reply& w, std::size_t ranges) {
  std::size_t words = 1;
  for (std::size_t i = 0; i < ranges; ++i) words += range_words(w.ranges[i]);
  return words;
}

void fill(schema::WatchersReply::Builder to, const watchers_reply& w, std::size_t ranges) {
  to.setMore(w.more || ranges < w.ranges.size());
  auto list = to.initRanges(static_cast<unsigned>(ranges));
  for (unsigned i = 0; i < list.size(); ++i) {
    const kv::watched_range& r = w.ranges[i];
    list[i].setKey(data(r.key));
    if (!r.range_end.empty()) list[i].setRangeEnd(data(r.range_end));
    list[i].setWatches(r.watches);
    if (r.clients.empty()) continue;
    auto clients = list[i].initClients(static_cast<unsigned>(r.clients.size()));
    for (unsigned c = 0; c < clients.size(); ++c)
      copy_text(r.clients[c], [&](unsigned n) { return clients.init(c, n); });
  }
}

watchers_reply read(schema::WatchersReply::Reader from) {
  watchers_reply w{.ranges = {}, .more = from.getMore()};
  const auto list = from.getRanges();
  require(list.size() <= reply_ranges_max, codec_errc::count, "a reply has more watched ranges than fit it");
  w.ranges.reserve(list.size());
  for (const schema::WatchedRange::Reader r : list) {
    kv::watched_range& to = w.ranges.emplace_back(kv::watched_range{
        .key = view(r.getKey()), .range_end = view(r.getRangeEnd()), .watches = r.getWatches(), .clients = {}});
    const auto clients = r.getClients(); // once: what a reader visits is bounded
    require(clients.size() <= watchers_named_max, codec_errc::count, "a watched range has too many clients");
    for (const capnp::Text::Reader name : clients) to.clients.push_back(text(name));
  }
  return w;
}

} // namespace quorumd::client::detail
