#include "daemon/etcd_files/pair_sorter.hpp"

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/etcd_files/bolt_format.hpp"

#include <algorithm>

namespace quorumd::etcd_files {

void pair_sorter::add(std::string key, std::string value) {
  held_bytes_ += sizeof held_[0] + key.size() + value.size();
  held_.emplace_back(std::move(key), std::move(value));
}

storage::result<void> pair_sorter::spill_if_full() {
  return held_bytes_ < run_bytes_ ? storage::result<void>() : spill();
}

storage::result<void> pair_sorter::spill() {
  std::sort(held_.begin(), held_.end());
  const std::uint64_t begin = runs_.empty() ? 0 : runs_.back().end;
  run& r = runs_.emplace_back(run{.begin = begin, .end = begin});
  std::string piece;
  for (const auto& p : held_) {
    for (const std::string* text : {&p.first, &p.second}) {
      append_number<std::uint32_t>(piece, text->size());
      piece += *text;
    }
    if (piece.size() < storage::snapshot_sync_bytes && &p != &held_.back()) continue;
    if (auto written = scratch_->write(r.end, room_in(piece)); !written) return written;
    if (auto synced = scratch_->sync(); !synced) return synced; // or the log's next sync would wait for all of it
    r.end += piece.size();
    piece.clear();
  }
  held_.clear();
  held_bytes_ = 0;
  return {};
}

storage::result<void> pair_sorter::rewind() {
  heads_.clear();
  if (auto spilled = spill(); !spilled) return spilled;
  for (run& r : runs_) {
    r = {.begin = r.begin, .end = r.end, .at = r.begin};
    if (auto offered = offer(r); !offered) return offered;
  }
  return {};
}

storage::result<void> pair_sorter::read(run& r, std::string& into) {
  constexpr std::uint64_t buffer_bytes = 16'384;
  const std::uint64_t at = std::exchange(r.at, r.at + into.size());
  if (into.size() > buffer_bytes) return storage::read_exactly(*scratch_, at, room_in(into));
  if (r.at > r.buffer_at + r.buffer.size()) {
    r.buffer_at = at;
    r.buffer.resize(std::min(buffer_bytes, r.end - at));
    if (auto got = storage::read_exactly(*scratch_, at, room_in(r.buffer)); !got) return got;
  }
  r.buffer.copy(into.data(), into.size(), at - r.buffer_at);
  return {};
}

storage::result<std::string> pair_sorter::read_text(run& r) {
  std::string text(4, '\0');
  if (auto length = read(r, text); !length) return length.error();
  const auto bytes = number_at<std::uint32_t>(text, 0);
  if (r.at + bytes > r.end)
    return storage::error(storage::error_code::io, scratch_->path(), "the disk returned other bytes than were written");
  text.resize(bytes);
  if (auto whole = read(r, text); !whole) return whole.error();
  return text;
}

storage::result<void> pair_sorter::offer(run& r) {
  if (r.at == r.end) return {};
  auto key = read_text(r);
  if (!key) return key.error();
  heads_.emplace(std::move(*key), &r);
  return {};
}

storage::result<std::pair<std::string, std::string>> pair_sorter::next() {
  auto lowest = heads_.extract(heads_.begin());
  auto value = read_text(*lowest.mapped());
  if (!value) return value.error();
  if (auto offered = offer(*lowest.mapped()); !offered) return offered.error();
  return std::pair(std::move(lowest.key()), std::move(*value));
}

} // namespace quorumd::etcd_files
