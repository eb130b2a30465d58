#include "daemon/api/etcd/encoding/paged_answer.hpp"
#include "daemon/api/etcd/encoding/requests.hpp"
#include "daemon/api/etcd/services/services.hpp"
#include "daemon/kv/split_answer.hpp"

#include <cstdint>
#include <format>
#include <memory>
#include <string>
#include <utility>

namespace quorumd::api::etcd {
namespace {

/// Writes a command without its reads, and then lists its answer from the history (kv/split_answer.hpp). The
/// page_sender sends it like any other list.
class large_write final : public long_call {
 public:
  explicit large_write(const call_request& r)
      : service_(r.the_service())
      , output_(r.context().output)
      , id_(r.id())
      , head_(r.head())
      , message_(r.message())
      , memory_(service_.budget().request_bytes.reserve(message_.size())) {}

  /// The first try may have used up its time, so this one has its own.
  void begin() {
    const kv::command whole = command();
    service_.keep_history(number(), whole);
    service_.read_at(service_.loop().now());
    service_.write(number(), slot_of(method::result), service_.limits(head_.timeout), head_.by,
                   kv::without_reads(whole));
  }

  [[nodiscard]] bool intercept(const staged& s) override {
    if (s.kind == staged_kind::begun) has_pages_ = true;
    if (s.kind != staged_kind::result) return false;
    const std::string content(s.text());
    kv::reply outcome = staged_result::in(content).reply;
    applied_at_ = outcome.revision;
    const kv::command whole = command();
    if (kv::reads_for_answer(whole, outcome))
      service_.list_answer(number(), slot_of(head_.what), head_.by, whole, std::move(outcome),
                           measured_paging(service_.options()));
    else
      fail(explain({grpc_code::internal, "the leader's reply does not fit the request"}));
    return true;
  }
  /// The usual statuses tell a client that nothing was changed.
  [[nodiscard]] grpc_status explain(const grpc_status& s) const override {
    if (!applied_at_) return s;
    return {grpc_code::unknown,
            std::format("etcdserver: the request took effect at revision {}, but its answer could not be read: {}",
                        applied_at_.value(), s.text)};
  }
  [[nodiscard]] bool holds_slot() const override { return false; }
  void fail(const grpc_status& s) override { output_.finish(id_, s); }
  void cancel() override {
    if (!has_pages_) service_.list_ended(number());
  }

 private:
  [[nodiscard]] std::uint64_t number() const { return static_cast<std::uint64_t>(id_); }
  /// The first try has shown that the message is valid.
  [[nodiscard]] kv::command command() const {
    return head_.what == method::txn ? kv::command(**txn_of(message_)) : kv::command(*delete_of(message_));
  }

  service& service_;
  call_output& output_;
  const std::int32_t id_;
  const call_head& head_; ///< its call owns this object
  const std::string message_;
  const reservation memory_;
  revision applied_at_;
  bool has_pages_ = false; ///< the page_sender releases the history
};

} // namespace

void serve_large_write(const call_request& r) {
  const auto handler = std::make_shared<large_write>(r);
  r.continue_as(handler);
  handler->begin();
}

} // namespace quorumd::api::etcd
