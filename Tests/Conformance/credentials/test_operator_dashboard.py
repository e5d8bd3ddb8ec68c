"""The operator token has every action of the dashboard, in the namespace that is shown."""

import html
import re
import urllib.parse

from servers import ServerTest
from test_scopes import FORM, ScopeTest, instance

OPERATOR = "o" * 48


class OperatorDashboard(ServerTest):
    regdns, token, connect = ScopeTest.regdns, ScopeTest.token, ScopeTest.connect
    send, ok = ScopeTest.send, ScopeTest.ok

    def setUp(self):
        self.secret, operator = self.directory() / "jwt.secret", self.directory() / "operator.token"
        self.secret.write_text("0123456789abcdef" * 4)
        operator.write_text(OPERATOR)
        self.node = self.server("--auth", "jwt", "--jwt-secret-file", self.secret, "--operator-token-file", operator)
        for namespace in ("default", "team"):
            self.api(namespace, "POST", "/api/v1/instances", instance("web", "w1"))

    def api(self, namespace, *request):
        return self.ok(OPERATOR, *request, headers={"X-Regdns-Namespace": namespace})

    def statuses(self, namespace):
        return {each["id"]: each["status"] for each in self.api(namespace, "GET", "/api/v1/instances")["instances"]}

    def act(self, path, label, **entered):
        """Follows a page's link, submits the form there, and returns the page that it leads to."""
        link = re.search(f'href="([^"]*)"[^>]*>{label}</a>', self.ok(OPERATOR, "GET", path))
        self.assertIsNotNone(link, f"{path} offers {label}")
        page = self.ok(OPERATOR, "GET", html.unescape(link[1])).split("<main")[1]
        fields = dict(re.findall(r'<input[^>]* name="([^"]*)" value="([^"]*)"', page)) | entered
        action = html.unescape(re.search(r'<form method="post" action="([^"]*)"', page)[1])
        with self.connect(OPERATOR, "POST", action, urllib.parse.urlencode(fields), FORM) as response:
            self.assertEqual(response.status, 303, response.read())
            return response.headers["Location"]

    def test_every_action_stays_in_its_namespace(self):
        page, host = "/ui/instance?id=w1&ns=team", "/ui/host?address=127.0.0.1&ns=team"
        for path, label, is_up in (
            (page, "Drain…", False), (page, "Undrain…", True), (page, "Drain…", False),
            ("/ui/drains", "Undrain…", True), (page, "Drain host…", False), (host, "Undrain host…", True),
            (host, "Drain host…", False), ("/ui/drains", "Undrain…", True), (page, "Set to STARTING…", False),
        ):  # fmt: skip
            self.assertIn("ns=team", self.act(path, label))
            self.assertEqual(self.statuses("team").get("w1") == "UP", is_up, label)
            self.assertEqual(self.statuses("default"), {"w1": "UP"})
        self.assertIn("ns=team", self.act(page, "Deregister…"))
        fields = {"service": "web", "endpoint": "10.0.0.2:80", "type": "tcp", "status": "UP"}
        self.act("/ui/service?name=web&ns=team", "Add an instance", id="w2", **fields)
        self.act("/ui/?ns=team", "Register an instance", id="w3", **fields)
        self.assertIn("ns=team", self.act("/ui/", "Register an instance", id="w4", ns="team", **fields))
        self.assertEqual(sorted(self.statuses("team")), ["w2", "w3", "w4"])
        self.assertEqual(self.statuses("default"), {"w1": "UP"})

    def test_forms_are_checked(self):
        form = "id=w1&to=gone&host=127.0.0.1&service=web&endpoint=10.0.0.2:80&type=tcp&status=UP"
        for path in ("/ui/change", "/ui/drain", "/ui/undrain", "/ui/register"):
            for token, namespace, csrf, headers, status in (
                (OPERATOR, "team", "other", {}, 403),
                (OPERATOR, "team", "f", {"Origin": "http://evil.test"}, 403),
                (OPERATOR, "team", "f", {"Sec-Fetch-Site": "cross-site"}, 403),
                (OPERATOR, "%01a", "f", {}, 400),
                (self.token(), "team", "f", {}, 403),
            ):
                response = self.send(token, "POST", f"{path}?ns={namespace}", f"form={csrf}&{form}", FORM | headers)
                self.assertEqual(response[0], status, (path, namespace, csrf, headers))
        self.assertEqual([self.statuses("default"), self.statuses("team")], [{"w1": "UP"}] * 2)
