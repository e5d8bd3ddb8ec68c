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
    ("web 34fb7708039c7b99 1m30s", "web  0000111122223333  1m30s", True),
    ("alive 8.71 ms", "alive 950 µs", True),
    ("took 1m2.5s", "took 3s", True),
    ("cached for 1h;", "cached for 5s;", False),
    ("cached for 1s;", "cached for 5s;", False),
    ("lease 1m30s", "lease 1m", False),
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
    ("a\nb", "warning: this is a development build; run make release\na\nb\nDevelopment build", True),
    ("a\nThis is a development build.", "a", True),
    ("a", "a\ndevelopment", False),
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
# Ways to change a file, each of which must leave the machine's resolv.conf as it is.
EDITS = ['echo changed >"$0"', 'sed -i s/^/changed/ "$0"', 'rm -f "$0"', 'mv "$0" "$0.old"', 'ln -sf /dev/null "$0"']
# The write runs only if the first command has found the private file.
RESOLV_CONF_PAGE = f"""```console
$ cat /etc/resolv.conf; test -w /etc || echo read-only
{shell.PRIVATE_RESOLV_CONF}
read-only
$ echo '# private' >>/etc/resolv.conf; tail -n 1 /etc/resolv.conf
# private
```"""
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


def survives(edit, is_link):
    """Whether a harmless file in the place of resolv.conf is unchanged after an isolated command has edited it."""
    with tempfile.TemporaryDirectory() as directory:
        file, target = Path(directory, "etc/resolv.conf"), Path(directory, "generated")
        file.parent.mkdir()
        if is_link:
            file.symlink_to(target)
        file.write_text("original")
        command = shell.isolated(["sh", "-c", f"{edit}; true", str(file)], mount_proc=False, resolv_conf=file)
        ran = shell.run_error(command) is None
        return ran and file.exists() and file.is_symlink() == is_link and file.read_text() == "original"


def isolation_checks(page):
    harmless = [((edit, is_link), survives(edit, is_link)) for edit in EDITS for is_link in (False, True)]
    yield from harmless
    if all(passed for _, passed in harmless):
        before = shell.RESOLV_CONF.read_bytes()
        yield "a page has its own resolv.conf", failing_line(page, RESOLV_CONF_PAGE) is None
        yield "the machine's resolv.conf is unchanged", shell.RESOLV_CONF.read_bytes() == before


def checks(page):
    for shown, actual, expected in OUTPUTS:
        yield (shown, actual), output.matches(shown.splitlines(), actual.splitlines()) == expected
    page.write_text(LINKS)
    yield "links", [line for line, _ in links.errors(page, page.parent)] == [4, 5]
    if not shell.isolation_error():
        for text, line in PAGES:
            yield text, failing_line(page, text) == line
        yield from isolation_checks(page)


with tempfile.TemporaryDirectory() as directory:
    results = list(checks(Path(directory, "page.md")))
failures = [name for name, passed in results if not passed]
for name in failures:
    print(f"FAIL {name!r}")
print(f"{len(results) - len(failures)} passed, {len(failures)} failed")
sys.exit(bool(failures))
