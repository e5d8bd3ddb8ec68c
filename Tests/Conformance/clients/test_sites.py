"""The clients of a service that runs at another site."""

from changes.support import run
from lookups import ClientTest, clients, get, report, resolve
from sites.linked import SiteTest


class Sites(SiteTest, ClientTest):
    def test_a_lookup_counts_at_its_own_site_and_the_other_warns(self):
        east, west = self.east_and_west("--consul-domain", "consul")
        names = ["web.service.west.consul.", "v1.web.service.west.dc.consul.", "w.web.west.site.dns"]
        for number, name in enumerate(names):
            self.assertEqual(resolve(east, name, f"127.1.0.{number}")["rcode"], 0, name)
        get(east, "/v1/health/service/web?dc=west", "127.1.0.3")
        self.assertCountEqual(clients(east, "web"), ["127.0.0.1", *(f"127.1.0.{number}" for number in range(4))])

        self.assertIn("lookups at other sites are not included", run(west, "clients", "web").stderr)
        self.assertIn("the lookups of web at other sites are unknown", run(west, "drain", "web").stderr)
        self.assertFalse(report(self.server("--site", "north", "--export", "db"), "web")["exported"])
