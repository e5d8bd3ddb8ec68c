"""Filter expressions: regdns and a real Consul select the same items, and reject the same filters alike."""

import urllib.parse

from differential import NODE, DifferentialTest, send
from servers import enter_private_network, wait_for

MAIL = "health/service/mail"
# The fields that identify an item in each kind of list.
IDENTIFYING = ("Node", "ServiceID", "CheckID")


def setUpModule():
    enter_private_network()


def identities(body):
    """Reduces a response to the names of its items. Other files compare their content."""
    if isinstance(body, dict) and "Services" in body:
        services = body["Services"] or []
        return sorted(services if isinstance(services, dict) else [service["ID"] for service in services])
    if isinstance(body, list):
        return sorted(
            item["Service"]["ID"] if "Service" in item else "/".join(item.get(field, "") for field in IDENTIFYING)
            for item in body
        )
    return sorted(body) if isinstance(body, dict) else body


def selected(server, path, expression):
    separator = "&" if "?" in path else "?"
    status, _, body = send(server.http, "GET", f"/v1/{path}{separator}filter={urllib.parse.quote(expression)}")
    return status, identities(body)


class FilterTest(DifferentialTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        m1 = {"ID": "m1", "Service": "mail", "Port": 25, "Tags": ["Live", "v1.2"], "Address": "10.1.0.1"}
        m1 |= {"Meta": {"team": "a b", "my-key": "größe", "n": "1.5"}, "Weights": {"Passing": 5, "Warning": 2}}
        m1 |= {"TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 2525}}}
        m2 = {"ID": "m2", "Service": "mail", "Port": 587, "EnableTagOverride": True, "Meta": {"team": ""}}
        m3 = {"ID": "m3", "Service": "mail", "Tags": ['a"b', "x\ty"]}
        registrations = [
            ("north", m1, [("c1", "passing", "OK\nall good"), ("c2", "warning", "slow")]),
            ("south", m2, [("c3", "critical", "a" * 64 + "!")]),
            ("west", m3, []),
            ("north", {"ID": "chat", "Service": "chat", "Port": 5222, "Tags": ["Live"]}, []),
        ]
        for server in (cls.consul, cls.regdns):
            for number, (node, service, checks) in enumerate(registrations):
                body = {"Node": node, "Address": f"10.0.0.{number % 3}", "Service": service}
                body["NodeMeta"] = {} if node == "west" else {"zone": node}
                body["TaggedAddresses"] = {"wan": f"192.0.2.{number % 3}"}
                body["Checks"] = [
                    {"CheckID": name, "Name": name, "Status": status, "Output": output, "ServiceID": service["ID"]}
                    for name, status, output in checks
                ]
                assert send(server.http, "PUT", "/v1/catalog/register", body)[0] == 200
            for name, port, status in (("web", 80, "passing"), ("db", 5432, "critical")):
                body = {"Name": name, "Port": port, "Tags": [name], "Check": {"TTL": "1h", "Status": status}}
                assert send(server.http, "PUT", "/v1/agent/service/register", body)[0] == 200
        wait_for(lambda: len(send(cls.consul.http, "GET", f"/v1/health/node/{NODE}")[2]) == 3, "the agent has synced")

    def tearDown(self):
        """No test writes, so all share the registrations."""

    def compare(self, path, expressions, status):
        found = []
        for expression in expressions:
            consul, regdns = (selected(server, path, expression) for server in (self.consul, self.regdns))
            if consul != regdns or consul[0] != status:
                found.append(f"{path} {expression!r}\n  Consul {consul}\n  regdns {regdns}")
        if found:
            self.fail("\n".join(found))

    def same(self, *expressions, path=MAIL):
        self.compare(path, expressions, 200)

    def rejected(self, *expressions, path=MAIL):
        self.compare(path, expressions, 500)

    def patterns(self, selector, *patterns):
        self.same(*(f"{selector} matches `{pattern}`" for pattern in patterns))

    def invalid_patterns(self, *patterns):
        self.rejected(*(f"Service.ID matches `{pattern}`" for pattern in patterns))

    # Operators and types

    def test_strings(self):
        self.same('Service.ID == "m1"', 'Service.ID != "m1"', 'Service.ID == "M1"', 'Service.Address == ""')

    def test_substrings(self):
        self.same('"ort" in Node.Node', 'Node.Node contains "th"', '"" in Service.Address', "th not in Node.Node")
        self.same('Node.Node not contains "S"', '"ö" in Service.Meta["my-key"]')

    def test_integers(self):
        values = ("25", '"25"', "0", "-1", '"0x19"', '"031"', '"0b11001"', '"0o31"', '"+25"', '"2_5"', '"0x_19"')
        self.same(*(f"Service.Port == {value}" for value in values), "Service.Weights.Passing != 5")

    def test_invalid_integers(self):
        values = ("x", "2.5", '""', '" 25"', '"09"', '"0x"', '"_25"', '"2__5"', '"--1"', "9" * 20)
        self.rejected(*(f"Service.Port == {value}" for value in values))

    def test_booleans(self):
        self.same(*(f"Service.EnableTagOverride == {value}" for value in ("true", "F", "1", "0", '"TRUE"')))
        self.rejected("Service.EnableTagOverride == yes", "Service.EnableTagOverride != tRUE")

    def test_lists_of_strings(self):
        self.same("Live in Service.Tags", "live in Service.Tags", "Liv in Service.Tags", '"v1.2" not in Service.Tags')
        self.same("Service.Tags is empty", "Service.Tags is not empty", "Service.Tags not contains Live")

    def test_map_keys(self):
        self.same("team in Service.Meta", "Team in Service.Meta", "zone not in Node.Meta", "Node.Meta is empty")
        self.same("Service.TaggedAddresses is not empty", "Service.TaggedAddresses contains wan")

    def test_map_values(self):
        self.same('Service.Meta.team == "a b"', 'Service.Meta["my-key"] == "größe"', "Service.Meta.n == 1.5")
        self.same("Service.TaggedAddresses.wan.Port == 2525", 'Node.TaggedAddresses.wan == "192.0.2.1"')

    def test_missing_map_keys(self):
        for operator in ("==", "!=", "contains", "not contains", "matches", "not matches"):
            self.same(f'Service.Meta.team {operator} ""', f"Service.Meta.none {operator} a")
        self.same("Service.TaggedAddresses.none.Port == 0", "Service.TaggedAddresses.none.Port != 0")

    def test_selectors_through_lists(self):
        self.same("Checks.Status == passing", "Checks.Status != critical", "Checks.Status != passing")
        self.same("not Checks.Status == passing", "Checks.Status == passing and Checks.Status == warning")
        self.same("Checks is empty", "Checks.ServiceTags is empty", "slow not in Checks.Output")

    def test_fields_of_connect(self):
        self.same('Service.Kind == ""', 'Service.Kind != "connect-proxy"', "Service.Connect.Native == false")
        self.same("Service.Proxy.Upstreams is empty", "Service.Proxy.LocalServicePort == 0")
        self.same("Service.Proxy.Upstreams.DestinationName != a", 'Service.Proxy.MeshGateway.Mode == ""')

    def test_unsupported_operators(self):
        self.rejected("Service.ID is empty", "Service.Meta.team is not empty", "Service.Tags == a", "Service == a")
        self.rejected("2 in Service.Port", "Service.Port not matches a", "Service.Meta != a", "a not in Checks")
        self.rejected("Service.Tags matches a", "Service.Weights is empty")

    def test_unknown_selectors(self):
        for selector in ("Foo", "service.ID", "Service.Tag", "Service.ID.a.b", "Service.Tags.a", 'Service.Tags["0"]'):
            self.rejected(f"{selector} == a", f"Service.ID == m1 or a in {selector}")
        self.rejected("Service.CreateIndex == 1", "Checks.Definition.HTTP == a", "Service.Meta.a.b == c")

    # Syntax

    def test_precedence(self):
        a, b, c = "Service.Port == 25", "Service.Port == 587", "Live in Service.Tags"
        self.same(f"{b} or {a} and {c}", f"({b} or {a}) and {c}", f"not {a} and {b}", f"not ({a} or {b})")
        self.same(f"not not {a}", f"((({a})))", f"({a}) or ({b})", " or ".join([a] * 200))

    def test_whitespace(self):
        self.same("Service.Port==25", " \tService.Port\n!=\r25 ", "( Service.Tags  is\tnot  empty )")
        self.same('Service.Meta[ "team" ] == ""')

    def test_quoting(self):
        self.same('`a"b` in Service.Tags', r'"x\ty" in Service.Tags', r"`x\ty` in Service.Tags")
        self.same(r'"a\x22b" in Service.Tags', r'"\114ive" in Service.Tags', r'"\u004cive" in Service.Tags')
        self.same(r'Service.Meta[`my-key`] == "gr\xc3\xb6\U000000dfe"', 'Service["ID"] == m1', r'Service.ID == "\\"')

    def test_strings_are_not_normalized(self):
        self.same('Service.Meta["my-key"] == "gro\u0308ße"', '"o" in Service.Meta["my-key"]')

    def test_bare_words(self):
        self.same("Service.ID == m1", "Service.ID == a.b", 'Service.ID == a["b"]', 'Service.ID == "/m1"')
        self.same("Service.ID == not", "and in Service.Tags", "any in Service.Tags", "nothing not in Service.Tags")

    def test_invalid_strings(self):
        values = ('"a', "`a", r'"a\q"', r'"a\"b"', "'a'", r'"\400"', r'"\x1"', '"a\nb"')
        self.rejected(*(f"Service.ID == {value}" for value in values))

    def test_invalid_numbers(self):
        self.rejected("Service.Port == 1x", "Service.Port == 025", "Service.Port == -", "Node.Address == 10.0.0.1")

    def test_incomplete_expressions(self):
        self.rejected(" ", "(", "()", "Service.ID", "Service.ID ==", "Service.ID is", "Service.ID not", "not", "==")
        self.rejected("Service.ID == a and", "Service.ID == a or ", "a in", "a in 1", "Service.", '"a"')

    def test_unexpected_tokens(self):
        self.rejected("Service.ID = a", "Service.ID == a-b", "Service.Port > 1", "Service.ID == a AND Service.ID == b")
        self.rejected("Service.ID == a)", "Service.ID == a && b", "not(Service.ID == a)", 'Service.ID == "ö"\n and ?')

    def test_unclosed_brackets(self):
        self.rejected("(Service.ID == a", "Service.Meta[a] == 1", 'Service.Meta["a" == 1', "(Service.ID == a and)")

    # Regular expressions

    def test_pattern_operators(self):
        self.patterns("Node.Node", "th", "^no", "th$", "^(north|west)$", "^.{4}$", "^[a-z]{5,}$", "s?ou+t*h", "", "|x")
        self.patterns("Node.Node", "^(?:n|s)o(?P<x>r|u)+?th", "(a*)*w", "x{0}w", "t{", "t{,1}", "^(.{1,2}){2}$", "()*h")

    def test_pattern_classes(self):
        self.patterns("Service.Address", r"^\d+(\.\d+){3}$", r"^\D*$", r"[^\d.]", "[[:digit:]]", "[[:^alpha:]]", "[]0]")
        self.patterns('Service.Meta["my-key"]', r"^\w+$", r"^\pL+$", r"\p{Lu}", r"^\p{Latin}+$", r"\p{Greek}", "^.{5}$")

    def test_pattern_flags(self):
        self.patterns("Checks.Output", "(?i)ok", "(?i:o)k", "^all", "(?m)^all", "OK.all", "(?s)OK.all", "(?m)OK$")
        self.patterns("Checks.Output", "(?i)S(?-i)low", "(?i)^[^o]", r"\bgood\z", r"\Bood", r"\Aall", r"OK\sall")
        self.patterns('Service.Meta["my-key"]', "(?i)GRÖ", "GRÖ")

    def test_pattern_escapes(self):
        self.patterns("Checks.Output", r"OK\n", r"\x4fK", r"\x{4F}K", r"\117K", r"\Qa!\E$", r"\Q.", r"\!", r"[\n\-]")

    def test_patterns_take_linear_time(self):
        self.patterns("Checks.Output", "^(a+)+$", "^(a|aa)*b", "(.*){30}x", "^(a?){64}a{64}!")

    def test_invalid_pattern_structure(self):
        self.invalid_patterns("(", "a)", "[a", "*", "a**", "(|+)", "a{2}{3}", "a{3,2}", "a{1001}", "(a{100}){100}")

    def test_invalid_pattern_escapes(self):
        self.invalid_patterns("\\", r"\1", r"\8", r"\y", r"\Z", "[z-a]", "[[:foo:]]", r"\p{Foo}", r"\xZZ")
        self.invalid_patterns("(?=a)", "(?!a)", "(?<=a)", "(?x)", "(?i-)", "(?P<>a)", "(?P<a")

    # Routes

    def test_catalog_nodes(self):
        self.same("Meta.zone == north", "zone not in Meta", "Datacenter == dc1", "Node != n1", path="catalog/nodes")
        self.rejected("NodeMeta is empty", path="catalog/nodes")

    def test_catalog_service(self):
        path = "catalog/service/mail"
        self.same("ServicePort == 25", "NodeMeta.zone == south", "ServiceWeights.Warning == 2", path=path)
        self.same('ServiceKind == ""', "ServiceTags is empty", "wan in ServiceTaggedAddresses", path=path)
        self.rejected("Port == 25", "Service.Port == 25", path=path)

    def test_catalog_node(self):
        for path in ("catalog/node/north", "catalog/node-services/north"):
            self.same("Service == chat", "Port == 1", "Live in Tags", "Meta is empty", path=path)
            self.rejected("Node == north", path=path)

    def test_health_checks(self):
        for path in ("health/node/north", "health/checks/mail", "health/state/any", "health/state/warning"):
            self.same("Status == passing", "ServiceName == mail", "Live in ServiceTags", 'Type == ""', path=path)
            self.rejected("Checks.Status == passing", path=path)

    def test_agent_services(self):
        self.same("Port == 80", "db in Tags", 'Kind == ""', "Weights.Passing == 2", path="agent/services")
        self.rejected("ServiceName == web", path="agent/services")

    def test_agent_checks(self):
        self.same("Status == critical", "web in ServiceTags", "Type == ttl", "Node != n1", path="agent/checks")
        self.rejected("(", path="agent/checks")
        # On this route alone, Consul checks selectors while it filters, and its message has no prefix.
        status, message = selected(self.consul, "agent/checks", "Service == web")
        prefix = "Failed to create boolean expression evaluator: "
        self.assertEqual(selected(self.regdns, "agent/checks", "Service == web"), (status, prefix + message))

    def test_empty_lists_still_check_the_filter(self):
        for route in ("catalog/service", "catalog/node", "catalog/node-services", "health/service", "health/checks"):
            self.rejected("Foo == 1", "(", path=f"{route}/none")
        self.rejected("Foo == 1", path="health/node/none")

    def test_with_other_parameters(self):
        for query in ("passing", "tag=Live", "node-meta=zone:south", "index=1&wait=10ms", "stale"):
            self.same("Service.Port != 0", "", path=f"{MAIL}?{query}")

    def test_first_filter_wins(self):
        self.same("Foo == 1", path=f"{MAIL}?filter=Service.Port==25")

    def test_routes_without_filters(self):
        self.same("Foo == 1", path="session/list")

    # What Consul 1.7 does not have

    def test_later_routes(self):
        self.assertEqual(selected(self.regdns, "catalog/services", "Live in ServiceTags"), (200, ["chat", "mail"]))
        self.assertEqual(selected(self.regdns, "catalog/services", "NodeMeta.zone == south"), (200, ["mail"]))
        self.assertEqual(selected(self.regdns, "catalog/services", "ServicePort == 8300"), (200, ["consul"]))
        self.assertEqual(selected(self.regdns, "agent/members", "Name != n1"), (200, []))
        for path in ("catalog/services", "agent/members"):
            self.assertEqual(selected(self.regdns, path, "Foo == 1")[0], 500)

    def test_later_syntax_equals_its_older_form(self):
        for later, older in (
            ('"/Service/Meta/my-key" == "größe"', 'Service.Meta["my-key"] == "größe"'),
            ("Service.Tags.0 == Live", "Live in Service.Tags"),
            ("any Checks as c { c.Status == warning }", "Checks.Status == warning"),
            ("all Checks as c { c.Status != critical }", "not Checks.Status == critical"),
            ("any Service.Meta as key { key == n }", "n in Service.Meta"),
        ):
            self.assertEqual(selected(self.regdns, MAIL, later), selected(self.consul, MAIL, older), later)
