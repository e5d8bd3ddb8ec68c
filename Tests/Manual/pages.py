"""Parses a Markdown page into prose, code blocks and the commands to run."""

import re
import subprocess
from dataclasses import dataclass, field

FENCE = re.compile(r"( *)(`{3,}|~{3,}) *([^`\s]*)[^`]*$")
NOT_RUN = re.compile(r"<!-- *not run: *\S.*-->")
RETRY = re.compile(r"<!-- *retry *-->")
SHELL_ALIASES = {"bash", "shell", "zsh", "shell-session"}


class PageError(Exception):
    def __init__(self, line, message):
        super().__init__(message)
        self.line = line


@dataclass
class Block:
    line: int  # of the opening fence
    language: str
    marker: str  # the last non-empty line before the block
    lines: list[str] = field(default_factory=list)


@dataclass
class Command:
    line: int
    text: str
    expected: list[str] | None  # None for a `sh` block, whose output is not compared
    retry: bool

    @property
    def in_background(self):
        last = re.sub(r"\s+#.*", "", self.text.splitlines()[-1]).strip()
        return last.endswith("&") or last == "make run"


def split(text):
    """Returns the prose as (line number, text) pairs, and the fenced code blocks."""
    prose, blocks, marker = [], [], ""
    lines = enumerate(text.splitlines(), 1)
    for number, line in lines:
        fence = FENCE.match(line)
        if not fence:
            prose.append((number, line))
            marker = line.strip() or marker
            continue
        indent, ticks, language = fence.groups()
        block = Block(number, language, marker)
        for _, inner in lines:
            if re.fullmatch(rf"{ticks}{ticks[0]}*", inner.strip()):
                break
            block.lines.append(inner.removeprefix(indent))
        else:
            raise PageError(number, "the code block is not closed")
        blocks.append(block)
        marker = ""
    return prose, blocks


def commands(text):
    found = []
    for block in split(text)[1]:
        if NOT_RUN.fullmatch(block.marker):
            continue
        retry = bool(RETRY.fullmatch(block.marker))
        if block.language in SHELL_ALIASES:
            raise PageError(block.line, f"use 'sh' or 'console' instead of '{block.language}', so that the block runs")
        if block.language == "sh" and block.lines:
            found.append(Command(block.line + 1, "\n".join(block.lines), None, retry))
        elif block.language == "console":
            found += console_commands(block, retry)
    return found


def console_commands(block, retry):
    found, continues = [], False
    for number, line in enumerate(block.lines, block.line + 1):
        if continues:
            found[-1].text += "\n" + line
        elif line.startswith("$ "):
            found.append(Command(number, line[2:], [], retry))
        elif found:
            found[-1].expected.append(line)
            continue
        else:
            raise PageError(number, "a console block must start with a command after '$ '")
        continues = not is_complete(found[-1].text)
    if continues:
        raise PageError(found[-1].line, "the command is not valid bash")
    return found


def is_complete(command):
    if command.endswith("\\"):
        return False
    # An unterminated here-document is only a warning.
    check = subprocess.run(["bash", "-n"], input=command + "\n", capture_output=True, text=True, timeout=30)
    return check.returncode == 0 and "here-document" not in check.stderr
