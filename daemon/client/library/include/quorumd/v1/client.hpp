#pragma once

#include <quorumd/v1/types.hpp>

#include <exception>
#include <functional>
#include <optional>
#include <type_traits>

// The calls for Asio need Boost 1.77 or later. QUORUMD_NO_ASIO leaves them out, which saves time in the compiler.
#if !defined(QUORUMD_NO_ASIO) && __has_include(<boost/asio/associated_cancellation_slot.hpp>)
#define QUORUMD_WITH_ASIO
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#endif

namespace quorumd::v1 {

namespace detail {
class engine;
struct call_state;
/// Any thread may call it, also after the call or the client has ended.
void cancel(const std::shared_ptr<call_state>& c);

template <class T>
struct call {
  std::shared_ptr<call_state> state;
  std::function<void(std::exception_ptr, T)> done;
};
} // namespace detail

/// A client of one cluster, with a thread of its own. Any number of threads may call it at once. It connects when it is
/// needed, moves to another member when one fails, and repeats requests until options::timeout. A write takes effect
/// once, however often it is repeated. Reads are linearizable unless they allow an age.
class client {
 public:
  /// Fails with `invalid` if an option is wrong, or a file cannot be read.
  explicit client(const options& o);
  /// A client of one of the cluster's keyspaces. Calls fail with `invalid` or `denied` if the keyspace does not
  /// exist or does not admit the client. They never reach another keyspace.
  client(const options& o, const std::string& keyspace);
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  /// Cancels the calls under way, and stops renewing leases. Waits a few seconds at most for the cluster.
  ~client();

  /// Replaces options::jwt for all later requests, also those that renew leases and continue watches. Call it before
  /// the old JWT expires. Fails with `invalid` if the client has a user, or the JWT is empty or too long.
  void set_jwt(std::string jwt);

  /// For `max_age`, see list_options.
  std::optional<key_value> get(std::string key, std::chrono::milliseconds max_age = {});
  listing list(range keys, list_options o = {});
  /// Returns the write's revision.
  std::int64_t put(std::string key, std::string value, lease with = {});
  /// Returns the number of keys that were deleted.
  std::int64_t erase(range keys);
  outcome commit(transaction t);
  /// The same in a HotStuff cluster, with a receipt. It may only read. The nonce has at most 64 bytes; without one, the
  /// client draws one. A transaction that writes is not repeated once it may have arrived.
  signed_outcome commit_with_receipt(transaction t, std::string nonce = {});
  /// Returns the changes from that position on, as soon as there are any. After `wait`, the list is empty. Without
  /// a majority, it fails after options::timeout, however short `wait` is. After a restore of the cluster, it fails
  /// with `compacted`.
  changes watch(range keys, position from, std::chrono::milliseconds wait = forever);

  /// The least time to live is two seconds.
  lease grant(std::chrono::seconds ttl);
  /// Ends the lease now. Returns the revision from which on its keys are gone. Renewals stop even if it fails.
  std::int64_t revoke(lease l);
  /// Waits for the lock with this name, in one queue with etcd's clients. Others can read `value` with holder().
  lock acquire(std::string name, std::chrono::seconds ttl, std::string value = {},
               std::chrono::milliseconds wait = forever);
  /// The key and the value of the lock's holder. Its create_revision is the fence.
  std::optional<key_value> holder(std::string name);

 private:
  using milliseconds = std::chrono::milliseconds;
  using found = std::optional<key_value>;

  [[nodiscard]] std::shared_ptr<detail::call_state> new_call();
  void begin_get(detail::call<found> c, std::string key, milliseconds max_age);
  void begin_list(detail::call<listing> c, range keys, list_options o);
  void begin_put(detail::call<std::int64_t> c, std::string key, std::string value, lease with);
  void begin_erase(detail::call<std::int64_t> c, range keys);
  void begin_commit(detail::call<outcome> c, transaction t);
  void begin_commit_with_receipt(detail::call<signed_outcome> c, transaction t, std::string nonce);
  void begin_watch(detail::call<changes> c, range keys, position from, milliseconds wait);
  void begin_grant(detail::call<lease> c, std::chrono::seconds ttl);
  void begin_revoke(detail::call<std::int64_t> c, lease l);
  void begin_acquire(detail::call<lock> c, std::string name, std::chrono::seconds ttl, std::string value,
                     milliseconds wait);
  void begin_holder(detail::call<found> c, std::string name);

  template <class T, class... Arguments>
  T block(void (client::*begin)(detail::call<T>, Arguments...), Arguments... arguments);

  std::unique_ptr<detail::engine> engine_;

#ifdef QUORUMD_WITH_ASIO
  template <class Token, class T, class... Arguments>
  auto initiate(Token&& token, void (client::*begin)(detail::call<T>, Arguments...), Arguments... arguments) {
    namespace asio = boost::asio;
    const auto start = [this, begin](auto handler, Arguments... given) {
      const auto state = new_call();
      if (auto slot = asio::get_associated_cancellation_slot(handler); slot.is_connected())
        slot.assign([state](asio::cancellation_type) { detail::cancel(state); });
      auto work = asio::make_work_guard(asio::get_associated_executor(handler));
      const auto waiting =
          std::make_shared<std::pair<decltype(handler), decltype(work)>>(std::move(handler), std::move(work));
      const auto done = [waiting](std::exception_ptr failed, T result) {
        const auto working = std::move(waiting->second);
        asio::post(working.get_executor(), [own = std::move(waiting->first), failed, r = std::move(result)]() mutable {
          asio::get_associated_cancellation_slot(own).clear();
          std::move(own)(failed, std::move(r));
        });
      };
      (this->*begin)({state, done}, std::move(given)...);
    };
    std::decay_t<Token> own_token(std::forward<Token>(token));
    return asio::async_initiate<std::decay_t<Token>, void(std::exception_ptr, T)>(start, own_token,
                                                                                  std::move(arguments)...);
  }

 public:
  // The same calls for Asio's completion tokens, with the signature void(std::exception_ptr, RESULT). Handlers run on
  // their own executors, which must outlive the client. A write that is cancelled fails with `outcome_unknown`.

  template <class Token>
  auto async_get(std::string key, milliseconds max_age, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_get, std::move(key), max_age);
  }
  template <class Token>
  auto async_get(std::string key, Token&& token) {
    return async_get(std::move(key), {}, std::forward<Token>(token));
  }
  template <class Token>
  auto async_list(range keys, list_options o, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_list, std::move(keys), o);
  }
  template <class Token>
  auto async_list(range keys, Token&& token) {
    return async_list(std::move(keys), {}, std::forward<Token>(token));
  }
  template <class Token>
  auto async_put(std::string key, std::string value, lease with, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_put, std::move(key), std::move(value), std::move(with));
  }
  template <class Token>
  auto async_put(std::string key, std::string value, Token&& token) {
    return async_put(std::move(key), std::move(value), {}, std::forward<Token>(token));
  }
  template <class Token>
  auto async_erase(range keys, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_erase, std::move(keys));
  }
  template <class Token>
  auto async_commit(transaction t, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_commit, std::move(t));
  }
  template <class Token>
  auto async_commit_with_receipt(transaction t, std::string nonce, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_commit_with_receipt, std::move(t), std::move(nonce));
  }
  /// Waits without a limit: cancel it instead.
  template <class Token>
  auto async_watch(range keys, position from, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_watch, std::move(keys), from, forever);
  }
  template <class Token>
  auto async_grant(std::chrono::seconds ttl, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_grant, ttl);
  }
  template <class Token>
  auto async_revoke(lease l, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_revoke, std::move(l));
  }
  /// Likewise.
  template <class Token>
  auto async_acquire(std::string name, std::chrono::seconds ttl, std::string value, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_acquire, std::move(name), ttl, std::move(value),
                    forever);
  }
  template <class Token>
  auto async_holder(std::string name, Token&& token) {
    return initiate(std::forward<Token>(token), &client::begin_holder, std::move(name));
  }
#endif
};

} // namespace quorumd::v1
