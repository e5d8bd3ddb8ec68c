"""A secondary must not apply a wildcard to the names of a drained instance."""

import subprocess

from servers import DOMAIN, ServerTest, wait_for

ZONE = "$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A 10.9.0.2\n* A 10.9.0.1\n*.web A 10.9.0.1\n"


class Wildcards(ServerTest):
    def test_tag_and_instance_names_are_shielded(self):
        zone = self.directory() / "zone"
        zone.write_text(ZONE)
        node = self.server("--zone", f"{DOMAIN}={zone}", "--transfer", "127.0.0.1/32", persistent=True)

        def shielded():
            command = ["dig", "@127.0.0.1", "-p", node.dns.split(":")[1], DOMAIN, "AXFR"]
            lines = subprocess.check_output(command, text=True, timeout=60).splitlines()
            return sorted(line.split(f".{DOMAIN}")[0] for line in lines if "no healthy instances" in line)

        for number, tag in ((1, "blue"), (2, "green")):
            node.register("web", f"10.0.0.{number}:80", instance_id=f"i{number}", tags=[tag], lease="never")
        node.call("PUT", "/api/v1/instances/i1/drain")
        wait_for(lambda: shielded() == ["blue", "i1.web"], "the names are shielded")
        node.stop()
        node.start()
        wait_for(lambda: shielded() == ["blue", "i1.web"], "a new snapshot shields them")
        node.call("DELETE", "/api/v1/instances/i1/drain")
        node.call("PUT", "/api/v1/instances/i2/drain")
        wait_for(lambda: shielded() == ["green", "i2.web"], "the shields follow the drains")
        node.call("DELETE", "/api/v1/instances/i2")
        wait_for(lambda: shielded() == [], "a removed instance has none")
