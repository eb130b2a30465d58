"""Workloads that write many keys."""

import itertools
import subprocess
import time
from collections.abc import Iterator

import limits
from client import Client, EpisodeOver
from refusals import UNAVAILABLE, Refused
from workloads.population import folder, population


def passes(client: Client, work: int) -> Iterator[int]:
    """Counts for a random time. Passes that write few bytes cannot reach a limit, so they end sooner."""
    seconds = client.draws.uniform(1, 12) if work > limits.MIB else client.draws.between(0.2, 3)
    until = time.monotonic() + seconds
    return itertools.takewhile(lambda _: client.situation.loading() and time.monotonic() < until, itertools.count())


def rewrite(client: Client) -> None:
    """Overwrites the same keys again and again."""
    with population(client, client.situation.plan.exceeds_memory and client.store.name == "default") as keys:
        keys.write()
        for _ in passes(client, keys.count * keys.pair_bytes()):
            keys.write()
        keys.verify()


def queue(client: Client) -> None:
    """Writes keys, and deletes them again."""
    with population(client) as keys:
        for _ in passes(client, keys.count * keys.pair_bytes()):
            keys.write()
            keys.delete()


def flood(client: Client) -> None:
    """Runs `quorumd bench`, which sends small requests much faster than Python."""
    draws = client.draws
    # All floods of a keyspace share the prefix bench/, so each deletes the keys of the others too.
    with client.store.budget(lambda free: free) as budget:
        if budget < 4096:
            raise EpisodeOver()
        value_bytes = int(draws.between(1, min(64 * limits.KIB, budget - limits.RECORD_BYTES)))
        in_flight = draws.size(min(limits.REQUESTS_IN_FLIGHT, 64 * limits.MIB // value_bytes), 16)
        words = ["bench", draws.choice(("put", "put", "put", "mixed")), f"--value-size={value_bytes}", f"--clients={in_flight}",
                 f"--key-space={draws.size(budget // (value_bytes + limits.RECORD_BYTES))}", "--total=1000000000",
                 f"--connections={draws.size(min(in_flight, 16))}"]
        client.situation.note(f"{' '.join(words)} in {client.store.name}")
        with subprocess.Popen(client.command(client.members.running() or [0], *words), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as bench:
            try:
                for _ in passes(client, budget):
                    client.situation.sleep(0.1)
                    if bench.poll() is not None:
                        break
            finally:
                bench.kill()
        if not client.situation.loading():
            raise EpisodeOver()
        client.ask_either("KV/DeleteRange", **folder(b"bench/"))


def overfill(client: Client) -> None:
    """Writes until the store is full, and deletes those keys. The clients must then be able to continue."""
    situation, draws = client.situation, client.draws
    if situation.plan.volume < 6 * client.store.keyspace.quota:
        raise EpisodeOver()  # the volume is smaller than the manual asks for
    prefix = client.name.encode() + b"/"
    value = draws.randbytes(draws.size(min(limits.REQUEST_BYTES - 100, client.store.keyspace.quota // 4), 1024))
    situation.note(f"fills {client.store.name} with values of {len(value)} bytes")
    refused: list[Refused] = []
    situation.store_was_overfilled = float("inf")
    try:
        numbers = itertools.takewhile(lambda _: not refused, itertools.count(1))
        puts = ((n, {"key": b"%s%d" % (prefix, n), "value": value}) for n in numbers)
        width = draws.size(min(limits.REQUESTS_IN_FLIGHT, 64 * limits.MIB // len(value)))
        client.insist("KV/Put", lambda at: client.send_all(at, "KV/Put", puts, width, draws.maybe(0.5),
                                                           lambda _, refusal: refused.append(refusal) if refusal else None),
                      UNAVAILABLE)
        situation.sleep(draws.between(0.1, 2))
        while client.ask_either("KV/DeleteRange", **folder(prefix)).deleted:
            situation.sleep(0.2)  # puts with an unknown outcome may follow
    finally:
        situation.store_was_overfilled = time.monotonic()
    situation.sleep(draws.between(0.5, 8))
