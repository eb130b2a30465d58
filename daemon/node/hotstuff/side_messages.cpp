#include "daemon/node/hotstuff/side_messages.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::uint8_t first_side_kind = 128;

member_report read_report(hotstuff::byte_reader& r) {
  member_report m;
  r.get(m.log_begins);
  m.marks.resize(r.count(reported_marks_max));
  for (block_mark& mark : m.marks) r.get(mark.height, mark.hash);
  if (!r.next<bool>()) return m;
  snapshot_summary& s = m.snapshot.emplace().summary;
  r.get(s.height, s.epoch, s.content_bytes, s.digest, m.snapshot->file_bytes);
  r.require(std::max({s.height.value(), s.epoch.value(), s.content_bytes, m.snapshot->file_bytes}) <= number_max);
  return m;
}

} // namespace

bool is_side_message(std::span<const std::byte> from) {
  return !from.empty() && from.front() >= std::byte{first_side_kind};
}

hotstuff::bytes encode_side(const side_message& m) {
  hotstuff::byte_writer w;
  w.put(static_cast<std::uint8_t>(first_side_kind + m.index()));
  if (const auto* c = std::get_if<clock_message>(&m)) w.put(c->is_answer, c->round, c->calendar_ms);
  if (const auto* s = std::get_if<receipt_share>(&m)) w.put(s->ticket, s->given.unix_ms, s->given.value);
  if (const auto* p = std::get_if<pledge_message>(&m))
    w.put(p->since, p->given.clock_ms, p->given.reached, p->given.value);
  if (const auto* request = std::get_if<piece_request>(&m)) w.put(request->height, request->offset);
  if (const auto* piece = std::get_if<snapshot_piece>(&m))
    w.put(piece->of.height, piece->of.offset, std::span(piece->bytes));
  if (const auto* report = std::get_if<member_report>(&m)) {
    w.put(report->log_begins).count(report->marks.size());
    for (const block_mark& mark : report->marks) w.put(mark.height, mark.hash);
    w.put(report->snapshot.has_value());
    if (const auto& s = report->snapshot)
      w.put(s->summary.height, s->summary.epoch, s->summary.content_bytes, s->summary.digest, s->file_bytes);
  }
  return w.take();
}

std::optional<side_message> decode_side(std::span<const std::byte> from) {
  hotstuff::byte_reader r(from);
  const int kind = r.next<std::uint8_t>() - first_side_kind;
  r.require(kind >= 0 && kind < int{std::variant_size_v<side_message>});
  side_message m;
  if (kind == 0) {
    m = read_report(r);
  } else if (kind == 3) {
    clock_message& c = m.emplace<clock_message>();
    r.get(c.is_answer, c.round, c.calendar_ms);
  } else if (kind == 4) {
    receipt_share& s = m.emplace<receipt_share>();
    r.get(s.ticket, s.given.unix_ms, s.given.value);
  } else if (kind == 5) {
    pledge_message& p = m.emplace<pledge_message>();
    r.get(p.since, p.given.clock_ms, p.given.reached, p.given.value);
  } else {
    piece_request of;
    r.get(of.height, of.offset).require(of.offset <= number_max);
    const auto bytes = kind == 2 ? r.blob(snapshot_piece_bytes) : std::span<const std::byte>();
    m = kind == 2 ? side_message(snapshot_piece{of, {bytes.begin(), bytes.end()}}) : of;
  }
  return r.whole() ? std::optional(std::move(m)) : std::nullopt;
}

} // namespace quorumd::node
