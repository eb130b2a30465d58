#include "daemon/node/state/command_reader.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <array>
#include <string_view>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {
/// A larger command is decoded only when it is next, because that may take long.
constexpr std::size_t early_bytes_max = 4096;
} // namespace

wire::decoded<kv::logged_command> command_reader::next(const std::deque<entry>& waiting, const kv::store& store) {
  if (taken_ == ahead_.size()) read_ahead(waiting, store);
  return std::move(ahead_[taken_++]);
}

void command_reader::read_ahead(const std::deque<entry>& waiting, const kv::store& store) {
  clear();
  std::array<std::string_view, kv::key_index::batch_max> keys;
  std::size_t puts = 0;
  for (const entry& e : waiting) {
    if (ahead_.size() == keys.size() || e.kind() != entry_kind::command) break;
    if (!ahead_.empty() && e.payload().size() > early_bytes_max) break;
    const auto& command = ahead_.emplace_back(kv::decode_command(e.payload()));
    if (const auto* p = command ? std::get_if<kv::put>(&command->what) : nullptr) keys[puts++] = p->key;
  }
  if (puts > 1) store.expect_writes(std::span(keys).first(puts));
}

} // namespace quorumd::node
