#include "daemon/replication/standby/account_copy.hpp"

#include "consensus/storage/posix_files.hpp"
#include "consensus/types/overloaded.hpp"
#include "daemon/etcd_files/etcd_import.hpp"
#include "daemon/etcd_files/snapshot_input.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;
namespace pb = mirror::pb;

constexpr auto look_every = 10s;
/// Only a snapshot shows a new password of etcd 3.4.
constexpr auto passwords_age_max = 1h;
/// The pause after a snapshot or a look, in times of that.
constexpr int fetch_pause_factor = 19;
/// A member may take long to make a snapshot.
constexpr auto snapshot_silence_max = 5min;

struct refused_user : failure {
  using failure::failure;
};

/// Writes the source's snapshot into the file. False: the user may not copy it.
bool download(const mirror::side& from, mirror::cluster_identity only, storage::file& into,
              const std::stop_token& stop) {
  mirror::remote source(from);
  source.expect(only);
  pb::AuthRoleListResponse ignored;
  // This logs in at a member that is current.
  if (const auto s = source.attempt("Auth/RoleList", pb::AuthRoleListRequest(), ignored);
      s.code != mirror::grpc_code::ok && !mirror::is_denied(s))
    throw failure(std::format("{}: {}", source.name(), s.text));
  const auto stream = source.open_stream("Maintenance/Snapshot", pb::SnapshotRequest());
  std::uint64_t bytes = 0;
  for (coro::time_point heard = from.loop.now();
       !stop.stop_requested() && from.loop.now() - heard < snapshot_silence_max;) {
    const std::optional<std::string> message = stream->next(100ms);
    if (const auto end = stream->outcome(); !message && end) {
      if (end->code == mirror::grpc_code::ok || mirror::is_denied(*end)) return end->code == mirror::grpc_code::ok;
      throw failure(std::format("{}: {}", source.name(), end->text));
    }
    if (!message) continue;
    pb::SnapshotResponse piece;
    if (!piece.ParseFromString(*message)) throw failure(std::format("{}: its snapshot is not etcd's", source.name()));
    if (const auto written = into.write(bytes, std::as_bytes(std::span(piece.blob()))); !written)
      throw failure(
          std::format("{}. Set TMPDIR to a directory with space for the source's snapshot", written.error().message()));
    bytes += piece.blob().size();
    heard = from.loop.now();
  }
  throw failure(std::format("{} does not send its snapshot", source.name()));
}

std::optional<std::vector<kv::account_item>> fetch_accounts(const mirror::side& from, mirror::cluster_identity only,
                                                            const std::string& scratch, const std::stop_token& stop) {
  storage::posix_files files;
  const auto file = etcd_files::scratch_file(files, scratch);
  if (!file) throw failure(file.error().message());
  if (!download(from, only, **file, stop)) return std::nullopt;
  auto items = etcd_files::read_etcd_accounts(**file);
  if (!items) throw failure(items.error().message());
  return std::move(*items);
}

/// The commands refer to the items.
kv::steps::set_accounts step_for(const std::vector<kv::account_item>& items) {
  using item = kv::account_item;
  kv::steps::set_accounts step;
  const auto add = [&step](auto command) { step.commands.push_back({command}); };
  const overloaded translate{
      [&](const item::role& r) { add(kv::add_role{r.name}); },
      [&](const item::permission& p) { add(kv::grant_permission{p.role, {p.type, p.key, p.range_end}}); },
      [&](const item::user& u) { add(kv::add_user{u.name, u.password}); },
      [&](const item::grant& g) { add(kv::grant_role{g.user, g.role}); },
      [&](const item::status& s) {
        if (s.enabled) add(kv::enable_auth{});
      },
      [](const item::token&) {}};
  for (const item& i : items) std::visit(translate, i.what);
  return step;
}

template <class Response>
std::string without_header(Response r) {
  r.clear_header();
  return r.SerializeAsString();
}

template <class Response, class Request>
std::string answers_to(mirror::remote& source, const char* method, const std::vector<Request>& requests) {
  constexpr std::size_t calls_max = 256;
  std::string all;
  for (auto next = requests.begin(); next != requests.end();) {
    const auto first = std::exchange(next, std::ranges::next(next, calls_max, requests.end()));
    for (auto& [status, answer] : source.attempt_all<Response>(method, std::vector(first, next))) {
      if (status.code == mirror::grpc_code::unavailable)
        throw failure(std::format("{}: {}", source.name(), status.text));
      all += std::to_string(kv::hash_of_text(without_header(std::move(answer))));
    }
  }
  return all;
}

/// etcd 3.4 has no revision of its users, and tells only a log-in whether authentication is on.
std::string rights_in(mirror::remote& source, const pb::AuthUserListResponse& users,
                      const pb::AuthRoleListResponse& roles) {
  std::vector<pb::AuthUserGetRequest> of_users;
  std::vector<pb::AuthRoleGetRequest> of_roles;
  for (const std::string& name : users.users()) of_users.emplace_back().set_name(name);
  for (const std::string& name : roles.roles()) of_roles.emplace_back().set_role(name);
  pb::AuthenticateRequest log_in;
  log_in.set_name(source.settings().user);
  log_in.set_password(source.settings().password);
  pb::AuthenticateResponse ignored;
  const mirror::grpc_status s = source.attempt("Auth/Authenticate", log_in, ignored);
  if (s.code == mirror::grpc_code::unavailable) throw failure(std::format("{}: {}", source.name(), s.text));
  return (s.code == mirror::grpc_code::failed_precondition ? "off" : "on") +
         answers_to<pb::AuthUserGetResponse>(source, "Auth/UserGet", of_users) +
         answers_to<pb::AuthRoleGetResponse>(source, "Auth/RoleGet", of_roles);
}

} // namespace

/// Nothing: the user may not list the users.
std::optional<account_copy::fingerprint> account_copy::look(mirror::remote& source) {
  pb::AuthStatusResponse status;
  pb::AuthUserListResponse users;
  pb::AuthRoleListResponse roles;
  const mirror::grpc_status asked = source.attempt("Auth/AuthStatus", pb::AuthStatusRequest(), status);
  const bool has_revision = asked.code != mirror::grpc_code::unimplemented;
  for (const mirror::grpc_status& s :
       {has_revision ? asked : mirror::grpc_status(), source.attempt("Auth/UserList", pb::AuthUserListRequest(), users),
        source.attempt("Auth/RoleList", pb::AuthRoleListRequest(), roles)}) {
    if (mirror::is_denied(s)) return std::nullopt;
    if (mirror::refuses_user(s)) throw refused_user(std::format("{}: {}", source.name(), s.text));
    if (s.code != mirror::grpc_code::ok) throw failure(std::format("{}: {}", source.name(), s.text));
  }
  const bool is_empty = users.users().empty() && roles.roles().empty();
  std::string all = std::format("{}\n{}\n{}", without_header(status), without_header(users), without_header(roles));
  if (!has_revision && !is_empty) all += rights_in(source, users, roles);
  return fingerprint{.hash = kv::hash_of_text(all) | 1, .is_empty = is_empty, .covers_passwords = has_revision};
}

void account_copy::fetch_if_changed(const std::vector<coro::endpoint>& members) {
  if (is_fetching()) return;
  mirror::side once = source_.settings();
  once.endpoints = members;
  once.gives_up = true;
  mirror::remote source(once);
  source.expect(target_.source());
  std::optional<fingerprint> seen;
  try {
    seen = look(source);
  } catch (const refused_user& why) {
    return fail(why);
  } catch (const failure&) {
    return; // it is stopping
  }
  if (!seen) return fail(failure("the replicator's user has lost the role root"));
  if (const std::uint64_t hash = seen->is_empty ? 0 : seen->hash; hash != target_.notes().accounts())
    begin_fetch(std::move(once), hash);
}

bool account_copy::is_fetching() {
  if (fetched_.valid() && fetched_.wait_for(0s) == std::future_status::ready) end_fetch();
  return fetched_.valid();
}

void account_copy::look_again(bool doubts) {
  next_look_ = {};
  is_settled_ = false;
  doubts_ = doubts_ || doubts;
  failure_.clear();
}

void account_copy::maintain() {
  if (fetched_.valid()) {
    (void)is_fetching();
    return;
  }
  const coro::time_point began = target_.now();
  if (began < next_look_) return;
  const std::optional<fingerprint> seen = look(source_);
  pause_after(began);
  if (!seen) return give_up();
  const bool doubts =
      (std::exchange(doubts_, false) || began - fetch_began_ > passwords_age_max) && !seen->covers_passwords;
  if (seen->is_empty && target_.notes().accounts() != 0) install({}, 0);
  is_settled_ = seen->is_empty || (seen->hash == target_.notes().accounts() && !doubts);
  if (!is_settled_) return begin_fetch(source_.settings(), seen->hash);
  target_.notes().set_lacks_accounts(false);
  failure_.clear();
}

void account_copy::pause_after(coro::time_point began) {
  next_look_ = target_.now() + std::max<coro::duration>(look_every, (target_.now() - began) * fetch_pause_factor);
}

void account_copy::begin_fetch(mirror::side from, std::uint64_t hash) {
  target_.tell("fetching a snapshot of the source for its users");
  std::packaged_task<accounts(std::stop_token)> job(
      [from = std::move(from), only = target_.source(), scratch = scratch_](const std::stop_token& stop) {
        return fetch_accounts(from, only, scratch, stop);
      });
  fetched_hash_ = hash;
  fetch_began_ = target_.now();
  fetched_ = job.get_future();
  fetcher_ = std::jthread(std::move(job));
}

void account_copy::end_fetch() {
  pause_after(fetch_began_);
  accounts items;
  try {
    items = fetched_.get();
  } catch (const failure& why) {
    next_look_ = target_.now() + look_every;
    return fail(why);
  }
  if (!items) return give_up();
  try {
    install(*items, fetched_hash_);
  } catch (const obstacle& why) {
    return fail(why);
  }
  if (target_.report().trouble_text == std::exchange(failure_, {})) target_.report().trouble_text.clear();
  is_settled_ = true;
  if (doubts_) look_again(); // they arose after this snapshot began
}

void account_copy::fail(const failure& why) {
  const std::string text = std::format("the source's latest users were not copied: {}", why.what());
  if (std::exchange(failure_, text) != text) target_.tell(text);
}

void account_copy::install(const std::vector<kv::account_item>& items, std::uint64_t hash) {
  const bool protects = std::ranges::any_of(items, [](const kv::account_item& i) {
    const auto* const status = std::get_if<kv::account_item::status>(&i.what);
    return status != nullptr && status->enabled;
  });
  const bool keeps_own = !protects && !target_.notes().copied_authentication() && has_authentication();
  const checkpoint before = target_.notes();
  target_.notes().set_accounts(hash);
  target_.notes().set_lacks_accounts(false);
  target_.notes().set_copied_authentication(protects);
  if (keeps_own) return target_.tell("the source has authentication off, so the standby keeps its own users");
  kv::step_outcome outcome{};
  try {
    outcome = target_.attempt(step_for(items));
  } catch (const obstacle&) {
    target_.notes() = before;
    throw;
  }
  if (outcome == kv::step_outcome::differs) throw failure("the source's users and roles contradict each other");
  if (outcome != kv::step_outcome::applied) throw start_over{};
  target_.tell("the standby has the source's users and roles");
}

bool account_copy::has_authentication() {
  const client::call_result answer = target_.call(kv::command(kv::auth_question{}));
  const auto* const own = std::get_if<kv::auth_answer>(&target_.body_in<kv::reply>(answer).body);
  return own != nullptr && own->enabled;
}

/// Without the source's users, only the standby's own ones protect the keys.
void account_copy::give_up() {
  if (!has_authentication())
    throw failure("the source's user may not copy the users, so anybody could read the keys at the standby. Give "
                  "--from-user the role root, or enable authentication at the standby");
  target_.notes().set_lacks_accounts(true);
  is_settled_ = true;
}

} // namespace quorumd::standby
