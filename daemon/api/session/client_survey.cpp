#include "daemon/api/session/client_survey.hpp"

#include "daemon/api/session/connection.hpp"

namespace quorumd::api {

struct client_survey::round {
  client::clients_request request;
  scope within;
  receiver done;
  std::vector<client::client_row> rows{};
  std::vector<request_sample> samples{};

  void look_at(loop_clients& l) {
    if (request.action == client::clients_action::busiest) return l.sketch.append_to(samples, l.loop.now());
    if (request.action == client::clients_action::close) {
      const auto found = l.open.find(request.id);
      if (found == l.open.end() || !within.has(found->second->profile())) return;
      rows.push_back(found->second->row());
      return found->second->dismiss("an operator asked for it");
    }
    const std::size_t most = rows.size() + client::client_rows_max + 1;
    for (auto at = l.open.upper_bound(request.id); at != l.open.end() && rows.size() != most; ++at)
      if (within.has(at->second->profile()) && !at->second->broken()) rows.push_back(at->second->row());
  }

  [[nodiscard]] client::clients_reply finish() {
    std::erase_if(samples, [this](const request_sample& s) { return !within.has(*s.client); });
    if (!samples.empty()) return busiest_in(samples);
    std::ranges::sort(rows, {}, &client::client_row::id);
    const bool more = rows.size() > client::client_rows_max;
    if (more) rows.resize(client::client_rows_max);
    return {.clients = std::move(rows), .more = more};
  }
};

void client_survey::ask(const client::clients_request& r, scope within, receiver done) const {
  visit(std::make_shared<round>(round{r, within, std::move(done)}), 0);
}

bool client_survey::try_ask(const client::clients_request& r, scope within, receiver done) const {
  ++rounds_; // before the check, so that close() cannot miss this round
  if (is_closed_) {
    --rounds_;
    return false;
  }
  ask(r, within, [this, done = std::move(done)](client::clients_reply found) {
    done(std::move(found));
    --rounds_;
  });
  return true;
}

coro::task<void> client_survey::close(coro::loop* l) {
  is_closed_ = true;
  // Rounds end on another loop within a few turns, and a member stops once, so this polls.
  while (rounds_ != 0) co_await l->timers().sleep_for(std::chrono::milliseconds(1));
}

void client_survey::visit(const std::shared_ptr<round>& r, std::size_t next) const {
  if (next == loops_.size()) return r->done(r->finish());
  loops_[next]->loop.post([this, r, next] {
    r->look_at(*loops_[next]);
    visit(r, next + 1);
  });
}

} // namespace quorumd::api
