"""Runs an unmodified Traefik with its Consul catalog and KV providers on regdns."""

import http.server
import threading

import programs
from servers import ServerTest, enter_private_network, wait_for


def setUpModule():
    enter_private_network()


class TraefikTest(ServerTest):
    def backend(self, name):
        """Starts a web server that responds with its name, and returns its port."""

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(name.encode())

            def log_message(self, *_):
                pass

        backend = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        self.addCleanup(backend.server_close)
        self.addCleanup(backend.shutdown)
        return backend.server_port

    def start_traefik(self, *provider):
        self.address = f"127.0.0.1:{programs.free_ports(1)[0]}"
        self.traefik = programs.Program(
            self.directory(),
            "traefik",
            "--global.checkNewVersion=false",
            "--global.sendAnonymousUsage=false",
            f"--entryPoints.web.address={self.address}",
            "--providers.providersThrottleDuration=100ms",
            *provider,
        )
        self.addCleanup(self.traefik.kill)

    def wait_for_backends(self, host, *names):
        def reached():
            responses = [programs.fetch(f"http://{self.address}/", {"Host": host}) for _ in range(4)]
            return {text if status == 200 else status for status, text in responses} == set(names)

        wait_for(reached, f"Traefik sends {host} to {names}", 30)

    def test_catalog(self):
        server = self.server()
        self.check_catalog(server, f"endpoint.address={server.http}")

    def test_catalog_of_a_peer_site(self):
        west = self.server("--site", "west", "--export", "*")
        east = self.server("--site", "east", "--peer-site", f"west=http://{west.http}")
        self.check_catalog(west, f"endpoint.address={east.http}", "endpoint.datacenter=west")

    def check_catalog(self, server, *endpoint):
        def register(name):
            service = {"ID": name, "Name": "web", "Port": self.backend(name)}
            tags = ["traefik.enable=true", "traefik.http.routers.web.rule=Host(`web.test`)"]
            check = {"CheckID": name, "TTL": "1h", "Status": "passing"}
            server.call("PUT", "/v1/agent/service/register", {**service, "Tags": tags, "Check": check})

        register("a")
        # With `watch`, Traefik does not poll, so only blocking queries can deliver the changes.
        options = (*endpoint, "watch=true", "refreshInterval=1h", "exposedByDefault=false")
        self.start_traefik(*(f"--providers.consulCatalog.{option}" for option in options))
        self.wait_for_backends("web.test", "a")
        register("b")
        self.wait_for_backends("web.test", "a", "b")
        server.call("PUT", "/v1/agent/check/fail/a")
        self.wait_for_backends("web.test", "b")
        server.call("PUT", "/v1/agent/check/pass/a")
        server.call("PUT", "/v1/agent/service/maintenance/b?enable=true")
        self.wait_for_backends("web.test", "a")
        server.call("PUT", "/v1/agent/service/deregister/a")
        self.wait_for_backends("web.test", 404)
        self.assertNotIn("ERR", self.traefik.log())

    def test_catalog_with_an_instance_of_the_http_api(self):
        server = self.server()
        self.start_traefik(
            f"--providers.consulCatalog.endpoint.address={server.http}",
            "--providers.consulCatalog.refreshInterval=200ms",
        )
        server.register("native", f"127.0.0.1:{self.backend('a')}", ttl=300)
        self.wait_for_backends("native", "a")

    def test_kv(self):
        server = self.server()
        url = "/v1/kv/traefik/http/services/web/loadBalancer/servers/0/url"
        server.call("PUT", url, f"http://127.0.0.1:{self.backend('a')}")
        server.call("PUT", "/v1/kv/traefik/http/routers/web/service", "web")
        server.call("PUT", "/v1/kv/traefik/http/routers/web/rule", "Host(`web.test`)")
        self.start_traefik(f"--providers.consul.endpoints={server.http}")
        self.wait_for_backends("web.test", "a")
        server.call("PUT", url, f"http://127.0.0.1:{self.backend('b')}")
        self.wait_for_backends("web.test", "b")
        server.call("DELETE", "/v1/kv/traefik/http/routers?recurse")
        self.wait_for_backends("web.test", 404)
