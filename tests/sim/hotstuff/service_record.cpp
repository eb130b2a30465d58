#include "tests/sim/hotstuff/service_record.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <charconv>
#include <variant>

namespace quorumd::sim {
namespace {

/// 0 if the command does not come from a recorded operation.
std::uint64_t operation_in(const kv::command& c) {
  const auto* put = std::get_if<kv::put>(&c);
  if (const auto* t = std::get_if<kv::txn>(&c); t != nullptr && !t->success.empty())
    put = std::get_if<kv::put>(&t->success.front().what);
  std::uint64_t id = 0;
  if (put != nullptr) std::from_chars(put->value.data(), put->value.data() + put->value.size(), id);
  return id;
}

/// Whether the command is one that only a Raft leader or an administrator may give.
bool is_privileged(const kv::logged_command& c, const ledger::charter& by) {
  if (const auto* settings = std::get_if<kv::configure>(&c.what))
    return settings->quota_bytes != by.settings.quota_bytes;
  if (const auto* raise = std::get_if<kv::raise_level>(&c.what)) return raise->level != by.level;
  return c.by || std::holds_alternative<kv::auth_command>(c.what) || std::holds_alternative<kv::compact>(c.what) ||
         std::holds_alternative<kv::pass_time>(c.what) || std::holds_alternative<kv::expire_lease>(c.what) ||
         std::holds_alternative<kv::checkpoint_leases>(c.what);
}

} // namespace

operation& service_record::begin(const member_plan& at, operation::kind what) {
  operation& o = history_.emplace_back();
  o.id = history_.size();
  o.client = at.host;
  o.what = what;
  o.invoked = ++moment_;
  o.asked_at = clock_.now();
  return o;
}

void service_record::end(operation& o, outcome result) {
  o.result = result;
  o.returned = ++moment_;
  o.answered_at = clock_.now();
}

std::string service_record::value_for(const operation& o, std::size_t padding) {
  return std::to_string(o.id) + std::string(padding, 'v');
}

/// The calendars count whole milliseconds.
void service_record::promised(lease_id id, coro::time_point asked, std::chrono::seconds ttl) {
  leases_[id].promised_until = asked + ttl - plan_.skew - std::chrono::milliseconds(1);
  check_lease(id);
}

std::vector<lease_id> service_record::leases() const {
  std::vector<lease_id> all;
  for (const auto& [id, life] : leases_)
    if (life.promised_until > clock_.now()) all.push_back(id);
  return all;
}

void service_record::check_lease(lease_id id) {
  const lease_life& life = leases_[id];
  if (!life.ended || life.is_released || *life.ended >= life.promised_until) return;
  findings_.complain("lease " + std::to_string(id.value()) + " ended " +
                     std::to_string((life.promised_until - *life.ended) / std::chrono::milliseconds(1)) +
                     " ms before its time");
}

void service_record::applied(const entry& e, const kv::store& store) {
  if (e.index() < index_) return;
  const bool follows = !index_ || index_.next() == e.index();
  const bool made_revision = std::exchange(revision_, store.current()) != store.current();
  index_ = e.index();
  has_gap_ = has_gap_ || (made_revision && !follows);
  if (e.kind() != entry_kind::command) return;
  const auto c = kv::decode_command(e.payload());
  if (!c || is_privileged(*c, plan_.first))
    return findings_.complain("entry " + std::to_string(e.index().value()) + " has a command that no member may give");
  if (const auto* r = std::get_if<kv::revoke_lease>(&c->what); r != nullptr && !store.leases().contains(r->id)) {
    if (!leases_[r->id].ended) leases_[r->id].ended = clock_.now();
    check_lease(r->id);
  }
  if (made_revision && follows) explain(c->what, revision_);
}

void service_record::explain(const kv::command& c, revision made) {
  std::uint64_t id = operation_in(c);
  if (const auto* r = std::get_if<kv::revoke_lease>(&c)) {
    operation& end = begin(plan_.members.front(), operation::kind::write);
    end.then.push_back({.what = action::kind::revoke, .key = {}, .end = {}, .value = {}, .lease = r->id.value()});
    id = end.id;
  }
  const std::string name = "revision " + std::to_string(made.value());
  if (id == 0 || id > history_.size()) return findings_.complain(name + " comes from a forged command");
  const operation& o = history_[id - 1];
  if (!effective_.insert(id).second) findings_.complain(name + " repeats an operation");
  options_.guesses[made.value()] = {id};
  const member_plan& writer = plan_.members[o.client - 1];
  const auto is_allowed = [&](const action& a) {
    return (a.what != action::kind::put && a.what != action::kind::erase) ||
           std::ranges::any_of(writer.listed.prefixes, [&](const std::string& p) { return a.key.starts_with(p); });
  };
  if (!std::ranges::all_of(o.then, is_allowed) || !std::ranges::all_of(o.otherwise, is_allowed))
    findings_.complain(writer.name() + " has written outside its prefixes in " + name);
}

/// Unknown writes that the log lacks are left out. That shortens the search, and cannot make a bad history pass.
void service_record::check_history() {
  if (has_gap_) return findings_.note("the history is not checked, because the origin of a revision is unknown");
  std::vector<operation> all;
  for (const operation& o : history_)
    if (o.result != outcome::unknown || effective_.contains(o.id)) all.push_back(o);
  const judgement j = check_linearizable(all, options_);
  if (j.is != judgement::verdict::linearizable) findings_.complain("the history is not linearizable: " + j.why);
  findings_.note(std::to_string(std::ranges::count(all, outcome::ok, &operation::result)) + " of " +
                 std::to_string(history_.size()) + " operations were acknowledged");
}

} // namespace quorumd::sim
