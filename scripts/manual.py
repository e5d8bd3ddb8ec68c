#!/usr/bin/env python3
"""manual.py BINARY FOLDER DATE: writes the pages regdns(1) and regdns.yaml(5) into FOLDER, from what the binary says of
its own command line."""
import collections
import json
import pathlib
import re
import subprocess
import sys

COMMANDS_END = r"""
.SH EXIT STATUS
.TP
.B 0
Success.
.TP
.B 1
Nothing was found, the server rejected the request, or the node is not ready (\fBstatus\fR and \fBready\fR).
.TP
.B 2
The command line or the configuration is invalid.
.TP
.B 3
The server is unreachable.
.PP
\fBregdns run\fR exits with the status of its program.
.SH ENVIRONMENT
.TP
.B REGDNS_SERVER
The default for \fB\-\-server\fR.
.TP
.B REGDNS_TOKEN
The default for \fB\-\-token\fR.
.TP
.BR REGDNS_CACERT ", " REGDNS_CERT ", " REGDNS_KEY
The defaults for \fB\-\-cacert\fR, \fB\-\-cert\fR and \fB\-\-key\fR.
.TP
.B REGDNS_CONFIG
The server's configuration file.
.PP
Every server setting can also be set with an environment variable; see
.BR regdns.yaml (5).
.SH FILES
.TP
.I /etc/regdns/regdns.yaml
Configuration of the systemd service.
.TP
.I /var/lib/regdns
Data directory of the systemd service.
.SH SEE ALSO
.BR regdns.yaml (5),
.BR dig (1),
.BR systemctl (1)
"""

SETTINGS_END = r"""
.SH SEE ALSO
.BR regdns (1)
"""


def text(words):
    """As it is printed: nothing in it is a request or an escape."""
    words = " ".join((words or "").split()).replace("\\", "\\e").replace("…", "...").replace("-", "\\-")
    return re.sub(r"^([.'])", r"\\&\1", words)


def paragraph(words):
    """Blank lines separate paragraphs. Indented lines are commands, which are not filled."""
    blocks = []
    for block in (words or "").split("\n\n"):
        lines = [line for line in block.split("\n") if line.strip()]
        if lines[:1] == ["EXAMPLES:"]:
            examples = "\n".join(text(line).replace("'", "\\(aq") for line in lines[1:])
            blocks.append(f"Examples:\n.RS\n.nf\n{examples}\n.fi\n.RE")
        elif lines:
            blocks.append("\n.br\n".join(text(line) for line in lines))
    return "\n.PP\n".join(blocks)


def heading(section, name, abstract, date, version):
    return f""".TH {name.upper()} {section} {date} "regdns {version}" "regdns"
.nh
.ad l
.SH NAME
{text(name)} \\- {text(abstract)}
"""


def shown(arguments, kinds):
    return [
        one for one in arguments or []
        if one.get("shouldDisplay", True) and one["kind"] in kinds
        and (one.get("preferredName") or {}).get("name") not in ("help", "version")
    ]


def flag(argument):
    names = sorted(argument.get("names") or [], key=lambda name: name["kind"] != "short")
    written = ", ".join(
        "\\fB" + text(("--" if name["kind"] == "long" else "-") + name["name"]) + "\\fR" for name in names)
    value = argument.get("valueName")
    return written + (f" \\fI{text(value)}\\fR" if argument["kind"] == "option" and value else "")


def is_command(argument):
    """Whether the argument is another program's command line, which follows all options."""
    return argument.get("parsingStrategy") == "postTerminator"


def operand(argument):
    value = f"\\fI{text(argument['valueName'])}\\fR" + (" ..." if argument.get("isRepeating") else "")
    if is_command(argument):
        return f"\\-\\- {value}"
    return f"[{value}]" if argument.get("isOptional") else value


def entry(name, words):
    return f".TP\n{name}\n{text(words) or text('No description.')}\n"


def leaves(command, path=()):
    """The commands that do something, with the words that call them."""
    below = [one for one in command.get("subcommands") or [] if one["commandName"] != "help"]
    if not below:
        yield command, path
    for one in below:
        yield from leaves(one, (*path, one["commandName"]))


def is_setting(argument):
    """Whether the argument is a server setting. Client commands have only the sections named here."""
    return argument.get("sectionTitle") not in (None, "Server", "Health checks")


def own_flags(command):
    return [one for one in shown(command.get("arguments"), ("option", "flag")) if not is_setting(one)]


def command_page(command, path, shared):
    has_settings = any(is_setting(one) for one in command.get("arguments") or [])
    flags = own_flags(command)
    operands = shown(command.get("arguments"), ("positional",))
    synopsis = " ".join(
        ["\\fB" + text(" ".join(["regdns", *path])) + "\\fR", *(operand(one) for one in operands if not is_command(one)),
         *(["[\\fIoptions\\fR]"] if flags or has_settings else []),
         *(operand(one) for one in operands if is_command(one))])
    page = f".SS {synopsis}\n{paragraph(command.get('abstract'))}\n"
    # What is said of all settings is said in their own page.
    if command.get("discussion") and not has_settings:
        page += f".PP\n{paragraph(command['discussion'])}\n"
    elif "EXAMPLES:" in (command.get("discussion") or ""):
        page += f".PP\n{paragraph(command['discussion'][command['discussion'].index('EXAMPLES:'):])}\n"
    page += "".join(entry(f"\\fI{text(one['valueName'])}\\fR", one["abstract"]) for one in operands if one.get("abstract"))
    entries = [entry(flag(one), one.get("abstract")) for one in flags]
    page += "".join(one for one in entries if one not in shared)
    if has_settings:
        page += ".PP\nEvery setting in\n.BR regdns.yaml (5)\nis available as a flag.\n"
    return page


def commands(root, date, version):
    abstract = root["abstract"].rstrip(".")
    verbs = list(leaves(root))
    entries = collections.Counter(entry(flag(one), one.get("abstract")) for verb, _ in verbs for one in own_flags(verb))
    # What most of them take is said once.
    shared = [one for one, count in entries.items() if count > len(verbs) / 2]
    return (
        heading(1, "regdns", abstract[0].lower() + abstract[1:], date, version)
        + ".SH SYNOPSIS\n.B regdns\n.I command\n.RI [ options ]\n"
        + f".SH DESCRIPTION\n{paragraph(root.get('discussion'))}\n.SH COMMANDS\n"
        + "".join(command_page(verb, path, shared) for verb, path in verbs)
        + ".SH CLIENT OPTIONS\nThese options apply to every command that connects to a server.\n" + "".join(shared) + COMMANDS_END.lstrip("\n"))


def settings(serve, date, version):
    page = heading(5, "regdns.yaml", "regdns configuration file", date, version)
    page += f".SH DESCRIPTION\n{paragraph(serve.get('discussion'))}\n.PP\n"
    page += "The file is YAML. Its keys are the names below, and a key can be split into nested keys at any dash.\n"
    title = None
    for one in shown(serve["arguments"], ("option", "flag")):
        if not is_setting(one):
            continue
        if one["sectionTitle"] != title:
            title = one["sectionTitle"]
            page += f".SH {text(title).upper()}\n"
        value = one["valueName"] if one["kind"] == "option" else "BOOL"
        page += entry(f"\\fB{text(one['preferredName']['name'])}\\fR: \\fI{text(value)}\\fR", one["abstract"])
    return page + SETTINGS_END.lstrip("\n")


def main():
    binary, folder, date = sys.argv[1], pathlib.Path(sys.argv[2]), sys.argv[3]
    ask = lambda flag: subprocess.run([binary, flag], check=True, capture_output=True, text=True, timeout=60).stdout
    version = ask("--version").split()[-1]
    root = json.loads(ask("--experimental-dump-help"))["command"]
    serve = next(one for one in root["subcommands"] if one["commandName"] == "serve")
    for name, page in (
        ("man1/regdns.1", commands(root, date, version)), ("man5/regdns.yaml.5", settings(serve, date, version))
    ):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(page, encoding="utf-8")


if __name__ == "__main__":
    main()
