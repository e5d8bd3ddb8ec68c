"""Compares a command's output with the output that a page shows."""

import re

UNIT = r"(?:ns|[uµ]s|ms|s|m|h|d)"
DURATION = rf"\b(?:\d+(?:\.\d+)? ?{UNIT} ?)*\d+(?:\.\d+)? ?{UNIT}\b"
# What may differ between runs, as (form on the page, form in the output). The first form that fits applies.
VARIABLE = [
    (r"\.\.\.|…", r".*"),
    (r"\b\d{1,3}(?:\.\d{1,3}){3}\b", None),  # IPv4 addresses must be equal
    (r"\bHTTP/[\d.]+ \d{3}\b", None),
    (r"\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?",) * 2,
    (r"\b[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} [\d:]{8} GMT",) * 2,
    (r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b",) * 2,
    (r"\beyJ[\w-]+\.[\w-]+\.[\w-]+",) * 2,  # a JWT
    (r"\b(?=[a-f]*\d)[0-9a-f]{8,}\b", r"[0-9a-f]+"),
    (r"(?=[\w+/-]*\d)(?=[\w+/-]*[A-Z])[\w+/-]{32,}=*", r"[\w+/-]{32,}=*"),  # a key in base64
    (rf"\b(?:\d+ ?{UNIT} ?)*\d+\.\d+ ?{UNIT}\b", DURATION),  # a duration with a fraction is a measurement
    (DURATION, None),  # any other one follows from a setting, and must be equal
    (r"\b\d+(?:\.\d+)? ?(?:[KMGT]i?B|kB|B)\b",) * 2,
    (r"\b\d+(?:,\d{3})*(?:\.\d+)*\b", r"\d+(?:,\d{3})*(?:\.\d+)*(?:e-?\d+)?"),
]
TOKEN = re.compile("|".join(f"({shown})" for shown, _ in VARIABLE))
# A development binary prints extra lines with these words, and pages must pass with both binaries.
IGNORED = "development build"


def line_pattern(line):
    # A short number alone on a line is an exit status, an HTTP status or a count.
    if re.fullmatch(r"\d{1,3}", line):
        return line
    pattern, end = "", 0
    for token in TOKEN.finditer(line):
        pattern += re.escape(line[end : token.start()])
        pattern += VARIABLE[token.lastindex - 1][1] or re.escape(token.group())
        end = token.end()
    return pattern + re.escape(line[end:])


def normalize(lines):
    return [" ".join(line.split()) for line in lines if line.strip() and IGNORED not in line.lower()]


def matches(expected, actual):
    """Whether the lines `actual` are what the lines `expected` show."""
    actual = normalize(actual)
    positions = {0}  # how many actual lines the expected lines so far can account for
    for line in normalize(expected):
        if line == "...":
            positions = set(range(min(positions), len(actual) + 1))
            continue
        pattern = re.compile(line_pattern(line))
        positions = {index + 1 for index in positions if index < len(actual) and pattern.fullmatch(actual[index])}
        if not positions:
            return False
    return len(actual) in positions
