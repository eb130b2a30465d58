#include "daemon/etcd_files/bolt_writer.hpp"

#include "daemon/etcd_files/bolt_format.hpp"

namespace quorumd::etcd_files {
namespace {

void append_page_head(std::string& out, std::uint64_t id, page_kind kind, std::size_t count = 0,
                      std::size_t more_pages = 0) {
  append_number<std::uint64_t>(out, id);
  append_number<std::uint16_t>(out, kind);
  append_number<std::uint16_t>(out, count);
  append_number<std::uint32_t>(out, more_pages);
}

} // namespace

std::size_t bolt_writer::item::bytes() const {
  return element_bytes + key.size() + value.size();
}

void bolt_writer::begin_bucket(std::string name) {
  end_bucket();
  buckets_.push_back({.key = std::move(name), .is_bucket = true});
}

void bolt_writer::add(std::string key, std::string value) {
  push(0, {.key = std::move(key), .value = std::move(value)});
}

void bolt_writer::push(std::size_t height, item i) {
  if (height == levels_.size()) levels_.emplace_back();
  level& l = levels_[height];
  l.bytes += i.bytes();
  l.items.push_back(std::move(i));
  const std::size_t least = height == 0 ? 1 : 2; // bbolt panics when it deletes below a branch with one child
  while (l.bytes > 2 * page_bytes && l.items.size() >= 2 * least) {
    std::size_t count = 0;
    for (std::size_t bytes = page_head_bytes; count + least < l.items.size(); ++count) {
      bytes += l.items[count].bytes();
      if (count >= least && bytes > page_bytes) break;
    }
    push(height + 1, write_node(height, count));
  }
}

/// Writes the level's first items, and returns the item for the parent.
bolt_writer::item bolt_writer::write_node(std::size_t height, std::size_t count) {
  level& l = levels_[height];
  item parent{.key = count == 0 ? "" : l.items.front().key, .child = next_page_};
  std::string elements;
  std::string data;
  for (std::size_t left = count; left != 0; --left, l.items.pop_front()) {
    const item& i = l.items.front();
    if (height == 0) append_number<std::uint32_t>(elements, i.is_bucket);
    append_number<std::uint32_t>(elements, left * element_bytes + data.size());
    append_number<std::uint32_t>(elements, i.key.size());
    if (height == 0)
      append_number<std::uint32_t>(elements, i.value.size());
    else
      append_number<std::uint64_t>(elements, i.child);
    data.append(i.key).append(i.value);
    l.bytes -= i.bytes();
  }
  const std::size_t pages = (page_head_bytes + elements.size() + data.size() + page_bytes - 1) / page_bytes;
  const std::size_t end = pages_.size() + pages * page_bytes;
  append_page_head(pages_, next_page_, height == 0 ? leaf_page : branch_page, count, pages - 1);
  pages_.append(elements).append(data).resize(end);
  next_page_ += pages;
  return parent;
}

/// Returns the root's page.
std::uint64_t bolt_writer::end_tree() {
  for (std::size_t height = 0;; ++height) {
    item last = write_node(height, levels_[height].items.size());
    if (height + 1 == levels_.size()) {
      levels_.resize(1);
      return last.child;
    }
    push(height + 1, std::move(last));
  }
}

void bolt_writer::end_bucket() {
  if (buckets_.empty()) return;
  append_number<std::uint64_t>(buckets_.back().value, end_tree());
  buckets_.back().value.resize(bucket_head_bytes);
}

std::string bolt_writer::finish() {
  end_bucket();
  for (item& b : buckets_) push(0, std::move(b));
  const std::uint64_t root = end_tree();
  constexpr std::uint64_t freelist = 2;
  std::string front;
  for (const std::uint64_t id : {0U, 1U}) {
    std::string meta;
    for (const std::uint32_t n : {bolt_magic, bolt_version, std::uint32_t{page_bytes}, 0U})
      append_number<std::uint32_t>(meta, n);
    for (const std::uint64_t n : {root, std::uint64_t{0}, freelist, next_page_, id})
      append_number<std::uint64_t>(meta, n);
    append_number<std::uint64_t>(meta, meta_checksum(meta));
    append_page_head(front, id, meta_page);
    front.append(meta).resize((id + 1) * page_bytes);
  }
  append_page_head(front, freelist, freelist_page);
  front.resize(3 * page_bytes);
  return front;
}

} // namespace quorumd::etcd_files
