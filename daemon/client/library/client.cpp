#include "daemon/client/library/engine.hpp"
#include "daemon/client/library/key_calls.hpp"

#include <future>

namespace quorumd::v1 {

using effect = detail::engine::effect;
using std::chrono::seconds;

range prefix(const std::string& text) {
  return {text.empty() ? std::string(1, '\0') : text, kv::prefix_end(text)};
}

proof verify_receipt(const std::string& receipt, const std::string& charter_hash) {
  return library::verify_receipt(receipt, charter_hash);
}

std::int64_t lease::id() const {
  return state_ ? static_cast<std::int64_t>(state_->life->id().value()) : 0;
}

bool lease::is_alive() const {
  return state_ && state_->is_alive();
}

client::client(const options& o)
    : client(o, std::string(quorumd::client::default_keyspace)) {}

// The keyspace is no member of `options`: programs that were built for an earlier library pass a shorter struct.
client::client(const options& o, const std::string& keyspace)
    : engine_(std::make_unique<detail::engine>(o, keyspace)) {}

client::~client() = default;

void client::set_jwt(std::string jwt) {
  engine_->set_jwt(std::move(jwt));
}

std::shared_ptr<detail::call_state> client::new_call() {
  return engine_->new_call();
}

template <class T, class... Arguments>
T client::block(void (client::*begin)(detail::call<T>, Arguments...), Arguments... arguments) {
  const auto promised = std::make_shared<std::promise<T>>();
  std::future<T> result = promised->get_future();
  const auto done = [promised](const std::exception_ptr& failed, T got) {
    failed ? promised->set_exception(failed) : promised->set_value(std::move(got));
  };
  (this->*begin)({new_call(), done}, std::move(arguments)...);
  return result.get();
}

std::optional<key_value> client::get(std::string key, milliseconds max_age) {
  return block(&client::begin_get, std::move(key), max_age);
}
void client::begin_get(detail::call<std::optional<key_value>> c, std::string key, milliseconds max_age) {
  engine_->begin(std::move(c), effect::none, library::get(&engine_->on_loop().line, std::move(key), max_age));
}

listing client::list(range keys, list_options o) {
  return block(&client::begin_list, std::move(keys), o);
}
void client::begin_list(detail::call<listing> c, range keys, list_options o) {
  engine_->begin(std::move(c), effect::none, library::list(&engine_->on_loop().line, std::move(keys), o));
}

std::int64_t client::put(std::string key, std::string value, lease with) {
  return block(&client::begin_put, std::move(key), std::move(value), std::move(with));
}
void client::begin_put(detail::call<std::int64_t> c, std::string key, std::string value, lease with) {
  engine_->begin(std::move(c), effect::write,
                 library::put(&engine_->on_loop().line, std::move(key), std::move(value), std::move(with)));
}

std::int64_t client::erase(range keys) {
  return block(&client::begin_erase, std::move(keys));
}
void client::begin_erase(detail::call<std::int64_t> c, range keys) {
  engine_->begin(std::move(c), effect::write, library::erase(&engine_->on_loop().line, std::move(keys)));
}

outcome client::commit(transaction t) {
  return block(&client::begin_commit, std::move(t));
}
void client::begin_commit(detail::call<outcome> c, transaction t) {
  engine_->begin(std::move(c), effect::write, library::commit(&engine_->on_loop().line, std::move(t)));
}

signed_outcome client::commit_with_receipt(transaction t, std::string nonce) {
  return block(&client::begin_commit_with_receipt, std::move(t), std::move(nonce));
}
void client::begin_commit_with_receipt(detail::call<signed_outcome> c, transaction t, std::string nonce) {
  engine_->begin(std::move(c), effect::write,
                 library::commit_with_receipt(&engine_->on_loop().line, std::move(t), std::move(nonce)));
}

changes client::watch(range keys, position from, milliseconds wait) {
  return block(&client::begin_watch, std::move(keys), from, wait);
}
void client::begin_watch(detail::call<changes> c, range keys, position from, milliseconds wait) {
  engine_->begin(std::move(c), effect::none, library::watch(&engine_->on_loop().watching, std::move(keys), from, wait));
}

lease client::grant(seconds ttl) {
  return block(&client::begin_grant, ttl);
}
void client::begin_grant(detail::call<lease> c, seconds ttl) {
  engine_->begin(std::move(c), effect::none, engine_->on_loop().leases.grant(ttl));
}

std::int64_t client::revoke(lease l) {
  return block(&client::begin_revoke, std::move(l));
}
void client::begin_revoke(detail::call<std::int64_t> c, lease l) {
  engine_->begin(std::move(c), effect::write, engine_->on_loop().leases.revoke(std::move(l)));
}

lock client::acquire(std::string name, seconds ttl, std::string value, milliseconds wait) {
  return block(&client::begin_acquire, std::move(name), ttl, std::move(value), wait);
}
void client::begin_acquire(detail::call<lock> c, std::string name, seconds ttl, std::string value, milliseconds wait) {
  engine_->begin(std::move(c), effect::none,
                 engine_->on_loop().leases.acquire(std::move(name), ttl, std::move(value), wait));
}

std::optional<key_value> client::holder(std::string name) {
  return block(&client::begin_holder, std::move(name));
}
void client::begin_holder(detail::call<std::optional<key_value>> c, std::string name) {
  engine_->begin(std::move(c), effect::none, library::holder(&engine_->on_loop().line, std::move(name)));
}

} // namespace quorumd::v1

// The package's only symbol that Debian 12's libstdc++.so lacks. With its own copy, the library runs there too.
template void std::string::_M_replace_cold(char*, std::size_t, const char*, std::size_t, std::size_t);
