#include "config/etcd_settings.hpp"
#include "config/etcd_words.hpp"
#include "config/values.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <fstream>

namespace quorumd::config::etcd_flags_test {
namespace {

/// The YAML and the notes, or the errors.
std::string from_etcd(std::string_view line, const std::vector<std::string>& env = {}) {
  const auto words = parts_of(line, ' ');
  const auto flags = read_etcd_flags(std::vector<std::string>(words.begin(), words.end()), env);
  if (!flags) return "error " + flags.error().text();
  if (!flags->unless_member.empty()) return "error " + mistakes(flags->unless_member).text();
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
       "join_peers: [http://localhost:2, http://z:2]"},
      {"--heartbeat-interval 1", "note --heartbeat-interval: quorumd uses 10,"},
      {"--heartbeat-interval 25", "heartbeat: 30ms\n  election_timeout: 1s"},
      {"--quota-backend-bytes -1", "quota_bytes: 0B"},
      {"--auto-compaction-retention 8", "keep_for: 8h"},
      {"--auto-compaction-retention 8 --auto-compaction-mode revision", "keep_revisions: 8\n  compact_every: 5m\n"},
      {"--max-concurrent-streams 4294967295", "streams_per_connection_max: 1000000"},
      {"--experimental-watch-progress-notify-interval=5s", "watch_progress_every: 5s"},
      {"--auth-token jwt,pub-key=p,priv-key=k,sign-method=ES256,ttl=10m",
       "10m\n  jwt_method: ES256\n  jwt_signing_key: k"},
      {"--cors * --enable-pprof", "cors_origins: [\"*\"]\n  pprof: true"},
      {"--proxy off --auto-tls=false --discovery= --pre-vote=false", "note --pre-vote has no effect"},
      {"--auth-token jwt,priv-key=k,sign-method=none", "error --auth-token: expected one of"},
      {"--auth-token jwt,priv-key=k,sign-method=HS256,ttl=1s", "token_lifetime: 1s"},
      {"--auth-token jwt,priv-key=k,sign-method=RS256 --auth-token-ttl 900", "auth:\n  jwt_method"},
      {"--v=2 --snapshot", "note --v has no effect"},
      {"--listen-client-urls HTTP://h:1 --auto-compaction-retention +1", "keep_for: 1h"},
      {"--bcrypt-cost 1", "bcrypt_cost: 10"},
      {"--quota-backend-bytes 8.589934592e+09", "quota_bytes: 8GiB"},
      {"--auto-compaction-mode revision --auto-compaction-retention 1h", "keep_revisions: 1000000000000"},
      {"--auto-compaction-retention 1x", "error --auto-compaction-retention: expected a duration"},
      {"--cipher-suites TLS_AES_128_GCM_SHA256", "only_v1_3: true"},
      {"--cipher-suites ECDHE-RSA-AES128-GCM-SHA256", "error --cipher-suites: expected names such as"},
      {"--listen-client-urls https://h:1 --auto-tls --trusted-ca-file t", "note --trusted-ca-file: it has no effect"},
      {"--listen-client-urls https://h:1 --cert-file c --key-file k --client-cert-auth", "client_ca: <system>"},
      {"--listen-peer-urls https://h:1 --peer-cert-file c --peer-key-file k", "member_checks: dialed"},
      {"--listen-peer-urls https://h:1", "error --listen-peer-urls: expected --peer-cert-file"},
      {"--listen-client-urls http://h:2380 --listen-peer-urls http://h:2380",
       "error --listen-client-urls: expected another port than --listen-peer-urls's"},
      {"--name a --initial-cluster a=http://h:0,b=http://h:1", "error --initial-cluster: expected a port from 1"},
      {"--discovery http://example", "error --discovery: quorumd refuses it"},
      {"--name a --initial-cluster b=http://h:1", "error --name: "},
      {"--initial-cluster default=https://h:1,b=http://h:2", "peer_urls: [b=http://h:2, default=https://h:1]"},
      {"--listen-client-urls https://h:1", "error --listen-client-urls: "},
      {"--listen-client-urls unix://a:0", "client: unix://a:0\n"},
      {"--listen-client-urls tcp://a:1", "error --listen-client-urls: expected http://"},
      {"--listen-client-urls http://a:1/v3", "error --listen-client-urls: expected a URL without a path"},
      {"--max-txn-ops many", "error --max-txn-ops: expected a whole number"},
      {"--client-cert-auth=maybe", "error --client-cert-auth: expected true or false"},
      {"--enable-pprof false", "error false: expected a flag"},
      {"--name", "error --name: expected a value"},
  };
  for (const auto& [line, part] : cases) {
    const std::string got = from_etcd(line);
    CHECK_MESSAGE(got.contains(part), got);
  }
}

TEST_CASE("advice names etcd's flags, and leaves paths alone") {
  const std::pair<const char*, const char*> cases[]{
      {"listen.peer: cannot listen", "--listen-peer-urls: cannot listen"},
      {"raise limits.clients_max.", "raise QUORUMD_LIMITS_CLIENTS_MAX."},
      {"run 'quorumd settings storage.quota_bytes=…'", "run --quota-backend-bytes=… on every member"},
      {"run 'quorumd member replace a' and start it with --join",
       "run 'etcdctl member remove' and 'etcdctl member add' and start it with --initial-cluster-state existing"},
      {"tls.key: no file, nor /certs/tls.key or tls.key.pem", "tls.key: no file, nor /certs/tls.key or tls.key.pem"},
      {"  'quorumd member add ", "  'etcdctl member add "},
  };
  for (const auto& [own, theirs] : cases) CHECK(in_etcd_words(own) == theirs);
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
  std::ofstream(file) << "# saved with CR alone\rname: c\rcors: [a, b]\r";
  CHECK(from_etcd("--config-file " + file.string()) == from_etcd("--name c --cors a,b"));
  std::filesystem::remove(file);
}

} // namespace quorumd::config::etcd_flags_test
