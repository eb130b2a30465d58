"""Many copies of one random request at once."""

import dataclasses
import time

import limits
from client import Client, label
from refusals import Kind, Refused
from translation import COMPARED, Fields
from workloads.population import Population, folder, population

# The bounds on the work of one burst keep a round short.
BYTES_MOST = 768 * limits.MIB
VISITS_MOST = (5_000_000, 5_000_000, 200_000_000)  # one of these
ANSWERED_BYTES_FACTOR = 4  # the client must read answers, which is slower than writing
ACCEPTED = (Kind.ABSENT, Kind.COMPACTED, Kind.ANSWER_TOO_LARGE)


@dataclasses.dataclass
class Requests:
    """Draws valid requests for a population, and adds up their cost. They never add to the population's size."""

    keys: Population
    bytes: int = 100
    visits: int = 1
    copied_bytes: int = 0

    def span(self) -> tuple[Fields, int]:
        """One key or the whole folder, and the number of its keys."""
        draws = self.keys.client.draws
        if draws.maybe(0.4) or self.visits + self.keys.count > limits.TXN_VISITS // 2:
            return {"key": self.keys.key(draws.randrange(self.keys.count))}, 1
        self.visits += self.keys.count
        return folder(self.keys.prefix), self.keys.count

    def put(self, number: int) -> Fields:
        fields: Fields = {"key": self.keys.key(number), **self.keys.client.draws.flags(0.4, "prev_kv", "ignore_value", "ignore_lease")}
        self.bytes += self.keys.pair_bytes() * (1 + ANSWERED_BYTES_FACTOR * ("prev_kv" in fields))
        self.copied_bytes += self.keys.pair_bytes() * ("ignore_value" in fields)
        return fields if "ignore_value" in fields else {**fields, "value": self.keys.value(number)}

    def range(self) -> Fields:
        draws = self.keys.client.draws
        fields, count = self.span()
        fields.update(draws.flags(0.25, "serializable", "keys_only", "count_only"))
        if draws.maybe(0.4):
            count = fields["limit"] = draws.size(count)
        if draws.maybe(0.3):
            fields.update(sort_order=draws.randrange(3), sort_target=draws.randrange(5))
            self.visits += 10 * self.keys.count * (1 + count * self.keys.pair_bytes() // limits.MIB) * ("range_end" in fields)
        if draws.maybe(0.2):
            fields[draws.choice(("min_mod_revision", "min_create_revision"))] = 2
        self.bytes += ANSWERED_BYTES_FACTOR * count * (self.keys.pair_bytes() + 64) * ("count_only" not in fields)
        return fields

    def compare(self) -> Fields:
        """It holds for every key, so the member must look at them all."""
        target = self.keys.client.draws.randrange(len(COMPARED))
        return {**self.span()[0], "target": target, "result": 3, COMPARED[target]: b"" if COMPARED[target] == "value" else 1 << 60}

    def txn(self) -> Fields:
        draws = self.keys.client.draws
        # Half of a request is for values, and the other half for the keys of compares and ranges.
        most = min(limits.TXN_OPERATIONS // 4, limits.REQUEST_BYTES // 8 // self.keys.key_bytes)
        puts = min(2 * most, self.keys.count, limits.REQUEST_BYTES // 2 // self.keys.pair_bytes())
        reads = [{"request_range": self.range()} for _ in range(draws.size(2) if draws.maybe(0.3) else 0)]
        operations = [{"request_put": self.put(n)} for n in range(draws.size(puts) if puts and draws.maybe(0.8) else 0)] + reads
        if draws.maybe(0.2):
            operations = [{"request_txn": {"success": operations}}]
        return {"compare": [self.compare() for _ in range(draws.size(most + 1) - 1)], "success": operations}

    def any(self) -> tuple[str, Fields]:
        draws = self.keys.client.draws
        match draws.choice(("KV/Put", "KV/Put", "KV/Range", "KV/Txn", "KV/Txn")):
            case "KV/Put":
                return "KV/Put", self.put(draws.randrange(self.keys.count))
            case "KV/Range":
                return "KV/Range", self.range()
        return "KV/Txn", self.txn()


def outline(value: object) -> str:
    if isinstance(value, dict):
        return "{" + " ".join(name if part is True else f"{name}={outline(part)}" for name, part in value.items()) + "}"
    if isinstance(value, list):
        return f"[{len(value)} like {outline(value[0])}]" if value else "[]"
    return f"{len(value)}B" if isinstance(value, bytes) else str(value)


def burst(keys: Population) -> None:
    client, draws = keys.client, keys.client.draws
    requests = Requests(keys)
    method, fields = requests.any()
    natively = draws.maybe(0.6)
    # A tenant has a quarter of the connections, and other workloads need some too.
    connections = draws.size(limits.connections(client.situation.plan.memory) // 16) if natively and draws.maybe(0.2) else 1
    count = draws.size(min(limits.REQUESTS_IN_FLIGHT, BYTES_MOST // requests.bytes, draws.choice(VISITS_MOST) // requests.visits))
    at, began = client.member(), time.monotonic()
    client.situation.note(f"{count} x {label(method, natively)} on {connections} connections to n{at + 1}: "
                          f"{outline(fields)}, with {keys}")
    refused: dict[Kind, Refused] = {}

    def take(_: int, refusal: Refused | None) -> None:
        client.situation.copied_bytes += requests.copied_bytes
        if refusal and refusal.kind not in ACCEPTED:
            refused[refusal.kind] = refusal
        else:
            client.situation.tally[label(method, natively)] += 1

    try:
        client.send_all(at, method, ((n + 1, fields) for n in range(count)), -(-count // connections), natively, take, connections)
    except Refused as failure:
        take(0, failure)
    for refusal in refused.values():
        client.judge(label(method, natively), refusal, at, began)
        client.situation.sleep(0.2)


def bursts(client: Client) -> None:
    with population(client) as keys:
        keys.write()
        for _ in range(client.draws.size(24, 6)):
            if client.situation.loading():
                burst(keys)
        keys.verify()
