"""What the tests of this suite share. Active checks may probe only a `Backend`, because other addresses are made up."""

import json
import os
import re
import shlex
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from changes.support import ChangeTest, command, history

COUNTS = ("created", "changed", "deleted", "unchanged", "refused")
TTL_CHECK = {"type": "ttl", "ttl": "1h"}


def run(node, *arguments, stdin=""):
    words = command(node, *arguments)
    return subprocess.run(words, input=stdin, capture_output=True, encoding="utf-8", timeout=60, check=False)


def entry(instance_id, address="10.0.0.1:80", **fields):
    """Returns a file's entry for an instance. The ID `web-1` belongs to the service `web`."""
    return {"service_name": instance_id.split("-")[0], "instance_id": instance_id, "endpoint": address, **fields}


def fleet(count, service="web", **fields):
    return [entry(f"{service}-{n}", f"10.0.{n // 250}.{n % 250 + 1}:80", **fields) for n in range(count)]


def catalog_text(instances=(), policies=()):
    """Returns YAML in which the instance with the index N is on line N + 2."""
    lists = {"instances": instances, "policies": policies}
    lines = [[f"{name}:", *(f"- {json.dumps(item)}" for item in items)] for name, items in lists.items() if items]
    return "".join(f"{line}\n" for section in lines for line in section) or "instances: []\n"


def counts(result):
    """Returns the counts of a JSON report that are not 0."""
    report = json.loads(result.stdout)
    return {name: report[name] for name in COUNTS if report[name]}


def instances(node, headers=None):
    """Returns the instances by their ID."""
    listed = node.call("GET", "/api/v1/instances?status=ALL", None, headers)["instances"] or []
    return {instance["id"]: instance for instance in listed}


def policies(node, headers=None):
    """Returns the options of each policy by its service."""
    listed = node.call("GET", "/api/v1/policies", None, headers)["policies"] or []
    for policy in listed:
        policy.pop("managed_by", None)
    return {policy.pop("service"): policy for policy in listed}


def content(node, headers=None):
    """Returns everything in a namespace, including the owners."""
    return sorted(node.call("GET", "/api/v1/export", None, headers).splitlines())


def trace(node):
    """Returns a value that changes with every write, even one that stores the same data again."""
    return content(node), node.call("GET", "/api/v1/status")["revision"], [each["id"] for each in history(node)]


def offers(result):
    """Returns the arguments of each undo that a command printed."""
    return [shlex.split(words) for words in re.findall("^To undo.*: regdns (undo .*)", result.stderr, re.MULTILINE)]


class Backend(ThreadingHTTPServer):
    """An HTTP server that lasts until the test ends. It responds with 200, and records each request's path."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.paths.append(self.path)
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_POST = do_GET

        def log_message(self, *_):
            pass

    def __init__(self, test, host="127.0.0.1"):
        super().__init__((host, 0), self.Handler)
        self.paths, self.http = [], f"{host}:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


class ApplyTest(ChangeTest):
    maxDiff = None

    def tree(self, files):
        """Returns a new directory with the given text or bytes at each relative path."""
        root = self.directory()
        for name, data in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_bytes(data if isinstance(data, bytes) else data.encode())
        return root

    def file(self, data, name="services.yaml"):
        return self.tree({name: data}) / name

    def catalog(self, instances=(), policies=()):
        return self.file(catalog_text(instances, policies))

    def succeed(self, node, *arguments, stdin=""):
        result = run(node, *arguments, stdin=stdin)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stderr}{result.stdout}")
        return result

    def apply(self, node, *arguments, stdin="", **expected):
        """Runs an apply that must succeed. If counts such as `created=1` are given, the other counts must be 0."""
        result = self.succeed(node, "apply", *arguments, "--output", "json", stdin=stdin)
        if expected:
            self.assertEqual(counts(result), {name: n for name, n in expected.items() if n}, result.stdout)
        return result

    def sync(self, node, name, instances=(), policies=(), *flags, **expected):
        """Applies the entries under a name, and prunes that name's other entries."""
        path = self.catalog(instances, policies)
        return self.apply(node, path, "--managed-by", name, "--prune", "--allow-empty", *flags, **expected)

    def assert_fails(self, node, status, *arguments, naming=(), headers=None):
        """Checks that an apply exits with the status, prints each text in `naming`, and writes nothing."""

        def read():
            return content(node, headers) if headers else trace(node)

        before, result = read(), run(node, "apply", *arguments)
        self.assertEqual(result.returncode, status, f"{result.stderr}{result.stdout}")
        for text in naming:
            self.assertIn(str(text), result.stderr)
        self.assertEqual((read(), offers(result)), (before, []))
        return result

    def exported(self, node, *flags):
        """Returns the instances and the policies that `export --catalog` writes."""
        path = self.directory() / "catalog.json"
        self.succeed(node, "export", "--catalog", path, *flags)
        document = json.loads(path.read_text())
        return document.get("instances", []), document.get("policies", [])

    def owned(self, node, name, *flags):
        """Returns what a prune under the name would delete: instance IDs, and `policy SERVICE` for each policy."""
        report = json.loads(self.sync(node, name, (), (), "--dry-run", *flags).stdout)
        return {change.get("instance_id") or f"policy {change['service_name']}" for change in report["changes"]}

    def undo(self, result):
        """Runs the undo exactly as the command printed it. It may not need `--skip-changed`."""
        self.assertEqual(len(offers(result)), 1, result.stderr)
        (words,) = offers(result)
        self.assertNotIn("--skip-changed", words)
        self.assertIn("--server", words)
        undone = subprocess.run([os.environ["REGDNS"], *words], capture_output=True, text=True, timeout=60)
        self.assertEqual(undone.returncode, 0, undone.stderr)
