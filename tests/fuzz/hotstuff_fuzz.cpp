// Bytes from the members of a HotStuff cluster, and from a member's disk. Each value has one encoding, and a core takes
// every decoded message.
#include "consensus/hotstuff/codec.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/ledger/charter.hpp"
#include "daemon/node/hotstuff/side_messages.hpp"
#include "tests/fuzz/hotstuff_steps.hpp"
#include "tests/fuzz/input.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::hotstuff {
namespace {

/// The fuzzer cannot sign. So every signature of one seat passes, as if it had that seat's key.
class lenient_crypto final : public crypto {
 public:
  lenient_crypto(std::size_t own, std::size_t liar)
      : toy_(test::toy_crypto::key_of(own))
      , liar_(test::toy_crypto::key_of(liar)) {}

  [[nodiscard]] digest hash(std::span<const std::byte> text) const override { return toy_.hash(text); }
  [[nodiscard]] signature sign(std::span<const std::byte> text) const override { return toy_.sign(text); }
  [[nodiscard]] bool verify(const public_key& key, std::span<const std::byte> text, const signature& s) const override {
    return key == liar_ || toy_.verify(key, text, s);
  }

 private:
  test::toy_crypto toy_;
  public_key liar_;
};

/// A core whose writes are durable at once. Its output must be readable.
class subject final : private application {
 public:
  subject(node_id self, const crypto& tools)
      : self_(self)
      , tools_(tools) {
    restart();
  }

  void restart() {
    application& app = *this;
    core_.emplace(
        options{
            .self = self_, .chain = {}, .timeout = model::base_timeout, .light_bytes = fuzz::four_seats.light_bytes},
        tools_, app, at_, journal_, now_);
    for (const seat& s : at_.members.seats)
      if (s.id != self_) core_->stream_began(s.id);
  }
  void take(node_id from, const message& m) {
    if (from != self_) core_->take(from, m);
  }
  void wait() { core_->set_time(now_ += fuzz::one_wait); }
  void write() {
    const origin_head head = head_of(self_);
    core_->submit(core_->signatures().seal(
        {.origin = self_, .sequence = head.sequence + 1, .previous = head.id, .boot = {}, .body = {}}));
  }
  void lose_stream(node_id id, bool returns) {
    if (id == self_) return;
    core_->stream_lost(id);
    if (returns) core_->stream_began(id);
  }

  void flush() {
    while (carry_out(core_->take_output())) {
    }
  }

 private:
  /// Whether a write has become durable, which may release more output.
  bool carry_out(ready r) {
    for (const committed_block& b : r.committed) {
      QUORUMD_INVARIANT(b.block->height.value() == log_.size() + 1, "the log has no gaps");
      log_.push_back(decode_committed(tools_, encode(b)).value());
    }
    for (const fetch_request& f : r.fetches) {
      const auto logged = std::span(log_).subspan(std::min<std::size_t>(f.after.value(), log_.size()));
      r.messages.push_back({{f.from}, core_->answer_with(f, logged)});
    }
    for (const outgoing& o : r.messages)
      QUORUMD_INVARIANT(decode_message(tools_, encode(o.what)).has_value(),
                        "others can read a correct member's message");
    oracle_.saw(self_, r);
    if (!r.write) return false;
    journal_.blocks.insert(journal_.blocks.end(), r.write->blocks.begin(), r.write->blocks.end());
    journal_.state = decode_saved(encode(r.write->state)).value();
    core_->persisted(r.write->number);
    return true;
  }

  [[nodiscard]] bool accepts(const batch& b) const override { return b.body.size() < 100; }
  [[nodiscard]] origin_head head_of(node_id origin) const override {
    const auto found = heads_.find(origin);
    return found == heads_.end() ? origin_head() : found->second;
  }
  [[nodiscard]] std::optional<committee> commit(const block& b) override {
    for (const batch_ref& each : b.batches)
      if (origin_head& h = heads_[each->origin]; h.precedes(*each)) h = {each->sequence, each->id};
    at_.root = {b.id, b.height, b.at};
    if (!model::toy_cluster::ends_epoch(b)) return std::nullopt;
    at_.root.at = {};
    return at_.members = fuzz::four_seats.committee_of(b.epoch().next(), b.id);
  }

  node_id self_;
  const crypto& tools_;
  millis now_{0};
  anchor at_{fuzz::four_seats.committee_of(epoch_number(1), {}), {}};
  std::map<node_id, origin_head> heads_;
  std::vector<committed_block> log_;
  journaled journal_;
  model::safety_oracle oracle_;
  std::optional<core> core_;
};

std::optional<message> decode_as_everything(const crypto& tools, std::span<const std::byte> from) {
  const auto check = [&](const bytes& again) {
    QUORUMD_INVARIANT(std::ranges::equal(again, from), "a decoded value encodes to the same bytes");
  };
  if (const auto side = node::decode_side(from)) check(node::encode_side(*side));
  if (const auto b = decode_block(tools, from)) check(encode(*b));
  if (const auto b = decode_committed(tools, from)) check(encode(*b));
  if (const auto saved = decode_saved(from)) check(encode(*saved));
  if (const auto charter = ledger::decode_charter(from)) check(ledger::encode(*charter));
  std::optional<message> m = decode_message(tools, from);
  if (m) check(encode(*m));
  return m;
}

void run(fuzz::input in) {
  const std::size_t own = in.byte() % fuzz::seats;
  const lenient_crypto tools(own, in.byte() % (fuzz::seats + 1));
  subject member(node_id(own + 1), tools);
  while (!in.empty()) {
    const unsigned choice = in.byte() % static_cast<unsigned>(fuzz::step::count);
    switch (static_cast<fuzz::step>(choice)) {
    case fuzz::step::wait:
      member.wait();
      break;
    case fuzz::step::write:
      member.write();
      break;
    case fuzz::step::lose_stream: {
      const std::size_t which = in.byte();
      member.lose_stream(node_id(which % fuzz::seats + 1), which < 128);
      break;
    }
    case fuzz::step::restart:
      member.restart();
      break;
    default:
      if (const auto m = decode_as_everything(tools, in.take(in.number()))) member.take(node_id(choice + 1), *m);
    }
    member.flush();
  }
}

} // namespace
} // namespace quorumd::hotstuff

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorumd::hotstuff::run({data, size});
  return 0;
}
