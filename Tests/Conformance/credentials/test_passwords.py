"""The passwords of one tenant do not keep another from logging in."""

import base64
import hashlib
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

from servers import ServerTest, wait_for

PASSWORD = "correct horse"
TENANTS = {"a1": "a", "a2": "a", "b1": "b", "b2": "b", "b3": "b"}


def password_hash(password, log2_cost=15):
    key = hashlib.scrypt(password.encode(), salt=b"salt", n=1 << log2_cost, r=8, p=1, maxmem=1 << 28, dklen=32)
    salt, key = (base64.urlsafe_b64encode(each).decode().rstrip("=") for each in (b"salt", key))
    return f"$scrypt$ln={log2_cost},r=8,p=1${salt}${key}"


class PasswordTest(ServerTest):
    def setUp(self):
        self.users = self.directory() / "users"
        self.write_users(PASSWORD)

    def write_users(self, password, log2_cost=15):
        text = password_hash(password, log2_cost)
        self.users.write_text("".join(f"{name} {text} {tenant}\n" for name, tenant in TENANTS.items()))

    def start(self, *flags):
        self.node = self.server("--auth", "trusted", "--users-file", self.users, *flags)
        return self.node

    def login(self, name, password):
        header = {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()}
        return self.node.request("GET", "/eureka/apps", headers=header)[0]

    def count(self, name):
        return self.node.metric(f"regdns_passwords_{name}")


class Queue(PasswordTest):
    def test_identical_checks_are_merged(self):
        self.start()
        for password, status in ((PASSWORD, 200), ("wrong", 401)):
            with ThreadPoolExecutor(150) as pool:
                self.assertEqual(set(pool.map(self.login, ["a1"] * 150, [password] * 150)), {status})
        self.assertEqual((self.count("hashes_total"), self.count("refused_total")), (2, 150))

    def test_a_wrong_password_is_remembered_until_a_reload(self):
        self.start()
        for _ in range(3):
            self.assertEqual([self.login(name, "next") for name in ("a1", "nobody")], [401, 401])
        self.assertEqual((self.count("hashes_total"), self.count("known_wrong")), (2, 2))
        self.write_users("next")
        self.node.reload()
        wait_for(lambda: self.login("a1", "next") == 200, "the new password works")

    def assert_others_log_in_during(self, credentials, others):
        """80 clients send what `credentials` returns for ever new numbers."""
        self.start()
        numbers, done = itertools.count(), threading.Event()

        def flood():
            while not done.is_set() and (number := next(numbers)) < 100_000:
                try:
                    self.login(*credentials(number))
                except OSError:
                    return

        with ThreadPoolExecutor(80) as pool:
            try:
                for _ in range(80):
                    pool.submit(flood)
                wait_for(lambda: self.count("waiting") >= 60, "the queue is long", 60)
                for name in others:
                    before = self.count("refused_total")
                    self.assertEqual(self.login(name, PASSWORD), 200)
                    self.assertLess(self.count("refused_total") - before, 20, "checks that went first")
            finally:
                done.set()
                self.node.kill()

    def test_varied_passwords_of_one_user(self):
        self.assert_others_log_in_during(lambda number: ("a1", number), ["b1", "b2", "a2"])

    def test_unknown_names(self):
        self.assert_others_log_in_during(lambda number: (f"nobody{number}", PASSWORD), ["b1", "b2", "a1"])


class Memory(PasswordTest):
    def test_a_limit_without_room_for_a_check_causes_a_warning(self):
        warning = "a password check takes"
        small = self.start("--memory-limit", "128MiB")
        self.assertRegex(small.log(), f"{warning} 32 ?MiB.* raise --memory-limit to 256 ?MiB")
        without_users = self.server("--auth", "trusted", "--memory-limit", "128MiB")
        limit = "regdns_memory_registry_limit_bytes"
        self.assertEqual(small.metric(limit), without_users.metric(limit))
        for server in (without_users, self.start("--memory-limit", "256MiB"), self.start("--memory-limit", "off")):
            self.assertNotIn(warning, server.log())
        self.write_users(PASSWORD, log2_cost=16)
        self.assertRegex(self.start("--memory-limit", "256MiB").log(), f"{warning} 64 ?MiB")

    def test_a_full_registry_refuses_no_login(self):
        node = self.start("--memory-limit", "64MiB")
        statuses = (
            node.request("PUT", f"/v1/kv/{number}", "x" * 100_000, {"Authorization": f"Bearer t{number}"})[0]
            for number in range(1000)
        )
        self.assertIn(503, statuses)
        self.assertEqual(self.login("a1", PASSWORD), 200)

    def test_a_server_without_users_computes_no_hash(self):
        self.node = self.server("--auth", "trusted")
        self.assertEqual((self.login("a1", PASSWORD), self.count("hashes_total")), (401, 0))
