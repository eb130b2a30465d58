#include "daemon/replication/link/survey.hpp"

#include "daemon/marks/mark.hpp"

#include <algorithm>
#include <format>
#include <optional>

namespace quorumd::link {
namespace {

coro::task<std::optional<client::links_reply>> links_of(cluster_end* own, node_id member) {
  try {
    client::client_body question = client::member_question{member, client::links_request{}};
    const client::client_answer answer = co_await own->ask(std::move(question), "tell a member's links");
    co_return own->expect<client::links_reply>(answer.reply.body);
  } catch (const trouble&) {
    co_return std::nullopt;
  }
}

} // namespace

coro::task<survey> survey::take(cluster_end* own) {
  co_await own->get(std::string(id_key)); // a health check would also need the other groups
  const client::client_answer listed = co_await own->ask(client::members_request{}, "list its members");
  std::vector<client::member_row> rows = own->expect<client::members_reply>(listed.reply.body).rows;
  std::ranges::sort(rows, {}, [](const client::member_row& r) { return std::pair(!r.leader, r.id); });
  survey out{.own_name = own->server().node_name, .others = {}};
  const auto self = std::ranges::find(rows, out.own_name, &client::member_row::name);
  if (self == rows.end() || self->witness) throw trouble{"this member has no data"};
  for (auto at = rows.begin(); at != rows.end(); ++at) {
    if (at == self || !at->connected || at->witness) continue;
    std::optional<client::links_reply> its = co_await links_of(own, at->id);
    if (its) out.others.push_back({at->name, at->leader, at < self, std::move(*its)});
  }
  co_return out;
}

const client::link_row* survey::member::row_of(const direction& d) const {
  const auto row =
      std::ranges::find_if(links.rows, [&](const auto& r) { return r.prefix == d.first && r.is_copy == d.second; });
  return row == links.rows.end() ? nullptr : &*row;
}

const survey::member* survey::runner_of(const direction& d) const {
  for (const member& m : others)
    if (const auto* row = m.row_of(d);
        row != nullptr && m.links.runs_link(*row) && row->mode != client::link_mode::cut_off)
      return &m;
  return nullptr;
}

std::string survey::leaders_trouble(const direction& d) const {
  if (others.empty() || !others.front().leads || runner_of(d) == others.data()) return {};
  const client::link_row* const row = others.front().row_of(d);
  return std::format("{} runs the link in place of the leader {}: {}", own_name, others.front().name,
                     row == nullptr || row->note.empty() ? "its configuration lacks the prefix" : row->note);
}

} // namespace quorumd::link
