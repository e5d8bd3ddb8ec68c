#!/usr/bin/env python3
"""lint.py [COUNTS]: lints the Python and shell files of the repository, and type-checks the Python source.

Runs ruff on Python files, mypy on those that are not tests, and shellcheck on shell files. Files listed in
scripts/lint-exempt.txt are skipped. Writes "passed failed skipped" to the file COUNTS if one is given.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# Created by scripts/lint.sh.
TOOLS = ROOT / ".build/lint/bin"
EXEMPTIONS = "scripts/lint-exempt.txt"
SUFFIXES = {".py": "python", ".pyi": "python", ".sh": "shell", ".bash": "shell"}
SHEBANGS = {"python": re.compile(rb"#!.*\bpython"), "shell": re.compile(rb"#!.*\b(ba|da)?sh\b")}


def repository_files(root: Path) -> list[str]:
    """Every file outside build output and virtual environments. Does not need git, so it works in a source archive."""
    found: list[str] = []
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = [name for name in subfolders if not is_generated(Path(folder, name))]
        found += [str(Path(folder, name).relative_to(root)) for name in names if Path(folder, name).is_file()]
    return sorted(found)


def is_generated(folder: Path) -> bool:
    return folder.name == ".git" or folder.name.startswith(".build") or (folder / "pyvenv.cfg").exists()


def language(path: Path) -> str | None:
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        first_line = file.readline(200)
    return next((name for name, shebang in SHEBANGS.items() if shebang.match(first_line)), None)


def is_test(path: str) -> bool:
    return path.startswith("Tests/") or path.endswith("_test.py")


def files_by_tool(root: Path) -> dict[str, list[str]]:
    lines = (root / EXEMPTIONS).read_text().splitlines()
    exempt = {line for line in lines if line and not line.startswith("#")}
    exempt_folders = tuple(line for line in exempt if line.endswith("/"))
    files = [path for path in repository_files(root) if path not in exempt and not path.startswith(exempt_folders)]
    languages = {path: language(root / path) for path in files}
    python = [path for path in files if languages[path] == "python"]
    return {
        "ruff": python,
        "mypy": [path for path in python if not is_test(path)],
        "shellcheck": [path for path in files if languages[path] == "shell"],
    }


def lint(root: Path) -> dict[str, bool]:
    """Runs each tool that has files to check, and returns whether it passed."""
    options = {
        "ruff": ["check", "--quiet", "--no-cache", "--config", str(ROOT / "scripts/ruff.toml")],
        "mypy": ["--config-file", str(ROOT / "scripts/mypy.ini")],
        "shellcheck": ["--external-sources"],
    }
    results = {}
    for tool, files in files_by_tool(root).items():
        if files:
            run = subprocess.run([TOOLS / tool, *options[tool], *files], cwd=root, capture_output=True, text=True)
            results[tool] = run.returncode == 0
            print(f"{run.stdout}{run.stderr}{'ok  ' if results[tool] else 'FAIL'} {tool}: {len(files)} checked")
    return results


def main() -> int:
    results = list(lint(ROOT).values())
    passed, failed = results.count(True), results.count(False)
    if len(sys.argv) > 1:
        Path(sys.argv[1]).write_text(f"{passed} {failed} 0\n")
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
