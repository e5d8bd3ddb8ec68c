"""A starting node that expects peers denies nothing until it has synced with one."""

import base64
import os
import signal
import socket
import subprocess

import dns.edns
import dns.message
import dns.query
import dns.rcode
import dns.tsigkeyring
import dns.update
from nodes import NodesTest
from servers import DOMAIN, enter_private_network, wait_for

ALONE = ("--join", "127.0.1.9", "--join-timeout", "200ms")
EUREKA = "/eureka/apps"


def setUpModule():
    enter_private_network()


def ask(node, name, record_type="A"):
    query = dns.message.make_query(name if name.endswith(".") else f"{name}.{DOMAIN}.", record_type, use_edns=0)
    return dns.query.udp(query, node.dns.split(":")[0], timeout=20)


def rcode(node, name, record_type="A"):
    return dns.rcode.to_text(ask(node, name, record_type).rcode())


def longest_ttl(response):
    return max(rrset.ttl for rrset in response.answer + response.authority + response.additional)


def problems(node):
    return " ".join(map(str, node.call("GET", "/api/v1/status")["degraded"]))


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class NewNodeTest(NodesTest):
    def test_missing_names_fail_and_present_ones_have_short_ttls(self):
        node = self.node(1, *ALONE, "--consul-domain", "consul").start()
        node.register("web", "10.0.0.1:80", lease="never")
        for name in ("db", "_db._tcp", "v2.web", "db.service.consul."):
            response = ask(node, name)
            self.assertEqual(response.rcode(), dns.rcode.SERVFAIL, name)
            self.assertEqual([option.code for option in response.options], [dns.edns.EDECode.NOT_READY], name)
        for record_type, limit in (("A", 30), ("SRV", 30), ("AAAA", 5)):
            self.assertEqual(longest_ttl(ask(node, "web", record_type)), limit, record_type)
        self.assertNotIn("endpoints", node.call("GET", f"/api/v1/lookup?name=db.{DOMAIN}&type=SRV"))
        node.table("members", "--declare-complete")
        self.assertEqual(rcode(node, "db"), "NXDOMAIN")
        self.assertGreater(min(longest_ttl(ask(node, "web", record_type)) for record_type in ("A", "AAAA")), 30)

    def test_lists_are_served_unless_they_are_empty(self):
        node = self.node(1, *ALONE).start()
        lists = [
            "/api/v1/services", "/api/v1/services/web", "/api/v1/instances", "/api/v1/instances/w", "/v1/kv/a",
            "/v1/kv/?keys", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/health/service/web?passing",
            "/v2/keys/skydns/local/skydns/web",
        ]  # fmt: skip
        filtered = ["/api/v1/services/web?tags=v2", "/api/v1/instances?tags=v2", "/v1/health/service/web?tag=v2"]
        for path in [*lists, EUREKA]:
            self.assertEqual(node.request("GET", path)[0], 503, path)
        node.register("web", "10.0.0.1:80", instance_id="w", lease="never")
        node.call("PUT", "/v1/kv/a", "1")
        for path in [*lists, EUREKA]:
            self.assertEqual(node.request("GET", path)[0], 200, path)
        for path in filtered:
            self.assertEqual(node.request("GET", path)[0], 503, path)
        node.table("members", "--declare-complete")
        for path in filtered:
            self.assertEqual(node.request("GET", path)[0], 200, path)

    def test_etcd_reads_that_find_nothing_fail(self):
        node = self.node(1, *ALONE, "--etcd", "127.0.1.1:2379").start()
        node.http = node.etcd
        everything = {"key": encoded("/a/"), "range_end": encoded("/a0")}
        self.assertEqual(node.request("POST", "/v3/kv/range", everything)[0], 503)
        self.assertEqual(node.request("GET", "/v2/keys/")[0], 503)
        # This is how `etcdctl endpoint health` probes a node.
        node.call("POST", "/v3/kv/range", {"key": encoded("health")})
        node.call("POST", "/v3/kv/put", {"key": encoded("/a/b"), "value": encoded("1")})
        self.assertEqual(node.call("POST", "/v3/kv/range", everything)["count"], "1")
        self.assertEqual(node.request("GET", "/v2/keys/a")[0], 200)

    def test_transactions_that_only_read_and_find_nothing_fail(self):
        node = self.node(1, *ALONE, "--etcd", "127.0.1.1:2379").start()
        reads = [[{"KV": {"Verb": verb, "Key": "a"}}] for verb in ("get", "get-tree")]
        self.assertEqual([node.request("PUT", "/v1/txn", body)[0] for body in reads], [503, 503])
        node.call("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "a"}}, {"KV": {"Verb": "get-tree", "Key": "b"}}])
        self.assertEqual([node.request("PUT", "/v1/txn", body)[0] for body in reads], [200, 200])
        node.http = node.etcd
        get, other = ({"request_range": {"key": encoded(key)}} for key in ("/a", "/b"))
        self.assertEqual(node.request("POST", "/v3/kv/txn", {"success": [get]})[0], 503)
        node.call("POST", "/v3/kv/txn", {"success": [other, {"request_put": {"key": encoded("/a")}}]})
        node.call("POST", "/v3/kv/txn", {"success": [get]})

    def test_a_command_states_the_reason_once(self):
        node = self.node(1, *ALONE).start()
        command = [os.environ["REGDNS"], "kv", "get", "a", "--server", f"http://{node.http}"]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.stderr.count("never synced"), 1, result.stderr)

    def test_a_seed_can_be_a_name_in_the_hosts_file_with_several_of_the_machines_addresses(self):
        # The namespace has no name server, so every DNS query fails.
        hosts = self.directory() / "hosts"
        hosts.write_text("10.77.0.1 me.test\nfd77::1 me.test\n")
        subprocess.run(["ip", "address", "add", "fd77::1", "dev", "lo"], check=True, timeout=60)
        subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True, timeout=60)
        self.addCleanup(subprocess.run, ["umount", "/etc/hosts"], check=True, timeout=60)
        node = self.server("--gossip", "10.77.0.1:7946", "--insecure", "--join", "me.test", "--join-timeout", "200ms")
        wait_for(lambda: node.request("GET", "/api/v1/services")[0] == 200, "the node expects no peers")

    def test_commands_that_write_work_as_usual(self):
        node, other = self.node(1, *ALONE).start(), self.server()
        other.register("db", "10.0.0.2:80", lease="never")
        other.table("backup", backup := self.directory() / "backup")
        for command in (
            ["drain", "--host", "10.0.0.7"], ["undrain", "--host", "10.0.0.7"], ["restore", backup],
            ["policy", "web", "--fail-open", "50"], ["add", "web", "10.0.0.1:80", "--id", "w", "--lease", "never"],
            ["drain", "web/w"], ["undrain", "web/w"], ["kv", "put", "a", "1"], ["list"], ["delete", "web/w"],
        ):  # fmt: skip
            node.table(*command)
        self.assertEqual(node.addresses("db"), ["10.0.0.2"])
        # These responses make clients register again.
        self.assertEqual(node.request("PUT", "/api/v1/instances/w/heartbeat")[0], 410)
        self.assertEqual(node.request("GET", "/v1/agent/services"), (200, {}))

    def test_an_update_client_finds_its_zone(self):
        key, secret = self.directory() / "key", encoded("s" * 32)
        key.write_text(f'key "k" {{ algorithm hmac-sha256; secret "{secret}"; }};\n')
        node = self.node(1, *ALONE, "--tsig-key-file", key, "--update-policy", f"k={DOMAIN}").start()
        self.assertEqual([str(rrset.name) for rrset in ask(node, "new", "SOA").authority], [f"{DOMAIN}."])
        update = dns.update.UpdateMessage(DOMAIN, keyring=dns.tsigkeyring.from_text({"k": secret}))
        update.add("new", 60, "A", "10.0.0.3")
        self.assertEqual(dns.query.tcp(update, "127.0.1.1", timeout=20).rcode(), dns.rcode.NOERROR)
        self.assertEqual(node.addresses("new"), ["10.0.0.3"])

    def test_the_status_and_the_log_name_the_cause_and_the_remedy(self):
        seed = self.node(1, "--cluster-name", "production").start()
        node = self.node(2, "--join", seed.gossip, "--join-timeout", "200ms", "--cluster-name", "staging").start()
        for text in ("--cluster-name was ignored", "--declare-complete", "revocations"):
            wait_for(lambda text=text: text in problems(node) and text in node.log(), f"the node reports {text}")

    def test_nodes_without_other_seeds_deny_names(self):
        seeds = [(), ("--join", "127.0.1.2"), ("--join-dir", self.directory())]
        for number, flags in enumerate(seeds, 1):
            node = self.node(number, *flags, "--join-timeout", "200ms")
            node.start()
            wait_for(lambda node=node: rcode(node, "db") == "NXDOMAIN", "the node denies a name")
            self.assertEqual(problems(node), "")

    def test_a_node_waits_for_a_peer_in_the_shared_directory(self):
        flags = ("--join-dir", self.directory(), "--join-timeout", "200ms")
        self.node(1, *flags, "--cluster-name", "unreachable").start()
        node = self.node(2, *flags)
        node.start()
        wait_for(lambda: "--declare-complete" in problems(node), "the node reports that it is alone")
        self.assertEqual(rcode(node, "db"), "SERVFAIL")


class RestartTest(NodesTest):
    def pair(self):
        first, second = (self.node(n, "--join", "127.0.1.1,127.0.1.2", "--join-timeout", "200ms") for n in (1, 2))
        return first, second

    def join(self, first, second):
        second.start()
        first.register("db", "10.0.0.1:80", instance_id="db", lease="never")
        wait_for(lambda: second.addresses("db"), "the write has spread")
        for node in (first, second):
            wait_for(lambda node=node: "synced" in (node.directory / "data/completeness").read_text().split(), "saved")

    def test_an_outdated_node_denies_nothing_until_a_peer_returns(self):
        first, second = self.pair()
        self.join(first.start(), second)
        second.stop()
        first.register("api", "10.0.0.3:80", lease="never")
        # Losing its peers does not restrict a running node.
        self.assertEqual(rcode(first, "other"), "NXDOMAIN")
        first.stop()
        second.start()
        self.assertEqual((rcode(second, "api"), longest_ttl(ask(second, "db"))), ("SERVFAIL", 30))
        self.assertEqual(second.request("GET", "/v1/health/service/api")[0], 503)
        self.assertIn("unconfirmed", second.table("status"))
        second.table("backup", backup := self.directory() / "backup")
        self.assertNotIn("incomplete", backup.read_text())
        first.start()
        wait_for(lambda: rcode(second, "other") == "NXDOMAIN", "the node has synced")
        self.assertEqual(second.addresses("api"), ["10.0.0.3"])

    def test_a_declaration_survives_restarts_until_the_node_syncs_with_a_peer(self):
        first, second = self.pair()
        first.start().table("members", "--declare-complete")
        for _ in range(2):
            first.kill()
            self.assertEqual(rcode(first.start(), "other"), "NXDOMAIN")
        self.join(first, second)
        second.stop()
        first.kill()
        self.assertEqual(rcode(first.start(), "other"), "SERVFAIL")

    def test_peers_keep_dialling_a_node_without_seeds(self):
        seed = self.node(1)
        del seed.flags[2:4]  # No data directory.
        peer = self.node(2, "--join", seed.start().gossip).start()
        peer.register("db", "10.0.0.1:80", lease="never")
        for how in (signal.SIGTERM, signal.SIGKILL):
            wait_for(lambda: seed.addresses("db") and peer.alive() == ["n1", "n2"], "the seed has the data")
            seed.stop(how)
            # Other seeds are dialled every 5 or 30 s.
            with socket.create_server(("127.0.1.1", 7946)) as listener:
                listener.settimeout(4)
                for _ in range(4):
                    listener.accept()[0].close()
            seed.start()
        wait_for(lambda: seed.addresses("db"), "the seed has the data")

    def test_doctor_names_the_remedy(self):
        node = self.node(1, *ALONE).start()
        command = [os.environ["REGDNS"], "doctor", "--server", f"http://{node.http}", "--dns", "127.0.1.1"]
        self.assertIn("--declare-complete", subprocess.run(command, capture_output=True, text=True, timeout=60).stdout)
