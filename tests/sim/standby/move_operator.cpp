#include "tests/sim/standby/move_operator.hpp"

#include "tests/sim/usage/channel.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

move_operator::move_operator(cluster& main, std::span<const place, 2> places)
    : main_(main)
    , places_(places) {}

void move_operator::set_style(style s) {
  for (const started& one : started_) one.process->kill(false);
  style_ = s;
  if (!is_idle() && !std::exchange(is_acting_, true)) clock_.after(1ms, [this] { act(); });
}

void move_operator::shut_down() {
  set_style(style::idle);
  const auto have_ended = [this] {
    return std::ranges::all_of(started_, [](const started& s) { return s.process->has_ended(); });
  };
  for (const coro::time_point limit = clock_.now() + 10min; !have_ended() && clock_.step(limit);) {
  }
  started_.clear();
}

void move_operator::act() {
  started_.remove_if([](const started& s) { return s.process->has_ended(); });
  is_acting_ = !is_idle();
  if (!is_acting_) return;
  clock_.after(random_.between(10ms, coro::duration(200ms)), [this] { act(); });
  const bool is_careless = style_ == style::careless;
  if (!runs(command::run) || (is_careless && random_.per_mille(10))) start(command::run);
  if (style_ == style::follows) return;
  if (style_ == style::aborts) {
    if (!runs(command::abort)) start(command::abort);
    return;
  }
  if (!runs(command::promote) && random_.below(4) == 0) start(command::promote);
  if (is_careless && runs(command::promote) && random_.per_mille(40)) start(command::abort);
  if (is_careless && random_.per_mille(strikes_per_mille_)) strike();
}

void move_operator::strike() {
  command_process& victim = *std::next(started_.begin(), std::ptrdiff_t(random_.below(started_.size())))->process;
  const coro::duration length = random_.between(10ms, random_.pick(std::array<coro::duration, 2>{500ms, 8s}));
  const std::uint64_t drawn = random_.below(3);
  if (drawn == 0) victim.kill(random_.coin());
  if (drawn == 1) return victim.pause(length);
  fabric& net = main_.network();
  if (victim.is_killed()) { // TCP's keepalive ends its connections
    for (const place& p : places_)
      for (const node_id member : p.nodes.ids())
        clock_.after(length, [&net, h = victim.host(), member] { net.hang_up(h, member.value()); });
    return;
  }
  // Requests that are held back arrive late, perhaps after those of another process.
  const bool holds_requests = random_.coin();
  for (const node_id member : places_[random_.below(2)].nodes.ids()) {
    const host_id from = holds_requests ? victim.host() : member.value();
    const host_id to = holds_requests ? member.value() : victim.host();
    net.block(from, to);
    clock_.after(length, [&net, from, to] { net.unblock(from, to); });
  }
}

bool move_operator::runs(command c) const {
  return std::ranges::any_of(
      started_, [&](const started& s) { return s.what == c && s.move == moves_ && !s.process->is_killed(); });
}

void move_operator::start(command c) {
  static constexpr std::array names{"standby run", "standby promote", "standby promote --abort"};
  const std::string name = names.at(static_cast<std::size_t>(c)) + (" of move " + std::to_string(moves_));
  const auto program = [this, c, move = moves_](command_process& p) { carry_out(p, c, move); };
  started_.push_back(
      {c, moves_, std::make_unique<command_process>(clock_, main_.network(), next_host_++, name, program)});
}

void move_operator::carry_out(command_process& p, command c, std::uint64_t move) {
  const coro::duration timeout = call_timeout(main_.the_plan()) + 1s;
  const client::client_options source = places_[move % 2].options(random_);
  const standby::native_side target = p.native(places_[1 - move % 2].options(random_), timeout);
  standby::standing end;
  try {
    if (c == command::run)
      end = standby::run({p.grpc(source, timeout), p.native(source, timeout), target, target.network, {}});
    if (c == command::promote) end = standby::promote(target, {});
    if (c == command::abort) end = standby::abort_promotion(target);
  } catch (const standby::stopped& why) {
    main_.complain(std::string("a standby stops although its source has lost nothing: ") + why.what());
  }
  if (p.is_killed() || move != moves_) return;
  if (c == command::abort) ++main_.counts()[counter::aborted_promotions];
  if (c == command::abort && style_ == style::aborts) set_style(style::idle);
  if (end.is != standby::stage::promoted) return;
  ++moves_;
  ++main_.counts()[counter::promotions_of_standbys];
}

} // namespace quorumd::sim
