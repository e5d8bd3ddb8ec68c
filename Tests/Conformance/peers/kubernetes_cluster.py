"""A real Kubernetes control plane: etcd, kube-apiserver and, on request, kube-controller-manager.

Call `servers.enter_private_network()` first. The cluster is dual-stack, and uses token authentication and RBAC. It has
no kubelet, so `pod` sets the status of pods itself.

    cluster = Cluster(directory)
    cls.addClassCleanup(cluster.stop)
    cluster.start()
    cluster.service("shop", "web", ports=[port("http", 80)])
    cluster.slice("shop", "web", [endpoint("10.244.0.1", hostname="web-0")], ports=[port("http", 8080)])
    server = self.server("--catalog-kubernetes", cluster.kubeconfig)
"""

import http.client
import json
import secrets
import socket
import ssl
import subprocess
import threading
from pathlib import Path

import programs
from servers import wait_for

SERVICE_NETWORKS = "10.96.0.0/16,fd00:96::/112"
SLICES = "/apis/discovery.k8s.io/v1"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
CONTROLLERS = "endpointslice-controller,endpointslice-mirroring-controller,garbage-collector-controller"
CONTROLLERS += ",statefulset-controller,disruption-controller"


def port(name, number, protocol="TCP"):
    """A port of a Service or an EndpointSlice. The name may be empty."""
    return {"name": name, "port": number, "protocol": protocol}


def endpoint(address, hostname=None, ready=True, pod=None):
    """An endpoint of an EndpointSlice. `pod` is the name of its pod, whose UID is `uid-NAME`."""
    result = {"addresses": [address], "conditions": {"ready": ready}}
    if hostname:
        result["hostname"] = hostname
    if pod:
        result["targetRef"] = {"kind": "Pod", "name": pod, "uid": f"uid-{pod}"}
    return result


class Cluster:
    """`url`, `ca`, `token` and `kubeconfig` give an administrator's access. Requests may come from several threads."""

    def __init__(self, directory):
        self.directory = Path(directory)
        self.etcd_port, self.peer_port, self.port = programs.free_ports(3)
        self.url = f"https://127.0.0.1:{self.port}"
        self.ca = self.directory / "certificates/apiserver.crt"
        self.token = secrets.token_hex(16)
        self.etcd = self.api_server = self.controller_manager = None
        self.namespaces, self.connections, self.local = {"default", "kube-system"}, [], threading.local()

    # Programs

    def start(self, controllers=False):
        """Starts the cluster. With `controllers`, services that have a selector get their EndpointSlices."""
        if any(name.startswith(("eth", "en", "wl")) for _, name in socket.if_nameindex()):
            raise AssertionError("call servers.enter_private_network() before starting a cluster")
        clients, peers = f"http://127.0.0.1:{self.etcd_port}", f"http://127.0.0.1:{self.peer_port}"
        self.etcd = programs.Program(
            self.directory,
            "etcd",
            *("--data-dir=etcd", "--unsafe-no-fsync", f"--initial-cluster=default={peers}"),
            *(f"--listen-client-urls={clients}", f"--advertise-client-urls={clients}"),
            *(f"--listen-peer-urls={peers}", f"--initial-advertise-peer-urls={peers}"),
        )
        (self.directory / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        command = ["openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", "accounts.key"]
        subprocess.run(command, cwd=self.directory, check=True, timeout=20)
        self.start_api_server()
        self.kubeconfig = self.write_kubeconfig("admin", self.token)
        if controllers:
            # The EndpointSlice controller skips pods whose node does not exist.
            self.call("POST", "/api/v1/nodes", {"metadata": {"name": "node"}})
            self.controller_manager = programs.Program(
                self.directory,
                "kube-controller-manager",
                *(f"--kubeconfig={self.kubeconfig}", f"--controllers={CONTROLLERS}"),
                *("--leader-elect=false", "--secure-port=0"),
            )
        return self

    def start_api_server(self):
        """Starts kube-apiserver, also after `api_server.kill()`, and waits until it is ready."""
        self.api_server = programs.Program(
            self.directory,
            "kube-apiserver",
            *(f"--etcd-servers=http://127.0.0.1:{self.etcd_port}", "--cert-dir=certificates"),
            *("--bind-address=127.0.0.1", f"--secure-port={self.port}", "--advertise-address=10.77.0.1"),
            *("--token-auth-file=tokens.csv", "--authorization-mode=RBAC"),
            *("--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key"),
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-cluster-ip-range={SERVICE_NETWORKS}",
            # No controller creates the default service accounts that this plugin requires.
            "--disable-admission-plugins=ServiceAccount",
        )
        wait_for(self.is_ready, "kube-apiserver is ready", seconds=240)

    def is_ready(self):
        for program in (self.etcd, self.api_server):
            if program.process.poll() is not None:
                raise AssertionError(f"{program.log_path.stem} exited:\n{program.log()[-3000:]}")
        try:
            paths = ("/readyz", "/api/v1/namespaces/default/services/kubernetes")
            return all(self.request("GET", path)[0] == 200 for path in paths)
        except OSError:
            return False

    def stop(self):
        for connection in self.connections:
            connection.close()
        for program in (self.controller_manager, self.api_server, self.etcd):
            if program:
                program.kill()

    def kubectl(self, *arguments, **options):
        """Runs kubectl as the administrator. The options are those of `programs.run`."""
        environment = {"HOME": str(self.directory), "KUBECONFIG": str(self.kubeconfig)}
        return programs.run("kubectl", *arguments, env=environment, **options)

    # Requests

    def request(self, method, path, body=None):
        """Returns the status and the body, which is decoded if it is JSON. PATCH sends a JSON merge patch."""
        if not hasattr(self.local, "connection"):
            context = ssl.create_default_context(cafile=self.ca)
            self.local.connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=context)
            self.connections.append(self.local.connection)
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content_type}
        try:
            self.local.connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = self.local.connection.getresponse()
            text = response.read().decode()
        except OSError:
            self.local.connection.close()
            del self.local.connection
            raise
        return response.status, json.loads(text) if "json" in response.getheader("Content-Type", "") else text

    def call(self, method, path, body=None):
        """Returns the body of a request that must succeed."""
        status, document = self.request(method, path, body)
        if not 200 <= status < 300:
            raise AssertionError(f"{method} {path} returned {status}: {document}")
        return document

    @staticmethod
    def path(plural, namespace, name=""):
        group = {"endpointslices": SLICES, "roles": RBAC, "rolebindings": RBAC}.get(plural, "/api/v1")
        return f"{group}/namespaces/{namespace}/{plural}/{name}".rstrip("/")

    def put(self, plural, namespace, document):
        """Creates an object and its namespace, or merges the document into the existing object. Returns the object."""
        self.namespace(namespace)
        name = document["metadata"]["name"]
        status, result = self.request("POST", self.path(plural, namespace), document)
        if status == 409:
            return self.patch(plural, namespace, name, document)
        if status != 201:
            raise AssertionError(f"creating {plural} {namespace}/{name} returned {status}: {result}")
        return result

    def patch(self, plural, namespace, name, changes):
        return self.call("PATCH", self.path(plural, namespace, name), changes)

    def delete(self, plural, namespace, name):
        self.call("DELETE", self.path(plural, namespace, name), {"gracePeriodSeconds": 0})

    # Objects

    def namespace(self, name):
        if name not in self.namespaces:
            self.request("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
            self.namespaces.add(name)

    def service(self, namespace, name, ports=(), **spec):
        """Creates or updates a Service. `spec` has fields such as `clusterIP="None"` or `ipFamilyPolicy`."""
        return self.put("services", namespace, {"metadata": {"name": name}, "spec": {"ports": list(ports), **spec}})

    def slice(self, namespace, service, endpoints, ports=(), name=None, headless=False):
        """Creates or updates an EndpointSlice, named `SERVICE-ipv4` or `SERVICE-ipv6` by default."""
        family = "IPv6" if endpoints and ":" in endpoints[0]["addresses"][0] else "IPv4"
        labels = {"kubernetes.io/service-name": service}
        if headless:
            labels["service.kubernetes.io/headless"] = ""
        metadata = {"name": name or f"{service}-{family.lower()}", "labels": labels}
        document = {"metadata": metadata, "addressType": family, "endpoints": list(endpoints), "ports": list(ports)}
        return self.put("endpointslices", namespace, document)

    def pod(self, namespace, name, addresses, labels=None, annotations=None, ready=True, **spec):
        """Creates a running pod, or updates its status. `spec` has fields such as `hostname` and `subdomain`."""
        metadata = {"name": name, "labels": labels or {}, "annotations": annotations or {}}
        if self.request("GET", self.path("pods", namespace, name))[0] == 404:
            spec = {"nodeName": "node", "containers": [{"name": "main", "image": "none"}], **spec}
            self.put("pods", namespace, {"metadata": metadata, "spec": spec})
        status = {
            "phase": "Running",
            "podIP": addresses[0],
            "podIPs": [{"ip": address} for address in addresses],
            "conditions": [{"type": "Ready", "status": str(ready)}],
        }
        return self.patch("pods", namespace, f"{name}/status", {"status": status})

    # Access

    def account_token(self, namespace, name):
        """Returns a token of an existing service account."""
        path = self.path("serviceaccounts", namespace, f"{name}/token")
        return self.call("POST", path, {"spec": {"expirationSeconds": 3600}})["status"]["token"]

    def account(self, name, *resources):
        """Creates a service account that may list and watch only these resources. Returns its kubeconfig."""
        self.put("serviceaccounts", "default", {"metadata": {"name": name}})
        if resources:
            self.allow(name, *resources)
        return self.write_kubeconfig(name, self.account_token("default", name))

    def allow(self, name, *resources):
        """Lets a service account that was created without resources list and watch these."""
        rule = {"apiGroups": ["", "discovery.k8s.io"], "resources": list(resources), "verbs": ["list", "watch"]}
        self.call("POST", f"{RBAC}/clusterroles", {"metadata": {"name": name}, "rules": [rule]})
        binding = {
            "metadata": {"name": name},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": name},
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": "default"}],
        }
        self.call("POST", f"{RBAC}/clusterrolebindings", binding)

    def write_kubeconfig(self, name, token, **user):
        """Writes a kubeconfig and returns its path. `user` has further fields of the user."""
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": name}}],
            "clusters": [{"name": "test", "cluster": {"server": self.url, "certificate-authority": str(self.ca)}}],
            "users": [{"name": name, "user": {"token": token, **user}}],
        }
        path = self.directory / f"{name}.kubeconfig"
        path.touch(0o600)
        path.write_text(json.dumps(config))
        return path
