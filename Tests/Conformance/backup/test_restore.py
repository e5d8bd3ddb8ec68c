"""Entries and files that a restore or an import once refused or got wrong."""

import hashlib
import json
import re
from pathlib import Path

import dns.query
import dns.update
import dnsraw
from copies import KEY, CopyTest
from servers import DOMAIN
from workload import KIB, MIB, encode, part, send


def write(server, method, path, body=None):
    status, response = send(server.etcd if path.startswith("/v3/") else server.http, method, path, body)
    if status >= 300:
        raise AssertionError(f"{method} {path} returned {status}: {response}")


class Records(CopyTest):
    def update(self, server, name, *records):
        """Replaces all records of a name."""
        update = dns.update.UpdateMessage(DOMAIN, keyring=KEY)
        update.delete(name)
        for record in records:
            update.add(name, 60, *record.split(maxsplit=1))
        host, port = dnsraw.hostport(server.dns)
        self.assertEqual(dns.query.tcp(update, host, 60, port).rcode(), 0)

    def records(self, server, name):
        listed = json.loads(send(server.http, "GET", "/api/v1/records")[1])["records"]
        return sorted(f"{each['type']} {each['data']}" for each in listed if each["name"].startswith(f"{name}."))

    def test_sets_are_replaced(self):
        alias, address, text = "CNAME right.example.", "A 10.0.0.1", 'TXT "new"'
        cases = {  # Saved, current and restored records.
            "alias": ([alias], ["CNAME wrong.example."], [alias]),
            "address": ([address], [address, "A 10.0.0.2", text], [address, text]),
            "was-alias": ([alias], [address, text], [alias]),
            "became-alias": ([address], [alias], [address]),
            "a\\032b": ([address], ["A 10.0.0.2"], [address]),
            "new": ([], [address], [address]),
        }
        server = self.node()
        for name, (saved, _, _) in cases.items():
            self.update(server, name, *saved)
        self.cli(server, "backup", "backup")
        for name, (_, current, _) in cases.items():
            self.update(server, name, *current)
        preview = self.cli(server, "restore", "backup", "--dry-run", "--output", "table")
        self.assertIn(f"would delete record alias.{DOMAIN}. CNAME wrong.example.", preview)
        self.assertEqual(self.records(server, "alias"), ["CNAME wrong.example."])
        self.cli(server, "restore", "backup")
        for name, (_, _, restored) in cases.items():
            self.assertEqual(self.records(server, name), restored, name)

    def test_full_set_is_replaced(self):
        server = self.node()
        self.update(server, "full", "A 10.1.0.1")
        self.cli(server, "backup", "backup")
        self.update(server, "full", *(f"A 10.0.{number // 256}.{number % 256}" for number in range(4000)))
        update = dns.update.UpdateMessage(DOMAIN, keyring=KEY)
        update.add("full", 60, "A", *(f"10.2.0.{number}" for number in range(96)))
        host, port = dnsraw.hostport(server.dns)
        self.assertEqual(dns.query.tcp(update, host, 60, port).rcode(), 0)
        self.cli(server, "restore", "backup")
        self.assertEqual(self.records(server, "full"), ["A 10.1.0.1"])


class Entries(CopyTest):
    def test_unusual_entries(self):
        original, restored, imported = self.node(), self.node(), self.node()
        write(original, "PUT", "/api/v1/policies/" + part("İ" * 64), {"weighted": True})
        instance = {"service_name": "a", "endpoint": {"type": "tcp", "value": "Host:1"}, "lease": "never"}
        for name in ("a\0b", "contested"):
            body = json.dumps({**instance, "instance_id": name, "metadata": "\ud800"}).encode()
            write(original, "POST", "/api/v1/instances", body)
        write(original, "PUT", "/api/v1/instances/a%00b/drain")
        write(original, "PUT", "/api/v1/hosts/Host/drain")
        for path in ("same", "parent/child"):
            write(original, "PUT", f"/v2/keys/{path}?dir=true")
        claim = '{"host":"10.0.0.1","service":"b","id":"contested"}'
        for key in ("/same", "/parent", "/skydns/local/skydns/b/1"):
            write(original, "POST", "/v3/kv/put", {"key": encode(key), "value": encode(claim)})
        self.cli(original, "backup", "backup")
        self.cli(restored, "restore", "backup")
        self.assert_same(original, restored, "default")
        self.cli(original, "export", "export", "--namespace", "default")
        self.cli(imported, "import", "export", "--namespace", "default")
        self.assert_same(original, imported, "default")

    def test_longest_lease(self):
        server = self.node()
        check = {"TTL": "1h", "DeregisterCriticalServiceAfter": "2500000h"}
        write(server, "PUT", "/v1/agent/service/register", {"Name": "a", "Check": check})
        self.cli(server, "export", "export", "--namespace", "default")
        self.assertIn('"new":1,', self.cli(self.node(), "import", "export", "--namespace", "default"))


class Files(CopyTest):
    def test_line_endings(self):
        server = self.node()
        write(server, "PUT", "/v1/kv/a", b"one\r\ntwo\r")
        self.cli(server, "backup", "backup")
        text = (self.folder / "backup").read_text()
        for variant in (text.replace("\n", "\r\n"), f"\ufeff{text}\r\n\n", text.rstrip()):
            (self.folder / "copy").write_bytes(variant.encode())
            self.assertIn('"unchanged":1,', self.cli(server, "restore", "copy"))
        for variant, cause in ((text.encode("utf-16"), "UTF-16"), (text.replace("two", "2").encode(), "checksum")):
            (self.folder / "copy").write_bytes(variant)
            self.assertIn(cause, self.cli(server, "restore", "copy", status=2))

    def test_empty_consul_file(self):
        for name, text in (("a", ""), ("b", "\ufeff \r\n"), ("c", '{"service": {"name": "web"}}')):
            (self.folder / f"{name}.json").write_text(text)
        self.assertEqual(
            list(self.server("--consul-config-dir", self.folder).call("GET", "/v1/agent/services")), ["web"]
        )


class MemoryLimit(CopyTest):
    def test_escaped_value_of_an_earlier_version(self):
        """Its line is larger than the server's buffers."""
        server = self.node("--memory-limit", "64MiB")
        header = {"format": "regdns backup", "version": 1, "created": "", "node": "n", "all_namespaces": True}
        lines = [header, {"namespace": "default"}, {"key": "/consul/kv/a", "value": "\0" * 500_000}]
        text = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines)
        trailer = f'{{"end":true,"entries":1,"sha256":"{hashlib.sha256(text.encode()).hexdigest()}"}}\n'
        (self.folder / "backup").write_text(text + trailer)
        self.cli(server, "restore", "backup")
        self.assertEqual(send(server.http, "GET", "/v1/kv/a?raw"), (200, bytes(500_000)))

    def test_many_large_definitions(self):
        server = self.node("--memory-limit", "64MiB")
        for name in "abcde":
            write(server, "PUT", f"/api/v1/definitions/{name}", {"text": "x" * 400 * KIB})
        self.assertIn("5 entries", self.cli(server, "export", "export", "--namespace", "default"))
        self.assertIn('"unchanged":5,', self.cli(server, "import", "export", "--namespace", "default"))
        self.assertEqual(self.cli(server, "definitions", "--namespace", "default").count('"text"'), 5)

    def test_request_with_many_values(self):
        server = self.node("--memory-limit", "128MiB")
        filler = ",".join(["[" * 100 + "]" * 100] * 4900)
        line = f'{{"consul_node":{{"Node":"n","Address":"10.0.0.1","x":[{filler}]}}}}'
        send(server.http, "POST", "/api/v1/restore?dry_run=true", {"operations": [{"put": line}] * 7})
        peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]) * KIB
        self.assertLess(peak, 128 * MIB)
