#include "daemon/etcd_files/bolt_reader.hpp"

#include "daemon/etcd_files/bolt_format.hpp"

#include <bit>
#include <format>

namespace quorumd::etcd_files {
namespace {

constexpr unsigned tree_depth_max = 32;
/// bbolt keeps up to four pairs in a leaf, however large they are.
constexpr std::uint64_t node_bytes_max = std::uint64_t{64} * 1024 * 1024;

} // namespace

bool is_bolt(storage::file& f) {
  std::string magic(4, '\0');
  return storage::read_exactly(f, page_head_bytes, room_in(magic)) && number_at<std::uint32_t>(magic, 0) == bolt_magic;
}

storage::error bolt_reader::damaged(std::uint64_t at, const std::string& what) const {
  return storage::error(storage::error_code::corrupt, file_->path(), std::format("{}. Use another snapshot", what))
      .at(at);
}

storage::result<bolt_reader> bolt_reader::open(storage::file& f) {
  bolt_reader r(f);
  // bbolt itself falls back to the older meta page. That would hide the loss of the newest writes.
  if (auto first = r.take_meta(0); !first) return first.error();
  if (auto second = r.take_meta(r.page_bytes_); !second) return second.error();
  const auto size = f.size();
  if (!size) return size.error();
  if (r.pages_ > *size / r.page_bytes_)
    return r.damaged(*size, std::format("the file is cut off: etcd's database has {} bytes", r.bytes()));
  return r;
}

storage::result<void> bolt_reader::take_meta(std::uint64_t at) {
  std::string meta(meta_summed_bytes + 8, '\0');
  if (auto read = storage::read_exactly(*file_, at + page_head_bytes, room_in(meta)); !read) return read;
  if (number_at<std::uint32_t>(meta, 0) != bolt_magic ||
      number_at<std::uint64_t>(meta, meta_summed_bytes) != meta_checksum(meta))
    return damaged(at, "a meta page of etcd's database is damaged");
  if (const auto version = number_at<std::uint32_t>(meta, 4); version != bolt_version)
    return storage::error(
        storage::error_code::version, file_->path(),
        std::format("etcd's database has format {}, and this quorumd reads format 2. Use 'quorumd mirror'", version));
  const auto transaction = number_at<std::uint64_t>(meta, 48);
  if (transaction < transaction_) return {};
  transaction_ = transaction;
  page_bytes_ = number_at<std::uint32_t>(meta, 8);
  root_ = number_at<std::uint64_t>(meta, 16);
  pages_ = number_at<std::uint64_t>(meta, 40);
  if (!std::has_single_bit(page_bytes_) || page_bytes_ < 512 || page_bytes_ > 65'536)
    return damaged(at, "the page size is invalid");
  return {};
}

storage::result<void> bolt_reader::walk(const visitor& v, std::string_view only) {
  seen_.assign(pages_, false);
  const visitor buckets = [&](const pair& b) {
    return only.empty() || b.key == only ? walk_bucket(b, v) : storage::result<void>();
  };
  tree top{buckets};
  return walk_page(root_, 0, top);
}

storage::result<void> bolt_reader::walk_bucket(const pair& bucket, const visitor& v) {
  if (bucket.value.size() < bucket_head_bytes) return damaged(bucket.value_at, "a bucket is too short");
  const visitor named = [&](const pair& p) { return v({bucket.key, p.key, p.value, p.value_at}); };
  if (auto begun = named({}); !begun) return begun;
  tree t{named};
  if (const auto root = number_at<std::uint64_t>(bucket.value, 0); root != 0) return walk_page(root, 0, t);
  return walk_node(bucket.value.substr(bucket_head_bytes), bucket.value_at + bucket_head_bytes, 0, t);
}

storage::result<void> bolt_reader::walk_page(std::uint64_t id, unsigned depth, tree& t) {
  if (id >= pages_ || depth > tree_depth_max)
    return damaged(0, std::format("the tree has an invalid reference to page {}", id));
  const std::uint64_t at = id * page_bytes_;
  std::string node(page_bytes_, '\0');
  if (auto read = storage::read_exactly(*file_, at, room_in(node)); !read) return read;
  const std::uint64_t count = std::uint64_t{1} + number_at<std::uint32_t>(node, 12);
  if (number_at<std::uint64_t>(node, 0) != id || count > pages_ - id || count * page_bytes_ > node_bytes_max)
    return damaged(at, "a page has an invalid header");
  for (std::uint64_t i = id; i < id + count; ++i) {
    if (seen_[i]) return damaged(at, "the tree uses a page twice");
    seen_[i] = true;
  }
  node.resize(count * page_bytes_);
  if (auto read = storage::read_exactly(*file_, at + page_bytes_, room_in(node).subspan(page_bytes_)); !read)
    return read;
  return walk_node(node, at, depth, t);
}

storage::result<void> bolt_reader::walk_node(std::string_view node, std::uint64_t at, unsigned depth, tree& t) {
  if (node.size() < page_head_bytes) return damaged(at, "a page is too short");
  const auto kind = number_at<std::uint16_t>(node, 8);
  const std::uint64_t elements_end = page_head_bytes + number_at<std::uint16_t>(node, 10) * element_bytes;
  if ((kind != branch_page && kind != leaf_page) || elements_end > node.size())
    return damaged(at, "a page is no branch and no leaf");
  std::uint64_t used = elements_end; // pairs must not overlap, or a small file could fill the memory
  for (std::uint64_t e = page_head_bytes; e < elements_end; e += element_bytes) {
    if (kind == branch_page) {
      if (auto below = walk_page(number_at<std::uint64_t>(node, e + 8), depth + 1, t); !below) return below;
      continue;
    }
    const std::uint64_t key_at = e + number_at<std::uint32_t>(node, e + 4);
    const std::uint64_t value_at = key_at + number_at<std::uint32_t>(node, e + 8);
    const std::uint64_t end = value_at + number_at<std::uint32_t>(node, e + 12);
    if (key_at < used || end > node.size()) return damaged(at + e, "a pair is out of its place");
    used = end;
    const std::string_view key = node.substr(key_at, value_at - key_at);
    if (key <= t.last_key) return damaged(at + e, "the keys are out of order");
    t.last_key = key;
    if (auto taken = t.visit({{}, key, node.substr(value_at, end - value_at), at + value_at}); !taken) return taken;
  }
  return {};
}

} // namespace quorumd::etcd_files
