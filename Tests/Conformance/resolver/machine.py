"""A machine with its own network, /etc and /run, for tests of the system resolver."""

import subprocess
from pathlib import Path

from servers import enter_private_network
from support import ResolverTest, Upstream, record, response

ROUTER = "10.77.0.2"


def shell(command):
    subprocess.run(command, shell=True, check=True, timeout=60)


def enter_machine():
    enter_private_network()
    shell("mount -t tmpfs none /run && mkdir /run/etc && cp /etc/ld.so.cache /etc/passwd /etc/group /run/etc")
    shell("mount --bind /run/etc /etc")


class MachineTest(ResolverTest):
    def setUp(self):
        self.write("/etc/nsswitch.conf", "hosts: files dns")
        self.write("/etc/hosts", "127.0.0.1 localhost")
        self.resolv_conf("127.0.0.1", ROUTER)

    def write(self, path, *lines):
        draft = Path(f"{path}.new")
        draft.parent.mkdir(parents=True, exist_ok=True)
        draft.write_text("".join(f"{line}\n" for line in lines))
        draft.chmod(0o644)
        self.addCleanup(draft.replace(path).unlink, missing_ok=True)

    def resolv_conf(self, *lines):
        """A line without a space is the address of a name server."""
        self.write("/etc/resolv.conf", *(line if " " in line else f"nameserver {line}" for line in lines))

    def resolver(self, host=ROUTER, address="192.0.2.1", port=53):
        """Starts a server that resolves names in example.org to `address`, and denies all others."""

        def respond(query):
            name = query["qs"][0][0]
            if "example.org" not in name.lower():
                return response(query, rcode=3)
            return response(query, *([record(name, "A", address)] if query["qs"][0][1] == 1 else []))

        upstream = Upstream(respond, (host, port))
        self.addCleanup(upstream.stop)
        return upstream
