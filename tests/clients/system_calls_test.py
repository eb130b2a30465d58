"""A put at a calm cluster takes few system calls. The test counts them, and asserts no speed."""

import collections
import re
import time
import unittest

from cluster import need
from etcd_like import AS_ETCD, EtcdLikeTest, put

need("strace", "setpriv")

PUTS = 60
# For one put, over all three members. A third of the puts goes to each.
MOST = {"all": 50, "epoll_wait": 16, "epoll_ctl": 4, "sendto": 10, "timerfd_settime": 1}


class SystemCalls(EtcdLikeTest):
    def test_a_put(self):
        # One loop, as on two processors. Few heartbeats, so that a slow machine adds few calls.
        c = self.cluster(AS_ETCD, 3, ["--heartbeat-interval=250", "--election-timeout=1500"])
        traces = [c.folder / f"{i}.trace" for i in range(3)]
        for i, trace in enumerate(traces):
            c.program = ("strace", "-f", "-e", "raw=all", "-o", trace, "setpriv", "--pdeathsig=KILL", *AS_ETCD)
            c.launch(i, env={"QUORUMD_RUNTIME_LOOPS": "1"})
        self.addCleanup(lambda: [c.kill(i) for i in range(3)])
        for i in range(3):
            c.wait_ready(i)
        clients = [c.client(i) for i in range(3)]

        def write():
            for n in range(PUTS):
                clients[n % 3].write(put(b"key", b"value"))
                time.sleep(0.01)  # so that no two share a batch

        def calls_during(work):
            ends = [trace.stat().st_size for trace in traces]
            work()
            text = b"".join(trace.read_bytes()[end:] for trace, end in zip(traces, ends))
            counts = collections.Counter(name.decode() for name in re.findall(rb"^\d+ +(\w+)\(", text, re.MULTILINE))
            # strace stops threads while they hold a lock, and so causes waits for locks. Only a worker's sleeps count
            # (FUTEX_WAIT_BITSET), each with the call that ends it.
            counts["futex"] = 2 * len(re.findall(rb"futex\(\w+, 0x1?89,", text))
            counts["epoll_wait"] += counts.pop("epoll_pwait", 0)
            return counts

        def calls_of_a_put():
            began = time.monotonic()
            counts = calls_during(write)
            # Periodic timers fire without puts too, and more of them fit into the round of a slow machine.
            counts -= calls_during(lambda: time.sleep(time.monotonic() - began))
            return {name: round(count / PUTS, 1) for name, count in {"all": counts.total(), **counts}.items()}

        # The first rounds also prepare the log, and a busy machine can only add calls.
        for _ in range(10):
            calls = calls_of_a_put()
            print(calls)
            if all(calls.get(name, 0) <= most for name, most in MOST.items()):
                return self.assertGreater(calls["sendto"], 6)
        self.fail(f"expected at most {MOST}")


if __name__ == "__main__":
    unittest.main()
