"""What every section works with."""
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from .load import Tools
from .report import Report
from .starter import Starter


@dataclass
class Context:
    starter: Starter
    tools: Tools
    report: Report
    directory: Path
    rounds: int
    seconds: float
    quick: bool
    size: int | None    # of the sizes of section `names`, the only one
    workloads: list[str]    # of sections `discovery`, `deployment` and `fleet`; empty for all
    with_peers: bool        # whether those sections run Consul and nginx
    baseline: str | None    # an older regdns for sections `discovery` and `deployment`
    repeats_left: int = 0

    def say(self, text: str) -> None:
        """Progress, so that nobody wonders; results go to the report."""
        print(f"-- {text}", flush=True)

    def selected(self, workloads: Collection[str]) -> list[str]:
        """The workloads of a section that --workload selects."""
        return [name for name in self.workloads or workloads if name in workloads]

    def file(self, name: str) -> Path:
        return self.directory / name
