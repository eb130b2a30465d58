#include "daemon/node/hotstuff/chain_log.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/node/hotstuff/common_snapshot.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {

constexpr std::size_t unwritten_bytes_max = std::size_t{512} * 1024;
constexpr std::size_t recent_bytes_max = std::size_t{8} * 1024 * 1024;
constexpr std::uint64_t journal_slack = 64; // entries
constexpr term journal_term{1};

entry entry_of(const hotstuff::committed_block& b) {
  hotstuff::bytes encoded = hotstuff::encode(b);
  // Only thousands of failed views in a row make such a proof. Members that need it take a snapshot instead.
  if (encoded.size() > entry_payload_max) encoded = hotstuff::encode(hotstuff::committed_block{b.block, std::nullopt});
  return entry::make(chain_group, term(b.block->epoch().value()), log_index(b.block->height.value()), entry_kind::block,
                     encoded);
}

/// Whether the blocks are enough for an answer.
bool fills_answer(const std::vector<hotstuff::committed_block>& blocks, std::size_t bytes) {
  return bytes >= hotstuff::answer_bytes && blocks.back().proof;
}

} // namespace

void chain_log::append(hotstuff::committed_block b) {
  QUORUMD_INVARIANT(b.block->height == at_.last.next(), "the log has the committed blocks without gaps");
  at_.last = b.block->height;
  at_.last_at = {b.block->epoch(), b.block->at};
  recent_bytes_ += b.block->size();
  unwritten_bytes_ += b.block->size();
  ++unwritten_;
  const bool ends_run = b.proof.has_value();
  recent_.push_back(std::move(b));
  if (ends_run && unwritten_bytes_ >= unwritten_bytes_max) flush();
}

void chain_log::submit(storage::write w) {
  // The log splits a large write, and the first part has the last block's epoch. A crash may have kept only that part.
  for (const storage::recovered_group& g : wal_.recovered())
    if (g.group == chain_group && w.hard) w.hard->term = std::max(w.hard->term, g.hard.term);
  w.number = raft::write_number(++numbered_);
  writes_.push_back({numbered_, at_.last, at_.last_at});
  wal_.submit(std::move(w));
}

void chain_log::flush() {
  if (unwritten_ != 0) {
    QUORUMD_INVARIANT(unwritten_ <= recent_.size(), "a block stays in memory until it is written");
    storage::write w{.group = chain_group,
                     .hard = hard_state{term(at_.last_at.first.value()), {}},
                     .commit = log_index(at_.last.value())};
    for (std::size_t at = recent_.size() - std::exchange(unwritten_, 0); at < recent_.size(); ++at)
      w.entries.push_back(entry_of(recent_[at]));
    unwritten_bytes_ = 0;
    submit(std::move(w));
  }
  std::erase_if(at_.journaled, [this](const journal_place& p) { return p.at <= durable_at_; });
  const log_index keep = at_.journaled.empty() ? durable_state_ : std::min(durable_state_, at_.journaled.front().index);
  if (keep <= journal_start_ + journal_slack) return;
  journal_start_ = keep.prev();
  wal_.truncate_prefix(storage::journal_group, plain_mark(journal_start_.value(), journal_term.value()), keep);
}

void chain_log::write(const hotstuff::journal_write& w) {
  const auto is_covered = [&](const hotstuff::committed_block& b) {
    return b.block->epoch() == w.state.signer.high.epoch &&
           std::ranges::count(at_.journaled, b.block->id, &journal_place::id) != 0;
  };
  if (!std::all_of(recent_.end() - static_cast<std::ptrdiff_t>(unwritten_), recent_.end(), is_covered)) flush();
  storage::write out{
      .group = storage::journal_group, .number = raft::write_number(w.number), .hard = hard_state{journal_term, {}}};
  const auto add = [&](entry_kind kind, const hotstuff::bytes& payload) {
    at_.journal_last = at_.journal_last.next();
    out.entries.push_back(entry::make(storage::journal_group, journal_term, at_.journal_last, kind, payload));
  };
  for (const hotstuff::block_ref& b : w.blocks) {
    add(entry_kind::voted_block, hotstuff::encode(*b));
    at_.journaled.push_back({at_.journal_last, {b->epoch(), b->at}, b->id});
  }
  add(entry_kind::signer, hotstuff::encode(w.state));
  states_.emplace_back(w.number, at_.journal_last);
  wal_.submit(std::move(out));
}

void chain_log::persisted(group_id group, std::uint64_t number) {
  if (group == storage::journal_group) {
    for (; !states_.empty() && states_.front().first <= number; states_.pop_front())
      durable_state_ = states_.front().second;
    return;
  }
  for (; !writes_.empty() && writes_.front().number <= number; writes_.pop_front()) {
    durable_ = writes_.front().last;
    durable_at_ = writes_.front().last_at;
  }
  for (; recent_bytes_ > recent_bytes_max && recent_.front().block->height <= durable_; recent_.pop_front())
    recent_bytes_ -= recent_.front().block->size();
}

void chain_log::install(const snapshot_mark& mark) {
  recent_.clear();
  recent_bytes_ = unwritten_ = unwritten_bytes_ = 0;
  at_.last = hotstuff::block_height(mark.index.value());
  at_.first = at_.last.next();
  durable_ = std::min(durable_, at_.last);
  submit({.group = chain_group, .hard = hard_state{mark.term, {}}, .install = mark, .commit = mark.index});
}

void chain_log::shorten(const snapshot_mark& mark, hotstuff::block_height keep) {
  QUORUMD_INVARIANT(mark.index.value() <= durable_.value(),
                    "a snapshot shortens the log only after its block is durable");
  at_.first = std::max(at_.first, keep);
  wal_.truncate_prefix(chain_group, mark, log_index(at_.first.value()));
}

std::optional<std::vector<hotstuff::committed_block>> chain_log::recent_after(hotstuff::block_height after) const {
  std::vector<hotstuff::committed_block> blocks;
  if (after >= at_.last || after.next() < at_.first) return blocks;
  if (at_.last - after > recent_.size()) return std::nullopt;
  std::size_t bytes = 0;
  for (std::size_t at = recent_.size() - (at_.last - after); at < recent_.size() && !fills_answer(blocks, bytes); ++at)
    bytes += blocks.emplace_back(recent_[at]).block->size();
  return blocks;
}

coro::task<storage::result<std::vector<hotstuff::committed_block>>>
chain_log::read_after(hotstuff::block_height after) {
  std::vector<hotstuff::committed_block> blocks;
  while (after < durable_ && std::ranges::none_of(blocks, [](const auto& b) { return b.proof.has_value(); })) {
    auto entries = co_await wal_.read(chain_group, log_index(after.value() + 1), log_index(durable_.value()),
                                      hotstuff::answer_bytes);
    if (!entries && entries.error().code == storage::error_code::compacted) break;
    if (!entries) co_return entries.error();
    for (const entry& e : *entries) {
      auto b = hotstuff::decode_committed(tools_, e.payload());
      if (!b)
        co_return storage::error(storage::error_code::corrupt, {}, "the log has a malformed block")
            .of(chain_group, e.index());
      blocks.push_back(std::move(*b));
      after = after.next();
    }
  }
  co_return blocks;
}

} // namespace quorumd::node
