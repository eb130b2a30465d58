#include "daemon/client/queue_place.hpp"

#include "consensus/types/hex.hpp"

#include <format>
#include <utility>

namespace quorumd::client {
namespace {

kv::compare created_at(std::string_view key, revision r) {
  return {.key = key,
          .range_end = {},
          .target = kv::compare_target::create,
          .number = static_cast<std::int64_t>(r.value()),
          .value = {}};
}

/// Whether the key ends with the id of a lease. Shorter or decimal numbers are more likely containers or times.
bool names_lease(std::string_view key) {
  if (key.ends_with(release_suffix)) key.remove_suffix(release_suffix.size());
  const std::string_view id = key.substr(key.rfind('/') + 1);
  return id.size() >= 13 && id.size() <= 16 && id.find_first_not_of("0123456789abcdef") == std::string_view::npos &&
         id.find_first_of("abcdef") != std::string_view::npos;
}

} // namespace

std::string without_lease(std::string_view key) {
  return std::format("the key {} has no lease, so it never expires. A mirror, link or import may have copied it. "
                     "Delete it if its owner has stopped and no mirror still writes here",
                     key);
}

name_queue::name_queue(std::string_view name)
    : prefix_(std::string(name) + "/")
    , end_(kv::prefix_end(prefix_)) {}

kv::range_request name_queue::holder() const {
  return {.key = prefix_,
          .range_end = end_,
          .limit = 1,
          .target = kv::sort_target::create,
          .order = kv::sort_order::ascend};
}

queue_place::queue_place(std::string_view name, std::string value, lease_id lease)
    : queue_(name)
    , key_(queue_.prefix() + short_hex(lease.value()))
    , release_key_(key_ + std::string(release_suffix))
    , value_(std::move(value))
    , lease_(lease) {}

kv::command queue_place::enter() const {
  kv::txn t;
  t.compares.push_back(created_at(key_, {}));
  t.success.push_back({kv::put{.key = key_, .value = value_, .lease = lease_}});
  t.failure.push_back({kv::range_request{.key = key_, .range_end = {}}});
  return t;
}

void queue_place::entered(revision at, const std::optional<named_key>& earlier) {
  created_ = earlier ? earlier->created : at;
  other_value_ = earlier && earlier->value != value_;
}

std::optional<kv::command> queue_place::replace_value() const {
  if (!other_value_) return std::nullopt;
  kv::txn t;
  t.compares.push_back(created_at(key_, created_));
  t.success.push_back({kv::put{.key = key_, .value = value_, .lease = lease_}});
  return t;
}

kv::command queue_place::look() const {
  kv::txn t;
  t.success.push_back({kv::range_request{.key = queue_.prefix(),
                                         .range_end = queue_.end(),
                                         .limit = 1,
                                         .keys_only = true,
                                         .target = kv::sort_target::create,
                                         .order = kv::sort_order::descend,
                                         .max_create_revision = created_.prev()}});
  t.success.push_back({kv::range_request{.key = key_, .range_end = {}, .keys_only = true}});
  return t;
}

queue_place::standing queue_place::looked(revision at, const std::optional<named_key>& older,
                                          const std::optional<named_key>& own) {
  // A key of the same name that was created later is another call's.
  if (!own || own->created != created_) return standing::lost;
  if (!older) return standing::has_name;
  before_ = older->key;
  watch_from_ = at.next();
  return !older->lease && names_lease(before_) ? standing::blocked : standing::waits;
}

kv::command queue_place::announce_release() const {
  kv::txn t;
  t.compares.push_back(created_at(key_, created_));
  t.success.push_back({kv::put{.key = release_key_, .value = {}, .lease = lease_}});
  return t;
}

std::optional<queue_place::named_key> first_key(const kv::txn_reply& r, std::size_t response) {
  const auto* range =
      response < r.responses.size() ? std::get_if<kv::range_reply>(&r.responses[response].what) : nullptr;
  if (range == nullptr || range->kvs.empty()) return std::nullopt;
  const kv::key_value_view& v = range->kvs.front();
  return queue_place::named_key{.key = v.key, .created = v.create_revision, .value = v.value, .lease = v.lease};
}

} // namespace quorumd::client
