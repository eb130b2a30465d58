#include "tests/sim/tenants.hpp"

#include "daemon/api/auth/tokens.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <array>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
constexpr std::uint64_t tenants_owner = 99; // the owner of their loop
constexpr std::uint64_t day_ms = 86'400'000;

kv::txn around(kv::operation o) {
  kv::txn t;
  t.success.push_back(std::move(o));
  return t;
}
} // namespace

tenants::tenants(scheduler& s, cluster& c, counters& n)
    : clock_(s)
    , cluster_(c)
    , counters_(n)
    , random_(s.random().fork(95))
    , entropy_(s.random().fork(96))
    , strangers_(s, c, n)
    , loop_(s.make_loop("tenants", tenants_owner))
    , network_(c.network().attach(host_of_line(0)))
    , tasks_(std::make_unique<coro::task_group>(*loop_))
    , ending_(std::make_unique<coro::task_group>(*loop_)) {
  c.changes().set_on_command(
      [this](const kv::command& command, std::uint64_t revision) { return checker_.applied(command, revision); });
  loop_->post([this] { tasks_->spawn(administer()); });
}

tenants::~tenants() {
  loop_->post([this] { ending_->spawn(end()); });
  clock_.drain(tenants_owner, 1'000'000);
  all_.clear();
  tasks_.reset();
  ending_.reset();
  clock_.release(*loop_);
}

coro::task<void> tenants::end() {
  tasks_->cancel();
  co_await tasks_->join();
  for (const auto& t : all_)
    if (t->line) co_await t->line->stop();
}

coro::task<void> tenants::pause(coro::duration most) {
  co_await loop_->timers().sleep_for(random_.between(coro::duration(100us), most));
}

coro::task<void> tenants::administer() {
  co_await order(kv::open_session{.idle_ms_max = day_ms});
  co_await order(kv::auth_command{kv::add_user{kv::root_name, "hash"}});
  co_await order(kv::auth_command{kv::grant_role{kv::root_name, kv::root_name}});
  co_await order(kv::auth_command{kv::add_user{"guest", "hash"}});
  co_await order(kv::put{.key = strangers::secret_key, .value = "secret", .lease = {}});
  co_await order(kv::auth_command{kv::enable_auth{}});
  const std::string root_digest = api::token_digest("root");
  co_await order(kv::auth_command{kv::log_in{kv::root_name, "hash", root_digest, day_ms}});
  cluster_.root_token() = "root." + std::to_string(logged_in_at_.value());
  const std::string digest = api::token_digest("guest");
  co_await order(kv::auth_command{kv::log_in{"guest", "hash", digest, day_ms}});
  strangers_.begin("guest." + std::to_string(logged_in_at_.value()));
  strangers_.keep_asking();
  do {
    tenant* t = all_.emplace_back(std::make_unique<tenant>(tenant{"t" + std::to_string(all_.size())})).get();
    co_await move_in(t);
    co_await pause(300ms);
    co_await take_right(t);
    co_await order(kv::put{.key = t->name, .value = "secret", .lease = {}});
    co_await pause(100ms);
    t->gone = true;
  } while (!stopped_);
  idle_ = true;
}

coro::task<void> tenants::move_in(tenant* t) {
  const std::string& name = t->name;
  const std::string digest = api::token_digest(name);
  co_await order(kv::auth_command{kv::add_role{name}});
  co_await order(kv::auth_command{kv::grant_permission{name, {kv::permission_type::read_write, name, {}}}});
  co_await order(kv::auth_command{kv::add_user{name, "hash"}});
  co_await order(kv::auth_command{kv::grant_role{name, name}});
  co_await order(kv::auth_command{kv::log_in{name, "hash", digest, day_ms}});
  checker_.moved_in(name);
  client::client_options o;
  const std::vector<node_id> ids = cluster_.ids();
  for (std::size_t i = 0; i < ids.size(); ++i)
    o.endpoints.push_back({client_endpoint_of(ids[(all_.size() + i) % ids.size()]), {}});
  o.token = [shown = name + "." + std::to_string(logged_in_at_.value())] { return shown; };
  t->line = std::make_unique<client::client>(*loop_, *network_, entropy_, o);
  for (int i = 0; i < 2; ++i) tasks_->spawn(use_keys(t));
  tasks_->spawn(watch(t));
}

coro::task<void> tenants::take_right(const tenant* t) {
  const std::string& name = t->name;
  const std::array<kv::auth_command, 5> ways{{{kv::delete_user{name}},
                                              {kv::delete_role{name}},
                                              {kv::set_password{name, "other"}},
                                              {kv::revoke_role{name, name}},
                                              {kv::revoke_permission{name, name, {}}}}};
  co_await order(ways[random_.below(ways.size())]);
  ++counters_[counter::rights_taken];
}

/// Sends the command to one node after the other, as the admin socket would, until it is answered.
coro::task<void> tenants::order(kv::command c) {
  if (order_) order_.answered = order_.sequence++;
  for (answered_ = false; !answered_;) {
    const std::vector<node_id> ids = cluster_.ids();
    if (const node_id to = ids[random_.below(ids.size())]; cluster_.up(to)) {
      const coro::time_point now = clock_.at_owner(to.value(), clock_.now());
      std::vector<node::write_request> batch(1);
      batch[0].to = {.sink = this, .id = order_.sequence};
      batch[0].arrival = {.received = now, .handed = now};
      batch[0].deadline = now + 5s;
      batch[0].command = kv::encode_command(arena_, c, order_, kv::the_member_itself);
      batch[0].grows = node::may_grow(c);
      batch[0].level = kv::auth_level;
      cluster_.the_node(to).the_group().submit(batch);
    }
    for (int i = 0; i < 50 && !answered_; ++i) co_await pause(4ms);
  }
}

void tenants::wrote(const node::reply_to& to, const kv::result<kv::reply>& r) {
  if (to.id != order_.sequence || std::exchange(answered_, true)) return;
  if (!r) return cluster_.complain("the administrator's command failed: " + r.error().message());
  if (const auto* opened = std::get_if<kv::open_session_reply>(&r->body)) order_.session = opened->session;
  if (const auto* entered = std::get_if<kv::log_in_reply>(&r->body)) logged_in_at_ = entered->at;
}

coro::task<void> tenants::use_keys(const tenant* t) {
  while (!t->gone) {
    const std::string key = random_.below(4) == 0 ? "foreign" : t->name;
    const kv::put p{.key = key, .value = t->name, .lease = {}};
    const std::array<client::client_body, 4> requests{
        kv::command(p), kv::command(around({p})), kv::command(around({around({p})})),
        client::range_read{.request = {.key = key}, .serializable = random_.coin()}};
    auto call = t->line->call(requests[random_.below(requests.size())], loop_->now() + 1s);
    const client::call_result answer = co_await std::move(call);
    if (const auto* found = answer ? std::get_if<kv::range_reply>(&answer->reply.body) : nullptr)
      cluster_.complain(checker_.saw(t->name, key, found->revision.value()));
    if (!answer && answer.error().code() == node::request_errc::store) ++counters_[counter::refused_for_rights];
    co_await pause(10ms);
  }
}

coro::task<void> tenants::watch(const tenant* t) {
  for (kv::change_place next; !t->gone;) {
    client::client_body body = client::watch_request{.key = t->name, .range_end = {}, .start = next, .wait = 500ms};
    auto call = t->line->call(std::move(body), loop_->now() + 2s);
    const client::call_result answer = co_await std::move(call);
    if (!answer) {
      next = {};
      co_await pause(50ms);
      continue;
    }
    const auto& changes = std::get<client::watch_reply>(answer->reply.body);
    for (const kv::event& e : changes.events)
      cluster_.complain(checker_.saw(t->name, e.kv.key, e.kv.mod_revision.value()));
    next = changes.next;
  }
}

} // namespace quorumd::sim
