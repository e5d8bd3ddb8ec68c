"""Renders the generated parts of the reference pages as Markdown, for describe-program.py.

Each `..._blocks` function returns the blocks of one page, by the name in their markers.
"""

import itertools
import re
import textwrap
from collections.abc import Iterable, Iterator
from typing import Any

from program_metrics import Metric

JSON = dict[str, Any]

# In help text: a quoted command, a flag with its value, or a word with a character that prose does not have.
CODE = re.compile(
    r"(?<!\w)'([^']+)'(?!\w)"
    r"|(?<![^\s(])(--[a-z*-]*[a-z*](?: (?:etcd|jwt|never|table|trusted)\b)?"
    r"|(?:/|[^\s(]*(?:[_*<\[{@#=]|://|:[A-Z]))(?:[^\s()]*[^\s().,;:])?)"
)
# The notes that SettingSpec.fullHelp appends to a setting's help.
SETTING_NOTES = re.compile(r"(?P<help>.*?)(?: \((?:default: (?P<default>.*?))?(?:; )?(?P<reloadable>reloadable)?\))?")
# The option groups that several commands share, by their title in the help and their heading in cli.md.
SHARED_OPTIONS = {"Server": "client options", "Health checks": "check options"}

# The blocks of metrics.md, each with the prefixes of its metrics after `regdns_`. The longest prefix applies.
METRIC_SECTIONS = {
    "server": "build ready process memory listener setting",
    "registry": "registry history",
    "health": "health check",
    "sources": "catalog ssdp",
    "sites": "site",
    "traffic": "traffic",
    "webhooks": "webhook",
    "dns": "dns",
    "encrypted dns": "dns_tls dns_https",
    "dnssec": "dnssec zone_signature",
    "updates": "tsig update",
    "transfers": "transfer notify",
    "hosts": "hosts blocklist",
    "kubernetes": "kubernetes",
    "forwarding": "forward",
    "http": "http tls traces tokens passwords credentials namespace_rate dashboard api",
    "etcd": "etcd grpc",
    "eureka": "eureka",
    "consul": "consul",
    "data": "data",
    "gossip": "gossip invitations",
    "replication": "replication",
    "etcd store": "etcd_wide",
}
# Labels whose values depend on the configuration or the traffic, as `label` or `metric prefix:label`. All other labels
# have a sample for each possible value.
OPEN_LABELS = """
    code compiler file method namespace node operation secondary server service version webhook zone
    regdns_catalog_:source regdns_credentials_end_:kind regdns_site_:peer regdns_etcd_handshakes_failed_total:event
    regdns_setting_:peer regdns_setting_:setting
""".split()


def prose(text: str) -> str:
    return CODE.sub(lambda match: f"`{match[1] or match[2]}`", text)


def paragraph(text: str) -> str:
    return textwrap.fill(text, 120, break_long_words=False, break_on_hyphens=False)


def table(titles: str, rows: Iterable[Iterable[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in [titles.split(), *rows]]
    return "\n".join([lines[0], "|" + "---|" * len(titles.split()), *lines[1:]])


def code_list(values: Iterable[str]) -> str:
    return ", ".join(f"`{value}`" for value in values)


def arguments(command: JSON) -> list[JSON]:
    """The arguments that --help shows, except those that every command has."""
    shown = [argument for argument in command["arguments"] if argument["shouldDisplay"]]
    return [argument for argument in shown if argument.get("preferredName", {}).get("name") not in ("help", "version")]


def spelling(argument: JSON) -> str:
    if argument["kind"] == "positional":
        return str(argument["valueName"])
    flag = f"--{argument['preferredName']['name']}"
    return f"{flag} {argument['valueName']}" if argument["kind"] == "option" else flag


def configuration_blocks(root: JSON) -> dict[str, str]:
    serve = next(command for command in root["subcommands"] if command["commandName"] == "serve")
    settings = [argument for argument in arguments(serve) if "sectionTitle" in argument]
    sections, reloadable = [], []
    for title, section in itertools.groupby(settings, lambda setting: setting["sectionTitle"]):
        rows, flags = [], []
        for setting in section:
            notes = SETTING_NOTES.fullmatch(setting["abstract"])
            assert notes
            default = notes["default"] or ""
            is_literal = re.fullmatch(r"\S+", default) and default not in ("all", "loopback", "none")
            rows.append(
                [f"`{spelling(setting)}`", f"`{default}`" if is_literal else prose(default), prose(notes["help"])]
            )
            flags += [spelling(setting).split()[0]] if notes["reloadable"] else []
        sections += [f"## {title}", table("Flag Default Description", rows)]
        reloadable += [[title, code_list(flags)]] if flags else []
    return {"settings": "\n\n".join(sections), "reloadable": table("Area Settings", reloadable)}


def commands(parent: JSON, path: str = "") -> Iterator[tuple[str, JSON]]:
    """The commands that have no subcommands, each with its full name."""
    for command in parent["subcommands"]:
        if command.get("subcommands"):
            yield from commands(command, f"{path}{command['commandName']} ")
        elif command["commandName"] != "help":
            yield path + command["commandName"], command


def argument_table(listed: list[JSON]) -> str:
    rows = []
    for argument in listed:
        text, name = prose(argument["abstract"]), spelling(argument)
        if name.startswith("--no-") and name.replace("no-", "", 1) in map(spelling, listed):
            text = f"Turn off `--{name.removeprefix('--no-')}`."
        if "allValues" in argument and "|" not in name:
            text += f" One of {code_list(argument['allValues'])}."
        if "defaultValue" in argument:
            text += f" The default is `{argument['defaultValue']}`."
        rows.append([f"`{name}`", text])
    return table("Argument Description", rows)


def synopsis(name: str, own: list[JSON]) -> str:
    words = [f"regdns {name} [OPTIONS]"]
    for argument in own:
        if argument["parsingStrategy"] == "postTerminator":
            words.append(f"-- {spelling(argument)} ...")
        elif not argument["isOptional"]:
            words.append(spelling(argument))
        elif argument["kind"] == "positional":
            words.append(f"[{spelling(argument)}]")
    return " ".join(words)


def link(heading: str) -> str:
    return f"[{heading}](#{heading.replace(' ', '-')})"


def command_section(name: str, command: JSON) -> str:
    own = [argument for argument in arguments(command) if "sectionTitle" not in argument]
    groups = {argument["sectionTitle"] for argument in arguments(command) if "sectionTitle" in argument}
    discussion, _, examples = command["discussion"].partition("EXAMPLES:\n")
    shared = [link(heading) for title, heading in SHARED_OPTIONS.items() if title in groups]
    if groups - SHARED_OPTIONS.keys():
        shared.append("[server settings](configuration.md)")
    parts = [f"### {name}", f"`{synopsis(name, own)}`", prose(command["abstract"])]
    parts += [paragraph(prose(text)) for text in discussion.split("\n\n") if text]
    parts += [argument_table(own)] if own else []
    parts += [f"The command takes the {' and the '.join(shared)}."] if shared else []
    return "\n\n".join([*parts, f"```sh\n{textwrap.dedent(examples)}\n```"])


def cli_blocks(root: JSON) -> dict[str, str]:
    listed = dict(commands(root))
    summaries = [[link(name), prose(command["abstract"])] for name, command in listed.items()]
    blocks = {"summary": table("Command Description", summaries)}
    blocks["commands"] = "\n\n".join(command_section(name, command) for name, command in listed.items())
    for title, heading in SHARED_OPTIONS.items():
        blocks[heading] = argument_table([one for one in arguments(listed["add"]) if one.get("sectionTitle") == title])
    return blocks


def metric_section(metric: Metric) -> str:
    name = metric.name.removeprefix("regdns_")
    if name.startswith("store_"):
        return f"{metric.store} store"
    prefixes = {prefix: section for section, listed in METRIC_SECTIONS.items() for prefix in listed.split()}
    matching = [prefix for prefix in prefixes if name.startswith(prefix)]
    if not matching:
        raise SystemExit(f"add a prefix of {metric.name} to METRIC_SECTIONS in {__file__}")
    return prefixes[max(matching, key=len)]


def label_text(metric: Metric, label: str) -> str:
    rules = [entry.rpartition(":") for entry in OPEN_LABELS]
    is_open = any(label == name and metric.name.startswith(prefix) for prefix, _, name in rules)
    return f"`{label}`" if is_open else f"`{label}`: {code_list(metric.labels[label])}"


def metrics_blocks(metrics: list[Metric]) -> dict[str, str]:
    sections: dict[str, list[list[str]]] = {}
    for metric in sorted(metrics, key=lambda metric: metric.name):
        labels = "; ".join(label_text(metric, label) for label in metric.labels)
        row = [f"`{metric.name}`", metric.type, labels, prose(metric.help)]
        sections.setdefault(metric_section(metric), []).append(row)
    return {name: table("Metric Type Labels Description", rows) for name, rows in sections.items()}
