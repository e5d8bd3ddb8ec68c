"""Nodes that `regdns init` and `regdns join` set up. By default, each has its own address in a private network."""

import base64
import hashlib
import http.client
import itertools
import json
import os
import socket
import ssl
import stat
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import yaml

from membership import nodes
from servers import Server, ServerTest, enter_private_network, wait_for

INVITATIONS, ADMISSIONS = "/api/v1/cluster/invitations", "/api/v1/cluster/admissions"
SECRETS = ("ca.key", "jwt.secret", "operator.token", "gossip.key")
MODES = dict.fromkeys((*SECRETS, "client.yaml"), 0o600) | {"ca.pem": 0o644, "regdns.yaml": 0o644}
DAY = 86400
addresses = (f"127.0.77.{number}" for number in range(2, 255))
names = (f"n{number}" for number in itertools.count(1))


def setUpModule():
    enter_private_network()


def environment(**variables):
    """Returns an environment in which the CLI reads no client.yaml, unless the variables say so. None unsets one."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("REGDNS_", "XDG_"))}
    merged = {**kept, "REGDNS_CLIENT_CONFIG": "off", **variables}
    return {name: str(value) for name, value in merged.items() if value is not None}


def regdns(*arguments, stdin="", launcher=(), cwd=None, **variables):
    command = [*launcher, os.path.abspath(os.environ["REGDNS"]), *map(str, arguments)]
    options = {"capture_output": True, "encoding": "utf-8", "timeout": 120, "check": False}
    return subprocess.run(command, input=stdin, cwd=cwd, env=environment(**variables), **options)


def output(result):
    """Returns the standard output of a command that must have succeeded."""
    if result.returncode != 0:
        raise AssertionError(f"{result.args} exited with {result.returncode}: {result.stderr}{result.stdout}")
    return result.stdout


def ip(*words):
    subprocess.run(["ip", *words], check=True, timeout=60)


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def snapshot(directory):
    """Returns the mode and the content of everything below a directory."""
    return {
        str(path.relative_to(directory)): (mode(path), path.is_file() and path.read_bytes())
        for path in directory.rglob("*")
    }


def listed(value):
    return value if isinstance(value, list) else [value]


def strict_context(ca):
    context = ssl.create_default_context(cafile=ca)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    return context


def certificate(directory, name, ca=None, address="127.0.0.1"):
    """Writes NAME.pem and NAME.key, and returns both paths. Without the two paths of a CA, it creates a CA."""
    pem, key = directory / f"{name}.pem", directory / f"{name}.key"
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    command += ["-days", "30", "-subj", f"/CN={name}", "-out", pem, "-keyout", key]
    if ca:
        command += ["-CA", ca[0], "-CAkey", ca[1], "-addext", "basicConstraints=CA:FALSE"]
        command += ["-addext", f"subjectAltName=IP:{address}"]
    else:
        command += ["-addext", "keyUsage=critical,keyCertSign"]
    subprocess.run(command, capture_output=True, check=True, timeout=60)
    return pem, key


def replace(path, text):
    """Replaces a file's content in one step, as configuration management does."""
    temporary = path.with_name(f"{path.name}.new")
    temporary.touch(mode(path))
    temporary.write_text(text)
    temporary.replace(path)


class Token(str):
    """An invitation's token: a secret, the hash of the CA, the issuer's address and a checksum."""

    def parts(self):
        data = base64.urlsafe_b64decode(self.partition(".")[2] + "==")
        return {"secret": data[:16], "pin": data[16:48], "address": data[48:-4]}

    @property
    def secret(self):
        """The secret as `join` sends it."""
        return self.parts()["secret"].hex()

    def altered(self, **parts):
        """Returns a token with other parts and a correct checksum."""
        data = b"".join((self.parts() | parts).values())
        data += hashlib.sha256(data).digest()[:4]
        return Token("regdns1." + base64.urlsafe_b64encode(data).decode().rstrip("="))

    def is_in(self, text):
        return self.secret in text.lower() or self.partition(".")[2][:20] in text


class Node(Server):
    """A machine whose files are in `root`. Its requests carry the operator token."""

    shift_clock = nodes.Node.shift_clock

    def __init__(self, directory, name=None, address=None, folder="node"):
        self.root, self.node, self.address = directory / folder, name or next(names), address or next(addresses)
        super().__init__(directory, "--config", str(self.root / "regdns.yaml"))
        self.defaults, self.ca, self.port = {}, self.root / "ca.pem", 8080

    @property
    def url(self):
        return f"https://{self.address}:{self.port}"

    def wait_until_ready(self):
        self.dns = super().wait_until_ready().dns.split(",")[0]
        return self

    def set_up(self, *arguments, **options):
        place = ["--dir", self.root, "--address", self.address, *(["--node", self.node] if self.node else [])]
        return regdns(*arguments, *place, launcher=self.launcher, **options)

    def init(self, *flags, **options):
        output(self.set_up("init", "--forward", "off", *flags, **options))
        return self

    def join(self, token, *flags, **options):
        output(self.set_up("join", token, *flags, **options))
        return self

    def cli(self, *arguments, **options):
        return regdns(*arguments, launcher=self.launcher, REGDNS_CLIENT_CONFIG=self.root / "client.yaml", **options)

    def json(self, *arguments):
        return json.loads(output(self.cli(*arguments, "--output", "json")))

    def invite(self, *flags):
        invitation = self.json("invite", *flags)
        token = Token(invitation["token"])
        token.id = invitation["id"]
        return token

    def uses_left(self):
        """Returns the remaining uses of each open invitation in the cluster, by its ID."""
        return {each["id"]: each["uses_left"] for each in self.json("invite", "--list")["invitations"]}

    def text(self, name):
        return (self.root / name).read_text()

    def settings(self, name="regdns.yaml"):
        """Returns the content of a YAML file, with every scalar as a string."""
        return yaml.load(self.text(name), yaml.BaseLoader)

    def connect(self, source=None):
        options = {"context": strict_context(self.ca), "source_address": source and (source, 0)}
        return http.client.HTTPSConnection(self.address, self.port, timeout=60, **options)

    def request(self, method, path, body=None, headers=None):
        operator = {"Authorization": f"Bearer {self.settings('client.yaml')['token']}"}
        return super().request(method, path, body, operator if headers is None else headers)

    def admit(self, secret, source, **fields):
        """Sends the request of `join` from the address `source`. Returns the response, with the body in `text`."""
        connection = self.connect(source)
        try:
            body = {"secret": secret, "node": next(names), "address": source, "may_rename": False, **fields}
            connection.request("POST", ADMISSIONS, json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            response.text = response.read().decode()
            return response
        finally:
            connection.close()

    def certificate(self, name=None, port=None, address=None, ca=None):
        """Returns the certificate after a strict verification for the name, or None if that fails."""
        address = address or self.address
        with socket.create_connection((address, port or self.port), 60) as plain:
            try:
                with strict_context(ca or self.ca).wrap_socket(plain, server_hostname=name or address) as connection:
                    return connection.getpeercert()
            except ssl.SSLCertVerificationError:
                return None

    def alive(self):
        return sorted(member["name"] for member in self.json("members") if member["state"] == "alive")

    def add(self, service, address="10.0.0.9"):
        self.json("add", service, f"{address}:80", "--lease", "never")


class Mock(ThreadingHTTPServer):
    """A server on loopback that responds to everything with one document. `seen` is the text of all requests."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            self.server.seen += f"{self.requestline}\n{self.headers}{body}\n"
            content = json.dumps(self.server.document).encode()
            self.send_response(self.server.status)
            for name, value in {"Content-Type": "application/json", **self.server.headers}.items():
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

        def log_message(self, *_):
            pass

    def __init__(self, test, identity=None, document=(), status=200, port=0, **headers):
        super().__init__(("127.0.0.1", port), self.Handler)
        self.seen, self.document, self.status, self.headers = "", document, status, headers
        self.address = f"127.0.0.1:{self.server_port}"
        self.url = f"{'https' if identity else 'http'}://{self.address}"
        if identity:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*identity)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class SetupTest(ServerTest):
    maxDiff = None

    @classmethod
    def shared(cls):
        """Returns a test case whose nodes and directories last until all tests of the class have run."""
        holder = SetupTest()
        cls.addClassCleanup(holder.doCleanups)
        return holder

    def node(self, *arguments, **options):
        """Returns a machine that has not been set up."""
        node = Node(self.directory(), *arguments, **options)
        self.addCleanup(node.kill)
        return node

    def interface(self, name, address):
        """Adds a network interface until the test ends."""
        ip("link", "add", name, "up", "type", "veth", "peer", "name", f"{name}-peer")
        self.addCleanup(ip, "link", "delete", name)
        ip("link", "set", f"{name}-peer", "up")
        ip("address", "add", address, "dev", name)

    def joined(self, issuer, *flags):
        """Returns a running node that `issuer` has invited."""
        return self.node().join(issuer.invite(), *flags).start()

    def assert_cluster(self, *members):
        """Waits until the nodes list exactly each other as alive, and a write at the last one has reached all."""
        expected = sorted(member.name for member in members)
        for member in members:
            wait_for(lambda member=member: member.alive() == expected, f"{member.name} lists {expected}", 90)
        service = f"written-{next(names)}"
        members[-1].add(service)
        wait_for(lambda: all(member.addresses(service) for member in members), "the write has replicated", 60)

    def assert_fails(self, result, pattern):
        self.assertIn(result.returncode, (1, 2, 3), result.stderr + result.stdout)
        self.assertRegex(result.stderr, pattern)

    def assert_refused(self, node, *arguments, pattern, **options):
        """Checks that `init` or `join` fails with the message, and leaves the machine's files as they were."""
        before = snapshot(node.directory)
        result = node.set_up(*arguments, **options)
        self.assert_fails(result, pattern)
        self.assertEqual(snapshot(node.directory), before)
        return result
