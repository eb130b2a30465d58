#pragma once

#include "daemon/protocol/client_schema.hpp"
#include "daemon/protocol/protocol.hpp"

#include <cstddef>
#include <span>

/// The schema of watches and their events, in the client protocol.
namespace quorumd::client::detail {

// words_behind() returns the words that the struct's pointers refer to, without the struct itself.
[[nodiscard]] std::size_t words_behind(const watch_request& w);
void fill(schema::WatchRequest::Builder to, const watch_request& w);
[[nodiscard]] watch_request read(schema::WatchRequest::Reader from);

[[nodiscard]] std::size_t words_behind(std::span<const kv::event> events);
void fill(schema::WatchReply::Builder to, kv::change_place next, std::span<const kv::event> events);
[[nodiscard]] watch_reply read(schema::WatchReply::Reader from);

/// How many of the ranges fit into a reply: at least one, if there is one.
[[nodiscard]] std::size_t count_fitting(const watchers_reply& w);
[[nodiscard]] std::size_t words_behind(const watchers_reply& w, std::size_t ranges);
void fill(schema::WatchersReply::Builder to, const watchers_reply& w, std::size_t ranges);
[[nodiscard]] watchers_reply read(schema::WatchersReply::Reader from);

} // namespace quorumd::client::detail
