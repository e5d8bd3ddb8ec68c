"""Plays scenarios on new servers, all at the same time, and collects the violations."""

import collections
import contextlib
from dataclasses import replace
from typing import NamedTuple

import api_judge
import judge
from clients import Resolvers, Response, listing, lookup, transfer
from deployment import Deployment
from model import FAMILIES, HOME, Scenario, View, settings
from ranking import Ranking

LISTED_LOCALITIES = ("eu/a", "us/c")
TRANSFERRED_VIEWS = (View("plain", None), View("tag", None))


class Violation(NamedTuple):
    """`scenario` ends with the state that was judged, and has only the form of name that was queried."""

    scenario: Scenario
    details: str


class Trial:
    """`violations[PROPERTY][INDEX]` has the first violation in the scenario with that index."""

    def __init__(self, test, scenarios):
        self.scenarios = {f"s{index}": scenario for index, scenario in enumerate(scenarios)}
        self.violations = collections.defaultdict(dict)
        self.deployment = Deployment(test, self.states(0))
        self.resolvers = Resolvers(self.deployment.home)
        with contextlib.closing(self.resolvers):
            for self.step in range(max(len(scenario.states) for scenario in scenarios)):
                states = self.states(self.step)
                self.deployment.change(states)
                self.judge_queries(states)
                self.judge_lists(states)
                self.judge_transfer(states)
        self.deployment.stop()

    def states(self, step):
        return {service: each.states[step] for service, each in self.scenarios.items() if step < len(each.states)}

    def report(self, service, subject, violations, view=None, prefix=""):
        for name, details in violations:
            states, views = self.scenarios[service].states, self.scenarios[service].views
            # A wrong response may have been cached for another client of the same name.
            views = tuple(each for each in views if view and each.form == view.form)
            violation = Violation(Scenario(states[: self.step + 1], views), f"{subject}: {details}")
            self.violations[prefix + name].setdefault(int(service[1:]), violation)

    def query(self, services):
        return {
            (service, view): self.resolvers.query(service, view)
            for service in services
            for view in self.scenarios[service].views
        }

    def judge_queries(self, states):
        """The first pass would get stale responses, and the last leaves responses in the caches for the next state."""
        first = self.query(states)
        limited = {service: state.policy for service, state in states.items() if state.policy.max_answers}
        for service, policy in limited.items():
            self.deployment.set_policy(HOME, service, settings(replace(policy, max_answers=None)))
        unsampled = first | self.query(limited)
        self.judge_explanations(states, unsampled)
        for service, policy in limited.items():
            self.deployment.set_policy(HOME, service, settings(policy))
        last = self.query(states)
        for (service, view), responses in unsampled.items():
            ranking = Ranking(states[service], view)
            subject = view.describe()
            if not is_absent_zone_name(view, ranking, responses):
                self.report(service, subject, judge.selections(ranking, responses), view)
            for each in (first[service, view], last[service, view]):
                self.report(service, subject, judge.samples(ranking, each, responses), view)
                self.report(service, subject, judge.ttls(ranking, each), view)

    def judge_explanations(self, states, unsampled):
        """Explanations are slow, so each service gets one, in its last state."""
        for service in states:
            scenario = self.scenarios[service]
            if scenario.views and self.step == len(scenario.states) - 1:
                view = scenario.views[0]
                found, response = lookup(self.deployment.home, service, view), unsampled[service, view]["SRV"]
                self.report(service, view.describe(), api_judge.explanation(found, response), view)

    def judge_lists(self, states):
        listed = listing(self.deployment.home)
        for service, state in states.items():
            self.report(service, "/api/v1/instances", api_judge.fields(state, listed[service]))
        for locality in LISTED_LOCALITIES:
            listed = listing(self.deployment.home, f"locality={locality}")
            for service, state in states.items():
                self.report(service, "/api/v1/instances", api_judge.nearest(state, locality, listed[service]))

    def judge_transfer(self, states):
        zone = transfer(self.deployment.home, self.deployment.mark(HOME))
        for service, state in states.items():
            for view in TRANSFERRED_VIEWS:
                ranking = Ranking(state.before_expiry(), view, local_only=True, prefer_local=False)
                responses = {kind: Response("NOERROR", tuple(zone[view.name(service), kind])) for kind in FAMILIES}
                for violations in (judge.selections(ranking, responses), judge.ttls(ranking, responses)):
                    self.report(service, view.name("web"), violations, prefix="in a transfer, ")


def is_absent_zone_name(view, ranking, responses):
    """`_zone` names need not exist unless an instance of the name has a locality."""
    has_locality = any(each.locality for each in ranking.members if each.site in (HOME, ranking.site))
    return view.names_zone and not has_locality and not any(response.answers for response in responses.values())
