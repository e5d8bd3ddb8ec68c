"""What Consul has added since 1.7.3: `NAME.dc` in names and `?datacenter=`. Also `--consul-only-passing`."""

from linked import SiteTest, add, policy, report, until

CONSUL = ("--consul-domain", "consul")


class Datacenters(SiteTest):
    def test_names_with_the_label_dc(self):
        east, _ = self.east_and_west(*CONSUL)
        add(east, "10.1.0.1", tags=["v1"])
        for site, address in (("east", "10.1.0.1"), ("west", "10.2.0.1")):
            suffix = f"{site}.dc.consul."
            self.expect(east, f"web.service.{suffix} v1.web.service.{suffix}", address)
            self.expect(east, f"_web._tcp.{suffix} _web._v1.service.{suffix}", address, "SRV")
            self.expect(east, f"0a000001.addr.{suffix}", "10.0.0.1")
            self.expect(east, f"dc.consul. {suffix} service.{suffix} _tcp.{suffix} _tcp.service.{suffix}", "NOERROR")
            self.expect(east, f"db.service.{suffix} web.service.{site}.ns.consul.", "NXDOMAIN")
        self.expect(east, "web.service.south.dc.consul. web.service.dc.consul. south.dc.consul.", "NXDOMAIN")

    def test_a_name_with_the_local_datacenter_never_fails_over(self):
        east, _ = self.east_and_west(*CONSUL)
        policy(east, "west")
        until(east, "web.service.consul.", "10.2.0.1")
        self.expect(east, "web.service.east.dc.consul.", "NXDOMAIN")

    def test_a_datacenter_that_is_called_dc(self):
        node = self.server(*CONSUL, "--consul-datacenter", "dc", node="n1")
        add(node, "10.1.0.1")
        self.expect(node, "web.service.dc.consul. web.service.dc.dc.consul.", "10.1.0.1")
        self.expect(node, "n1.node.dc.consul. n1.node.dc.dc.consul.", "127.0.0.1")

    def test_parameters(self):
        east, _ = self.east_and_west()
        add(east, "10.1.0.1")
        for query, address in (("datacenter=west", "10.2.0.1"), ("dc=west&datacenter=east", "10.1.0.1")):
            [found] = east.call("GET", f"/v1/health/service/web?{query}")
            self.assertEqual(found["Service"]["Address"], address)
        self.assertEqual(east.request("GET", "/v1/health/service/web?sg=group")[0], 400)
        for site in ("west", "south"):
            self.assertGreaterEqual(east.request("PUT", f"/v1/kv/flag?datacenter={site}", {})[0], 400)
        self.assertEqual(east.request("GET", "/v1/kv/flag")[0], 404)


def register(node, name, address, status="passing", node_status="passing"):
    own = {"CheckID": "role", "Name": "Role", "Status": status, "ServiceID": "db"}
    checks = [own, {"CheckID": "disk", "Name": "Disk", "Status": node_status}]
    service = {"Service": "db", "ID": "db", "Address": address, "Port": 5432, "Tags": ["pg"]}
    node.call("PUT", "/v1/catalog/register", {"Node": name, "Address": address, "Service": service, "Checks": checks})


class OnlyPassing(SiteTest):
    FLAGS = (*CONSUL, "--consul-only-passing")

    def test_each_change_shows_in_the_next_response(self):
        node = self.server(*self.FLAGS)
        names = "db.service.consul. pg.db.service.dc1.consul."
        register(node, "a", "10.0.0.1")
        register(node, "b", "10.0.0.2", "warning")
        self.expect(node, names, "10.0.0.1")
        self.expect(node, "_db._tcp.consul.", "10.0.0.1", "SRV")
        self.expect(node, "db", "10.0.0.1 10.0.0.2")
        for name, reason in (("db", "omitted: not all of its checks are passing"), ("x.db", "it lacks the tag x")):
            self.assertIn(reason, str(node.call("GET", f"/api/v1/lookup?name={name}.service.consul")))
        disk = {"CheckID": "disk", "Name": "Disk", "Status": "warning"}
        node.call("PUT", "/v1/catalog/register", {"Node": "a", "Address": "10.0.0.1", "Check": disk})
        self.expect(node, names, "NXDOMAIN")
        register(node, "b", "10.0.0.2")
        self.expect(node, names, "10.0.0.2")

    def test_instances_of_other_apis(self):
        node = self.server(*self.FLAGS)
        node.register("web", "10.0.0.1:80")
        checked = add(node, "10.0.0.2")
        self.expect(node, "web.service.consul.", "10.0.0.1 10.0.0.2")
        report(node, checked, "warning")
        self.expect(node, "web.service.consul.", "10.0.0.1")

    def test_failover_reaches_the_first_site_with_a_passing_instance(self):
        west, north = self.site("west"), self.site("north")
        replica, primary = add(west, "10.2.0.1"), add(north, "10.3.0.1", tags=["v1"])
        report(west, replica, "warning")
        east = self.site("east", *self.FLAGS, west=[west], north=[north])
        policy(east, "east", "south", "west", "north")
        until(east, "web", "10.2.0.1")
        until(east, "web.service.consul.", "10.3.0.1")
        local = add(east, "10.1.0.1", tags=["v1"])
        self.expect(east, "web.service.consul.", "10.1.0.1")
        report(east, local, "warning")
        self.expect(east, "web.service.consul. v1.web.service.consul.", "10.3.0.1")
        self.expect(east, "_web._tcp.consul.", "10.3.0.1", "SRV")
        self.expect(east, "web.service.east.consul. web.service.west.consul.", "NXDOMAIN")
        self.expect(east, "web", "10.1.0.1")
        self.assertIn("The site north is the first", str(east.call("GET", "/api/v1/lookup?name=web.service.consul")))
        report(north, primary, "warning")
        until(east, "web.service.consul.", "NXDOMAIN")
        report(west, replica, "passing")
        until(east, "web.service.consul.", "10.2.0.1")

    def test_a_passing_local_instance_is_better_than_a_site_without_one(self):
        east, west = self.east_and_west(*self.FLAGS)
        report(west, "w", "warning")
        add(east, "10.1.0.1")
        for address in ("10.1.0.2", "10.1.0.3"):
            report(east, add(east, address), "critical")
        policy(east, "west", fail_open=50)
        until(east, "web", "10.2.0.1")
        until(east, "web.service.consul.", "10.1.0.1")

    def test_a_site_that_has_not_been_copied_may_have_a_passing_instance(self):
        east = self.site("east", *self.FLAGS, west=[self.link()])
        report(east, add(east, "10.1.0.1"), "warning")
        policy(east, "west")
        self.expect(east, "web.service.consul.", "SERVFAIL")

    def test_omitted_instances_count_toward_min_local(self):
        zones = ("10.1.0.0/16=eu/a", "10.5.0.0/16=eu/b")
        node = self.server(*self.FLAGS, "--locality", "eu/a", *(f"--locality-network={zone}" for zone in zones))
        _, second, _ = (add(node, address) for address in ("10.1.0.1", "10.1.0.2", "10.5.0.3"))
        node.call("PUT", "/api/v1/policies/web", {"prefer_local": True, "min_local": 75})
        for state in ("warning", "critical"):
            report(node, second, "passing")
            self.expect(node, "web.service.consul.", "10.1.0.1 10.1.0.2")
            report(node, second, state)
            self.expect(node, "web.service.consul.", "10.1.0.1 10.5.0.3")

    def test_mirrored_and_remote_instances(self):
        west = self.site("west", *CONSUL)
        register(west, "a", "10.0.0.1")
        register(west, "b", "10.0.0.2", "warning")
        register(west, "c", "10.0.0.3", node_status="warning")
        report(west, add(west, "10.0.0.4", "db"), "warning")
        everything = "10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4"
        self.expect(west, "db.service.consul.", everything)
        mirror = self.server(*self.FLAGS, "--catalog-consul", f"http://{west.http}")
        until(mirror, "db", everything)
        self.expect(mirror, "db.service.consul.", "10.0.0.1")
        east = self.site("east", *self.FLAGS, west=[west])
        until(east, "west._site.db", everything)
        self.expect(east, "db.service.west.consul.", "10.0.0.1")
