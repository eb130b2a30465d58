#pragma once

#include "daemon/client/library/line.hpp"

#include <optional>
#include <string>

/// The library's calls about keys, as v1::client describes them. The line outlives each.
namespace quorumd::library {

[[nodiscard]] coro::task<std::optional<v1::key_value>> get(line* l, std::string key, std::chrono::milliseconds max_age);
[[nodiscard]] coro::task<v1::listing> list(line* l, v1::range keys, v1::list_options o);
[[nodiscard]] coro::task<std::int64_t> put(line* l, std::string key, std::string value, v1::lease with);
[[nodiscard]] coro::task<std::int64_t> erase(line* l, v1::range keys);
[[nodiscard]] coro::task<v1::outcome> commit(line* l, v1::transaction t);
[[nodiscard]] coro::task<v1::signed_outcome> commit_with_receipt(line* l, v1::transaction t, std::string nonce);
[[nodiscard]] v1::proof verify_receipt(const std::string& document, const std::string& charter_hash);
[[nodiscard]] coro::task<v1::changes> watch(line* l, v1::range keys, v1::position from, std::chrono::milliseconds wait);
[[nodiscard]] coro::task<std::optional<v1::key_value>> holder(line* l, std::string name);

/// The end of a wait that begins now, without an overflow.
[[nodiscard]] coro::time_point end_of_wait(const coro::loop& l, std::chrono::milliseconds wait);

} // namespace quorumd::library
