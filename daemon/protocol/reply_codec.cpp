#include "daemon/protocol/protocol.hpp"

#include "daemon/kv/codec/schema.hpp"
#include "daemon/kv/folders.hpp"
#include "daemon/protocol/field_codec.hpp"
#include "daemon/protocol/schema/client.capnp.h"

#include <utility>

namespace quorumd::client {

using namespace wire;
using namespace wire::detail;
using namespace kv::codec;

static_assert(frame_header_bytes + root_words<schema::Reply> * word_bytes + kv::encoded_result_max <=
              client_reply_frame_max);

namespace {

template <class Fill>
void append_reply(byte_buffer& out, std::uint64_t id, std::size_t words_behind_root, Fill fill_body) {
  const std::size_t before = out.size();
  append_frame<schema::Reply>(out, root_words<schema::Reply> + words_behind_root, [&](schema::Reply::Builder to) {
    to.setId(id);
    fill_body(to);
  });
  QUORUMD_INVARIANT(out.size() - before <= client_reply_frame_max, "a reply is within its frame");
}

client_error read_error(schema::Error::Reader from) {
  client_error e;
  const std::uint8_t code = from.getCode();
  require(code != 0 && code <= request_errc_last, codec_errc::unknown_kind, "an error is of an unknown kind");
  e.code = static_cast<request_errc>(code);
  e.text = text(from.getText());
  e.leader = text(from.getLeader());
  if (e.code == request_errc::store) e.store = read(from.getStore());
  const error_detail detail{from.getDetail()};
  if (detail <= error_detail_last) e.detail = detail;
  e.text.remove_suffix(std::min(advice_for(e.detail).size(), e.text.size()));
  return e;
}

client_error store_error(const kv::error& e) {
  client_error out;
  out.code = request_errc::store;
  out.store = e;
  return out;
}

kv::range_reply read_traced(schema::TracedRange::Reader from) {
  kv::range_reply r = read(from.getRange());
  r.ancestry = {.is = enumerator(from.getVerdict(), kv::ancestry::verdict::foreign),
                .fork = number<revision>(from.getFork()),
                .present = kv::timeline_id(from.getPresent())};
  return r;
}

kv::range_reply read_versions(schema::Versions::Reader from) {
  kv::range_reply r = read(from.getRange());
  std::vector<kv::time_span> times = read(from.getTimes());
  require(kv::revision_times::is_sound(times, revision(number_max)), codec_errc::malformed,
          "the times are not in order");
  r.history = std::make_shared<kv::history_facts>(
      kv::history_facts{number<revision>(from.getCompacted()), kv::revision_times(std::move(times))});
  return r;
}

/// Above the number of events that fit into a reply.
constexpr std::size_t reply_events_max = client_reply_frame_max / word_bytes / struct_words<schema::WatchEvent>;

watch_reply read_events(schema::WatchReply::Reader from) {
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

/// kv::range_reply::usage, as the schema has it.
struct usage_page {
  std::vector<kv::folder_usage> folders{};
  std::string_view next{};
};

void fields(auto& f, is<usage_page> auto& m) {
  f("next", m.next, size_rule().or_null());
  f("folders", m.folders, at_most(kv::folders::page_rows_max));
}

kv::range_reply read_usage(schema::Usage::Reader from) {
  usage_page page;
  field_reader f(from);
  fields(f, page);
  kv::range_reply r;
  r.usage = std::make_shared<std::vector<kv::folder_usage>>(std::move(page.folders));
  r.more = !page.next.empty();
  if (r.more) r.kvs.emplace_back().key = page.next;
  return r;
}

void encode_usage(byte_buffer& out, std::uint64_t id, const kv::range_reply& r) {
  const usage_page page{.folders = *r.usage, .next = r.more ? r.kvs.front().key : std::string_view()};
  append_reply(out, id, field_sizer::of(page), [&](schema::Reply::Builder to) {
    field_writer f(to.initUsage());
    fields(f, page);
  });
}

reply_body read_body(schema::Reply::Reader from) {
  switch (from.which()) {
  case schema::Reply::ERROR:
    return read_error(from.getError());
  case schema::Reply::OUTCOME: {
    const kv::result<kv::reply> outcome = read(from.getOutcome());
    if (outcome) return *outcome;
    return store_error(outcome.error());
  }
  case schema::Reply::RANGE:
    return read(from.getRange());
  case schema::Reply::TRACED_RANGE:
    return read_traced(from.getTracedRange());
  case schema::Reply::VERSIONS:
    return read_versions(from.getVersions());
  case schema::Reply::USAGE:
    return read_usage(from.getUsage());
  case schema::Reply::WATCH:
    return read_events(from.getWatch());
  default:
    reply_body body;
    field_reader(from).one_of(body);
    return body;
  }
}

} // namespace

void encode_reply(byte_buffer& out, std::uint64_t id, const client_error& e) {
  const std::string_view advice = advice_for(e.detail);
  const std::string advised =
      advice.empty() ? "" : std::string(e.text.substr(0, text_bytes_max - advice.size())) += advice;
  const std::string_view whole = advice.empty() ? e.text : advised;
  const std::size_t words = struct_words<schema::Error> + text_words(whole.size()) + text_words(e.leader.size()) +
                            struct_words<kv::schema::StoreError>;
  append_reply(out, id, words, [&](schema::Reply::Builder to) {
    schema::Error::Builder error = to.initError();
    error.setCode(std::to_underlying(e.code));
    error.setDetail(static_cast<std::uint8_t>(e.detail));
    copy_text(whole, [&](unsigned n) { return error.initText(n); });
    copy_text(e.leader, [&](unsigned n) { return error.initLeader(n); });
    if (e.code == request_errc::store) fill(error.initStore(), e.store);
  });
}

void encode_reply(byte_buffer& out, std::uint64_t id, const kv::result<kv::reply>& r) {
  if (!r) return encode_reply(out, id, store_error(r.error()));
  append_reply(out, id, struct_words<kv::schema::Outcome> + words_behind(r),
               [&](schema::Reply::Builder to) { fill(to.initOutcome(), r); });
}

void encode_reply(byte_buffer& out, std::uint64_t id, const kv::result<kv::range_reply>& r) {
  if (!r) return encode_reply(out, id, store_error(r.error()));
  if (r->usage) return encode_usage(out, id, *r);
  const std::size_t words = struct_words<kv::schema::RangeReply> + words_behind(*r);
  if (r->history) {
    const std::vector<kv::time_span>& times = r->history->times.all();
    const std::size_t more = struct_words<schema::Versions> + list_words<kv::schema::TimeSpan>(times.size());
    return append_reply(out, id, words + more, [&](schema::Reply::Builder to) {
      schema::Versions::Builder versions = to.initVersions();
      versions.setCompacted(r->history->compacted.value());
      fill(versions.initRange(), *r);
      fill(versions.initTimes(static_cast<unsigned>(times.size())), times);
    });
  }
  if (!r->ancestry) return append_reply(out, id, words, [&](schema::Reply::Builder to) { fill(to.initRange(), *r); });
  append_reply(out, id, struct_words<schema::TracedRange> + words, [&](schema::Reply::Builder to) {
    schema::TracedRange::Builder traced = to.initTracedRange();
    traced.setVerdict(static_cast<std::uint8_t>(r->ancestry->is));
    traced.setFork(r->ancestry->fork.value());
    traced.setPresent(r->ancestry->present.value());
    fill(traced.initRange(), *r);
  });
}

void encode_reply(byte_buffer& out, std::uint64_t id, kv::change_place next, std::span<const kv::event> events,
                  kv::timeline_id timeline) {
  std::size_t words = struct_words<schema::WatchReply> + list_words<schema::WatchEvent>(events.size());
  for (const kv::event& e : events) words += item_words(e.kv) + (e.prev ? item_words(*e.prev) : 0);
  append_reply(out, id, words, [&](schema::Reply::Builder to) {
    schema::WatchReply::Builder watch = to.initWatch();
    watch.setNext(next.at.value());
    watch.setNextSub(next.sub);
    watch.setTimeline(timeline.value());
    auto list = watch.initEvents(static_cast<unsigned>(events.size()));
    for (unsigned i = 0; i < list.size(); ++i) {
      fill_item(list[i].initKv(), events[i].kv);
      if (events[i].prev) fill_item(list[i].initPrev(), *events[i].prev);
    }
  });
}

namespace detail {

void encode_tabled(byte_buffer& out, std::uint64_t id, decltype(pointer_to_one_of(reply_body())) body) {
  const auto encode = [&]<class Body>(const Body* b) {
    if constexpr (tabled_message<Body>)
      append_reply(out, id, field_sizer::of(*b), [b](schema::Reply::Builder to) { field_writer(to).select(*b); });
  };
  std::visit(encode, body);
}

} // namespace detail

void encode_reply(byte_buffer& out, std::uint64_t id, const watch_reply& w) {
  encode_reply(out, id, w.next, w.events, w.timeline);
}

decoded<void> encode_reply(byte_buffer& out, std::uint64_t id, std::span<const std::byte> encoded_result) {
  const decoded<void> done =
      decode_segment<kv::schema::Outcome>(encoded_result, command_nesting_max, [&](kv::schema::Outcome::Reader from) {
        if (from.which() == kv::schema::Outcome::ERROR) {
          encode_reply(out, id, store_error(read(from.getError())));
          return;
        }
        // Copies the encoded result. Adds the size of the outermost struct, because an older version's struct may be
        // smaller.
        const std::size_t words = from.totalSize().wordCount + struct_words<kv::schema::Outcome>;
        require(frame_header_bytes + (root_words<schema::Reply> + words) * word_bytes <= client_reply_frame_max,
                codec_errc::length, "a result is too long");
        append_reply(out, id, words, [&](schema::Reply::Builder to) { to.setOutcome(from); });
      });
  return done;
}

decoded<client_reply> decode_reply(std::span<const std::byte> frame) {
  return decode_segment<schema::Reply>(frame, command_nesting_max, [](schema::Reply::Reader from) {
    return client_reply{.id = from.getId(), .body = read_body(from)};
  });
}

} // namespace quorumd::client

template class quorumd::out_of_line<quorumd::client::reply_variant>;
