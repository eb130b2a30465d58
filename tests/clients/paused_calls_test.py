"""Calls that their client does not read delay no other call, and tenants leave capacity to each other."""

import collections
import concurrent.futures
import itertools
import socket
import struct
import unittest

from cluster import PATIENCE, Cluster, eventually
from etcd_like import Client, put, rpc
from range_stream_test import PATH as RANGE_STREAM, part_of
from raw_http2 import DATA, END_STREAM, HEADERS, RST_STREAM, SETTINGS, Connection, frame, grpc_request
from tenants_rig import ByPort

RANGE, TXN, WATCH = "/etcdserverpb.KV/Range", "/etcdserverpb.KV/Txn", "/etcdserverpb.Watch/Watch"
LIST = {"key": b"list/", "range_end": b"list0"}
HUGE = {"key": b"huge/", "range_end": b"huge0"}
WINDOW = 65535


class Calls(Connection):
    """gRPC calls on one connection. Each gets one window, and more only while the test reads it."""

    def __init__(self, address, window=WINDOW):
        super().__init__(address, window)
        self.ids = itertools.count(1, 2)
        self.bodies = collections.defaultdict(bytearray)
        self.ended = set()

    def begin(self, path, message):
        stream = next(self.ids)
        self.send(grpc_request(stream, path, message if isinstance(message, bytes) else message.SerializeToString()))
        return stream

    def until(self, condition):
        while not condition():
            kind, flags, stream, content = next(self.frames())
            assert kind != RST_STREAM, content
            if kind == DATA:
                self.bodies[stream] += content
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                self.ended.add(stream)

    def take(self, stream, count):
        body = self.bodies[stream]
        if count:
            self.allow(stream, count)
        self.until(lambda: len(body) >= count or stream in self.ended)
        taken = bytes(body[:count])
        del body[:count]
        return taken

    def messages(self, stream):
        while prefix := self.take(stream, 5):
            yield self.take(stream, int.from_bytes(prefix[1:], "big"))

    def call(self, path, message, response):
        return response.FromString(next(self.messages(self.begin(path, message))))

    def pause(self, count, path, message):
        """Returns when each of the calls has filled its window."""
        streams = [self.begin(path, message) for _ in range(count)]
        self.until(lambda: all(len(self.bodies[s]) == WINDOW for s in streams))
        return streams

    def watch(self, key):
        """Returns an iterator over the events."""
        responses = map(rpc.WatchResponse.FromString,
                        self.messages(self.begin(WATCH, rpc.WatchRequest(create_request={"key": key}))))
        assert next(responses).created
        return (event for response in responses for event in response.events)


class OneConnection(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # Calls that held their pages would exceed this memory, and be cut off.
        cls.cluster = Cluster("paused", nodes=1, settings=["limits.client_queues_bytes_max=48MiB"])
        cls.addClassCleanup(cls.cluster.close)
        cls.client = Client(cls.cluster.client(0))
        cls.client.fill(500, b"list/", bytes(range(251)) * 16)
        for n in range(14):
            cls.client.write(put(b"huge/%d" % n, bytes(range(n, 251)) * 4000))
        cls.client.grant(7, 3600)

    def setUp(self):
        self.calls = self.enterContext(Calls(self.cluster.client(0)))

    def other_calls_work(self):
        calls = self.calls
        events = calls.watch(b"small")
        change = rpc.TxnRequest(success=[put(b"small", b"v"), {"request_range": {"key": b"small"}}])
        revision = calls.call(TXN, change, rpc.TxnResponse).header.revision
        self.assertEqual(next(events).kv.mod_revision, revision)
        renewal = rpc.LeaseKeepAliveRequest(ID=7)
        self.assertEqual(calls.call("/etcdserverpb.Lease/LeaseKeepAlive", renewal, rpc.LeaseKeepAliveResponse).TTL, 3600)
        for fields in ({"key": b"small"}, {"key": b"huge/1"}, LIST):
            self.assertTrue(calls.call(RANGE, rpc.RangeRequest(**fields), rpc.RangeResponse) == self.client.range(**fields))

    def streamed(self, stream):
        whole = rpc.RangeResponse()
        for message in self.calls.messages(stream):
            whole.MergeFrom(part_of(message))
        return whole

    def test_paused_range_streams(self):
        paused = [(self.client.range(**fields), self.calls.pause(120, RANGE_STREAM, rpc.RangeRequest(**fields)))
                  for fields in (LIST, HUGE)]
        self.other_calls_work()
        self.client.compact(self.client.write(put(b"list/0000020", b"later")))
        for expected, streams in paused:
            for stream in streams[::-50]:
                self.assertTrue(self.streamed(stream) == expected)

    def test_unread_ranges_and_transactions(self):
        nested = {"request_txn": {"success": [{"request_range": {**LIST, "limit": 90}}]}}
        txn = rpc.TxnRequest(compare=[{"key": b"huge/1", "version": 0}],
                             failure=[{"request_range": {"key": b"list/0000001"}}, nested, {"request_range": {"key": b"none"}}])
        paused = [(self.client.kv.Txn(txn), self.calls.pause(40, TXN, txn))]
        for fields in ({"key": b"huge/2"}, LIST, {**LIST, "sort_target": rpc.RangeRequest.MOD, "sort_order": 2, "limit": 300}):
            paused.append((self.client.range(**fields), self.calls.pause(40, RANGE, rpc.RangeRequest(**fields))))
        self.other_calls_work()
        for expected, streams in paused:
            for stream in streams[::-13]:
                self.assertTrue([expected.FromString(m) for m in self.calls.messages(stream)] == [expected])

    def test_unread_answers_of_writes(self):
        self.calls.pause(9, TXN, rpc.TxnRequest(success=[put(b"a"), {"request_range": {"key": b"huge/0"}}]))
        self.other_calls_work()

    def test_paused_watches(self):
        paused = [self.calls.watch(b"busy") for _ in range(120)]
        revisions = [self.client.write(put(b"busy", b"v" * 10_000)) for _ in range(40)]
        self.other_calls_work()
        for events in paused[::-50]:
            self.assertEqual([next(events).kv.mod_revision for _ in revisions], revisions)

    def test_paused_observers(self):
        self.client.write(put(b"e/1", b"v" * WINDOW))
        paused = self.calls.pause(20, "/v3electionpb.Election/Observe", b"\n\1e")
        for n in range(40):
            self.client.write(put(b"e/1", b"v" * 50_000 + b"%d" % n))
        self.other_calls_work()
        values = itertools.islice(self.calls.messages(paused[-1]), 1, 41)
        self.assertEqual([int(m.rpartition(b"v")[2]) for m in values], list(range(40)))

    def test_a_paused_snapshot(self):
        stream, = self.calls.pause(1, "/etcdserverpb.Maintenance/Snapshot", b"")
        for _ in range(5):
            self.other_calls_work()
        self.assertGreater(sum(map(len, self.calls.messages(stream))), 14_000_000)

    def test_new_settings_resume_a_stream(self):
        stream = self.calls.pause(30, RANGE_STREAM, rpc.RangeRequest(**LIST))[3]
        self.calls.send(frame(SETTINGS, 0, 0, struct.pack(">HI", 4, 2 ** 24)))
        self.calls.until(lambda: stream in self.calls.ended)
        self.assertTrue(self.streamed(stream) == self.client.range(**LIST))

    def test_workers_get_a_key_between_the_parts(self):
        stream = self.client.channel.unary_stream(RANGE_STREAM, rpc.RangeRequest.SerializeToString, part_of)

        def work(_):
            parts = stream(rpc.RangeRequest(**HUGE, limit=8), timeout=4 * PATIENCE)
            return sum(len(part.kvs) * self.client.range(key=b"list/0000001").count for part in parts)
        with concurrent.futures.ThreadPoolExecutor(24) as workers:
            self.assertEqual(list(workers.map(work, range(24))), [8] * 24)


class Limits(unittest.TestCase):
    def started(self, cluster):
        self.addCleanup(cluster.close)
        return cluster

    def test_reads_do_not_wait_until_stuck_watchers_are_closed(self):
        c = eventually(self.read_beside_stuck_watchers)  # a busy machine may close them first by chance
        eventually(lambda: "does not read its replies" in c.log(0))

    def read_beside_stuck_watchers(self):
        self.doCleanups()
        c = self.started(Cluster("stuck", nodes=1, settings=["limits.client_queues_bytes_max=16MiB"]))
        client = Client(c.client(0))
        stuck = [self.enterContext(Calls(c.client(0), window=100)) for _ in range(100)]
        for calls in stuck:
            calls.watch(b"k")
        client.write(put(b"k", b"v" * 100_000))
        self.assertEqual(client.range(key=b"k").count, 1)
        self.assertIn("v" * 100_000, c.cli(0, "get", "k").stdout)
        self.assertNotIn("does not read its replies", c.log(0))
        return c

    def test_a_leader_drops_an_answer_that_its_stream_cannot_take(self):
        c = self.started(Cluster("drop", settings=["limits.request_bytes_max=512KiB", "limits.peer_queue_bytes_max=1MiB",
                                                   "limits.client_queue_bytes_max=1GiB"]))
        keys = (b"k%d" % n for n in itertools.count())

        def dropped():
            follower, key = (c.leader() + 1) % 3, next(keys)
            # No estimate foresees the answers for a new key. Together they fit the follower's memory, but not its stream.
            first = rpc.TxnRequest(success=[put(key, b"v" * 15_000)])
            each = rpc.TxnRequest(success=[put(b"count/" + key), *[{"request_range": {"key": key}}] * 60])
            with Connection(c.client(follower), window=0) as connection:
                connection.send(b"".join(grpc_request(2 * n + 1, TXN, txn.SerializeToString(), ("grpc-timeout", "60S"))
                                         for n, txn in enumerate([first, *[each] * 100])))
                heads = b"".join(connection.wait_for(HEADERS) for _ in range(101))
            self.assertIn(b"etcdserver: the command was applied, but there was no memory for its large answer", heads)
            self.assertEqual(Client(c.client(follower)).range(key=b"count/" + key).kvs[0].version, 100)
            return [follower]
        follower, = eventually(dropped)
        eventually(lambda: "dropped the large answers" in c.log(follower))

    def tenants(self, names):
        c = self.started(ByPort("shares", names, ("limits.clients_max=64", "limits.handshake_timeout=60s", "keyspaces.groups=1")))
        for name in names:
            c.create(name, "--open")
        return c

    def connect(self, c, name):
        host, port = c.url(name, 0).removeprefix("http://").split(":")
        return self.enterContext(socket.create_connection((host, int(port)), PATIENCE))

    def is_served(self, c, name):
        connection = self.connect(c, name)
        connection.sendall(b"POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: 14\r\n\r\n" b'{"key":"aw=="}')
        return connection.recv(1000).startswith(b"HTTP/1.1 200")

    def test_tenants_at_their_bounds_leave_connections_to_others(self):
        c = self.tenants("abcde")
        served = [next(n for n in itertools.count() if not self.is_served(c, name)) for name in "abcde"]
        self.assertEqual(served, [16, 14, 9, 6, 4])

    def test_silent_connections_take_only_their_tenants_share(self):
        c = self.tenants("ab")
        silent = [self.connect(c, "a") for _ in range(120)]
        self.assertTrue(self.is_served(c, "b"))
        self.assertEqual(silent[0].recv(1), b"")
        self.assertNotIn("limits.clients_max connections are open", c.log(0))
        for connection in silent:
            connection.close()
        self.assertTrue(self.is_served(c, "a"))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
