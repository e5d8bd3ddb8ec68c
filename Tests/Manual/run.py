#!/usr/bin/env python3
"""Runs the commands in the manual and checks its links. See README.md in this directory."""

import argparse
import os
import shutil
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True

import links  # noqa: E402
import pages  # noqa: E402
import shell  # noqa: E402

ROOT = Path(__file__).resolve().parents[2]
# A debug build needs most of a CPU second to start a server, so more would only slow each page down.
PARALLEL_PAGES = 4


def runnable_pages():
    others = ["README.md", "docs/start/getting-started.md", "docs/reference/manual-cluster.md"]
    return [*(ROOT / name for name in others), *sorted(ROOT.glob("docs/guides/*.md"))]


def run_page(page, regdns):
    """Raises PageError at the first command that does not behave as the page shows."""
    text = page.read_text()
    commands = pages.commands(text)
    if not commands:
        if not pages.NOT_RUN.search(text):
            raise pages.PageError(1, "no command to run; add one, or state why with <!-- not run: REASON -->")
        return
    with tempfile.TemporaryDirectory(prefix="regdns-manual-") as scratch:
        session = shell.Shell(Path(scratch), ROOT, regdns)
        try:
            for command, following in zip(commands, [*commands[1:], None], strict=True):
                session.check(command, status_is_shown=following is not None and "$?" in following.text)
        finally:
            session.close()


def page_result(page, regdns):
    start = time.monotonic()
    try:
        run_page(page, regdns)
    except pages.PageError as error:
        return False, f"FAIL {os.path.relpath(page, ROOT)}:{error.line}: {error}"
    return True, f"ok   {os.path.relpath(page, ROOT)} ({time.monotonic() - start:.1f} s)"


def link_results(files):
    for file in files:
        try:
            errors = links.errors(file, ROOT)
        except pages.PageError as error:
            errors = [(error.line, str(error))]
        name = os.path.relpath(file, ROOT)
        yield from ((False, f"FAIL {name}:{line}: {message}") for line, message in errors)
        if not errors and file.suffix == ".md":
            yield True, f"ok   links in {name}"


def results(options):
    chosen = [page.resolve() for page in options.pages]
    yield from link_results(chosen or links.repository_files(ROOT))
    if options.links_only:
        return
    # Pages outside the repository are run too, which is useful for drafts.
    to_run = [page for page in chosen if page in runnable_pages() or ROOT not in page.parents]
    regdns = Path(options.regdns).resolve()
    with ThreadPoolExecutor(PARALLEL_PAGES) as pool:
        yield from pool.map(lambda page: page_result(page, regdns), to_run if chosen else runnable_pages())


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pages", nargs="*", type=Path, help="check only these pages")
    parser.add_argument("--regdns", default=os.environ.get("REGDNS") or shutil.which("regdns"), help="binary to test")
    parser.add_argument("--links-only", action="store_true", help="do not run commands")
    parser.add_argument("--check", action="store_true", help="only check that namespaces can be created")
    options = parser.parse_args()
    if missing := [str(page) for page in options.pages if not page.is_file()]:
        parser.error(f"no such page: {', '.join(missing)}")
    if not options.links_only and (error := shell.isolation_error()):
        sys.exit(f"cannot create network, mount and PID namespaces: {error}")
    if options.check:
        return 0
    if not options.links_only and not options.regdns:
        parser.error("set REGDNS or --regdns to the binary to test")
    outcomes = []
    for passed, report in results(options):
        print(report, flush=True)
        outcomes.append(passed)
    print(f"{outcomes.count(True)} passed, {outcomes.count(False)} failed")
    return 0 if all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
