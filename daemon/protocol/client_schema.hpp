#pragma once

#include "daemon/kv/codec/schema.hpp"
#include "daemon/protocol/charter.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/keyspaces.hpp"
#include "daemon/protocol/links.hpp"
#include "daemon/protocol/members.hpp"
#include "daemon/protocol/metrics.hpp"
#include "daemon/protocol/protocol.hpp"
#include "daemon/protocol/schema/client.capnp.h"
#include "wire/message_build.hpp"
#include "wire/message_read.hpp"

#include <cstddef>
#include <span>

/// Shared parts of the client protocol's schema, for the .cpp files of this folder.
namespace quorumd::client::detail {

using namespace wire;
using namespace wire::detail;
using kv::codec::command_nesting_max;
using kv::codec::fill;
using kv::codec::fill_item;
using kv::codec::item_words;
using kv::codec::read;
using kv::codec::read_item;
using kv::codec::words_behind;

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

void fill(schema::ClientsRequest::Builder to, const clients_request& r);
[[nodiscard]] clients_request read(schema::ClientsRequest::Reader from);

[[nodiscard]] std::size_t words_behind(const clients_reply& r);
void fill(schema::ClientsReply::Builder to, const clients_reply& r);
[[nodiscard]] clients_reply read(schema::ClientsReply::Reader from);

/// For a reply with range_reply::usage.
[[nodiscard]] std::size_t usage_words_behind(const kv::range_reply& r);
void fill(schema::Usage::Builder to, const kv::range_reply& r);
[[nodiscard]] kv::range_reply read(schema::Usage::Reader from);

[[nodiscard]] std::size_t words_behind(const hotstuff_report& r);
void fill(schema::Hotstuff::Builder to, const hotstuff_report& r);
[[nodiscard]] hotstuff_report read(schema::Hotstuff::Reader from);

[[nodiscard]] std::size_t words_behind(const charter_reply& r);
void fill(schema::CharterReply::Builder to, const charter_reply& r);
[[nodiscard]] charter_reply read(schema::CharterReply::Reader from);

[[nodiscard]] std::size_t words_behind(const keyspace_request& k);
void fill(schema::KeyspaceRequest::Builder to, const keyspace_request& k);
[[nodiscard]] keyspace_request read(schema::KeyspaceRequest::Reader from);

[[nodiscard]] std::size_t words_behind(const keyspaces_reply& k);
void fill(schema::KeyspacesReply::Builder to, const keyspaces_reply& k);
[[nodiscard]] keyspaces_reply read(schema::KeyspacesReply::Reader from);

[[nodiscard]] std::size_t words_behind(const links_reply& l);
void fill(schema::LinksReply::Builder to, const links_reply& l);
[[nodiscard]] links_reply read(schema::LinksReply::Reader from);
[[nodiscard]] std::size_t words_behind(const site_row& s);
void fill(schema::SiteRow::Builder to, const site_row& s);
[[nodiscard]] site_row read(schema::SiteRow::Reader from);

[[nodiscard]] std::size_t words_behind(const member_change& c);
[[nodiscard]] std::size_t words_behind(const join_request& j);
[[nodiscard]] std::size_t words_behind(const members_reply& m);

void fill(schema::MemberChange::Builder to, const member_change& c);
void fill(schema::JoinRequest::Builder to, const join_request& j);
/// Truncates texts to their limits, and rows to member_rows_max.
void fill(schema::MembersReply::Builder to, const members_reply& m);

[[nodiscard]] std::string read_member_name(capnp::Text::Reader from);
[[nodiscard]] member_change read(schema::MemberChange::Reader from);
[[nodiscard]] join_request read(schema::JoinRequest::Reader from);
[[nodiscard]] members_reply read(schema::MembersReply::Reader from);

[[nodiscard]] std::size_t words_behind(const metrics_reply& m);
void fill(schema::MetricsReply::Builder to, const metrics_reply& m);
[[nodiscard]] metrics_reply read(schema::MetricsReply::Reader from);

/// The first conditions whose encoding has at most this size.
[[nodiscard]] std::span<const condition> first_fitting(std::span<const condition> all, std::size_t bytes_max);
/// With the list itself.
[[nodiscard]] std::size_t words_behind(std::span<const condition> all);
void fill(capnp::List<schema::Condition>::Builder list, std::span<const condition> all);
[[nodiscard]] std::vector<condition> read(capnp::List<schema::Condition>::Reader list);

[[nodiscard]] std::size_t words_behind(const status_row& r);
void fill(schema::StatusRow::Builder to, const status_row& r);
[[nodiscard]] status_row read(schema::StatusRow::Reader from);

} // namespace quorumd::client::detail
