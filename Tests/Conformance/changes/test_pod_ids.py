"""The IDs and drains of pods that several Kubernetes services select."""

from kubernetes.api_server import ApiServer
from memory.ballast import start_store
from servers import wait_for
from support import ChangeTest, output


def instances(node, service):
    return node.call("GET", f"/api/v1/instances?status=ALL&service_name={service}")["instances"] or []


def ids(node, service):
    return sorted(each["id"] for each in instances(node, service))


class PodTest(ChangeTest):
    def setUp(self):
        self.api, token = ApiServer(["v1"]).start(), self.directory() / "token"
        self.addCleanup(self.api.stop)
        token.write_text("admin")
        self.flags = ["--catalog-kubernetes", self.api.url, "--catalog-kubernetes-token-file", str(token)]

    def select(self, service, *pods, uid="u"):
        """Makes these pods the ready endpoints of a service."""
        metadata = {"name": service, "namespace": "shop", "labels": {"kubernetes.io/service-name": service}}
        endpoints = [
            {"addresses": [f"10.244.0.{n}"], "targetRef": {"kind": "Pod", "name": f"p{n}", "uid": f"{uid}{n}"}}
            for n in pods
        ]
        fields = {"addressType": "IPv4", "ports": [{"port": 80, "protocol": "TCP"}], "endpoints": endpoints}
        self.api.put("endpointslices", {"metadata": metadata, **fields})

    def expect(self, node, service, *pods):
        wanted = [f"10.244.0.{pod}" for pod in pods]
        wait_for(lambda: sorted(node.addresses(f"{service}.shop")) == wanted, f"{service} resolves to {wanted}")


class SharedPods(PodTest):
    def check_drain(self, *nodes):
        """Drains a pod of `web`, which `api` selects later. The service `web` must list the pods 1 and 2."""

        def expect(service, *pods):
            for node in nodes:
                self.expect(node, service, *pods)

        expect("web", 1, 2)
        output(nodes[0], "drain", "web/u1-80")
        expect("web", 2)
        self.select("api", 1, 2, 3)
        expect("api", 1, 2, 3)
        expect("web", 2)
        self.select("web", 2, 3)
        expect("web", 2, 3)
        # The drain reserves the short ID, although `web` has no entry for the pod.
        self.select("api", 3)
        expect("api", 3)
        self.select("api", 1, 2, 3)
        expect("api", 1, 2, 3)
        self.select("web", 1, 2, 3, 4)
        for node in nodes:
            wait_for(lambda n=node: len(ids(n, "web")) == 4, "the drained pod is registered again")
            self.check_ids(node)
        expect("web", 2, 3, 4)

    def check_ids(self, node):
        self.assertEqual(ids(node, "web"), ["u1-80", "u2-80", "u3-80-web.shop", "u4-80"])
        self.assertEqual(ids(node, "api"), ["u1-80-api.shop", "u2-80-api.shop", "u3-80"])
        self.assertNotIn("replaced", node.log())

    def check_new_writer(self, node):
        self.select("other", 5)
        self.expect(node, "other", 5)
        self.expect(node, "web", 2, 3, 4)
        self.check_ids(node)

    def test_ids_and_drains_survive_a_restart(self):
        self.select("web", 1, 2)
        node = self.server(*self.flags, persistent=True)
        self.check_drain(node)
        node.stop()
        node.start()
        self.check_new_writer(node)

    def check_gossip(self, leaving, staying):
        flags = [*self.flags, "--gossip", "127.0.0.1:0", "--gossip-profile", "local"]
        self.select("web", 1, 2)
        first = self.server(*flags, node=leaving)
        second = self.server(*flags, "--join", first.gossip, node=staying)
        self.check_drain(first, second)
        first.stop()
        self.check_new_writer(second)

    # The names decide which node is the first writer.
    def test_gossip_without_n1(self):
        self.check_gossip("n1", "n2")

    def test_gossip_without_n2(self):
        self.check_gossip("n2", "n1")

    def check_store(self, kind):
        flags = [*self.flags, *start_store(self, kind)]
        self.select("web", 1, 2)
        nodes = [self.server(*flags, node=name) for name in ("n1", "n2")]
        self.check_drain(*nodes)
        pods = range(10, 40)
        for last in pods:
            for service in ("db", "cache"):
                self.select(service, *range(10, last + 1))
        for node in nodes:
            for service, suffix in (("db", ""), ("cache", "-cache.shop")):
                wanted = [f"u{pod}-80{suffix}" for pod in pods]
                wait_for(lambda n=node, s=service, w=wanted: ids(n, s) == w, f"each pod has one instance in {service}")
            self.check_ids(node)

    def test_etcd(self):
        self.check_store("etcd")

    def test_redis(self):
        self.check_store("redis")
