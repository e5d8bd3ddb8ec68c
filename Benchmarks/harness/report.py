"""Results: JSON lines as they come, tables and targets at the end."""
import json
import statistics
import time
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Spread:
    """Median and range of the rounds."""
    median: float
    low: float
    high: float

    @classmethod
    def of(cls, values: list[float]) -> "Spread":
        return cls(statistics.median(values), min(values), max(values))

    @classmethod
    def ratio(cls, ours: list[float], theirs: list[float]) -> "Spread":
        """Paired: round by round."""
        return cls.of([our / their for our, their in zip(ours, theirs, strict=True)])

    def __str__(self) -> str:
        digits = 2 if self.median >= 0.1 else 3
        return f"{self.median:.{digits}f} ({self.low:.{digits}f}-{self.high:.{digits}f})"


@dataclass(frozen=True)
class Target:
    """The highest values for the median of a row. Exceeding the limit fails the run; missing the goal does not."""
    limit: float
    goal: float

    def __post_init__(self) -> None:
        if self.goal > self.limit:
            raise ValueError(f"the goal {self.goal} is above the limit {self.limit}")


# For counts of lost or failed queries.
ZERO = Target(limit=0, goal=0)


@dataclass(frozen=True)
class Result:
    """A measurement and its target."""
    what: str
    measured: Spread
    target: Target
    unit: str

    @property
    def meets_limit(self) -> bool:
        return self.measured.median <= self.target.limit

    @property
    def meets_goal(self) -> bool:
        return self.measured.median <= self.target.goal

    def cells(self) -> list[str]:
        return [self.what, f"{self.measured}{self.unit}",
                f"{self.target.limit:g}{self.unit}", "met" if self.meets_limit else "**EXCEEDED**",
                f"{self.target.goal:g}{self.unit}", "met" if self.meets_goal else "missed"]


class Report:
    def __init__(self, directory: Path, quick: bool):
        directory.mkdir(parents=True, exist_ok=True)
        stamp = time.strftime("%Y%m%dT%H%M%S")
        self.lines, self.text = directory / f"{stamp}.jsonl", directory / f"{stamp}.md"
        self.picture = directory / f"{stamp}.svg"
        self.quick = quick
        self.parts: list[str] = []
        self.results: list[Result] = []
        self.broken: list[str] = []

    def line(self, kind: str, **data) -> None:
        with open(self.lines, "a") as file:
            file.write(json.dumps({"kind": kind, **data}) + "\n")

    def paragraph(self, text: str) -> None:
        self.parts.append(text)

    def table(self, title: str, head: list[str], rows: list[list]) -> None:
        lines = [f"### {title}", "", "| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
        lines += ["| " + " | ".join(map(str, row)) + " |" for row in rows]
        self.parts.append("\n".join(lines))

    def check(self, what: str, measured: Spread, target: Target, unit: str = "") -> None:
        """Records whether the median meets the limit and the goal."""
        result = Result(what, measured, target, unit)
        self.results.append(result)
        self.line("target", what=what, median=measured.median, low=measured.low, high=measured.high, unit=unit.strip(),
                  limit=target.limit, goal=target.goal, meets_limit=result.meets_limit, meets_goal=result.meets_goal)

    def failed(self, section: str, why: str) -> None:
        self.broken.append(f"{section}: {why}")
        self.line("failure", section=section, why=why)

    def finish(self) -> int:
        """Prints everything; returns the exit status."""
        if self.results:
            self.table("Limits and goals", ["what", "measured: median (range)", "limit", "result", "goal", "result"],
                       [result.cells() for result in self.results])
        for failure in self.broken:
            self.parts.append(f"**not measured** - {failure}")
        exceeded = sum(not result.meets_limit for result in self.results)
        missed = sum(not result.meets_goal for result in self.results)
        summary = (f"Limits: {len(self.results) - exceeded} met, {exceeded} exceeded. "
                   f"Goals: {len(self.results) - missed} met, {missed} missed. Failed sections: {len(self.broken)}.")
        if self.quick:
            summary += " A quick run only shows that the harness works: its results mean nothing."
        self.parts.append(summary)
        self.parts.append(f"Every burst: {self.lines}")
        text = "\n\n".join(self.parts) + "\n"
        self.text.write_text(text)
        print(text)
        if self.broken:
            return 2
        return 1 if exceeded and not self.quick else 0
