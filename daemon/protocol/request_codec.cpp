#include "daemon/protocol/protocol.hpp"

#include "daemon/kv/codec/schema.hpp"
#include "daemon/protocol/field_codec.hpp"
#include "daemon/protocol/schema/client.capnp.h"

#include <algorithm>
#include <cstring>

namespace quorumd::client {

using namespace wire;
using namespace wire::detail;
using namespace kv::codec;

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

void take(kv::logged_command c, client_request& r) {
  require(!c.by, codec_errc::unknown_kind, "a client cannot say in a command who it is");
  r.call = c.call;
  r.body = std::move(c.what);
}

/// RangeRead.kind for keys with next_changes.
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

watch_request read_watch(schema::WatchRequest::Reader from) {
  return {.key = view(from.getKey()),
          .range_end = view(from.getRangeEnd()),
          .start = {number<revision>(from.getStart()), from.getStartSub()},
          .no_put = from.getNoPut(),
          .no_delete = from.getNoDelete(),
          .prev_kv = from.getPrevKv(),
          .wait = std::chrono::milliseconds(from.getWaitMs())};
}

} // namespace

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

void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const watch_request& w) {
  const std::size_t words =
      struct_words<schema::WatchRequest> + data_words(w.key.size()) + data_words(w.range_end.size());
  append_request(out, id, limits, words, [&](schema::Request::Builder to) {
    schema::WatchRequest::Builder watch = to.initWatch();
    watch.setKey(data(w.key));
    if (!w.range_end.empty()) watch.setRangeEnd(data(w.range_end));
    watch.setStart(w.start.at.value());
    watch.setStartSub(w.start.sub);
    watch.setNoPut(w.no_put);
    watch.setNoDelete(w.no_delete);
    watch.setPrevKv(w.prev_kv);
    watch.setWaitMs(count_of(w.wait));
  });
}

namespace detail {

void encode_tabled(byte_buffer& out, std::uint64_t id, request_limits limits,
                   decltype(pointer_to_one_of(request_body())) body) {
  const auto encode = [&]<class Body>(const Body* b) {
    if constexpr (tabled_message<Body>)
      append_request(out, id, limits, field_sizer::of(*b),
                     [b](schema::Request::Builder to) { field_writer(to).select(*b); });
  };
  std::visit(encode, body);
}

} // namespace detail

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
    else if (from.isRange())
      r.body = read_range(from.getRange());
    else if (from.isWatch())
      r.body = read_watch(from.getWatch());
    else
      field_reader(from).one_of(r.body);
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

template class quorumd::out_of_line<quorumd::client::request_variant>;
