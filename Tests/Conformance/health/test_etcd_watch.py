"""Drains and policies are invisible to etcd clients, even when they take a client's own value out of DNS."""

import base64
import http.client
import json

from support import HealthTest

KEY = "/skydns/local/skydns/web/raw"
VALUE = json.dumps({"host": "10.0.0.4", "port": 80})


def encode(text):
    return base64.b64encode(text.encode()).decode()


class EtcdWatchTest(HealthTest):
    def v3(self, path, body):
        """Sends a request to the v3 gateway and returns the response, which may be a stream."""
        connection = http.client.HTTPConnection(self.node.etcd, timeout=20)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/" + path, json.dumps(body), {"Content-Type": "application/json"})
        return connection.getresponse()

    def first_key(self, watch):
        """Returns the key of the first event in a watch's stream."""
        while not (events := json.loads(watch.readline())["result"].get("events")):
            pass
        return base64.b64decode(events[0]["kv"]["key"]).decode()

    def test_a_drain_changes_no_key_and_causes_no_event(self):
        self.node = node = self.server("--etcd", "127.0.0.1:0")
        everything = {"key": encode("\0"), "range_end": encode("\0")}
        self.v3("kv/put", {"key": encode(KEY), "value": encode(VALUE)}).read()
        before = json.load(self.v3("kv/range", everything))
        start = int(before["header"]["revision"]) + 1
        request = {"create_request": {**everything, "start_revision": start}}
        live = self.v3("watch", request)
        self.assertTrue(json.loads(live.readline())["result"]["created"])

        node.call("PUT", "/api/v1/policies/web", {"max_answers": 1})
        node.call("PUT", "/api/v1/hosts/10.0.0.4/drain")
        self.assertEqual(node.addresses("web"), [])
        self.assertEqual(json.load(self.v3("kv/range", everything))["kvs"], before["kvs"])
        node.call("DELETE", "/api/v1/hosts/10.0.0.4/drain")
        self.assertEqual(node.addresses("web"), ["10.0.0.4"])

        self.v3("kv/put", {"key": encode("/next"), "value": encode("1")}).read()
        self.assertEqual(self.first_key(live), "/next")
        self.assertEqual(self.first_key(self.v3("watch", request)), "/next")
        event = node.call("GET", f"/v2/keys/?wait=true&recursive=true&waitIndex={start}")
        self.assertEqual(event["node"]["key"], "/next")
