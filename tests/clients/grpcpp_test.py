"""The client with gRPC's C++ library (grpcpp_client.cpp)."""

import os
import sys
import unittest

from cluster import ClusterTest, GuardedCluster, run

CLIENT = os.environ.get("GRPCPP_CLIENT", "")
if not os.path.exists(CLIENT):
    print("libgrpc++-dev was not on this machine when this was built")
    sys.exit(77)


class GrpcCpp(ClusterTest):
    def test_client(self):
        for i in range(3):
            self.assertEqual(run([CLIENT, self.cluster.client(i)]).stdout, "good\n")

    def test_tls_and_password(self):
        c = GuardedCluster("grpcppusers", nodes=1, prefix="", ip_offset=1)
        self.addCleanup(c.close)
        with open(c.ca, encoding="utf-8") as ca:
            self.assertEqual(run([CLIENT, c.client(0)], env={"CA": ca.read(), "PASSWORD": "secret"}).stdout, "good\n")


if __name__ == "__main__":
    unittest.main(warnings="ignore")
