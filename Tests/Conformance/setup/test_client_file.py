"""How the CLI finds client.yaml, what overrides the file, and who gets its token."""

import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from servers import enter_private_network, wait_for
from support import Mock, SetupTest, certificate, environment, listed, mode, output, regdns, replace

SYSTEM_FILE = Path("/etc/regdns/client.yaml")
NO_INSTANCES = {"instances": [], "services": []}


def setUpModule():
    """Replaces /etc and /var/lib with almost empty directories, and hides an installed unit."""
    enter_private_network()
    with tempfile.TemporaryDirectory() as saved:
        for name in ("passwd", "group", "hosts", "ld.so.cache"):
            shutil.copy(f"/etc/{name}", saved)
        for path in ("/etc", "/var/lib", "/usr/lib/systemd", "/usr/local/lib/systemd"):
            if os.path.isdir(path):
                subprocess.run(["mount", "-n", "-t", "tmpfs", "-o", "mode=755", "tmpfs", path], check=True, timeout=60)
        shutil.copytree(saved, "/etc", dirs_exist_ok=True)


class ClientFileTest(SetupTest):
    def write(self, path=None, **keys):
        path = path or self.directory() / "client.yaml"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(0o600)
        self.addCleanup(path.unlink, missing_ok=True)
        path.write_text("".join(f"{name}: {json.dumps(value)}\n" for name, value in keys.items()))
        return path


class Lookup(ClientFileTest):
    def test_order(self):
        mock, home = Mock(self, document=NO_INSTANCES), self.directory()

        def token(named=None):
            mock.seen = ""
            regdns("list", "--server", mock.url, HOME=home, REGDNS_CLIENT_CONFIG=named)
            self.assertIn("GET /", mock.seen)
            return [name for name in ("system", "user", "named") if f"Bearer {name}" in mock.seen]

        self.assertEqual(token(), [])
        self.write(SYSTEM_FILE, servers=[mock.url], token="system")
        self.assertEqual(token(), ["system"])
        user = self.write(home / ".config/regdns/client.yaml", servers=[mock.url], token="user")
        self.assertEqual(token(), ["user"])
        self.assertEqual(token(self.write(servers=[mock.url], token="named")), ["named"])
        self.assertEqual(token("off"), [])
        self.write(user, servers=[mock.url])
        self.assertEqual(token(), [], "the files are not merged")

    def test_a_system_file_that_cannot_be_read_is_skipped(self):
        mock = Mock(self, document=NO_INSTANCES)
        self.write(SYSTEM_FILE, servers=[mock.url], token="system").chmod(0)
        launcher = "setpriv", "--bounding-set=-all", "--inh-caps=-all"
        variables = {"HOME": self.directory(), "REGDNS_CLIENT_CONFIG": None}
        result = regdns("list", "--server", mock.url, launcher=launcher, **variables)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertNotIn("Bearer", mock.seen)

    def test_an_unusable_file_is_an_error_that_names_it(self):
        file = self.directory() / "client.yaml"
        self.assert_fails(regdns("list", REGDNS_CLIENT_CONFIG=file), str(file))
        for text in ("servers: [", "- a", "tokn: s3cret", "token: [s3cret, b]", 'token: "s3cret', "servers: ftp://x"):
            with self.subTest(text):
                file.write_text(text + "\n")
                result = regdns("list", REGDNS_CLIENT_CONFIG=file)
                self.assert_fails(result, str(file))
                self.assertNotIn("s3cret", result.stderr)

    def test_flags_and_variables_win(self):
        first, second, other = (Mock(self, document=NO_INSTANCES) for _ in range(3))
        file = self.write(servers=[first.url, second.url], token="from-client-file")
        token_file = self.directory() / "token"
        token_file.write_text("from-token-file\n")
        for flags, variables, mock, token in (
            ([], {}, first, "from-client-file"),
            (["--server", second.url], {}, second, "from-client-file"),
            ([], {"REGDNS_SERVER": second.url}, second, "from-client-file"),
            (["--token", "from-flag"], {}, first, "from-flag"),
            (["--token-file", token_file], {}, first, "from-token-file"),
            ([], {"REGDNS_TOKEN": "from-variable"}, first, "from-variable"),
            (["--server", other.url], {"REGDNS_TOKEN": "from-variable"}, other, "from-variable"),
        ):
            with self.subTest(flags=flags, variables=variables):
                first.seen = second.seen = other.seen = ""
                output(regdns("list", *flags, REGDNS_CLIENT_CONFIG=file, **variables))
                self.assertEqual([each for each in (first, second, other) if each.seen], [mock])
                self.assertIn(f"Bearer {token}\n", mock.seen)

    def test_a_ca_from_a_flag_or_a_variable_wins(self):
        directory = self.directory()
        right, wrong = certificate(directory, "right"), certificate(directory, "wrong")
        mock = Mock(self, certificate(directory, "mock", right), NO_INSTANCES)
        file = self.write(servers=[mock.url], token="s3cret", ca=wrong[0].read_text())
        self.assert_fails(regdns("list", REGDNS_CLIENT_CONFIG=file, SSL_CERT_FILE=right[0]), "certificate")
        self.assertEqual(mock.seen, "", "a listed server is verified only with the file's CA")
        output(regdns("list", "--cacert", right[0], REGDNS_CLIENT_CONFIG=file))
        output(regdns("list", REGDNS_CLIENT_CONFIG=file, REGDNS_CACERT=right[0]))

    def test_init_without_a_directory_sets_up_the_cli(self):
        node = self.node(folder=".config/regdns")
        variables = {"HOME": node.directory, "REGDNS_CLIENT_CONFIG": None}
        output(regdns("init", "--address", node.address, "--forward", "off", **variables))
        node.start()
        self.assertEqual(json.loads(output(regdns("status", **variables)))["node"], node.name)


class WithNode(ClientFileTest):
    @classmethod
    def setUpClass(cls):
        shared = cls.shared()
        cls.first = shared.node().init().start()
        cls.second = shared.joined(cls.first)
        shared.assert_cluster(cls.first, cls.second)
        cls.token = cls.first.text("operator.token").strip()

    def mock(self, **options):
        """Returns a server that the file's CA verifies."""
        ca = self.first.ca, self.first.root / "ca.key"
        return Mock(self, certificate(self.directory(), "mock", ca), **{"document": NO_INSTANCES, **options})

    def issue(self, node, *flags, file=None):
        file = file or self.directory() / "service.yaml"
        result = node.cli("token", "--namespace", "default", *flags, "--client-config", file)
        self.assertNotIn("eyJ", output(result) + result.stderr)
        return file

    def test_no_command_sends_the_token_to_an_unlisted_server(self):
        keys = self.directory()
        output(regdns("keygen", "gossip", "--out", keys / "new.key"))
        rotate = ["keys", "rotate", "--old", self.first.root / "gossip.key", "--new", keys / "new.key"]
        commands = [["list"], ["status"], ["members"], ["ready"], ["invite"], ["invite", "--list"], ["history"], rotate]
        commands += [["add", "web", "10.0.0.1:80"], ["kv", "get", "a"], ["export"], ["list", "--namespace", "team"]]
        for mock in (self.mock(), Mock(self, status=401)):
            for command in commands:
                with self.subTest(command=command, server=mock.url):
                    mock.seen = ""
                    result = self.first.cli(*command, "--server", mock.url)
                    self.assertIn(" HTTP/1.1", mock.seen, result.stderr)
                    self.assertNotIn(self.token, mock.seen)
            self.first.cli("list", REGDNS_SERVER=mock.url)
            self.assertNotIn(self.token, mock.seen)

    def test_failover_does_not_carry_the_token_along(self):
        failing, unlisted = self.mock(status=503), self.mock()
        file = self.write(servers=[failing.url], token=self.token, ca=self.first.text("ca.pem"))
        for servers in ((failing.url, unlisted.url), (unlisted.url, failing.url)):
            regdns("list", "--server", ",".join(servers), REGDNS_CLIENT_CONFIG=file)
        self.assertIn(" HTTP/1.1", unlisted.seen)
        self.assertNotIn(self.token, unlisted.seen)

    def test_a_redirect_does_not_carry_the_token_along(self):
        unlisted = self.mock()
        redirecting = self.mock(status=307, Location=f"{unlisted.url}/api/v1/instances")
        file = self.write(servers=[redirecting.url], token=self.token, ca=self.first.text("ca.pem"))
        regdns("list", REGDNS_CLIENT_CONFIG=file)
        self.assertIn(self.token, redirecting.seen)
        self.assertNotIn(self.token, unlisted.seen)

    def test_plain_http_does_not_match_a_listed_https_url(self):
        mock = Mock(self, document=NO_INSTANCES)
        file = self.write(servers=[f"https://{mock.address}"], token=self.token)
        output(regdns("list", "--server", mock.url, REGDNS_CLIENT_CONFIG=file))
        self.assertNotIn(self.token, mock.seen)

    def test_the_default_server_is_not_listed(self):
        mock = Mock(self, document=NO_INSTANCES, port=8080)
        regdns("list", REGDNS_CLIENT_CONFIG=self.write(token=self.token))
        self.assertNotIn(self.token, mock.seen)

    def test_the_error_for_an_unlisted_node_names_the_file(self):
        self.assert_fails(self.first.cli("list", "--server", self.second.url), "client.yaml")

    def test_the_error_for_a_rejected_token_names_the_file(self):
        file = self.write(servers=[self.first.url], ca=self.first.text("ca.pem"), token="replaced")
        for command in ("list", "members"):
            self.assert_fails(regdns(command, REGDNS_CLIENT_CONFIG=file), f"token in {file}")

    def test_signing_with_a_replaced_secret_warns(self):
        node = self.node().init()
        old, new = node.root / "jwt.secret", node.root / "new.secret"
        self.assertEqual(node.cli("token", "--namespace", "a").stderr, "")
        replace(node.root / "regdns.yaml", node.text("regdns.yaml").replace(str(old), f"[{old}, {new}]"))
        self.assertRegex(node.cli("token", "--namespace", "a").stderr, "new.secret; update .*client.yaml")

    def test_an_issued_file_has_only_the_new_token(self):
        file = self.issue(self.first, "--service", "db")
        keys = self.first.settings(file)
        self.assertEqual((mode(file), sorted(keys)), (0o600, ["ca", "servers", "token"]))
        self.assertEqual(sorted(listed(keys["servers"])), sorted([self.first.url, self.second.url]))
        self.assertEqual(keys["ca"], self.first.text("ca.pem"))
        for name in ("operator.token", "jwt.secret"):
            self.assertNotIn(self.first.text(name).strip(), file.read_text())
        output(regdns("add", "db", "10.0.0.1:80", "--server", self.second.url, REGDNS_CLIENT_CONFIG=file))
        self.assert_fails(regdns("add", "web", "10.0.0.1:80", REGDNS_CLIENT_CONFIG=file), "web")
        self.assert_fails(regdns("token", "--namespace", "default", REGDNS_CLIENT_CONFIG=file), "secret")

    def test_issuing_a_file_destroys_no_other_secret(self):
        copy = Path(shutil.copytree(self.first.root, self.directory() / "copy", ignore=shutil.ignore_patterns("data")))
        for name in ("client.yaml", "jwt.secret", "regdns.yaml"):
            with self.subTest(name):
                self.assert_fails(self.first.cli("token", "--namespace", "a", "--client-config", copy / name), name)
                self.assertEqual((copy / name).read_text(), self.first.text(name))

    def test_run_picks_up_a_replaced_token(self):
        file = self.issue(self.second, "--service", "job", "--subject", "old")
        command = [os.environ["REGDNS"], "run", "job", "10.0.0.4:80", "--lease", "10s", "--ttl", "1", "--", "cat"]
        variables = environment(REGDNS_CLIENT_CONFIG=file)
        process = subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.stdin.close)
        wait_for(lambda: self.first.addresses("job"), "the program is registered")
        output(self.second.cli("revoke", "--subject", "old"))
        wait_for(lambda: not self.first.addresses("job"), "the lease has expired", 60)
        self.issue(self.second, "--service", "job", "--subject", "new", file=file)
        wait_for(lambda: self.first.addresses("job"), "the program is registered again", 90)

    def test_a_running_command_does_not_send_the_token_of_another_cluster(self):
        mock = Mock(self, document={"id": "job-1", "ttl": 1, "links": {}}, status=201)
        file = self.write(servers=[mock.url], token="first-token")
        command = [os.environ["REGDNS"], "add", "job", "10.0.0.4:80", "--lease", "1s", "--keep"]
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        process = subprocess.Popen(command, env=environment(REGDNS_CLIENT_CONFIG=file), **quiet)
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.kill)
        wait_for(lambda: mock.seen.count("first-token") > 1, "the command renews the lease")
        replace(file, f"servers: [{self.first.url}]\ntoken: second-token\n")
        mock.status, mock.seen = 401, ""
        wait_for(lambda: mock.seen.count(" HTTP/1.1") > 2 or process.poll() is not None, "the command has retried", 60)
        self.assertNotIn("second-token", mock.seen)
