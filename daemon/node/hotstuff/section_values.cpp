#include "daemon/node/hotstuff/section_values.hpp"

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <memory>
#include <string_view>
#include <type_traits>
#include <variant>

namespace quorumd::node {
namespace {

/// Writes each number as u64, and each alternative after its name. So the output has at least a third of the file's
/// size, which report_board relies on. A sender could forge any value that is missing here. The structured bindings
/// therefore fail to compile when the state gets a new field, which needs a new level.
class value_writer {
 public:
  value_writer(hotstuff::byte_writer& to, kv::snapshot_section kind)
      : to_(to)
      , kind_(static_cast<std::uint16_t>(kind)) {}

  [[nodiscard]] bool add(const auto& value) {
    to_.put(kind_);
    one(value);
    return is_possible_;
  }

 private:
  void put(const auto&... all) { (one(all), ...); }
  void list(const auto& all) {
    put(all.size());
    for (const auto& each : all) one(each);
  }

  template <class T>
    requires std::integral<T> || std::is_enum_v<T>
  void one(T number) {
    to_.put(static_cast<std::uint64_t>(number));
  }
  template <class Tag>
  void one(strong_u64<Tag> number) {
    to_.put(number);
  }
  void one(std::string_view text) { to_.put(text); }
  template <class... Kinds>
  void one(const std::variant<Kinds...>& v) {
    std::visit([this](const auto& each) { this->one(each); }, v);
  }

  void one(const kv::snapshot_header& v) {
    // The settings have a section of their own, and state_builder drops the times of a common snapshot.
    const auto& [applied, current, compacted, settings, level, time_ms, hash, unasked, lacks_floor, is_lenient,
                 timelines, times] = v;
    put(applied, current, compacted, level, time_ms, hash, unasked, lacks_floor, is_lenient);
    list(timelines);
  }
  void one(const kv::timeline& v) {
    const auto& [id, first] = v;
    put(id, first);
  }
  void one(const kv::settings& v) {
    const auto& [keep_revisions, history_bytes_max, quota_bytes, keep_for_ms] = v;
    put(keep_revisions, history_bytes_max, quota_bytes, keep_for_ms);
  }

  // --- accounts, which a backup brings ---
  void one(const kv::account_item::status& v) {
    const auto& [enabled, changes] = v;
    put("status", enabled, changes);
  }
  void one(const kv::account_item::user& v) {
    const auto& [name, password, added, password_set] = v;
    put("user", name, password, added, password_set);
  }
  void one(const kv::account_item::role& v) {
    const auto& [name] = v;
    put("role", name);
  }
  void one(const kv::account_item::grant& v) {
    const auto& [user, role] = v;
    put("grant", user, role);
  }
  void one(const kv::account_item::permission& v) {
    const auto& [role, type, key, range_end] = v;
    put("permission", role, type, key, range_end);
  }
  void one(const kv::account_item::token& v) {
    const auto& [digest, user, made, idle_ms_max, used_ms] = v;
    put("token", digest, user, made, idle_ms_max, used_ms);
  }

  // --- sessions and their answers ---
  void one(const kv::session_record& v) {
    const auto& [id, idle_ms_max, used_ms, answered, user, kept, derived_bytes] = v;
    put(id, idle_ms_max, used_ms, answered, user);
    list(kept);
  }
  void one(const kv::kept_answer& v) {
    const auto& [sequence, after, what] = v;
    put(sequence, after, what);
  }
  void one(const kv::kept_answer::plain_put&) { put("plain put"); }
  void one(const kv::kept_answer::not_kept&) { put("not kept"); }
  void one(const kv::error& v) { put("error", v.code(), v.bound()); }
  void one(const std::shared_ptr<const kv::owned_reply>& v) { put("reply", v->get().revision, v->get().body); }
  void one(const kv::key_value_view& v) { put(v.key, v.value, v.create_revision, v.mod_revision, v.version, v.lease); }
  void one(const kv::operation_reply& v) { put(v.what); }
  void one(const kv::put_reply& v) {
    put("put", v.prev.has_value());
    if (v.prev) put(*v.prev);
  }
  void one(const kv::range_reply& v) {
    put("range", v.revision, v.count, v.more, v.digest);
    list(v.kvs);
  }
  void one(const kv::delete_range_reply& v) {
    put("delete", v.deleted);
    list(v.prev);
  }
  void one(const kv::txn_reply& v) {
    put("txn", v.succeeded);
    list(v.responses);
  }
  void one(const kv::lease_answer& v) {
    put("lease", v.id, v.ttl_s, v.granted_ttl_s, v.more);
    list(v.keys);
    list(v.leases);
  }
  void one(const kv::grant_lease_reply& v) { put("grant", v.id, v.ttl_s); }
  void one(const kv::open_session_reply& v) { put("session", v.session); }
  void one(const kv::configure_reply& v) { put("configure", v.now); }
  void one(const kv::compact_reply&) { put("compact"); }
  void one(const kv::done_reply&) { put("done"); }
  void one(const kv::log_in_reply&) { is_possible_ = false; }
  void one(const kv::auth_answer&) { is_possible_ = false; }
  void one(const kv::standby_answer&) { is_possible_ = false; }

  hotstuff::byte_writer& to_;
  const std::uint16_t kind_;
  bool is_possible_ = true;
};

} // namespace

bool put_values(hotstuff::byte_writer& to, const kv::snapshot_section_view& section) {
  value_writer values(to, section.kind);
  const auto add = [&](const auto& decoded) { return decoded && values.add(*decoded); };
  switch (section.kind) {
  case kv::snapshot_section::state:
    return add(kv::decode_snapshot_header(section.body));
  case kv::snapshot_section::settings:
    return add(kv::decode_snapshot_settings(section.body));
  case kv::snapshot_section::session:
    return add(kv::decode_snapshot_session(section.body));
  case kv::snapshot_section::members: // little-endian fields without gaps already
    to.put(static_cast<std::uint16_t>(section.kind), section.body);
    return true;
  case kv::snapshot_section::accounts: {
    const auto items = kv::decode_snapshot_accounts(section.body);
    return items && std::ranges::all_of(*items, [&](const kv::account_item& i) { return values.add(i.what); });
  }
  case kv::snapshot_section::standby: { // the backup of a promoted standby brings it. No command depends on it
    const auto standby = kv::decode_snapshot_standby(section.body);
    return standby && standby->head.phase == kv::standby_phase::none && standby->staged.empty();
  }
  default:
    return false;
  }
}

} // namespace quorumd::node
