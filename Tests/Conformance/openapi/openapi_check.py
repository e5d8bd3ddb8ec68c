#!/usr/bin/env python3
"""Tries the API by its description: schemathesis with all its checks.

  openapi_check.py HTTP SEED CASES [WORD…]     (HOST:PORT; cases of each operation; further words for schemathesis)

With $JWT_SECRET, a file, it has a token of the namespace `default` that is signed with it.

Ends with `N passed, N failed`, by cases.
"""
import base64
import hashlib
import hmac
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import urllib.request

HTTP, SEED, CASES, *WORDS = sys.argv[1:]
folder = pathlib.Path(__file__).resolve().parent
# What the examples of the description speak of.
THINGS = {
    "POST /api/v1/instances": {"service_name": "web", "instance_id": "i1", "endpoint": {"type": "http", "value": "10.0.0.7:8000"}, "tags": ["v1"]},
    "PUT /api/v1/definitions/web": {"cpu": 2},
    "PUT /api/v1/policies/web": {"weighted": True},
}


def token(secret):
    """A signed token (RFC 7519, HS256)."""
    def part(octets):
        return base64.urlsafe_b64encode(octets).rstrip(b"=")
    text = b".".join(part(json.dumps(value).encode()) for value in [{"alg": "HS256"}, {"namespace": "default"}])
    return (text + b"." + part(hmac.digest(secret, text, hashlib.sha256))).decode()


def main():
    headers = {}
    if "JWT_SECRET" in os.environ:
        secret = pathlib.Path(os.environ["JWT_SECRET"]).read_bytes().strip()
        headers = {"Authorization": "Bearer " + token(secret)}
    for route, value in THINGS.items():
        method, path = route.split()
        request = urllib.request.Request(
            "http://" + HTTP + path, json.dumps(value).encode(), {"Content-Type": "application/json", **headers}, method=method)
        urllib.request.urlopen(request, timeout=10).read()
    with tempfile.TemporaryDirectory() as work:
        report = os.path.join(work, "report.json")
        program = os.path.join(os.path.dirname(sys.executable), "schemathesis")
        run = subprocess.run(
            [program, "--config-file", str(folder / "schemathesis.toml"), "--no-color", "run",
             os.environ.get("OPENAPI_FILE", "http://%s/openapi.json" % HTTP), "--url", "http://" + HTTP, "--checks", "all",
             "--seed", SEED, "--max-examples", CASES, "--report", "json", "--report-json-path", report,
             *(word for name, value in headers.items() for word in ("-H", name + ": " + value)), *WORDS],
            cwd=work, capture_output=True, text=True,
            env={**os.environ, "SCHEMATHESIS_HOOKS": "hooks", "PYTHONPATH": str(folder), "PYTHONDONTWRITEBYTECODE": "1"})
        try:
            found = json.load(open(report))
        except (OSError, ValueError):
            print(run.stdout, run.stderr)
            return 2
    cases, failed = found["test_cases"]["generated"], found["test_cases"]["with_failures"] + len(found["errors"])
    if run.returncode != 0:
        failed = max(failed, 1)
        print(run.stdout[:20000])
    print("%d operations in %d s, seed %s" % (found["operations"]["tested"], found["running_time"], SEED))
    print("%d passed, %d failed" % (cases - failed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
