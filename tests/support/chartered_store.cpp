#include "tests/support/chartered_store.hpp"

#include "consensus/types/invariant.hpp"
#include "tests/support/memory_files.hpp"
#include "tests/support/toy_charter.hpp"

#include <memory>
#include <variant>

namespace quorumd::test {
namespace {

storage::result<node::loaded_snapshot> load_newest(const node::snapshot_place& place) {
  const std::string path = storage::newest_snapshot(place.files, place.directory, place.group, {}).value().newest->path;
  return node::load_common(place.files, path, toy_hashes, {}, {});
}

} // namespace

chartered_store::chartered_store(const ledger::charter& first)
    : state_({std::make_unique<kv::store>(kv::options()), {}}, false, pending_, sinks_, *this)
    , runner_(state_, node::ledger_state{ledger::book(toy_hashes, first), {}}, {this}) {
  runner_.begin_cluster();
  run(1000);
}

chartered_store::chartered_store(node::loaded_snapshot from)
    : state_(std::move(from.state), false, pending_, sinks_, *this)
    , runner_(state_, std::move(from.ledger)) {}

void chartered_store::run(std::size_t slice) {
  while (runner_.proceed() || !state_.idle()) {
    (void)state_.proceed(slice);
    QUORUMD_INVARIANT(!state_.stopped_at(), "the applier executes every valid batch");
  }
  (void)state_.store().compact_step(slice);
  sinks_.flush();
}

bool chartered_store::apply(hotstuff::block_ref b, std::size_t slice) {
  outcomes_.clear();
  visits_ = 0;
  runner_.push(std::move(b));
  run(slice);
  QUORUMD_INVARIANT(pending_.size() == 0, "every command gets an answer");
  const bool is_due = runner_.wants_snapshot();
  runner_.snapshot_begun();
  return is_due;
}

node::snapshot_summary chartered_store::save(const node::snapshot_place& place) {
  QUORUMD_INVARIANT(place.files.make_directory(place.directory).has_value(), "a directory can be made");
  return node::write_common(place, toy_hashes, state_, ledger()).value().summary;
}

std::pair<node::snapshot_summary, node::loaded_snapshot> chartered_store::snapshot() {
  testing::memory_files files;
  const node::snapshot_place place{files, "/snapshots", cluster_id(1), node::chain_group};
  return {save(place), load_newest(place).value()};
}

storage::result<node::loaded_snapshot> chartered_store::load_as(const snapshot_mark& mark) {
  testing::memory_files files;
  const node::snapshot_place place{files, "/snapshots", cluster_id(1), node::chain_group};
  files.make_directory(place.directory).value();
  const auto writer = storage::snapshot_writer::create(files, place.directory, {place.cluster, place.group, mark, 0});
  wire::byte_buffer block;
  for (node::snapshot_source source(state_, &ledger()); !source.done();) {
    source.next(block, 4096);
    if (!block.bytes().empty()) writer.value()->append(block.bytes()).value();
  }
  (void)writer.value()->finish().value();
  return load_newest(place);
}

chartered_store::key_map chartered_store::keys() const {
  const std::string_view zero("\0", 1);
  const auto all = store().range({.key = zero, .range_end = zero, .keys_only = true});
  key_map found;
  for (const kv::key_value_view& k : all.value().kvs) found.emplace(k.key, k.mod_revision);
  return found;
}

void chartered_store::batch_begins(const hotstuff::batch& b, log_index first, term of) {
  if (check_) before_ = keys();
  const std::size_t commands = ledger::parse_body(b.body).value().commands.size();
  for (std::size_t n = 0; n < commands; ++n) pending_.push(first + n, of, {.sink = this}, coro::time_point::max());
}

void chartered_store::batch_applied(const hotstuff::batch& b) {
  if (check_) check_(b.origin, before_, keys());
}

void chartered_store::entry_applied(const entry&, const kv::store&) {
  const std::uint64_t all = store().operations().transactions;
  if (std::exchange(transactions_, all) != all) visits_ += store().counted_visits();
}

void chartered_store::wrote(const node::reply_to&, const kv::result<kv::reply>& r) {
  outcome& o = outcomes_.emplace_back();
  if (!r)
    o.error = r.error().code();
  else if (const auto* granted = std::get_if<kv::grant_lease_reply>(&r->body))
    o.lease = granted->id;
  else if (const auto* opened = std::get_if<kv::open_session_reply>(&r->body))
    o.session = opened->session;
  else if (const auto* answer = std::get_if<kv::lease_answer>(&r->body))
    o.ttl_s = answer->ttl_s;
}

} // namespace quorumd::test
