"""Who gets the cluster's secrets with an invitation, and who does not."""

import json
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from servers import wait_for
from support import (  # noqa: F401
    ADMISSIONS,
    INVITATIONS,
    Mock,
    SetupTest,
    Token,
    addresses,
    certificate,
    mode,
    output,
    regdns,
    setUpModule,
)


class InvitationTest(SetupTest):
    def assert_gets_nothing(self, issuer, token):
        response = issuer.admit(token.secret, next(addresses))
        self.assertEqual(response.status, 403, response.text)
        self.assertNotRegex(response.text, "gossip_keys|files|peers")

    def assert_admits(self, issuer, token):
        response = issuer.admit(token.secret, next(addresses))
        self.assertEqual(response.status, 200, response.text)


class Cluster(InvitationTest):
    @classmethod
    def setUpClass(cls):
        shared = cls.shared()
        cls.first = shared.node().init("--log-level", "debug").start()
        cls.second = shared.joined(cls.first, "--log-level", "debug")
        shared.assert_cluster(cls.first, cls.second)

    def test_uses_are_counted(self):
        token = self.first.invite("--uses", 3)
        for left in (3, 2, 1):
            self.assertEqual(self.second.uses_left()[token.id], left)
            self.assert_admits(self.first, token)
        self.assert_gets_nothing(self.first, token)
        self.assertNotIn(token.id, self.second.uses_left())

    def test_a_used_invitation_rejects_the_same_name_and_address(self):
        token, source = self.first.invite(), next(addresses)
        statuses = [self.first.admit(token.secret, source, node="twin").status for _ in range(2)]
        self.assertEqual(statuses, [200, 403])

    def test_expired(self):
        token = self.first.invite("--expires", "1s")
        wait_for(lambda: token.id not in self.first.uses_left(), "the invitation has expired")
        self.assert_refused(self.node(), "join", token, pattern="expired")
        self.assert_gets_nothing(self.first, token)

    def test_cancelled_through_either_node(self):
        for node in (self.first, self.second):
            token, other = self.first.invite("--uses", 5), self.first.invite()
            output(node.cli("invite", "--cancel", token.id))
            self.assert_gets_nothing(self.first, token)
            self.assertNotIn(token.id, node.uses_left())
            self.assert_admits(self.first, other)
        self.assert_refused(self.node(), "join", token, pattern="cancelled")
        self.assert_fails(self.second.cli("invite", "--cancel", "00000000"), "00000000")

    def test_a_cancelled_invitation_stays_cancelled_when_a_use_is_returned(self):
        token = self.first.invite("--uses", 2)
        self.assertEqual(self.first.admit(token.secret, next(addresses), node="late").status, 200)
        output(self.first.cli("invite", "--cancel", token.id))
        self.first.request("DELETE", f"{INVITATIONS}/{token.id}/admitted/late")
        self.assert_gets_nothing(self.first, token)

    def test_a_use_is_returned_only_once(self):
        token = self.first.invite("--uses", 2)
        self.assertEqual(self.first.admit(token.secret, next(addresses), node="failed").status, 200)
        for name in ("failed", "failed", "never-admitted"):
            self.first.request("DELETE", f"{INVITATIONS}/{token.id}/admitted/{name}")
        self.assertEqual(self.first.uses_left()[token.id], 2)

    def test_only_the_issuer_accepts_it(self):
        token = self.first.invite()
        self.assert_gets_nothing(self.second, token)
        self.assert_admits(self.first, token)

    def test_altered(self):
        token, node = self.first.invite(), self.node()
        flipped = token[:20] + ("A" if token[20] != "A" else "B") + token[21:]
        for text, pattern in (
            (flipped, "damaged|incomplete"),
            (token[:-3], "damaged|incomplete"),
            (token.replace("regdns1", "regdns2"), "token|invitation"),
            (token.altered(secret=bytes(16)), "not valid"),
            (token.altered(pin=bytes(32)), "CA"),
        ):
            with self.subTest(text):
                result = self.assert_refused(node, "join", text, pattern=pattern)
                self.assertFalse(token.is_in(result.stderr), result.stderr)
        for secret in ("", token.id, token.secret[:-2], token.secret + "00", None, [token.secret]):
            self.assertIn(self.first.admit(secret, next(addresses)).status, (400, 403), secret)
        self.assertEqual(self.first.uses_left()[token.id], 1)

    def test_invalid_requests_use_nothing_up(self):
        token = self.first.invite()
        for fields in ({"node": ""}, {"node": "a\nb"}, {"node": "x" * 5000}, {"address": "nowhere"}, {"address": 7}):
            with self.subTest(str(fields)[:40]):
                self.assertEqual(self.first.admit(token.secret, next(addresses), **fields).status, 400)
        self.assertEqual(self.first.uses_left().get(token.id), 1)

    def test_a_server_with_another_ca_never_sees_the_secret(self):
        token, directory, genuine = self.first.invite(), self.directory(), self.first.text("ca.pem")
        ca = certificate(directory, "other-ca")
        foreign, identity = ca[0].read_text(), certificate(directory, "mock", ca)
        misnamed = certificate(directory, "misnamed", (self.first.ca, self.first.root / "ca.key"), "10.0.0.1")
        relabelled = foreign.replace("CERTIFICATE", "TRUSTED CERTIFICATE")
        for title, mock in {
            "its own CA": Mock(self, identity, {"pem": foreign}),
            "the text of the right CA": Mock(self, identity, {"pem": genuine}),
            "its own CA appended": Mock(self, identity, {"pem": genuine + foreign}),
            "its own CA first": Mock(self, identity, {"pem": foreign + genuine}),
            "its own CA under another label": Mock(self, identity, {"pem": genuine + relabelled}),
            "the right CA for another address": Mock(self, misnamed, {"pem": genuine}),
        }.items():
            with self.subTest(title):
                # The mock's CA is also in every place where the CLI otherwise finds a CA.
                trust = {"SSL_CERT_FILE": ca[0], "REGDNS_CACERT": ca[0]}
                redirected = token.altered(address=mock.address.encode())
                self.assert_refused(self.node(), "join", redirected, pattern="CA|certificate", **trust)
                self.assertIn("GET /api/v1/cluster/ca", mock.seen)
                self.assertFalse(token.is_in(mock.seen) or ADMISSIONS in mock.seen, mock.seen)

    def test_a_mock_with_the_right_certificate_sees_the_secret(self):
        token = self.first.invite()
        identity = certificate(self.directory(), "mock", (self.first.ca, self.first.root / "ca.key"))
        mock = Mock(self, identity, {"pem": self.first.text("ca.pem")})
        self.assert_refused(self.node(), "join", token.altered(address=mock.address.encode()), pattern=mock.address)
        self.assertTrue(token.is_in(mock.seen))

    def test_concurrent_joins_admit_one(self):
        token, machines = self.first.invite(), [self.node() for _ in range(4)]
        with ThreadPoolExecutor(4) as pool:
            results = list(pool.map(lambda node: node.set_up("join", token), machines))
        self.assertEqual(sorted(result.returncode for result in results), [0, 1, 1, 1])
        self.assertEqual([node.root.exists() for node in machines], [result.returncode == 0 for result in results])

    def test_concurrent_requests_admit_as_many_as_there_are_uses(self):
        barrier = threading.Barrier(16, timeout=60)

        def admit(token, source):
            barrier.wait()
            return self.first.admit(token.secret, source).status

        sources = [next(addresses) for _ in range(16)]
        for uses in (1, 1, 5):
            with ThreadPoolExecutor(16) as pool:
                statuses = pool.map(admit, [self.first.invite("--uses", uses)] * 16, sources)
            self.assertEqual(sorted(statuses), [200] * uses + [403] * (16 - uses))

    def test_only_the_operator_manages_invitations(self):
        token = self.first.invite()
        tenant = output(self.first.cli("token", "--namespace", "default")).strip()
        peer = output(self.first.cli("token", "--site-peer", "--subject", "east")).strip()
        requests = [("POST", "", {"uses": 1, "lifetime_seconds": 60}), ("GET", "", None)]
        requests += [("DELETE", f"/{token.id}", None), ("DELETE", f"/{token.id}/admitted/n1", None)]
        before = self.first.uses_left()
        for node in (self.first, self.second):
            for bearer in (None, tenant, peer, token, token.secret):
                headers = {"Authorization": f"Bearer {bearer}"} if bearer else {}
                for method, path, body in requests:
                    status, text = node.request(method, INVITATIONS + path, body, headers)
                    self.assertIn(status, (401, 403), f"{method} {path} with {bearer}: {text}")
        self.assertEqual(self.first.uses_left(), before)

    def test_the_token_is_in_no_log_and_no_file(self):
        token, node = self.first.invite(), self.node()
        joined = node.set_up("join", token, "--log-level", "debug")
        self.assert_gets_nothing(self.first, token)
        self.assert_gets_nothing(self.second, token)
        self.first.admit(token.secret, next(addresses), address=7)
        mistaken = [self.second.cli("invite", "--cancel", token)]
        mistaken += [self.node().set_up("join", "--token-file", token)]
        texts = {"join": output(joined) + joined.stderr, "list": output(self.second.cli("invite", "--list"))}
        texts |= {result.args[2]: result.stderr for result in mistaken}
        for machine in (self.first, self.second, node):
            files = [path for path in machine.directory.rglob("*") if path.is_file()]
            texts |= {str(path): path.read_text("latin-1") for path in files}
        self.assertIn("method=Admit", self.first.log())
        self.assertEqual([name for name, text in texts.items() if token.is_in(text)], [])

    def test_the_token_comes_from_a_file_or_standard_input(self):
        file = self.directory() / "join.token"
        result = self.first.cli("invite", "--uses", 4, "--out", file)
        token = Token(file.read_text().strip())
        self.assertEqual(mode(file), 0o600)
        self.assertFalse(token.is_in(output(result) + result.stderr))
        self.node().join("--token-file", file)
        self.node().join(file)
        self.node().join("-", stdin=f"regdns join {token}\r\n")
        self.assert_refused(self.node(), "join", "-", pattern="token|invitation")
        before = self.first.uses_left()
        self.assert_fails(self.first.cli("invite", "--out", file), "exists")
        self.assertEqual((file.read_text().strip(), self.first.uses_left()), (token, before))

    def test_json_output_omits_a_token_that_goes_to_a_file(self):
        file = self.directory() / "join.token"
        invitation = self.first.json("invite", "--out", file)
        self.assertEqual(self.first.uses_left()[invitation["id"]], 1)
        self.assertFalse(Token(file.read_text().strip()).is_in(str(invitation)))

    def test_invalid_options_create_nothing(self):
        before = set(self.first.uses_left())
        for flags in (
            ["--uses", "0"],
            ["--uses", "99999999999999999999"],
            ["--expires", "0s"],
            ["--expires", "9999999999d"],
            ["--address", "10.0.0.1:99999"],
            ["--address", "a b:8080"],
            ["--list", "--cancel", "00000000"],
            ["--out", self.directory() / "missing/join.token"],
        ):
            with self.subTest(flags):
                self.assert_fails(self.first.cli("invite", *flags), "regdns: ")
        for body in ({"uses": -1}, {"uses": 2**63 - 1}, {"lifetime_seconds": 2**63 - 1}, {"lifetime_seconds": -1}, "["):
            with self.subTest(body):
                self.assertEqual(self.first.request("POST", INVITATIONS, body)[0], 400)
        self.assertLessEqual(set(self.first.uses_left()), before)


class OneNode(InvitationTest):
    def test_a_use_and_a_cancellation_survive_a_restart(self):
        node = self.node().init().start()
        self.assert_gets_nothing(node, Token("regdns1." + "A" * 90))
        for how in (signal.SIGTERM, signal.SIGKILL):
            used, cancelled, unused = node.invite(), node.invite(), node.invite()
            output(node.cli("invite", "--cancel", cancelled.id))
            self.assert_admits(node, used)
            node.stop(how)
            self.assert_refused(self.node(), "join", unused, pattern=node.address)
            node.start()
            self.assert_gets_nothing(node, used)
            self.assert_gets_nothing(node, cancelled)
            self.assert_admits(node, unused)

    def test_the_default_is_one_use_within_an_hour(self):
        node = self.node().init().shift_clock(0).start()
        started = datetime.now().timestamp()
        invitation, longer = node.json("invite"), node.invite("--expires", "2h")
        expires = datetime.fromisoformat(invitation["expires"]).timestamp()
        self.assertTrue(started + 3599 <= expires <= datetime.now().timestamp() + 3601, invitation)
        self.assertEqual(invitation["uses_left"], 1)
        node.shift_clock(3602)
        self.assert_gets_nothing(node, Token(invitation["token"]))
        self.assert_admits(node, longer)

    def test_failed_attempts_are_rate_limited(self):
        node, source = self.node().init().start(), next(addresses)
        token = node.invite("--uses", 2)
        # The count starts again each minute, which may happen during the attempts.
        statuses = []
        while 429 not in statuses and len(statuses) < 21:
            statuses.append(node.admit("00" * 16, source).status)
        self.assertEqual(statuses, [403] * max(10, len(statuses) - 1) + [429])

        def is_limited():
            return node.admit("00" * 16, source).status == 429

        wait_for(is_limited, "the address is limited")
        self.assertEqual(node.admit(token.secret, source).status, 429)
        self.assert_admits(node, token)
        self.assertLessEqual(node.log().count(source), 23)
        wait_for(lambda: node.admit(token.secret, source).status == 200, "the limit has ended", 180)

    def test_an_issuer_that_is_down_is_reported(self):
        first = self.node().init().start()
        second = self.joined(first)
        self.assert_cluster(first, second)
        token = first.invite()
        first.kill()
        listing = json.loads(second.cli("invite", "--list", "--output", "json").stdout)
        self.assertIn(first.name, str(listing["unreachable_nodes"]))
        self.assert_fails(second.cli("invite", "--cancel", token.id), first.name)

    def test_a_server_without_tls_or_tokens_cannot_invite(self):
        server = self.server()
        self.assert_fails(regdns("invite", "--server", f"http://{server.http}"), "operator|TLS|tls")
        body = {"secret": "00" * 16, "node": "n2", "address": "10.0.0.2", "may_rename": False}
        self.assertIn(server.request("POST", ADMISSIONS, body)[0], (403, 404))
