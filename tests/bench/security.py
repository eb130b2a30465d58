"""The cost of TLS and of log-ins: ./dev bench security. Needs ./dev setup clients."""

import json
import os
import pathlib
import re
import statistics
import subprocess
import time

from cluster import QUORUMD, Cluster, GuardedCluster, SecureCluster, eventually, need, run

need("go", "h2load", "openssl")
ROUNDS = 30
PUTS = 100_000


def processor_us(c):
    fields = [pathlib.Path(f"/proc/{p.pid}/stat").read_text().rsplit(")", 1)[1].split() for p in c.processes]
    return sum(int(f[11]) + int(f[12]) for f in fields) / os.sysconf("SC_CLK_TCK") * 1e6


def begin_bench(c, node, line):
    return subprocess.Popen([QUORUMD, "--endpoint", c.client(node), *c.options(), "--output", "json", "bench", "put",
                             "--value-size", "256", *line.split()], stdout=subprocess.PIPE)


def outcome(bench):
    report = json.loads(bench.communicate()[0])
    assert report["errors"] == 0, report
    return report


def p99_ms(bench):
    return outcome(bench)["latency_us"]["p99"] / 1000


def native(c):
    return outcome(begin_bench(c, c.leader(), f"--clients 256 --connections 4 --total {PUTS}"))["ops_per_second"]


def grpc(c):
    body = pathlib.Path(c.folder, "put")
    body.write_bytes(b"\0\0\0\1\6\12\1k\22\200\2" + b"v" * 256)  # gRPC's prefix and a PutRequest
    url = f"{'https' if c.options() else 'http'}://{c.client(c.leader())}/etcdserverpb.KV/Put"
    said = run(["h2load", "-n", str(PUTS), "-c", "4", "-m", "64", "--npn-list=h2", "-d", str(body),
                "-H", "content-type: application/grpc", "-H", "te: trailers", url]).stdout
    assert f"{PUTS} succeeded" in said, said
    return float(re.search(r"([\d.]+) req/s", said)[1])


def settle(c):
    """Waits for a snapshot that the round began. It would slow the other cluster down."""
    while True:
        before = processor_us(c)
        time.sleep(0.1)
        if processor_us(c) - before < 20_000:
            return


def puts(plain, secure):
    """Rounds with a snapshot are much slower than others, so a median would jump. All rounds count."""
    for load in (native, grpc):
        seconds, used = {plain: [], secure: []}, {plain: 0, secure: 0}
        for n in range(ROUNDS):
            for c in (plain, secure) if n % 2 == 0 else (secure, plain):
                before = processor_us(c)
                seconds[c].append(PUTS / load(c))
                settle(c)
                used[c] += (processor_us(c) - before) / (ROUNDS * PUTS)
        rate, tls_rate = (PUTS / statistics.mean(seconds[c]) for c in (plain, secure))
        more = [b - a for a, b in zip(seconds[plain], seconds[secure])]
        error = statistics.stdev(more) / ROUNDS**0.5 / statistics.mean(seconds[secure])
        print(f"{load.__name__} puts, 256 at a time: plain {rate:.0f}/s, TLS {tls_rate:.0f}/s ({tls_rate / rate - 1:+.1%}, "
              f"standard error {error:.1%}); processor time of three nodes {used[plain]:.1f} us and {used[secure]:.1f} us a put")


def handshakes(c):
    for name, option, mark in (("full", "-new", "*"), ("resumed", "-reuse", "r")):
        began, before = time.monotonic(), processor_us(c)
        said = run(["openssl", "s_time", "-connect", c.client(0), "-www", "/version", "-time", "3", option]).stdout
        count = max(said.splitlines(), key=len).count(mark)
        print(f"{name} handshakes, one after the other: {count / (time.monotonic() - began):.0f}/s, "
              f"{(processor_us(c) - before) / count:.0f} us of the server each")


def build(c, name):
    run(["go", "build", "-o", c.file(name), str(pathlib.Path(__file__).with_name(f"{name}.go"))], timeout=600,
        env={"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": ""})
    return c.file(name)


def meeting(c, clients=3000, rounds=3, patience=60):
    """All members restart. The first one is back earlier, so its clients are in their handshakes when the others start."""
    storm, took = build(c, "storm"), []
    c.cli(0, "put", "a", "1")

    def all_serve():
        return all(run([QUORUMD, "--socket", c.file(f"n{i + 1}.sock"), "--timeout", "1s", "get", "a"]) for i in range(3))

    for _ in range(rounds):
        for i in range(3):
            c.kill(i)
        with subprocess.Popen([storm, str(clients), *map(c.client, range(3))]) as crowd:
            c.start(0)
            time.sleep(2)
            began = time.monotonic()
            for i in (1, 2):
                c.start(i)
            try:
                eventually(all_serve, patience=patience)
                took.append(f"{time.monotonic() - began:.1f} s")
            except AssertionError:
                took.append(f"more than {patience} s")
            finally:
                crowd.kill()
    print(f"beside {clients} clients that reconnect to each member, all members serve linearizable reads after {', '.join(took)}")


def log_ins(c, users=10):
    crowd = build(c, "crowd")
    for n in range(users):
        c.admin("user", "add", f"u{n}:password")
        c.admin("user", "grant", f"u{n}", "app")
    steady = "--clients 16 --connections 4 --rate 500 --total 5000"
    spare_time = ["chrt", "--idle", "0"]  # real clients have processors of their own
    rounds = []
    for _ in range(5):
        leader = c.leader()
        node = (leader + 1) % 3
        c.stop(node)
        c.start(node)
        eventually(lambda n=node: c.healthy(n))
        alone = p99_ms(begin_bench(c, leader, steady))
        # A host may pause a virtual machine whose processors are all busy, at any priority. This control shows that.
        busy = [subprocess.Popen([*spare_time, "timeout", "10", "sha1sum", "/dev/zero"]) for _ in os.sched_getaffinity(0)]
        control = p99_ms(begin_bench(c, leader, steady))
        for program in busy:
            program.wait()
        load, began = begin_bench(c, leader, steady), time.monotonic()
        run([*spare_time, crowd, f"https://{c.client(node)}", c.ca, "1000", str(users)])
        rounds.append((time.monotonic() - began, alone, control, p99_ms(load)))
    print(f"1,000 clients of {users} users connect, log in and put after a restart, beside 500 puts/s over 10 s:")
    for name, (took, alone, control, beside) in (*enumerate(rounds, 1), ("median", map(statistics.median, zip(*rounds)))):
        print(f"{name}: {took:.1f} s; p99 of the puts: {alone:.1f} ms alone, {control:.1f} ms beside an unrelated program, "
              f"{beside:.1f} ms beside them")


def main():
    plain = Cluster("plain")
    secure = SecureCluster("secure", settings=("tls.clients=required", "tls.members=required"), ip_offset=1)
    puts(plain, secure)
    plain.close()
    handshakes(secure)
    meeting(secure)
    secure.close()
    guarded = GuardedCluster("users", prefix="")
    log_ins(guarded)
    guarded.close()


if __name__ == "__main__":
    main()
