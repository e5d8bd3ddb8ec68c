"""The server without any package trait. $REGDNS is that build, and $REGDNS_FULL the default one."""

import os
import socket
import subprocess
from unittest import mock

from servers import DOMAIN, ServerTest, wait_for

CONSUL_SERVICE = {"Node": "db1", "Address": "10.0.0.7", "Service": {"ID": "pg", "Service": "pg", "Port": 5432}}


def full_build():
    return mock.patch.dict(os.environ, REGDNS=os.environ["REGDNS_FULL"])


def run(*arguments, **variables):
    command = [os.environ["REGDNS"], *map(str, arguments)]
    return subprocess.run(command, env={**os.environ, **variables}, capture_output=True, text=True, timeout=60)


class Features(ServerTest):
    def test_zone_files_and_forwarding(self):
        zones = self.directory()
        (zones / "lab.test.zone").write_text("$ORIGIN lab.test.\n@ 60 SOA ns root 1 60 60 60 60\nwww 60 A 10.0.0.9\n")
        upstream = self.server("--zone", f"lab.test={zones / 'lab.test.zone'}")
        server = self.server("--forward-zone", f"lab.test={upstream.dns}")
        self.assertEqual([record[4] for record in server.query("www.lab.test")["an"]], [bytes([10, 0, 0, 9])])

    def test_gossip_persistence_and_the_etcd_api(self):
        first, second = self.cluster(2, persistent=True)
        first.register("web", "10.0.0.1:80", lease="never")
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        first.call("PUT", "/v2/keys/skydns/local/skydns/db/1", 'value={"host":"10.0.0.2"}', form)
        wait_for(lambda: second.addresses("db") == ["10.0.0.2"], "the peer has the key")
        first.stop()
        second.stop()
        self.assertEqual(second.start("--node", "n2").addresses("web"), ["10.0.0.1"])

    def test_health_checks(self):
        server = self.server()
        instance = server.register("web", "10.0.0.1:80", {"type": "ttl", "ttl": "1s"}, lease="never")
        wait_for(lambda: server.health(instance).get("state") == "critical", "the check has failed")
        self.assertEqual(server.addresses("web"), [])

    def test_connection_limit(self):
        server = self.server("--dns-client-connections", "1")
        host, port = server.dns.rsplit(":", 1)
        for _ in range(2):
            self.enterContext(socket.create_connection((host, int(port)), timeout=10))
        wait_for(lambda: server.metric("regdns_dns_client_connections_refused_total") == 1, "one is refused")

    def test_absent_routes(self):
        server = self.server()
        for path in ("/v1/catalog/services", "/eureka/apps", "/ui/"):
            self.assertEqual(server.request("GET", path)[0], 404, path)


class AbsentSettings(ServerTest):
    def assert_rejected(self, result, *words):
        self.assertEqual(result.returncode, 2, result.stderr)
        for word in words:
            self.assertIn(word, result.stderr)

    def test_every_flag_of_the_default_build_is_known(self):
        def flags():
            return {line.split()[0] for line in run("serve", "--help-hidden").stdout.splitlines() if line[:4] == "  --"}

        with full_build():
            full = flags()
        absent = full - flags()
        self.assertLessEqual({"--catalog-docker", "--store", "--transfer", "--dns-tls", "--consul-domain"}, absent)
        for flag in absent:
            self.assert_rejected(run("check-config", flag, "value"), f"{flag}:", "trait")

    def test_variables_and_file_keys(self):
        self.assert_rejected(run("check-config", REGDNS_STORE="etcd"), "REGDNS_STORE", "ExternalStores")
        self.assert_rejected(run("check-config", SKYDNS_DNSSEC="Kx"), "SKYDNS_DNSSEC", "AuthoritativeDNS")
        file = self.directory() / "regdns.yaml"
        file.write_text("node: a\nhosts: /etc/hosts\n")
        self.assert_rejected(run("check-config", "--config", file), "regdns.yaml:2: hosts", "HostsFiles")

    def test_only_the_store_can_be_memory(self):
        self.assert_rejected(run("check-config", "--hosts", "memory"), "--hosts", "HostsFiles")

    def test_variables_of_other_programs(self):
        self.assert_rejected(run("check-config", ETCD_MACHINES="http://127.0.0.1:1"), "ETCD_MACHINES", "ExternalStores")
        result = run("check-config", OTEL_EXPORTER_OTLP_ENDPOINT="http://127.0.0.1:1")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("OTEL_EXPORTER_OTLP_ENDPOINT has no effect", result.stdout + result.stderr)

    def test_a_feature_can_be_turned_off(self):
        self.assertEqual(run("check-config", "--store", "memory", "--dns-tls", "off").returncode, 0)


class MixedCluster(ServerTest):
    def test_a_full_node_acts_for_every_failed_consul_agent(self):
        with full_build():
            full, *agents = self.cluster(7)
        for number, agent in enumerate(agents, 1):
            agent.call("PUT", "/v1/agent/service/register", {"Name": "web", "Address": f"10.0.0.{number}"})
        small = self.server("--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join", full.gossip, node="small")
        wait_for(lambda: len(small.addresses("web")) == 6, "the small node has the services")
        for agent in agents:
            agent.kill()
        # Two survivors need about 30 s to detect six failures.
        wait_for(lambda: full.addresses("web") == small.addresses("web") == [], "the services are gone", 90)
        self.assertNotIn("small", [member["Name"] for member in full.call("GET", "/v1/agent/members")])

    def test_the_services_of_an_agent_that_becomes_small_are_critical(self):
        with full_build():
            full, agent = self.cluster(2, persistent=True)
        service = {"Name": "web", "Address": "10.0.0.1", "Check": {"TTL": "1h", "Status": "passing"}}
        agent.call("PUT", "/v1/agent/service/register", service)
        wait_for(lambda: full.addresses("web") == ["10.0.0.1"], "the service has replicated")
        agent.kill()
        agent.flags[agent.flags.index("--gossip") + 1] = agent.gossip
        agent.start("--node", "n2")
        self.assertIn("this build lacks the Consul API", agent.log())
        self.assertIn("former agent (1)", str(agent.call("GET", "/api/v1/status")["warnings"]))
        wait_for(lambda: full.addresses("web") == agent.addresses("web") == [], "the service is critical")
        agent.kill()
        with full_build():
            agent.start("--node", "n2")
        wait_for(lambda: full.addresses("web") == ["10.0.0.1"], "the agent has restored the service", 60)


class StoredData(ServerTest):
    def test_the_data_of_absent_features_survives(self):
        with full_build():
            server = self.server("--consul-domain", "consul", persistent=True, node="n1")
            server.call("PUT", "/v1/catalog/register", CONSUL_SERVICE)
            server.call("PUT", "/v1/kv/app/color?flags=7", "blue")
            nodes = server.call("GET", "/v1/catalog/node/db1")["Node"]["Address"]
            server.stop()
        server.flags = server.flags[2:]
        server.start("--node", "n1").register("web", "10.0.0.1:80", lease="never")
        self.assertEqual(len(server.query(f"pg.{DOMAIN}")["an"]), 1)
        backup = run("backup", server.directory / "backup", "--server", server.http)
        self.assertNotEqual(backup.returncode, 0)
        self.assertIn("Consul", backup.stderr)
        server.stop()
        with full_build():
            server.start("--node", "n1")
        self.assertEqual(server.call("GET", "/v1/catalog/node/db1")["Node"]["Address"], nodes)
        self.assertEqual(server.call("GET", "/v1/kv/app/color")[0]["Flags"], 7)
        self.assertEqual(server.addresses("web"), ["10.0.0.1"])

    def test_a_refused_backup_names_the_key(self):
        server = self.server()
        server.call("PUT", "/v2/keys/consul/kv/x", "value=1", {"Content-Type": "application/x-www-form-urlencoded"})
        backup = run("backup", self.directory() / "backup", "--server", server.http)
        self.assertRegex(backup.stderr, "namespace default, such as ./consul/kv/x.")

    def test_its_own_backup_restores(self):
        server, other, file = self.server(), self.server(), self.directory() / "backup"
        server.register("web", "10.0.0.1:80", lease="never")
        self.assertEqual(run("backup", file, "--server", server.http).returncode, 0)
        self.assertEqual(run("restore", file, "--server", other.http).returncode, 0)
        self.assertEqual(other.addresses("web"), ["10.0.0.1"])
