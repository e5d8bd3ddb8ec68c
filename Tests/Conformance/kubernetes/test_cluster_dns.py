"""Kubernetes cluster DNS against the mock API server: the server's lifecycle, and one record of each kind."""

import os
import socket
import subprocess
import threading

import dns.message
import dns.query
import dns.rcode
from api_server import ApiServer
from resolver.support import ResolverTest, record, response
from servers import Server, wait_for


def resolve(server, name, record_type="A", **options):
    """Returns the RCODE and the sorted data of the answers. A relative name is in cluster.local."""
    host, port = server.dns.rsplit(":", 1)
    query = dns.message.make_query(name if name.endswith(".") else f"{name}.cluster.local.", record_type, **options)
    message = dns.query.udp(query, host, port=int(port), timeout=10)
    data = sorted(rdata.to_text() for rrset in message.answer for rdata in rrset)
    return " ".join([dns.rcode.to_text(message.rcode()), *data])


def service(name, **spec):
    return {"metadata": {"name": name, "namespace": "test"}, "spec": spec}


def endpoint_slice(name, **hosts):
    return {
        "metadata": {"name": f"{name}-1", "namespace": "test", "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4",
        "endpoints": [{"addresses": [address], "hostname": host} for host, address in hosts.items()],
        "ports": [{"name": "sql", "port": 5432, "protocol": "TCP"}],
    }


def regdns(*arguments):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("KUBERNETES_")}
    command = [os.environ["REGDNS"], *map(str, arguments)]
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=30)


class ClusterDNSTest(ResolverTest):
    def setUp(self):
        self.api = self.api_server("10.96.0.1")
        self.token = self.directory() / "token"
        self.token.write_text("admin")
        self.flags = ["--kubernetes-dns", "cluster.local", "--catalog-kubernetes-token-file", str(self.token)]

    def api_server(self, address):
        api = ApiServer(slices=["v1"])
        for name in ("test", "empty"):
            api.put("namespaces", {"metadata": {"name": name, "namespace": ""}})
        api.put("services", service("web", clusterIP=address, ports=[{"name": "http", "port": 80}]))
        api.put("services", service("db", clusterIP="None"))
        api.put("services", service("mail", type="ExternalName", externalName="mail.example.com"))
        api.put("endpointslices", endpoint_slice("db", a="10.1.0.1"))
        self.addCleanup(api.start().stop)
        return api

    def wait_for_answer(self, server, name, expected, record_type="A"):
        wait_for(lambda: resolve(server, name, record_type) == expected, f"{name} is {expected}")

    def test_lookups_count_for_their_service(self):
        server = self.server(*self.flags, "--kubernetes-dns-server", self.api.url)
        misses = ["db.test.empty.svc", "example.com.test.svc", "example.com.svc", "example.com"]
        for name in ["db.test.svc", "a.db.test.svc", "_sql._tcp.db.test.svc", "web.test.svc", "bd.test.svc", *misses]:
            resolve(server, name)
        (client,) = server.call("GET", "/api/v1/services/db/clients")["clients"]
        self.assertEqual(client["lookups"], 3)
        missing = server.call("GET", "/api/v1/traffic")["missing_names"]
        self.assertEqual([row["name"] for row in missing], ["bd.test.svc.cluster.local"])

    def test_records_and_changes(self):
        def respond(query):
            name, is_pointer = query["qs"][0][0], query["qs"][0][1] == 12
            return response(query, record(name, "PTR", "far.test") if is_pointer else record(name, "A", "192.0.2.1"))

        upstream = self.upstream(respond)
        server = self.server(*self.flags, "--kubernetes-dns-server", self.api.url, "--forward", upstream.address)
        for name, record_type, expected in [
            ("dns-version", "TXT", 'NOERROR "1.1.0"'),
            ("cluster.local.", "NS", "NOERROR ns.dns.cluster.local."),
            ("web.test.svc", "A", "NOERROR 10.96.0.1"),
            ("web.test.svc", "ANY", "NOERROR 0 100 80 web.test.svc.cluster.local. 10.96.0.1"),
            ("_sql._tcp.db.test.svc", "SRV", "NOERROR 0 100 5432 a.db.test.svc.cluster.local."),
            ("mail.test.svc", "A", "NOERROR 192.0.2.1 mail.example.com."),
            ("1.0.1.10.in-addr.arpa.", "PTR", "NOERROR a.db.test.svc.cluster.local."),
            ("9.0.1.10.in-addr.arpa.", "PTR", "NOERROR far.test."),
            ("1-2-3-4.empty.pod", "A", "NOERROR 1.2.3.4"),
            ("empty.svc", "A", "NOERROR"),
            ("any.test.svc", "A", "NXDOMAIN"),
            ("b.db.test.svc", "A", "NXDOMAIN"),
        ] * 2:
            self.assertEqual(resolve(server, name, record_type), expected, name)
        self.api.put("endpointslices", endpoint_slice("db", b="10.1.0.9"))
        self.wait_for_answer(server, "b.db.test.svc", "NOERROR 10.1.0.9")
        self.assertEqual(resolve(server, "9.0.1.10.in-addr.arpa.", "PTR"), "NOERROR b.db.test.svc.cluster.local.")
        self.assertEqual(resolve(server, "1.0.1.10.in-addr.arpa.", "PTR"), "NOERROR far.test.")
        self.api.drop("namespaces", "", "empty")
        self.wait_for_answer(server, "1-2-3-4.empty.pod", "NXDOMAIN")

        explanation = server.call("GET", "/api/v1/lookup?name=db.test.svc.cluster.local")
        self.assertEqual(explanation["source"], "kubernetes")
        self.assertIn("test/db is headless", str(explanation["why"]))
        self.assertFalse(server.call("GET", "/api/v1/instances")["instances"])
        self.assertEqual((self.api.count("/pods"), self.api.violations), (0, []))
        self.assertNotIn("no effect", server.log())

    def test_servfail_until_listed_and_stale_records_afterwards(self):
        # Without access to namespaces, the server still becomes ready, and accepts any namespace in pod names.
        self.api.tokens["admin"] = {"services", "endpointslices"}
        self.api.busy = (503, None)
        with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
            addresses = [f"127.0.0.1:{listener.getsockname()[1]}" for listener in (first, second)]
        server = Server(self.directory(), *self.flags, "--kubernetes-dns-server", self.api.url)
        self.addCleanup(server.kill)
        server.dns, server.http = addresses
        starting = threading.Thread(target=server.start, args=("--dns", server.dns, "--http", server.http))
        starting.start()

        def is_waiting():
            try:
                return "status 503" in str(server.request("GET", "/readyz"))
            except OSError:
                return False

        wait_for(is_waiting, "/readyz reports the error")
        self.assertEqual([resolve(server, name) for name in ("web.test.svc", "none.test.svc")], ["SERVFAIL"] * 2)
        self.api.busy = None
        starting.join()
        self.assertEqual(resolve(server, "web.test.svc"), "NOERROR 10.96.0.1")

        wait_for(lambda: server.metric("regdns_kubernetes_dns_up") == 1, "all watches run")
        self.assertEqual(resolve(server, "1-2-3-4.unknown.pod"), "NOERROR 1.2.3.4")
        self.api.busy = (503, None)
        self.api.end_watches("cut")
        wait_for(lambda: "last known records" in str(server.request("GET", "/readyz")), "the outage is reported")
        self.api.drop("services", "test", "db")
        self.api.forget()
        self.assertEqual(server.request("GET", "/readyz")[0], 200)
        self.assertEqual(resolve(server, "db.test.svc"), "NOERROR 10.1.0.1")
        self.api.busy = None
        self.wait_for_answer(server, "db.test.svc", "NXDOMAIN")
        self.assertEqual(resolve(server, "web.test.svc"), "NOERROR 10.96.0.1")

    def test_one_namespace_and_reload(self):
        self.api.tokens["admin"] = {"test/services", "test/endpointslices"}
        path = self.directory() / "regdns.yaml"
        path.write_text(f"kubernetes-dns-server: {self.api.url}\n")
        server = self.server(*self.flags, "--config", path, "--catalog-kubernetes-namespace", "test")
        self.assertEqual([resolve(server, name) for name in ("test.svc", "default.svc")], ["NOERROR", "NXDOMAIN"])
        self.assertEqual(server.query("web.test.svc.cluster.local")["an"][0][3], 5)
        path.write_text(f"kubernetes-dns-server: {self.api_server('10.96.0.2').url}\nkubernetes-dns-ttl: 30\n")
        server.reload()
        self.wait_for_answer(server, "web.test.svc", "NOERROR 10.96.0.2")
        wait_for(lambda: server.query("web.test.svc.cluster.local")["an"][0][3] == 30, "the TTL has changed")

    def test_with_the_source_dnssec_and_transfers(self):
        key = self.directory() / "key"
        self.assertEqual(regdns("keygen", "dnssec", "cluster.local", "--out", key).returncode, 0)
        server = self.server(
            *self.flags, "--catalog-kubernetes", self.api.url, "--dnssec-key", key, "--transfer", "127.0.0.0/8"
        )
        self.assertEqual(server.addresses("db.test"), ["10.1.0.1"])
        for _ in range(2):
            self.assertEqual(resolve(server, "1.0.1.10.in-addr.arpa.", "PTR"), "NOERROR a.db.test.svc.cluster.local.")
            self.assertIn("A 13 5 5 ", resolve(server, "web.test.svc", want_dnssec=True))
            self.assertEqual(resolve(server, "none.test.svc"), "NXDOMAIN")
            denial = server.query("none.test.svc.cluster.local", edns={"flags": 0x8000})
            self.assertIn(47, [answer[1] for answer in denial["ns"]])
        self.assertEqual(server.query("cluster.local", "AXFR", tcp=True)["an"], [])

    def test_invalid_settings(self):
        for flags, message in [
            (["cluster.local"], "set --kubernetes-dns-server"),
            (["in-cluster"], "is not a cluster domain"),
            (["cluster.local", "--domain", "svc.cluster.local"], "svc.cluster.local is already served"),
        ]:
            result = regdns("check-config", "--kubernetes-dns", *flags)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(message, result.stderr)
