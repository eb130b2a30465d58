#include "tests/sim/strangers.hpp"

#include "daemon/node/group/group.hpp"
#include "tests/support/every_call.hpp"

#include "election.pb.h"
#include "lock.pb.h"
#include "rpc.pb.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t strangers_owner = 102; // the owner of their loop
constexpr coro::duration strangers_patience = 500ms;

struct etcd_question {
  std::string path;
  std::string message;
  bool goes_on = false;
  bool for_users = false;     ///< a user without a role may get an answer
  bool about_cluster = false; ///< it tells nothing but the members and their status
};

std::vector<etcd_question> make_etcd_questions() {
  using api::etcd::method;
  const std::string key(strangers::secret_key);
  std::vector<etcd_question> all;
  const auto add = [&](method m, const google::protobuf::Message& message) {
    const bool of_lease = m == method::lease_keep_alive || m == method::lease_time_to_live; // it has no keys
    all.push_back({.path = "/" + std::string(api::etcd::path_of(m)),
                   .message = message.SerializeAsString(),
                   .goes_on = api::etcd::is_client_streaming(m),
                   .for_users = of_lease || testing::needs_of(m) == testing::needs::a_user,
                   .about_cluster = m == method::member_list || m == method::status || m == method::alarm ||
                                    m == method::defragment});
  };
  for (std::size_t i = 0; i < api::etcd::methods_known; ++i) {
    const auto m = static_cast<method>(i);
    const testing::needs n = testing::needs_of(m);
    if (n == testing::needs::no_call || n == testing::needs::nobody) continue;
    const auto message = testing::message_for(m, key);
    // Without a lease these calls grant one, which a user may.
    if (auto* lock = dynamic_cast<v3lockpb::LockRequest*>(message.get())) lock->set_lease(7);
    if (auto* campaign = dynamic_cast<v3electionpb::CampaignRequest*>(message.get())) campaign->set_lease(7);
    add(m, *message);
  }
  // These ask no leader.
  etcdserverpb::RangeRequest stale;
  stale.set_key(key);
  stale.set_serializable(true);
  add(method::range, stale);
  etcdserverpb::TxnRequest reads;
  *reads.add_success()->mutable_request_range() = stale;
  add(method::txn, reads);
  etcdserverpb::WatchRequest history;
  history.mutable_create_request()->set_key(key);
  history.mutable_create_request()->set_start_revision(1);
  add(method::watch, history);
  return all;
}

std::vector<client::client_body> native_questions() {
  const std::string_view key = strangers::secret_key;
  const kv::range_request all{.key = key, .range_end = std::string_view("\0", 1)};
  return {client::status_request{.all = true},
          client::members_request{},
          client::range_read{.request = {.key = key}, .serializable = true},
          client::range_read{.request = all, .serializable = true},
          client::range_read{.request = all, .serializable = false, .max_age = 1h},
          client::watch_request{.key = key, .range_end = {}, .start = {revision(1)}, .wait = 100ms},
          client::watch_request{.key = key, .range_end = {}, .start = {}},
          client::watchers_request{std::string(key)},
          client::clients_request{client::clients_action::busiest},
          client::range_read{.request = {.key = key, .range_end = all.range_end, .kind = kv::range_kind::usage}},
          client::snapshot_request{},
          client::log_request{.after = client::log_position()},
          client::range_read{.request = {.key = key, .range_end = all.range_end, .kind = kv::range_kind::versions}},
          client::leader_transfer{},
          client::invitation_request{.name = "n9", .id = std::string(32, 'i'), .sealed = "s", .valid = 1s},
          kv::command(kv::put{.key = key, .value = "stranger", .lease = {}}),
          kv::command(kv::delete_range{.key = key, .range_end = {}}),
          kv::command(kv::auth_command{kv::disable_auth{}}),
          kv::command(kv::auth_question{.what = kv::auth_question::kind::users})};
}

} // namespace

/// The calls of one connection with gRPC.
class strangers::round final : public etcd::line::user {
 public:
  round(strangers& all, node_id of, std::string token)
      : all_(all)
      , of_(of)
      , token_(std::move(token))
      , line_(etcd::make_grpc_line(all.dialer_.loop(), all.dialer_.host(0), client_endpoint_of(of), *this, 65535)) {
    all.dialer_.run(line_);
  }
  ~round() override { line_->leave(); }

  void ask(const etcd_question& q) {
    const etcd::method m{.path = q.path, .json = {}, .request = {}, .response = {}, .goes_on = q.goes_on};
    asked_[line_->begin({.of = &m, .message = q.message, .token = token_})] = &q;
  }

 private:
  void answered(std::uint64_t call, std::string_view message) override {
    const etcd_question& q = *asked_.at(call);
    all_.look_at_members();
    if (q.about_cluster && all_.without_users_.contains(of_)) return;
    const auto watch = q.path == etcd::watch_call.path ? etcd::read_watch(message) : std::nullopt;
    if (watch && watch->canceled && watch->events.empty() && watch->compact_revision == 0)
      ++all_.counters_[counter::strangers_refused];
    else
      all_.cluster_.complain(name_of(of_) + " answered " + q.path + " for " +
                             (token_.empty() ? "a stranger" : "a user without a role"));
  }
  void ended(std::uint64_t, const etcd::ending& how) override {
    if (how.says("permission denied") || how.says("user name is empty")) ++all_.counters_[counter::strangers_refused];
  }
  void broke() override {}
  void nonsense(const std::string& why) override { all_.cluster_.complain("a stranger: " + why); }

  strangers& all_;
  const node_id of_;
  const std::string token_;
  const std::shared_ptr<etcd::line> line_;
  std::map<std::uint64_t, const etcd_question*> asked_;
};

strangers::strangers(scheduler& s, cluster& c, counters& n)
    : clock_(s)
    , cluster_(c)
    , counters_(n)
    , random_(s.random().fork(97))
    , entropy_(s.random().fork(98))
    , dialer_(s, c, strangers_owner, host_of_line(1), 1)
    , tasks_(std::make_unique<coro::task_group>(dialer_.loop()))
    , ending_(std::make_unique<coro::task_group>(dialer_.loop())) {}

strangers::~strangers() {
  stopped_ = true;
  dialer_.post([this] { ending_->spawn(end()); });
  clock_.drain(strangers_owner, 1'000'000);
  native_.clear();
  tasks_.reset();
  ending_.reset();
  dialer_.close();
}

coro::task<void> strangers::end() {
  tasks_->cancel();
  co_await tasks_->join();
  rounds_.clear();
  for (const auto& [whose, line] : native_) co_await line->stop();
}

void strangers::begin(std::string token) {
  token_ = std::move(token);
  look_at_members();
}

void strangers::look_at_members() {
  for (const node_id id : cluster_.ids()) {
    if (cluster_.down(id) && !cluster_.disk(id).memory().exists("/data/identity")) guarded_.insert(id);
    if (!cluster_.up(id)) continue;
    node::node& n = cluster_.the_node(id);
    const node::applier& state = n.the_keyspace().state();
    if (state.store().accounts().enabled() || state.is_witness()) guarded_.insert(id);
    const bool new_founder = !n.the_group().auth().known() && !n.is_joining() && !cluster_.recovered(id);
    if (state.is_witness() || new_founder) without_users_.insert(id);
  }
}

void strangers::look_at_secret(node_id at) {
  kv::store& s = const_cast<kv::store&>(cluster_.the_node(at).the_keyspace().store());
  if (!s.accounts().enabled() || s.busy() || s.is_outline()) return;
  const auto found = s.range({.key = secret_key});
  if (!found || found->kvs.size() != 1 || found->kvs[0].version != 1)
    cluster_.complain("the secret key has changed at " + name_of(at));
}

void strangers::keep_asking() {
  dialer_.at(clock_.now() + random_.between(coro::duration(1ms), coro::duration(20ms)), [this] {
    if (stopped_) return;
    look_at_members();
    const std::vector<node_id> ids = cluster_.ids();
    for (const node_id id : ids)
      if (cluster_.up(id) && std::exchange(starts_seen_[id], cluster_.starts(id)) != cluster_.starts(id))
        for (const bool as_user : {false, true}) ask(id, as_user, 1);
    const node_id asked = ids[random_.below(ids.size())];
    ask(asked, random_.coin(), 16);
    keep_asking();
  });
}

void strangers::ask_everything(node_id of) {
  dialer_.post([this, of] {
    look_at_members();
    for (const bool as_user : {false, true}) ask(of, as_user, 1);
  });
}

void strangers::ask(node_id of, bool as_user, std::uint64_t one_in) {
  if (!cluster_.up(of) || !guarded_.contains(of)) return;
  look_at_secret(of);
  const std::string token = as_user ? token_ : "";
  static const std::vector<etcd_question> questions = make_etcd_questions();
  const auto r = rounds_.emplace(rounds_.end(), *this, of, token);
  for (const etcd_question& q : questions)
    if (!(as_user && q.for_users) && random_.below(one_in) == 0) r->ask(q);
  dialer_.at(clock_.now() + strangers_patience, [this] {
    if (!rounds_.empty()) rounds_.pop_front();
  });

  std::unique_ptr<client::client>& line = native_[{of, as_user}];
  if (!line)
    line = std::make_unique<client::client>(
        dialer_.loop(), dialer_.host(0), entropy_,
        client::client_options{.endpoints = {{client_endpoint_of(of), {}}},
                               .token = [shown = std::string(token)] { return shown; }});
  for (client::client_body& body : native_questions())
    if (random_.below(one_in) == 0) tasks_->spawn(ask_natively(line.get(), std::move(body), as_user));
}

/// The client may move to the leader, so the answer's endpoint counts.
coro::task<void> strangers::ask_natively(client::client* line, client::client_body body, bool as_user) {
  const bool about_cluster =
      std::holds_alternative<client::status_request>(body) || std::holds_alternative<client::members_request>(body);
  const std::set<node_id> guarded = guarded_;
  const bool of_watchers = std::holds_alternative<client::watchers_request>(body);
  const std::string what = "request " + std::to_string(body.index());
  ++native_calls_;
  auto call = line->call(std::move(body), dialer_.loop().now() + strangers_patience);
  const client::call_result answer = co_await std::move(call);
  --native_calls_;
  if (!answer && answer.error().code() == node::request_errc::store) ++counters_[counter::strangers_refused];
  const auto by =
      std::ranges::find(guarded, line->endpoint(), [](node_id id) { return coro::to_string(client_endpoint_of(id)); });
  if (!answer || by == guarded.end()) co_return;
  look_at_members();
  const bool knows_no_users = without_users_.contains(*by);
  if (const auto* status = std::get_if<client::status_reply>(&answer->reply.body))
    for (const client::status_row& row : status->rows)
      if ((row.keys_hash != 0 || !row.marks.empty()) && guarded.contains(row.id))
        cluster_.complain(name_of(*by) + " showed the hashes of " + row.name + " without the right");
  if (about_cluster ? as_user || knows_no_users : of_watchers && knows_no_users) co_return;
  cluster_.complain(name_of(*by) + " answered " + what + " for " + (as_user ? "a user without a role" : "a stranger"));
}

} // namespace quorumd::sim
