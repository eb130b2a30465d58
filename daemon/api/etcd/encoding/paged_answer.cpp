#include "daemon/api/etcd/encoding/paged_answer.hpp"

#include "consensus/types/little_endian.hpp"
#include "daemon/api/etcd/encoding/fields.hpp"
#include "daemon/api/etcd/encoding/requests.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"

#include <algorithm>
#include <array>
#include <cstring>

namespace quorumd::api::etcd {
namespace {

void stage_number(wire::byte_buffer& out, std::uint64_t v) {
  std::array<std::byte, 8> bytes{};
  store_le(bytes.data(), v);
  out.append(bytes);
}

void stage_text(wire::byte_buffer& out, std::string_view text) {
  stage_number(out, text.size());
  out.append(std::as_bytes(std::span(text)));
}

std::uint64_t staged_number(std::span<const std::byte>& rest) {
  const auto v = load_le<std::uint64_t>(rest.data());
  rest = rest.subspan(8);
  return v;
}

std::string_view staged_text(std::span<const std::byte>& rest) {
  const std::uint64_t size = staged_number(rest);
  const std::string_view text(reinterpret_cast<const char*>(rest.data()), size);
  rest = rest.subspan(size);
  return text;
}

/// A record ends with the length of its message.
constexpr std::size_t tail_bytes = 8;
constexpr std::uint64_t no_next_changes = UINT64_MAX;

} // namespace

std::size_t listed_bytes(const kv::key_value_view& kv) {
  return message_writer::bytes_of(kvs_field, [&](auto& m) { write_version(m, kv); });
}

paged_answer::paged_answer(std::span<const std::byte> record, std::span<const std::byte>& first) {
  const auto message = record.first(load_le<std::uint64_t>(record.last(tail_bytes).data()));
  std::size_t before = 0;
  for (auto rest = record.subspan(message.size(), record.size() - message.size() - tail_bytes); !rest.empty();) {
    const std::uint64_t at = prefix_bytes + staged_number(rest);
    if (gaps_.empty())
      first = message.first(at);
    else
      gaps_.back().followed_by = at - before;
    before = at;
    gap& g = gaps_.emplace_back();
    g.bytes = staged_number(rest);
    g.keys = staged_number(rest);
    g.revision = quorumd::revision(staged_number(rest));
    if (const std::uint64_t changes = staged_number(rest); changes != no_next_changes)
      g.next_changes = static_cast<std::uint32_t>(changes);
    g.field = static_cast<std::uint32_t>(staged_number(rest));
    g.request = staged_text(rest);
    g.after = staged_text(rest);
    g.offset = at - first.size();
    fixed_bytes_ += sizeof(gap) + g.request.size() + g.after.size();
  }
  gaps_.back().followed_by = message.size() - before;
  between_.assign(reinterpret_cast<const char*>(message.data()) + first.size(), message.size() - first.size());
  fixed_bytes_ += between_.size();
}

client::range_read paged_answer::next() const {
  const gap& g = gaps_[at_.range];
  client::range_read read = *read_of(g.request);
  kv::range_request& r = read.request;
  r.revision = g.revision;
  r.next_changes = g.next_changes;
  r.limit = g.keys - at_.keys;
  r.page_bytes_max = answer_page_bytes;
  r.skip_count = true;
  read.serializable = true; // this node has the revision
  read.keep = unread_answer_timeout;
  read.after = at_.keys == 0 ? g.after : at_.after;
  return read;
}

std::size_t paged_answer::next_bytes() const {
  const gap& g = gaps_[at_.range];
  const std::uint64_t rest = g.bytes - at_.bytes;
  return std::max(std::min<std::uint64_t>(rest, answer_page_bytes), rest / (g.keys - at_.keys));
}

bool paged_answer::take(std::span<const std::byte> page, wire::byte_buffer& out) {
  const gap& g = gaps_[at_.range];
  const std::uint64_t keys = at_.keys + staged_number(page);
  const std::string_view last = staged_text(page);
  const std::uint64_t bytes = at_.bytes + page.size();
  if (keys == at_.keys || keys > g.keys || bytes > g.bytes || (keys == g.keys) != (bytes == g.bytes)) return false;
  out.append(page);
  if (keys != g.keys) {
    at_ = {.range = at_.range, .keys = keys, .bytes = bytes, .after = std::string(last)};
    return true;
  }
  out.append(std::as_bytes(std::span(between_)).subspan(g.offset, g.followed_by));
  at_ = {.range = at_.range + 1};
  return true;
}

void stage_rest(wire::byte_buffer& out, std::size_t record, std::span<const message_writer::gap> gaps) {
  if (gaps.empty()) return;
  const std::size_t message = out.size() - record - staged_head_bytes;
  message_writer writer;
  wire::byte_buffer request(0);
  for (const message_writer::gap& g : gaps) {
    const kv::range_reply& r = *g.of;
    stage_number(out, g.at);
    stage_number(out, r.rest.bytes);
    stage_number(out, r.rest.keys);
    stage_number(out, (r.asked->revision ? r.asked->revision : r.revision).value());
    stage_number(out, r.asked->next_changes ? *r.asked->next_changes : no_next_changes);
    stage_number(out, g.field);
    request.clear();
    writer.append(request, [&](auto& m) { write_range_request(m, *r.asked); });
    stage_text(out, {reinterpret_cast<const char*>(request.bytes().data()), request.size()});
    stage_text(out, r.kvs.empty() ? std::string_view() : r.kvs.back().key);
  }
  stage_number(out, message);
  std::byte* const head = out.at(record);
  store_le(head, static_cast<std::uint32_t>(out.size() - record - staged_head_bytes));
  head[4] = static_cast<std::byte>(staged_kind::begun);
}

void stage_page(wire::byte_buffer& out, std::uint64_t stream, std::uint32_t field, const kv::range_reply& r) {
  const std::size_t before = out.size();
  std::byte* const head = out.prepare(staged_head_bytes);
  std::memset(head, 0, staged_head_bytes);
  head[4] = static_cast<std::byte>(staged_kind::page);
  store_le(head + 8, stream);
  out.commit(staged_head_bytes);
  stage_number(out, r.kvs.size());
  stage_text(out, r.kvs.empty() ? std::string_view() : r.kvs.back().key);
  message_writer writer;
  writer.append(out, [&](auto& m) {
    for (const kv::key_value_view& v : r.kvs) write_version(m, field, v);
  });
  store_le(out.at(before), static_cast<std::uint32_t>(out.size() - before - staged_head_bytes));
}

} // namespace quorumd::api::etcd
