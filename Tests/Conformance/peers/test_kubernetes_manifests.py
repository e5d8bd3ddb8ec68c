"""The manifests in deploy/kubernetes, applied to a real kube-apiserver.

There is no kubelet, so the test starts regdns as one would: with the container's arguments, environment, user, sysctls,
service account files and the node's resolv.conf, and without capabilities.
"""

import os
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

import dnsraw
import programs
import servers
from kubernetes_cluster import Cluster, port
from servers import wait_for

DEPLOY = Path(__file__).resolve().parents[3] / "deploy"
MANIFEST = DEPLOY / "kubernetes/cluster-dns.yaml"
NAME = "regdns-cluster-dns"
# Documentation addresses, which regdns treats as public, like those of pods in some clusters.
POD, POD6, NODE_RESOLVER = "192.0.2.1", "2001:db8::1", "192.0.2.53"
cluster = None


def run(*command):
    subprocess.run(list(map(str, command)), check=True, timeout=20)


def setUpModule():
    global cluster
    servers.enter_private_network()
    directory = tempfile.mkdtemp(prefix="regdns-test-")
    unittest.addModuleCleanup(shutil.rmtree, directory, ignore_errors=True)
    cluster = Cluster(directory)
    unittest.addModuleCleanup(cluster.stop)
    cluster.start()
    # The service as kubeadm creates it.
    ports = [port("dns", 53, "UDP"), port("dns-tcp", 53), port("metrics", 9153)]
    cluster.service("kube-system", "kube-dns", ports, clusterIP="10.96.0.10", selector={"k8s-app": "kube-dns"})
    cluster.kubectl("apply", "--validate=strict", "-f", MANIFEST)


def pod_template():
    return cluster.call("GET", f"/apis/apps/v1/namespaces/kube-system/deployments/{NAME}")["spec"]["template"]


def addresses(server, name, send=dnsraw.udp):
    response = send((server, 53), dnsraw.query(name, "A"), timeout=5)
    return response and [socket.inet_ntoa(record[4]) for record in dnsraw.parse(response)["an"]]


class ManifestTest(servers.ServerTest):
    def test_other_manifests_are_accepted(self):
        for name in ("regdns.yaml", "one-namespace.yaml"):
            result = cluster.kubectl("apply", "--validate=strict", "-f", DEPLOY / "kubernetes" / name)
            self.assertEqual(result.stderr, "")

    def test_existing_service_retains_its_address_and_selects_the_pods(self):
        self.assertEqual(cluster.kubectl("apply", "-f", MANIFEST).stderr, "")
        spec = cluster.call("GET", cluster.path("services", "kube-system", "kube-dns"))["spec"]
        template = pod_template()
        self.assertEqual(spec["clusterIP"], "10.96.0.10")
        self.assertLessEqual(spec["selector"].items(), template["metadata"]["labels"].items())
        self.assertCountEqual(
            [(each["targetPort"], each["protocol"]) for each in spec["ports"]],
            [(each["containerPort"], each["protocol"]) for each in template["spec"]["containers"][0]["ports"]],
        )

    def test_pod_meets_the_restricted_security_standard(self):
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        cluster.call("POST", "/api/v1/namespaces", {"metadata": {"name": "restricted", "labels": labels}})
        pod = cluster.put("pods", "restricted", {"metadata": {"name": "dns"}, "spec": pod_template()["spec"]})
        self.assertEqual((pod["spec"]["priority"], pod["spec"]["dnsPolicy"]), (2_000_000_000, "Default"))

    def test_service_account_cannot_read_pods_or_write(self):
        for action in ("list pods", "get secrets", "create services", "update endpointslices"):
            user = f"--as=system:serviceaccount:kube-system:{NAME}"
            self.assertEqual(cluster.kubectl("auth", "can-i", *action.split(), user, check=False).stdout, "no\n")

    def start_node_resolver(self):
        """Starts a DNS server on port 53 of another network namespace, and lists it in /etc/resolv.conf."""
        directory = self.directory()
        (directory / "hosts").write_text("203.0.113.7 www.example.com intranet\n")
        flags = ["--dns=0.0.0.0:53", "--http=off", "--etcd=off", "--forward=off", f"--hosts={directory}/hosts"]
        flags.append(f"--allow-recursion={POD}/32")
        command = ["unshare", "--net", os.environ["REGDNS"], "serve", *flags]
        resolver = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(resolver.kill)
        self.assertIn(b"regdns ready", resolver.stdout.readline())
        run("ip", "link", "add", "pod", "type", "veth", "peer", "name", "node", "netns", resolver.pid)
        enter = ["nsenter", "--net", "--target", resolver.pid]
        for prefix, link, address in (([], "pod", POD), (enter, "node", NODE_RESOLVER)):
            run(*prefix, "ip", "address", "add", f"{address}/24", "dev", link)
            run(*prefix, "ip", "link", "set", link, "up")
        run("ip", "address", "add", f"{POD6}/128", "dev", "lo")
        (directory / "resolv.conf").write_text(f"nameserver {NODE_RESOLVER}\n")
        return directory / "resolv.conf"

    def start_container(self, spec, resolv_conf):
        """Returns the process, and a function that runs a command like an exec probe."""
        container, security = spec["containers"][0], spec["securityContext"]
        # These mounts and sysctls exist only in the namespaces of this test.
        run("mount", "--bind", resolv_conf, "/etc/resolv.conf")
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/var/run")
        for sysctl in security["sysctls"]:
            Path("/proc/sys", *sysctl["name"].split(".")).write_text(sysctl["value"])
        account = Path("/var/run/secrets/kubernetes.io/serviceaccount")
        account.mkdir(parents=True)
        (account / "token").write_text(cluster.account_token("kube-system", spec["serviceAccountName"]))
        (account / "ca.crt").write_text(cluster.ca.read_text())
        environment = {
            "PATH": f"/var/run:{os.environ['PATH']}",
            "REGDNS_CONFIG": str(DEPLOY / "image/regdns.yaml"),
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(cluster.port),
            **{variable["name"]: variable.get("value", "") for variable in container["env"]},
        }
        # The container's user may not be able to read the directory of the binary.
        Path("/var/run/regdns").touch()
        run("mount", "--bind", os.environ["REGDNS"], "/var/run/regdns")
        prefix = ["setpriv", "--no-new-privs", "--bounding-set=-all", "--inh-caps=-all"]
        # The user namespace of an unprivileged test run has only one user.
        if int(Path("/proc/self/uid_map").read_text().split()[2]) > security["runAsUser"]:
            prefix += [f"--reuid={security['runAsUser']}", f"--regid={security['runAsGroup']}", "--clear-groups"]
        options = {"env": environment, "cwd": "/"}
        self.log = self.directory() / "log"
        with open(self.log, "w") as log:
            process = subprocess.Popen([*prefix, "regdns", *container["args"]], stdout=log, stderr=log, **options)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process, lambda command: subprocess.run([*prefix, *command], timeout=20, capture_output=True, **options)

    def test_container_serves_cluster_dns(self):
        spec = pod_template()["spec"]
        container = spec["containers"][0]
        process, execute = self.start_container(spec, self.start_node_resolver())

        def is_ready():
            self.assertIsNone(process.poll(), self.log.read_text())
            return execute(container["readinessProbe"]["exec"]["command"]).returncode == 0

        wait_for(is_ready, "the readiness probe succeeds", seconds=60)
        self.assertIn("CapEff:\t0000000000000000", Path(f"/proc/{process.pid}/status").read_text())
        probe = container["livenessProbe"]["httpGet"]
        number = next(each["containerPort"] for each in container["ports"] if each["name"] == probe["port"])
        for host in (POD, f"[{POD6}]"):
            self.assertEqual(programs.fetch(f"http://{host}:{number}{probe['path']}")[0], 200)
        for server in (POD, POD6):
            for send in (dnsraw.udp, dnsraw.tcp):
                self.assertEqual(addresses(server, "kube-dns.kube-system.svc.cluster.local", send), ["10.96.0.10"])
            for name in ("www.example.com", "intranet"):
                self.assertEqual(addresses(server, name), ["203.0.113.7"])
        address = cluster.service("shop", "web", [port("http", 80)])["spec"]["clusterIP"]
        wait_for(lambda: addresses(POD, "web.shop.svc.cluster.local") == [address], "a new service resolves")
        self.assertNotRegex(self.log.read_text(), r"(?i)\b(warn(ing)?|error|forbidden)\b")

        process.send_signal(signal.SIGTERM)
        wait_for(lambda: not is_ready(), "the readiness probe fails")
        self.assertEqual(addresses(POD, "web.shop.svc.cluster.local"), [address])
        self.assertEqual(process.wait(spec["terminationGracePeriodSeconds"]), 0)
