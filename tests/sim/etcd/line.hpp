#pragma once

#include "coro/event.hpp"
#include "coro/net.hpp"
#include "coro/task_group.hpp"
#include "tests/sim/etcd/api.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::sim::etcd {

/// A client's connection to a node with etcd's API, in gRPC or in JSON. Belongs to the clients' loop.
class line {
 public:
  /// The owner of the calls. It may call leave() in any of these functions.
  class user {
   public:
    virtual ~user() = default;
    /// The call got a message.
    virtual void answered(std::uint64_t call, std::string_view message) = 0;
    virtual void ended(std::uint64_t call, const ending& how) = 0;
    /// The connection ended, or was never opened. The outcome of its calls is unknown.
    virtual void broke() = 0;
    /// The node sent an invalid answer.
    virtual void nonsense(const std::string& why) = 0;
  };
  /// The network belongs to the client's host, and must outlive the line.
  line(coro::loop& l, coro::network& n, coro::endpoint to, user& u);
  line(const line&) = delete;
  line& operator=(const line&) = delete;
  virtual ~line() = default;

  /// Connects, and then reads and writes until one end closes. The writer runs in the group.
  static coro::task<void> run(std::shared_ptr<line> l, coro::task_group* group);

  /// Before run(): the connection begins with these bytes.
  void greet(std::string bytes) { out_ = std::move(bytes); }
  /// For the calls that have no token of their own.
  void set_token(std::string token) { token_ = std::move(token); }
  /// Starts a call, even before the connection exists. Returns its unique number.
  [[nodiscard]] virtual std::uint64_t begin(const request& r) = 0;
  /// Sends a further message of a call. Returns false if this protocol allows only one.
  [[nodiscard]] virtual bool say(std::uint64_t call, std::string_view message) = 0;
  /// Cancels a call. Returns false if that ends the connection too.
  [[nodiscard]] virtual bool give_up(std::uint64_t call) = 0;
  /// Whether the node may have received anything.
  [[nodiscard]] bool connected() const { return stream_ != nullptr; }
  /// Stops reading for this time.
  void rest(coro::duration d) { rests_until_ = loop_.now() + d; }
  /// Ends the connection. Call it before the user is destroyed.
  void leave();

 protected:
  /// Handles received bytes. Returns false if the connection is unusable.
  [[nodiscard]] virtual bool take(std::string_view bytes) = 0;
  /// Appends output.
  virtual void fill(std::string& out) = 0;
  void wake() { wake_.set(); }
  /// Null after leave().
  [[nodiscard]] user* who() const { return user_; }
  [[nodiscard]] const std::string& token_for(const request& r) const { return r.token.empty() ? token_ : r.token; }
  bool wrong(const std::string& why);

 private:
  static coro::task<void> write(std::shared_ptr<line> l);
  void lost();

  coro::loop& loop_;
  coro::network& network_;
  const coro::endpoint to_;
  user* user_;
  std::unique_ptr<coro::stream> stream_;
  coro::event wake_;
  coro::time_point rests_until_;
  std::string token_;
  std::string out_;
  std::size_t sent_ = 0; ///< bytes of `out_` that were sent
};

/// The node may send this many bytes on each stream without asking.
[[nodiscard]] std::shared_ptr<line> make_grpc_line(coro::loop& l, coro::network& n, coro::endpoint to, line::user& u,
                                                   std::uint32_t window);
/// Allows one call at a time.
[[nodiscard]] std::shared_ptr<line> make_json_line(coro::loop& l, coro::network& n, coro::endpoint to, line::user& u);

/// A key that occurs twice in one object of the text; empty if there is none. JSON parsers only keep the last one.
[[nodiscard]] std::string repeated_key(std::string_view json);

} // namespace quorumd::sim::etcd
