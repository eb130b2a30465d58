#include "daemon/kv/comparison.hpp"

#include "daemon/kv/store_walk.hpp"

#include <absl/container/btree_set.h>

#include <array>

namespace quorumd::kv {
namespace {

/// Fills a page with the net changes of keys.
class change_page {
 public:
  change_page(const range_request& r, revision when, range_reply& done)
      : since_(r.min_mod_revision.prev())
      , when_(when)
      , bytes_max_(r.page_bytes_max == 0 ? reply_bytes_max : r.page_bytes_max)
      , done_(done) {}

  /// False: the page is full, and has not taken the key.
  [[nodiscard]] bool offer(const record& r) {
    const version* v = r.at(when_);
    if (v != nullptr ? v->mod <= since_ : r.at(since_) == nullptr) return true;
    const key_value_view change =
        v != nullptr
            ? view_of(r, *v)
            : key_value_view{.key = r.key(), .value = {}, .mod_revision = r[r.up_to(when_) - 1].mod, .lease = {}};
    bytes_ += item_bytes(change);
    done_.more = done_.count != 0 && bytes_ > bytes_max_;
    if (done_.more) return false;
    done_.kvs.push_back(change);
    ++done_.count;
    return true;
  }

 private:
  const revision since_;
  const revision when_;
  const std::uint64_t bytes_max_;
  range_reply& done_;
  std::uint64_t bytes_ = 0;
};

} // namespace

/// Visits the store's changes between the revisions if they are few, and otherwise the keys of the range.
sliced<bool> comparison::changes(const store& s, const range_request& r, revision when, range_reply& done, work& w) {
  constexpr std::size_t gathered_max = 16'384;
  if (r.min_mod_revision > when) co_return true;
  change_page page(r, when, done);
  std::size_t first = s.changes_.first_from(r.min_mod_revision);
  const std::size_t count = s.changes_.first_from(when.next()) - first;
  if (count > gathered_max) {
    for (store::walk keys(s.tree_, r.key, r.range_end);;) {
      if (!w.spend()) co_await keys.pause(w);
      const record* of = keys.next(false);
      if (of == nullptr || !page.offer(*of)) co_return true;
    }
  }
  absl::btree_set<std::string_view> gathered; // a record may move between two slices
  for (std::size_t n = 0; n != count; ++n) {
    if (!w.spend()) {
      co_await w.pause();
      first = s.changes_.first_from(r.min_mod_revision); // earlier ones may have been freed
    }
    const record& of = s.changes_.of(first + n);
    if (of.key() >= r.key && below(of.key(), r.range_end)) gathered.insert(of.key());
  }
  for (const std::string_view key : gathered) {
    if (!w.spend()) co_await w.pause();
    if (!page.offer(*s.index_.find(key))) break;
  }
  co_return true;
}

sliced<bool> comparison::digest(const store& s, const range_request& r, revision when, range_reply& done, work& w) {
  constexpr std::size_t bytes_a_visit = 512;
  store::walk keys(s.tree_, r.key, r.range_end);
  for (std::size_t visits = 1;;) {
    for (; visits != 0; --visits)
      if (!w.spend()) co_await keys.pause(w);
    const record* of = keys.next(s.exact(when));
    if (of == nullptr) co_return true;
    const version* v = of->at(when);
    visits = 1 + (v == nullptr ? 0 : v->size() / bytes_a_visit);
    if (v == nullptr) continue;
    ++done.count;
    done.digest +=
        static_cast<std::uint32_t>(hash_of(std::array{hash_of_text(of->key()), hash_of_text(value_view(*v))}));
  }
}

} // namespace quorumd::kv
