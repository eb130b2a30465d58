#include "daemon/replication/standby/account_copy.hpp"

#include "consensus/storage/posix_files.hpp"
#include "consensus/types/overloaded.hpp"
#include "daemon/etcd_files/etcd_import.hpp"
#include "daemon/etcd_files/snapshot_input.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorumd::standby {
namespace {

using namespace std::chrono_literals;
namespace pb = mirror::pb;

constexpr auto look_every = 10s;
/// The pause after a snapshot, in times of that snapshot.
constexpr int fetch_pause_factor = 19;
/// A member may take long to make a snapshot.
constexpr auto snapshot_silence_max = 5min;

/// Writes the source's snapshot into the file. False: the user may not copy it.
bool download(const mirror::side& from, storage::file& into, const std::stop_token& stop) {
  mirror::remote source(from);
  pb::AuthRoleListResponse ignored;
  (void)source.attempt("Auth/RoleList", pb::AuthRoleListRequest(), ignored); // logs in at a member that is current
  const auto stream = source.open_stream("Maintenance/Snapshot", pb::SnapshotRequest());
  std::uint64_t bytes = 0;
  for (coro::time_point heard = from.loop.now();
       !stop.stop_requested() && from.loop.now() - heard < snapshot_silence_max;) {
    const std::optional<std::string> message = stream->next(100ms);
    if (const auto end = stream->outcome(); !message && end) {
      if (end->code == mirror::grpc_code::ok || mirror::is_denied(*end)) return end->code == mirror::grpc_code::ok;
      throw failure(source.name() + ": " + end->text);
    }
    if (!message) continue;
    pb::SnapshotResponse piece;
    if (!piece.ParseFromString(*message)) throw failure(source.name() + ": its snapshot is not etcd's");
    if (const auto written = into.write(bytes, std::as_bytes(std::span(piece.blob()))); !written)
      throw failure(written.error().message() + ". Set TMPDIR to a directory with space for the source's snapshot");
    bytes += piece.blob().size();
    heard = from.loop.now();
  }
  throw failure(source.name() + " does not send its snapshot");
}

std::optional<std::vector<kv::account_item>> fetch_accounts(const mirror::side& from, const std::string& scratch,
                                                            const std::stop_token& stop) {
  storage::posix_files files;
  const auto file = etcd_files::scratch_file(files, scratch);
  if (!file) throw failure(file.error().message());
  if (!download(from, **file, stop)) return std::nullopt;
  auto items = etcd_files::read_etcd_accounts(**file);
  if (!items) throw failure(items.error().message());
  return std::move(*items);
}

/// The commands refer to the items.
kv::steps::set_accounts step_for(const std::vector<kv::account_item>& items) {
  using item = kv::account_item;
  kv::steps::set_accounts step;
  const auto add = [&step](auto command) { step.commands.push_back({command}); };
  const overloaded translate{[&](const item::role& r) { add(kv::add_role{r.name}); },
                             [&](const item::permission& p) {
                               add(kv::grant_permission{p.role, {p.type, p.key, p.range_end}});
                             },
                             [&](const item::user& u) {
                               add(kv::add_user{u.name, u.password});
                             },
                             [&](const item::grant& g) {
                               add(kv::grant_role{g.user, g.role});
                             },
                             [&](const item::status& s) {
                               if (s.enabled) add(kv::enable_auth{});
                             },
                             [](const item::token&) {}};
  for (const item& i : items) std::visit(translate, i.what);
  return step;
}

} // namespace

/// Nothing: the user may not list the users.
std::optional<account_copy::fingerprint> account_copy::look() {
  pb::AuthStatusResponse status;
  const bool has_revision =
      source_.attempt("Auth/AuthStatus", pb::AuthStatusRequest(), status).code == mirror::grpc_code::ok;
  pb::AuthUserListResponse users;
  pb::AuthRoleListResponse roles;
  for (const mirror::grpc_status& s : {source_.attempt("Auth/UserList", pb::AuthUserListRequest(), users),
                                       source_.attempt("Auth/RoleList", pb::AuthRoleListRequest(), roles)}) {
    if (mirror::is_denied(s)) return std::nullopt;
    if (s.code != mirror::grpc_code::ok) throw failure(source_.name() + ": " + s.text);
  }
  status.clear_header();
  users.clear_header();
  roles.clear_header();
  const std::string all =
      status.SerializeAsString() + '\n' + users.SerializeAsString() + '\n' + roles.SerializeAsString();
  return fingerprint{.hash = kv::hash_of_text(all) | 1,
                     .is_empty = users.users().empty() && roles.roles().empty(),
                     .covers_passwords = has_revision};
}

void account_copy::look_again(bool doubts) {
  next_look_ = {};
  is_settled_ = false;
  doubts_ = doubts_ || doubts;
  failure_.clear();
}

void account_copy::maintain() {
  if (fetched_.valid()) {
    if (fetched_.wait_for(0s) == std::future_status::ready) end_fetch();
    return;
  }
  if (target_.now() < next_look_) return;
  next_look_ = target_.now() + look_every;
  const std::optional<fingerprint> seen = look();
  if (!seen) return give_up();
  const bool doubts = std::exchange(doubts_, false) && !seen->covers_passwords;
  if (seen->is_empty && target_.notes().accounts() != 0) install({}, 0);
  is_settled_ = seen->is_empty || (seen->hash == target_.notes().accounts() && !doubts);
  if (is_settled_)
    target_.notes().set_lacks_accounts(false);
  else
    begin_fetch(seen->hash);
}

void account_copy::begin_fetch(std::uint64_t hash) {
  target_.tell("fetching a snapshot of the source for its users");
  std::packaged_task<accounts(std::stop_token)> job(
      [&from = source_.settings(), scratch = scratch_](const std::stop_token& stop) {
        return fetch_accounts(from, scratch, stop);
      });
  fetched_hash_ = hash;
  fetch_began_ = target_.now();
  fetched_ = job.get_future();
  fetcher_ = std::jthread(std::move(job));
}

void account_copy::end_fetch() {
  next_look_ =
      target_.now() + std::max<coro::duration>(look_every, (target_.now() - fetch_began_) * fetch_pause_factor);
  accounts items;
  try {
    items = fetched_.get();
  } catch (const failure& why) {
    failure_ = std::string("the users were not copied: ") + why.what();
    target_.tell(failure_ + ". Trying again");
    next_look_ = target_.now() + look_every;
    return;
  }
  if (!items) return give_up();
  install(*items, fetched_hash_);
  is_settled_ = true;
  if (doubts_) look_again(); // they arose after this snapshot began
}

void account_copy::install(const std::vector<kv::account_item>& items, std::uint64_t hash) {
  target_.notes().set_accounts(hash);
  target_.notes().set_lacks_accounts(false);
  const kv::step_outcome outcome = target_.attempt(step_for(items));
  if (outcome == kv::step_outcome::differs) throw failure("the source's users and roles contradict each other");
  if (outcome != kv::step_outcome::applied) throw start_over{};
  target_.tell("the standby has the source's users and roles");
}

/// Without the source's users, only the standby's own ones protect the keys.
void account_copy::give_up() {
  const client::call_result answer = target_.call(kv::command(kv::auth_question{}));
  const auto* const own = std::get_if<kv::auth_answer>(&target_.body_in<kv::reply>(answer).body);
  if (own == nullptr || !own->enabled)
    throw failure("the source's user may not copy the users, so anybody could read the keys at the standby. Give "
                  "--from-user the role root, or enable authentication at the standby");
  target_.notes().set_lacks_accounts(true);
  is_settled_ = true;
}

} // namespace quorumd::standby
