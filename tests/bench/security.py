"""The cost of TLS and of log-ins: ./dev bench security. Needs h2load (nghttp2-client) and openssl."""

import asyncio
import concurrent.futures
import json
import os
import pathlib
import re
import resource
import ssl
import statistics
import subprocess
import time

from cluster import QUORUMD, Cluster, GuardedCluster, SecureCluster, eventually, need, run

need("h2load", "openssl")
ROUNDS = 9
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


def puts(plain, secure):
    for load in (native, grpc):
        seen = {plain: [], secure: []}
        for _ in range(ROUNDS):
            for c, rounds in seen.items():
                before = processor_us(c)
                rounds.append((load(c), (processor_us(c) - before) / PUTS))
        (rate, cost), (tls_rate, tls_cost) = (map(statistics.median, zip(*rounds)) for rounds in seen.values())
        print(f"{load.__name__} puts, 256 at a time: plain {rate:.0f}/s, TLS {tls_rate:.0f}/s ({tls_rate / rate - 1:+.0%}); "
              f"processor time of three nodes {cost:.1f} us and {tls_cost:.1f} us a put")


def handshakes(c):
    for name, option, mark in (("full", "-new", "*"), ("resumed", "-reuse", "r")):
        began, before = time.monotonic(), processor_us(c)
        said = run(["openssl", "s_time", "-connect", c.client(0), "-www", "/version", "-time", "3", option]).stdout
        count = max(said.splitlines(), key=len).count(mark)
        print(f"{name} handshakes, one after the other: {count / (time.monotonic() - began):.0f}/s, "
              f"{(processor_us(c) - before) / count:.0f} us of the server each")


async def crowd(c, node, users):
    """1,000 clients of the JSON API connect at once, log in, and put a key."""
    os.nice(19)  # this thread only. Real clients have processors of their own
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    trust = ssl.create_default_context(cafile=c.ca)

    async def client(user):
        reader, writer = await asyncio.open_connection(c.ip, c.port(node), ssl=trust)

        async def post(path, header="", **fields):
            body = json.dumps(fields)
            writer.write(f"POST /v3/{path} HTTP/1.1\r\nHost: a\r\n{header}Content-Length: {len(body)}\r\n\r\n{body}".encode())
            head = await reader.readuntil(b"\r\n\r\n")
            assert head.startswith(b"HTTP/1.1 200"), head + await reader.read(1000)
            return json.loads(await reader.readexactly(int(re.search(rb"Content-Length: (\d+)", head)[1])))

        token = (await post("auth/authenticate", name=user, password="password"))["token"]
        await post("kv/put", f"Authorization: {token}\r\n", key="YQ==")
        writer.transport.abort()

    await asyncio.gather(*(client(f"u{n % users}") for n in range(1000)))


def log_ins(c, users=10):
    for n in range(users):
        c.admin("user", "add", f"u{n}:password")
        c.admin("user", "grant", f"u{n}", "app")
    steady = "--clients 16 --connections 4 --rate 500 --total 5000"  # at 2,000, log-ins time out on two cores
    for _ in range(5):
        leader = c.leader()
        node = (leader + 1) % 3
        c.stop(node)
        c.start(node)
        eventually(lambda n=node: c.healthy(n))
        alone = outcome(begin_bench(c, leader, steady))["latency_us"]["p99"]
        load, began = begin_bench(c, leader, steady), time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as thread:
            thread.submit(asyncio.run, crowd(c, node, users)).result()
        took = time.monotonic() - began
        print(f"1,000 clients of {users} users connect, log in and put after a restart: {took:.1f} s; p99 of 500 puts/s "
              f"over 10 s: {alone / 1000:.1f} ms alone, {outcome(load)['latency_us']['p99'] / 1000:.1f} ms beside them")


def main():
    plain = Cluster("plain")
    secure = SecureCluster("secure", settings=("tls.clients=required", "tls.members=required"), ip_offset=1)
    puts(plain, secure)
    plain.close()
    handshakes(secure)
    secure.close()
    guarded = GuardedCluster("users", prefix="")
    log_ins(guarded)
    guarded.close()


if __name__ == "__main__":
    main()
