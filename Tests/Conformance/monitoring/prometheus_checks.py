"""Alerts and dashboard beside a real Prometheus that scrapes real servers, some of them in trouble."""
import datetime
import json
import os
import re
import signal
import subprocess
import urllib.parse

import kit
import tls
from watching import LABEL, ROOT, ports, series, start, until

ALERTS = f"{ROOT}/deploy/monitoring/alerts.yaml"
ALERTS_TEST = os.path.join(os.path.dirname(os.path.abspath(__file__)), "alerts_test.yaml")
DASHBOARD = f"{ROOT}/deploy/monitoring/grafana-dashboard.json"
METRIC = re.compile(r"\b(?:regdns|process)_\w+")
KEYS = ["MDEyMzQ1Njc4OWFiY2RlZg==", "ZmVkY2JhOTg3NjU0MzIxMA=="]


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def rules(check, _):
    """The rules without servers: their form, and each of them fired once."""
    for command in (["check", "rules", ALERTS], ["test", "rules", ALERTS_TEST]):
        done = subprocess.run(["promtool", *command], capture_output=True, text=True, timeout=60, check=False)
        check("promtool " + " ".join(command[:2]), done.returncode == 0, done.stdout + done.stderr)
    names = re.findall(r"alert: (\w+)", read(ALERTS))
    fired = set(re.findall(r'alertname="(\w+)"', read(ALERTS_TEST)))
    check("each alert is fired by a test", set(names) == fired, set(names) ^ fired)
    missing = [name for name in names if f"runbook: docs/reference/alerts.md#{name.lower()}\n" not in read(ALERTS)]
    check("each alert links to its own section of the reference", not missing, missing)


class Prometheus:
    """Scrapes each second. Its rules look back over seconds where the real ones do over minutes."""

    def __init__(self, folder, targets):
        self.folder, self.targets, self.is_slow = folder, targets, False
        self.configure()
        self.address = ports(1)[0]
        start("prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data",
              f"--web.listen-address={self.address}", "--web.enable-lifecycle", "--log.level=warn", folder=folder)

    def configure(self):
        folder, targets, interval = self.folder, self.targets, "10s" if self.is_slow else "1s"
        text = re.sub(r"for: \w+", "for: 0s", read(ALERTS))
        if not self.is_slow:
            text = re.sub(r"\[(\d+)m\]", r"[\1s]", text).replace("[1h]", "[60s]")
        with open(f"{folder}/alerts.yaml", "w", encoding="utf-8") as file:
            file.write(text.replace("regdns_store_stale_seconds > 60", "regdns_store_stale_seconds > 1"))
        config = {
            "global": {"scrape_interval": interval, "scrape_timeout": interval, "evaluation_interval": "500ms"},
            "rule_files": [f"{folder}/alerts.yaml"],
            "scrape_configs": [{"job_name": "regdns", "static_configs": [
                {"targets": [address], "labels": {"instance": name}} for name, address in targets.items()]}],
        }
        with open(f"{folder}/prometheus.yml", "w", encoding="utf-8") as file:
            json.dump(config, file)

    def until(self, condition):
        """Waits for a result of scraping.

        A scrape's timeout cannot exceed its interval, so a slow machine loses scrapes. If the result is late, this
        switches to an interval of 10 s and to the rules' real ranges, which also cover the scrapes that were lost.
        """
        if not self.is_slow:
            if result := until(condition, 20):
                return result
            self.is_slow = True
            self.configure()
            until(lambda: self.get("status/config").get("code") == 200, 60)
            kit.http_call(self.address, "POST", "/-/reload")
        return until(condition, 60)

    def get(self, path, **fields):
        try:
            status, _, body = kit.http_call(self.address, "GET", f"/api/v1/{path}?{urllib.parse.urlencode(fields)}")
            return {**json.loads(body), "code": status}
        except (OSError, ValueError):
            return {}

    def rung(self):
        """Alerts that have fired, also those that are over."""
        alerts = self.get("query", query='max_over_time(ALERTS{alertstate="firing"}[10m])').get("data", {})
        labels = [one["metric"] for one in alerts.get("result", [])]
        return {(one["alertname"], one.get("service") or one["instance"]) for one in labels}


class Trouble:
    """Servers, each in some state that somebody would want to know of."""

    def __init__(self, folder):
        self.folder = folder
        closed, self.hidden = ports(2)
        gossip = ["--gossip", "127.0.0.1:0", "--gossip-profile", "fast", "--gossip-key", KEYS[0]]
        os.mkdir(f"{folder}/files")
        self.well = self.server("well", *gossip, "--data-dir", f"{folder}/well", "--catalog-files", f"{folder}/files")
        self.dead = self.server("dead", *gossip, "--join", self.well.gossip)
        # Nodes with another key knock a few times, then seldom.
        self.strange = [*gossip[:-1], KEYS[1], "--join-timeout", "1s", "--join", self.well.gossip]
        tls.make(folder)
        self.renew_certificate(5)
        self.lonely = self.server(
            "lonely", "--data-dir", f"{folder}/lonely", "--lease-min", "1s", "--catalog-consul", f"http://{closed}",
            "--forward", closed, "--tls-cert", f"{folder}/short.pem", "--tls-key", f"{folder}/server.key")
        self.hanging = self.server("hanging")
        # It has never seen its store, and so is not ready.
        self.empty = kit.Server("--store", "etcd", "--store-address", f"http://{closed}", "--metrics", self.hidden,
                                node="empty", ready=False)
        self.targets = {one.node: one.metrics for one in (self.well, self.dead, self.lonely, self.hanging)}
        self.targets["empty"] = self.hidden

    @staticmethod
    def server(name, *flags):
        server = kit.Server("--metrics", "127.0.0.1:0", "--memory-limit", "1GiB", *flags, node=name)
        server.metrics = re.search(r" metrics=(\S+)", server.line)[1]
        return server

    def renew_certificate(self, days):
        """A certificate for the key of `tls.make` that ends soon."""
        from cryptography import x509
        from cryptography.hazmat.primitives import hashes, serialization

        with open(f"{self.folder}/server.key", "rb") as file:
            key = serialization.load_pem_private_key(file.read(), None)
        now = datetime.datetime.now(datetime.timezone.utc)
        name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "short")])
        builder = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
        builder = builder.serial_number(7).not_valid_before(now).not_valid_after(now + datetime.timedelta(days=days))
        with open(f"{self.folder}/short.pem", "wb") as file:
            file.write(builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))

    def begin(self):
        """What must happen while somebody looks."""
        for number in range(20):
            self.register(self.well, f"brief{number}", 1)
        # Nothing is kept any more; the disk is asked by the next write.
        os.rename(f"{self.folder}/lonely", f"{self.folder}/elsewhere")
        self.hanging.process.send_signal(signal.SIGSTOP)
        self.dead.stop(signal.SIGKILL)
        for number in range(2):
            kit.Server(*self.strange, node=f"stranger{number}", ready=False)

    def go_on(self):
        """Life at the servers, and questions that nobody answers."""
        self.register(self.well, "web", 30)
        self.register(self.lonely, "again", 30)
        kit.http_call(self.well.etcd, "GET", "/v2/keys/")
        for name in ("web.skydns.local", "nobody.skydns.local"):
            kit.ask(self.well.dns, name)
        kit.ask(self.lonely.dns, f"{os.urandom(4).hex()}.example.com")

    @staticmethod
    def register(server, name, ttl):
        """By the etcd port, which speaks TLS where there is a certificate."""
        scheme = "https" if server.node == "lonely" else "http"
        subprocess.run(
            ["curl", "--silent", "--insecure", "--max-time", "30", "--request", "PUT", "--data-urlencode",
             'value={"host":"192.0.2.1"}', "--data", f"ttl={ttl}",
             f"{scheme}://{server.etcd}/v2/keys/skydns/local/skydns/{name}/a"],
            stdout=subprocess.DEVNULL, check=False, timeout=60)


EXPECTED = {
    ("RegdnsDown", "dead"), ("RegdnsDown", "hanging"), ("RegdnsNotReady", "empty"), ("RegdnsStoreStale", "empty"),
    ("RegdnsDataFailing", "lonely"), ("RegdnsLeasesEnd", "well"), ("RegdnsSourceLost", "lonely"),
    ("RegdnsForwardersFail", "lonely"), ("RegdnsCertificateEnds", "lonely"), ("RegdnsMembersLost", "well"),
    ("RegdnsGossipKeys", "well"), *(("RegdnsServiceDown", f"brief{number}") for number in range(20)),
}


def run(check, folder):
    trouble = Trouble(folder)
    prometheus = Prometheus(folder, trouble.targets)
    # A machine that is busy with other tests may be late with a page now and then.
    query = "max_over_time(up[10m]) == 1"
    up = lambda: len(prometheus.get("query", query=query).get("data", {}).get("result", []))  # noqa: E731
    check("Prometheus scrapes all servers", prometheus.until(lambda: up() == len(trouble.targets)), up())
    trouble.begin()

    def all_ring():
        trouble.go_on()
        return prometheus.rung() >= EXPECTED

    prometheus.until(all_ring)
    seen = prometheus.rung()
    for alert, instance in sorted(EXPECTED):
        check(f"{alert} rings for {instance}", (alert, instance) in seen, sorted(seen))
    # Late pages are no fault of the servers, and all nodes of a cluster see leases end.
    # The service "again" can expire, because "lonely" refuses its writes.
    more = {one for one in seen - EXPECTED if one[0] != "RegdnsDown" and one[1] not in ("lonely", "again", "dead")}
    check("no other alert rings", not more, more)
    known = [row for name in ("well", "lonely", "empty") for row in series(trouble.targets[name])]
    names(check, known + site_series() + mismatch_series())
    dashboard(check, prometheus, trouble)


def site_series():
    """Returns the metrics of a node that cannot reach the site west. Its service web has failed over to south, which
    lacks pay."""
    south = Trouble.server("south", "--site", "south", "--export", "web")
    Trouble.register(south, "web", 300)
    peers = f"south=http://{south.http},west=http://{ports(1)[0]}"
    east = Trouble.server("east", "--site", "east", "--peer-site", peers)
    for service in ("pay", "web"):
        subprocess.run(["curl", "--silent", "--request", "PUT", "--json", '{"site_failover":["south"]}',
                        f"http://{east.http}/api/v1/policies/{service}"], stdout=subprocess.DEVNULL, check=True,
                       timeout=60)
    until(lambda: any(name == "regdns_site_failed_over" for name, _, _ in series(east.metrics)), 60)
    return series(east.metrics)


def mismatch_series():
    """Returns the metrics of a node whose peer, odd, has another domain."""
    gossip = ports(1)[0]
    usual = Trouble.server("usual", "--gossip", gossip)
    Trouble.server("odd", "--gossip", "127.0.0.1:0", "--join", gossip, "--domain", "odd.test")
    until(lambda: any(name == "regdns_setting_differs" for name, _, _ in series(usual.metrics)), 60)
    return series(usual.metrics)


def names(check, known):
    """No file reads a metric, or a label, that no server has."""
    there = {re.sub(r"_(bucket|sum|count)$", "", name) for name, _, _ in known}
    for path in (ALERTS, ALERTS_TEST, DASHBOARD):
        used = {re.sub(r"_(bucket|sum|count)$", "", name) for name in METRIC.findall(read(path))}
        # There with their settings alone, which other checks have.
        used -= {"regdns_dnstap_left_out_total", "regdns_traces_left_out_total",
                 "regdns_dns_tls_certificate_end_timestamp_seconds", "regdns_zone_signature_end_timestamp_seconds",
                 "regdns_update_replay_entries"}
        check(f"{os.path.basename(path)} reads metrics that exist", used <= there, used - there)
    labels = {(name, *pair) for name, fields, _ in known for pair in fields.items()}
    written = {(name, *pair) for name, fields in re.findall(r"series: '(\w+)\{(.*?)\}'", read(ALERTS_TEST))
               for pair in LABEL.findall(fields) if pair[0] not in ("job", "instance", "le", "server")}
    check("the rules' tests have labels that exist", written <= labels, written - labels)


def dashboard(check, prometheus, trouble):
    """Every expression of it is understood and gives something."""
    board = json.loads(read(DASHBOARD))
    panels = [panel for panel in board["panels"] if panel["type"] != "row"]
    places = [(panel["gridPos"]["x"], panel["gridPos"]["y"]) for panel in board["panels"]]
    check("the panels lie beside each other", len(places) == len(set(places)), places)

    def faults():
        """Panels that give nothing, and those that Prometheus does not understand."""
        silent, wrong = [], []
        for panel in panels:
            for target in panel["targets"]:
                query = target["expr"].replace("$__rate_interval", "5m" if prometheus.is_slow else "30s")
                query = query.replace("$job", ".*").replace("$instance", ".*")
                reply = prometheus.get("query", query=query)
                if reply.get("status") != "success":
                    wrong.append((panel["title"], reply.get("error")))
                elif not reply["data"]["result"]:
                    silent.append((panel["title"], query))
        return silent, wrong

    def is_complete():
        trouble.go_on()
        return not any(faults())

    # What has just happened shows after two more looks at the servers.
    prometheus.until(is_complete)
    silent, wrong = faults()
    check(f"Prometheus understands the queries of {len(panels)} panels", not wrong, wrong)
    check("each of them gives series", not silent, silent)
    for variable in board["templating"]["list"][1:]:
        match = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]["query"])
        reply = prometheus.get(f"label/{match[2]}/values", **{"match[]": match[1].replace("$job", ".*")})
        check(f"the variable {variable['name']} has values", reply.get("data"), reply)
