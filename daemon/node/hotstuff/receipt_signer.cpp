#include "daemon/node/hotstuff/receipt_signer.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/ledger/batch_body.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/receipt/statement.hpp"

#include <utility>

namespace quorumd::node {
namespace {

/// A short request can have a large reply. So an origin gets more signatures in a block than a correct one has in
/// flight only up to this size. They answer requests that it has given up.
constexpr std::size_t signed_bytes_max = std::size_t{8} * 1024 * 1024;
/// The cost of a signature, in the same unit.
constexpr std::size_t signing_bytes = std::size_t{16} * 1024;
/// Nobody waits for the signatures of older batches, so a member that catches up saves them.
constexpr std::uint64_t awaited_ms = 120'000;

} // namespace

std::optional<receipt_signer::signed_reply> receipt_signer::sign(node_id origin, std::span<const std::byte> command,
                                                                 std::string_view nonce, const kv::reply& reply) {
  const ledger::book& book = runner_.ledger()->book;
  const ledger::charter& in_force = *book.in_force();
  const ledger::charter_member* const asked = in_force.find(origin);
  const auto c = kv::decode_command(command);
  // A session could repeat a command, and get the reply of its first execution.
  if (in_force.level < ledger::pledge_level || asked == nullptr || !c || c->call || !receipt::is_provable(c->what))
    return std::nullopt;
  const hotstuff::crypto& keys = keys_;
  signed_reply out;
  out.statement = receipt::statement_of({book.last_epoch().value(), asked->name, nonce}, c->what, reply);
  out.covered = receipt::subject::of(keys, in_force, out.statement);
  out.own.unix_ms = now_ms();
  out.own.value = keys.sign(out.covered.text_at(out.own.unix_ms));
  return out;
}

std::uint64_t receipt_signer::now_ms() {
  clock_.read(turn_.loop.now(), turn_.loop.calendar_ms());
  return clock_.waits_until() || clock_.now_ms() == 0 ? turn_.loop.calendar_ms() : clock_.now_ms();
}

void receipt_signer::batch_begins(const hotstuff::batch& b, log_index first, term of) {
  if (b.origin == self_ || !turn_.admitted.corrupt().empty()) return;
  ledger::annex a = ledger::annex_in(b.body);
  if (a.receipts.empty() || b.clock_ms + awaited_ms < now_ms()) return;
  const ledger::batch_body body = ledger::parse_body(b.body).value_or(ledger::batch_body());
  const ledger::book& book = runner_.ledger()->book;
  if (std::exchange(block_, book.height()) != block_) spent_.clear();
  std::erase_if(recent_, [&](const auto& each) { return book.in_force()->find(each.first) == nullptr; });
  origin_ = b.origin;
  jobs_.clear();
  for (ledger::signature_request& r : a.receipts) {
    if (r.command >= body.commands.size()) break;
    pending_.push(first + r.command, of, {.sink = this, .id = jobs_.size()}, coro::time_point::max());
    const std::span<const std::byte> command = body.commands[r.command];
    jobs_.push_back({std::move(r), command});
  }
}

void receipt_signer::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  const job& j = jobs_.at(to.id);
  effort& spent = spent_[origin_];
  if (!r || (spent.signatures >= ledger::batch_receipts_max && spent.bytes >= signed_bytes_max)) return;
  const auto done = sign(origin_, j.command, j.asked.nonce, *r);
  if (!done) return;
  ++spent.signatures;
  spent.bytes += done->statement.size() + signing_bytes;
  std::deque<receipt_share>& kept = recent_[origin_];
  if (kept.size() == ledger::batch_receipts_max) kept.pop_front();
  send(origin_, kept.emplace_back(j.asked.ticket, done->own));
}

void receipt_signer::stream_began(node_id member) const {
  if (const auto kept = recent_.find(member); kept != recent_.end())
    for (const receipt_share& s : kept->second) send(member, s);
}

void receipt_signer::send(node_id to, const receipt_share& s) const {
  lanes_.send({&to, 1}, encode_side(s), wire::traffic::control);
}

} // namespace quorumd::node
