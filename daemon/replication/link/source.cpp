#include "daemon/replication/link/source.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <array>
#include <format>

namespace quorumd::link {
namespace {
constexpr std::size_t met_max = 16;
constexpr revision far_future(std::uint64_t{1} << 62);

bool is_possible(revision r) {
  return r && r.value() < far_future.value() / 4;
}

kv::ancestry ancestry_in(const kv::range_reply& r) {
  return r.ancestry.value_or(kv::ancestry());
}
} // namespace

void source::expect_known() const {
  if (std::ranges::count(met_, home_.server().boot) == 0) throw start_over{};
}

void source::expect_timeline(kv::timeline_id present) const {
  if (present != timeline_) throw start_over{};
}

coro::task<source::sighting> source::probe(kv::history_point asked) {
  client::client_body body = client::range_read{.request = {.key = keys_.prefix,
                                                            .range_end = keys_.end,
                                                            .min_mod_revision = far_future,
                                                            .kind = kv::range_kind::changes,
                                                            .trace = asked}};
  const client::client_answer probed = co_await home_.ask(std::move(body), std::format("read {}", keys_.prefix));
  const auto& found = home_.expect<kv::range_reply>(probed.reply.body);
  if (!is_possible(found.revision)) throw home_.nonsense("an impossible revision");
  co_return sighting{found.revision, plain_name(home_.server().cluster_name), home_.connection(), ancestry_in(found)};
}

coro::task<kv::ancestry> source::trace(kv::history_point asked) {
  const sighting seen = co_await probe(asked);
  expect_known();
  expect_timeline(seen.past.present);
  if (seen.past.is == kv::ancestry::verdict::own && asked.at > seen.latest)
    throw home_.nonsense("an impossible revision");
  co_return seen.past;
}

coro::task<acceptance> source::accepted() {
  const std::string end = acceptance_key_of(keys_.prefix) + '\0';
  client::client_body body =
      client::range_read{.request = {.key = acceptance_keys, .range_end = end, .trace = kv::history_point()}};
  const client::call_result answer = co_await home_.wait_for(std::move(body), {});
  expect_known();
  // A site that an earlier version has admitted gets the right with the first acceptance.
  if (!answer && answer.error().store().code() == kv::errc::permission_denied) co_return acceptance();
  if (!answer) throw home_.refusal(std::format("read {}", acceptance_keys), answer.error());
  const auto& found = home_.expect<kv::range_reply>(answer->reply.body);
  expect_timeline(ancestry_in(found).present);
  co_return acceptance::newest_of(found, keys_.prefix);
}

coro::task<std::uint64_t> source::time() {
  const client::client_answer answer = co_await home_.ask(client::health_request{}, "tell its time");
  expect_known();
  co_return home_.expect<client::health_reply>(answer.reply.body).unix_ms;
}

coro::task<source::sighting> source::look(kv::history_point asked) {
  sighting seen = co_await probe(asked);
  if (std::exchange(timeline_, seen.past.present) != seen.past.present) met_new_ = true;
  if (std::ranges::count(met_, home_.server().boot) == 0) {
    if (met_.size() == met_max) met_.erase(met_.begin());
    met_.push_back(home_.server().boot);
    met_new_ = true;
  }
  const page id = co_await home_.get(std::string(id_key));
  expect_known();
  if (!id.keys().kvs.empty()) { // a restored cluster keeps the key, but has another id
    const std::array parts{home_.server().cluster.value(), kv::hash_of_text(id.keys().kvs.front().value)};
    seen.id = hex64(kv::hash_of(parts));
  } else {
    const std::string drawn = hex64(entropy_.next());
    client::client_body naming = kv::command(name_home(drawn));
    co_await home_.ask(std::move(naming), std::format("write {}", id_key));
    throw start_over{};
  }
  seen.is_new = std::exchange(met_new_, false);
  co_return seen;
}

coro::task<std::optional<page>> source::read(client::range_read r) {
  std::optional<page> found;
  r.request.trace.emplace();
  try {
    found = co_await home_.read(r, keys_.prefix);
  } catch (const trouble& t) {
    if (t.is_refusal) expect_known(); // a new home lacks the revision, and the look says so better
    throw;
  }
  expect_known();
  if (found) expect_timeline(ancestry_in(found->keys()).present);
  if (found && !is_possible(found->keys().revision)) throw home_.nonsense("an impossible revision");
  co_return found;
}

coro::task<std::optional<client::client_answer>> source::watch(revision after, std::chrono::milliseconds wait) {
  const kv::change_place start{after.next()};
  client::client_body body =
      client::watch_request{.key = keys_.prefix, .range_end = keys_.end, .start = start, .wait = wait};
  client::call_result answer = co_await home_.wait_for(std::move(body), wait);
  expect_known();
  if (!answer && answer.error().store().code() == kv::errc::compacted) co_return std::nullopt;
  if (!answer) throw home_.refusal(std::format("watch {}", keys_.prefix), answer.error());
  const auto& news = home_.expect<client::watch_reply>(answer->reply.body);
  expect_timeline(news.timeline);
  kv::change_place at = start;
  for (const kv::event& e : news.events) {
    if (!e.kv.key.starts_with(keys_.prefix)) throw home_.nonsense(std::format("a key outside {}", keys_.prefix));
    const kv::change_place own{e.kv.mod_revision};
    if (own < std::exchange(at, own) || own >= news.next) throw home_.nonsense("changes that are out of order");
  }
  if (news.next < start || !is_possible(news.next.at)) throw home_.nonsense("an impossible revision");
  co_return std::move(*answer);
}

} // namespace quorumd::link
