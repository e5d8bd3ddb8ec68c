"""Runs an unmodified Nomad agent, as server and client, with regdns as its Consul."""

import json
import sys
import time

import programs
from servers import ServerTest, enter_private_network, wait_for

# Nomad compares its services with the agent's every 30 s, and registers those that differ again.
SYNC_SECONDS = 30
# Traefik takes a tag for each option of a router.
TAGS = [f"traefik.http.routers.r{number}.rule=Host(`r{number}.example.test`)" for number in range(70)]

AGENT = """
data_dir             = "{directory}/data"
bind_addr            = "127.0.0.1"
disable_update_check = true
advertise {{
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}}
ports {{
  http = {ports[0]}
  rpc  = {ports[1]}
  serf = {ports[2]}
}}
server {{
  enabled          = true
  bootstrap_expect = 1
}}
client {{
  enabled           = true
  network_interface = "lo"
  cpu_total_compute = 1000
  options = {{
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
    "driver.allowlist"     = "raw_exec"
  }}
}}
plugin "raw_exec" {{
  config {{
    enabled = true
  }}
}}
# Nomad would otherwise look for the Docker daemon of this machine.
plugin "docker" {{
  config {{
    endpoint = "unix://{directory}/no-docker.sock"
  }}
}}
consul {{
  address = "{consul}"
}}
"""

JOB = """
job "web" {
  group "web" {
    network {
      port "http" {}
    }
    update {
      min_healthy_time = "1s"
    }
    service {
      name = "web"
      port = "http"
      tags = TAGS
      meta {
        version = "1"
      }
      weights {
        passing = 5
        warning = 2
      }
      check {
        type     = "http"
        path     = "/page"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "server" {
      driver = "raw_exec"
      config {
        command = "PYTHON"
        args    = ["-m", "http.server", "-b", "${NOMAD_IP_http}", "-d", "local", "${NOMAD_PORT_http}"]
      }
      template {
        destination = "local/page"
        change_mode = "noop"
        data        = "{{ key \\"greeting\\" }}{{ range service \\"db\\" }} {{ .Address }}:{{ .Port }}{{ end }}"
        wait {
          min = "100ms"
          max = "1s"
        }
      }
    }
  }
}
"""


def setUpModule():
    enter_private_network()


class NomadTest(ServerTest):
    def setUp(self):
        self.regdns = self.server("--consul-domain", "consul")
        self.files, ports = self.directory(), programs.free_ports(3)
        (self.files / "agent.hcl").write_text(AGENT.format(directory=self.files, ports=ports, consul=self.regdns.http))
        self.url = f"http://127.0.0.1:{ports[0]}"
        self.agent = programs.Program(self.files, "nomad", "agent", "-config", "agent.hcl")
        self.addCleanup(self.agent.stop)
        wait_for(lambda: any(node["Status"] == "ready" for node in self.read("nodes")), "Nomad is ready", 120)

    def read(self, path):
        status, text = programs.fetch(f"{self.url}/v1/{path}")
        return json.loads(text) if status == 200 else []

    def nomad(self, *arguments, **options):
        return programs.run("nomad", *arguments, env={"NOMAD_ADDR": self.url}, cwd=self.files, timeout=120, **options)

    def passing(self, service):
        return self.regdns.call("GET", f"/v1/health/service/{service}?passing")

    def writes(self):
        """Returns the number of registrations and deregistrations that regdns has served."""
        lines = self.regdns.call("GET", "/metrics").splitlines()
        counts = [line for line in lines if "_total{" in line and "ConsulAgent" in line and "egister" in line]
        self.assertTrue(counts)
        return sum(float(line.rsplit(" ", 1)[1]) for line in counts)

    def test_job(self):
        self.regdns.call("PUT", "/v1/kv/greeting", "hello")
        (self.files / "web.hcl").write_text(JOB.replace("PYTHON", sys.executable).replace("TAGS", json.dumps(TAGS)))
        # Tasks outlive the agent.
        self.addCleanup(self.nomad, "job", "stop", "web", check=False)
        # This returns once Nomad has seen the service's check pass.
        self.assertIn("successful", self.nomad("job", "run", "web.hcl").stdout)
        service = self.passing("web")[0]["Service"]
        self.assertEqual((service["Tags"], service["Weights"]), (TAGS, {"Passing": 5, "Warning": 2}))
        self.assertEqual(self.regdns.addresses("web"), [service["Address"]])

        def wait_for_page(text):
            url = f"http://{service['Address']}:{service['Port']}/page"
            wait_for(lambda: programs.fetch(url) == (200, text), f"the template renders {text!r}")

        wait_for_page("hello")
        self.regdns.call("PUT", "/v1/kv/greeting", "goodbye")
        wait_for_page("goodbye")
        database = {"Name": "db", "Address": "10.77.0.9", "Port": 5432, "Check": {"TTL": "1h", "Status": "passing"}}
        self.regdns.call("PUT", "/v1/agent/service/register", database)
        wait_for_page("goodbye 10.77.0.9:5432")
        self.regdns.call("PUT", "/v1/agent/check/fail/service:db")
        wait_for_page("goodbye")

        wait_for(lambda: len(self.passing("nomad")) == 3 and self.passing("nomad-client"), "Nomad's checks pass", 60)
        before = self.writes()
        time.sleep(SYNC_SECONDS + 3)
        self.assertEqual(self.writes(), before, "Nomad registers unchanged services again")

        self.nomad("job", "stop", "web")
        wait_for(lambda: self.regdns.call("GET", "/v1/catalog/service/web") == [], "the service is deregistered")
        self.assertEqual([line for line in self.agent.log().splitlines() if "consul.sync: failed" in line], [])
