"""A folder of keys with a random number, length and size of value."""

import contextlib
import dataclasses
import hashlib
from collections.abc import Iterator

import limits
from client import Client, EpisodeOver
from plan import PACKED_TIMES
from refusals import Kind
from translation import Fields

KEYS_MOST = 200_000  # more would take a whole round to write
KEY_BYTES_MOST = 4096
BYTES_IN_FLIGHT_MOST = 64 * limits.MIB


def folder(prefix: bytes) -> Fields:
    """The range of a prefix that ends with a slash."""
    return {"key": prefix, "range_end": prefix[:-1] + b"0"}


@dataclasses.dataclass
class Population:
    client: Client
    prefix: bytes
    count: int
    key_bytes: int
    model: bytes  # all values have its size
    changed: int  # each differs from it in so many bytes

    def __str__(self) -> str:
        return f"{self.count} keys of {self.key_bytes} + {len(self.model)} bytes in {self.client.store.name}"

    def key(self, number: int) -> bytes:
        return (b"%s%07d" % (self.prefix, number)).ljust(self.key_bytes, b".")

    def value(self, number: int, variant: int | None = None) -> bytes:
        """The first byte names one of the key's possible values, so that a reader can check it."""
        if variant is None:
            variant = self.client.routes.randrange(256)
        noise = hashlib.shake_128(b"%s%d/%d" % (self.prefix, number, variant)).digest(4 + self.changed)
        at = int.from_bytes(noise[:4]) % (len(self.model) - self.changed + 1)
        return (bytes([variant]) + (self.model[:at] + noise[4:] + self.model[at + self.changed:])[1:])[:len(self.model)]

    def has(self, key: bytes, value: bytes) -> bool:
        return value == self.value(int(key[len(self.prefix):][:7]), value[0] if value else 0)

    def pair_bytes(self) -> int:
        return self.key_bytes + len(self.model)

    def write(self) -> None:
        """Puts every key, alone or in transactions."""
        draws = self.client.draws
        batch = draws.size(min(limits.TXN_OPERATIONS, self.count, limits.REQUEST_BYTES // self.pair_bytes()))
        width = draws.size(min(limits.REQUESTS_IN_FLIGHT, BYTES_IN_FLIGHT_MOST // (batch * (self.pair_bytes() + 1024))))

        def put(number: int) -> Fields:
            return {"key": self.key(number), "value": self.value(number)}

        def txn(number: int) -> Fields:
            return {"success": [{"request_put": put(n)} for n in range(number * batch, min(self.count, (number + 1) * batch))]}

        self.client.complete_all("KV/Put" if batch == 1 else "KV/Txn", -(-self.count // batch), put if batch == 1 else txn,
                                 width, natively=draws.maybe(0.5))

    def delete(self) -> None:
        self.client.ask_either("KV/DeleteRange", **folder(self.prefix))

    def verify(self) -> None:
        """Lists the folder in one answer, in pages, or as a stream."""
        limit = self.client.draws.size(self.count, 1 + self.count // 50)
        way = self.client.draws.choice(("whole", "pages", "native pages", "stream"))

        def read(at: int) -> set[bytes]:
            request = {**folder(self.prefix), "limit": limit if "pages" in way else 0}
            found: set[bytes] = set()
            if way == "stream":
                for part in self.client.channel(at).parts("KV/RangeStream", request, 60):
                    found.update(kv.key for kv in part.range_response.kvs if self.has(kv.key, kv.value))
                return found
            while True:
                page = (self.client.channel(at).call("KV/Range", request, 60) if way == "whole" else
                        self.client.call(at, "KV/Range", request, natively=way == "native pages"))
                found.update(kv.key for kv in page.kvs if self.has(kv.key, kv.value))
                if not page.more:
                    return found
                request["key"] = page.kvs[-1].key + b"\0"

        found = self.client.insist(f"a list ({way})", read, (Kind.COMPACTED,))
        if found is not None and (missing := sum(self.key(n) not in found for n in range(self.count))):
            self.client.situation.report("a list lacks keys that were written", f"{missing} of {self} ({way})")


@contextlib.contextmanager
def population(client: Client, beyond_memory: bool = False) -> Iterator[Population]:
    """The keys are not written yet. They are deleted at the end, unless the load has ended. With `beyond_memory`, they
    fit only because they are similar."""
    draws = client.draws
    with client.store.budget(lambda free: free if draws.maybe(0.6) else draws.size(free, 4096)) as budget:
        # Requests with an unknown outcome may take effect late, so no episode uses the keys of an earlier one.
        prefix = b"%s/%06x/" % (client.name.encode(), draws.getrandbits(24))
        key_bytes = len(prefix) + 7 + (draws.size(KEY_BYTES_MOST) if draws.maybe(0.1) else 0)
        overhead = key_bytes + limits.RECORD_BYTES
        if budget <= overhead:
            raise EpisodeOver()
        if beyond_memory:
            value_bytes = draws.size(20_000, 5000)
            count = max(1, budget * PACKED_TIMES // (PACKED_TIMES * overhead + value_bytes))
        elif draws.maybe(0.5):
            value_bytes = draws.size(min(limits.REQUEST_BYTES - key_bytes, budget - overhead))
            count = draws.size(min(KEYS_MOST, budget // (overhead + value_bytes)))
        else:
            count = draws.size(min(KEYS_MOST, budget // (overhead + 1)))
            value_bytes = draws.size(min(limits.REQUEST_BYTES - key_bytes, budget // count - overhead))
        changed = draws.size(1 + value_bytes // 3) - 1 if client.situation.plan.similar_values else value_bytes
        keys = Population(client, prefix, count, key_bytes, draws.randbytes(value_bytes), 100 if beyond_memory else changed)
        client.situation.note(str(keys))
        yield keys
        if not client.situation.loading():
            raise EpisodeOver()
        keys.delete()
