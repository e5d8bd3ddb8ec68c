"""Dynamic records across restarts, clusters, stores and backups. Set $REGDNS_OLD to add a node of 0.1.0."""

import base64
import os
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

import dns.message
import dns.query
import dns.rcode
import dns.tsig
import dns.update
import dnsraw
from servers import DOMAIN, ServerTest, wait_for

REPOSITORY = Path(__file__).resolve().parents[3]
SECRET = base64.b64encode(b"0123456789abcdef0123456789abcdef").decode()
KEY = dns.tsig.Key("dhcp", SECRET)
GOSSIP = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local")
REVERSE_ZONE = "10.in-addr.arpa."
RECORDS = [
    (f"pc.lan.{DOMAIN}.", "A", "10.0.0.7"),
    (f"pc.lan.{DOMAIN}.", "AAAA", "2001:db8::7"),
    (f"pc.lan.{DOMAIN}.", "DHCID", "AAEBAg=="),
    (f"www.{DOMAIN}.", "CNAME", f"pc.lan.{DOMAIN}."),
    (f"_ldap._tcp.{DOMAIN}.", "SRV", f"0 5 389 pc.lan.{DOMAIN}."),
    (f"_acme-challenge.web.{DOMAIN}.", "TXT", '"two words" "\\255"'),
    (f"*.apps.{DOMAIN}.", "A", "10.0.0.8"),
    (f"{DOMAIN}.", "CAA", '0 issue "ca.test; a=b"'),
    (f"pc.lan.{DOMAIN}.", "HTTPS", '1 CDN.test. alpn="h2,h3" port="8443"'),
    (f"7.0.0.{REVERSE_ZONE}", "PTR", f"pc.lan.{DOMAIN}."),
]
needs_release = unittest.skipUnless(os.environ.get("REGDNS_OLD"), "needs the binary of 0.1.0 (05b2778) in $REGDNS_OLD")


def released_binary():
    return mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_OLD"])


def output(*command):
    environment = {**os.environ, "ETCDCTL_API": "3"}
    return subprocess.run(command, capture_output=True, text=True, timeout=30, env=environment).stdout.strip()


def exchange(server, message):
    host, port = dnsraw.hostport(server.dns)
    return dns.query.tcp(message, host, port=port, timeout=20)


def resolve(server, name, record_type):
    """Returns the data of the answers in lower case, sorted."""
    response = exchange(server, dns.message.make_query(name, record_type))
    return sorted(record.to_text().lower() for rrset in response.answer for record in rrset)


def served(server):
    return [record for record in RECORDS if resolve(server, *record[:2]) == [record[2].lower()]]


def listed(server, query=""):
    return server.call("GET", "/api/v1/records" + query)["records"]


class RecordsTest(ServerTest):
    def setUp(self):
        path = self.directory() / "keys"
        path.write_text(f'key "dhcp" {{ algorithm hmac-sha256; secret "{SECRET}"; }};\n')
        path.chmod(0o600)
        policies = ("--update-policy", f"dhcp={DOMAIN}", "--update-policy", f"dhcp={REVERSE_ZONE}")
        self.flags = ("--tsig-key-file", str(path), *policies)

    def server(self, *flags, **options):
        return super().server(*flags, "--etcd", "127.0.0.1:0", **options)

    def update(self, server, add=(), delete=(), ttl=300):
        for zone in (f"{DOMAIN}.", REVERSE_ZONE):
            message = dns.update.UpdateMessage(zone, keyring=KEY)
            for name, *data in (record for record in delete if record[0].endswith(zone)):
                message.delete(name, *data)
            for name, *data in (record for record in add if record[0].endswith(zone)):
                message.add(name, ttl, *data)
            if message.update:
                self.assertEqual(dns.rcode.to_text(exchange(server, message).rcode()), "NOERROR")

    def expect(self, nodes, records):
        for node in nodes:
            wait_for(lambda node=node: served(node) == records, f"{node.name} serves {len(records)} records")

    def assert_hidden_from_other_apis(self, server):
        self.assertFalse(server.call("GET", "/api/v1/instances?status=ALL")["instances"])
        self.assertFalse(any(server.call("GET", "/api/v1/skipped").values()))
        self.assertNotIn("10.0.0.7", str(server.call("GET", "/v2/keys/?recursive=true")))
        self.assertNotIn("pc", str(server.request("GET", "/v1/kv/?keys")))


class SingleNodeTest(RecordsTest):
    def command(self, server, *arguments):
        arguments = [os.environ["REGDNS"], *arguments, "--server", server.http]
        result = subprocess.run(arguments, capture_output=True, text=True, timeout=60)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def test_acknowledged_records_survive_a_crash_and_deletes_through_other_apis(self):
        server = self.server(*self.flags, persistent=True)
        self.update(server, add=RECORDS)
        self.assertEqual(served(server), RECORDS)
        self.assert_hidden_from_other_apis(server)
        self.assertEqual(output("etcdctl", "--endpoints", server.etcd, "del", "--from-key", ""), "0")
        server.call("DELETE", "/v1/kv/?recurse")
        self.update(server, delete=RECORDS[:1])
        before = listed(server)
        server.kill()
        server.start()
        self.assertEqual(served(server), RECORDS[1:])
        self.assertEqual(listed(server), before)
        self.assertEqual(server.metric("regdns_dns_dynamic_records"), len(RECORDS) - 1)

    def test_backup_restore_export_and_import(self):
        source, directory = self.server(*self.flags), self.directory()
        self.update(source, add=RECORDS)
        for save, load, flags in (("backup", "restore", ["--prune", "--yes"]), ("export", "import", [])):
            with self.subTest(save):
                target = self.server(*self.flags)
                if flags:
                    self.update(target, add=[(f"stale.{DOMAIN}.", "TXT", '"a b"'), RECORDS[0]], ttl=1)
                self.command(source, save, directory / save)
                self.command(target, load, directory / save, *flags)
                self.assertEqual(listed(target), listed(source))
                self.assertEqual(served(target), RECORDS)
                repeated = self.command(target, load, directory / save, "--output", "table")
                self.assertIn(f"{len(RECORDS)} unchanged", repeated)
        status, error = source.request("POST", "/api/v1/import", {"record": {**listed(source)[0], "data": "a b"}})
        self.assertEqual(status, 400)
        self.assertIn("data", str(error))

    def test_the_api_the_dashboard_and_explanations_show_the_origin(self):
        server = self.server(*self.flags)
        many = [(f"many.{DOMAIN}.", "A", f"10.1.{number // 256}.{number % 256}") for number in range(1000)]
        self.update(server, add=RECORDS + many)
        first = server.call("GET", "/api/v1/records")
        second = server.call("GET", "/api/v1/records?after=" + first["next"])
        self.assertEqual((len(first["records"]), "next" in second), (1000, False))
        found = [(record["name"], record["type"], record["data"]) for record in first["records"] + second["records"]]
        self.assertCountEqual(found, RECORDS + many)
        (record,) = listed(server, f"?name=WWW.{DOMAIN}")
        self.assertEqual((record["ttl"], record["key_name"].rstrip(".")), (300, "dhcp"))
        self.assertEqual(listed(server, f"?name=lan.{DOMAIN}"), [])
        for query in ("?name=a..b", "?type=A"):
            self.assertEqual(server.request("GET", "/api/v1/records" + query)[0], 400)
        page = server.call("GET", "/ui/records?q=ldap")
        self.assertIn(f"0 5 389 pc.lan.{DOMAIN}.", page)
        self.assertNotIn("many", page)
        explanation = self.command(server, "lookup", f"www.{DOMAIN}", "A", "--explain", "--output", "table")
        self.assertEqual(explanation.count("A dynamic update with the key dhcp"), 2, explanation)

    @needs_release
    def test_records_survive_a_downgrade(self):
        server = self.server(*self.flags, persistent=True)
        self.update(server, add=RECORDS)
        server.stop()
        flags, server.flags = server.flags, server.flags[len(self.flags) :]
        with released_binary():
            server.start()
        self.assert_hidden_from_other_apis(server)
        server.register("web", "10.2.0.1:80")
        server.stop()
        server.flags = flags
        self.assertEqual(served(server.start()), RECORDS)


class ClusterTest(RecordsTest):
    def test_updates_replicate_and_reach_a_new_node(self):
        nodes = self.cluster(2, *self.flags)
        self.update(nodes[0], add=RECORDS)
        self.expect(nodes, RECORDS)
        self.update(nodes[1], delete=RECORDS[:2])
        nodes.append(self.server(*GOSSIP, "--join", nodes[0].gossip, node="late"))
        self.expect(nodes, RECORDS[2:])

    def test_concurrent_updates_merge_into_valid_record_sets(self):
        nodes = [self.server(*GOSSIP, *self.flags, node=name) for name in ("n1", "n2")]
        for number, node in enumerate(nodes, 1):
            records = [(f"pc.{DOMAIN}.", "A", f"10.0.0.{number}"), (f"www.{DOMAIN}.", "CNAME", f"n{number}.test.")]
            self.update(node, add=records, ttl=100 * number)
        nodes.append(self.server(*GOSSIP, "--join", nodes[0].gossip, "--join", nodes[1].gossip, node="n3"))
        for node in nodes:
            wait_for(lambda node=node: len(listed(node)) == 4, f"{node.name} has all records")
            self.assertEqual([record[3] for record in node.records("pc")], [100, 100])
            self.assertEqual(resolve(node, f"www.{DOMAIN}", "CNAME"), ["n2.test."])

    @needs_release
    def test_a_released_node_passes_records_on_without_showing_them(self):
        new = self.server(*GOSSIP, *self.flags, node="new")
        with released_binary():
            old = self.server(*GOSSIP, "--join", new.gossip, persistent=True, node="old")
        self.update(new, add=RECORDS)
        self.update(new, delete=RECORDS[1:2])
        new.call("PUT", "/v1/kv/last", "1")
        wait_for(lambda: old.request("GET", "/v1/kv/last")[0] == 200, "the released node has all writes")
        self.assertEqual(served(old), [])
        self.assert_hidden_from_other_apis(old)
        self.assertNotIn("10.0.0.7", str(old.request("GET", "/api/v1/export")))
        new.stop()
        self.expect([self.server(*GOSSIP, "--join", old.gossip, node="next")], RECORDS[:1] + RECORDS[2:])


class StoreCases:
    """The cases for every external store. A subclass starts the store and lists its keys."""

    def setUp(self):
        super().setUp()
        self.store = self.start_store(*output(sys.executable, REPOSITORY / "scripts/free-ports.py", "2").split())

    def spawn(self, *command):
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.directory())
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def test_nodes_share_the_records(self):
        nodes = [self.server(*self.store, *self.flags, node=name) for name in ("n1", "n2")]
        self.update(nodes[0], add=RECORDS)
        self.assertEqual(served(nodes[0]), RECORDS)
        self.expect(nodes, RECORDS)
        self.assert_hidden_from_other_apis(nodes[1])
        self.update(nodes[1], delete=RECORDS[:1])
        self.assertEqual(served(nodes[1]), RECORDS[1:])
        self.assertEqual(sum(self.prefix in key for key in self.keys()), len(RECORDS) - 1)
        nodes[0].kill()
        self.expect([nodes[0].start()], RECORDS[1:])

    @needs_release
    def test_a_released_node_ignores_the_records(self):
        new = self.server(*self.store, *self.flags, node="new")
        self.update(new, add=RECORDS[:3])
        with released_binary():
            old = self.server(*self.store, node="old")
        self.update(new, add=RECORDS[3:])
        instance = new.register("db", "10.2.0.1:80")
        wait_for(lambda: old.addresses("db"), "the released node has all writes")
        old.call("DELETE", f"/api/v1/instances/{instance}")
        self.assertEqual(served(old), [])
        self.assert_hidden_from_other_apis(old)
        self.assertEqual(served(new), RECORDS)


class EtcdTest(StoreCases, RecordsTest):
    prefix = "/default/settings/records/"

    def start_store(self, port, peer_port):
        self.url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer_port}"
        self.spawn(
            *("etcd", "--listen-client-urls", self.url, "--advertise-client-urls", self.url),
            *("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, f"--initial-cluster=default={peer}"),
        )
        wait_for(lambda: output("etcdctl", "--endpoints", self.url, "get", "--write-out=json", "/"), "etcd responds")
        return "--store", "etcd", "--store-address", self.url

    def keys(self):
        return output("etcdctl", "--endpoints", self.url, "get", "--prefix", "--keys-only", "/").split()


class RedisTest(StoreCases, RecordsTest):
    prefix = "regdns:default:records:"

    def start_store(self, port, _):
        self.port = port
        self.spawn("redis-server", "--port", port, "--bind", "127.0.0.1", "--notify-keyspace-events", "Exg$")
        wait_for(lambda: output("redis-cli", "-p", port, "ping") == "PONG", "Redis responds")
        return "--store", "redis", "--store-address", f"redis://127.0.0.1:{port}"

    def keys(self):
        return output("redis-cli", "-p", self.port, "--raw", "keys", "*").split()
