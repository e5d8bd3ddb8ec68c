"""`--webhook`, `--webhook-file` and `regdns webhook test`."""

import base64
import os
import ssl
import subprocess
from unittest import mock

from changes.support import output, run
from receiver import WebhookTest, status
from servers import wait_for


def send_test(node):
    command = [os.environ["REGDNS"], "webhook", "test", "--server", node.http, "--output", "table"]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def origins(node):
    return [each["origin"] for each in node.call("POST", "/api/v1/webhooks/test")["webhooks"]]


class Settings(WebhookTest):
    def test_the_command_reports_each_webhook(self):
        good, bad = self.receiver(), self.receiver()
        bad.status = 404
        node = self.server("--webhook", good.url.replace("//", "//bot:p%40ss@") + "?a=1", "--webhook", bad.url)
        result = send_test(node)
        expected = f"webhook 1 at {good.origin} accepted the message\n"
        expected += f"webhook 2 at {bad.origin} responded with status 404\n"
        self.assertEqual((result.returncode, result.stdout), (1, expected))
        self.assertEqual(good.next(), ["test"])
        path, headers = good.requests[0]
        self.assertEqual((path, headers["Content-Type"]), ("/hooks/s3cret?a=1", "application/json"))
        self.assertEqual(headers["Authorization"], "Basic " + base64.b64encode(b"bot:p@ss").decode())
        bad.status = 200
        self.assertEqual(send_test(node).returncode, 0)
        shown = node.log() + status(node) + node.call("GET", "/metrics") + str(output(node, "status")) + result.stderr
        self.assertNotIn("s3cret", shown)

    def test_the_command_fails_without_a_webhook(self):
        result = send_test(self.server("--webhook", "off"))
        self.assertEqual(result.returncode, 1)
        self.assertIn("has no webhook", result.stderr)
        self.assertEqual(run(self.server(), "status").stdout.count("webhook"), 0)

    def test_only_the_operator_can_send_a_test(self):
        receiver, operator = self.receiver(), self.directory() / "operator"
        operator.write_text("the-operator-token-of-this-test-only")
        node, headers = self.tenants("--webhook", receiver.url, "--operator-token-file", operator)
        for sent, expected in ((None, 401), (headers("team"), 403)):
            self.assertEqual(node.request("POST", "/api/v1/webhooks/test", headers=sent)[0], expected)
        self.assertEqual(receiver.requests, [])
        node.call("POST", "/api/v1/webhooks/test", headers={"Authorization": "Bearer " + operator.read_text()})
        self.assertEqual(receiver.next(), ["test"])

    def test_https_needs_a_trusted_certificate(self):
        folder = self.directory()
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hook -days 90"
        command += " -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem"
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True, timeout=60)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "cert.pem", folder / "key.pem")
        receiver = self.receiver(tls)
        self.assertIn("certificate", send_test(self.server("--webhook", receiver.url)).stdout)
        self.assertEqual(receiver.requests, [])
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(folder / "cert.pem")):
            self.assertEqual(send_test(self.server("--webhook", receiver.url)).returncode, 0)

    def test_a_reload_changes_the_webhooks(self):
        first, second, folder = self.receiver(), self.receiver(), self.directory()
        config, file = folder / "regdns.yaml", folder / "webhooks"
        config.write_text("ttl: 60\n")
        node = self.server("--config", config)

        def reload(path, text, expected):
            path.write_text(text)
            node.reload()
            wait_for(lambda: origins(node) == expected, f"the webhooks are {expected}")

        reload(config, f"webhook: {first.url}\n", [first.origin])
        file.write_text(f"# chat\r\n{second.url}\r\n\r\n{first.url}\r\n")
        reload(config, f"webhook: {first.url}\nwebhook-file: {file}\n", [first.origin, second.origin])
        reload(file, "s3cret\n", [first.origin, second.origin])
        wait_for(lambda: "URL number 1 is invalid" in status(node), "the status shows the error")
        reload(file, "# none\n", [first.origin])
        self.assertNotIn("invalid", status(node))
        reload(config, "ttl: 60\n", [])
        self.assertNotIn("s3cret", node.log())

    def test_errors_do_not_quote_the_url(self):
        file = self.directory() / "webhooks"
        file.write_text("http://127.0.0.1/a\n127.0.0.1/s3cret\n")
        for flags, expected in (
            (["--webhook", "127.0.0.1/s3cret"], "not a webhook URL"),
            (["--webhook-file", "http://127.0.0.1/s3cret"], "is a URL, not a path"),
            (["--webhook-file", file], "URL number 2 is invalid"),
            (["--webhook", ",".join(f"http://127.0.0.1/s3cret{n}" for n in range(9))], "use at most 8"),
        ):
            command = [os.environ["REGDNS"], "check-config", "--forward", "off", *flags]
            result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(result.returncode, 2)
            self.assertIn(expected, result.stderr)
            self.assertNotIn("s3cret", result.stdout + result.stderr)
