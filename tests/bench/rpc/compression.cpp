// Levels of zstd against no compression, for a snapshot on a slow line.
#include "tests/bench/rpc/blocking.hpp"
#include "tests/bench/rpc/problems.hpp"
#include "wire/chunk_packing.hpp"

#include <zstd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <optional>
#include <random>
#include <string>
#include <thread>

namespace quorumd::bench {
namespace {

constexpr std::size_t chunk_bytes = wire::snapshot_chunk_bytes_max;
constexpr std::chrono::nanoseconds line_time_of_byte{80}; // 100 Mbit/s
constexpr int no_compression = 0;

/// Keys in order with JSON values, as a service registry has them. Ids, addresses and times are random.
std::string record_bytes(std::size_t bytes) {
  static constexpr const char* services[] = {"billing", "checkout", "gateway", "inventory", "search", "users"};
  std::mt19937 random(1);
  const auto below = [&](unsigned n) { return static_cast<unsigned>(random() % n); };
  std::string all;
  for (unsigned n = 0; all.size() < bytes; ++n) {
    const char* service = services[n / 50 % std::size(services)];
    unsigned r[12];
    for (unsigned& number : r) number = below(~0U);
    char record[512];
    all.append(record,
               std::snprintf(record, sizeof record,
                             R"(/registry/team-%04u/%s/%s-%06x{"uid":"%08x-%08x-%08x-%08x","service":"%s",)"
                             R"("address":"10.%u.%u.%u:8443","zone":"eu-west-%u","version":"2.%u.0","healthy":%s,)"
                             R"("weight":%u,"revision":%u,"updated":"2024-03-%02uT%02u:%02u:%02uZ"})",
                             n / 300, service, service, n % 50 << 18 | r[0] % (1 << 18), r[1], r[2], r[3], r[4],
                             service, r[5] % 16, r[5] >> 8 & 255, r[5] >> 24, 1 + r[6] % 3, r[7] % 12,
                             r[8] % 20 != 0 ? "true" : "false", r[9] % 100, r[10] % 10'000'000, 1 + r[11] % 28,
                             (r[11] >> 8) % 24, (r[11] >> 14) % 60, (r[11] >> 22) % 60));
  }
  all.resize(bytes);
  return all;
}

std::string random_bytes(std::size_t bytes) {
  std::mt19937 random(1);
  std::string all(bytes, 0);
  for (char& c : all) c = static_cast<char>(random());
  return all;
}

/// quorumd's chunk_packer has a fixed level. This class packs in the same way at the other levels.
class level_packer {
 public:
  explicit level_packer(int level)
      : level_(level) {
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, level);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag, 1);
  }

  std::optional<wire::shared_bytes> pack(std::span<const std::byte> plain) {
    if (level_ == no_compression) return std::nullopt;
    if (level_ == wire::packing_level) return own_.pack(plain);
    const chunk_ref to = chunk_ref::allocate(plain.size() - 1);
    const std::size_t n = ZSTD_compress2(context_.get(), to.data(), to.size(), plain.data(), plain.size());
    if (ZSTD_isError(n) != 0) return std::nullopt;
    return wire::shared_bytes{to, {to.data(), n}};
  }

 private:
  int level_;
  wire::chunk_packer own_;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{ZSTD_createCCtx(), ZSTD_freeCCtx};
};

void receive_snapshot(connection& c, const std::string& original) {
  inbox in(4 * chunk_bytes);
  wire::chunk_unpacker unpacker;
  std::size_t at = 0;
  while (at < original.size()) {
    const auto batch = c.receive(in);
    require(!batch.empty(), "the snapshot ended early");
    for (const wire::peer_message& m : batch) {
      const auto plain = unpacker.unpack(std::get<wire::snapshot_chunk>(m));
      require(plain && plain->size() == chunk_bytes && std::memcmp(plain->data(), &original.at(at), chunk_bytes) == 0,
              "a received chunk differs from its original");
      at += chunk_bytes;
    }
  }
  wire::byte_buffer out;
  wire::encode_peer(out, wire::snapshot_credit{group_id(1), 1, at, wire::snapshot_status::done, {}});
  c.write(out.bytes());
}

/// Writes each frame at the moment when its last byte would leave the line. It packs the next chunk meanwhile.
void send_snapshot(client_side& side, const std::string& data, int level) {
  const connection c = connection::dial(side.port());
  level_packer packer(level);
  inbox in(1024);
  wire::snapshot_chunk m;
  m.group = group_id(1);
  m.transfer = 1;
  m.total_bytes = data.size();
  wire::byte_buffer on_line;
  steady::time_point line_free;
  const auto deliver = [&] {
    std::this_thread::sleep_until(line_free);
    c.write(on_line.bytes());
    on_line.clear();
  };
  std::size_t sent_bytes = 0;
  side.begin();
  for (; !m.last; m.offset += chunk_bytes) {
    const auto plain = std::as_bytes(std::span(data)).subspan(m.offset, chunk_bytes);
    const auto packed = packer.pack(plain);
    const auto packed_at = steady::now();
    m.bytes = packed.value_or(wire::shared_bytes{{}, plain});
    m.packed_of = packed ? chunk_bytes : 0;
    m.last = m.offset + chunk_bytes == data.size();
    deliver();
    wire::encode_peer(on_line, m);
    sent_bytes += on_line.size();
    line_free = std::max(line_free, packed_at) + line_time_of_byte * on_line.size();
  }
  deliver();
  const auto answer = c.receive(in);
  require(!answer.empty() && std::get<wire::snapshot_credit>(answer[0]).offset == data.size(),
          "the receiver did not confirm the snapshot");
  const cost spent = side.end();
  side.finish({static_cast<double>(sent_bytes) / 1024,
               static_cast<double>(data.size()) / static_cast<double>(sent_bytes), spent.seconds * 1e3,
               spent.client.cpu_us / 1e3, spent.server.cpu_us / 1e3});
}

} // namespace

void compression(table& t) {
  t.columns("data", {"on the wire (KiB)", "ratio", "time (ms)", "sender's CPU (ms)", "receiver's CPU (ms)"});
  const std::size_t bytes = (t.quick() ? 4 : 64) * chunk_bytes;
  for (const auto& kind : {std::pair("records", &record_bytes), std::pair("random", &random_bytes)}) {
    const auto server = [&](server_side& s) {
      const std::string original = kind.second(bytes);
      serve_with_threads(s, [&](connection& c) { receive_snapshot(c, original); });
    };
    std::vector<way> ways;
    for (const int level : {no_compression, wire::packing_level, 3, 9, 15}) {
      const std::string name = (level == wire::packing_level ? "quorumd: zstd " : "zstd ") + std::to_string(level);
      ways.push_back({level == no_compression ? "none" : name, [&, level] {
                        return run_pair(server, [&](client_side& c) { send_snapshot(c, kind.second(bytes), level); });
                      }});
    }
    t.compare(kind.first, ways);
  }
  t.method("The sender transfers " + with_commas(bytes / 1024) +
           " KiB as snapshot chunks of 64 KiB, and paces its frames to 100 Mbit/s. It compresses the next chunk "
           "meanwhile, and sends a chunk plain if compression does not make it smaller. The records are generated keys "
           "with JSON values and random ids. The receiver compares every byte with the original. No disk is involved.");
}

} // namespace quorumd::bench
