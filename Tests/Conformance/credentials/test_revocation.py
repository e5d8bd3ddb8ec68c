"""Streams, watches and other waiting requests end when their credentials are revoked or expire."""

import base64
import http.client
import json
import os
import secrets
import socket
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import grpc
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

import dnsraw
from servers import ServerTest, wait_for

OPEN, ENDED = "regdns_credentials_open_requests", "regdns_credentials_ended_requests_total"
INVALID_TOKEN = "etcdserver: invalid auth token"
# A WatchRequest for the key `k`, and the same for the gateway.
WATCH, GATEWAY_WATCH = b"\x0a\x03\x0a\x01k", '{"create_request":{"key":"aw=="}}'


def regdns(*arguments):
    command = [os.environ["REGDNS"], *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=60).stdout


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def fetch(address, path, headers, body=None):
    """Returns the status and the body, or `aborted` if the response is cut off."""
    connection = http.client.HTTPConnection(address, timeout=30)
    try:
        connection.request("GET" if body is None else "POST", path, body, headers)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except http.client.IncompleteRead:
        return "aborted", ""
    finally:
        connection.close()


class CredentialTest(ServerTest):
    def setUp(self):
        self.files = self.directory()
        self.pool = ThreadPoolExecutor(32)
        self.addCleanup(self.pool.shutdown)
        self.replace("jwt.secret")
        self.operator = self.replace("operator.token")
        (self.files / "users").write_text("")
        self.auth = (
            *("--auth", "jwt", "--etcd", "127.0.0.1:0"),
            *("--jwt-secret-file", self.files / "jwt.secret", "--users-file", self.files / "users"),
            *("--operator-token-file", self.files / "operator.token"),
        )
        self.node = self.first_node()
        self.connect()

    def first_node(self):
        return self.server(*self.auth)

    def connect(self):
        self.channel = grpc.insecure_channel(self.node.etcd, options=[("grpc.enable_http_proxy", 0)])
        self.addCleanup(self.channel.close)

    def replace(self, name):
        (self.files / name).write_text(secret := secrets.token_hex(24))
        return secret

    def token(self, namespace="team", *flags):
        return regdns("token", "--jwt-secret-file", self.files / "jwt.secret", "--namespace", namespace, *flags).strip()

    def user(self, name):
        """Returns a line for the users file, and the new password."""
        password = self.replace("password")
        line = regdns("keygen", "user", name, "--namespace", "team", "--password-file", self.files / "password")
        return line, password

    def metric(self, name):
        lines = self.node.call("GET", "/metrics", headers=bearer(self.operator)).splitlines()
        # The request for the metrics is open too.
        return next(int(line.split()[1]) for line in lines if line.startswith(name + " ")) - (name == OPEN)

    def reload(self):
        """Returns when the reload is complete, which the user that it adds proves."""
        line, password = self.user(name := secrets.token_hex(4))
        with open(self.files / "users", "a") as users:
            users.write(line)
        self.node.reload()
        wait_for(lambda: fetch(self.node.http, "/version", basic(name, password))[0] == 200, "the files are reloaded")

    def wait_until_open(self, count):
        wait_for(lambda: self.metric(OPEN) == count, f"{count} requests are open")

    def start(self, address, path, headers, body=None):
        return self.pool.submit(fetch, address, path, headers, body)

    def start_grpc(self, method, request, token):
        """The result is the call's status code and message."""

        def call():
            # The server does not end a watch when its requests end.
            responses = self.channel.unary_stream(method)(request, metadata=[("token", token)], timeout=30)
            try:
                list(responses)
            except grpc.RpcError as error:
                return error.code(), error.details()
            return grpc.StatusCode.OK, ""

        return self.pool.submit(call)

    def start_everything(self, token):
        """Opens each kind of waiting request. Returns them by name, with the expected status and text at their end."""
        node, headers, denied = self.node, bearer(token), grpc.StatusCode.UNAUTHENTICATED
        for lease in (1, 2, 3):
            self.assertEqual(fetch(node.etcd, "/v3/lease/grant", headers, f'{{"ID":{lease},"TTL":600}}')[0], 200)
        self.assertEqual(fetch(node.etcd, "/v3/lock/lock", headers, '{"name":"bA==","lease":1}')[0], 200)
        blocking = "?index=9000000000000000000&wait=60s"
        return {
            "events": (self.start(node.http, "/api/v1/events", headers), "aborted", ""),
            "dashboard": (self.start(node.http, "/ui/events", {"Cookie": f"regdns_token={token}"}), "aborted", ""),
            "Consul KV": (self.start(node.http, "/v1/kv/none" + blocking, {"X-Consul-Token": token}), 403, ""),
            "Consul health": (self.start(node.http, f"/v1/health/service/web{blocking}&token={token}", {}), 403, ""),
            "v2 on the HTTP port": (self.start(node.http, "/v2/keys/k?wait=true", headers), "aborted", ""),
            "v2": (self.start(node.etcd, "/v2/keys/k?wait=true&stream=true", headers), "aborted", ""),
            "gateway watch": (self.start(node.etcd, "/v3/watch", headers, GATEWAY_WATCH), 200, INVALID_TOKEN),
            "gateway lock": (self.start(node.etcd, "/v3/lock/lock", headers, '{"name":"bA==","lease":2}'), 401, ""),
            "watch": (self.start_grpc("/etcdserverpb.Watch/Watch", WATCH, token), denied, INVALID_TOKEN),
            "lock": (self.start_grpc("/v3lockpb.Lock/Lock", b"\x0a\x01l\x10\x03", token), denied, INVALID_TOKEN),
            "observe": (self.start_grpc("/v3electionpb.Election/Observe", b"\x0a\x01e", token), denied, INVALID_TOKEN),
        }

    def assert_ended(self, waiting):
        for name, (request, status, text) in waiting.items():
            result = request.result(20)
            self.assertEqual(result[0], status, name)
            self.assertIn(text, result[1], name)


class RevocationTest(CredentialTest):
    def test_a_new_secret_ends_the_requests_of_old_tokens(self):
        # The default namespace takes a different path through the etcd API.
        waiting = [self.start_everything(self.token(namespace)) for namespace in ("team", "default")]
        self.wait_until_open(count := sum(map(len, waiting)))
        self.reload()
        self.assertEqual(self.metric(ENDED), 0)
        self.assertFalse([name for requests in waiting for name, request in requests.items() if request[0].done()])
        self.replace("jwt.secret")
        self.node.reload()
        for requests in waiting:
            self.assert_ended(requests)
        self.assertEqual((self.metric(OPEN), self.metric(ENDED)), (0, count))

    def test_expiry_ends_the_requests_of_that_token_only(self):
        lasting = self.start(self.node.http, "/api/v1/events", bearer(self.token()))
        token = self.token("team", "--expires", "5s")
        expiry = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["exp"]
        self.assert_ended(self.start_everything(token))
        self.assertGreaterEqual(time.time(), expiry)
        self.assertFalse(lasting.done())

    def test_a_new_operator_token_ends_the_requests_of_the_old_one(self):
        node, old = self.node, self.operator
        node.kill()
        node.start("--gossip", "127.0.0.1:0")
        self.connect()
        login = json.dumps({"name": "root", "password": old})
        session = json.loads(fetch(node.etcd, "/v3/auth/authenticate", {}, login)[1])["token"]
        requests = [
            self.start(node.http, "/api/v1/cluster/events", bearer(old)),
            self.start(node.http, "/api/v1/events", {**bearer(old), "X-Regdns-Namespace": "team"}),
            self.start(node.etcd, "/v2/keys/k?wait=true", basic("root", old)),
        ]
        watch = self.start_grpc("/etcdserverpb.Watch/Watch", WATCH, session)
        self.wait_until_open(4)
        self.replace("operator.token")
        node.reload()
        self.assertEqual([request.result(20)[0] for request in requests], ["aborted"] * 3)
        self.assertEqual(watch.result(20)[1], INVALID_TOKEN)

    def test_a_changed_user_loses_requests_and_other_users_keep_theirs(self):
        node, users, requests = self.node, {name: self.user(name) for name in ("alice", "bob")}, {}
        (self.files / "users").write_text(users["alice"][0] + users["bob"][0])
        self.reload()
        for name, (_, password) in users.items():
            login = json.dumps({"name": name, "password": password})
            session = json.loads(fetch(node.etcd, "/v3/auth/authenticate", {}, login)[1])["token"]
            requests[name] = [
                self.start(node.etcd, "/v2/keys/k?wait=true", basic(name, password)),
                self.start(node.http, "/v2/keys/k?wait=true", basic(name, password)),
                self.start_grpc("/etcdserverpb.Watch/Watch", WATCH, session),
            ]
        self.wait_until_open(6)
        (self.files / "users").write_text(self.user("alice")[0] + users["bob"][0])
        self.reload()
        statuses = [request.result(20)[0] for request in requests["alice"]]
        self.assertEqual(statuses, ["aborted", "aborted", grpc.StatusCode.UNAUTHENTICATED])
        self.assertEqual((self.metric(OPEN), self.metric(ENDED)), (3, 3))

    def test_a_body_that_arrives_after_the_revocation_is_rejected(self):
        token, uploads = self.token(), []
        for address in (self.node.http, self.node.etcd):
            upload = self.enterContext(socket.create_connection(dnsraw.hostport(address), 20))
            upload.sendall(
                f"PUT /v2/keys/k HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\n"
                "Content-Length: 7\r\nExpect: 100-continue\r\n\r\n".encode()
            )
            self.assertIn(b" 100 ", upload.recv(4096))
            uploads.append(upload)
        self.replace("jwt.secret")
        self.reload()
        for upload in uploads:
            upload.sendall(b"value=1")
            self.assertIn(b"HTTP/1.1 401 ", upload.recv(4096))

    def test_finished_and_abandoned_requests_are_forgotten(self):
        token = self.token()
        watch = self.channel.unary_stream("/etcdserverpb.Watch/Watch")(WATCH, metadata=[("token", token)])
        events = http.client.HTTPConnection(self.node.http, timeout=20)
        events.request("GET", "/api/v1/events", headers=bearer(token))
        wait = self.start(self.node.etcd, "/v2/keys/k?wait=true", bearer(token))
        self.wait_until_open(3)
        watch.cancel()
        events.close()
        self.node.call("PUT", "/v2/keys/k?value=1", headers=bearer(token))
        self.assertEqual(wait.result(20)[0], 200)
        self.wait_until_open(0)
        self.assertEqual(self.metric(ENDED), 0)


class ClientCertificateTest(ServerTest):
    def issue(self, name, issuer=None, seconds=3600, is_ca=False):
        """Writes NAME.pem with the key and the chain. Returns the key, the certificate and the chain's text."""
        key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        certificate = (
            x509.CertificateBuilder(issuer[1].subject if issuer else subject, subject, key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - timedelta(minutes=1))
            .not_valid_after(now + timedelta(seconds=seconds))
            .add_extension(x509.BasicConstraints(is_ca or not issuer, None), critical=True)
            .sign(issuer[0] if issuer else key, hashes.SHA256())
        )
        pem = serialization.Encoding.PEM
        chain = certificate.public_bytes(pem) + (issuer[2] if issuer else b"")
        private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        (self.files / f"{name}.pem").write_bytes(private + chain)
        return key, certificate, chain

    def setUp(self):
        self.files = self.directory()
        self.old, self.new = self.issue("old CA"), self.issue("new CA")
        self.issue("server", self.new)
        self.bundle, server = self.files / "bundle", self.files / "server.pem"
        self.bundle.write_bytes(self.old[2] + self.new[2])
        self.node = self.server(
            *("--tls-cert", server, "--tls-key", server, "--tls-client-ca", self.bundle, "--etcd", "127.0.0.1:0")
        )

    def connect(self, name, address):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(cadata=self.new[2].decode())
        context.load_cert_chain(self.files / f"{name}.pem")
        connection = http.client.HTTPSConnection(address.removeprefix("https://"), timeout=20, context=context)
        self.addCleanup(connection.close)
        return connection

    def watch(self, name, address):
        connection = self.connect(name, address)
        connection.request("GET", "/v2/keys/k?wait=true")
        return connection.getresponse()

    def assert_closed(self, watch):
        self.assertRaises((http.client.IncompleteRead, ConnectionError, ssl.SSLError), watch.read)

    def test_removing_a_ca_closes_the_connections_of_its_clients_only(self):
        self.issue("distrusted", self.old)
        self.issue("trusted", self.issue("intermediate", self.new, is_ca=True))
        ports = (self.node.http, self.node.etcd)
        distrusted, trusted = ([self.watch(name, port) for port in ports] for name in ("distrusted", "trusted"))
        self.bundle.write_bytes(self.new[2])
        self.node.reload()
        for watch in distrusted:
            self.assert_closed(watch)
        writer = self.connect("trusted", self.node.etcd)
        writer.request("PUT", "/v2/keys/k?value=later")
        for watch in trusted:
            self.assertIn(b"later", watch.read())

    def test_expiry_closes_a_connection(self):
        certificate = self.issue("brief", self.new, seconds=4)[1]
        self.assert_closed(self.watch("brief", self.node.http))
        self.assertGreaterEqual(datetime.now(UTC), certificate.not_valid_after_utc)
