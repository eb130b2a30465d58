#include "daemon/link/lineage.hpp"

#include "daemon/link/marks/copy_report.hpp"

#include <algorithm>

namespace quorumd::link {

lineage::lineage(source& home, replica& copy, const key_span& keys, cluster_end* own)
    : home_(home)
    , copy_(copy)
    , keys_(keys)
    , own_(own)
    , note_key_(std::string(link_keys) + "start/" + keys.prefix) {}

/// With several members, the link of an earlier leader could still copy revisions after the note.
coro::task<void> lineage::note_start() {
  if (own_ == nullptr || has_noted_) co_return;
  const client::client_answer members = co_await own_->ask(client::members_request{}, "name its members");
  if (own_->expect<client::members_reply>(members.reply.body).rows.size() == 1) {
    client::client_body note = kv::command(kv::put{.key = note_key_, .value = {}, .lease = {}});
    const client::call_result written = co_await own_->wait_for(std::move(note), {});
    (void)written; // a home with a full quota is copied without a note
  }
  has_noted_ = true;
}

coro::task<void> lineage::judge(source::sighting seen) {
  const std::optional<mark>& m = copy_.mark();
  const bool is_bound = m && !m->home_id.empty();
  if (is_bound && m->home_id != seen.id)
    throw trouble{
        "the copy of " + keys_.prefix + " is from " +
        (m->home == seen.name ? "another cluster that is also called " : "the cluster ") + m->home +
        ". Its source was wiped or restored, or two clusters claim the prefix. The copy is kept. To replace it, "
        "run 'quorumd link reset' in the copy's cluster"};
  copy_.set_home(seen.name, seen.id);
  if (seen.is_new) doubt();
  needs_proof_ = needs_proof_ && is_bound;
  if (is_bound && m->diverged) throw trouble{diverged_text};
  const revision copied = !is_bound ? revision() : std::max(m->revision, m->pass ? m->pass->at : revision());
  if (seen.latest < copied) co_await give_up();
  if (own_ != nullptr && may_have_note_) {
    const page note = co_await own_->get(note_key_);
    if (!note.keys().kvs.empty()) {
      if (note.keys().kvs.front().create_revision <= copied) co_await give_up();
      client::client_body erase = kv::command(kv::delete_range{.key = note_key_, .range_end = {}});
      co_await own_->ask(std::move(erase), "delete " + note_key_);
    }
    may_have_note_ = false;
  }
  if (!needs_proof_) co_return;
  auto proving = m->whole ? prove(m->revision) : prove_parts(*m);
  co_await std::move(proving);
}

coro::task<void> lineage::prove(revision shown) {
  const bool is_equal = co_await compare(keys_.end, shown, {});
  if (is_equal) needs_proof_ = false;
}

coro::task<void> lineage::prove_parts(mark m) {
  if (!doubts_parts_) co_return;
  if (m.whole_at && m.revision) co_await compare(keys_.end, m.revision, m.whole_at);
  const bool is_exact = m.pass && m.pass->first == m.pass->at &&
                        (m.pass->doing == pass::step::fill || m.pass->doing == pass::step::changes);
  if (is_exact && m.pass->next.starts_with(keys_.prefix)) co_await compare(m.pass->next, m.pass->at, {});
  doubts_parts_ = false;
}

coro::task<bool> lineage::compare(std::string end, revision of_home, revision of_copy) {
  client::range_read r{
      .request = {.key = keys_.prefix, .range_end = end, .revision = of_home, .kind = kv::range_kind::digest}};
  const std::optional<page> there = co_await home_.read(r);
  if (!there) co_return false;
  r.request.revision = of_copy;
  const std::optional<page> here = co_await copy_.read_past(r);
  if (!here) co_return false;
  if (there->keys().count != here->keys().count || there->keys().digest != here->keys().digest) co_await give_up();
  co_return true;
}

/// The mark keeps the verdict, because the home's later history hides the loss. If another link has moved the copy
/// meanwhile, the write fails, and there is no verdict.
coro::task<void> lineage::give_up() {
  co_await copy_.write_diverged();
  (void)copy_.take_written();
  throw trouble{diverged_text};
}

} // namespace quorumd::link
