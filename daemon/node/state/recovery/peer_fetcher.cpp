#include "daemon/node/state/recovery/peer_fetcher.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <algorithm>
#include <format>
#include <variant>

namespace quorumd::node {
namespace {

constexpr auto ask_every = std::chrono::milliseconds(500);
constexpr auto look_every = std::chrono::milliseconds(100);

template <class T>
T run_blocking(coro::loop& on, coro::task<T> t) {
  return boost::asio::co_spawn(on.get_executor(), std::move(t), boost::asio::use_future).get();
}

std::string within_seconds(coro::duration d) {
  return std::format(" within {} s", std::chrono::duration_cast<std::chrono::seconds>(d).count());
}

} // namespace

peer_fetcher::peer_fetcher(const wire::transport_options& others, const coro::clock& clock, coro::network& network,
                           coro::entropy& entropy, wire::peer_observer& observer, fetch_timeouts timeouts)
    : members_(others.self.members.size())
    , timeouts_(timeouts)
    , loop_("repair", clock)
    , transport_(loop_, network, entropy, others, *this, observer) {
  loop_.start();
}

peer_fetcher::~peer_fetcher() {
  run_blocking(loop_, disconnect());
  loop_.stop();
}

storage::result<void> peer_fetcher::connect(const std::string& for_path) {
  if (connected_) return {};
  const auto started = transport_.start();
  if (!started)
    return storage::error(storage::error_code::io, for_path,
                          std::format("cannot listen: {}", started.error().message()));
  connected_ = loop_.now();
  ticks_.spawn(run_ticks());
  return {};
}

coro::task<void> peer_fetcher::disconnect() {
  if (!std::exchange(connected_, std::nullopt)) co_return;
  ticks_.cancel();
  co_await ticks_.join();
  co_await transport_.stop();
}

/// Wakes the waiting task, which also looks at the time.
coro::task<void> peer_fetcher::run_ticks() {
  for (;;) {
    co_await loop_.timers().sleep_for(look_every);
    changed_.set();
  }
}

void peer_fetcher::on_peer_up(node_id id, const wire::peer_info& info) {
  up_[id] = {.name = info.name};
  changed_.set();
}

void peer_fetcher::on_peer_down(node_id id, const std::string&) {
  up_.erase(id);
  if (download_ && !download_->ended && id == download_->from) transfer_.reset(); // the next try resumes its file
  changed_.set();
}

void peer_fetcher::on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold) {
  for (wire::peer_message& m : batch)
    if (auto* a = std::get_if<wire::entry_answer>(&m)) {
      answer_.emplace(from, std::move(*a));
      changed_.set();
    } else if (const auto* c = std::get_if<wire::snapshot_chunk>(&m)) {
      take(from, *c);
    } else if (const auto* q = std::get_if<wire::entry_query>(&m)) {
      transport_.send(from, wire::entry_answer{.group = q->group,
                                               .term = q->term,
                                               .index = q->index,
                                               .found = {},
                                               .text = "it is being repaired itself"});
    }
}

// --- entries ---

storage::result<std::string> peer_fetcher::fetch_entry(storage::file_system& files, const storage::lost_entry& lost) {
  return run_blocking(loop_, restore(files, lost));
}

coro::task<storage::result<std::string>> peer_fetcher::restore(storage::file_system& files,
                                                               const storage::lost_entry& lost) {
  if (auto connected = connect({}); !connected) co_return connected.error();
  for (auto& [id, m] : up_) m.declined = !m.lends;
  why_.clear();
  for (const coro::time_point since = loop_.now();;) {
    const auto next = std::find_if(up_.begin(), up_.end(), [](const auto& m) { return !m.second.declined; });
    if (auto over = give_up(lost, next == up_.end(), since)) co_return std::move(*over);
    if (next == up_.end()) {
      co_await changed_.wait();
      continue;
    }
    const node_id from = next->first;
    co_await ask(from, lost.header);
    const auto taken = take(from, files, lost);
    if (!taken) co_return taken.error();
    if (*taken) co_return up_.at(from).name;
  }
}

/// Waits for the answer, or until the time is up.
coro::task<void> peer_fetcher::ask(node_id from, const entry_header& h) {
  answer_.reset();
  up_.at(from).asked = true;
  transport_.send(from, wire::entry_query{.group = h.group, .term = h.term, .index = h.index});
  const coro::time_point until = loop_.now() + timeouts_.answer;
  while (!answered(from, h) && up_.contains(from) && up_.at(from).asked && loop_.now() < until)
    co_await changed_.wait();
}

bool peer_fetcher::answered(node_id from, const entry_header& h) const {
  return answer_ && answer_->first == from && answer_->second.group == h.group && answer_->second.term == h.term &&
         answer_->second.index == h.index;
}

/// Whether the entry is restored. If not, its sender is not asked for it again.
storage::result<bool> peer_fetcher::take(node_id from, storage::file_system& files, const storage::lost_entry& lost) {
  const auto lender = up_.find(from);
  if (lender == up_.end() || !lender->second.asked) return false;
  if (answered(from, lost.header) && answer_->second.found) {
    const auto restored = storage::restore_entry(files, lost, *answer_->second.found);
    if (!restored) return restored.error();
    if (*restored) return true;
    answer_->second.text = "its entry differs";
  }
  lender->second.declined = true;
  lender->second.lends = answered(from, lost.header);
  why_ += std::format("{}{}: {}", why_.empty() ? "" : "; ", lender->second.name,
                      answered(from, lost.header) ? answer_->second.text : "it did not answer");
  return false;
}

/// Why waiting any longer is useless; empty: it is not.
std::optional<storage::error> peer_fetcher::give_up(const storage::lost_entry& lost, bool all_declined,
                                                    coro::time_point since) const {
  const bool too_long = loop_.now() - since >= timeouts_.nobody;
  const std::string which = std::format("entry {}", lost.header.index.value());
  if (all_declined && !up_.empty() && (too_long || enough_are_reached()))
    return storage::error(
        storage::error_code::not_found, {},
        std::format("no member that is reached gives {}{}", which, why_.empty() ? "" : " (" + why_ + ")"));
  if (!too_long) return std::nullopt;
  return storage::error(
      storage::error_code::io, {},
      std::format("no other member gave {}{}: start the others first", which, within_seconds(timeouts_.nobody)));
}

/// Whether so many members can elect a leader without this one. If not, nobody can send a snapshot either, so it is
/// better to wait for a member that has the entry.
bool peer_fetcher::enough_are_reached() const {
  if (up_.size() + 1 >= members_) return true;
  return up_.size() > members_ / 2 && loop_.now() - *connected_ >= timeouts_.connect;
}

// --- snapshots ---

storage::result<void> peer_fetcher::fetch_snapshot(const snapshot_place& place, log_index at_least,
                                                   const storage::snapshot_progress& progress) {
  auto received = run_blocking(loop_, receive({place, at_least}, progress));
  run_blocking(loop_, disconnect());
  if (!received) return received;
  for (checksum_verifier verifier;;) {
    const auto more = transfer_->verify_on(verifier, snapshot_transfer_options().slice_bytes);
    if (!more) return more.error();
    if (progress) progress(transfer_->verified_bytes(), transfer_->bytes());
    if (!*more) return transfer_->publish();
  }
}

coro::task<storage::result<void>> peer_fetcher::receive(download wanted, const storage::snapshot_progress& progress) {
  download_.emplace(std::move(wanted));
  if (auto connected = connect(download_->place.directory); !connected) co_return connected;
  std::uint64_t received = 0;
  coro::time_point moved = loop_.now();
  for (coro::time_point asked = moved; !download_->ended;) {
    const coro::time_point now = loop_.now();
    if (transfer_ && transfer_->received() != received) {
      received = transfer_->received();
      moved = now;
      if (progress) progress(received, transfer_->bytes());
    } else if (now - moved >= timeouts_.nobody) {
      co_return storage::error(storage::error_code::not_found, download_->place.directory,
                               std::format("no member sent a snapshot{}", within_seconds(timeouts_.nobody)));
    } else if (transfer_ && now - std::max(asked, moved) >= timeouts_.answer) {
      transfer_.reset(); // a sender ends without a word if the leader changes. The next transfer resumes the file
    } else if (!transfer_ && now - asked >= ask_every) { // another member may answer by now
      asked = now;
      for (const auto& [id, m] : up_) credit(id, 0, download_->at_least.value(), wire::snapshot_status::wanted);
    }
    co_await changed_.wait();
  }
  co_return *download_->ended;
}

void peer_fetcher::take(node_id from, const wire::snapshot_chunk& c) {
  if (!download_ || download_->ended || c.group != download_->place.group) return;
  if (c.mark.index < download_->at_least || (transfer_ && (from != download_->from || c.transfer != download_->number)))
    return credit(from, c.transfer, 0, wire::snapshot_status::refused, "it is not the one that is wanted");
  const storage::result<void> written = write(from, c);
  if (!written) {
    credit(from, c.transfer, 0, wire::snapshot_status::refused, written.error().message());
    transfer_.reset();
    if (written.error().code == storage::error_code::corrupt) return; // the next try may succeed
  } else if (transfer_->complete()) {
    credit(from, c.transfer, c.total_bytes, wire::snapshot_status::done);
  } else {
    return credit(from, c.transfer, transfer_->received(), wire::snapshot_status::more);
  }
  download_->ended = written;
  changed_.set();
}

storage::result<void> peer_fetcher::write(node_id from, const wire::snapshot_chunk& c) {
  if (!transfer_) {
    if (auto opened = transfer_.emplace(download_->place, c.mark, c.total_bytes).open(); !opened) return opened;
    download_->from = from;
    download_->number = c.transfer;
  }
  if (c.offset <= transfer_->received())
    if (auto written = transfer_->write(c); !written) return written;
  return transfer_->complete() ? transfer_->seal() : storage::result<void>();
}

void peer_fetcher::credit(node_id to, std::uint64_t number, std::uint64_t offset, wire::snapshot_status status,
                          std::string text) {
  transport_.send(to, wire::snapshot_credit{download_->place.group, number, offset, status, std::move(text)});
}

} // namespace quorumd::node
