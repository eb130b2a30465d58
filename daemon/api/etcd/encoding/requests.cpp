#include "daemon/api/etcd/encoding/requests.hpp"

#include "daemon/api/etcd/encoding/message_reader.hpp"
#include "daemon/kv/codec/command_codec.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

// Each read() adds to its result, because protobuf allows a message in several parts. Later values replace earlier
// ones.
namespace quorumd::api::etcd {
namespace {

/// etcd treats negative numbers as 0.
std::uint64_t from_zero(std::int64_t v) {
  return v > 0 ? static_cast<std::uint64_t>(v) : 0;
}

/// Numbers beyond every possible revision stay beyond, but within the range that members can read.
revision revision_of(std::int64_t v) {
  return revision(std::min(from_zero(v), number_max));
}

/// A negative bound matches no key: every key is newer than revision 1, that of the empty store.
revision upper_bound_of(std::int64_t v) {
  return v >= 0 ? revision_of(v) : revision(1);
}

template <class Enumerator>
Enumerator within_a_byte(std::int32_t v) {
  return static_cast<Enumerator>(std::clamp(v, -1, 255));
}

bool read(message_reader r, client::range_read& to) {
  kv::range_request& q = to.request;
  while (r.next()) {
    if (r.is_text(1)) q.key = r.text();
    if (r.is_text(2)) q.range_end = r.text();
    if (r.is_number(3)) q.limit = from_zero(r.number());
    if (r.is_number(4)) q.revision = revision_of(r.number());
    if (r.is_number(5)) q.order = within_a_byte<kv::sort_order>(r.enumerator());
    if (r.is_number(6)) q.target = within_a_byte<kv::sort_target>(r.enumerator());
    if (r.is_number(7)) to.serializable = r.flag();
    if (r.is_number(8)) q.keys_only = r.flag();
    if (r.is_number(9)) q.count_only = r.flag();
    if (r.is_number(10)) q.min_mod_revision = revision_of(r.number());
    if (r.is_number(11)) q.max_mod_revision = upper_bound_of(r.number());
    if (r.is_number(12)) q.min_create_revision = revision_of(r.number());
    if (r.is_number(13)) q.max_create_revision = upper_bound_of(r.number());
  }
  return r.good();
}

bool read(message_reader r, kv::put& to) {
  while (r.next()) {
    if (r.is_text(1)) to.key = r.text();
    if (r.is_text(2)) to.value = r.text();
    if (r.is_number(3)) to.lease = lease_id(static_cast<std::uint64_t>(r.number()));
    if (r.is_number(4)) to.prev_kv = r.flag();
    if (r.is_number(5)) to.ignore_value = r.flag();
    if (r.is_number(6)) to.ignore_lease = r.flag();
  }
  return r.good();
}

bool read(message_reader r, kv::delete_range& to) {
  while (r.next()) {
    if (r.is_text(1)) to.key = r.text();
    if (r.is_text(2)) to.range_end = r.text();
    if (r.is_number(3)) to.prev_kv = r.flag();
  }
  return r.good();
}

bool read(message_reader r, kv::compact& to) {
  while (r.next())
    if (r.is_number(1)) to.revision = revision_of(r.number());
  return r.good();
}

// --- transactions ---

enum compare_result : std::int32_t { equal, greater, less, not_equal };
enum compare_target : std::int32_t { version, create, mod, value, lease };

/// An etcdserverpb.Compare.
struct raw_compare {
  std::string_view key;
  std::string_view range_end;
  std::int32_t result = 0;
  std::int32_t target = 0;
  std::optional<std::int32_t> kind; ///< the target that the operand is for
  std::int64_t number = 0;
  std::string_view value;

  [[nodiscard]] bool knows_result() const { return result >= equal && result <= not_equal; }
  [[nodiscard]] bool knows_target() const { return target >= version && target <= lease; }
};

bool read(message_reader r, raw_compare& to) {
  const auto take_number = [&](std::int32_t kind) {
    to.kind = kind;
    to.number = r.number();
  };
  while (r.next()) {
    if (r.is_number(1)) to.result = r.enumerator();
    if (r.is_number(2)) to.target = r.enumerator();
    if (r.is_text(3)) to.key = r.text();
    if (r.is_number(4)) take_number(version);
    if (r.is_number(5)) take_number(create);
    if (r.is_number(6)) take_number(mod);
    if (r.is_number(8)) take_number(lease);
    if (r.is_text(64)) to.range_end = r.text();
    if (!r.is_text(7)) continue;
    to.kind = value;
    to.value = r.text();
  }
  return r.good();
}

/// Does what etcd does for unknown values. It compares an unknown target as 0 with 0. An unknown relation holds, except
/// for the value of a missing key. Versions are never negative, and the version of a missing key is 0.
kv::compare unknown_compare_of(const raw_compare& c) {
  const bool never = c.knows_result() && c.result != equal;
  const bool by_value = !c.knows_result() && c.target == value;
  return {.key = c.key,
          .range_end = c.range_end,
          .target = kv::compare_target::version,
          .relation = never ? kv::compare_relation::less : kv::compare_relation::greater,
          .number = by_value ? 0 : -1,
          .value = {}};
}

/// An operand for another target counts as 0.
kv::compare compare_of(const raw_compare& c) {
  if (!c.knows_result() || !c.knows_target()) return unknown_compare_of(c);
  return {.key = c.key,
          .range_end = c.range_end,
          .target = static_cast<kv::compare_target>(c.target),
          .relation = static_cast<kv::compare_relation>(c.result),
          .number = c.kind == c.target && c.target != value ? c.number : 0,
          .value = c.kind == value ? c.value : std::string_view()};
}

void keep_first(std::optional<kv::error>& of, const kv::error& e) {
  if (!of) of = e;
}

/// Counts for a transaction with its nested ones.
struct whole_txn {
  std::size_t items_left = kv::txn_items_max; ///< items that may still be kept
  std::size_t serializable = 0;               ///< number of ranges
  std::size_t linearizable = 0;               ///< the same
};

/// Reads a transaction. It reads to the end even after an error, because the rest may be an invalid message.
class txn_reading {
 public:
  txn_reading(std::size_t depth, whole_txn& whole)
      : depth_(depth)
      , whole_(whole) {
    if (depth_ > kv::txn_depth_max) too_large();
  }

  [[nodiscard]] bool take(message_reader r) {
    while (r.next()) {
      bool good = true;
      if (r.is_text(1)) good = take_compare(r.message());
      if (r.is_text(2)) good = take_operation(r.message(), made_.success, wrong_success_);
      if (r.is_text(3)) good = take_operation(r.message(), made_.failure, wrong_failure_);
      if (!good) return false;
    }
    return r.good();
  }
  [[nodiscard]] kv::result<kv::txn> finish() && {
    for (const auto* wrong : {&too_large_, &wrong_compare_, &wrong_success_, &wrong_failure_})
      if (*wrong) return **wrong;
    return std::move(made_);
  }

 private:
  [[nodiscard]] bool take_compare(message_reader r) {
    raw_compare c;
    if (!read(r, c)) return false;
    if (c.key.empty()) keep_first(wrong_compare_, kv::error(kv::errc::key_not_provided));
    if (keeps_one_more()) made_.compares.push_back(compare_of(c));
    return true;
  }
  [[nodiscard]] bool keeps_one_more() {
    if (whole_.items_left == 0) too_large();
    return whole_.items_left != 0 && whole_.items_left-- != 0;
  }
  void too_large() { too_large_ = kv::error(kv::errc::too_many_operations); }
  [[nodiscard]] bool take_operation(message_reader r, std::vector<kv::operation>& to, std::optional<kv::error>& wrong);

  const std::size_t depth_;
  whole_txn& whole_;
  kv::txn made_;
  std::optional<kv::error> too_large_;
  std::optional<kv::error> wrong_compare_;
  std::optional<kv::error> wrong_success_;
  std::optional<kv::error> wrong_failure_;
};

/// An etcdserverpb.RequestOp. If it has several kinds, the last one counts. Parts of one kind are merged.
using operation_reading =
    std::variant<std::monostate, client::range_read, kv::put, kv::delete_range, std::unique_ptr<txn_reading>>;

template <class Kind>
Kind& kind_of(operation_reading& o) {
  Kind* const same = std::get_if<Kind>(&o);
  return same != nullptr ? *same : o.emplace<Kind>();
}

bool txn_reading::take_operation(message_reader r, std::vector<kv::operation>& to, std::optional<kv::error>& wrong) {
  operation_reading o;
  while (r.next()) {
    bool good = true;
    if (r.is_text(1)) good = read(r.message(), kind_of<client::range_read>(o));
    if (r.is_text(2)) good = read(r.message(), kind_of<kv::put>(o));
    if (r.is_text(3)) good = read(r.message(), kind_of<kv::delete_range>(o));
    if (r.is_text(4)) {
      auto& nested = kind_of<std::unique_ptr<txn_reading>>(o);
      if (!nested) nested = std::make_unique<txn_reading>(depth_ + 1, whole_);
      good = nested->take(r.message());
    }
    if (!good) return false;
  }
  if (!r.good()) return false;
  if (!keeps_one_more()) return true;
  if (to.empty()) to.reserve(2);
  if (const auto* range = std::get_if<client::range_read>(&o)) {
    ++(range->serializable ? whole_.serializable : whole_.linearizable);
    to.push_back({range->request});
  } else if (const auto* put = std::get_if<kv::put>(&o)) {
    to.push_back({*put});
  } else if (const auto* erase = std::get_if<kv::delete_range>(&o)) {
    to.push_back({*erase});
  } else if (auto* nested = std::get_if<std::unique_ptr<txn_reading>>(&o)) {
    auto made = std::move(**nested).finish();
    if (made)
      to.push_back({std::move(*made)});
    else
      keep_first(wrong, made.error());
  } else {
    keep_first(wrong, kv::error(kv::errc::key_not_found));
  }
  return true;
}

/// Nothing: the message is invalid.
template <class Request>
std::optional<Request> request_of(std::string_view message) {
  Request made{};
  if (!read(message_reader(message), made)) return std::nullopt;
  return made;
}

} // namespace

std::optional<client::range_read> read_of(std::string_view range_request) {
  return request_of<client::range_read>(range_request);
}

bool has_revision_filter(std::string_view range_request) {
  constexpr std::uint32_t first_field = 10;
  std::array<bool, 4> is_set{};
  for (message_reader r(range_request); r.next();)
    for (std::uint32_t i = 0; i < is_set.size(); ++i)
      if (r.is_number(first_field + i)) is_set[i] = r.flag();
  return std::ranges::contains(is_set, true);
}

std::optional<kv::put> put_of(std::string_view put_request) {
  return request_of<kv::put>(put_request);
}

std::optional<kv::delete_range> delete_of(std::string_view delete_range_request) {
  return request_of<kv::delete_range>(delete_range_request);
}

std::optional<kv::compact> compact_of(std::string_view compaction_request) {
  return request_of<kv::compact>(compaction_request);
}

std::optional<kv::result<kv::txn>> txn_of(std::string_view txn_request, bool* serializable) {
  whole_txn whole;
  txn_reading t(1, whole);
  if (!t.take(message_reader(txn_request))) return std::nullopt;
  if (serializable != nullptr) *serializable = whole.serializable != 0 && whole.linearizable == 0;
  return std::move(t).finish();
}

} // namespace quorumd::api::etcd
