#pragma once
// The clients of one store in bench_large: their keys, and their calls.

#include "tests/bench/peers/grpc_connection.hpp"
#include "tests/bench/peers/kubernetes.hpp"
#include "tests/bench/peers/objects.hpp"
#include "tests/bench/peers/workload.hpp"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <deque>
#include <random>

namespace quorumd::peers {

/// The results of one phase, over all stores.
struct tally {
  metrics::fine_histogram update_us; ///< with the updates that failed
  metrics::fine_histogram page_us;
  std::size_t in_flight = 0;
  std::size_t updates = 0;
  std::size_t updated_bytes = 0; ///< keys and values
  std::size_t lists = 0;
  std::size_t compactions = 0;
  std::size_t failed = 0;
  std::int64_t events_due = 0; ///< negative while events are ahead of the answers
};

enum class resource { object, lease };
enum class content { pods, random };

class large_store {
 public:
  static constexpr std::size_t namespaces = object_maker::namespaces;

  large_store(std::vector<sockaddr_in> addresses, std::size_t objects, std::size_t leases, content kind,
              object_maker& values, tally& results)
      : addresses_(std::move(addresses))
      , objects_(objects)
      , leases_(leases)
      , content_(kind)
      , values_(values)
      , results_(results) {}

  /// Each digit is the index of a member.
  void connect(std::string_view members) {
    for (const char digit : members) {
      const auto index = static_cast<std::size_t>(digit - '0');
      if (index >= addresses_.size()) fail(std::string("there is no member ") + digit, 64);
      members_.emplace_back(addresses_[index]);
    }
  }
  void disconnect() {
    members_.clear();
    watchers_ = 0;
  }
  std::deque<grpc_connection>& members() { return members_; }

  /// Watches both prefixes at each member.
  void watch() {
    for (grpc_connection& member : members_)
      for (const std::string_view prefix : {object_maker::pod_prefix, lease_prefix})
        member.open_stream(
            "/etcdserverpb.Watch/Watch", framed(watch_of(std::string(prefix), newest_ + 1)),
            [this](std::string_view m) { count_events(m); }, [this](const std::string& why) { count_failure(why); });
    watchers_ = std::ssize(members_);
  }

  /// Creates or updates the next key. Returns false if its last update is still in flight.
  [[nodiscard]] bool update(resource r, steady_clock::time_point due) {
    key_ring& ring = r == resource::lease ? leases_ : objects_;
    key_state& key = ring.next();
    if (std::exchange(key.in_flight, true)) return false;
    ++ring.turn;
    send_update(r, key, due);
    return true;
  }

  /// Lists the next namespace in pages, unless a list is in flight.
  void list() {
    if (std::exchange(is_listing_, true)) return;
    const std::string prefix = object_maker::prefix_of_namespace(lists_++);
    page_.set_key(prefix);
    page_.set_range_end(end_of_prefix(prefix));
    page_.set_limit(page_keys);
    page_.set_revision(0);
    read_page(0);
  }

  /// Compacts up to the revision that was current at the last call, unless a compaction is in flight.
  void compact() {
    if (is_compacting_) return;
    pb::CompactionRequest request;
    request.set_revision(std::exchange(compacts_to_, newest_));
    if (request.revision() == std::exchange(compacted_, request.revision())) return;
    is_compacting_ = true;
    const auto take = [this](std::string_view) {
      ++results_.compactions;
      is_compacting_ = false;
    };
    call("/etcdserverpb.KV/Compact", request, take, [this] { is_compacting_ = false; });
  }

 private:
  static constexpr std::string_view lease_prefix = "/registry/leases/kube-node-lease/";
  static constexpr std::int64_t page_keys = 500;
  static constexpr std::size_t failures_shown = 3;

  struct key_state {
    std::int64_t revision = 0; ///< 0 before the key exists
    std::uint32_t number = 0;
    std::uint32_t version = 0; ///< the next one to write
    bool in_flight = false;
  };
  /// The keys are created in their order, as the pods of a workload are. Then they take turns in a random order.
  struct key_ring {
    explicit key_ring(std::size_t size)
        : keys(size)
        , order(size) {
      for (std::uint32_t i = 0; i < size; ++i) order[i] = keys[i].number = i;
      std::ranges::shuffle(order, std::mt19937_64(size));
    }
    key_state& next() { return keys[turn < keys.size() ? turn : order[turn % keys.size()]]; }

    std::vector<key_state> keys;
    std::vector<std::uint32_t> order;
    std::size_t turn = 0;
  };

  static std::uint64_t us_since(steady_clock::time_point begin) {
    return (steady_clock::now() - begin) / std::chrono::microseconds(1);
  }

  void count_failure(const std::string& why) {
    if (results_.failed++ < failures_shown) std::fprintf(stderr, "bench_large: %s\n", why.c_str());
  }

  void call(const char* path, const google::protobuf::MessageLite& request, auto on_answer, auto on_failure) {
    ++results_.in_flight;
    members_[calls_++ % members_.size()].call(
        path, request,
        [this, on_answer](std::string_view m) {
          --results_.in_flight;
          on_answer(m);
        },
        [this, on_failure](const std::string& why) {
          --results_.in_flight;
          count_failure(why);
          on_failure();
        });
  }

  void send_update(resource r, key_state& key, steady_clock::time_point due) {
    const bool is_lease = r == resource::lease;
    const std::string name =
        is_lease ? std::string(lease_prefix) + "node-" + std::to_string(key.number) : object_maker::pod_key(key.number);
    const std::string& value = is_lease                    ? values_.lease(key.number, key.version)
                               : content_ == content::pods ? values_.pod(key.number, key.version)
                                                           : values_.random(key.number, key.version);
    set_update(txn_, name, key.revision, value);
    const auto finish = [this, r, &key, due] {
      if (key.revision == 0) return send_update(r, key, due); // the fill must create every key
      key.in_flight = false;
      results_.update_us.record(us_since(due));
    };
    const auto take = [this, r, &key, due, finish, bytes = name.size() + value.size()](std::string_view m) {
      parse_into(answer_, m);
      if (!answer_.succeeded()) { // a failed update took effect
        if (answer_.responses().empty() || answer_.responses(0).response_range().kvs().empty()) fail("a key is lost");
        key.revision = answer_.responses(0).response_range().kvs(0).mod_revision();
        return send_update(r, key, due);
      }
      key.revision = answer_.header().revision();
      newest_ = std::max(newest_, key.revision);
      ++key.version;
      ++results_.updates;
      results_.updated_bytes += bytes;
      results_.events_due += watchers_;
      finish();
    };
    call("/etcdserverpb.KV/Txn", txn_, take, finish);
  }

  void read_page(std::size_t keys_before) {
    const auto take = [this, keys_before, begin = steady_clock::now()](std::string_view m) {
      results_.page_us.record(us_since(begin));
      parse_into(page_answer_, m);
      const std::size_t keys = keys_before + page_answer_.kvs().size();
      if (page_answer_.more() && keys > keys_before) {
        if (page_.revision() == 0) page_.set_revision(page_answer_.header().revision());
        page_.set_key(page_answer_.kvs().rbegin()->key() + '\0');
        return read_page(keys);
      }
      if (keys != objects_.keys.size() / namespaces) fail("a list has a wrong number of keys: " + std::to_string(keys));
      ++results_.lists;
      is_listing_ = false;
    };
    call("/etcdserverpb.KV/Range", page_, take, [this] { is_listing_ = false; });
  }

  /// Skips the content of events, which is most of the traffic. Each field of a response is a number or has a length.
  void count_events(std::string_view message) {
    constexpr std::uint32_t has_length = 2;
    google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                              static_cast<int>(message.size()));
    while (const std::uint32_t tag = in.ReadTag()) {
      std::uint64_t number = 0;
      if (!in.ReadVarint64(&number) || (tag % 8 == has_length && !in.Skip(static_cast<int>(number))))
        fail("cannot parse the response of a watch");
      if (tag / 8 == pb::WatchResponse::kEventsFieldNumber) --results_.events_due;
      if (tag / 8 == pb::WatchResponse::kCanceledFieldNumber && number != 0) count_failure("a watch was cancelled");
    }
  }

  const std::vector<sockaddr_in> addresses_;
  key_ring objects_;
  key_ring leases_;
  const content content_;
  object_maker& values_;
  tally& results_;
  std::deque<grpc_connection> members_;
  std::int64_t watchers_ = 0; ///< the number of events for one update
  std::size_t calls_ = 0;
  std::size_t lists_ = 0;
  bool is_listing_ = false;
  bool is_compacting_ = false;
  std::int64_t newest_ = 0;
  std::int64_t compacts_to_ = 0;
  std::int64_t compacted_ = 0;

  // These messages keep their memory between calls.
  pb::TxnRequest txn_;
  pb::TxnResponse answer_;
  pb::RangeRequest page_;
  pb::RangeResponse page_answer_;
};

} // namespace quorumd::peers
