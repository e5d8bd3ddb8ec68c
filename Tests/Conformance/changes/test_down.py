"""Services that have lost their last instance, and the deletion of a whole service."""

import base64
import json
import subprocess
import time
import urllib.request

from memory.ballast import start_store
from servers import wait_for
from support import ChangeTest, command, down, eureka_instance, events, expire, history, output, page, run, token

SHORT = ("--lease-min", "1s")
LABELS = '{namespace="default",service="ledger"}'


class OneNode(ChangeTest):
    def setUp(self):
        self.node = self.server(*SHORT, persistent=True)

    def test_it_is_shown_with_its_cause_also_after_a_restart(self):
        node = self.node
        expire(node, "ledger")
        [listed] = output(node, "list", "--down")
        node.stop()
        self.assertEqual(output(node.start(), "list", "--down"), [listed])
        for name in ("registry_service_instances", "registry_service_healthy_instances", "dns_service_instances"):
            self.assertEqual(node.metric(f"regdns_{name}{LABELS}"), 0)
        for text in (
            node.table("list", "--down"),
            explanation(node),
            run(node, "get", "ledger").stderr,
            page(node, "/ui/"),
            page(node, "/ui/?status=not-up"),
            page(node, "/ui/service?name=ledger"),
        ):
            self.assertIn("its last instance, ledger-1, stopped renewing its lease", text)
        self.assertIn(listed["since"], explanation(node))
        self.assertIn("1 down", page(node, "/ui/"))
        self.assertEqual((output(node, "list"), node.call("GET", "/api/v1/services")), ([], {"services": []}))

        self.assertEqual(output(node, "delete", "ledger"), {"deleted": [], "was_down": True})
        node.kill()
        self.assertNotIn(LABELS, node.start().call("GET", "/metrics"))
        self.assertEqual(run(node, "delete", "ledger").returncode, 1)

    def test_only_a_failure_of_the_last_instance_counts(self):
        node = self.node
        expire(node, "returned")
        node.register("returned", "10.0.0.1:80", instance_id="again")
        node.register("shrunk", "10.0.0.1:80", instance_id="short", ttl=1)
        node.register("shrunk", "10.0.0.2:80", instance_id="long")
        wait_for(lambda: not node.instance("short"), "one instance has expired")
        for name in ("again", "long"):
            node.call("DELETE", f"/api/v1/instances/{name}")
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS", lease=1))
        node.call("PUT", '/v2/keys/skydns/local/skydns/db/x?ttl=2&value={"host":"10.0.0.1"}')
        node.call("PUT", "/v2/keys/lock?ttl=1&value=x")
        wait_for(lambda: {"ORDERS", "db"} <= down(node).keys(), "the services of other APIs are down")
        self.assertEqual(down(node), {"ORDERS": "expired", "db": "expired"})

    def test_its_delete_is_in_the_history_and_the_log(self):
        for node in (self.node, *(self.server(*SHORT, *start_store(self, store)) for store in ("etcd", "redis"))):
            expire(node, "ledger")
            self.assertNotIn("undo", run(node, "delete", "ledger").stderr)
            entries = history(node, "service_name=ledger")
            self.assertEqual(events(entries)[1:], ["ledger/ledger-1 expired", "ledger service deleted: it was down"])
            self.assertEqual((entries[0]["client"], entries[0]["undoable"]), ("127.0.0.1", False))
            wait_for(lambda node=node: "history: service deleted" in node.log(), "the delete is logged")

    def test_a_crash_under_run(self):
        scripts = {"done": "true", "stopped": "kill $$", "failed": "exit 3", "killed": "kill -9 $$"}
        for service, script in scripts.items():
            run(self.node, "run", service, "10.0.0.1:80", "--", "sh", "-c", script)
        wait_for(lambda: "killed" in down(self.node), "the last one is down")
        self.assertEqual(down(self.node), {"failed": "crashed", "killed": "crashed"})
        self.assertRegex(self.node.table("list", "--down"), r"\(exit status 3\)\n.*\(exit status 137\)")

    def test_the_list_has_services_whose_instances_are_all_unhealthy(self):
        self.node.register("web", "10.0.0.1:80")
        self.node.register("job", "10.0.0.2:80", {"type": "ttl", "ttl": "1m"})
        self.assertEqual(down(self.node), {"job": "unhealthy"})

    def test_a_name_with_a_slash(self):
        expire(self.node, "team/web")
        output(self.node, "delete", "team/web")
        self.assertEqual(down(self.node), {})

    def test_a_delete_rejects_filters_and_leaves_sources_alone(self):
        files = self.directory()
        (files / "default.yaml").write_text("instances: [{service_name: web, endpoint: {value: 10.0.0.1}}]")
        node = self.server("--catalog-files", files)
        node.register("web", "10.0.0.2:80", instance_id="own")
        self.assertEqual(node.request("DELETE", "/api/v1/services/web?healthy=false")[0], 400)
        expected = {"deleted": ["own"], "remaining": 1, "was_down": False}
        self.assertEqual(node.call("DELETE", "/api/v1/services/web"), expected)
        self.assertEqual(node.request("DELETE", "/api/v1/services/web")[0], 409)

    def test_tenants_and_scopes(self):
        (secret := self.directory() / "secret").write_text("s" * 32)
        node = self.server(*SHORT, "--auth", "jwt", "--jwt-secret-file", secret)

        def bearer(*arguments):
            return {"Authorization": "Bearer " + token(secret, *arguments)}

        owner, other = bearer("a", "--service", "orders"), bearer("b")
        node.call("POST", "/eureka/apps/ORDERS", eureka_instance("ORDERS", lease=1), owner)
        wait_for(lambda: down(node, owner), "the service is down")
        self.assertEqual(down(node, other), {})
        tokens = (other, bearer("a", "--service", "web"), bearer("a", "--read-only"), owner)
        statuses = [node.request("DELETE", "/api/v1/services/ORDERS", None, headers)[0] for headers in tokens]
        self.assertEqual(statuses, [404, 403, 403, 200])


def explanation(node):
    return str(node.call("GET", "/api/v1/lookup?name=_ledger._tcp.skydns.local&type=SRV"))


class SeveralNodes(ChangeTest):
    def check(self, store):
        first, second = nodes = self.pair(store, *SHORT)

        def wait_until_down(services):
            wait_for(lambda: all(down(node) == services for node in nodes), f"all nodes list {services}")

        expire(first, "ledger")
        crashes = [
            subprocess.Popen(command(node, "run", "job", f"10.0.0.{n}:80", "--", "false"), stderr=subprocess.DEVNULL)
            for n, node in enumerate(nodes, 1)
        ]
        self.assertEqual([process.wait(60) for process in crashes], [1, 1])
        wait_until_down({"ledger": "expired", "job": "crashed"})
        output(second, "delete", "ledger")
        for number in range(150):
            second.register("job", f"10.0.1.{number}:80", tags=["a", "b"], lease="never")
        wait_for(lambda: all(node.metric("regdns_health_down_services") == 0 for node in nodes), "no record is left")
        self.assertEqual(len(output(second, "delete", "job")["deleted"]), 150)
        self.retire_after_crashes(first, second)
        expire(first, "last")
        wait_until_down({"last": "expired"})

    def retire_after_crashes(self, first, second):
        def crash(service):
            first.call("DELETE", f"/api/v1/instances/{first.register(service, '10.0.0.1:80')}?exit_status=1")

        survivor = second.register("pair", "10.0.0.2:80")
        wait_for(lambda: first.instance(survivor), "both nodes have the instance")
        crash("pair")
        crash("retried")
        crash("deleted")
        first.call("DELETE", "/api/v1/services/deleted")
        for name in (second.register("retried", "10.0.0.2:80"), survivor):
            second.call("DELETE", f"/api/v1/instances/{name}")

    def test_gossip(self):
        self.check("gossip")

    def test_etcd(self):
        self.check("etcd")

    def test_redis(self):
        self.check("redis")

    def test_a_lease_that_a_client_renewed_in_etcd_itself(self):
        flags = start_store(self, "etcd")
        node = self.server(*flags)

        def etcd(path, **body):
            with urllib.request.urlopen(f"{flags[-1]}/v3/{path}", json.dumps(body).encode(), timeout=30) as response:
                return json.load(response)

        leases = {service: etcd("lease/grant", TTL=5)["ID"] for service in ("dead", "retired")}
        for service, lease in leases.items():
            key, value = f"/skydns/local/skydns/{service}/x".encode(), b'{"host":"10.0.0.1"}'
            etcd("kv/put", key=base64.b64encode(key).decode(), value=base64.b64encode(value).decode(), lease=lease)
        # The heartbeats outlast the deadline that the node read first.
        for _ in range(12):
            time.sleep(0.5)
            for lease in leases.values():
                etcd("lease/keepalive", ID=lease)
        etcd("lease/revoke", ID=leases["retired"])
        wait_for(lambda: "dead" in down(node), "the expiry is noticed")
        self.assertEqual(down(node), {"dead": "expired"})
