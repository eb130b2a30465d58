#include "daemon/node/common/requests/reply_estimate.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::node {
namespace {

struct estimate {
  const kv::store& store;
  std::size_t bytes = 0;

  void one(std::string_view key, revision at = {}) {
    const auto found = store.range({.key = key, .revision = at});
    if (found && !found->kvs.empty()) bytes += kv::item_bytes(found->kvs.front());
  }
  void some(std::string_view key, std::string_view range_end, revision at = {}) {
    if (range_end.empty())
      one(key, at);
    else
      bytes += kv::reply_bytes_max;
  }
  void all(const std::vector<kv::operation>& list) {
    for (const kv::operation& o : list) std::visit([this](const auto& body) { (*this)(body); }, o.what);
  }

  void operator()(const kv::put& p) {
    if (p.prev_kv) one(p.key);
  }
  void operator()(const kv::delete_range& d) {
    if (d.prev_kv) some(d.key, d.range_end);
  }
  void operator()(const kv::range_request& r) {
    if (!r.count_only) some(r.key, r.range_end, r.revision);
  }
  void operator()(const kv::txn& t) { // one of the two runs
    estimate success{store};
    estimate failure{store};
    success.all(t.success);
    failure.all(t.failure);
    bytes += std::max(success.bytes, failure.bytes);
  }
  void operator()(const kv::lease_question&) { bytes += kv::reply_bytes_max; }
  template <class Other> // has nothing of the store in its answer
  void operator()(const Other&) {}
};

} // namespace

std::size_t estimate_reply(const kv::store& s, const kv::command& c) {
  estimate e{s};
  std::visit([&](const auto& body) { e(body); }, c);
  return std::min(e.bytes, s.level() >= kv::large_level ? kv::widest_limits.bytes : kv::request_bytes_max);
}

std::uint32_t room_to_reserve(const kv::store* s, std::span<const std::byte> command) {
  const auto decoded = kv::decode_command(command);
  return 1 + static_cast<std::uint32_t>(decoded && s != nullptr ? estimate_reply(*s, decoded->what) : 0);
}

std::optional<std::uint32_t> room_for_reply(const reply_to& to, const kv::store* s,
                                            std::span<const std::byte> command) {
  if (!has_room_for(to, 1)) return std::nullopt;
  const std::uint32_t bytes = room_to_reserve(s, command);
  return has_room_for(to, bytes) && to.sink->can_reserve(bytes) ? std::optional(bytes) : std::nullopt;
}

} // namespace quorumd::node
