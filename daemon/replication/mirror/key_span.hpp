#pragma once

#include "daemon/replication/mirror/remote.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::mirror {

/// Reads the keys with one prefix in a cluster, except marks. A key without the prefix is called a name.
class key_span {
 public:
  explicit key_span(const side& s);

  [[nodiscard]] remote& cluster() { return cluster_; }
  [[nodiscard]] const std::string& prefix() const { return prefix_; }
  [[nodiscard]] const pb::RangeRequest& all() const { return all_; }
  [[nodiscard]] bool has(std::string_view key) const {
    return key.starts_with(prefix_) && std::ranges::none_of(left_out, [key](auto own) { return key.starts_with(own); });
  }

  /// The cluster's revision now. Throws start_over if `readable` is compacted.
  std::int64_t revision(std::int64_t readable = 0);
  /// False if the cluster has compacted that revision.
  [[nodiscard]] bool is_readable(std::int64_t at);
  /// A hash of the cluster's id and the prefix. A restored cluster may have the same one.
  [[nodiscard]] std::uint64_t identity();
  /// Revision 0 is the current one.
  [[nodiscard]] std::int64_t count(std::int64_t at);
  /// Whether a key that exists at that revision was written after `since`.
  [[nodiscard]] bool has_newer(std::int64_t since, std::int64_t at);
  /// Whether the keys differ between these two revisions.
  [[nodiscard]] bool has_changed(std::int64_t since, std::int64_t at);
  /// Whether a key exists between these two names.
  [[nodiscard]] bool has_between(const std::string& first, const std::string& last, std::int64_t at);

 private:
  [[nodiscard]] std::int64_t count(const std::string& key, const std::string& end, std::int64_t at);

  remote cluster_;
  const std::string prefix_;
  pb::RangeRequest all_;
  std::vector<pb::RangeRequest> parts_; ///< all keys, without the marks
};

/// Reads the beginnings of ranges, and learns how many keys make a page of about 8 MiB.
class page_reader {
 public:
  explicit page_reader(remote& cluster)
      : cluster_(cluster) {}

  /// The page is valid until the next call.
  const pb::RangeResponse& read(pb::RangeRequest range);
  [[nodiscard]] const pb::RangeResponse& page() const { return page_; }

 private:
  remote& cluster_;
  std::int64_t limit_ = 16;
  pb::RangeResponse page_;
};

/// Walks over those keys in order, in pages. Revision 0 reads each page at the current one.
class key_walk {
 public:
  key_walk(key_span& keys, std::int64_t at);

  [[nodiscard]] bool done() const { return at_ == pages_.page().kvs_size(); }
  [[nodiscard]] const mvccpb::KeyValue& pair() const { return pages_.page().kvs(at_); }
  [[nodiscard]] std::string_view name() const { return std::string_view(pair().key()).substr(keys_.prefix().size()); }
  void next();

 private:
  void read_page();

  key_span& keys_;
  pb::RangeRequest request_;
  page_reader pages_;
  int at_ = 0;
};

/// Walks over the names that exist in the source, in the copy, or in both.
class pair_walk {
 public:
  pair_walk(key_span& source, std::int64_t source_at, key_span& copy, std::int64_t copy_at);

  [[nodiscard]] bool done() const { return wanted_.done() && there_.done(); }
  [[nodiscard]] bool copy_is_done() const { return there_.done(); }
  [[nodiscard]] std::string_view name() const { return order_ <= 0 ? wanted_.name() : there_.name(); }
  /// The key in the source, and in the copy. Null if that side lacks it.
  [[nodiscard]] const mvccpb::KeyValue* wanted() const { return order_ <= 0 ? &wanted_.pair() : nullptr; }
  [[nodiscard]] const mvccpb::KeyValue* there() const { return order_ >= 0 ? &there_.pair() : nullptr; }
  [[nodiscard]] bool has_same_value() const { return order_ == 0 && wanted()->value() == there()->value(); }
  void next();

 private:
  [[nodiscard]] int order() const;

  key_walk wanted_;
  key_walk there_;
  int order_ = order();
};

} // namespace quorumd::mirror
