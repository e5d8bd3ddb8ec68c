"""Registry data reaches neither other local users nor clients without a token, and cannot disguise output."""

import json
import os
import subprocess

import dnsraw
from servers import DOMAIN, Server, ServerTest, wait_for

BIDI_CONTROLS = "\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069"


class ExposureTest(ServerTest):
    def test_the_database_is_private_in_a_shared_directory(self):
        self.addCleanup(os.umask, os.umask(0o022))
        data = self.directory()
        data.chmod(0o755)

        def modes():
            return {path.name: path.stat().st_mode & 0o777 for path in data.glob("registry.db*")}

        node = self.server("--data-dir", data)
        node.call("PUT", "/v1/kv/password", "hunter2")
        self.assertIn("registry.db-wal", modes())
        self.assertEqual(set(modes().values()), {0o600}, modes())
        node.kill()
        (data / "registry.db-damaged-20260101T000000Z").write_text("hunter2")
        for name in modes():
            (data / name).chmod(0o644)
        node.start()
        self.assertEqual(set(modes().values()), {0o600}, modes())
        self.assertEqual(node.call("GET", "/v1/kv/password?raw"), "hunter2")

    def test_dns_off_also_turns_off_queries_on_the_http_port(self):
        settings = self.directory() / "regdns.yaml"
        settings.write_text("log-level: info\n")
        node = self.server("--dns", "off", "--config", settings)

        def status():
            command = ["curl", "-s", "--noproxy", "*", "-o", os.devnull, "-w", "%{http_code}", "--data-binary", "@-"]
            command += ["-H", "Content-Type: application/dns-message", f"http://{node.http}/dns-query"]
            return subprocess.run(command, input=dnsraw.query(DOMAIN, "SOA"), capture_output=True, timeout=20).stdout

        self.assertEqual(status(), b"404")
        for text, expected in (("http-dns-query: true\n", b"200"), ("log-level: info\n", b"404")):
            settings.write_text(text)
            node.reload()
            wait_for(lambda expected=expected: status() == expected, f"a query gets {expected}")

    def test_bidirectional_controls_are_escaped(self):
        text = f"a{BIDI_CONTROLS}z"
        for log_format in ("text", "json"):
            node = Server(self.directory(), "--log-format", log_format)
            self.addCleanup(node.kill)
            # The server warns about a variable that it does not know.
            node.launcher = ["env", f"REGDNS_{text}=1"]
            node.start()
            self.assertIn("202e", node.log())
            self.assertFalse(set(node.log()) & set(BIDI_CONTROLS), log_format)
        check = {"id": "ttl", "type": "ttl", "ttl": "60s"}
        instance = node.register("web", "10.0.0.1:80", check, tags=[text], metadata={text: text}, ttl=600)
        node.call("PUT", f"/api/v1/instances/{instance}/checks/ttl", {"status": "warning", "output": text})
        node.call("PUT", f"/api/v1/instances/{instance}/drain", {"reason": text})
        for command in (["list"], ["list", "web"], ["get", instance], ["list", "web", "--json"], ["export"], [text]):
            result = subprocess.run(
                [os.environ["REGDNS"], *command, "--server", node.http], capture_output=True, text=True, timeout=20
            )
            self.assertFalse(set(result.stdout + result.stderr) & set(BIDI_CONTROLS), command)
            if command == ["export"]:
                self.assertIn(text, json.dumps(json.loads(result.stdout.splitlines()[1]), ensure_ascii=False))
