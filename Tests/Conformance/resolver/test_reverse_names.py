"""Registering a service does not rename a machine that a forward zone knows."""

from servers import wait_for
from support import ResolverTest, record, response
from test_routes import explain, query_from


def reverse(number):
    return f"{number}.0.1.10.in-addr.arpa"


def pointers(message):
    return [answer[4].rstrip(".") for answer in message["an"] if answer[1] == 12]


def respond(query):
    """10.1.0.1 has a name, 10.1.0.2 is delegated as in RFC 2317, 5 and 6 form a loop, and 4 gets no response."""
    name = query["qs"][0][0].lower().rstrip(".")
    loop = [record(reverse(5), "CNAME", reverse(6)), record(reverse(6), "CNAME", reverse(5))]
    answers = {
        reverse(1): [record(name, "PTR", "app1.corp.test")],
        reverse(2): [record(name, "CNAME", reverse("2.0-25")), record(reverse("2.0-25"), "PTR", "app2.corp.test")],
        reverse(5): loop,
        reverse(6): loop[::-1],
    }
    return None if name == reverse(4) else response(query, *answers.get(name, []), rcode=0 if name in answers else 3)


class ForwardZoneTest(ResolverTest):
    def start(self, *flags):
        server = self.server("--forward-zone", f"10.1.0.0/24={self.upstream(respond).address}", *flags)
        for number in range(1, 7):
            server.register("web", f"10.1.0.{number}:80", instance_id=f"w{number}", lease="never")
        return server

    def test_a_positive_answer_wins(self):
        zone = self.directory() / "corp.zone"
        zone.write_text(f"$TTL 60\n@ SOA ns h 1 1h 30m 2w 30\nalias CNAME {reverse(1)}.\n")
        server = self.start("--zone", f"corp.test={zone}")
        for name, record_type, target in (
            (reverse(1), "PTR", "app1.corp.test"),
            (reverse(1), "ANY", "app1.corp.test"),
            ("alias.corp.test", "PTR", "app1.corp.test"),
            (reverse(2), "PTR", "app2.corp.test"),
        ):
            with self.subTest(name=name, type=record_type):
                self.assertEqual(pointers(server.query(name, record_type)), [target])
        self.assertIn("overrides the PTR records of its instances", explain(server, reverse(1), "PTR")[1])

    def test_with_unbound(self):
        zone = "0.1.10.in-addr.arpa"
        unbound = self.unbound(f'local-zone: "{zone}." static\nlocal-data-ptr: "10.1.0.1 app1.corp.test"')
        server = self.server("--forward-zone", f"10.1.0.0/24={unbound.address}")
        for number, name in ((1, "app1.corp.test"), (2, "w2.web.skydns.local")):
            server.register("web", f"10.1.0.{number}:80", instance_id=f"w{number}", lease="never")
            self.assertEqual(pointers(server.query(reverse(number), "PTR")), [name])

    def test_the_instance_is_the_fallback(self):
        server = self.start()
        for number, max_ttl in ((3, 3600), (4, 5)):
            with self.subTest(number=number):
                message = server.query(reverse(number), "PTR", timeout=3)
                self.assertEqual(pointers(message), [f"w{number}.web.skydns.local"])
                self.assertEqual(message["an"][0][3], max_ttl)

    def test_a_stale_answer_beats_the_instance(self):
        queries = []

        def respond_once(query):
            if query["qs"][0][0].lower().rstrip(".") != reverse(1):
                return response(query)
            queries.append(query)
            return response(query, record(reverse(1), "PTR", "app1.corp.test", ttl=1)) if len(queries) == 1 else None

        def is_stale():
            message = server.query(reverse(1), "PTR", timeout=5)
            self.assertEqual(pointers(message), ["app1.corp.test"])
            return message["an"][0][3] > 1

        server = self.server("--forward-zone", f"10.1.0.0/24={self.upstream(respond_once).address}")
        server.register("web", "10.1.0.1:80", lease="never")
        wait_for(is_stale, "the response has the TTL of a stale record")

    def test_a_loop_ends_at_an_instance(self):
        self.assertEqual(pointers(self.start().query(reverse(5), "PTR")), ["w6.web.skydns.local"])

    def test_a_client_without_recursion_gets_the_instance(self):
        server = self.start("--allow-recursion", "127.0.0.77/32")
        self.assertEqual(pointers(server.query(reverse(1), "PTR")), ["w1.web.skydns.local"])
        self.assertEqual(pointers(query_from("127.0.0.77", server, reverse(1), "PTR")), ["app1.corp.test"])

    def test_without_pointers_the_negative_answer_is_passed_on(self):
        self.assertEqual(self.start("--ptr-names", "off").query(reverse(3), "PTR")["rcode"], 3)
