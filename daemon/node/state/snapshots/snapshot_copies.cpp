#include "daemon/node/state/snapshots/snapshot_copies.hpp"

#include "daemon/etcd_files/etcd_export.hpp"
#include "daemon/node/common/requests/admission.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

snapshot_answer ask_again(log_index wanted, std::string_view note) {
  snapshot_answer later;
  later.reply.index = wanted;
  later.reply.note = note;
  return later;
}

} // namespace

struct snapshot_copies::opened_copy {
  log_index index; ///< 0: no snapshot is ready
  bool needs_another = false;
  std::unique_ptr<storage::snapshot_reader> file{};
  std::unique_ptr<etcd_files::etcd_export> converted{};
};

coro::task<storage::result<snapshot_copies::opened_copy>> snapshot_copies::open_copy(log_index wanted, format f) {
  auto checked = co_await checks_.open(wanted);
  if (!checked) co_return checked.error();
  if (!checked->whole) co_return opened_copy{.index = {}, .needs_another = checked->needs_another};
  const log_index index = checked->whole->info().mark.index;
  if (f == format::own) co_return opened_copy{.index = index, .file = std::move(checked->whole)};
  auto job = [place = place_, file = std::move(checked->whole)]() mutable {
    return etcd_files::etcd_export::begin(std::move(file), place.files, storage::join(place.directory, "sorting"));
  };
  auto begun = co_await coro::run_on(leftovers_.worker, context_.loop, std::move(job));
  if (!begun) co_return begun.error();
  co_return opened_copy{.index = index, .converted = std::move(*begun)};
}

std::optional<snapshot_answer> snapshot_copies::objection(const admission& a) {
  if (a.is_witness()) return snapshot_answer(wire::request_errc::refused, witness_refusal);
  if (a.corrupt().empty()) return std::nullopt;
  return snapshot_answer(wire::request_errc::corrupt,
                         "this node's state differs from that of the other members: ask another");
}

void snapshot_copies::ask(const client::snapshot_request& r, receiver done, format f) {
  const std::uint64_t ticket = ++tickets_;
  asked_ = context_.loop.now();
  if (const auto no = objection(context_.admitted)) return done(*no);
  if (r.handle != 0) {
    const auto found = copies_.find(r.handle);
    if (found == copies_.end() || (f == format::own ? !found->second.file : !found->second.converted))
      return done(snapshot_answer(wire::request_errc::refused, snapshot_not_open));
    if (r.abandons) {
      copies_.erase(found);
      return done({});
    }
    if (std::exchange(found->second.busy, true))
      return done(snapshot_answer(wire::request_errc::overloaded, "one piece of a snapshot is read at a time"));
    found->second.for_archive = r.for_archive;
    waiting_.emplace(ticket, std::move(done));
    context_.tasks.spawn(f == format::own ? read(ticket, r.handle, r.offset) : convert(ticket, r.handle));
    return;
  }
  const log_index wanted = r.at_least ? r.at_least : state_.reached();
  if (!wanted || wanted > state_.reached())
    return done(
        snapshot_answer(wire::request_errc::no_quorum, "the node has not applied what the snapshot is to hold"));
  if (!has_place()) return done(ask_again(wanted, {}));
  ++opening_;
  waiting_.emplace(ticket, std::move(done));
  context_.tasks.spawn(open(ticket, wanted, f));
}

/// Makes a place. A snapshot that was copied to its end is kept only in case the client asks for the last piece again.
bool snapshot_copies::has_place() {
  if (copies_.size() + opening_ < copies_max) return true;
  const auto ended =
      std::find_if(copies_.begin(), copies_.end(), [](const auto& c) { return c.second.ended && !c.second.busy; });
  if (ended == copies_.end()) return false;
  copies_.erase(ended);
  return true;
}

coro::task<void> snapshot_copies::open(std::uint64_t ticket, log_index wanted, format f) {
  auto opened = co_await open_copy(wanted, f);
  --opening_;
  if (!opened) co_return answer(ticket, snapshot_answer(wire::request_errc::refused, opened.error().message()));
  if (!opened->index) {
    const std::string failure = opened->needs_another ? producer_.take_backup() : "";
    answer(ticket, ask_again(wanted, failure));
    co_return;
  }
  const std::uint64_t handle =
      kv::hash_of(std::array{ticket, static_cast<std::uint64_t>(context_.loop.now().time_since_epoch().count())}) | 1;
  copy& c = copies_[handle];
  if (opened->file) c.file = leftovers_.shared(std::move(opened->file));
  if (opened->converted) c.converted = leftovers_.shared(std::move(opened->converted));
  c.index = opened->index;
  c.asked = context_.loop.now();
  snapshot_answer a;
  a.reply = {.handle = handle, .index = opened->index, .total = c.file ? c.file->bytes() : 0, .bytes = {}, .note = {}};
  answer(ticket, a);
}

coro::task<void> snapshot_copies::read(std::uint64_t ticket, std::uint64_t handle, std::uint64_t offset) {
  const std::shared_ptr<storage::snapshot_reader> file = copies_.at(handle).file;
  std::vector<std::byte> piece(std::min<std::uint64_t>(client::snapshot_piece_max, file->bytes()));
  auto job = [file, offset, into = std::span(piece)] { return file->read_raw(offset, into); };
  const coro::time_point begun = context_.loop.now();
  auto got = co_await coro::run_on(leftovers_.worker, context_.loop, std::move(job));
  snapshot_answer a;
  if (got) {
    a.reply = {.handle = handle,
               .index = file->info().mark.index,
               .total = file->bytes(),
               .bytes = {reinterpret_cast<const char*>(piece.data()), *got},
               .note = {}};
    co_await pace_.after_piece(*got, context_.loop.now() - begun);
  } else {
    a = snapshot_answer(wire::request_errc::internal, got.error().message());
  }
  end_piece(handle, got.has_value(), got && (*got == 0 || offset + *got >= file->bytes()));
  answer(ticket, a);
}

coro::task<void> snapshot_copies::convert(std::uint64_t ticket, std::uint64_t handle) {
  const std::shared_ptr<etcd_files::etcd_export> from = copies_.at(handle).converted;
  auto job = [e = from.get()] { return e->next(); };
  const coro::time_point begun = context_.loop.now();
  const auto piece = co_await coro::run_on(leftovers_.worker, context_.loop, std::move(job));
  snapshot_answer a;
  if (piece) {
    a.reply = {.handle = handle, .index = {}, .total = from->bytes(), .bytes = *piece, .note = {}};
    co_await pace_.after_piece(piece->size(), context_.loop.now() - begun);
  } else {
    a = snapshot_answer(wire::request_errc::internal, piece.error().message());
  }
  end_piece(handle, piece.has_value(), from->done());
  answer(ticket, a);
}

void snapshot_copies::end_piece(std::uint64_t handle, bool good, bool last) {
  const auto found = copies_.find(handle);
  if (found == copies_.end()) return;
  copy& c = found->second;
  c.busy = false;
  c.asked = context_.loop.now();
  c.ended |= last;
  if (last && !c.for_archive)
    context_.stages.metrics().snapshots_sent.copied_unix_ms = context_.loop.timers().the_clock().calendar_ms();
  if (!good || (last && c.converted)) copies_.erase(found);
}

void snapshot_copies::answer(std::uint64_t ticket, const snapshot_answer& a) {
  const auto found = waiting_.find(ticket);
  if (found == waiting_.end()) return;
  const receiver done = std::move(found->second);
  waiting_.erase(found);
  done(a);
  context_.wake.set(); // answers leave at the end of a turn
}

void snapshot_copies::maintain() {
  const coro::time_point now = context_.loop.now();
  checks_.drop_before(now - idle_max);
  const log_index needed = copies_.empty() ? log_index() : producer_.needs_space_below();
  std::erase_if(copies_, [&](const auto& each) {
    const copy& c = each.second;
    return !c.busy && (now - c.asked > idle_max || c.index < needed);
  });
}

bool snapshot_copies::is_idle() const {
  return copies_.empty() && opening_ == 0 && context_.loop.now() - asked_ > idle_max;
}

void snapshot_copies::end() {
  for (const auto& [ticket, done] : std::exchange(waiting_, {}))
    done(snapshot_answer(wire::request_errc::shutting_down, "the node is stopping"));
  copies_.clear();
  checks_.drop_before(coro::time_point::max());
}

} // namespace quorumd::node
