#include "daemon/cli/cluster/charter_review.hpp"

#include "consensus/types/hex.hpp"
#include "coro/asio_network.hpp"
#include "coro/certificate.hpp"
#include "coro/task_group.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/ledger/succession.hpp"
#include "daemon/server/charter_file.hpp"
#include "wire/tls/network.hpp"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <cstddef>
#include <format>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <sstream>
#include <utility>

namespace quorumd::cli {
namespace {

/// The values by their paths. They come from the charter's text, so that no setting can be forgotten here.
std::map<std::string, std::string> charter_values(ledger::charter c) {
  std::vector<std::string> order;
  for (ledger::charter_member& m : c.members) {
    order.push_back(m.name);
    for (std::string& p : m.prefixes) p = escaped_text(p);
  }
  std::map<std::string, std::string> all{{"the order of leaders", absl::StrJoin(order, ", ")}};
  std::vector<std::string> path;
  std::size_t rows = 0;
  std::istringstream text(daemon::charter_text(c));
  for (std::string line; std::getline(text, line);) {
    const std::size_t indent = line.find_first_not_of(' ');
    if (line.compare(indent, 2, "- ") == 0) line.replace(indent, 1, std::format("{}:", ++rows));
    const std::size_t colon = line.find(':');
    path.resize(indent / 2);
    path.push_back(line.substr(indent, colon - indent));
    if (colon + 1 < line.size()) all[absl::StrJoin(path, ".")] = line.substr(colon + 2);
  }
  for (const char* implied : {"serial", "first"}) all.erase(implied);
  return all;
}

struct dialed_member {
  ledger::charter_member listed;
  std::optional<hotstuff::public_key> proved{};
  std::string failure = "it shows no member's key";
};

coro::task<void> dial_member(command_context* s, coro::network* network, dialed_member* m) {
  const auto at = coro::parse_endpoint(m->listed.address);
  if (!at) co_return;
  auto dialing = network->connect(s->loop, *at, s->timeout);
  const auto stream = co_await std::move(dialing);
  if (!stream) {
    m->failure = stream.error().message();
    co_return;
  }
  const coro::secured* const secured = coro::as_secured(**stream);
  const coro::certificate* const c = secured != nullptr ? secured->peer_certificate() : nullptr;
  if (c != nullptr && c->key.size() == hotstuff::public_key().size())
    std::ranges::copy(std::as_bytes(std::span(c->key)), m->proved.emplace().begin());
  (*stream)->close();
}

std::string finding_of(const dialed_member& m, const ledger::charter& now) {
  const std::string who = std::format("{} at {}", m.listed.name, m.listed.address);
  if (!m.proved) return std::format("{} does not answer ({}), so its key and address are unchecked", who, m.failure);
  if (*m.proved == m.listed.key) return std::format("{} proves its key", who);
  const ledger::charter_member* const holder = ledger::holder_of(now, *m.proved);
  return std::format("{} answers with another key: {}{}", who, hex_of_bytes(*m.proved),
                     holder != nullptr ? std::format(", which is {} in the charter in force", holder->name) : "");
}

using topic = ledger::objection::topic;

/// A new member may start after the approval, and its predecessor may run at its address until then.
std::optional<ledger::objection> objection_to_unchecked(const dialed_member& m, const ledger::charter& now,
                                                        const ledger::charter& next) {
  for (const ledger::charter_member& before : now.members)
    if (ledger::holder_of(now, m.listed.key) == nullptr && ledger::resembles(m.listed.key, before.key))
      return ledger::objection{topic::keys, std::format("the key of {} looks mistyped: {} has {}", m.listed.name,
                                                        before.name, hex_of_bytes(before.key))};
  if (!m.proved || (ledger::holder_of(now, *m.proved) != nullptr && ledger::holder_of(next, *m.proved) == nullptr))
    return std::nullopt;
  return ledger::objection{topic::keys, std::format("the key or the address of {} is wrong", m.listed.name)};
}

address_findings findings_of(const std::vector<dialed_member>& all, const ledger::charter& now,
                             const ledger::charter& next) {
  address_findings found;
  std::vector<std::string> unchecked;
  bool has_unchecked_move = false;
  for (const dialed_member& m : all) {
    found.notes.push_back(finding_of(m, now));
    if (m.proved == m.listed.key) continue;
    unchecked.push_back(m.listed.name);
    has_unchecked_move = has_unchecked_move || ledger::holder_of(now, m.listed.key) != nullptr;
    if (!found.objection) found.objection = objection_to_unchecked(m, now, next);
  }
  // A row waits for its new members, but a member that moves has reported from its former address.
  const auto is_checked = [&](const ledger::charter_member& m) { return std::ranges::count(unchecked, m.name) == 0; };
  for (std::size_t row = 0; has_unchecked_move && !found.objection && row < next.weights.size(); ++row)
    if (!ledger::has_quorum(next, row, is_checked))
      found.objection = {topic::members, std::format("the addresses of {} are unchecked, and the others are no quorum",
                                                     listed(unchecked))};
  return found;
}

} // namespace

std::vector<std::string> charter_changes(const ledger::charter& now, const ledger::charter& next) {
  const auto before = charter_values(now);
  const auto after = charter_values(next);
  std::vector<std::string> lines;
  for (const auto& [path, value] : before)
    if (!after.contains(path)) lines.push_back(std::format("removes {}: {}", path, value));
  for (const auto& [path, value] : after) {
    if (!before.contains(path))
      lines.push_back(std::format("adds {}: {}", path, value));
    else if (before.at(path) != value)
      lines.push_back(std::format("changes {} from {} to {}", path, before.at(path), value));
  }
  if (lines.empty()) lines.emplace_back("changes only the serial");
  return lines;
}

std::string quorum_warning(const ledger::charter& next, const client::hotstuff_report& now) {
  const auto can_vote = [&](const ledger::charter_member& m) {
    const auto seat = std::ranges::find(now.seats, m.id(), &client::seat_row::id);
    return seat != now.seats.end() && !seat->is_faulty();
  };
  for (std::size_t row = 0; row < next.weights.size(); ++row) {
    if (ledger::has_quorum(next, row, can_vote)) continue;
    std::vector<std::string> absent;
    for (std::size_t at = 0; at < next.members.size(); ++at)
      if (next.weights[row][at] != 0 && !can_vote(next.members[at])) absent.push_back(next.members[at].name);
    return std::format("warning: {} cannot vote now, and the others are no quorum of the new weights{}{}",
                       listed(absent), next.weights.size() == 1 ? "" : std::format(" in row {}", row + 1),
                       next.level >= ledger::pledge_level
                           ? ". These weights wait until a quorum of them can vote"
                           : ". All writes can stop when these weights take effect. 'level: 10' prevents that");
  }
  return {};
}

coro::task<address_findings> check_addresses(command_context* s, ledger::charter now, ledger::charter next) {
  std::vector<dialed_member> all;
  for (const ledger::charter_member& m : next.members)
    if (const auto* before = ledger::holder_of(now, m.key); before == nullptr || before->address != m.address)
      all.push_back({.listed = m});
  // A member proves its key before it looks at ours, so any key will do.
  const auto context = tls::context::load({.peer_certificate = tls::demand::required,
                                           .protocols = {tls::member_protocol},
                                           .only_1_3 = true,
                                           .own_key = tls::ed25519_key::from_seed({})});
  if (!context)
    co_return address_findings{
        {},
        ledger::objection{topic::approver, std::format("the addresses cannot be checked: {}", context.error().what())}};
  coro::asio_network plain;
  tls::secure_network network(plain,
                              {.client = std::make_shared<const tls::live_context>(*context), .names_host = false});
  coro::task_group dialing(s->loop);
  for (dialed_member& m : all) dialing.spawn(dial_member(s, &network, &m));
  co_await dialing.join();
  co_return findings_of(all, now, next);
}

} // namespace quorumd::cli
