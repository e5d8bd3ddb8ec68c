"""A source that is down when the node starts."""

import socket

from servers import ServerTest


class UnreadSourceTest(ServerTest):
    def test_only_services_with_instances_can_be_read(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        token = self.directory() / "token"
        token.write_text("test")
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        node = self.server("--catalog-kubernetes", url, "--catalog-kubernetes-token-file", token)
        lists = (
            "/api/v1/services",
            "/api/v1/instances",
            "/api/v1/prometheus/targets",
            "/v1/catalog/services",
            "/eureka/apps",
        )
        of_service = (
            "/api/v1/services/{}",
            "/api/v1/instances?service_name={}",
            "/api/v1/prometheus/targets?service={}",
            "/v1/health/service/{}",
            "/v1/catalog/service/{}",
            "/eureka/apps/{}",
        )

        def statuses(paths, service=""):
            return {node.request("GET", path.format(service))[0] for path in paths}

        self.assertEqual(statuses(lists), {503})
        node.register("db", "10.0.0.1:80", lease="never")
        self.assertEqual(statuses(lists) | statuses(of_service, "db"), {200})
        self.assertEqual(statuses([*of_service, "/eureka/vips/{}"], "web"), {503})
        self.assertEqual(statuses(["/api/v1/backup", "/v1/health/service/consul"]), {200})
