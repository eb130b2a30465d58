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
/// The key that the command probably writes; empty if it is unknown. Kubernetes updates a key with a transaction.
std::string_view first_key_of(const kv::command& c) {
  if (const auto* p = std::get_if<kv::put>(&c)) return p->key;
  const auto* t = std::get_if<kv::txn>(&c);
  return t != nullptr && !t->compares.empty() ? t->compares.front().key : std::string_view();
}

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
    if (const std::string_view key = command ? first_key_of(command->what) : ""; !key.empty()) keys[puts++] = key;
  }
  if (puts > 1) store.expect_writes(std::span(keys).first(puts));
}

} // namespace quorumd::node
