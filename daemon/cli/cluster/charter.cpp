#include "consensus/storage/posix_files.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/cluster/charter_review.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/views/hotstuff_status.hpp"
#include "daemon/health/rows.hpp"
#include "daemon/ledger/succession.hpp"
#include "daemon/node/hotstuff/member_key.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/server/charter_file.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <format>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::cli {
namespace {

hotstuff::digest hash_of_charter(const ledger::charter& c) {
  return node::member_crypto(tls::ed25519_key::from_seed({})).hash(ledger::encode(c));
}

// --- without a cluster ---

int draw_key(const invocation& in) {
  for (const char* option : {"data-dir", "name", "peer"})
    if (!in.has(option)) return complain(usage(std::format("'charter key' needs --{}", option)));
  ledger::charter_member m{.name = in.text("name"), .address = in.text("peer"), .prefixes = in.all("writes")};
  if (const auto checked = daemon::parse_charter_members(daemon::charter_members_text({&m, 1}), "the options");
      !checked)
    return complain(usage(checked.error().list().front().what));
  storage::posix_files files{storage::posix_files::owner::directory};
  coro::system_entropy entropy;
  ::umask(S_IRWXG | S_IRWXO);
  const auto key = node::draw_member_key(files, entropy, in.text("data-dir"));
  if (!key) return complain(key.error());
  m.key = key->public_key();
  if (m.prefixes.empty()) remark("without --writes, this member can only read");
  return print(daemon::charter_members_text({&m, 1}));
}

int make_charter(const invocation& in) {
  ledger::charter c{.name = in.argument(1)};
  for (const std::string& file : in.all("member")) {
    const auto text = config::read_text(file);
    const auto members = text ? daemon::parse_charter_members(*text, file) : text.error();
    if (!members) return complain(members.error());
    c.members.insert(c.members.end(), members->begin(), members->end());
  }
  c.weights = {std::vector<std::uint32_t>(c.members.size(), 1)};
  if (in.has("backup")) {
    storage::posix_files files;
    const auto input = open_snapshot_input(files, in.text("backup"), in);
    if (!input) return complain(input.error());
    if (const auto usable = node::check_not_standby(**input, (*input)->path()); !usable)
      return complain(usable.error());
    if (node::knows_keyspaces(**input, (*input)->path()))
      remark("a HotStuff cluster takes only the keyspace 'default' of this backup");
    const auto sum = node::digest_of_file(**input, (*input)->path());
    if (!sum) return complain(sum.error());
    c.backup = *sum;
  }
  if (const auto no = ledger::objection_to(c)) return complain(usage(no->text));
  const std::string text = daemon::charter_text(c);
  if (const auto checked = daemon::parse_charter(text, "the charter"); !checked)
    return complain(usage(checked.error().list().front().what));
  return print(text);
}

/// Whether some members can fill the store, although another has a quota that it has not reached.
bool is_overcommitted(const ledger::charter& c) {
  if (c.settings.quota_bytes == 0 || std::ranges::none_of(c.members, &ledger::charter_member::quota_bytes))
    return false;
  std::uint64_t left = kv::nearly_used_from(c.settings.quota_bytes);
  for (const ledger::charter_member& m : c.members) {
    if (m.quota_bytes == 0 || m.quota_bytes > left) return true;
    left -= m.quota_bytes;
  }
  return false;
}

int check_charter(const ledger::charter& c) {
  if (is_overcommitted(c))
    remark("some members can fill the store for all. To prevent that, give each member a quota, and keep their sum "
           "within four fifths of settings.quota_bytes");
  std::string out =
      std::format("charter {} of {} has the hash {}\n", c.serial, c.name, hex_of_bytes(hash_of_charter(c)));
  for (std::size_t row = 0; row < c.weights.size(); ++row) {
    const hotstuff::committee all{.epoch = {}, .seats = c.seats_in(row)};
    out += std::format("row {} survives a faulty weight of {} in {}\n", row + 1, all.tolerated(), all.total());
  }
  return print(out);
}

// --- at a member ---

std::string evidence_json(const ledger::charter& c, const std::vector<client::signed_text>& all) {
  json_writer w;
  w.begin_array();
  for (const client::signed_text& s : all)
    if (const ledger::charter_member* m = c.find(s.member))
      w.begin_object()
          .text("member", m->name)
          .text("key", hex_of_bytes(m->key))
          .text("vote", hex_of_bytes(s.text))
          .text("signature", hex_of_bytes(s.signature))
          .end_object();
  return w.end_array().line();
}

coro::task<client::call_result> ask_charter(command_context* s, const hotstuff::bytes& approves) {
  return s->call(client::charter_request{{reinterpret_cast<const char*>(approves.data()), approves.size()}});
}

std::optional<ledger::charter> charter_in(const client::call_result& answer) {
  const auto* const reply = body_of<client::charter_reply>(answer);
  return reply != nullptr ? ledger::decode_charter(std::as_bytes(std::span(reply->charter))) : std::nullopt;
}

coro::task<int> print_approvals(command_context* s, std::string out) {
  const auto rows = co_await ask_members(s);
  const client::hotstuff_report* const h = rows ? health::hotstuff_in(*rows) : nullptr;
  for (const std::string& line : h != nullptr ? hotstuff_lines(*h) : std::vector<std::string>()) out += line + "\n";
  co_return print(out);
}

coro::task<int> withdraw_approval(command_context* s, std::uint64_t serial) {
  const client::call_result answer = co_await ask_charter(s, ledger::withdrawal(serial, node_id()));
  const auto now = charter_in(answer);
  if (!now) co_return complain(failure_of(*s, answer));
  if (now->serial >= serial)
    co_return complain(
        error(config::exit_code::unavailable, std::format("charter {} is in force already", now->serial)));
  co_return co_await print_approvals(s, std::format("this member approves no successor of charter {}\n", now->serial));
}

coro::task<int> use_charter(command_context* s, std::string action) {
  const client::call_result answer = co_await ask_charter(s, hotstuff::bytes());
  auto c = charter_in(answer);
  if (!c) co_return complain(failure_of(*s, answer));
  if (action == "withdraw") co_return co_await withdraw_approval(s, c->serial + 1);
  if (action == "evidence") co_return print(evidence_json(*c, body_of<client::charter_reply>(answer)->evidence));
  if (action == "next" && c->serial == 1) c->first = hash_of_charter(*c);
  if (action == "next") ++c->serial;
  if (action == "next" && c->level < ledger::newest_level)
    remark(std::format("the charter keeps its level. Once every member runs this version, you can set 'level: {}'. A "
                       "member with an earlier version stops at such a charter",
                       ledger::newest_level));
  co_return print(daemon::charter_text(*c));
}

error not_approved(std::string_view why) {
  return {config::exit_code::unavailable, std::format("not approved: {}", why)};
}

/// Only the member knows the keys and the versions of the connected members.
coro::task<result<void>> try_at_member(command_context* s, ledger::charter next, bool raises_level) {
  const client::call_result answer = co_await ask_charter(s, ledger::dry_run_of(next));
  if (answer) co_return result<void>();
  const std::string why = answer.error().message();
  if (const std::size_t at = why.find(ledger::dry_run_objection); at != std::string::npos)
    co_return not_approved(why.substr(at + ledger::dry_run_objection.size()));
  const std::string unchecked = "the member has not checked the charter. That needs its admin socket";
  if (raises_level) co_return not_approved(std::format("{} ({})", unchecked, why));
  remark(unchecked);
  co_return result<void>();
}

/// Prints the changes and the findings. Fails if the charter should not be approved.
coro::task<result<void>> review_charter(command_context* s, ledger::charter now, ledger::charter next, bool forced) {
  for (const std::string& line : charter_changes(now, next)) remark(std::format("charter {} {}", next.serial, line));
  const auto no = ledger::objection_to_successor(
      now, next, now.serial == 1 ? hash_of_charter(now) : now.first, s->loop.timers().the_clock().calendar_ms(),
      [s](const ledger::charter_member& m) { return m.name == s->client.node_name(); });
  if (no) co_return not_approved(no->text);
  const result<void> tried = co_await try_at_member(s, next, next.level > now.level);
  if (!tried) co_return tried;
  const auto rows = co_await ask_members(s);
  if (const client::hotstuff_report* const h = rows ? health::hotstuff_in(*rows) : nullptr)
    if (const std::string warning = quorum_warning(next, *h); !warning.empty()) remark(warning);
  const address_findings found = co_await check_addresses(s, now, next);
  for (const std::string& note : found.notes) remark(note);
  if (!found.objection || forced) co_return result<void>();
  co_return not_approved(std::format("{}. Correct the charter, or approve it with --force", found.objection->text));
}

coro::task<int> approve_charter(command_context* s, ledger::charter next, bool forced, bool is_dry) {
  const client::call_result before = co_await ask_charter(s, hotstuff::bytes());
  const auto now = charter_in(before);
  if (!now) co_return complain(failure_of(*s, before));
  if (*now != next) {
    const result<void> reviewed = co_await review_charter(s, *now, next, forced);
    if (!reviewed) co_return complain(reviewed.error());
  }
  if (is_dry) co_return check_charter(next);
  const client::call_result answer = co_await ask_charter(s, ledger::encode(next));
  const auto after = charter_in(answer);
  if (!after) co_return complain(failure_of(*s, answer));
  if (*after == next) co_return print(std::format("charter {} is in force\n", next.serial));
  co_return co_await print_approvals(s, "approved\n");
}

int run_charter(const invocation& in) {
  const std::string& action = in.argument(0);
  const auto is_one_of = [&](std::initializer_list<std::string_view> words) {
    return std::ranges::count(words, action) != 0;
  };
  const bool needs_word = is_one_of({"new", "check", "approve"});
  if (!needs_word && !is_one_of({"key", "show", "next", "withdraw", "evidence"}))
    return complain(no_such_action(in.command(), action));
  if (needs_word != (in.argument_count() == 2))
    return complain(usage(std::format("'charter {}{}", action,
                                      !needs_word       ? "' takes no argument"
                                      : action == "new" ? "' needs the cluster's name"
                                                        : "' needs a file")));
  for (const option_spec& o : in.command().options)
    if (const std::string of(o.help.substr(0, o.help.find(':'))); in.has(o.name) && action != of)
      return complain(usage(std::format("--{} belongs to 'charter {}'", o.name, of)));
  if (action == "key") return draw_key(in);
  if (action == "new") return make_charter(in);
  if (!needs_word) return run_client(in, [&](command_context& s) { return use_charter(&s, action); });
  const auto c = daemon::load_charter(in.argument(1));
  if (!c) return complain(c.error());
  if (action == "check") return check_charter(*c);
  return run_client(in,
                    [&](command_context& s) { return approve_charter(&s, *c, in.has("force"), in.has("dry-run")); });
}

} // namespace

command_spec charter_command() {
  return {
      .name = "charter",
      .summary = "make, show and approve the charter of a HotStuff cluster",
      .arguments = {{.name = "key|new|check|show|next|approve|withdraw|evidence"},
                    {.name = "NAME|FILE", .optional = true}},
      .options = {{"data-dir", "DIR", option_kind::name, "key: the member's data directory"},
                  {"name", "NAME", option_kind::text, "key: the member's name"},
                  {"peer", "HOST:PORT", option_kind::text, "key: where the other members reach it"},
                  {"writes", "PREFIX", option_kind::text, "key: keys that it may write; may be repeated", true},
                  {"member", "FILE", option_kind::text, "new: the output of 'charter key'; once for each member", true},
                  identity_option(),
                  {"backup", "FILE", option_kind::text, "new: the cluster begins with this snapshot"},
                  {"dry-run", "", option_kind::flag, "approve: only print the changes, and run the checks"},
                  {"force", "", option_kind::flag, "approve: even if the check of the addresses fails"}},
      .details = "key draws a member's key in its data directory, and prints the member's lines for the charter.\n"
                 "The private key never leaves the directory. new prints the first charter, with equal weights.\n"
                 "check prints a charter's hash, which the organisations compare.\n"
                 "\n"
                 "show prints the charter in force, and next prints its successor, for you to edit. approve, on the\n"
                 "admin socket, prints the changes, dials the members whose keys or addresses are new, and gives\n"
                 "this member's approval. A later one replaces it, and withdraw takes it back. The charter takes\n"
                 "effect when more than two thirds of the weight approve it. evidence prints, as JSON, the signed\n"
                 "votes of members that have voted twice in one round.",
      .examples =
          {"quorumd charter key --data-dir /var/lib/quorumd --name acme --peer q.acme.example:2380 --writes acme/",
           "quorumd charter new registry --member a.yaml --member b.yaml --member c.yaml --member d.yaml",
           "quorumd charter next", "quorumd charter approve charter-2.yaml"},
      .run = run_charter,
      .common = {.output = false}};
}

} // namespace quorumd::cli
