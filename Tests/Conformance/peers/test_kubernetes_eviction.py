"""Evictions and the upgrade of deploy/kubernetes/regdns.yaml, with the real controllers and no kubelet."""

import os
import re
import subprocess
from pathlib import Path

import programs
import servers
import yaml
from kubernetes_cluster import Cluster
from servers import wait_for

ROOT = Path(__file__).resolve().parents[3]
MANIFEST = ROOT / "deploy/kubernetes/regdns.yaml"
PODS = ["regdns-0", "regdns-1", "regdns-2"]


def setUpModule():
    servers.enter_private_network()


def is_ready(pod):
    return pod["status"]["phase"] == "Running"


def claim(pod):
    volume = next(each for each in pod["spec"]["volumes"] if each["name"] == "data")
    return volume.get("persistentVolumeClaim", {}).get("claimName")


class EvictionTest(servers.ServerTest):
    def setUp(self):
        self.cluster = Cluster(self.directory())
        self.addCleanup(self.cluster.stop)
        self.cluster.start(controllers=True)

    def pods(self):
        return self.cluster.call("GET", self.cluster.path("pods", "regdns"))["items"]

    def start_pods(self):
        """Marks the pending pods as ready, as a kubelet would. Returns how many were ready before."""
        pods = self.pods()
        for pod in pods:
            if not is_ready(pod):
                self.cluster.pod("regdns", pod["metadata"]["name"], [f"10.244.0.1{pod['metadata']['name'][-1]}"])
        return sum(map(is_ready, pods))

    def deploy(self, manifest):
        self.cluster.kubectl("apply", "-f", manifest)
        wait_for(lambda: self.start_pods() == 3, "three pods are ready", 180)

    def evict(self, name):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        return self.cluster.request("POST", self.cluster.path("pods", "regdns", f"{name}/eviction"), body)[0]

    def test_one_pod_is_evicted_at_a_time_and_returns_with_its_volume(self):
        self.deploy(MANIFEST)
        wait_for(lambda: self.evict(PODS[0]) == 201, "the budget allows an eviction", 60)
        self.assertEqual([self.evict(name) for name in PODS[1:]], [429, 429])
        wait_for(lambda: self.start_pods() == 3, "the pod has been replaced", 60)
        self.assertEqual([claim(pod) for pod in self.pods()], [f"data-{name}" for name in PODS])

    def test_the_upgrade_guide_adds_the_volumes_while_two_pods_stay_ready(self):
        documents = list(yaml.safe_load_all(MANIFEST.read_text()))
        spec = next(each for each in documents if each["kind"] == "StatefulSet")["spec"]
        del spec["volumeClaimTemplates"]
        spec["template"]["spec"]["volumes"].append({"name": "data", "emptyDir": {}})
        released = self.directory() / "released.yaml"
        released.write_text(yaml.safe_dump_all(documents))
        self.deploy(released)

        commands = re.search(r"```sh\n(kubectl .*?)```", (ROOT / "docs/guides/upgrades.md").read_text(), re.DOTALL)[1]
        environment = {"HOME": str(self.cluster.directory), "KUBECONFIG": str(self.cluster.kubeconfig)}
        environment["PATH"] = f"{Path(programs.path('kubectl')).parent}:{os.environ['PATH']}"
        shell = subprocess.Popen(["sh", "-ec", commands], cwd=ROOT, env=environment, stdout=subprocess.DEVNULL)
        self.enterContext(shell)
        self.addCleanup(shell.kill)

        def has_finished():
            self.assertGreaterEqual(self.start_pods(), 2)
            return shell.poll() is not None

        wait_for(has_finished, "the guide's commands have finished", 300)
        self.assertEqual([claim(pod) for pod in self.pods()], [f"data-{name}" for name in PODS])
