#include "daemon/cli/cluster/joiner.hpp"
#include "daemon/cli/cluster/member_order.hpp"
#include "daemon/cli/cluster/member_table.hpp"
#include "daemon/cli/cluster/voters_after.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr auto catch_up_interval = std::chrono::milliseconds(500); // how often to ask whether a learner has caught up
/// The wait fails if no member answers for this long.
constexpr auto silence_max = std::chrono::seconds(30);

/// `n4 is`, `n4 and n5 are`
std::string they_are(const std::vector<std::string>& names) {
  return listed(names) + (names.size() == 1 ? " is" : " are");
}

/// Waits until new members are voters.
class promotion_wait {
 public:
  /// `limit` comes from --timeout and limits the whole wait.
  promotion_wait(command_context& s, promotion p, std::optional<coro::time_point> limit)
      : session_(s)
      , promotion_(std::move(p))
      , limit_(limit)
      , bar_("entries taken", s.loop.now())
      , heard_at_(s.loop.now()) {}

  /// Waits, starting with the answer to the change. Returns the exit code.
  coro::task<int> run(client::members_reply first) {
    int code = config::exit_code::ok;
    if (!take(first, code)) co_return code;
    for (;;) {
      const coro::time_point pause = session_.loop.now() + catch_up_interval;
      co_await session_.loop.timers().sleep_until(pause);
      client::client_body body = client::members_request{};
      const coro::time_point latest = session_.loop.now() + default_timeout;
      const coro::time_point deadline = limit_ ? std::min(*limit_, latest) : latest;
      const client::call_result answer = co_await session_.client.call(std::move(body), deadline);
      if (answer.has_value() && !look_at(answer, code)) co_return code;
      if (limit_ && session_.loop.now() >= *limit_) co_return out_of_time();
      // A change of leader or a restart does not end the wait.
      if (answer.has_error() && session_.loop.now() - heard_at_ >= silence_max) {
        bar_.clear();
        co_return complain(answer.error());
      }
    }
  }

 private:
  bool look_at(const client::call_result& answer, int& code) {
    const auto* m = body_of<client::members_reply>(answer);
    if (m != nullptr) return take(*m, code);
    bar_.clear();
    code = complain(unexpected_answer(session_.client));
    return false;
  }

  /// Returns false if the wait is over. `code` is then the exit code.
  bool take(const client::members_reply& m, int& code) {
    heard_at_ = session_.loop.now();
    for (const std::string& name : promotion_.take(m)) {
      bar_.clear();
      if (!session_.json && !print_part(std::format("{} is a voter\n", name), code)) return false;
    }
    if (promotion_.done()) {
      bar_.clear();
      code = session_.json ? print(members_json(m)) : config::exit_code::ok;
      return false;
    }
    if (!promotion_.gone().empty()) {
      bar_.clear();
      code = complain(error(config::exit_code::unavailable,
                            std::format("{} is no longer a member: another change removed it", promotion_.gone())));
      return false;
    }
    bar_.update(promotion_.share(), promotion_.taken(), session_.loop.now());
    return true;
  }

  int out_of_time() {
    bar_.clear();
    return complain(error(
        config::exit_code::unavailable,
        std::format(
            "{} not a voter yet, {} entries behind. The change continues: 'quorumd member list' shows its progress",
            they_are(promotion_.waiting()), promotion_.behind())));
  }

  command_context& session_;
  promotion promotion_;
  const std::optional<coro::time_point> limit_;
  progress_bar bar_;
  coro::time_point heard_at_;
};

/// The status of the answering node; nothing if it does not say.
coro::task<std::optional<client::status_row>> own_status(command_context* s) {
  client::client_body body = client::status_request{};
  const coro::time_point deadline = s->deadline();
  const client::call_result answer = co_await s->client.call(std::move(body), deadline);
  const auto* status = body_of<client::status_reply>(answer);
  co_return status == nullptr || status->rows.empty() ? std::nullopt : std::optional(status->rows.front());
}

void tell_how_to_join(const command_context& s, const client::member_change& c, const client::members_reply& m,
                      const std::optional<client::status_row>& asked) {
  const bool with_tls = asked && asked->certificate_days >= 0;
  std::string endpoint = !s.client.uses_socket() ? s.client.endpoint() : with_tls ? asked->address : "HOST:PORT";
  if (with_tls && asked->witness) endpoint = "HOST:PORT"; // it keeps no invitation
  for (joiner& j : joiners_of(c, m, endpoint, with_tls)) {
    if (asked && asked->routes) j.routes = *asked->routes;
    for (const std::string& step : j.steps()) remark(step);
  }
}

/// A first member that never took part may be the survivor of an earlier cluster.
void warn_of_unmet(const client::member_change& c, const client::members_reply& m) {
  if (c.action != client::member_action::remove && c.action != client::member_action::replace) return;
  for (const client::member_row& r : m.rows)
    if (r.role == client::member_role::voter && !r.incarnation && !r.connected &&
        std::ranges::count(c.members, r.name, &client::member_spec::name) != 0)
      remark(std::format("{} has never taken part in this cluster. If it has a data directory, keep it: the other "
                         "members do not hold its data",
                         r.name));
}

/// Returns the exit code if the change must not happen: after a dry run, or if the user answered no.
coro::task<std::optional<int>> look_ahead(command_context* s, const member_order* o) {
  client::client_body body = client::members_request{};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* m = body_of<client::members_reply>(answer);
  if (m == nullptr) co_return complain(failure_of(*s, answer));
  warn_of_unmet(*o->change, *m);
  if (!o->dry_run && !takes_votes(o->change->action)) co_return std::nullopt;
  const auto rows = co_await ask_members(s);
  const voters_after left(*m, *o->change, rows ? std::span(*rows) : std::span<const client::status_row>());
  if (o->dry_run && o->change->action == client::member_action::promote) {
    if (rows.has_error()) co_return complain(rows.error());
    if (const auto fit = check_promotion(*o->change, *rows); !fit) co_return complain(fit.error());
  }
  if (o->dry_run) co_return print(s->json ? left.json() : left.text() + "\n");
  remark(std::format("after this change {}", left.text()));
  if (o->yes || !can_ask() || says_yes("Change the members?")) co_return std::nullopt;
  remark("nothing was changed");
  co_return config::exit_code::absent;
}

coro::task<int> change(command_context* s, member_order o, std::optional<std::chrono::milliseconds> limit) {
  if (o.dry_run || takes_votes(o.change->action) || o.change->action == client::member_action::replace) {
    const std::optional<int> ended = co_await look_ahead(s, &o);
    if (ended) co_return *ended;
  }
  std::optional<coro::time_point> until;
  if (limit) until = s->loop.now() + *limit;
  const client::member_change c = *o.change;
  const bool brings = c.action == client::member_action::add || c.action == client::member_action::replace;
  std::optional<client::status_row> asked; // before the change, which may move the client to the leader
  if (brings) asked = co_await own_status(s);
  client::client_body body = c;
  const coro::time_point deadline = o.wait ? s->loop.now() + std::min(s->timeout, default_timeout) : s->deadline();
  const client::call_result answer = co_await s->client.call(std::move(body), deadline);
  const auto* m = body_of<client::members_reply>(answer);
  if (m == nullptr) co_return complain(failure_of(*s, answer));
  if (brings) tell_how_to_join(*s, c, *m, asked);
  if (!o.wait) co_return print(s->json ? members_json(*m) : members_table(*m));
  const std::vector<std::string> names = new_names(c);
  remark(std::format("waiting until {}{}. Ctrl-C ends the wait, but not the change", they_are(names),
                     names.size() == 1 ? " a voter" : " voters"));
  client::members_reply first = *m;
  promotion_wait wait(*s, promotion(names, m->index), until);
  const int code = co_await wait.run(std::move(first));
  co_return code;
}

coro::task<int> list_members(command_context* s) {
  client::client_body body = client::members_request{};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* m = body_of<client::members_reply>(answer);
  if (m == nullptr) co_return complain(failure_of(*s, answer));
  co_return print(s->json ? members_json(*m) : members_table(*m));
}

int run_member(const invocation& in) {
  auto order = read_member_order(in);
  if (order.has_error()) return complain(order.error());
  if (!order->change) return run_client(in, [](command_context& s) { return list_members(&s); });
  std::optional<std::chrono::milliseconds> limit;
  if (in.has("timeout")) limit = in.duration("timeout", default_timeout);
  return run_client(in, [&](command_context& s) { return change(&s, *order, limit); });
}

} // namespace

command_spec member_command() {
  return {.name = "member",
          .summary = "list the members, or change them while the cluster runs",
          .arguments = {{"list|add|remove|promote|demote|update|replace"}, {"MEMBER", true, true, name_kind::member}},
          .options = member_options(),
          .details =
              "  list                         print the members that the answering node knows\n"
              "  add NAME=HOST:PORT…          add members, with the addresses that the other members connect to\n"
              "  remove NAME…                 remove members\n"
              "  promote NAME…                make learners voters\n"
              "  demote NAME…                 make voters learners, which hold all data but have no vote\n"
              "  update NAME[=HOST:PORT]…     change a member's address, its --priority or its --priority-at\n"
              "  replace NAME[=HOST:PORT]…    replace a lost member by a new one\n"
              "\n"
              "Several members at once are one change. A new member is a learner until it has caught up, then it\n"
              "becomes a voter, unless --no-promote is set. etcd's clients add a member by its address alone; its\n"
              "name is HOST:PORT until it starts.\n"
              "\n"
              "A --witness votes but holds no data. Two machines and a small third one with a witness form a\n"
              "cluster that survives the loss of one machine.\n"
              "\n"
              "add and replace print the steps that start the new member, and wait until it is a voter. Without\n"
              "--timeout, they wait without a limit. Ctrl-C ends the wait, but not the change.\n"
              "\n"
              "remove and demote print how many voters would be left, and ask for confirmation on a terminal,\n"
              "unless --yes is set. If you answer no, they exit with 1. --dry-run prints the same for every change,\n"
              "and changes nothing. With promote, it exits with 2 if the learner is not ready.\n"
              "\n"
              "A leader transfers the leadership to the voter with the highest --priority above its own, after that\n"
              "voter has kept up for five seconds. --priority-at gives a member other priorities by the leader's\n"
              "clock. A rule is '[DAYS] HH:MM-HH:MM ZONE=PRIORITY', where DAYS are Mon-Fri, Sat,Sun or one date\n"
              "such as 2030-01-31. Repeat the option for several rules; the first one that applies counts. The\n"
              "rules replace the member's earlier ones, and 'none' removes them.\n"
              "\n"
              "Columns of list: name; role (voter, witness, learner; joining or leaving during a change of voters);\n"
              "leader; address (for the other members); client (for clients); priority; connected (to the answering\n"
              "node); behind (entries of the leader's log that it lacks). '-' means unknown: some columns only the\n"
              "leader knows. All actions end with this table.",
          .examples = {"quorumd member list", "quorumd member add n4=10.0.0.4:2380 n5=10.0.0.5:2380",
                       "quorumd member add n3=10.0.0.3:2380 --witness",
                       "quorumd member add n4=10.0.0.4:2380 --no-promote", "quorumd member promote n4",
                       "quorumd member remove n2", "quorumd member remove n2 n3 --dry-run",
                       "quorumd member update n2=10.0.1.2:2380", "quorumd member update n1 --priority 80",
                       "quorumd member update n1 --priority-at 'Mon-Fri 07:00-19:00 Europe/Berlin=80'",
                       "quorumd member replace n3=10.0.0.6:2380 --as n6 --timeout 10m"},
          .run = run_member};
}

} // namespace quorumd::cli
