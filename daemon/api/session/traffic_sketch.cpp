#include "daemon/api/session/traffic_sketch.hpp"

#include "daemon/kv/folders.hpp"

#include <map>
#include <tuple>

namespace quorumd::api {

namespace {

constexpr std::size_t busiest_rows_max = 20;

using rows_by_client = std::map<const client_profile*, client::client_row>;

template <class Row>
void keep_busiest(std::vector<Row>& rows, auto rate_of) {
  std::ranges::stable_sort(rows, std::greater(), rate_of);
  rows.resize(std::min(rows.size(), busiest_rows_max));
}

/// Gives each merged connection the address of its sum.
std::vector<client::client_row> busiest_clients(rows_by_client& all, double rate_least) {
  std::map<std::tuple<std::uint64_t, std::string, std::string, std::string, std::string>,
           std::vector<client::client_row*>>
      alike;
  for (auto& [profile, r] : all)
    alike[{r.requests >= rate_least ? r.id : 0, r.address.substr(0, r.address.rfind(':')), r.user, r.keyspace, r.agent}]
        .push_back(&r);
  std::vector<client::client_row> rows;
  for (auto& [key, parts] : alike) {
    const auto& [id, host, user, keyspace, agent] = key;
    std::ranges::sort(parts, {}, &client::client_row::id); // so no sum depends on addresses in memory
    client::client_row& sum = rows.emplace_back(*parts.front());
    if (parts.size() == 1) continue;
    sum = {.address = host, .user = user, .keyspace = keyspace, .agent = agent};
    for (client::client_row* const part : parts) {
      sum.requests += part->requests;
      sum.received_bytes += part->received_bytes;
      sum.sent_bytes += part->sent_bytes;
      part->address = host;
    }
  }
  keep_busiest(rows, &client::client_row::requests);
  return rows;
}

struct folder_load {
  double rate = 0;
  std::vector<const request_sample*> samples;
};

client::prefix_row prefix_row_of(std::string_view prefix, const folder_load& load, const rows_by_client& clients) {
  client::prefix_row row{clients.at(load.samples.front()->client.get()).keyspace, std::string(prefix)};
  std::map<std::string_view, double> by_address;
  for (const request_sample* const s : load.samples) {
    (s->is_write ? row.writes : row.reads) += s->rate;
    row.bytes += s->rate * s->request_bytes + s->rate * s->reply_bytes;
    by_address[clients.at(s->client.get()).address] += s->rate;
  }
  row.client = std::ranges::max_element(by_address, {}, [](const auto& each) { return each.second; })->first;
  return row;
}

std::vector<client::prefix_row> busiest_prefixes(std::span<const request_sample> samples, const rows_by_client& clients,
                                                 double rate_least) {
  constexpr std::size_t depth_max = 8; // bounds the work for a sample
  // In this order, a folder comes before its parent.
  std::map<std::pair<kv::keyspace_id, std::string_view>, folder_load, std::greater<>> folders;
  for (const request_sample& s : samples) {
    if (s.key.view().empty()) continue;
    const std::string_view key = s.key.view() == std::string_view("\0", 1) ? "" : s.key.view(); // a range of all keys
    const std::string_view folder = kv::folder_of(key, depth_max);
    folder_load& load = folders[{s.client->keyspace, folder.size() > 1 ? folder : key}];
    load.rate += s.rate;
    load.samples.push_back(&s);
  }
  std::vector<client::prefix_row> rows;
  for (const auto& [where, load] : folders) {
    const auto& [keyspace, prefix] = where;
    if (load.rate >= rate_least || prefix.empty()) {
      rows.push_back(prefix_row_of(prefix, load, clients));
      continue;
    }
    folder_load& parent = folders[{keyspace, kv::folder_of(prefix.substr(0, prefix.size() - 1))}];
    parent.rate += load.rate;
    parent.samples.insert(parent.samples.end(), load.samples.begin(), load.samples.end());
  }
  keep_busiest(rows, [](const client::prefix_row& r) { return r.reads + r.writes; });
  return rows;
}

} // namespace

void traffic_sketch::add(trace_list answered, const std::shared_ptr<client_profile>& client, coro::time_point now) {
  reservoir& r = periods_.at(now);
  for (const request_trace* t = answered.first; t != nullptr; t = t->next) {
    random_ = random_ * 6'364'136'223'846'793'005U + 1; // Knuth's multiplier; only the upper half is random enough
    const std::uint64_t place = ++r.seen <= samples_max ? r.seen - 1 : (random_ >> 32) * r.seen >> 32;
    if (place < samples_max) r.samples[place] = {client, t->key, t->request_bytes, t->reply_bytes, t->is_write};
  }
}

void traffic_sketch::append_to(std::vector<request_sample>& all, coro::time_point now) {
  periods_.read(now, [&all](const reservoir& r, double to_rate) {
    const std::size_t kept = std::min<std::uint64_t>(r.seen, samples_max);
    for (const request_sample& s : std::span(r.samples).first(kept))
      all.emplace_back(s).rate = to_rate * static_cast<double>(r.seen) / static_cast<double>(kept);
  });
}

client::clients_reply busiest_in(std::span<const request_sample> samples) {
  rows_by_client clients;
  double rate = 0;
  for (const request_sample& s : samples) {
    client::client_row& row = clients[s.client.get()];
    if (row.id == 0) row = s.client->row();
    row.requests += s.rate;
    row.received_bytes += s.rate * s.request_bytes;
    row.sent_bytes += s.rate * s.reply_bytes;
    rate += s.rate;
  }
  client::clients_reply r{.clients = busiest_clients(clients, rate / busiest_rows_max)};
  r.prefixes = busiest_prefixes(samples, clients, rate / busiest_rows_max);
  return r;
}

} // namespace quorumd::api
