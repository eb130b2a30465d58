#include "tests/model/hotstuff/bare_member.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <variant>

namespace quorumd::hotstuff::model {

committee toy_cluster::committee_of(epoch_number e, const digest& begins_after) const {
  committee c{.epoch = e, .begins_after = begins_after, .seats = {}, .first_leader = e.prev().value() % size()};
  c.names_batches = e >= names_from;
  for (const std::uint32_t weight : rows[e.prev().value() % rows.size()])
    c.seats.push_back({node_id(c.seats.size() + 1), test::toy_crypto::key_of(c.seats.size()), weight});
  return c;
}

bool toy_cluster::ends_epoch(const block& b) {
  return std::ranges::any_of(b.batches, [](const batch_ref& each) { return each->body == last_words; });
}

bare_member::bare_member(const toy_cluster& c, std::size_t seat, std::uint64_t life)
    : cluster_(c)
    , seat_(seat)
    , life_(life << 32U)
    , crypto_(test::toy_crypto::key_of(seat)) {
  start({});
}

void bare_member::start(millis now) {
  epoch_ = epoch_number(1);
  heads_.clear();
  anchor from{cluster_.committee_of(epoch_, {}), {}};
  for (const committed_block& each : log_) {
    const block& b = *each.block;
    const std::optional<committee> next = commit(b);
    from = {next.value_or(from.members), {b.id, b.height, next ? round() : b.at}};
  }
  application& app = *this;
  core_.emplace(options{.self = id(), .chain = {}, .timeout = base_timeout, .light_bytes = cluster_.light_bytes},
                crypto_, app, from, journal_, now);
  connect_all();
}

void bare_member::connect_all() {
  for (std::size_t at = 0; at < cluster_.size(); ++at) {
    if (at == seat_) continue;
    core_->stream_lost(node_id(at + 1));
    core_->stream_began(node_id(at + 1));
  }
}

void bare_member::restart(millis now) {
  log_.resize(durable_);
  cached_.clear();
  last_.reset();
  ++life_;
  start(now);
}

std::optional<committee> bare_member::commit(const block& b) {
  if (b.epoch() != epoch_) throw violation("a block of an epoch that has ended is committed");
  for (const batch_ref& each : b.batches)
    if (origin_head& h = heads_[each->origin]; h.precedes(*each)) h = {each->sequence, each->id};
  if (!toy_cluster::ends_epoch(b)) return std::nullopt;
  epoch_ = epoch_.next();
  return cluster_.committee_of(epoch_, b.id);
}

origin_head bare_member::head_of(node_id origin) const {
  const auto found = heads_.find(origin);
  return found == heads_.end() ? origin_head() : found->second;
}

void bare_member::write(const bytes& body) {
  if (is_waiting()) return;
  const origin_head head = head_of(id());
  last_ = core_->signatures().seal(
      {.origin = id(), .sequence = head.sequence + 1, .previous = head.id, .boot = boot_id(life_), .body = body});
  core_->submit(last_);
}

std::vector<batch_ref> bare_member::write_many(std::size_t count, const bytes& body) {
  std::vector<batch_ref> all;
  for (origin_head head = head_of(id()); all.size() < count; head = {last_->sequence, last_->id}) {
    last_ = core_->signatures().seal(
        {.origin = id(), .sequence = head.sequence + 1, .previous = head.id, .boot = boot_id(life_), .body = body});
    core_->submit(all.emplace_back(last_));
  }
  return all;
}

void bare_member::check_durable(const outgoing& o) const {
  const auto* v = std::get_if<vote>(&o.what);
  const auto is_it = [&](const block_ref& b) { return b->id == v->block && b->is_whole(); };
  if (v != nullptr && std::none_of(journal_.blocks.rbegin(), journal_.blocks.rend(), is_it) &&
      std::ranges::none_of(log_, is_it, &committed_block::block))
    throw violation("a member votes for batches that are not on its disk");
}

ready bare_member::flush(millis now, bool sync) {
  ready all;
  core_->set_time(now);
  for (bool more = true; more;) {
    ready r = core_->take_output();
    for (const outgoing& o : r.messages) check_durable(o);
    std::ranges::move(r.messages, std::back_inserter(all.messages));
    std::ranges::copy(r.committed, std::back_inserter(all.committed));
    std::ranges::copy(r.refused, std::back_inserter(all.refused));
    std::ranges::copy(r.accused, std::back_inserter(all.accused));
    std::ranges::move(r.committed, std::back_inserter(log_));
    for (const fetch_request& f : r.fetches) {
      const auto logged = std::span(log_).subspan(std::min<std::size_t>(f.after.value(), log_.size()));
      all.messages.push_back({{f.from}, core_->answer_with(f, logged)});
    }
    if (r.write) cached_.push_back(std::move(*r.write));
    more = sync && !cached_.empty();
    if (!more) break;
    durable_ = log_.size();
    for (const journal_write& w : std::exchange(cached_, {})) {
      std::ranges::copy(w.blocks, std::back_inserter(journal_.blocks));
      journal_.state = w.state;
      core_->persisted(w.number);
    }
  }
  return all;
}

void safety_oracle::committed(const block& b) {
  if (chain_.try_emplace(b.height, b.id).first->second != b.id)
    throw violation("the chain forks at height " + std::to_string(b.height.value()));
}

void safety_oracle::voted(node_id by, const vote& v) {
  if (votes_.try_emplace({by, v.epoch, v.at}, v.block).first->second != v.block)
    throw violation("a correct member votes twice in one round");
}

void safety_oracle::saw(node_id by, const ready& r) {
  for (const committed_block& each : r.committed) committed(*each.block);
  for (const outgoing& o : r.messages)
    if (const auto* v = std::get_if<vote>(&o.what)) voted(by, *v);
}

} // namespace quorumd::hotstuff::model
