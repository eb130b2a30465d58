#include "tests/sim/usage/stalled_reader.hpp"

#include "rpc.pb.h"

#include <array>
#include <string>

namespace quorumd::sim {

using namespace std::chrono_literals;
namespace pb = etcdserverpb;

void stalled_reader::begin() {
  host_.spawn([this] { return run(); });
  if (!host_.until([this] { return has_begun_; }, 10 * stall_most_)) cluster_.complain("a few puts do not end");
}

coro::task<void> stalled_reader::run() {
  channel::target to = channel::to_default(cluster_, member_);
  to.window = random_.pick(std::array<std::uint32_t, 3>{1000, 20'000, 65'535});
  channel by(host_, to);
  const auto first_revision = static_cast<std::int64_t>(cluster_.changes().history().last());
  pb::PutRequest put;
  pb::PutResponse written;
  for (int n = 0; n != 12; ++n) {
    put.set_key("unread/" + std::to_string(n));
    put.set_value(std::string(random_.between(1, 50'000), 'u'));
    co_await insist(by, etcd_method::put, put, written);
  }
  pb::LeaseGrantRequest grant;
  grant.set_ttl(4 * stall_most_ / 1s);
  pb::LeaseGrantResponse granted;
  co_await insist(by, etcd_method::lease_grant, grant, granted);

  channel deaf(host_, to);
  deaf.stop_reading();
  for (channel* const c : {&by, &deaf}) ask_for_much(*c, first_revision);
  has_begun_ = true;

  put.set_value("small");
  pb::RangeRequest get;
  get.set_key(put.key());
  pb::RangeResponse found;
  pb::LeaseKeepAliveRequest renewal;
  renewal.set_id(granted.id());
  pb::LeaseKeepAliveResponse renewed;
  while (is_running()) {
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), 4s));
    co_await insist(by, etcd_method::put, put, written);
    co_await insist(by, etcd_method::range, get, found);
    co_await insist(by, etcd_method::lease_keep_alive, renewal, renewed);
    if (is_running() && renewed.ttl() <= 0) cluster_.complain("a client with unread answers has lost its lease");
  }
}

coro::task<void> stalled_reader::insist(channel& by, etcd_method m, const channel::message& request,
                                        channel::message& response) {
  for (const coro::time_point deadline = host_.clock().now() + stall_most_; is_running();) {
    check_memory();
    if (host_.clock().now() > deadline)
      host_.complain(std::string(api::etcd::path_of(m)) + " beside unread answers at " + name_of(member_),
                     "it has failed for " + std::to_string(stall_most_ / 1s) + " s: " + by.error().text);
    const bool is_answered = co_await by.call(m, request, response);
    if (is_answered) co_return;
    co_await host_.loop().timers().sleep_for(200ms);
  }
}

void stalled_reader::ask_for_much(channel& by, std::int64_t first_revision) {
  pb::RangeRequest range;
  range.set_key("unread/");
  range.set_range_end("unread0");
  pb::WatchRequest watch;
  watch.mutable_create_request()->set_key(range.key());
  watch.mutable_create_request()->set_range_end(range.range_end());
  watch.mutable_create_request()->set_start_revision(first_revision);
  if (random_.coin()) by.begin_unread(etcd_method::snapshot, pb::SnapshotRequest());
  for (std::uint64_t n = random_.between(10, 80); n != 0; --n) {
    if (random_.below(3) == 0)
      by.begin_unread(etcd_method::watch, watch);
    else
      by.begin_unread(random_.coin() ? etcd_method::range_stream : etcd_method::range, range);
  }
}

void stalled_reader::check_memory() {
  const std::size_t queue = cluster_.the_plan().port.session.queue_bytes_max;
  const std::size_t headroom = (std::size_t{2} << 20) + queue / 8; // for small answers
  const std::size_t held = cluster_.the_process(member_).port().held_bytes();
  if (held > 2 * (queue + headroom))
    host_.complain(name_of(member_), "it holds " + std::to_string(held) + " bytes for two connections");
}

} // namespace quorumd::sim
