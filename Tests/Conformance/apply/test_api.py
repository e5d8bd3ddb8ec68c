"""POST /api/v1/apply, for clients other than the CLI."""

from support import ApplyTest, entry, fleet, instances, policies, trace

POLICY = {"service": "web", "max_answers": 2}


class Route(ApplyTest):
    def setUp(self):
        self.node = self.server()

    def post(self, query, **body):
        return self.node.call("POST", f"/api/v1/apply?{query}", body)["results"]

    def actions(self, query, **body):
        return [result["action"] for result in self.post(query, **body)]

    def test_results_follow_the_order_of_the_request(self):
        self.post("managed_by=team", instances=fleet(3), policies=[POLICY, POLICY | {"service": "db"}])
        same, changed, _ = fleet(3)
        body = {"prune": {"policies": ["db"], "instances": ["web-2"]}, "policies": [POLICY | {"max_answers": 3}]}
        body["instances"] = [entry("new-1"), changed | {"weight": 5}, same]
        expected = [
            {"action": "create"},
            {"action": "change", "fields": [{"name": "weight", "before": None, "after": 5}]},
            {"action": "unchanged"},
            {"action": "change", "fields": [{"name": "max_answers", "before": 2, "after": 3}]},
            {"action": "delete"},
            {"action": "delete"},
        ]
        before = trace(self.node)
        self.assertEqual(self.post("managed_by=team&dry_run=true", **body), expected)
        self.assertEqual(trace(self.node), before)
        self.assertEqual(self.post("managed_by=team&dry_run=false", **body), expected)
        self.assertEqual((set(instances(self.node)), set(policies(self.node))), ({"web-0", "web-1", "new-1"}, {"web"}))

    def test_an_entry_of_someone_else(self):
        self.node.register("web", "10.0.0.9:80", instance_id="web-1", lease="never")
        (result,) = self.post("managed_by=team", instances=[entry("web-1")])
        self.assertEqual((result["action"], bool(result["reason"])), ("refused", True))
        self.assertEqual(self.node.addresses("web"), ["10.0.0.9"])
        self.assertEqual(self.actions("managed_by=team&take_over=true", instances=[entry("web-1")]), ["change"])

    def test_pruning_never_deletes_the_entries_of_others(self):
        self.node.register("web", "10.0.0.9:80", instance_id="client", lease="never")
        self.post("managed_by=other", instances=[entry("web-1")], policies=[POLICY])
        before, prune = trace(self.node), {"instances": ["client", "web-1", "absent"], "policies": ["web", "absent"]}
        for query in ("managed_by=team", "managed_by=team&take_over=true"):
            self.assertLessEqual(set(self.actions(query, prune=prune)), {"refused", "unchanged"})
        self.assertEqual(trace(self.node), before)

    def test_the_largest_and_the_smallest_request(self):
        self.assertEqual(self.post(""), [])
        self.assertEqual(self.actions("", instances=fleet(255), policies=[POLICY]), ["create"] * 256)

    def test_invalid_requests(self):
        valid, before = {"instances": [entry("web-1")]}, trace(self.node)
        cases = [(query, valid) for query in ("dryrun=true", "dry_run=maybe", "take_over=2", "managed_by=a%20b")]
        cases += [("", valid | {"prune": {"instances": ["a"]}})]
        bodies = ["{", "[]", "null", valid | {"polices": []}, {"instances": {}}, valid | {"prune": {"instance": []}}]
        bodies += [{"instances": [entry("web-1"), each]} for each in (entry("db-1", wieght=1), entry("db-1", ttl=5), 5)]
        bodies += [valid | {"policies": [{"service": "web", "max_answers": -1}]}, valid | {"prune": {"instances": [5]}}]
        bodies += [{"instances": fleet(256), "policies": [POLICY]}]
        for query, body in cases + [("managed_by=team", body) for body in bodies]:
            with self.subTest(query=query, body=str(body)[-100:]):
                self.assertEqual(self.node.request("POST", f"/api/v1/apply?{query}", body)[0], 400)
        self.assertEqual(trace(self.node), before)
