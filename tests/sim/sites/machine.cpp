#include "tests/sim/sites/machine.hpp"

#include "daemon/link/marks/copy_report.hpp"

namespace quorumd::sim {

machine::machine(scheduler& s, fabric& f, const plan& p, wire::local_identity self, link::options links, listener& l)
    : clock_(s)
    , fabric_(f)
    , plan_(p)
    , self_(std::move(self))
    , options_(std::move(links))
    , listener_(l)
    , disk_(s, host(), s.random().fork(500 + host()))
    , entropy_(s.random().fork(600 + host())) {}

void machine::boot() {
  if (!is_down()) return;
  crashed_ = leads_ = false;
  fabric_.boot(host());
  loop_ = clock_.make_loop(self_.name + " links", host());
  network_ = fabric_.attach(host());
  options_.line.centre.network = options_.line.own.network = network_.get();
  links_ = std::make_unique<link::links>(link::seams{.loop = *loop_, .entropy = entropy_, .observer = *this});
  ending_ = std::make_unique<coro::task_group>(*loop_);
  loop_->post([this] {
    links_->configure(options_);
    links_->start();
  });
  process_ = std::make_unique<process>(process::seams{clock_, fabric_, disk_, *this, *this, *this, *this}, plan_,
                                       self_.id, ++starts_);
  process_->belong_to(self_);
  const auto opened = process_->open();
  QUORUMD_INVARIANT(opened.has_value(), "a member opens its own files");
  process_->start();
}

void machine::crash(bool quietly) {
  if (!is_up()) return;
  crashed_ = true;
  disk_.freeze();
  fabric_.crash(host(), quietly);
  clock_.pause(host(), false);
  (void)process_->abandon();
  loop_->post([this] { ending_->spawn(end_links()); });
}

coro::task<void> machine::end_links() {
  return links_->stop();
}

void machine::after_step() {
  if (!crashed_ || !process_ || !process_->ended()) return;
  process_->drain();
  if (ending_->alive() != 0) return;
  process_.reset();
  ending_.reset();
  links_.reset();
  clock_.release(*loop_);
  loop_.reset();
  network_.reset();
  disk_.recover();
}

client::links_reply machine::report() const {
  return links_->report(store(), link::moment_of(clock_.clock_of(host()), process_->the_node().self().boot));
}

void machine::fatal(coro::fatal_cause, const std::string& reason) {
  if (!crashed_) listener_.complain(self_.name + " gave up: " + reason);
}

void machine::role_changed(const raft::soft_state& s) {
  const bool was_leader = std::exchange(leads_, s.role == raft::role::leader);
  if (leads_ == was_leader) return;
  // A link must do no harm if it runs on beside the next leader's.
  const bool lingers = !leads_ && entropy_.next() % 2 == 0;
  clock_.after(std::chrono::milliseconds(lingers ? entropy_.next() % 15'000 : 0), [this, start = starts_] {
    if (is_up() && starts_ == start) loop_->post([this] { links_->set_leading(leads_); });
  });
}

void machine::entry_applied(const entry&, const kv::store&) {
  if (!crashed_ && process_->started()) listener_.applied(*this);
}

void machine::mode_changed(const std::string& prefix, client::link_mode now, const std::string& why) {
  if (!crashed_) listener_.mode_changed(*this, prefix, now, why);
}

} // namespace quorumd::sim
