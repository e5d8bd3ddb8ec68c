#!/usr/bin/env python3
"""describe-api.py [--check]: generates the embedded OpenAPI document and docs/reference/http-api-routes.md from
Sources/HTTPAdmin/Description/openapi.yaml. With --check, it only lists the files that are out of date.
Needs PyYAML, which .venv has."""
import json
import pathlib
import re
import sys
import textwrap

import yaml

root = pathlib.Path(__file__).resolve().parent.parent
folder = root / "Sources/HTTPAdmin/Description"


def anyCase(word):
    return "".join("[%s%s]" % (letter.upper(), letter.lower()) if letter.isalpha() else letter for letter in word)


def words():
    """What the description leaves to the sources that know it."""
    records = re.findall(r'\(\s*\d+, "([A-Z0-9-]+)"', (root / "Sources/DNSWire/Records/KnownTypes.swift").read_text())
    records += re.findall(r'\(\.\w+, "([A-Z]+)"\)', (root / "Sources/DNSWire/Codes/RRType.swift").read_text())
    cases = re.search(r"enum InstanceField.*?\n}", (root / "Sources/HTTPAdmin/Instances/InstanceFields.swift").read_text(), re.S)[0]
    fields = [text or name for name, text in re.findall(r'case (\w+)(?: = "(\w+)")?', cases)]
    assert len(records) > 50 and len(fields) > 10, (records, fields)
    numbers = "[Tt][Yy][Pp][Ee](0|[1-9][0-9]{0,3}|[1-5][0-9]{4})"
    return {
        "x-record-types": "^(%s|[*]|%s)$" % ("|".join(anyCase(name) for name in sorted(set(records))), numbers),
        "x-field": "(%s)" % "|".join(fields),
    }


def read():
    known = words()
    text = (folder / "openapi.yaml").read_text()
    description = {name: value for name, value in yaml.safe_load(text).items() if not name.startswith("x-")}

    def filled(value):
        # A comma without quotes ends a text within braces, and what follows is a member without a value.
        assert value is not None, "an unquoted string contains a comma"
        if isinstance(value, dict):
            for key, part in value.items():
                assert part is not None, "%r has no value: quote the string that contains it" % key
            # Merged responses stand in the order of their numbers.
            keys = sorted(value) if value and all(re.fullmatch(r"\d{3}", str(key)) for key in value) else value
            return {key: filled(value[key]) for key in keys}
        if isinstance(value, list):
            return [filled(part) for part in value]
        if isinstance(value, str):
            for word, meaning in known.items():
                value = value.replace(word, meaning)
        return value

    return filled(description)


class Page:
    """The reference for people."""

    def __init__(self, description):
        self.description = description
        self.lines = []

    def found(self, value):
        while "$ref" in value:
            place = self.description
            for part in value["$ref"][2:].split("/"):
                place = place[part]
            value = place
        return value

    def kind(self, schema, isListed=False):
        """The type of a value, with a link where it has a section of its own. `isListed`: its members follow."""
        if "$ref" in schema:
            name = schema["$ref"].rsplit("/", 1)[1]
            own = self.found(schema)
            return "[%s](#%s)" % (name, name.lower()) if "properties" in own else self.kind(own)
        if "const" in schema:
            return "`%s`" % schema["const"]
        if "enum" in schema:
            return ", ".join("`%s`" % (value or '""') for value in schema["enum"])
        if "anyOf" in schema:
            return " or ".join(dict.fromkeys(self.kind(part) for part in schema["anyOf"]))
        kinds = schema.get("type", "any")
        kinds = [kind for kind in (kinds if isinstance(kinds, list) else [kinds]) if kind != "null"]
        if kinds == ["array"]:
            return "array of " + self.several(schema["items"], isListed)
        if kinds == ["object"] and schema.get("properties") and not isListed:
            return "object with %s" % ", ".join("`%s`: %s" % (name, self.kind(part)) for name, part in schema["properties"].items())
        if kinds == ["object"] and isinstance(schema.get("additionalProperties"), dict) and "properties" not in schema:
            return "map of " + self.several(schema["additionalProperties"], isListed)
        bounds = ""
        if "maxLength" in schema:
            bounds = ", at most %s bytes" % schema["maxLength"]
        elif "maximum" in schema:
            bounds = ", %s to %s" % (schema.get("minimum", 0), schema["maximum"])
        return " or ".join(kinds) + bounds

    def several(self, schema, isListed):
        kind = self.kind(schema, isListed)
        return re.sub(r"^(string|integer|number|object|array)\b", r"\1s", kind)

    @staticmethod
    def wrapped(text):
        return textwrap.wrap(text, 118, break_long_words=False, break_on_hyphens=False)

    def members(self, schema, path=""):
        for name, member in schema.get("properties", {}).items():
            required = "yes" if name in schema.get("required", []) else ""
            text = "" if "$ref" in member else member.get("description", "")
            kind = self.kind(member, isListed=True)
            if schema.get("additionalProperties") is False and "null" in member.get("type", []):
                kind += " or null"
            self.row("`%s%s`" % (path, name), kind, required, text)
            inner = member.get("items", member) if "$ref" not in member else {}
            if "$ref" not in inner and "properties" in inner:
                self.members(inner, "%s%s%s." % (path, name, "[]" if "items" in member else ""))

    def row(self, *cells):
        self.lines.append("| %s |" % " | ".join(cell.replace("|", "\\|") for cell in cells))

    def table(self, *titles):
        self.lines.append("")
        self.row(*titles)
        self.lines.append("|%s" % ("---|" * len(titles)))

    def text(self):
        about = self.description
        operations = [
            (path, method, {**operation, "parameters": item.get("parameters", []) + operation.get("parameters", [])})
            for path, item in about["paths"].items() for method, operation in item.items()
            if method in ("get", "put", "post", "patch", "delete") ]
        refusals = about["components"]["responses"]
        statuses = [set(operation["responses"]) for _, _, operation in operations]
        self.everywhere = sorted(set.intersection(*statuses) - {"200"})
        self.asked = sorted(set.intersection(*(own for own in statuses if "401" in own)) - {"200", *self.everywhere})
        self.lines += [
            "# HTTP API routes", "",
            "This page lists every route of the [HTTP API](http-api.md). `scripts/describe-api.py` generates it from the OpenAPI",
            "document that the server publishes at `/openapi.json`.", "",
            *self.wrapped(about["info"]["description"]),
            "", "Unless `--auth` is `none`, routes marked *Operators only* need",
            "[operator access](../guides/access-control.md#use-the-operator-token).",
        ]
        for tag in about["tags"]:
            self.lines += ["", "## " + tag["name"].capitalize(), "", tag["description"] + "."]
            for path, method, operation in operations:
                if tag["name"] in operation["tags"]:
                    self.operation(path, method, operation, about["paths"][path])
        self.lines += ["", "## Status codes", "", *self.wrapped(
            "Any route can return %s. Authenticated routes can also return %s. Other status codes are listed with their "
            "routes. The body of an error response is an [Error](#error)." % (", ".join(self.everywhere), ", ".join(self.asked)))]
        self.table("Status", "Meaning")
        seen = {}
        for _, _, operation in operations:
            for status, response in operation["responses"].items():
                if status >= "300" and "$ref" in response:
                    seen.setdefault((status, response["$ref"]), None)
        for status, reference in sorted(seen):
            self.row(status, refusals[reference.rsplit("/", 1)[1]]["description"])
        self.lines += ["", "## Objects"]
        for name, schema in about["components"]["schemas"].items():
            if "properties" not in schema:
                continue
            self.lines += ["", "### " + name]
            if "description" in schema:
                self.lines += ["", schema["description"] + "."]
            self.table("Field", "Type", "Always present" if schema.get("additionalProperties") is False else "Required", "Description")
            self.members(schema)
        return re.sub(r" +\n", "\n", "\n".join(self.lines)) + "\n"

    def operation(self, path, method, operation, item):
        self.lines += ["", "### %s %s" % (method.upper(), path), ""]
        remarks = [operation["summary"], item.get("description", "").rstrip("."), operation.get("description", "").rstrip(".")]
        text = ". ".join(remark for remark in remarks if remark) + "."
        if any("operators" in needed for needed in operation.get("security", [])):
            text += " *Operators only.*"
        self.lines += self.wrapped(text)
        if operation["parameters"]:
            self.table("Parameter", "In", "Type", "Description")
            for parameter in map(self.found, operation["parameters"]):
                needed = " (required)" if parameter.get("required") and parameter["in"] != "path" else ""
                self.row("`%s`%s" % (parameter["name"], needed), parameter["in"], self.kind(parameter["schema"]), parameter["description"])
        body = operation.get("requestBody")
        if body:
            content = body["content"]["application/json"]
            self.lines += ["", "Request body: %s." % self.kind(content["schema"])]
            example = content.get("example") or self.found(content["schema"]).get("example")
            if example:
                self.lines += ["", "```json", json.dumps(example), "```"]
        self.table("Status", "Body", "Description")
        for status, response in operation["responses"].items():
            own = self.found(response)
            schemas = [content.get("schema", {}) for content in own.get("content", {}).values()]
            if status < "300" or status == "304" or "$ref" not in response:
                self.row(status, ", ".join(self.kind(schema) for schema in schemas if schema), own["description"])
            elif status not in self.everywhere and status not in self.asked:
                self.row(status, "[Error](#error)", own["description"])


def main():
    description = read()
    files = {folder / "openapi.json": json.dumps(description, separators=(",", ":"), ensure_ascii=True)}
    files[root / "docs/reference/http-api-routes.md"] = Page(description).text()
    stale = [path for path, text in files.items() if not path.exists() or path.read_text() != text]
    if "--check" in sys.argv[1:]:
        for path in stale:
            print("%s is out of date: run make generate" % path.relative_to(root))
        return 1 if stale else 0
    for path in stale:
        path.write_text(files[path])
    return 0


if __name__ == "__main__":
    sys.exit(main())
