#include "consensus/types/little_endian.hpp"
#include "daemon/api/etcd/calls/multi_step_call.hpp"
#include "daemon/api/etcd/encoding/grpc_text.hpp"
#include "daemon/api/etcd/services/admin_call.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/api/session/cluster_admin.hpp"
#include "rpc.pb.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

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

/// On the group's loop.
void stage_piece(const cluster_admin& admin, const group_reply& reply, const client::snapshot_request& r) {
  admin.read_snapshot(r, node::snapshot_format::etcd, [reply](const node::snapshot_answer& a) {
    if (a.error != wire::request_errc::none) return send_status(reply, status_of(a.error, a.text));
    reply.send([&](wire::byte_buffer& out) {
      stage_message(out, staged_kind::answer, reply.id(),
                    [&](wire::byte_buffer& b) { return append_piece(b, a.reply); });
    });
  });
}

/// Opens a snapshot, and sends it piece by piece as fast as the client reads.
class snapshot_call final : public multi_step_call {
 public:
  explicit snapshot_call(const call_request& r)
      : multi_step_call(r) {}

 private:
  coro::task<void> serve(std::string message) override {
    etcdserverpb::SnapshotRequest r;
    if (!parse(message, r)) co_return;
    // The snapshot must have everything that was acknowledged before this call.
    steps().check_health();
    const bool is_current = co_await steps().answered();
    if (!is_current) co_return;
    const std::uint64_t handle = co_await open();
    if (handle == 0) co_return;
    co_await copy(handle);
    // The member has few places for copies. An interrupted one shall not keep its place.
    steps().the_service().node().call([handle](node::keyspace& k) {
      k.copy_snapshot({.handle = handle, .at_least = {}, .abandons = true}, node::snapshot_format::etcd,
                      [](const node::snapshot_answer&) {});
    });
  }

  /// Returns the snapshot's handle. 0: the call is over.
  coro::task<std::uint64_t> open() {
    const coro::time_point began = steps().the_service().loop().now();
    for (log_index wanted;;) {
      const bool asked = co_await ask({.handle = 0, .offset = 0, .at_least = wanted});
      if (!asked) co_return 0;
      const piece_of_snapshot opened = piece_in(steps().answer());
      if (opened.handle != 0) co_return opened.handle;
      if (!opened.note.empty() && steps().the_service().loop().now() - began > snapshot_patience) {
        fail({grpc_code::unavailable, std::format("etcdserver: the member cannot take a snapshot: {}", opened.note)});
        co_return 0;
      }
      wanted = log_index(opened.index);
      const bool continues = co_await steps().pause(ask_again_after);
      if (!continues) co_return 0;
    }
  }

  coro::task<void> copy(std::uint64_t handle) {
    for (std::uint64_t sent = 0;;) {
      const bool asked = co_await ask({.handle = handle, .offset = sent, .at_least = {}});
      if (!asked) co_return;
      const std::string answer = std::move(steps().answer());
      const piece_of_snapshot piece = piece_in(answer);
      sent += piece.bytes.size();
      if (sent != 0 && sent == piece.total) {
        etcdserverpb::SnapshotResponse last;
        last.set_blob(piece.bytes.data(), piece.bytes.size());
        co_return steps().finish(last);
      }
      const bool continues = co_await send_blobs(piece.bytes, piece.total - sent);
      if (!continues) co_return;
    }
  }

  coro::task<bool> ask(client::snapshot_request r) {
    steps().expect_answer();
    ask_admin(steps().the_service(), static_cast<std::uint64_t>(steps().id()), 0, false,
              {steps().caller(), kv::action::copy_state},
              [r](const cluster_admin& admin, const group_reply& reply) { stage_piece(admin, reply, r); });
    return steps().answered();
  }

  coro::task<bool> send_blobs(std::string_view bytes, std::uint64_t remaining) {
    while (!bytes.empty()) {
      const bool reads = co_await steps().drained(2 * blob_bytes);
      if (!reads) co_return false;
      const std::string_view part = bytes.substr(0, blob_bytes);
      bytes.remove_prefix(part.size());
      etcdserverpb::SnapshotResponse r;
      r.set_blob(part.data(), part.size());
      r.set_remaining_bytes(remaining + bytes.size());
      steps().send(r);
    }
    co_return true;
  }
};

} // namespace

void serve_snapshot(const call_request& r) {
  multi_step_call::start(r, std::make_shared<snapshot_call>(r));
}

} // namespace quorumd::api::etcd
