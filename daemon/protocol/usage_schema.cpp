#include "daemon/protocol/client_schema.hpp"

#include "daemon/kv/folders.hpp"

#include <cmath>

namespace quorumd::client::detail {

namespace {

double checked_rate(double rate) {
  require(std::isfinite(rate) && rate >= 0, codec_errc::malformed, "a rate is no finite, positive number");
  return rate;
}

std::size_t words_of_texts(const auto&... texts) {
  return (data_words(texts.size()) + ...);
}

} // namespace

void fill(schema::ClientsRequest::Builder to, const clients_request& r) {
  to.setAction(static_cast<std::uint8_t>(r.action));
  to.setId(r.id);
}

clients_request read(schema::ClientsRequest::Reader from) {
  return {enumerator(from.getAction(), clients_action::close), from.getId()};
}

std::size_t words_behind(const clients_reply& r) {
  std::size_t words = 2; // the tags of the lists
  for (const client_row& c : r.clients)
    words += struct_words<schema::ClientRow> + words_of_texts(c.address, c.user, c.keyspace, c.agent);
  for (const prefix_row& p : r.prefixes)
    words += struct_words<schema::PrefixRow> + words_of_texts(p.keyspace, p.prefix, p.client);
  return words;
}

void fill(schema::ClientsReply::Builder to, const clients_reply& r) {
  to.setMore(r.more);
  auto clients = to.initClients(static_cast<unsigned>(r.clients.size()));
  for (unsigned i = 0; i < clients.size(); ++i) {
    const client_row& c = r.clients[i];
    clients[i].setId(c.id);
    clients[i].setAddress(data(std::string_view(c.address)));
    clients[i].setUser(data(std::string_view(c.user)));
    clients[i].setKeyspace(data(std::string_view(c.keyspace)));
    clients[i].setAgent(data(std::string_view(c.agent)));
    clients[i].setRequests(c.requests);
    clients[i].setReceivedBytes(c.received_bytes);
    clients[i].setSentBytes(c.sent_bytes);
    clients[i].setWatches(c.watches);
    clients[i].setQueuedBytes(c.queued_bytes);
  }
  auto prefixes = to.initPrefixes(static_cast<unsigned>(r.prefixes.size()));
  for (unsigned i = 0; i < prefixes.size(); ++i) {
    const prefix_row& p = r.prefixes[i];
    prefixes[i].setKeyspace(data(std::string_view(p.keyspace)));
    prefixes[i].setPrefix(data(std::string_view(p.prefix)));
    prefixes[i].setReads(p.reads);
    prefixes[i].setWrites(p.writes);
    prefixes[i].setBytes(p.bytes);
    prefixes[i].setClient(data(std::string_view(p.client)));
  }
}

clients_reply read(schema::ClientsReply::Reader from) {
  clients_reply r{.more = from.getMore()};
  const auto clients = from.getClients();
  const auto prefixes = from.getPrefixes();
  require(std::max(clients.size(), prefixes.size()) <= client_rows_max, codec_errc::count,
          "a reply has too many clients or prefixes");
  for (const auto c : clients)
    r.clients.push_back({c.getId(), std::string(view(c.getAddress())), std::string(view(c.getUser())),
                         std::string(view(c.getKeyspace())), std::string(view(c.getAgent())),
                         checked_rate(c.getRequests()), checked_rate(c.getReceivedBytes()),
                         checked_rate(c.getSentBytes()), c.getWatches(), c.getQueuedBytes()});
  for (const auto p : prefixes)
    r.prefixes.push_back({std::string(view(p.getKeyspace())), std::string(view(p.getPrefix())),
                          checked_rate(p.getReads()), checked_rate(p.getWrites()), checked_rate(p.getBytes()),
                          std::string(view(p.getClient()))});
  return r;
}

std::size_t usage_words_behind(const kv::range_reply& r) {
  std::size_t words = 1 + (r.more ? words_of_texts(r.kvs.front().key) : 0);
  for (const kv::folder_usage& f : *r.usage) words += struct_words<schema::FolderUsage> + words_of_texts(f.prefix);
  return words;
}

void fill(schema::Usage::Builder to, const kv::range_reply& r) {
  if (r.more) to.setNext(data(r.kvs.front().key));
  auto list = to.initFolders(static_cast<unsigned>(r.usage->size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    const kv::folder_usage& f = (*r.usage)[i];
    list[i].setPrefix(data(std::string_view(f.prefix)));
    list[i].setKeys(f.keys);
    list[i].setBytes(f.bytes);
    list[i].setVersions(f.versions);
    list[i].setHistoryBytes(f.history_bytes);
  }
}

kv::range_reply read(schema::Usage::Reader from) {
  const auto list = from.getFolders();
  require(list.size() <= kv::folders::page_rows_max, codec_errc::count, "a reply has too many folders");
  const auto rows = std::make_shared<std::vector<kv::folder_usage>>();
  for (const auto f : list)
    rows->push_back(
        {std::string(view(f.getPrefix())), f.getKeys(), f.getBytes(), f.getVersions(), f.getHistoryBytes()});
  const std::string_view next = view(from.getNext());
  kv::range_reply r;
  r.usage = rows;
  r.more = !next.empty();
  if (r.more) r.kvs.emplace_back().key = next;
  return r;
}

} // namespace quorumd::client::detail
