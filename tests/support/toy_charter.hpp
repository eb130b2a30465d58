#pragma once

#include "consensus/hotstuff/codec.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/ledger/batch_body.hpp"
#include "daemon/ledger/book.hpp"
#include "tests/support/toy_crypto.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::test {

/// For hashes alone.
inline const toy_crypto toy_hashes({});

/// The members have the names a, b, c and so on. Each writes under its name, and under `shared/`.
[[nodiscard]] inline ledger::charter_member toy_member(std::size_t seat) {
  const std::string name(1, static_cast<char>('a' + seat));
  return {name, toy_crypto::key_of(seat), name + ":2380", {name + "/", "shared/"}};
}

/// A first charter with equal weights.
[[nodiscard]] inline ledger::charter toy_charter(std::size_t members = 4) {
  ledger::charter c{.name = "toy", .members = {}, .weights = {std::vector<std::uint32_t>(members, 1)}};
  for (std::size_t seat = 0; seat < members; ++seat) c.members.push_back(toy_member(seat));
  return c;
}

/// The same content with the next serial number.
[[nodiscard]] inline ledger::charter successor_of(ledger::charter c) {
  c.first = ledger::chain_of(toy_hashes, c);
  ++c.serial;
  return c;
}

[[nodiscard]] inline hotstuff::bytes bytes_of(const kv::command& c, const kv::session_call& call = {},
                                              const kv::caller& by = {}) {
  chunk_arena arena;
  const proposal p = kv::encode_command(arena, c, call, by);
  return {p.payload().begin(), p.payload().end()};
}

[[nodiscard]] inline hotstuff::bytes body_of(const std::vector<hotstuff::bytes>& commands,
                                             const hotstuff::bytes& approval = {}) {
  return ledger::encode(ledger::batch_body{approval, {commands.begin(), commands.end()}});
}

/// The pledges of these members for the change that is due.
[[nodiscard]] inline ledger::annex pledges_of(const std::vector<std::size_t>& seats, const ledger::book& book,
                                              std::uint64_t clock_ms, std::uint16_t reached = UINT16_MAX) {
  ledger::annex a{.pledged_for = book.epoch_end().due_since()};
  for (const std::size_t seat : a.pledged_for ? seats : std::vector<std::size_t>()) {
    ledger::pledge& p = a.pledges.emplace_back(toy_member(seat).id(), clock_ms, reached);
    p.value = toy_crypto(toy_member(seat).key).sign(ledger::pledge_text(book.chain(), a.pledged_for, p));
  }
  return a;
}

/// Adds the member's endorsement, if the book waits for one.
[[nodiscard]] inline ledger::annex endorsed_by(std::size_t seat, const ledger::book& book, ledger::annex a = {}) {
  if (const auto next = book.needs_endorsement_of(toy_member(seat).id())) {
    const std::string text = ledger::endorsement_text(toy_hashes.hash(ledger::encode(*book.in_force())), *next);
    a.endorsement = toy_crypto(toy_member(seat).key).sign(std::as_bytes(std::span(text)));
  }
  return a;
}

/// Makes batches that count, and committed blocks. They have no signatures, because only voters check those.
class toy_chain {
 public:
  [[nodiscard]] hotstuff::batch_ref batch(std::size_t seat, std::uint64_t clock_ms,
                                          hotstuff::bytes body = body_of({})) {
    hotstuff::origin_head& head = heads_[seat];
    hotstuff::batch b{.origin = toy_member(seat).id(),
                      .sequence = head.sequence + 1,
                      .previous = head.id,
                      .boot = {},
                      .clock_ms = clock_ms,
                      .body = std::move(body)};
    b.id = hotstuff::id_of(toy_hashes, b);
    head = {b.sequence, b.id};
    return std::make_shared<const hotstuff::batch>(std::move(b));
  }
  [[nodiscard]] hotstuff::block_ref block(std::vector<hotstuff::batch_ref> batches) {
    ++height_;
    return hotstuff::make_block(toy_hashes, {hotstuff::view_number(1), height_}, hotstuff::block_height(height_), {},
                                std::move(batches));
  }

 private:
  std::map<std::size_t, hotstuff::origin_head> heads_;
  std::uint64_t height_ = 0;
};

} // namespace quorumd::test
