#include "daemon/node/hotstuff/state_repair.hpp"

#include "consensus/hotstuff/codec.hpp"

#include <algorithm>
#include <format>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::node {
namespace {

constexpr std::size_t replayed_bytes_max = std::size_t{16} * 1024 * 1024;

} // namespace

state_repair::state_repair(const turn_context& turn, const charter_options& settings, chain_log& log, peer_lanes& lanes,
                           block_runner& runner, core_driver& driver, std::optional<lost_state> lost)
    : turn_(turn)
    , settings_(settings)
    , log_(log)
    , lanes_(lanes)
    , runner_(runner)
    , driver_(driver)
    , lost_(std::move(lost))
    , fetches_(sources_, settings.timeout) {}

std::string state_repair::waits() const {
  return book_ ? "this member has lost committed data, and catches up with the other members"
               : "this member has lost its snapshot, and fetches one that members with more than a third of the weight "
                 "report";
}

bool state_repair::continues_log(hotstuff::block_height snapshot) {
  return lost_ && !std::exchange(lost_->has_damaged_log, false) && log_.first() <= snapshot.next() &&
         snapshot <= log_.durable();
}

void state_repair::start_from(const ledger::book& b) {
  if (!lost_) return driver_.start_from(b);
  book_ = b;
}

bool state_repair::has_arrived() const {
  return book_->height() >= lost_->height && book_->anchor().members.epoch >= lost_->epoch;
}

bool state_repair::has_own_blocks() const {
  return !lost_->has_damaged_log && book_->height() < log_.durable();
}

void state_repair::maintain() {
  if (!book_ || reads_ || stopped_) return;
  if (has_own_blocks()) {
    reads_ = true;
    turn_.tasks.spawn(replay());
  } else if (!has_arrived()) {
    for (const node_id id : lanes_.connected()) fetches_.suspect(id);
    ask();
  } else if (runner_.backlog_bytes() == 0) { // otherwise serializable reads would go back
    finish();
  }
}

coro::task<void> state_repair::replay() {
  while (!stopped_ && has_own_blocks() && runner_.backlog_bytes() < replayed_bytes_max) {
    const hotstuff::block_height after = book_->height();
    const auto blocks = co_await log_.read_after(after);
    if (!blocks && blocks.error().code != storage::error_code::stopped)
      turn_.fatal.fatal(coro::fatal_cause::disk, blocks.error().message());
    stopped_ = !blocks;
    if (stopped_ || blocks->empty() || book_->height() != after) break;
    if (blocks->front().block->parent.block != book_->anchor().root.id) {
      stopped_ = true;
      turn_.observer.ordering_trouble(
          "the other members' snapshot contradicts this member's log: the cluster has forked");
      break;
    }
    for (const hotstuff::committed_block& b : *blocks) {
      (void)commit(*b.block);
      if (stopped_) break;
      runner_.push(b.block);
    }
    turn_.wake.set();
  }
  reads_ = false;
}

/// The members of an earlier charter may have turned faulty. A snapshot of the later charter leads past them.
void state_repair::ask() {
  if (has_arrived() || book_->in_force()->serial < settings_.charter.serial) return;
  sources_ = book_->anchor().members;
  const node_id source = fetches_.next(driver_.now());
  if (!source) return;
  const hotstuff::message question = hotstuff::fetch{book_->height(), hotstuff::beginning_of(book_->anchor().members)};
  lanes_.send({&source, 1}, hotstuff::encode(question), wire::traffic::control);
}

void state_repair::take(node_id from, std::span<const std::byte> message) {
  const std::optional<hotstuff::message> m = hotstuff::decode_message(*settings_.keys, message);
  if (!m) return lanes_.refuse(from, "a message is malformed");
  if (const auto* told = std::get_if<hotstuff::news>(&*m)) news_.insert_or_assign(from, *told);
  const auto* a = std::get_if<hotstuff::answer>(&*m);
  if (a == nullptr || !fetches_.awaits(from) || stopped_) return;
  const hotstuff::block_height before = book_->height();
  if (!std::ranges::all_of(a->chains, [this](const hotstuff::chain& c) { return add(c); }))
    return lanes_.refuse(from, "fetched blocks are not certified");
  fetches_.answered(from, book_->height() > before, driver_.now());
  if (book_->height() > before) ask();
}

bool state_repair::add(const hotstuff::chain& c) {
  const hotstuff::anchor from = book_->anchor();
  if (stopped_ || c.proof.top.epoch != from.members.epoch || c.blocks.back()->height <= from.root.height) return true;
  if (!std::ranges::all_of(c.blocks, &hotstuff::block::is_whole)) return true;
  hotstuff::chain_state chain(*this, from, {});
  if (!chain.is_linked(c) || !hotstuff::notary(*settings_.keys, book_->chain()).verify(from.members, c.proof.top))
    return false;
  const snapshot_mark mark = plain_mark(from.root.height.value(), book_->last_epoch().value());
  std::vector<hotstuff::committed_block> committed;
  chain.add(c);
  chain.commit(c.blocks.back()->id, c.proof, committed);
  if (stopped_ || committed.empty()) return true;
  // The damaged log stays until another member helps, because an export can use its beginning.
  if (std::exchange(lost_->has_damaged_log, false)) log_.install(mark);
  for (hotstuff::committed_block& b : committed) {
    runner_.push(b.block);
    log_.append(std::move(b));
  }
  return true;
}

std::optional<hotstuff::committee> state_repair::commit(const hotstuff::block& b) {
  const ledger::book::outcome out = book_->take(b);
  if (out.unknown_charter && !std::exchange(stopped_, true))
    turn_.fatal.fatal(coro::fatal_cause::version,
                      "this version cannot read the next charter. Start the version that the other members run");
  return out.ends_epoch ? std::optional(book_->anchor().members) : std::nullopt;
}

void state_repair::finish() {
  turn_.observer.ordering_changed(
      std::format("this member has repaired its state up to block {}", book_->height().value()));
  lost_.reset();
  driver_.start_from(*std::exchange(book_, std::nullopt));
  if (hotstuff::core* const core = driver_.core())
    for (const auto& [from, told] : news_) core->take(from, told);
  turn_.wake.set();
}

} // namespace quorumd::node
