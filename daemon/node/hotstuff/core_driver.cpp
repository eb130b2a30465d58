#include "daemon/node/hotstuff/core_driver.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/ledger/batch_body.hpp"
#include "daemon/ledger/succession.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <variant>

namespace quorumd::node {
namespace {

constexpr std::size_t urgent_bytes_max = std::size_t{64} * 1024;

template <class... Kinds>
bool is_one_of(const hotstuff::message& m) {
  return (std::holds_alternative<Kinds>(m) || ...);
}

} // namespace

hotstuff::signature core_driver::timed_crypto::sign(std::span<const std::byte> text) const {
  const coro::time_point begun = turn_.loop.now();
  const hotstuff::signature s = keys_.sign(text);
  turn_.stages.metrics().hotstuff.sign.record(turn_.loop.now() - begun);
  return s;
}

bool core_driver::timed_crypto::verify(const hotstuff::public_key& key, std::span<const std::byte> text,
                                       const hotstuff::signature& s) const {
  const coro::time_point begun = turn_.loop.now();
  const bool good = keys_.verify(key, text, s);
  turn_.stages.metrics().hotstuff.verify.record(turn_.loop.now() - begun);
  return good;
}

core_driver::core_driver(const turn_context& turn, const charter_options& settings, node_id self,
                         wire::peer_sender& transport, chain_log& log, peer_lanes& lanes, block_runner& runner,
                         own_batches& batches, hotstuff::journaled kept)
    : turn_(turn)
    , settings_(settings)
    , self_(self)
    , transport_(transport)
    , log_(log)
    , lanes_(lanes)
    , runner_(runner)
    , batches_(batches)
    , crypto_(*settings.keys, turn)
    , kept_(std::move(kept)) {}

hotstuff::millis core_driver::now() const {
  return std::chrono::duration_cast<hotstuff::millis>(turn_.loop.now().time_since_epoch());
}

/// Members that a later charter has removed may have turned faulty, and could certify any continuation of the log.
void core_driver::start_from(const ledger::book& b) {
  const ledger::charter& own = *b.in_force();
  const ledger::charter& supplied = settings_.charter;
  const auto is_gone = [&](const ledger::charter_member& m) { return ledger::holder_of(supplied, m.key) == nullptr; };
  outdated_ =
      supplied.serial > own.serial + 1 || (supplied.serial > own.serial && std::ranges::any_of(own.members, is_gone));
  if (outdated_ && !core_) return;
  if (supplied.serial == own.serial && supplied != own)
    turn_.observer.ordering_trouble("cluster.charter has the serial of the charter in force, and other content. The "
                                    "log's charter counts. Compare 'quorumd charter show' with the other members");
  book_ = b;
  if (core_) return core_->jump_to(b.anchor());
  const hotstuff::options o{
      .self = self_, .chain = b.chain(), .timeout = settings_.timeout, .light_bytes = settings_.light_bytes};
  hotstuff::application& app = *this;
  core_.emplace(o, crypto_, app, b.anchor(), std::move(kept_), now());
  for (const node_id id : lanes_.connected()) core_->stream_began(id);
}

const ledger::charter& core_driver::trusted() const {
  const ledger::charter& supplied = settings_.charter;
  return book_ && book_->in_force()->serial >= supplied.serial ? *book_->in_force() : supplied;
}

std::string core_driver::name_of(node_id id) const {
  const ledger::charter_member* m = book_ ? book_->in_force()->find(id) : nullptr;
  if (m == nullptr) m = settings_.charter.find(id);
  return m != nullptr ? m->name : "a new member";
}

bool core_driver::accepts(const hotstuff::batch& b) const {
  return ledger::is_valid_body(b.body, ledger::store_level);
}

std::optional<hotstuff::committee> core_driver::commit(const hotstuff::block& b) {
  QUORUMD_INVARIANT(b.parent.block == book_->anchor().root.id, "the book and the core stand at the same block");
  const ledger::book::outcome out = book_->take(b);
  if (out.unknown_charter && !std::exchange(stopped_, true))
    turn_.fatal.fatal(coro::fatal_cause::version, "a quorum has approved a charter that this version cannot read. "
                                                  "Nothing is lost. Start the version that the other members run");
  for (const hotstuff::batch_ref& each : out.counted)
    if (each->origin == self_) batches_.counted(*each);
  return out.ends_epoch ? std::optional(book_->anchor().members) : std::nullopt;
}

void core_driver::set_time() {
  if (core_) core_->set_time(now());
}

void core_driver::take(node_id from, std::span<const std::byte> message) {
  if (!core_) return;
  const std::optional<hotstuff::message> m = hotstuff::decode_message(crypto_, message);
  if (!m) return lanes_.refuse(from, "a message is malformed");
  core_->take(from, *m);
  // The cost of an answer counts against the sender's lane. The runner's backlog must show fetched blocks.
  if (is_one_of<hotstuff::fetch, hotstuff::answer>(*m) || core_->has_refused()) carry_out();
}

void core_driver::journal_persisted(std::uint64_t number) {
  for (; !syncing_.empty() && syncing_.front().first <= number; syncing_.pop_front())
    turn_.stages.metrics().hotstuff.journal.record(turn_.loop.now() - syncing_.front().second);
  core_->persisted(number);
}

/// If proposals carry their batches, only votes and timeouts overtake. Certificates would come before their blocks.
void core_driver::send(const hotstuff::outgoing& o) {
  const hotstuff::bytes encoded = hotstuff::encode(o.what);
  const bool is_urgent = core_->members().names_batches ? !o.is_bulk && encoded.size() <= urgent_bytes_max
                                                        : is_one_of<hotstuff::vote, hotstuff::timeout>(o.what);
  const bool disseminates =
      is_one_of<hotstuff::batch_ref, hotstuff::receipt, hotstuff::probe, hotstuff::batch_request>(o.what);
  group_metrics::hotstuff_stages& counts = turn_.stages.metrics().hotstuff;
  (disseminates ? counts.batch_messages : counts.messages) +=
      lanes_.send(o.to, encoded, is_urgent ? wire::traffic::control : wire::traffic::log);
}

void core_driver::carry_out() {
  if (!core_) return;
  batches_.resend_displaced(*core_, head_of(self_));
  hotstuff::ready r = core_->take_output();
  if (stopped_) return;
  for (const hotstuff::outgoing& o : r.messages) send(o);
  for (hotstuff::committed_block& b : r.committed) {
    runner_.push(b.block);
    log_.append(std::move(b));
  }
  if (r.write) {
    syncing_.emplace_back(r.write->number, turn_.loop.now());
    log_.write(*r.write);
  }
  for (const hotstuff::fetch_request& f : r.fetches) answer(f);
  for (const hotstuff::refusal& no : r.refused) lanes_.refuse(no.from, no.why);
  for (const hotstuff::evidence& e : r.accused)
    turn_.observer.ordering_trouble(
        std::format("{} has voted for two blocks in one round. Its key is misused, or two daemons share it. 'quorumd "
                    "charter evidence' prints both votes. Approve a charter without it",
                    name_of(e.member)));
  // The core has dropped the batches of a removed member. If it is added again, its next batch must not follow them.
  if (!batches_.empty() && !core_->members().seat_of(self_)) batches_.skipped();
  if (batches_.is_displaced()) turn_.wake.set();
}

coro::time_point core_driver::try_journal() {
  core_->save();
  carry_out();
  return turn_.loop.now();
}

void core_driver::answer(const hotstuff::fetch_request& f) {
  if (transport_.room(f.from) == 0) return;
  if (const auto recent = log_.recent_after(f.after))
    send({{f.from}, core_->answer_with(f, *recent)});
  else if (reading_for_.insert(f.from).second)
    turn_.tasks.spawn(answer_from_disk(f));
}

coro::task<void> core_driver::answer_from_disk(hotstuff::fetch_request f) {
  const auto blocks = co_await log_.read_after(f.after);
  reading_for_.erase(f.from);
  if (blocks) co_return send({{f.from}, core_->answer_with(f, *blocks)});
  if (blocks.error().code == storage::error_code::stopped) co_return;
  const bool corrupt = blocks.error().code == storage::error_code::corrupt;
  turn_.fatal.fatal(corrupt ? coro::fatal_cause::corruption : coro::fatal_cause::disk, blocks.error().message());
}

coro::time_point core_driver::due() const {
  const hotstuff::millis at = core_ ? core_->due() : hotstuff::never;
  return at == hotstuff::never ? coro::time_point::max() : coro::time_point(at);
}

} // namespace quorumd::node
