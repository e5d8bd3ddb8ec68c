"""GET /api/v1/prometheus/targets, read directly and by a real Prometheus."""

import json
import os
import re
import shutil
import subprocess
import urllib.request

from servers import ServerTest, wait_for

from memory.ballast import free_port

TARGETS = "/api/v1/prometheus/targets"
PREFIX = "__meta_regdns_"


def targets(server, query="", headers=None):
    """Returns the labels, without their prefix, by target."""
    groups = server.call("GET", TARGETS + query, headers=headers)
    return {
        target: {name.removeprefix(PREFIX): value for name, value in group["labels"].items()}
        for group in groups
        for target in group["targets"]
    }


class TargetList(ServerTest):
    def test_labels(self):
        server = self.server()
        self.assertEqual(server.call("GET", TARGETS), [])
        metadata = {"team": 'a"<b', "app.io/größe": 3, "app_io_gr__e": "collides", "nested": {"a": [True]}}
        endpoint = {"type": "https", "value": "https://10.0.0.1:8443/api"}
        body = {"service_name": "web", "instance_id": "w1", "endpoint": endpoint, "tags": ["a", "b"], "lease": "never"}
        server.call("POST", "/api/v1/instances", {**body, "metadata": metadata})
        labels = {"namespace": "default", "service": "web", "instance_id": "w1", "host": "10.0.0.1", "port": "8443"}
        labels |= {"endpoint_type": "https", "status": "UP", "health": "passing", "tags": ",a,b,"}
        labels |= {"metadata_team": 'a"<b', "metadata_app_io_gr__e": "3", "metadata_nested": '{"a":[true]}'}
        self.assertEqual(targets(server), {"10.0.0.1:8443": labels})

    def test_addresses(self):
        server = self.server()
        for endpoint in ("[2001:db8::1]:80", "2001:db8::2", "db.example.com:5432", "10.0.0.3", "not an address"):
            server.register("web", endpoint, lease="never", metadata=["not", "an", "object"])
        self.assertCountEqual(targets(server), ["[2001:db8::1]:80", "[2001:db8::2]", "db.example.com:5432", "10.0.0.3"])

    def test_filters(self):
        server = self.server()
        server.register("web", "10.0.0.1:1", lease="never", tags=["a", "b"])
        server.register("web", "10.0.0.1:2", {"type": "ttl", "ttl": "1h"}, lease="never", tags=["a"])
        server.register("db", "10.0.0.1:3", lease="never", tags=["b"], status="STARTING")
        drained = server.register("cache", "10.0.0.1:4", lease="never")
        server.call("PUT", f"/api/v1/instances/{drained}/drain")
        states = {labels["port"]: (labels["status"], labels["health"]) for labels in targets(server).values()}
        expected = {"1": ("UP", "passing"), "2": ("DOWN", "critical"), "3": ("STARTING", "passing")}
        self.assertEqual(states, expected | {"4": ("OUT_OF_SERVICE", "maintenance")})
        for query, ports in (
            ("service=web", "12"),
            ("service=web&service=db&service=web", "123"),
            ("service=other", ""),
            ("tag=b", "13"),
            ("tag=a&tag=b", "1"),
            ("service=db&tag=a", ""),
            ("healthy=true", "1"),
            ("healthy=false", "1234"),
        ):
            groups = server.call("GET", f"{TARGETS}?{query}")
            self.assertCountEqual([group["labels"][PREFIX + "port"] for group in groups], ports, query)
        for query, detail in (
            ("services=a", '"services"'),
            ("healthy=1", '"1"'),
            ("tag=", "tag"),
            ("tag=%zz", "query"),
        ):
            status, error = server.request("GET", f"{TARGETS}?{query}")
            self.assertEqual(status, 400, query)
            self.assertIn(detail, error["detail"])

    def test_a_node_that_has_never_synced_returns_no_list(self):
        gossip = ("--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--join-timeout", "1s")
        server = self.server(*gossip, "--join", f"127.0.0.1:{free_port()}")
        status, error = server.request("GET", TARGETS)
        self.assertEqual(status, 503)
        self.assertIn("--declare-complete", error["detail"])
        command = [os.environ["REGDNS"], "members", "--declare-complete", "--server", server.http]
        subprocess.run(command, check=True, capture_output=True, timeout=60)
        wait_for(lambda: server.request("GET", TARGETS) == (200, []), "the node lists its targets")


class RealPrometheus(ServerTest):
    def setUp(self):
        if not shutil.which("prometheus"):
            self.skipTest("prometheus is not installed")
        self.folder, self.address = self.directory(), f"127.0.0.1:{free_port()}"
        self.secret = self.folder / "jwt.secret"
        self.secret.write_text("0123456789abcdef" * 4)

    def token(self, namespace, *scope):
        command = [os.environ["REGDNS"], "token", "--namespace", namespace, "--jwt-secret-file", self.secret, *scope]
        return subprocess.run(command, check=True, capture_output=True, text=True, timeout=60).stdout.strip()

    def start_prometheus(self, url, token):
        discovery = {"url": url, "refresh_interval": "1s", "authorization": {"type": "Bearer", "credentials": token}}
        relabeling = [{"action": "labelmap", "regex": re.escape(PREFIX) + "(service|metadata_.*)"}]
        job = {"job_name": "all", "scrape_interval": "1s", "http_sd_configs": [discovery]}
        config = self.folder / "prometheus.yml"
        config.write_text(json.dumps({"scrape_configs": [{**job, "relabel_configs": relabeling}]}))
        command = ["prometheus", f"--config.file={config}", f"--storage.tsdb.path={self.folder / 'data'}"]
        process = subprocess.Popen([*command, f"--web.listen-address={self.address}"], stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.kill)

    def scraped(self):
        """Returns the labels of Prometheus's targets, if it has scraped all of them successfully."""
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/targets", timeout=20) as response:
                active = json.load(response)["data"]["activeTargets"]
        except OSError:
            return None
        return [target["labels"] for target in active] if all(target["health"] == "up" for target in active) else None

    def test_it_scrapes_the_instances_of_its_namespace(self):
        server = self.server("--auth", "jwt", "--jwt-secret-file", self.secret)
        # Another regdns is the monitored application.
        application = self.server().http
        for namespace in ("shop", "other"):
            body = {"service_name": f"{namespace}-web", "instance_id": "a", "lease": "never", "metadata": {"a.b": "c"}}
            body["endpoint"] = {"type": "http", "value": application}
            server.call("POST", "/api/v1/instances", body, {"Authorization": f"Bearer {self.token(namespace)}"})
        self.assertEqual(server.request("GET", TARGETS)[0], 401)
        self.start_prometheus(f"http://{server.http}{TARGETS}", self.token("shop", "--read-only"))
        labels = {"job": "all", "instance": application, "service": "shop-web", "metadata_a_b": "c"}
        self.assertEqual(wait_for(self.scraped, "Prometheus scrapes the instance", 90), [labels])
        server.call("DELETE", "/api/v1/instances/a", headers={"Authorization": f"Bearer {self.token('shop')}"})
        wait_for(lambda: self.scraped() == [], "Prometheus drops the instance", 90)
