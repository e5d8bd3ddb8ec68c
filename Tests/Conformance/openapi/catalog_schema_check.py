#!/usr/bin/env python3
"""Checks that deploy/catalog.schema.json and `regdns apply --dry-run` accept the same files.

  catalog_schema_check.py [REGDNS HTTP]     (the binary, and HOST:PORT of a server; without them, only the schema)

Ends with `N passed, N failed`.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

import jsonschema_rs
import yaml

SCHEMA = json.loads((Path(__file__).resolve().parents[3] / "deploy/catalog.schema.json").read_text())


def instance(fields="", endpoint="'10.0.0.1:5432'", service="db"):
    return f"instances: [{{service_name: {service}, endpoint: {endpoint}, {fields}}}]"


def policy(fields):
    return f"policies: [{{service: db, {fields}}}]"


EVERY_FIELD = """
instances:
- service_name: shop
  instance_id: shop-1
  endpoint: {type: http, value: '10.0.0.1:8080'}
  status: OUT_OF_SERVICE
  tags: [v1, blue]
  metadata: {team: shop, racks: [1, 2]}
  priority: 0
  weight: 65535
  text: hello
  ttl_answer: 30
  locality: eu/a
  lease: never
  checks:
  - {type: http, path: /healthz, interval: 5s, headers: {Accept: text/plain}, expected_status: [200, 300-399]}
  - {type: ttl, ttl: 30s}
policies:
- {service: shop, site_failover: [west], fail_open: 50, failover: true, prefer_local: true, min_local: 30,
   weighted: true, max_answers: 2}
"""
ANCHORS = """
x-instance: &db {service_name: db, checks: [{type: tcp}]}
instances:
- {<<: *db, endpoint: '10.0.0.1:5432'}
- {<<: *db, endpoint: '10.0.0.2:5432', priority: 20}
"""
OPTIONAL_FIELDS = "instance_id status tags metadata priority weight text ttl_answer locality checks lease".split()

VALID = [
    EVERY_FIELD,
    ANCHORS,
    "instances: []",
    "instances:",
    "policies: []",
    '{"$schema": "catalog.schema.json", "instances": [{"service_name": "db", "endpoint": "10.0.0.1:5432"}]}',
    *(instance(endpoint=f"'{text}'") for text in ("db.example.test:5432", "10.0.0.1", "[2001:db8::1]:53")),
    *(instance(endpoint=f"'{text}'") for text in ("2001:db8::1", "https://db.example.test/status")),
    instance(endpoint="{value: '10.0.0.1:53'}"),
    instance(endpoint="{type: amqp, value: '10.0.0.1:5672'}"),
    instance(endpoint="{type: user, value: any text}"),
    instance("instance_id: 7, tags: [2, true], text: 1.5, locality: 1", service="404"),
    instance(", ".join(f"{name}: null" for name in OPTIONAL_FIELDS)),
    instance("status: DOWN"),
    instance("status: starting"),
    instance(f"metadata: {'x' * 1000}", endpoint=f"{{type: user, value: {'x' * 128}}}", service="x" * 64),
    policy("failover: null"),
    "policies: [{service: 404}]",
]
INVALID = [
    "",
    "{}",
    "[]",
    "instances: []\npolicy: []",
    "instances: {}",
    "instances: [db]",
    "instances: [{service_name: db}]",
    "instances: [{endpoint: '10.0.0.1:5432'}]",
    instance(service="''"),
    *(instance(endpoint=text) for text in ("''", "5432", "any text", "'10.0.0.1:http'", "{type: tcp}")),
    instance(endpoint="{type: tcp, value: any text}"),
    instance(endpoint="{value: '10.0.0.1', port: 5432}"),
    *map(instance, ("wieght: 1", "ttl: 30", "lease: 30s", "lease: 30", "zero_weight: true", "holder: a")),
    instance("weight: 1", service="x" * 65),
    *map(instance, ("status: HEALTHY", "weight: -1", "priority: 65536", "weight: 1.5", "ttl_answer: -1")),
    *map(instance, ("tags: v1", "tags: [[v1]]", "tags: [null]", "locality: a/b/c")),
    instance(f"instance_id: {'x' * 256}"),
    instance(f"text: {'x' * 1025}"),
    *(instance(f"checks: [{text}]") for text in ("{}", "{type: ping}", "{type: tcp, intervall: 5s}")),
    *(instance(f"checks: [{text}]") for text in ("{type: tcp, interval: 5}", ", ".join(["{type: tcp}"] * 17))),
    "policies: [{failover: true}]",
    *map(policy, ("fail_over: true", "failover: 1", "fail_open: 0", "max_answers: 1001", "site_failover: [any]")),
    *map(policy, ("failover_site: west", "warnings: []")),
]
# Errors that the schema does not find.
ONLY_SCHEMA_ACCEPTS = [
    "x-unused: 1\ninstances: []",
    "$schema: catalog.schema.json\ninstances: []",
    "instances: [&db {service_name: db, endpoint: '10.0.0.1:5432'}, *db]",
    "policies: [{service: db}, {service: DB}]",
    instance(endpoint="'10.0.0.256:5432'"),
    instance("checks: [{type: tcp, path: /}]"),
    instance("checks: [{type: tcp, interval: soon}]"),
]
# Valid files for which an editor shows a warning.
ONLY_REGDNS_ACCEPTS = [ANCHORS.replace("x-instance", "defaults"), instance("Weight: 1"), instance("weight: '1'")]


def dry_run(regdns, address, text):
    with tempfile.NamedTemporaryFile("w", suffix=".json" if text.startswith("{") else ".yaml") as file:
        file.write(text)
        file.flush()
        command = [regdns, "apply", file.name, "--dry-run", "--server", f"http://{address}"]
        return subprocess.run(command, capture_output=True, text=True, timeout=60)


def results():
    """Yields whether each check passed, and what to print if it did not."""
    validator = jsonschema_rs.Draft7Validator(SCHEMA)
    for name, definition in {"the file": SCHEMA, **SCHEMA["definitions"]}.items():
        missing = [field for field, schema in definition["properties"].items() if "description" not in schema]
        yield not missing, f"{name}: editors have no description to show for {missing}"
    groups = [(VALID, True, 0), (INVALID, False, 2), (ONLY_SCHEMA_ACCEPTS, True, 2), (ONLY_REGDNS_ACCEPTS, False, 0)]
    for texts, is_valid, status in groups:
        for text in texts:
            errors = [error.message for error in validator.iter_errors(yaml.safe_load(text))]
            yield (not errors) == is_valid, f"{text[:200]!r}: the schema reports {errors or 'no error'}"
            if len(sys.argv) > 1:
                done = dry_run(*sys.argv[1:], text)
                yield done.returncode == status, f"{text[:200]!r}: status {done.returncode}: {done.stderr.strip()}"


def main():
    outcomes = list(results())
    failures = [message for passed, message in outcomes if not passed]
    for message in failures:
        print("FAIL", message)
    print(f"{len(outcomes) - len(failures)} passed, {len(failures)} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
