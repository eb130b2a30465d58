#include "config/etcd_settings.hpp"
#include "config/values.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <fstream>

namespace quorumd::config {
namespace {

/// The YAML and the notes, or the errors.
std::string from_etcd(std::string_view line, const std::vector<std::string>& env = {}) {
  const auto words = parts_of(line, ' ');
  const auto flags = read_etcd_flags(std::vector<std::string>(words.begin(), words.end()), env);
  if (!flags) return "error " + flags.error().text();
  auto own = translate(*flags, false);
  if (!own) return "error " + own.error().text();
  for (const auto& notes : {flags->notes, own->notes})
    for (const std::string& note : notes) own->yaml += "note " + note + "\n";
  return own->yaml;
}

} // namespace

TEST_CASE("etcd's flags become keys, notes or errors") {
  const std::pair<const char*, const char*> cases[]{
      {"", "data_dir: default.etcd/quorumd\n"},
      {"", "  client: 127.0.0.1:2379\n"},
      {"-name a", "members: {a: localhost:2380}"},
      {"--listen-client-urls http://[::1]:1,http://:2", "more_clients: [\"http://[::1]:1\"]"},
      {"--advertise-client-urls http://0.0.0.0:1 --initial-advertise-peer-urls http://h:2", "client: h:1\n"},
      {"--name=a --initial-cluster a=http://h:1,b=http://localhost:2,b=http://z:2 --initial-cluster-state existing",
       "join_peers: [z:2]"},
      {"--heartbeat-interval 1", "note --heartbeat-interval: quorumd uses 10,"},
      {"--heartbeat-interval 25", "heartbeat: 30ms\n  election_timeout: 1s"},
      {"--quota-backend-bytes -1", "quota_bytes: 0B"},
      {"--auto-compaction-retention 8", "keep_for: 8h"},
      {"--auto-compaction-retention 8 --auto-compaction-mode revision", "keep_revisions: 8\n"},
      {"--max-concurrent-streams 4294967295", "streams_per_connection_max: 1000000"},
      {"--experimental-watch-progress-notify-interval=5s", "watch_progress_every: 5s"},
      {"--auth-token jwt,pub-key=p,priv-key=k,sign-method=ES256,ttl=10m",
       "10m\n  jwt_method: ES256\n  jwt_signing_key: k"},
      {"--cors * --enable-pprof", "cors_origins: [\"*\"]\n  pprof: true"},
      {"--proxy off --auto-tls=false --discovery= --pre-vote=false", "note --pre-vote has no effect"},
      {"--auth-token jwt,priv-key=k,sign-method=HS256", "error --auth-token: "},
      {"--discovery-srv example", "error --discovery-srv: quorumd refuses it"},
      {"--name a --initial-cluster b=http://h:1", "error --name: "},
      {"--initial-cluster default=https://h:1", "error --initial-cluster: expected https in all"},
      {"--listen-client-urls https://h:1", "error --listen-client-urls: "},
      {"--listen-client-urls unix://a:0", "error --listen-client-urls: expected http://"},
      {"--max-txn-ops many", "error --max-txn-ops: expected a whole number"},
      {"--client-cert-auth=maybe", "error --client-cert-auth: expected true or false"},
      {"--enable-pprof false", "error false: expected a flag"},
      {"--name", "error --name: expected a value"},
  };
  for (const auto& [line, part] : cases) {
    const std::string got = from_etcd(line);
    CHECK_MESSAGE(got.find(part) != std::string::npos, got);
  }
}

TEST_CASE("etcd's flags override its variables, and its file replaces both") {
  const std::vector<std::string> env{"ETCD_NAME=a", "ETCD_DATA_DIR=/d", "ETCD_SERVICE_HOST=h"};
  CHECK(from_etcd("--name b", env).starts_with("node:\n  name: b\n  data_dir: /d/quorumd\n"));
  const auto file = std::filesystem::temp_directory_path() / ("etcd-" + std::to_string(::getpid()) + ".yml");
  std::ofstream(file)
      << "\xef\xbb\xbfname: c\r\ndata-dir:\r\ncors: [a, b]\r\nwatch-progress-notify-interval: 5000000000\r\n"
         "client-transport-security: {cert-file: c, key-file: k, trusted-ca-file: t, client-cert-auth: True}\r\n";
  CHECK(from_etcd("--name b --config-file " + file.string(), {"ETCD_DATA_DIR=/d"}) ==
        from_etcd("--name c --cors a,b --watch-progress-notify-interval 5s --cert-file c --key-file k "
                  "--trusted-ca-file t --client-cert-auth"));
  std::filesystem::remove(file);
}

} // namespace quorumd::config
