#include "tests/sim/etcd/dialer.hpp"

#include <array>
#include <utility>

namespace quorumd::sim::etcd {
namespace {
constexpr std::size_t handlers_max = 1'000'000; // at the end of the run
} // namespace

dialer::dialer(scheduler& s, cluster& c, std::uint64_t owner, host_id first, std::uint64_t clients)
    : clock_(s)
    , token_(c.root_token())
    , owner_(owner) {
  if (clients == 0) return;
  loop_ = s.make_loop("etcd's clients", owner);
  lines_ = std::make_unique<coro::task_group>(*loop_);
  ending_ = std::make_unique<coro::task_group>(*loop_);
  for (std::uint64_t i = 0; i < clients; ++i) hosts_.push_back(c.network().attach(first + i));
}

dialer::~dialer() = default;

void dialer::close() {
  if (!loop_) return;
  loop_->post([this] { ending_->spawn(end(this)); });
  clock_.drain(owner_, handlers_max);
  lines_.reset();
  ending_.reset();
  clock_.release(*loop_);
}

coro::task<void> dialer::end(dialer* d) {
  d->lines_->cancel();
  co_await d->lines_->join();
}

void dialer::post(std::function<void()> f) {
  loop_->post(std::move(f));
}

void dialer::at(coro::time_point when, std::function<void()> f) {
  clock_.at(when, [this, then = std::move(f)]() mutable { post(std::move(then)); });
}

std::shared_ptr<line> dialer::dial(std::uint64_t client, node_id to, line::user& u, prng& random) {
  static constexpr std::array<std::uint32_t, 3> windows{1000, 65535, 1U << 20U};
  const std::uint32_t window = random.pick(windows);
  std::shared_ptr<line> l = random.below(3) == 0
                                ? make_json_line(*loop_, *hosts_[client], client_endpoint_of(to), u)
                                : make_grpc_line(*loop_, *hosts_[client], client_endpoint_of(to), u, window);
  l->set_token(token_);
  run(l);
  return l;
}

} // namespace quorumd::sim::etcd
