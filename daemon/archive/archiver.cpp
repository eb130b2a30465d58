#include "daemon/archive/archiver.hpp"

#include <format>

namespace quorumd::archive {

namespace {

template <class T>
result<answer> answer_of(result<T> r) {
  if (!r) return r.error();
  if constexpr (std::is_void_v<T>)
    return answer();
  else
    return answer(std::move(*r));
}

} // namespace

coro::task<result<>> archiver::run() {
  tasks_.spawn(drive(archiver_core::lane::log));
  tasks_.spawn(drive(archiver_core::lane::snapshots));
  co_await tasks_.join();
  co_return outcome_.value_or(result<>());
}

void archiver::stop() {
  core_.stop(with_.loop.now());
  next_round_.set(core_.next_round_at());
}

coro::task<void> archiver::drive(archiver_core::lane l) {
  for (result<answer> last = answer(); !outcome_;) {
    action next = core_.step(l, std::move(last), with_.loop.now(), with_.loop.timers().the_clock().calendar_ms());
    for (const std::string& line : core_.take_reports()) with_.report(line);
    next_round_.set(core_.next_round_at());
    performance work = std::visit([this](auto& a) { return perform(std::move(a)); }, next);
    last = co_await std::move(work);
  }
}

archiver::performance archiver::perform(act::ask a) {
  client::client_body body = a.request;
  client::call_result called = co_await with_.cluster.call(std::move(body), with_.loop.now() + core_.options().timeout);
  if (!called) {
    const client::call_error& e = called.error();
    if (!e.is_refusal() && !e.refuses_log_in()) co_return unavailable(e.message());
    with_.cluster.hang_up(); // another member may be no witness
    co_return misused(e.message());
  }
  auto* const reply = std::get_if<client::log_reply>(&called->reply.body);
  if (reply == nullptr) co_return unavailable("the member sends an answer of the wrong kind");
  const client::server_identity& from = with_.cluster.server();
  co_return answer(member_reply{.log = std::move(*reply),
                                .member = from.node_name,
                                .cluster_name = from.cluster_name,
                                .connections = with_.cluster.counters().connections});
}

archiver::performance archiver::perform(act::list_histories) {
  const auto folders = co_await history_folder::all_in(&with_.store);
  if (!folders) co_return folders.error();
  std::vector<std::string> names;
  for (const history_folder& each : *folders) names.push_back(each.name());
  co_return answer(std::move(names));
}

archiver::performance archiver::perform(act::read_head a) {
  const history_folder from = folder(a.history);
  auto read = co_await from.read_head();
  co_return answer_of(std::move(read));
}

archiver::performance archiver::perform(act::read_policy a) {
  const history_folder from = folder(a.history);
  auto read = co_await from.read_policy();
  if (!read && read.error().is == failure::kind::damaged)
    co_return unavailable(std::format(
        "{}. It records the retention and the keys. Check --keep and --encrypt-to, and then remove that object",
        read.error().text));
  co_return answer_of(std::move(read));
}

archiver::performance archiver::perform(act::read_intents a) {
  const history_folder from = folder(a.history);
  auto read = co_await from.read_intents(a.after_ms);
  co_return answer_of(std::move(read));
}

archiver::performance archiver::perform(act::read_chains a) {
  const history_folder from = folder(a.history);
  auto read = co_await from.read_chains();
  co_return answer_of(std::move(read));
}

archiver::performance archiver::perform(act::write_object a) {
  const history_folder to = folder(a.history);
  auto written = co_await to.write(std::move(a.name), std::move(a.bytes));
  co_return answer_of(std::move(written));
}

archiver::performance archiver::perform(act::write_piece a) {
  packer packed(core_.options().recipients);
  packed.add(piece_header(a.piece));
  packed.add(a.sections);
  packed.finish();
  const history_folder to = folder(a.history);
  auto written = co_await to.write(a.piece.name(), std::move(packed.output()));
  co_return answer_of(std::move(written));
}

archiver::performance archiver::perform(act::write_snapshot a) {
  const history_folder to = folder(a.history);
  std::uint64_t bytes = 0;
  upload parts{to.path_of(a.snapshot)};
  packer packed(core_.options().recipients);
  const backup_sink pack = [&](std::string_view next) {
    bytes += next.size();
    packed.add(next);
    return to.drain(&parts, &packed.output(), false);
  };
  result<> done = co_await with_.download(pack);
  packed.finish();
  if (done) done = co_await to.drain(&parts, &packed.output(), true);
  if (done) co_return answer(bytes);
  co_await to.abandon(parts);
  if (!parts.id.empty()) (void)co_await to.prune({}, a.uploads_before_ms);
  co_return done.error();
}

archiver::performance archiver::perform(act::prune a) {
  const history_folder from = folder(a.history);
  auto pruned = co_await from.prune(std::move(a.expired), a.uploads_before_ms);
  co_return answer_of(std::move(pruned));
}

archiver::performance archiver::perform(act::await_round) {
  co_await next_round_.wait();
  co_return answer();
}

archiver::performance archiver::perform(act::pause a) {
  co_await with_.loop.timers().sleep_for(a.length);
  co_return answer();
}

archiver::performance archiver::perform(act::finish a) {
  outcome_ = std::move(a.outcome);
  tasks_.cancel();
  co_return answer();
}

} // namespace quorumd::archive
