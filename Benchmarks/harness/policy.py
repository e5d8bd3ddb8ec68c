"""CPU time of a response under a routing policy, relative to the same service without one."""
import json
from dataclasses import dataclass

from . import data, rounds
from .context import Context
from .report import Spread, Target
from .rounds import EDNS, FEW_SOCKETS, Variant

TARGET = Target(limit=1.5, goal=1.2)


@dataclass(frozen=True)
class Case:
    title: str
    record_type: str
    instances: int
    policy: dict[str, int]

    def service(self, has_policy: bool) -> str:
        return f"{'p' if has_policy else 'q'}{CASES.index(self)}"

    def requests(self) -> list[str]:
        """Returns the requests that register both services, with different weights, and set the policy."""
        requests = [f"PUT /api/v1/policies/{self.service(True)} 200 {json.dumps(self.policy)}\n"]
        for service in (self.service(False), self.service(True)):
            for number in range(1, self.instances + 1):
                body = {
                    "service_name": service, "instance_id": f"{service}-{number:02d}", "weight": number, "ttl": 3600,
                    "endpoint": {"type": "tcp", "value": f"10.0.0.{number}:80"},
                }
                requests.append(f"POST /api/v1/instances 201 {json.dumps(body)}\n")
        return requests

    def variant(self, context: Context, has_policy: bool) -> Variant:
        service = self.service(has_policy)
        answers = self.policy.get("max_answers", self.instances) if has_policy else self.instances
        queries = data.write(context.file(service), [f"{service}.{data.DOMAIN} {self.record_type} 0 {answers}\n"])
        return Variant(f"{self.title}, {'policy' if has_policy else 'no policy'}", queries, (*FEW_SOCKETS, *EDNS))


CASES = (
    Case("2 weighted", "A", 2, {"weighted": True}),
    Case("50 weighted", "A", 50, {"weighted": True}),
    Case("3 of 4, all options", "A", 4, {"fail_open": 50, "failover": True, "weighted": True, "max_answers": 3}),
    Case("40 of 50 weighted", "A", 50, {"weighted": True, "max_answers": 40}),
    Case("3 of 4 SRV", "SRV", 4, {"max_answers": 3}),
)


def policy(context: Context) -> None:
    """Section `policy`."""
    pairs = [(case.variant(context, has_policy=False), case.variant(context, has_policy=True)) for case in CASES]
    with context.starter.regdns() as server:
        requests = [request for case in CASES for request in case.requests()]
        context.tools.http(server, data.write(context.file("policies"), requests))
        bursts = rounds.measure(context, "policy", {"regdns": server}, [variant for pair in pairs for variant in pair])
    rows = []
    for case, pair in zip(CASES, pairs, strict=True):
        plain, routed = ([rounds.cost(burst) for burst in bursts[variant.title]["regdns"]] for variant in pair)
        ratio = Spread.ratio(routed, plain)
        context.report.check(f"policy, {case.title}: CPU per response over no policy", ratio, TARGET)
        rows.append([case.title, Spread.of(plain), Spread.of(routed), ratio])
    context.report.table("policy: CPU time of a response, us", ["service", "no policy", "policy", "ratio"], rows)
