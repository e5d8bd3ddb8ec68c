"""Checks that the manual's test fails when a page is wrong."""

import os
import sys
import tempfile
from pathlib import Path

import links
import output
import pages
import run
import shell

OUTPUTS = [
    ("web 34fb7708039c7b99 29s", "web  0000111122223333  1m30s", True),
    ("at 2026-01-01T00:00:00Z: 1.5 MiB", "at 2027-02-03T04:05:06.7Z: 900 KiB", True),
    ("a\n...\nd", "a\nb\nc\nd", True),
    ("wrote ... to disk", "wrote /tmp/x to disk", True),
    ("10.0.0.7:80", "10.0.0.8:80", False),
    ("HTTP/1.1 200 OK", "HTTP/1.1 201 OK", False),
    ("200", "401", False),
    ("healthy", "unhealthy", False),
    ("a", "a\nb", False),
    ("a\n...\nd", "a\nb", False),
    ("", "a", False),
]
# A page, and the line at which it fails.
PAGES = [
    ("```console\n$ cat >f <<END\n$ a\nEND\n$ wc -l <f\n1\n```", None),
    ("```console\n$ test -t 1 && seq 5000\n1\n...\n$ false\n```", 5),
    ("```console\n$ x=1\n$ echo \\\n  $x\n1\n$ false\n$ echo $?\n1\n```", None),
    ("```console\n$ true\n$ false\n```", 3),
    ("```console\n$ echo a\nb\n```", 2),
    ("```sh\nfalse\ntrue\n```", 2),
    ("```sh\nexit\n```", 2),
    ("```sh\nfalse || true\nsleep 600 &\n```", None),
    ("<!-- retry -->\n```console\n$ echo x >>f; wc -l <f\n2\n```", None),
    ("<!-- not run: needs root -->\n```sh\nfalse\n```", None),
    ("<!-- not run: needs root -->\nText.\n```sh\nfalse\n```", 4),
    ("```bash\nfalse\n```", 1),
    ("# No commands", 1),
]
LINKS = """# A `b`, c
# A `b`, c
[ok](#a-b-c) [ok](page.md#a-b-c-1) [ok](https://example.test/x) `[ok](in-code.md)`
[broken](#a)
![broken](missing.png)
"""


def failing_line(page, text):
    page.write_text(text)
    try:
        run.run_page(page, Path(os.devnull))
    except pages.PageError as error:
        return error.line
    return None


def checks(page):
    for shown, actual, expected in OUTPUTS:
        yield (shown, actual), output.matches(shown.splitlines(), actual.splitlines()) == expected
    page.write_text(LINKS)
    yield "links", [line for line, _ in links.errors(page, page.parent)] == [4, 5]
    if not shell.isolation_error():
        for text, line in PAGES:
            yield text, failing_line(page, text) == line


with tempfile.TemporaryDirectory() as directory:
    results = list(checks(Path(directory, "page.md")))
failures = [name for name, passed in results if not passed]
for name in failures:
    print(f"FAIL {name!r}")
print(f"{len(results) - len(failures)} passed, {len(failures)} failed")
sys.exit(bool(failures))
