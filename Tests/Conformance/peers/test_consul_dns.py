"""The names in the Consul domain, compared with a real Consul's DNS port."""

import socket
import time

import dns.message
import dns.query
import dns.rcode
import dns.rdatatype
import dns.reversename
import dnsraw
from differential import NODE, DifferentialTest, Pair, send
from servers import ServerTest, enter_private_network, wait_for


def setUpModule():
    enter_private_network()


def resolve(server, name, record_type):
    """Returns the RCODE, and the answer and additional sections as sorted lines."""
    host, port = dnsraw.hostport(server.dns)
    response = dns.query.tcp(dns.message.make_query(name, record_type), host, port=port, timeout=10)

    def lines(section):
        return sorted({line.lower() for rrset in section for line in rrset.to_text().splitlines()})

    return dns.rcode.to_text(response.rcode()), lines(response.answer), lines(response.additional)


def values(response):
    """Returns the data of the answers."""
    return [line.split(maxsplit=4)[4] for line in response[1]]


class DNSTest(DifferentialTest):
    # regdns returns node metadata only for TXT and ANY queries.
    consul_settings = {"dns_config": {"enable_additional_node_meta_txt": False}}

    def write(self, path, body=None):
        for server in (self.consul, self.regdns):
            status, _, text = send(server.http, "PUT", f"/v1/{path}", body)
            self.assertEqual(status, 200, text)

    def node(self, name, address, **fields):
        self.write("catalog/register", {"Node": name, "Address": address, **fields})

    def service(self, name, address="", node="box", status=None, node_address="10.0.0.1", **fields):
        service = {"Service": name, "ID": f"{name}-{address}", "Address": address, "Port": 80, **fields}
        check = {"CheckID": service["ID"], "Name": "c", "ServiceID": service["ID"], "Status": status}
        self.node(node, node_address, Service=service, Checks=[check] if status else [])

    def both(self, name, record_type):
        return Pair(*(resolve(server, name, record_type) for server in (self.consul, self.regdns)))

    def same(self, name, *record_types, rcode="NOERROR"):
        """Waits until the responses agree, because Consul's agent writes to its catalog in the background."""
        for record_type in record_types or ("A", "AAAA", "SRV"):
            deadline = time.monotonic() + 2
            while (pair := self.both(f"{name}.consul", record_type)).consul != pair.regdns:
                self.assertLess(time.monotonic(), deadline, f"{name} {record_type}\n{pair.consul}\n{pair.regdns}")
                time.sleep(0.05)
            self.assertEqual(pair.consul[0], rcode, f"{name} {record_type}")

    def missing(self, *names):
        for name in names:
            self.same(name, "A", "TXT", rcode="NXDOMAIN")

    def differs(self, name, record_type, consul, regdns):
        """Checks a harmless difference. Each side is an RCODE or the data of the answers."""
        pair = self.both(name, record_type).map(lambda response: values(response) or response[0])
        self.assertEqual((pair.consul, pair.regdns), (consul, regdns))

    def test_service_addresses(self):
        for address in ("10.1.0.1", "10.1.0.2", "2001:db8::1"):
            self.service("web", address)
        self.same("web.service")
        self.same("web.service", "MX", "CNAME", "PTR")

    def test_service_without_an_address_follows_its_node(self):
        self.service("web")
        self.same("web.service")
        self.node("box", "2001:db8::2")
        self.same("web.service")

    def test_agent_services(self):
        self.write("agent/service/register", {"Name": "web", "Port": 80})
        self.write("agent/service/register", {"Name": "web", "ID": "w2", "Address": "10.1.0.2"})
        self.same("web.service")
        self.write("agent/service/deregister/w2")
        self.same("web.service")

    def test_one_address_with_two_ports(self):
        self.service("web", "10.1.0.1", ID="a", Port=1)
        self.service("web", "10.1.0.1", ID="b", Port=2)
        self.same("web.service")

    def test_letter_case(self):
        for number, name in enumerate(("Search", "SEARCH", "search")):
            self.service(name, f"10.1.0.{number}", node="Box", Tags=["Blue"])
            self.same("sEaRcH.Service.DC1")
        self.same("BLUE.search.service")
        self.same("BOX.node", "A")

    def test_letter_case_with_a_critical_spelling(self):
        self.service("search", "10.1.0.1", status="critical")
        self.service("Search", "10.1.0.2")
        self.same("search.service")

    def test_underscores(self):
        self.service("my_db", "10.1.0.1", Tags=["a_b"])
        self.same("a_b.my_db.service")

    def test_tags(self):
        self.service("web", "10.1.0.1", Tags=["a", "v1.2", "k=v"])
        self.service("web", "10.1.0.2", Tags=["a", "b"])
        for tag in ("a", "b", "v1.2", "k=v"):
            self.same(f"{tag}.web.service")
        self.missing("c.web.service", "a.b.web.service", "*.web.service", "a.service")

    def test_rfc_2782_names(self):
        self.service("web", "10.1.0.1", Tags=["a"])
        self.service("web", "10.1.0.2")
        for protocol in ("_tcp", "_a"):
            for suffix in ("", ".dc1", ".service", ".service.dc1"):
                self.same(f"_web.{protocol}{suffix}", "SRV")
        self.same("_web._tcp.service", "A")

    def test_udp_is_a_tag(self):
        self.service("kerberos", "10.1.0.1")
        self.same("_kerberos._udp.service", "SRV", rcode="NXDOMAIN")
        self.service("kerberos", "10.1.0.2", Tags=["udp"])
        self.same("_kerberos._udp.dc1", "SRV")

    def test_check_statuses(self):
        for number, status in enumerate(("passing", "warning", "critical")):
            self.service("web", f"10.1.0.{number}", status=status)
        self.same("web.service")
        self.service("down", "10.1.0.9", status="critical")
        self.missing("down.service")

    def test_weights(self):
        self.service("web", "10.1.0.1", status="passing", Weights={"Passing": 10, "Warning": 3})
        self.service("web", "10.1.0.2", status="warning", Weights={"Passing": 10, "Warning": 3})
        self.service("web", "10.1.0.3", status="warning", Weights={"Passing": 10, "Warning": 0})
        self.same("web.service")

    def test_warning_node_lowers_the_weight(self):
        self.service("web", "10.1.0.1", Weights={"Passing": 10, "Warning": 3})
        self.same("web.service")
        self.node("box", "10.0.0.1", Check={"CheckID": "disk", "Name": "disk", "Status": "warning"})
        self.same("web.service")

    def test_failed_node(self):
        self.service("web")
        self.node("box", "10.0.0.1", Check={"CheckID": "disk", "Name": "disk", "Status": "critical"})
        self.missing("web.service")
        self.same("box.node", "A")

    def test_maintenance(self):
        self.write("agent/service/register", {"Name": "web", "Port": 80})
        self.write("agent/maintenance?enable=true")
        self.missing("web.service", "consul.service")
        self.write("agent/maintenance?enable=false")
        self.same("web.service")

    def test_nodes(self):
        self.node("box", "10.0.0.1")
        self.node("db.corp", "2001:db8::1")
        for name in ("box.node", "box.node.dc1", "db.corp.node", f"{NODE}.node"):
            self.same(name, "A", "AAAA", "TXT", "ANY", "SRV")
        self.write("catalog/deregister", {"Node": "box"})
        self.missing("box.node", "db.node")

    def test_node_metadata(self):
        self.node("box", "10.0.0.1", NodeMeta={"k": "v", "rfc1035-x": "raw", "quoted": 'a=b `c` "d"', "empty": ""})
        self.same("box.node", "TXT", "ANY")

    def test_tagged_addresses(self):
        tagged = {"lan_ipv4": "10.0.0.9", "lan_ipv6": "2001:db8::1", "wan": "192.0.2.1"}
        self.node("dual", "10.0.0.2", TaggedAddresses=tagged, Service={"Service": "plain"})
        self.service("web", "10.1.0.1", TaggedAddresses={tag: {"Address": at, "Port": 1} for tag, at in tagged.items()})
        for name in ("dual.node", "plain.service", "web.service"):
            self.same(name, "A", "AAAA")

    def test_external_service(self):
        self.service("sql", node="hosted", node_address="sql.example")
        self.service("api", "api.example")
        self.same("hosted.node", "A", "AAAA")
        self.same("sql.service")
        self.same("api.service")

    def test_host_names_in_the_consul_domain(self):
        self.service("store", "10.1.0.1")
        self.service("old", "store.service.consul")
        self.node("alias", "store.service.consul")
        self.same("old.service", "A", "SRV")
        self.same("alias.node", "A")

    def test_address_names(self):
        self.same("0a000001.addr", "A")
        self.same("0A0000fF.addr.dc1", "A")
        self.same("20010db8000000000000000000000001.addr.dc1", "AAAA")
        self.missing("zz000001.addr", "x.0a000001.addr")

    def test_consul_service(self):
        self.same("consul.service", "A", "AAAA")
        self.missing("tag.consul.service")
        # Only the port differs, because the real server's is random.
        targets = self.both("consul.service.consul", "SRV").map(lambda found: (values(found)[0].split()[3], found[2]))
        self.assertEqual(targets.consul, targets.regdns)

    def test_reverse_names_of_nodes(self):
        for address in ("10.0.0.1", "2001:db8::1"):
            self.node("Box", address)
            pair = self.both(dns.reversename.from_address(address), "PTR")
            self.assertEqual(pair.consul, pair.regdns)
        # Neither has an upstream server for the former address.
        self.differs("1.0.0.10.in-addr.arpa", "PTR", "SERVFAIL", "REFUSED")

    def test_unknown_names(self):
        self.missing("none.service", "none.node", "web", "web.query", "web.connect", "web.service.a.b")

    def test_other_datacenters(self):
        self.service("web")
        self.differs("web.service.dc2.consul", "A", "SERVFAIL", "NXDOMAIN")

    def test_parents_of_names_exist(self):
        self.service("web", node="db.corp", Tags=["v1.2"])
        for name in ("service", "dc1", "_tcp.service", "2.web.service", "corp.node"):
            self.differs(f"{name}.consul", "A", "NXDOMAIN", "NOERROR")
        self.write("catalog/deregister", {"Node": "db.corp"})
        self.missing("corp.node", "2.web.service")

    def test_answers_have_the_queried_type(self):
        self.service("web", "10.1.0.1")
        self.differs("web.service.consul", "TXT", ["10.1.0.1"], "NOERROR")
        self.differs("0a000001.addr.consul", "AAAA", ["10.0.0.1"], "NOERROR")
        self.differs("web.service.consul", "ANY", ["10.1.0.1"], ["10.1.0.1", "1 1 80 0a010001.addr.dc1.consul."])

    def test_soa_and_name_servers(self):
        fields = self.both("consul", "SOA").map(lambda found: values(found)[0].split())
        # The serials are times.
        self.assertEqual(fields.consul[:2] + fields.consul[3:], fields.regdns[:2] + fields.regdns[3:])
        self.differs("consul", "NS", [f"{NODE}.node.dc1.consul."], ["ns.consul."])
        self.assertEqual(values(resolve(self.regdns, "ns.consul", "A")), ["127.0.0.1"])

    def test_three_answers_without_edns(self):
        for number in range(9):
            self.service("web", f"10.1.0.{number}")
        self.same("web.service")
        for server in (self.consul, self.regdns):
            response = dnsraw.udp(dnsraw.hostport(server.dns), dnsraw.query("web.service.consul"), timeout=10)
            self.assertEqual(len(dnsraw.parse(response)["an"]), 3)


class ClusterDNSTest(ServerTest):
    def test_members_resolve_until_they_fail(self):
        first, second = self.cluster(2, "--consul-domain", "consul")

        def servers():
            return sorted(value.split()[3] for value in values(resolve(first, "consul.service.consul", "SRV")))

        wait_for(lambda: servers() == ["n1.node.dc1.consul.", "n2.node.dc1.consul."], "both servers resolve")
        second.kill()
        wait_for(lambda: servers() == ["n1.node.dc1.consul."], "the failed server is removed", 60)
        self.assertEqual(socket.inet_ntoa(first.query("n2.node.consul")["an"][0][4]), "127.0.0.1")
