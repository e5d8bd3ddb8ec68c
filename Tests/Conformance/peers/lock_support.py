"""What the tests of locks share: a connection that can be cut, and regdns nodes that share an etcd cluster."""

import contextlib
import socket
import threading

import programs
from servers import Server, ServerTest, wait_for


class Relay:
    """Forwards TCP connections to `target`. After `cut()` it drops all data, as a network partition does."""

    def __init__(self, target):
        self.target, self.is_cut, self.sockets, self.requests = target, False, [], 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                host, port = self.target.rsplit(":", 1)
                try:
                    server = socket.create_connection((host, int(port)))
                except OSError:
                    client.close()
                    continue
                self.sockets += [client, server]
                for pair in ((client, server), (server, client)):
                    threading.Thread(target=self.forward, args=pair, daemon=True).start()

    def forward(self, source, destination):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                self.requests += data.count(b" /v1/")
                if not self.is_cut:
                    destination.sendall(data)
        if not self.is_cut:
            with contextlib.suppress(OSError):
                destination.shutdown(socket.SHUT_RDWR)

    def cut(self):
        self.is_cut = True

    def restore(self):
        """Ends the partition. Connections that have lost data are closed."""
        self.disconnect(self.sockets)
        self.is_cut, self.sockets = False, []

    def close(self):
        self.disconnect([self.listener, *self.sockets])

    @staticmethod
    def disconnect(sockets):
        for connection in list(sockets):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
            connection.close()


class LockTest(ServerTest):
    def program(self, name, *arguments, directory=None, **options):
        program = programs.Program(directory or self.directory(), name, *arguments, **options)
        self.addCleanup(program.kill)
        return program

    def relay(self, target):
        relay = Relay(target)
        self.addCleanup(relay.close)
        return relay

    def node(self, name, *flags):
        """Starts a node that has the same name and HTTP address after a restart."""
        server = Server(self.directory(), "--node", name, "--http", f"127.0.0.1:{programs.free_ports(1)[0]}", *flags)
        self.addCleanup(server.kill)
        return server.start()

    def standalone(self):
        return self.node("n1", "--data-dir", str(self.directory() / "data"))

    def etcd_nodes(self, count):
        """Starts etcd and the nodes n1, n2 and so on. A node's `link` is its relay to etcd."""
        address, peer = (f"127.0.0.1:{port}" for port in programs.free_ports(2))
        self.program(
            *("etcd", "--listen-client-urls", f"http://{address}", "--advertise-client-urls", f"http://{address}"),
            *("--listen-peer-urls", f"http://{peer}", "--initial-advertise-peer-urls", f"http://{peer}"),
            f"--initial-cluster=default=http://{peer}",
        )
        wait_for(lambda: programs.fetch(f"http://{address}/health")[0] == 200, "etcd is healthy", 60)
        nodes = []
        for number in range(1, count + 1):
            link = self.relay(address)
            nodes.append(self.node(f"n{number}", "--store", "etcd", "--store-address", f"http://{link.address}"))
            nodes[-1].link = link
        return nodes

    @staticmethod
    def session(node, **fields):
        return node.call("PUT", "/v1/session/create", fields)["ID"]

    @staticmethod
    def acquire(node, key, session):
        return node.call("PUT", f"/v1/kv/{key}?acquire={session}", session)

    @staticmethod
    def holder(node, key):
        status, keys = node.request("GET", f"/v1/kv/{key}")
        return keys[0].get("Session") if status == 200 else None
