#include "tests/bench/rpc/appends.hpp"

#include "metrics/histogram.hpp"
#include "tests/bench/rpc/blocking.hpp"
#include "tests/bench/rpc/codecs.hpp"

#include <deque>
#include <random>
#include <utility>

namespace quorumd::bench {
namespace {

constexpr group_id append_group{1};

struct acknowledgement {
  std::uint64_t digest = 0;
  std::chrono::nanoseconds decoding{};
};

/// Both processes make the same append. The payloads are random bytes, as commands are binary.
raft::append_request sample_append(const append_load& load) {
  raft::append_request m{term(7), log_index(5'000'000), term(7), log_index(4'999'990), 12'345, {}};
  std::mt19937_64 random(1);
  std::vector<std::uint64_t> words(load.entry_bytes / 8 + 1);
  for (std::size_t i = 1; i <= load.entries; ++i) {
    for (std::uint64_t& word : words) word = random();
    const auto payload = std::as_bytes(std::span(words)).first(load.entry_bytes);
    m.entries.push_back(entry::make(append_group, m.term, m.prev_index + i, entry_kind::command, payload));
  }
  return m;
}

void decode_appends(connection& c, codec& format, const raft::append_request& original) {
  wire::frame_reader reader(wire::peer_frame_max);
  const raft::append_request* expected = &original; // only for the first append, which is not measured
  while (const std::size_t n = c.read_some(reader.prepare())) {
    reader.commit(n);
    while (const auto frame = next_frame(reader)) {
      append_digest digest(std::exchange(expected, nullptr));
      const auto from = steady::now();
      format.decode(*frame, reader, digest);
      const acknowledgement ack{digest.value(), steady::now() - from};
      c.write(std::as_bytes(std::span(&ack, 1)));
    }
  }
}

acknowledgement read_acknowledgement(const connection& c) {
  acknowledgement ack;
  for (auto room = std::as_writable_bytes(std::span(&ack, 1)); !room.empty();) {
    const std::size_t n = c.read_some(room);
    require(n != 0, "an append got no acknowledgement");
    room = room.subspan(n);
  }
  return ack;
}

append_result send_appends(const connection& c, codec& format, const raft::message& append, const append_load& load) {
  append_digest original;
  original.whole(append_group, std::get<raft::append_request>(append));
  metrics::fine_histogram encoding, decoding, round_trips;
  std::deque<steady::time_point> sent;
  std::size_t bytes = 0;
  const auto began = steady::now();
  auto now = began;
  do {
    if (now - began < load.length && sent.size() < load.under_way) {
      sent.push_back(steady::now());
      const frame_parts parts = format.encode(append_group, append);
      now = steady::now();
      encoding.record(now - sent.back());
      bytes = parts[0].size() + parts[1].size() + parts[2].size();
      c.write_parts(parts);
    } else {
      const acknowledgement ack = read_acknowledgement(c);
      now = steady::now();
      require(ack.digest == original.value(), "a decoded append differs from its original");
      decoding.record(ack.decoding);
      round_trips.record(now - sent.front());
      sent.pop_front();
    }
  } while (now - began < load.length || !sent.empty());
  return {.appends_per_second =
              static_cast<double>(round_trips.count()) / std::chrono::duration<double>(now - began).count(),
          .encode_us = quantile_us(encoding, 0.5),
          .decode_us = quantile_us(decoding, 0.5),
          .round_trip_us = quantile_us(round_trips, 0.5),
          .wire_bytes = static_cast<double>(bytes)};
}

} // namespace

std::vector<way> append_ways(append_load load, const std::function<figures(const append_result&)>& report) {
  std::vector<way> ways;
  for (const named_codec& named : all_codecs()) {
    const auto server = [=](server_side& side) {
      const raft::append_request original = sample_append(load);
      serve_with_threads(side, [&](connection& c) { decode_appends(c, *named.make(), original); });
    };
    const auto client = [=](client_side& side) {
      const raft::message append = sample_append(load);
      const auto format = named.make();
      const connection c = connection::dial(side.port());
      append_load warm_up = load;
      warm_up.length /= 8;
      send_appends(c, *format, append, warm_up);
      side.finish(report(send_appends(c, *format, append, load)));
    };
    ways.push_back({named.name, [=] { return run_pair(server, client); }});
  }
  return ways;
}

} // namespace quorumd::bench
