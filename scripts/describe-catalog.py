#!/usr/bin/env python3
"""Generates the JSON Schema of catalog files, for editors, from the schema CatalogFile of the OpenAPI document."""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]  # The linters' environment has no stubs for PyYAML.

ROOT = Path(__file__).resolve().parent.parent
SOURCE = "Sources/HTTPAdmin/Description/openapi.yaml"
TARGET = "deploy/catalog.schema.json"
COMPONENTS = "#/components/schemas/"

Schema = dict[str, Any]


def converted(schema: Schema, components: dict[str, Schema], definitions: dict[str, Schema]) -> Schema:
    """Returns a copy of an OpenAPI schema as JSON Schema, and adds the components that it refers to to definitions."""

    def convert(part: Schema) -> Schema:
        return converted(part, components, definitions)

    result: Schema = {}
    for keyword, value in schema.items():
        if keyword == "$ref":
            name = value.removeprefix(COMPONENTS)
            if name not in definitions:
                definitions[name] = {}
                definitions[name] = convert(components[name])
            result[keyword] = f"#/definitions/{name}"
        elif keyword == "example":
            result["examples"] = [value]
        elif keyword == "properties":
            result[keyword] = {name: convert(part) for name, part in value.items()}
        elif keyword == "anyOf":
            result[keyword] = [convert(part) for part in value]
        else:
            is_schema = keyword in ("items", "not", "additionalProperties") and isinstance(value, dict)
            result[keyword] = convert(value) if is_schema else value
    if "pattern" in result and "description" in result:
        # Editors show this extension instead of the regular expression.
        result["patternErrorMessage"] = f"Invalid value. {result['description']}"
    return result


def allow_unquoted(field: Schema) -> None:
    """In YAML, `tags: [2, true]` is a list of strings to regdns, but not to a validator."""
    types = field["type"] if isinstance(field["type"], list) else [field["type"]]
    field["type"] = [*types, "number", "boolean"]


def catalog_schema() -> Schema:
    components = yaml.safe_load((ROOT / SOURCE).read_text(encoding="utf-8"))["components"]["schemas"]
    definitions: dict[str, Schema] = {}
    file = converted(components["CatalogFile"], components, definitions)
    fields = definitions["CatalogInstance"]["properties"]
    for name in ("service_name", "instance_id", "text", "locality"):
        allow_unquoted(fields[name])
    allow_unquoted(fields["tags"]["items"])
    allow_unquoted(definitions["CatalogPolicy"]["properties"]["service"])
    file["properties"]["$schema"] = {"type": "string", "description": "In a JSON file, the location of this schema"}
    return {
        # The draft that editors support best.
        "$schema": "http://json-schema.org/draft-07/schema#",
        "$comment": f"Generated from {SOURCE} by make generate. Do not edit.",
        "title": "regdns catalog file",
        **file,
        # regdns accepts any top-level key that defines an anchor, but a schema cannot see anchors.
        "patternProperties": {"^x-": {"description": "Holds YAML anchors for the entries, and is otherwise ignored"}},
        "definitions": definitions,
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the schema is out of date")
    options = parser.parse_args()
    text = json.dumps(catalog_schema(), indent=2) + "\n"
    target = ROOT / TARGET
    if not options.check:
        target.write_text(text, encoding="utf-8")
    elif not target.exists() or target.read_text(encoding="utf-8") != text:
        print(f"{TARGET} is out of date: run make generate")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
