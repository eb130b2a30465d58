#include "daemon/kv/folders.hpp"

#include "daemon/kv/store_walk.hpp"

namespace quorumd::kv {

namespace {

constexpr std::size_t usage_page_visits = 100'000;
constexpr std::size_t usage_page_bytes = std::size_t{256} * 1024;
/// A slice cannot end within a key, so a longer history is estimated from this many versions.
constexpr std::size_t sampled_versions_max = 255;

/// As change_log counts the version when the next one replaces it.
std::uint64_t replaced_bytes(const record& r, std::size_t i) {
  if (r[i].tombstone()) return change_overhead;
  return r[i].size() + version_overhead + (r[i + 1].tombstone() ? r.key().size() + record_overhead : 0);
}

/// The users of a base each count an equal part of it.
std::int64_t saved_bytes_of(const version& v) {
  if (!v.has_shared_base()) return 0;
  const std::size_t users = v.uses().versions;
  const std::size_t memory_bytes = delta_memory_bytes(v) + v.base().size() / users;
  return static_cast<std::int64_t>(v.size()) - static_cast<std::int64_t>(memory_bytes);
}

/// Returns the number of versions that it has visited.
std::size_t add_usage(folder_usage& sum, const record& r, std::size_t first, std::size_t last) {
  const std::size_t replaced = last - first;
  const std::size_t sampled = std::min(replaced, sampled_versions_max);
  std::uint64_t bytes = 0;
  std::int64_t saved = 0;
  for (std::size_t n = 0; n != sampled; ++n) {
    const std::size_t i = first + n * replaced / sampled;
    bytes += replaced_bytes(r, i);
    saved += saved_bytes_of(r[i]);
  }
  if (sampled != 0) {
    sum.history_bytes += bytes * replaced / sampled;
    sum.saved_bytes += saved * static_cast<std::int64_t>(replaced) / static_cast<std::int64_t>(sampled);
  }
  sum.saved_bytes += saved_bytes_of(r[last]);
  sum.versions += replaced + (r[last].tombstone() ? 1 : 0);
  if (!r[last].tombstone()) {
    ++sum.keys;
    sum.bytes += r.key().size() + r[last].size() + record_overhead;
  }
  return sampled;
}

} // namespace

std::string_view folder_of(std::string_view key, std::size_t depth) {
  std::size_t end = key.starts_with('/') ? 1 : 0;
  for (; depth != 0; --depth) {
    const std::size_t slash = key.find('/', end);
    if (slash == std::string_view::npos) break;
    end = slash + 1;
  }
  return key.substr(0, end);
}

sliced<bool> folders::measure(const store& s, const range_request& r, range_reply& done, work& w) {
  const auto rows = std::make_shared<std::vector<folder_usage>>();
  done.usage = rows;
  store::walk keys(s.tree_, r.key, r.range_end);
  std::size_t bytes = 0;
  for (std::size_t visits = 0, owed = 1;; ++owed) {
    for (; owed != 0; --owed, ++visits)
      if (!w.spend()) co_await keys.pause(w);
    const record* const of = keys.next(false);
    if (of == nullptr) co_return true;
    if (visits >= usage_page_visits || bytes >= usage_page_bytes || rows->size() == page_rows_max) {
      done.more = true;
      done.kvs.emplace_back().key = of->key();
      co_return true;
    }
    const std::size_t first = of->first_readable(s.compacted());
    const std::size_t end = of->up_to(s.current()); // a command may be half applied
    if (first >= end) continue;
    if (const std::string_view folder = folder_of(of->key(), r.folder_depth);
        rows->empty() || rows->back().prefix != folder) {
      rows->push_back({std::string(folder)});
      bytes += folder.size();
    }
    if ((*of)[first].mod > s.compacted()) rows->back().history_bytes += change_overhead; // its creation
    owed = add_usage(rows->back(), *of, first, end - 1) + of->key().size() / 512;
  }
}

} // namespace quorumd::kv
