#!/usr/bin/env python3
"""Tests which files lint.py checks, and that each tool rejects a bad file."""

import tempfile
import unittest
from pathlib import Path

import lint


class LintTests(unittest.TestCase):
    def repository(self, files):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {lint.EXEMPTIONS: "# A comment\nold.py\nTests/Kit/\n", **files}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return root

    def test_selects_every_file_that_is_not_exempt(self):
        skipped = ["old.py", "Tests/Kit/run.sh", ".build/a.py", "env/pyvenv.cfg", "env/a.py", "notes.md"]
        files = dict.fromkeys([*skipped, "new/old.py", "Tests/Kit2/a.py", "a_test.py", "a.sh"], "")
        files |= {".ci/run": "#!/usr/bin/env bash\n", "tool": "#!/usr/bin/python3\n"}
        expected = {
            "ruff": ["Tests/Kit2/a.py", "a_test.py", "new/old.py", "tool"],
            "mypy": ["new/old.py", "tool"],
            "shellcheck": [".ci/run", "a.sh"],
        }
        self.assertEqual(lint.files_by_tool(self.repository(files)), expected)

    def test_each_tool_rejects_a_bad_file(self):
        files = {"Tests/a.py": "import os\n", "untyped.py": "def f(x):\n    return x\n", "a.sh": "#!/bin/sh\nls $1\n"}
        self.assertEqual(lint.lint(self.repository(files)), {"ruff": False, "mypy": False, "shellcheck": False})


if __name__ == "__main__":
    unittest.main(buffer=True)
