#pragma once

#include "consensus/hotstuff/types.hpp"
#include "daemon/node/common/members/member_answer.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/block_runner.hpp"
#include "daemon/node/hotstuff/own_writes.hpp"
#include "daemon/node/hotstuff/receipt_signer.hpp"
#include "wire/handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node {

/// Takes the requests of this member's clients for receipts through the log, and collects the members' signatures of
/// their replies. Belongs to the group's loop.
class receipt_collector final : public request_queue, private reply_sink {
 public:
  receipt_collector(const turn_context& turn, const wire::local_identity& identity, const hotstuff::crypto& keys,
                    block_runner& runner, own_writes& writes, receipt_signer& signer)
      : turn_(turn)
      , identity_(identity)
      , keys_(keys)
      , runner_(runner)
      , writes_(writes)
      , signer_(signer)
      , next_ticket_(identity.boot.value()) {}

  void ask(const client::receipt_request& r, const reply_to& asker, coro::time_point deadline, receipt_receiver done);
  void take(node_id from, const receipt_share& s);
  /// Lets waiting requests follow those that have ended.
  void start_waiting();

  [[nodiscard]] std::size_t size() const override { return waiting_.size() + flights_.size(); }
  void expire(coro::time_point now) override;
  void refuse(request_errc why, std::string_view detail) override;
  void end() override;

 private:
  /// This member's own result.
  struct execution {
    std::string outcome; ///< kv::encode_result()
    receipt_signer::signed_reply said;
    std::shared_ptr<const ledger::charter> charter;
    ledger::lineage former;
    std::vector<receipt::seat_share> valid{};
  };
  struct flight {
    reply_to to; ///< the client, which `done` answers
    proposal command;
    std::string nonce;
    coro::time_point deadline;
    receipt_receiver done;
    std::optional<execution> executed{};
    std::map<node_id, receipt::share> early{}; ///< they came before the execution
    static constexpr bool bulk = false;
  };
  using flights = std::map<std::uint64_t, flight>;

  void wrote(const reply_to& to, const kv::result<kv::reply>& r) override;
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to& to, request_errc why, std::string_view detail) override;
  void flush() override {}

  [[nodiscard]] admission::refusal objection_to(const kv::command& c, std::string_view nonce) const;
  void start(flight f);
  void add_share(execution& e, node_id from, const receipt::share& s) const;
  void finish_if_proved(flights::iterator f);
  void finish(flights::iterator f, const receipt_answer& a);

  const turn_context& turn_;
  const wire::local_identity& identity_;
  const hotstuff::crypto& keys_;
  block_runner& runner_;
  own_writes& writes_;
  receipt_signer& signer_;
  fair_queue<flight> waiting_;
  flights flights_; ///< by ticket; a batch can ask for all of them
  std::uint64_t next_ticket_;
  chunk_arena arena_;
};

} // namespace quorumd::node
