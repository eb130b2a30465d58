"""One address for several members."""

import contextlib
import socket
import threading


class Balancer:
    """New connections go to the member `target`. Those to a member in `silent` stay open, and lose their bytes."""

    def __init__(self, cluster, target=0):
        self.cluster = cluster
        self.target = target
        self.silent = set()
        self.before_sending = lambda _data: None
        self.listener = socket.create_server((cluster.ip, 0))
        self.address = f"{cluster.ip}:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, member = self.listener.accept()[0], self.target
                far = socket.create_connection((self.cluster.ip, self.cluster.port(member)))
                for ends in ((near, far), (far, near)):
                    threading.Thread(target=self.copy, args=(member, *ends), daemon=True).start()

    def copy(self, member, source, sink):
        with source:
            with contextlib.suppress(OSError):
                while data := source.recv(65536):
                    self.before_sending(data)
                    if member not in self.silent:
                        sink.sendall(data)
            with contextlib.suppress(OSError):
                sink.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
