#pragma once

#include "daemon/client/client.hpp"
#include "daemon/replication/link/options.hpp"
#include "daemon/replication/link/pace.hpp"

#include <format>
#include <optional>
#include <string>
#include <utility>

namespace quorumd::link {

class cluster_end;

/// Thrown when a link cannot go on now. It tries again at its next check.
struct trouble {
  std::string what;
  bool is_refusal = true;              ///< otherwise an answer is missing
  const cluster_end* silent = nullptr; ///< the cluster that gave none
  bool is_of_write = false;            ///< the copy's cluster has refused a delta
};
/// Thrown when the knowledge of a link is stale. It reads the mark again, and continues from there.
struct start_over {};

/// The keys of a prefix.
struct key_span {
  explicit key_span(std::string p)
      : prefix(std::move(p))
      , end(kv::prefix_end(prefix)) {}
  const std::string prefix;
  const std::string end;
};

/// An answer to a read. Its keys are in the range that was asked for, in order. It has one if there are more.
struct page {
  client::client_answer answer;

  [[nodiscard]] const kv::range_reply& keys() const { return std::get<kv::range_reply>(answer.reply.body); }
  /// Where the next page begins; empty after the last one.
  [[nodiscard]] std::string next() const { return keys().more ? std::string(keys().kvs.back().key) + '\0' : ""; }
};

/// One of the two clusters of a link, as a client reaches it. Every call throws `trouble` if it gets no answer, and
/// may be sent twice. The bytes that a request refers to must live until its answer. Call stop() before destroying it.
class cluster_end {
 public:
  cluster_end(const seams& s, const line_options& o, bool is_centre);

  /// For a small request and answer. A refusal is `trouble` too. `doing` completes "refuses to".
  [[nodiscard]] coro::task<client::client_answer> ask(client::client_body body, std::string doing);
  /// For as many bytes as bytes_a_call(). Returns a refusal.
  [[nodiscard]] coro::task<client::call_result> move(client::client_body body);
  /// For a request that the server holds for that time. Returns a refusal.
  [[nodiscard]] coro::task<client::call_result> wait_for(client::client_body body, coro::duration held);
  /// May run beside another call while is_connected(), and never throws. False: there is no answer.
  [[nodiscard]] coro::task<bool> notify(client::client_body body);
  [[nodiscard]] bool is_connected() const { return client_.connected(); }
  /// Reads one key. The page is empty if the key does not exist.
  [[nodiscard]] coro::task<page> get(std::string key);
  /// Reads a page of a range, or its digest. Nothing: a revision is compacted.
  [[nodiscard]] coro::task<std::optional<page>> read(client::range_read r, std::string prefix);

  [[nodiscard]] trouble refusal(const std::string& doing, const client::call_error& e) const;
  /// The answer makes no sense.
  [[nodiscard]] trouble nonsense(const std::string& what) const { return {std::format("{} sent {}", name_, what)}; }
  /// The alternative that the request asks for.
  template <class Body, class Bodies>
  [[nodiscard]] const Body& expect(const Bodies& answer) const {
    if (const Body* body = std::get_if<Body>(&answer)) return *body;
    throw nonsense("an answer of the wrong kind");
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  /// The server that answered the last call.
  [[nodiscard]] const client::server_identity& server() const { return client_.server(); }
  [[nodiscard]] std::size_t bytes_a_call() const { return pace_.bytes(); }
  [[nodiscard]] coro::duration round_trip() const { return pace_.round_trip(); }
  [[nodiscard]] std::uint64_t bytes_moved() const { return client_.counters().bytes; }
  /// Changes with each new connection.
  [[nodiscard]] std::uint64_t connection() const { return client_.counters().connections; }
  /// The longest ask() since the last call of this function.
  [[nodiscard]] coro::duration take_slowest() { return std::exchange(slowest_, {}); }
  [[nodiscard]] coro::task<void> stop() { return client_.stop(); }

 private:
  [[nodiscard]] coro::task<client::call_result> call(client::client_body body, coro::duration limit);
  /// A dial has a time of its own. Otherwise on a long line it could use up the time of every first call.
  [[nodiscard]] coro::task<void> connect();
  void expect_answer(const client::call_result& r);

  coro::loop& loop_;
  const std::string name_;
  const std::string fault_;
  const coro::duration small_limit_;
  client::client client_;
  pace pace_;
  coro::duration slowest_{};
};

} // namespace quorumd::link
