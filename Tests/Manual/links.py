"""Checks relative links, images and anchors in Markdown files, and the pages that other files name."""

import functools
import os
import re
from pathlib import Path
from urllib.parse import unquote

import pages

LINK = re.compile(r"\]\(<?([^)\s>]+)|^ *\[[^\]^]+\]: +(\S+)|\b(?:href|src)=\"([^\"]+)\"")
# Not preceded by a slash: that would be part of a URL or of another project's path.
PAGE_PATH = re.compile(r"(?<![\w/.-])docs/[\w/-]+\.md(?:#[\w-]+)?")


def repository_files(root):
    """Does not need git, so it works in a source archive."""
    for directory, subdirectories, names in os.walk(root):
        subdirectories[:] = [name for name in subdirectories if not is_generated(Path(directory, name))]
        yield from (Path(directory, name) for name in sorted(names) if Path(directory, name).is_file())


def is_generated(directory):
    return directory.name.startswith((".git", ".build", "__pycache__")) or (directory / "pyvenv.cfg").exists()


@functools.cache
def anchors(page):
    """The anchors that GitHub generates for a page's headings, and those written in HTML."""
    found = set()
    for _, line in pages.split(page.read_text())[0]:
        found.update(re.findall(r"<a (?:id|name)=\"([^\"]+)\"", line))
        if heading := re.match(r"#{1,6} +(.*)", line):
            title = re.sub(r"\]\([^)]*\)", "", heading[1].strip())
            anchor = slug = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            repeats = 0
            while anchor in found:
                repeats += 1
                anchor = f"{slug}-{repeats}"
            found.add(anchor)
    return found


def target_error(link, directory, source):
    path, _, anchor = unquote(link).partition("#")
    target = directory / path if path else source
    if not target.exists():
        return f"broken link {link}: no such file"
    try:
        if anchor and target.suffix == ".md" and anchor not in anchors(target.resolve()):
            return f"broken link {link}: no such heading"
    except pages.PageError as error:
        return f"cannot check link {link}: line {error.line} of the target: {error}"
    return None


def errors(file, root):
    """Returns (line number, message) for each broken reference in a file."""
    text = file.read_text(errors="replace")
    references = []
    if file.suffix == ".md":
        for number, line in pages.split(text)[0]:
            for link in LINK.finditer(re.sub(r"(`+).*?\1", "", line)):
                if not re.match(r"[a-z][a-z0-9+.-]*:|//", link[link.lastindex]):
                    references.append((number, link[link.lastindex], file.parent))
    elif "docs/" in text:
        for number, line in enumerate(text.splitlines(), 1):
            references += [(number, path, root) for path in PAGE_PATH.findall(line)]
    checked = [(number, target_error(link, directory, file)) for number, link, directory in references]
    return [(number, error) for number, error in checked if error]
