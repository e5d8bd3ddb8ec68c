#!/usr/bin/env python3
"""Generates the parts of docs/reference that describe the program: settings, commands and metrics.

The text comes from the binary's help and its /metrics page. It replaces whatever is between
`<!-- generated: NAME -->` and `<!-- end generated -->`. Needs openssl.
"""

import argparse
import difflib
import json
import re
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True

import program_metrics  # noqa: E402
import program_pages  # noqa: E402

ROOT = Path(__file__).resolve().parent.parent
BLOCK = re.compile(r"^<!-- generated: ([^\n]+) -->\n.*?^<!-- end generated -->$", re.MULTILINE | re.DOTALL)


def generate(binary: Path) -> dict[str, dict[str, str]]:
    """Returns the blocks of each page."""
    dump = subprocess.run([binary, "--experimental-dump-help"], env={}, check=True, stdout=subprocess.PIPE, timeout=60)
    root = json.loads(dump.stdout)["command"]
    metrics = program_metrics.collect(binary, ROOT / "Sources")
    return {
        "docs/reference/configuration.md": program_pages.configuration_blocks(root),
        "docs/reference/cli.md": program_pages.cli_blocks(root),
        "docs/reference/metrics.md": program_pages.metrics_blocks(metrics),
    }


def fill(page: str, text: str, blocks: dict[str, str]) -> str:
    if unpaired := set(BLOCK.findall(text)) ^ blocks.keys():
        raise SystemExit(f"{page}: the markers and the generated blocks differ in {sorted(unpaired)}")
    return BLOCK.sub(
        lambda match: f"<!-- generated: {match[1]} -->\n\n{blocks[match[1]]}\n\n<!-- end generated -->", text
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, help="a debug or release build of regdns")
    parser.add_argument("--check", action="store_true", help="print the differences instead of writing the pages")
    options = parser.parse_args()
    stale = 0
    pages = generate(options.binary.resolve())
    for page, blocks in pages.items():
        old = (ROOT / page).read_text(encoding="utf-8")
        new = fill(page, old, blocks)
        if new != old and options.check:
            stale += 1
            print(
                *difflib.unified_diff(old.splitlines(), new.splitlines(), page, "generated", n=0, lineterm=""), sep="\n"
            )
            print(f"FAIL {page} is out of date: run make generate")
        elif new != old:
            (ROOT / page).write_text(new, encoding="utf-8")
            print(f"wrote {page}")
    if options.check:
        print(f"{len(pages) - stale} passed, {stale} failed")
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
