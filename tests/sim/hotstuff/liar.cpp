#include "tests/sim/hotstuff/liar.hpp"

#include "consensus/hotstuff/codec.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "tests/sim/hotstuff/false_batches.hpp"

#include <variant>

namespace quorumd::sim {

using namespace std::chrono_literals;

liar::liar(machine& m, vote_checker& votes, prng p)
    : network_(m.owner.network().attach(m.id.value()), *this)
    , context_{m, votes, network_, p}
    , pause_most_(context_.random.pick(std::array<coro::duration, 3>{200ms, 600ms, 2s})) {
  const std::uint64_t per_mille = context_.random.pick(std::array<std::uint64_t, 3>{150, 400, 800});
  std::string names;
  for (std::size_t n = 0; n < lie_names.size(); ++n) {
    context_.repertoire[n] = context_.random.per_mille(per_mille);
    if (context_.repertoire[n]) names.append(" ").append(lie_names[n]);
  }
  m.note("lies:" + names);
  act();
}

void liar::greets(wire::hello h, wire::byte_buffer& out) {
  if (context_.tells(lie::false_greeting, 150))
    return wire::encode_goodbye(out, wire::goodbye::cause::refused, "you were removed", log_index(1000));
  if (context_.tells(lie::false_greeting, 500)) {
    h.members_index = log_index(1000);
    h.members = {{node_id(99), "stranger", "stranger:2380"}, {h.id, h.name, context_.victim().listed.address}};
    h.incarnation = incarnation(context_.random.next() | 1U);
    h.features |= context_.random.next();
  }
  wire::encode_hello(out, h);
}

void liar::says(node_id to, const wire::peer_message& m) {
  if (context_.clock.now() < silent_until_[to] || context_.tells(lie::withhold, 20)) return;
  if (const auto* status = std::get_if<wire::status_answer>(&m)) return say_status(to, *status);
  if (const auto* own = std::get_if<wire::hotstuff_message>(&m)) {
    const std::span<const std::byte> bytes = own->bytes.bytes;
    remember(bytes);
    if (node::is_side_message(bytes)) return say_aside(to, node::decode_side(bytes).value());
    const hotstuff::message said = hotstuff::decode_message(*context_.self.keys, bytes).value();
    if (leader_.suppresses(said)) return;
    if (std::holds_alternative<hotstuff::batch_ref>(said) && to.value() % 3 == 0 &&
        context_.tells(lie::withhold_batches))
      return;
    if (const auto* r = std::get_if<hotstuff::receipt>(&said); r != nullptr && context_.tells(lie::false_receipt, 500))
      return say_receipt(to, *r);
  }
  network_.send(to, m);
}

void liar::say_receipt(node_id to, hotstuff::receipt r) {
  prng& random = context_.random;
  for (hotstuff::lane_receipt& l : r.lanes) {
    l.counted = random.pick(std::array<std::uint64_t, 4>{0, l.counted, l.counted + 1, number_max});
    l.unchanged = static_cast<std::uint8_t>(random.below(2));
    l.ids.resize(random.below(4));
    l.asks = random.coin() ? to : node_id();
  }
  r.echo += random.below(3);
  context_.send(to, hotstuff::encode(r));
}

void liar::say_aside(node_id to, node::side_message m) {
  if (const auto* piece = std::get_if<node::snapshot_piece>(&m); piece && snapshots_.replaces(piece->of.height)) return;
  if (auto* clock = std::get_if<node::clock_message>(&m); clock != nullptr && context_.tells(lie::false_state))
    clock->calendar_ms = context_.random.next() >> context_.random.below(64);
  if (auto* share = std::get_if<node::receipt_share>(&m); share != nullptr && context_.tells(lie::false_state))
    ++(context_.random.coin() ? share->ticket : share->given.unix_ms);
  if (auto* pledge = std::get_if<node::pledge_message>(&m); pledge != nullptr && context_.tells(lie::false_annex))
    ++pledge->given.clock_ms;
  if (auto* report = std::get_if<node::member_report>(&m)) {
    if (context_.tells(lie::false_snapshot)) snapshots_.falsify(*report);
    if (context_.tells(lie::false_state))
      for (node::block_mark& mark : report->marks) ++mark.hash;
    if (report->snapshot && context_.tells(lie::false_state, 100)) report->snapshot->file_bytes *= 1'000'000;
  }
  context_.send(to, node::encode_side(m));
}

void liar::say_status(node_id to, const wire::status_answer& a) {
  auto row = client::decode_status(a.row);
  if (!row || !context_.tells(lie::false_state)) return network_.send(to, a);
  const member_plan& victim = context_.victim();
  if (context_.random.coin()) row->id = victim.id();
  row->name = victim.name();
  row->corrupt = "the liar says so";
  row->role = raft::role::leader;
  ++row->keys_hash;
  for (client::state_mark& mark : row->marks) ++mark.hash;
  network_.send(to, wire::status_answer{a.id, client::encode_status(*row)});
}

void liar::hears(node_id from, const wire::peer_message& m) {
  const auto* own = std::get_if<wire::hotstuff_message>(&m);
  const node::core_driver* const driver = driver_of(context_.host);
  if (own == nullptr || driver == nullptr) return;
  const std::span<const std::byte> bytes = own->bytes.bytes;
  remember(bytes);
  if (node::is_side_message(bytes)) {
    const node::side_message side = node::decode_side(bytes).value();
    if (const auto* request = std::get_if<node::piece_request>(&side)) snapshots_.serve(from, *request);
    return;
  }
  const hotstuff::message heard = hotstuff::decode_message(*context_.self.keys, bytes).value();
  if (const auto* b = std::get_if<hotstuff::batch_ref>(&heard)) leader_.take(*b);
  if (const auto* r = std::get_if<hotstuff::batch_request>(&heard)) leader_.take(from, *r);
  if (const auto* v = std::get_if<hotstuff::vote>(&heard)) {
    context_.votes.seen(from, driver->core()->signatures().vote_text(v->epoch, v->at, v->block));
    leader_.take(from, *v);
  }
}

void liar::remember(std::span<const std::byte> message) {
  constexpr std::size_t remembered_max = 32;
  if (remembered_.size() < remembered_max) remembered_.emplace_back();
  hotstuff::bytes& place =
      remembered_.back().empty() ? remembered_.back() : remembered_[context_.random.below(remembered_.size())];
  place.assign(message.begin(), message.end());
}

void liar::act() {
  scheduler& clock = context_.clock;
  clock.after(context_.random.between(coro::duration(1ms), pause_most_), [this] { act(); });
  const node::core_driver* const driver = driver_of(context_.host);
  if (driver == nullptr) return;
  if (const hotstuff::batch_ref forged = forge_batch(context_, *driver)) {
    if (context_.random.coin())
      context_.send(driver->core()->leader(), hotstuff::encode(forged));
    else
      context_.spread(hotstuff::encode(forged), 700);
  }
  if (context_.tells(lie::withhold, 100))
    for (const member_plan& m : context_.plan.members)
      if (context_.random.coin()) silent_until_[m.id()] = clock.now() + 10 * pause_most_;
  if (!remembered_.empty() && context_.tells(lie::replay, 300)) context_.spread(context_.one_of(remembered_), 500);
  if (context_.tells(lie::false_state, 200)) {
    const hotstuff::standing shown{driver->core()->saved().signer.high, std::nullopt};
    context_.spread(hotstuff::encode(hotstuff::news{shown, hotstuff::block_height(1'000'000)}));
  }
  if (context_.tells(lie::false_greeting, 50)) {
    wire::byte_buffer frame;
    wire::encode_goodbye(frame, wire::goodbye::cause::refused, "you were removed", log_index(1000));
    network_.send_raw(context_.victim().id(), frame.bytes());
  }
  if (context_.tells(lie::raft_message, 150)) send_raft(context_.victim().id());
  if (context_.tells(lie::garbage, 400)) send_garbage(context_.victim().id());
}

void liar::send_raft(node_id to) {
  const group_id chain = node::chain_group;
  const term high(1000);
  chunk_arena arena(1024);
  const kv::put forged{.key = "k0", .value = forged_value, .lease = {}};
  const hotstuff::bytes content(16);
  switch (context_.random.below(8)) {
  case 0:
    return network_.send(to, wire::raft_message{chain, raft::append_request{high, {}, {}, {}, 0, {}}});
  case 1:
    return network_.send(to, wire::raft_message{chain, raft::timeout_now{high}});
  case 2:
    return network_.send(to, wire::forward_request{1, chain, 1s, kv::encode_command(arena, forged)});
  case 3:
    return network_.send(to, wire::snapshot_order{chain, high, 1, context_.victim().id(), log_index(1)});
  case 4:
    return network_.send(to, wire::entry_query{chain, high, log_index(1)});
  case 5:
    return network_.send(to, wire::entry_answer{chain, high, log_index(1), std::nullopt, "lost"});
  case 6:
    return network_.send(
        to,
        wire::snapshot_chunk{chain, high, {}, node::plain_mark(1000, 1), 1, 0, content.size(), true, {{}, content}});
  default:
    return network_.send(to, wire::relay_request{1, chain, 1s, content});
  }
}

/// Most of it is a real message with a few changes, because random bytes fail the first check.
void liar::send_garbage(node_id to) {
  if (remembered_.empty()) return;
  prng& random = context_.random;
  hotstuff::bytes bytes = context_.one_of(remembered_);
  if (random.below(8) == 0) bytes.resize(random.between(1, 2 * bytes.size()));
  for (std::uint64_t n = random.between(1, 3); n != 0; --n)
    bytes[random.below(std::min<std::size_t>(bytes.size(), random.coin() ? 64 : SIZE_MAX))] =
        static_cast<std::byte>(random.next());
  random.below(8) == 0 ? network_.send_raw(to, bytes) : context_.send(to, bytes);
}

} // namespace quorumd::sim
