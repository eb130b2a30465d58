#include "consensus/types/little_endian.hpp"
#include "daemon/api/etcd/grpc_text.hpp"
#include "daemon/api/etcd/recipe.hpp"
#include "daemon/api/etcd/requests.hpp"
#include "daemon/node/group.hpp"
#include "daemon/node/state/audit_events.hpp"

#include "rpc.pb.h"

#include <utility>

/// etcd's Snapshot. It converts the member's newest snapshot that has everything acknowledged before the call.
namespace quorumd::api::etcd {
namespace {

/// The size of a message. etcd's clients accept at most 4 MiB.
constexpr std::size_t blob_bytes = std::size_t{256} * 1024;
constexpr auto ask_again_after = std::chrono::milliseconds(200);
/// How long the member may fail to take a snapshot.
constexpr auto snapshot_patience = std::chrono::seconds(15);

/// The answer to a step, between the loops.
struct piece_of_snapshot {
  std::uint64_t handle = 0;
  std::uint64_t index = 0;
  std::uint64_t total = 0;
  std::string_view note{};
  std::string_view bytes{};
};
constexpr std::size_t piece_head_bytes = 4 * sizeof(std::uint64_t);

std::size_t append_piece(wire::byte_buffer& out, const client::snapshot_reply& r) {
  std::byte* const at = out.prepare(piece_head_bytes);
  store_le(at, r.handle);
  store_le(at + 8, r.index.value());
  store_le(at + 16, r.total);
  store_le(at + 24, static_cast<std::uint64_t>(r.note.size()));
  out.commit(piece_head_bytes);
  for (const std::string_view text : {std::string_view(r.note), std::string_view(r.bytes)})
    out.append(std::as_bytes(std::span(text)));
  return piece_head_bytes + r.note.size() + r.bytes.size();
}

piece_of_snapshot piece_in(std::string_view answer) {
  answer.remove_prefix(prefix_bytes);
  const auto* const at = reinterpret_cast<const std::byte*>(answer.data());
  const auto note = static_cast<std::size_t>(load_le<std::uint64_t>(at + 24));
  return {.handle = load_le<std::uint64_t>(at),
          .index = load_le<std::uint64_t>(at + 8),
          .total = load_le<std::uint64_t>(at + 16),
          .note = answer.substr(piece_head_bytes, note),
          .bytes = answer.substr(piece_head_bytes + note)};
}

} // namespace

coro::task<bool> recipe::ask_snapshot(client::snapshot_request r) {
  answer_.reset();
  service_.call(static_cast<std::uint64_t>(id_), slot_of(method::step), 0, false, {who_, kv::errand::copy_state},
                [&asks = service_, r, by = who_](node::group& g, const node::reply_to& to) {
                  g.copies().ask(
                      r,
                      [&asks, &g, to, by, opens = r.handle == 0](const node::snapshot_answer& a) {
                        if (opens && a.reply.handle != 0)
                          g.accounts().guard().audit(by, node::audit_of(kv::errand::copy_state));
                        asks.reply(g, to, [&](wire::byte_buffer& b) {
                          if (a.error != wire::request_errc::none)
                            return stage_end(b, to.id, status_of(a.error, a.text));
                          stage_message(b, staged_kind::answer, to.id,
                                        [&](wire::byte_buffer& into) { return append_piece(into, a.reply); });
                        });
                      },
                      node::snapshot_copies::format::etcd);
                });
  const bool good = co_await answered();
  co_return good;
}

coro::task<bool> recipe::say_blob(std::string_view bytes, std::uint64_t remaining) {
  while (!bytes.empty()) {
    const bool reads = co_await room();
    if (!reads) co_return false;
    const std::string_view part = bytes.substr(0, blob_bytes);
    bytes.remove_prefix(part.size());
    etcdserverpb::SnapshotResponse r;
    r.set_blob(part.data(), part.size());
    r.set_remaining_bytes(remaining + bytes.size());
    say(r);
  }
  co_return true;
}

coro::task<void> recipe::copy_snapshot(const etcdserverpb::SnapshotRequest&) {
  // The snapshot must have everything that was acknowledged before this call.
  says_codes_ = true;
  answer_.reset();
  service_.read_at(service_.loop().now());
  service_.range(static_cast<std::uint64_t>(id_), slot_of(method::step), service_.limits({}), who_, health_read(),
                 true);
  service_.submit();
  const bool heard = co_await answered();
  if (!heard) co_return;
  piece_of_snapshot opened;
  const coro::time_point began = service_.loop().now();
  for (log_index wanted; opened.handle == 0; wanted = log_index(opened.index)) {
    const bool asked = co_await ask_snapshot({.handle = 0, .offset = 0, .at_least = wanted});
    if (!asked) co_return;
    opened = piece_in(*answer_);
    if (opened.handle != 0) break;
    if (!opened.note.empty() && service_.loop().now() - began > snapshot_patience)
      co_return fail(
          {grpc_code::unavailable, "etcdserver: the member cannot take a snapshot: " + std::string(opened.note)});
    const bool goes_on = co_await pause(ask_again_after);
    if (!goes_on) co_return;
  }
  const std::uint64_t handle = opened.handle;
  for (std::uint64_t sent = 0;;) {
    const bool asked = co_await ask_snapshot({.handle = handle, .offset = sent, .at_least = {}});
    if (!asked) co_return;
    const std::string answer = std::move(*answer_);
    const piece_of_snapshot piece = piece_in(answer);
    sent += piece.bytes.size();
    if (sent != 0 && sent == piece.total) {
      etcdserverpb::SnapshotResponse last;
      last.set_blob(piece.bytes.data(), piece.bytes.size());
      co_return finish(last);
    }
    const bool goes_on = co_await say_blob(piece.bytes, piece.total - sent);
    if (!goes_on) co_return;
  }
}

} // namespace quorumd::api::etcd
