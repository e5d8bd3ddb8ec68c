"""`--catalog-kubernetes` against a real kube-apiserver and its EndpointSlice controller."""

import ipaddress
import shutil
import tempfile
import unittest

import servers
from kubernetes_cluster import Cluster, endpoint, port
from servers import DOMAIN, wait_for

RESOURCES = ("endpointslices", "services", "pods")
cluster = kubeconfig = None


def setUpModule():
    global cluster, kubeconfig
    servers.enter_private_network()
    directory = tempfile.mkdtemp(prefix="regdns-test-")
    unittest.addModuleCleanup(shutil.rmtree, directory, ignore_errors=True)
    cluster = Cluster(directory)
    unittest.addModuleCleanup(cluster.stop)
    cluster.start(controllers=True)
    kubeconfig = cluster.account("reader", *RESOURCES)


class KubernetesSourceTest(servers.ServerTest):
    def follow(self, *flags, config=None):
        self.node = self.server("--catalog-kubernetes", config or kubeconfig, *flags)

    def resolve(self, name, record_type):
        """Returns the sorted addresses, `PORT TARGET` texts or PTR targets; or the RCODE if it is not NOERROR."""
        name = ipaddress.ip_address(name).reverse_pointer if record_type == "PTR" else f"{name}.{DOMAIN}"
        response = self.node.query(name, record_type, tcp=True)
        if response["rcode"]:
            return response["rcode_name"]
        show = {"SRV": lambda data: f"{data[2]} {data[3]}", "PTR": str}.get(record_type, ipaddress.ip_address)
        return sorted(str(show(record[4])).removesuffix(f".{DOMAIN}.") for record in response["an"])

    def expect(self, name, record_type, expected):
        try:
            wait_for(lambda: self.resolve(name, record_type) == expected, "the response is as expected", seconds=30)
        except AssertionError:
            self.assertEqual(self.resolve(name, record_type), expected, f"{name} {record_type}\n{self.node.log()}")

    def deploy(self, namespace, service, deployment, address, **options):
        """Creates a service with one pod, which is named as a Deployment would name it."""
        cluster.service(namespace, service, [port("http", 80)], selector={"app": deployment})
        labels = {"app": deployment, "pod-template-hash": "95f9d65c", **options.pop("labels", {})}
        return cluster.pod(namespace, f"{deployment}-95f9d65c-x1", [address], labels, **options)

    def test_members_of_a_stateful_set_have_stable_names(self):
        def member(name, number):
            addresses = [f"10.244.1.{number}", f"fd00:244::{number}"]
            return cluster.pod("data", name, addresses, {"app": "db"}, hostname=name, subdomain="db")

        self.follow()
        spec = {"clusterIP": "None", "selector": {"app": "db"}, "ipFamilyPolicy": "RequireDualStack"}
        cluster.service("data", "db", [port("pg", 5432)], **spec)
        uid = member("db-0", 1)["metadata"]["uid"]
        member("db-1", 2)
        self.expect("db.data", "A", ["10.244.1.1", "10.244.1.2"])
        self.expect("db.data", "AAAA", ["fd00:244::1", "fd00:244::2"])
        self.expect("db-0.db.data", "A", ["10.244.1.1"])
        self.expect("db-0.db.data", "AAAA", ["fd00:244::1"])
        for name in ("db", "db.data", "_pg._tcp.db.data", "_db._tcp.data"):
            self.expect(name, "SRV", ["5432 db-0.db.data", "5432 db-1.db.data"])
        for address in ("10.244.1.1", "fd00:244::1"):
            self.expect(address, "PTR", ["db-0.db.data"])
        for name in (f"{uid}-5432.db", f"{uid}-5432.db.data"):
            self.expect(name, "A", ["10.244.1.1"])
        additional = self.node.query(f"db-0.db.data.{DOMAIN}", "SRV")["ar"]
        self.assertEqual(sorted(record[1] for record in additional), [1, 28])

        cluster.delete("pods", "data", "db-0")
        self.expect("db-0.db.data", "A", "NXDOMAIN")
        member("db-0", 3)
        self.expect("db-0.db.data", "A", ["10.244.1.3"])
        self.expect("10.244.1.3", "PTR", ["db-0.db.data"])

    def test_headless_service_without_ports(self):
        self.follow()
        cluster.service("data", "peers", clusterIP="None", selector={"app": "peers"})
        cluster.pod("data", "peers-0", ["10.244.2.1"], {"app": "peers"}, hostname="peers-0", subdomain="peers")
        cluster.pod("data", "peers-1", ["10.244.2.2"], {"app": "peers"}, ready=False)
        self.expect("peers.data", "A", ["10.244.2.1"])
        self.expect("peers-0.peers.data", "A", ["10.244.2.1"])
        self.expect("peers.data", "SRV", [])
        cluster.patch("services", "data", "peers", {"spec": {"publishNotReadyAddresses": True}})
        self.expect("peers.data", "A", ["10.244.2.1", "10.244.2.2"])

    def test_named_ports(self):
        self.follow()
        ports = [port("grpc", 9000), port("metrics", 9090), port("logs", 9000, "UDP"), port("rpc", 9000)]
        cluster.slice("shop", "rpc", [endpoint("10.244.3.1", pod="p")], ports)
        self.expect("_grpc._tcp.rpc.shop", "SRV", ["9000 uid-p-9000.rpc.shop"])
        self.expect("_rpc._tcp.rpc.shop", "SRV", ["9000 uid-p-9000.rpc.shop"])
        self.expect("_metrics._tcp.rpc.shop", "SRV", ["9090 uid-p-9090.rpc.shop"])
        self.expect("_logs._udp.rpc.shop", "SRV", ["9000 uid-p-9000-udp.rpc.shop"])
        self.expect("_logs._tcp.rpc.shop", "SRV", "NXDOMAIN")
        cluster.slice("shop", "rpc", [endpoint("10.244.3.1", pod="p")], [port("stats", 9090)])
        self.expect("_stats._tcp.rpc.shop", "SRV", ["9090 uid-p-9090.rpc.shop"])
        self.expect("_metrics._tcp.rpc.shop", "SRV", "NXDOMAIN")

    def test_pod_with_large_annotations_and_many_labels(self):
        annotations, labels = {"note": "x" * 250_000, "team": "green"}, {f"l{number}": "x" for number in range(80)}
        uid = self.deploy("shop", "big", "big", "10.244.4.1", annotations=annotations, labels=labels)["metadata"]["uid"]
        for tags in ("merged", "labels"):
            self.follow("--catalog-kubernetes-tags", tags)
            self.expect("big.shop", "A", ["10.244.4.1"])
            self.assertEqual(self.node.instance(f"{uid}-80")["metadata"], {"team": "green"})
            self.assertIn("dropped the annotation note", str(self.node.call("GET", "/api/v1/sources")))

    def test_tags_give_way_to_services_and_namespaces(self):
        self.follow()
        self.deploy("shop", "payments-api", "payments-api", "10.244.5.1")
        self.deploy("shop", "web", "web-staging", "10.244.5.2")
        self.expect("api", "A", ["10.244.5.1"])
        self.expect("web.staging", "A", ["10.244.5.2"])
        cluster.service("shop", "api", [port("http", 80)], selector={"app": "api"})
        self.expect("api", "A", [])
        self.deploy("shop", "api", "api", "10.244.5.3")
        self.deploy("staging", "web", "web", "10.244.5.4")
        self.expect("api", "A", ["10.244.5.3"])
        self.expect("web.staging", "A", ["10.244.5.4"])
        self.assertEqual([record[3] for record in self.node.records("web.staging")], [5])

    def test_servfail_until_the_role_allows_the_first_list(self):
        cluster.slice("shop", "late", [endpoint("10.244.6.1")], [port("", 80)])
        self.follow(config=cluster.account("late"))
        wait_for(lambda: "bind a role" in self.node.log(), "the missing permission is logged")
        self.assertEqual(self.resolve("late.shop", "A"), "SERVFAIL")
        cluster.allow("late", *RESOURCES)
        self.expect("late.shop", "A", ["10.244.6.1"])
        self.expect("missing.shop", "A", "NXDOMAIN")

    def test_kubeconfig_impersonation(self):
        self.follow(config=cluster.write_kubeconfig("nobody", cluster.token, **{"as": "nobody"}))
        wait_for(lambda: "nobody" in self.node.log(), "the impersonated user is rejected")
        self.assertEqual(self.resolve("kubernetes.default", "A"), "SERVFAIL")

    def test_watches_resume_after_a_restart_of_the_api_server(self):
        self.follow()
        cluster.slice("shop", "steady", [endpoint("10.244.7.1")], [port("", 80)])
        self.expect("steady.shop", "A", ["10.244.7.1"])
        cluster.api_server.kill()
        self.assertEqual(self.resolve("steady.shop", "A"), ["10.244.7.1"])
        cluster.start_api_server()
        cluster.slice("shop", "steady", [endpoint("10.244.7.2")], [port("", 80)])
        self.expect("steady.shop", "A", ["10.244.7.2"])
