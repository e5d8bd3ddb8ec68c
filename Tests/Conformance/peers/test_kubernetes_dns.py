"""Kubernetes cluster DNS against a real kube-apiserver, compared with a real CoreDNS that watches the same cluster."""

import shutil
import tempfile
import time
import unittest

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.rcode
import dns.rdatatype
import dns.reversename
import programs
from kubernetes_cluster import Cluster, endpoint, port
from resolver.support import Upstream, record, response
from servers import Server, enter_private_network, wait_for

# kubeadm's Corefile, without the plugins that do not affect records.
COREFILE = """.:{port} {{
    bind 127.0.0.1
    kubernetes cluster.local in-addr.arpa ip6.arpa {{
        kubeconfig {kubeconfig} test
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
    }}
    forward . {upstream}
}}
"""

# Names for which both servers return the same A, AAAA, SRV and MX responses. `ADDRESS_NAMES` match for A and AAAA.
NAMES = """
    kubernetes.default.svc web.shop.svc WEB.Shop.svc dual.shop.svc six.shop.svc node.shop.svc unnamed.shop.svc
    _http._tcp.web.shop.svc _dns._udp.web.shop.svc _dns._tcp.web.shop.svc _diameter._sctp.web.shop.svc
    _none._tcp.web.shop.svc _http._tcp.dual.shop.svc 10-244-0-1.web.shop.svc 10-244-0-9.web.shop.svc
    db.shop.svc db-0.db.shop.svc db-1.db.shop.svc db-2.db.shop.svc 10-244-1-1.db.shop.svc 10-244-1-4.db.shop.svc
    fd00-244--4.db.shop.svc _sql._tcp.db.shop.svc _admin._tcp.db.shop.svc a.db-0.db.shop.svc
    down.shop.svc lonely.shop.svc portless.shop.svc _sql._tcp.portless.shop.svc
    none.shop.svc web.none.svc none.svc shop.svc empty.svc svc pod shop.pod none.pod
    example.com example.com.svc example.com.shop.svc web.shop.svc.cluster.local.shop.svc
""".split()
ADDRESS_NAMES = """
    outside.shop.svc inside.shop.svc 1-2-3-4.shop.pod 1-2-3-4.empty.pod fd00--7.shop.pod
    1-2-3-4.none.pod 1-2-3-256.shop.pod web.shop.pod
""".split()
ADDRESSES = "10.96.0.1 10.96.0.80 fd00:96::81 10.244.0.1 10.244.1.1 10.244.1.3 10.244.1.4 fd00:244::1 192.0.2.9".split()


def setUpModule():
    enter_private_network()


def respond(query):
    name, record_type = query["qs"][0][:2]
    data = {1: ("A", "192.0.2.1"), 28: ("AAAA", "2001:db8::1"), 12: ("PTR", "far.example.com")}.get(record_type)
    return response(query, *([record(name, *data)] if data else []))


def query(address, name, record_type="A"):
    """A relative name is in cluster.local."""
    host, number = address.rsplit(":", 1)
    name = name if name.endswith(".") else f"{name}.cluster.local."
    message = dns.message.make_query(name, record_type, use_edns=0)
    return dns.query.udp_with_fallback(message, host, port=int(number), timeout=10)[0]


def lines(section):
    """Returns the records as sorted text, without the values that the specification leaves open."""
    result = set()
    for rrset in section:
        for rdata in rrset:
            data = rdata.to_text()
            if rrset.rdtype == dns.rdatatype.SRV:
                data = f"{rdata.priority} {rdata.port} {rdata.target}"
            elif rrset.rdtype == dns.rdatatype.SOA:
                data = rdata.replace(serial=0).to_text()
            ttl = rrset.ttl if "example.com" not in f"{rrset.name} {data}" else ""
            result.add(f"{rrset.name} {ttl} {dns.rdatatype.to_text(rrset.rdtype)} {data}".lower())
    return sorted(result)


def summary(message):
    sections = [lines(section) for section in message.sections[1:]]
    return dns.rcode.to_text(message.rcode()), bool(message.flags & dns.flags.AA), *sections


def populate(cluster):
    http, sql = [port("http", 80)], [port("sql", 5432), port("admin", 8008)]
    others = [port("dns", 53, "UDP"), port("diameter", 3868, "SCTP")]
    cluster.namespace("empty")
    cluster.service("shop", "web", http + others, clusterIP="10.96.0.80")
    cluster.slice("shop", "web", [endpoint("10.244.0.1"), endpoint("10.244.0.9", ready=False)], [port("http", 8080)])
    both = ["10.96.0.81", "fd00:96::81"]
    cluster.service("shop", "dual", http, clusterIP=both[0], clusterIPs=both, ipFamilyPolicy="RequireDualStack")
    cluster.service("shop", "six", http, ipFamilies=["IPv6"])
    cluster.service("shop", "node", http, type="NodePort")
    cluster.service("shop", "unnamed", [port("", 80)])
    for name, ports in (("db", sql), ("down", sql), ("lonely", sql), ("portless", [])):
        cluster.service("shop", name, ports, clusterIP="None")
    first = [endpoint("10.244.1.1", "db-0"), endpoint("10.244.1.2", "db-1"), endpoint("10.244.1.3", "db-2", False)]
    cluster.slice("shop", "db", first, sql)
    cluster.slice("shop", "db", [endpoint("10.244.1.4"), endpoint("10.244.1.5", "db-1")], sql[:1], name="db-more")
    cluster.slice("shop", "db", [endpoint("fd00:244::1", "db-0"), endpoint("fd00:244::4")], sql)
    cluster.slice("shop", "down", [endpoint("10.244.2.1", ready=False)], sql)
    cluster.slice("shop", "portless", [endpoint("10.244.3.1")])
    cluster.service("shop", "outside", type="ExternalName", externalName="www.example.com")
    cluster.service("shop", "inside", type="ExternalName", externalName="dual.shop.svc.cluster.local")


class KubernetesDNSTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        directory = tempfile.mkdtemp(prefix="regdns-test-")
        cls.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
        cls.cluster = Cluster(directory)
        cls.addClassCleanup(cls.cluster.stop)
        populate(cls.cluster.start(controllers=True))
        upstream = Upstream(respond)
        cls.addClassCleanup(upstream.stop)

        account = cls.cluster.account("dns", "services", "endpointslices", "namespaces")
        cls.server = Server(directory, "--kubernetes-dns", "cluster.local", "--kubernetes-dns-server", str(account))
        cls.addClassCleanup(cls.server.kill)
        cls.server.start("--forward", upstream.address)

        (number,) = programs.free_ports(1)
        text = COREFILE.format(port=number, kubeconfig=cls.cluster.kubeconfig, upstream=upstream.address)
        (cls.cluster.directory / "Corefile").write_text(text)
        cls.addClassCleanup(programs.Program(directory, "coredns", "-conf", "Corefile").kill)
        cls.coredns = f"127.0.0.1:{number}"

        def is_loaded():
            try:
                return query(cls.coredns, "db.shop.svc").answer and query(cls.coredns, "web.shop.svc").answer
            except (OSError, dns.exception.Timeout):
                return False

        wait_for(is_loaded, "CoreDNS has listed the cluster", seconds=90)

    def compare(self, names, record_types):
        for name in names:
            for record_type in record_types:
                with self.subTest(name=name, type=record_type):
                    expected = summary(query(self.coredns, name, record_type))
                    # The second response comes from the cache.
                    for _ in range(2):
                        self.assertEqual(summary(query(self.server.dns, name, record_type)), expected)

    def data(self, name, record_type="A"):
        message = query(self.server.dns, name, record_type)
        values = sorted(rdata.to_text() for rrset in message.answer for rdata in rrset)
        return " ".join(values) or dns.rcode.to_text(message.rcode())

    def assert_follows(self, change, *expectations):
        """Checks that each (name, type, data) is wrong before the change, and right within a second after it."""
        for name, record_type, expected in expectations:
            self.assertNotEqual(self.data(name, record_type), expected)
        change()
        start = time.monotonic()
        for name, record_type, expected in expectations:
            wait_for(lambda n=name, t=record_type, e=expected: self.data(n, t) == e, f"{name} is {expected}")
        self.assertLess(time.monotonic() - start, 1)

    def test_service_names_match_coredns(self):
        self.compare(NAMES, ["A", "AAAA", "SRV", "MX"])

    def test_aliases_and_pod_names_match_coredns(self):
        self.compare(ADDRESS_NAMES, ["A", "AAAA"])
        self.compare(["outside.shop.svc", "web.shop.svc"], ["CNAME"])

    def test_reverse_names_match_coredns(self):
        self.compare([dns.reversename.from_address(address).to_text() for address in ADDRESSES], ["PTR"])

    def test_apex_and_version_match_coredns(self):
        self.compare(["cluster.local."], ["SOA", "A"])
        self.compare(["dns-version"], ["TXT"])
        self.assertEqual(self.data("cluster.local.", "NS"), "ns.dns.cluster.local.")
        self.assertEqual(self.data("ns.dns"), "127.0.0.1")

    def test_intended_differences(self):
        for name, record_type, own, other in [
            # Names exist if they have records of another type, or names below them.
            ("_tcp.web.shop.svc", "A", "NOERROR", "NXDOMAIN"),
            ("dns-version", "A", "NOERROR", "NXDOMAIN"),
            # There are no wildcards, and SRV labels need their underscore.
            ("*.shop.svc", "A", "NXDOMAIN", "NOERROR"),
            ("any.shop.svc", "A", "NXDOMAIN", "NOERROR"),
            ("http.tcp.web.shop.svc", "SRV", "NXDOMAIN", "NOERROR"),
            # Later versions of CoreDNS have no names below an ExternalName service either.
            ("a.outside.shop.svc", "A", "NXDOMAIN", "NOERROR"),
        ]:
            codes = [summary(query(address, name, record_type))[0] for address in (self.server.dns, self.coredns)]
            self.assertEqual(codes, [own, other], name)

    def test_changes_show_within_a_second(self):
        cluster, name, sql = self.cluster, "app.live.svc", [port("sql", 5432)]
        pointer = dns.reversename.from_address("10.244.9.1").to_text()
        self.assert_follows(lambda: cluster.namespace("live"), ("1-2-3-4.live.pod", "A", "1.2.3.4"))
        cluster.service("live", "app", sql, clusterIP="None")
        self.assert_follows(
            lambda: cluster.slice("live", "app", [endpoint("10.244.9.1", "a")], sql),
            (name, "A", "10.244.9.1"),
            (f"_sql._tcp.{name}", "SRV", f"0 100 5432 a.{name}.cluster.local."),
            (pointer, "PTR", f"a.{name}.cluster.local."),
        )
        self.assert_follows(
            lambda: cluster.slice("live", "app", [endpoint("10.244.9.1", "a", ready=False)], sql),
            (f"a.{name}", "A", "NXDOMAIN"),
            (pointer, "PTR", "far.example.com."),
        )
        cluster.delete("services", "live", "app")
        self.assert_follows(
            lambda: cluster.service("live", "app", sql, clusterIP="10.96.0.90"), (name, "A", "10.96.0.90")
        )
        alias = {"spec": {"type": "ExternalName", "externalName": "db.example.com"}}
        self.assert_follows(lambda: cluster.patch("services", "live", "app", alias), (name, "CNAME", "db.example.com."))
        self.assert_follows(lambda: cluster.delete("services", "live", "app"), (name, "CNAME", "NXDOMAIN"))

    def test_pods_of_a_stateful_set(self):
        for name, publishes in (("strict", False), ("eager", True)):
            spec = {"clusterIP": "None", "selector": {"app": name}, "publishNotReadyAddresses": publishes}
            self.cluster.service("pets", name, [port("sql", 5432)], **spec)
            for number in (0, 1):
                host, address = f"{name}-{number}", f"10.244.{20 + publishes}.{number + 1}"
                options = {"ready": number == 0, "hostname": host, "subdomain": name}
                self.cluster.pod("pets", host, [address], {"app": name}, **options)
        names = [f"{name}-{number}.{name}.pets.svc" for name in ("strict", "eager") for number in (0, 1)]
        expected = ["10.244.20.1", "NXDOMAIN", "10.244.21.1", "10.244.21.2"]
        wait_for(lambda: [self.data(name) for name in names] == expected, "the pods resolve", seconds=90)

    def test_large_headless_service(self):
        self.cluster.service("big", "many", [port("http", 80)], clusterIP="None")
        for part in range(5):
            endpoints = [endpoint(f"10.245.{part}.{number}") for number in range(100)]
            self.cluster.slice("big", "many", endpoints, [port("http", 80)], name=f"many-{part}")
        wait_for(lambda: len(self.data("many.big.svc").split()) == 500, "all addresses resolve")
        message = query(self.server.dns, "_http._tcp.many.big.svc", "SRV")
        self.assertEqual((len(message.answer[0]), len(message.additional)), (500, 500))

    def test_with_the_source(self):
        directory = tempfile.mkdtemp(dir=self.cluster.directory)
        flags = ("--catalog-kubernetes", str(self.cluster.kubeconfig), "--kubernetes-dns", "cluster.local")
        server = Server(directory, *flags)
        self.addCleanup(server.kill)
        server.start()
        self.assertEqual(server.addresses("portless.shop"), ["10.244.3.1"])
        for name, record_type in (("db.shop.svc", "SRV"), ("1.1.244.10.in-addr.arpa.", "PTR")):
            self.assertEqual(*(summary(query(one, name, record_type)) for one in (server.dns, self.coredns)))

    def test_z_api_server_restart(self):
        # The name makes this test run last, because CoreDNS takes a while to reconnect.
        self.cluster.api_server.kill()
        wait_for(lambda: self.server.metric("regdns_kubernetes_dns_up") == 0, "the outage is noticed")
        self.assertEqual(self.data("web.shop.svc"), "10.96.0.80")
        self.assertEqual(self.server.request("GET", "/readyz")[0], 200)
        self.cluster.start_api_server()
        self.cluster.service("shop", "late", [port("http", 80)], clusterIP="10.96.0.91")
        wait_for(lambda: self.data("late.shop.svc") == "10.96.0.91", "the new service resolves", seconds=60)
        wait_for(lambda: self.server.metric("regdns_kubernetes_dns_up") == 1, "all watches run", seconds=90)
