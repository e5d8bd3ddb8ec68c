"""The list of credentials that expire soon, and the warnings of long-running commands."""

import http.client
import json
import os
import socket
import ssl
import subprocess

from expiring import DAY, certificate, expiring, redated
from servers import Server, ServerTest, wait_for
from test_revocation import CredentialTest, basic, bearer, fetch

CLIENTS = 'regdns_credentials_expiring{kind="client_token"}'


class TokenTest(CredentialTest):
    def dated(self, subject, lifetime, left):
        secret = (self.files / "jwt.secret").read_bytes()
        return redated(self.token("team", "--subject", subject), secret, lifetime, left)

    def use(self, token):
        self.node.call("GET", "/api/v1/services", headers=bearer(token))

    def expect(self, *subjects):
        names = [("client_token", f"a token of '{subject}' in namespace 'team'") for subject in subjects]
        wait_for(lambda: expiring(self.node, bearer(self.operator)) == names, f"the list has {subjects}")

    def status(self):
        return self.node.table("status", "--token-file", self.files / "operator.token")


class Tokens(TokenTest):
    def test_a_token_in_its_last_tenth_is_shown_to_the_operator_until_it_is_replaced(self):
        self.dated("unused", 30 * DAY, DAY)
        self.use(self.dated("young", 30 * DAY, 3 * DAY + 600))
        self.use(old := self.dated("shop", 30 * DAY, 3 * DAY - 600))
        self.expect("shop")
        self.assertRegex(self.status(), "\ndegraded .*a token of 'shop' in namespace 'team' expires at 20")
        self.assertEqual(self.metric(CLIENTS), 1)
        wait_for(lambda: "a token of 'shop'" in self.node.log(), "the token is logged")
        self.assertNotIn(old.split(".")[2], self.node.log() + self.status())
        self.assertEqual(self.node.request("GET", "/api/v1/status", headers=bearer(old))[0], 403)
        public = [self.node.call("GET", path) for path in ("/readyz", "/healthz")]
        self.assertNotRegex(str(public) + self.node.call("GET", "/metrics", headers=bearer(self.operator)), "shop|team")

        self.use(self.dated("shop", 30 * DAY, 30 * DAY))
        self.expect()
        self.assertEqual(self.metric(CLIENTS), 0)
        # Another instance of the client still has the old token.
        self.use(old)
        self.expect("shop")
        (self.files / "leaked").write_text(old)
        self.node.table("revoke", self.files / "leaked", "--token-file", self.files / "operator.token")
        self.expect()

    def test_an_expired_token_is_listed_while_a_client_sends_it(self):
        forged = redated(self.token("team", "--subject", "forged"), b"another secret", 30 * DAY, -100)
        for token in (forged, self.dated("job", DAY, -100), self.dated("gone", 30 * DAY, -100)):
            self.assertEqual(self.node.request("GET", "/api/v1/services", headers=bearer(token))[0], 401)
        self.expect("gone")
        self.use(self.dated("gone", 30 * DAY, 30 * DAY))
        self.expect()

    def test_a_token_without_a_subject_is_replaced_only_by_one_with_its_scope(self):
        secret = (self.files / "jwt.secret").read_bytes()
        # The token of "mail" shows that the list has been updated since that of "web".
        for service, left, listed in (("db", DAY, 1), ("web", 30 * DAY, 1), ("mail", DAY + 9, 2), ("db", 30 * DAY, 1)):
            self.use(redated(self.token("team", "--service", service), secret, 30 * DAY, left))
            wait_for(lambda listed=listed: self.metric(CLIENTS) == listed, f"{listed} are listed")

    def test_a_short_lived_token_is_listed_but_is_no_problem(self):
        self.use(self.dated("job", DAY, 3_600))
        self.expect("job")
        self.assertIn("a token of 'job'", self.status())
        self.assertRegex(self.status(), "\ndegraded +-\n")
        self.assertEqual(self.metric(CLIENTS), 0)

    def test_a_token_enters_its_last_tenth_on_an_open_connection_or_stream(self):
        beating, watching = (self.dated(name, 30 * DAY, 3 * DAY + 4) for name in ("beat", "watch"))
        connection, stream = (http.client.HTTPConnection(self.node.http, timeout=30) for _ in range(2))
        self.addCleanup(connection.close)
        self.addCleanup(stream.close)
        stream.request("GET", "/api/v1/events", headers=bearer(watching))
        self.assertEqual((events := stream.getresponse()).status, 200)

        def is_listed():
            connection.request("GET", "/api/v1/services", headers=bearer(beating))
            connection.getresponse().read()
            return len(expiring(self.node, bearer(self.operator))) == 2

        wait_for(is_listed, "both tokens are listed")
        events.close()
        stream.close()
        self.expect("beat")

    def test_a_token_that_is_sent_as_a_password(self):
        self.assertEqual(fetch(self.node.etcd, "/v2/keys/", basic("any", self.dated("etcd", 30 * DAY, DAY)))[0], 200)
        self.expect("etcd")


class Commands(TokenTest):
    def start_command(self, name, token, *arguments):
        """Returns the token file, and a function that reads the command's standard error."""
        file, errors = self.files / f"{name}.token", self.files / f"{name}.errors"
        file.write_text(token)
        options = "--server", f"http://{self.node.http}", "--token-file", file, "--lease", "10s", "--ttl", "1"
        with open(errors, "w") as stderr:
            process = subprocess.Popen(
                [os.environ["REGDNS"], name, name, "10.0.0.1:80", *options, *arguments],
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=stderr,
            )
        self.addCleanup(process.wait, 30)
        self.addCleanup(process.terminate)
        return file, errors.read_text

    def test_they_warn_once_and_switch_to_a_new_token(self):
        for name, arguments, left in (("run", ("--", "sleep", "120"), 3 * DAY + 3), ("add", ("--keep",), DAY)):
            file, errors = self.start_command(name, self.dated(name, 30 * DAY, left), *arguments)
            wait_for(lambda errors=errors: "regdns: the token expires at 20" in errors(), f"{name} warns")
            self.expect(name)
            file.write_text(self.dated(name, 30 * DAY, 30 * DAY))
            self.expect()
            self.assertEqual(errors().count("the token expires"), 1)

    def test_they_do_not_switch_to_a_token_of_another_namespace(self):
        token, other = self.dated("add", 30 * DAY, 3 * DAY + 4), self.token("other", "--expires", "30d")
        file, errors = self.start_command("add", token, "--keep")
        wait_for(lambda: "add" in str(self.node.call("GET", "/api/v1/services", headers=bearer(token))), "it has begun")
        file.write_text(other)
        wait_for(lambda: "regdns: the token expires at 20" in errors(), "the command warns")


class Certificates(ServerTest):
    def setUp(self):
        self.files = self.directory()
        self.certificate, self.key = self.files / "own.pem", self.files / "own.key"
        self.bundle = self.files / "bundle.pem"
        self.renew(3)
        authorities = ("long", 900), ("soon", 3), ("retired", -100)
        self.bundle.write_text("".join(certificate(*each)[0] for each in authorities))
        # It accepts no connection, but no other program can take its port.
        self.closed = socket.socket()
        self.addCleanup(self.closed.close)
        self.closed.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.closed.getsockname()[1]}"

    def renew(self, days):
        for path, text in zip((self.certificate, self.key), certificate("own", days), strict=True):
            path.write_text(text)

    def launch(self, *flags):
        """Starts a server that need not become ready."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = f"127.0.0.1:{free.getsockname()[1]}"
        node = Server(self.directory(), "--http", address, *map(str, flags))
        self.addCleanup(node.kill)
        node.http = address
        node.launch()

        def listens():
            self.assertIsNone(node.process.poll(), node.log())
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", int(address.split(":")[1]))) == 0

        wait_for(listens, "the server listens")
        return node

    def test_the_files_of_every_outgoing_connection(self):
        url = f"https://{self.address}"
        for prefix, flags in {
            "--store": ("--store", "etcd", "--store-address", url),
            "--peer-site": ("--site", "east", "--peer-site", f"west={url}"),
            "--catalog-consul": ("--catalog-consul", url),
            "--catalog-eureka": ("--catalog-eureka", url),
            "--catalog-docker": ("--catalog-docker", f"tcp://{self.address}"),
            "--traces": ("--traces", url),
        }.items():
            with self.subTest(prefix):
                self.renew(3)
                files = f"{prefix}-ca", self.bundle, f"{prefix}-cert", self.certificate, f"{prefix}-key", self.key
                node = self.launch(*flags, *files)
                authority = ("ca", f"the CA 'soon' in {prefix}-ca {self.bundle}")
                self.assertEqual(expiring(node), [authority, ("certificate", f"{prefix}-cert {self.certificate}")])
                self.renew(90)
                node.reload()
                wait_for(lambda node=node, only=authority: expiring(node) == [only], "the new certificate counts")
                node.kill()

    def test_forwarding_kubernetes_and_encrypted_dns(self):
        config = self.files / "kubeconfig"
        config.write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"https://{self.address}"}}],
            "users": [{"name": "u", "user": {"client-certificate": "own.pem", "client-key": "own.key"}}],
        }))
        node = self.launch(
            *("--forward", f"tls://{self.address}", "--forward-ca", self.bundle, "--catalog-kubernetes", config),
            *("--dns-tls", "127.0.0.1:0", "--dns-tls-cert", self.certificate, "--dns-tls-key", self.key),
        )
        expected = [
            ("ca", f"the CA 'soon' in --forward-ca {self.bundle}"),
            ("certificate", f"--dns-tls-cert {self.certificate}"),
            ("certificate", f"the client certificate in --catalog-kubernetes {config}"),
        ]
        self.assertEqual(expiring(node), expected)
        self.assertEqual(node.metric('regdns_credentials_expiring{kind="certificate"}'), 2)
        self.bundle.write_text(certificate("gone", -100)[0])
        node.reload()
        wait_for(lambda: "'gone'" in expiring(node)[0][1], "the only CA is listed long after its expiry")

    def test_a_chain_that_is_named_in_a_configuration_file(self):
        self.renew(300)
        self.certificate.write_text(self.certificate.read_text() + certificate("intermediate", 2)[0])
        config = self.files / "regdns.yaml"
        config.write_text(f"dns-tls: 127.0.0.1:0\ndns-tls-cert: {self.certificate}\ndns-tls-key: {self.key}\n")
        expected = f"a CA's certificate in dns-tls-cert {self.certificate}"
        self.assertEqual(expiring(self.server("--config", config)), [("certificate", expected)])

    def test_listeners_that_share_their_files_list_them_once(self):
        files = "--tls-cert", self.certificate, "--tls-key", self.key, "--tls-client-ca", self.certificate
        node = self.server(*files, "--dns-tls", "127.0.0.1:0")
        context = ssl.create_default_context(cafile=self.certificate)
        context.check_hostname, context.verify_flags = False, 0
        context.load_cert_chain(self.certificate, self.key)
        connection = http.client.HTTPSConnection(node.http.removeprefix("https://"), context=context, timeout=30)
        self.addCleanup(connection.close)
        connection.request("GET", "/readyz")
        lines = [line.split(" expires at ")[0] for line in json.load(connection.getresponse())["degraded"]]
        names = f"--tls-cert {self.certificate}", f"the CA 'own' in --tls-client-ca {self.certificate}"
        self.assertEqual(lines, [f"certificates: {name}" for name in names])
