#!/usr/bin/env python3
"""embed-dashboard.py: writes the files of Sources/APIs/Dashboard/Web into Swift sources, as texts that compile at once (as
arrays of octets, SwiftPM's way, they take ten seconds). `make test` compares them."""
import pathlib

root = pathlib.Path(__file__).resolve().parent.parent / "Sources/APIs/Dashboard"
files = {"style": "dashboard.css", "script": "dashboard.js", "icon": "icon.svg"}
for name, file in files.items():
    text = (root / "Web" / file).read_text()
    # A literal of this kind has no escapes but these, and ends only there.
    assert '"""##' not in text and r"\##" not in text and text.endswith("\n"), file
    long = [number + 1 for number, line in enumerate(text.split("\n")) if len(line) > 112]
    assert not long, f"{file}: lines {long} are longer than 112 columns"
    lines = "".join(f"        {line}\n" if line else "\n" for line in text.split("\n"))
    swift = (
        f"// Written by scripts/embed-dashboard.py from Web/{file}.\n\n"
        f'extension EmbeddedFiles {{\n    static let {name} = ##"""\n{lines}        """##\n}}\n'
    )
    (root / "Assets" / f"EmbeddedFiles+{name.capitalize()}.swift").write_text(swift)
