#include "daemon/api/etcd/calls/multi_step_call.hpp"
#include "daemon/api/etcd/encoding/paged_answer.hpp"
#include "daemon/api/etcd/encoding/responses.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "rpc.pb.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>

namespace quorumd::api::etcd {
namespace {

/// Gathers the leader's replies into one message, because its length is sent first and leases have no history. The
/// message counts as a request of its client.
class lease_pages_call final : public multi_step_call {
 public:
  explicit lease_pages_call(const call_request& r)
      : multi_step_call(r)
      , what_(r.head().what) {}

 private:
  coro::task<void> serve(std::string message) override {
    kv::lease_question first{.what = kv::lease_question::kind::list};
    if (what_ == method::lease_time_to_live) {
      etcdserverpb::LeaseTimeToLiveRequest r;
      if (!parse(message, r)) co_return;
      first = {
          .what = kv::lease_question::kind::time, .id = lease_id(static_cast<std::uint64_t>(r.id())), .keys = true};
    }
    const bool is_whole = co_await gather(first);
    if (is_whole) co_await send_message();
    memory_.release(); // the call stays until its client has read the end
  }

  coro::task<bool> gather(kv::lease_question q) {
    for (std::string last_key;;) {
      q.after = last_key;
      steps().write(q, method::result);
      const bool came = co_await steps().answered();
      if (!came) co_return false;
      const staged_result page = staged_result::in(steps().answer());
      const auto* const a = std::get_if<kv::lease_answer>(&page.reply.body);
      const bool is_stuck = a == nullptr || (a->more && (q.keys ? a->keys.empty() : !a->continues_after()));
      if (is_stuck || !add(page, *a)) {
        steps().fail(lease_too_large());
        co_return false;
      }
      if (!a->more) co_return true;
      if (q.keys)
        last_key = a->keys.back();
      else
        q.id = a->continues_after();
    }
  }

  /// False: the client may not have that much memory.
  bool add(const staged_result& page, const kv::lease_answer& a) {
    if (a.ttl_s < 0) message_.clear(); // the lease has ended meanwhile
    wire::byte_buffer fields(0);
    if (message_.empty()) {
      fields.append(std::array<std::byte, prefix_bytes>{});
      response_writer().append(fields, page.header, page.reply, what_);
    } else {
      append_lease_items(fields, a);
    }
    service& s = steps().the_service();
    if (memory_.amount() + fields.size() > s.options().queue_bytes_max || !s.admission().may_buffer(fields.size()))
      return false;
    memory_.grow(fields.size());
    message_.append(fields.bytes());
    return true;
  }

  coro::task<void> send_message() {
    write_prefix(message_.at(0), message_.size() - prefix_bytes);
    for (std::size_t sent = 0; sent < message_.size(); sent += answer_page_bytes) {
      const bool is_drained = co_await steps().drained(answer_page_bytes);
      if (!is_drained) co_return;
      steps().add(message_.bytes().subspan(sent, std::min(answer_page_bytes, message_.size() - sent)));
      last_sent_at_ = steps().the_service().loop().now();
    }
    steps().finish();
  }

  void tick(coro::time_point now) override {
    if (last_sent_at_ != coro::time_point() && now - last_sent_at_ >= unread_answer_timeout) fail(answer_not_read());
    multi_step_call::tick(now);
  }

  const method what_;
  wire::byte_buffer message_{0};
  reservation memory_{steps().the_service().budget().request_bytes};
  coro::time_point last_sent_at_;
};

} // namespace

void serve_lease_pages(const call_request& r) {
  multi_step_call::start(r, std::make_shared<lease_pages_call>(r));
}

} // namespace quorumd::api::etcd
