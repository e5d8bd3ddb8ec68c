"""Reduces failing scenarios until no single simplification reproduces their violation."""

import itertools
import time
from dataclasses import replace
from functools import partial

from model import Instance, Policy, settings
from trial import Trial


def size(scenario):
    parts = [part for state in scenario.states for part in (state.policy, *state.instances)]
    peers = sum(len(state.peer_failover) for state in scenario.states)
    return 10 * len(scenario.states) + sum(3 + len(settings(part)) for part in parts) + peers


def without_first_state(scenario):
    return replace(scenario, states=scenario.states[1:] or scenario.states)


def in_each_state(change, scenario):
    return replace(scenario, states=tuple(map(change, scenario.states)))


def without_instance(number, state):
    return replace(state, instances=tuple(each for each in state.instances if each.number != number))


def without_option(name, state):
    return replace(state, policy=replace(state.policy, **{name: getattr(Policy, name)}))


def without_field(number, name, state):
    default = {name: getattr(Instance, name)}
    instances = (replace(each, **default) if each.number == number else each for each in state.instances)
    return replace(state, instances=tuple(instances))


def simplifications(scenario):
    """Returns functions that each remove one thing from a scenario, in all states so that they stay consistent."""
    states = scenario.states
    options = dict.fromkeys(name for state in states for name in settings(state.policy))
    fields = [(each.number, name) for state in states for each in state.instances for name in settings(each)]
    changes = [partial(without_instance, each.number) for each in states[0].instances]
    changes += [partial(without_option, name) for name in options] + [partial(replace, peer_failover=())]
    changes += [partial(without_field, number, name) for number, name in dict.fromkeys(fields) if name != "number"]
    steps = [without_first_state] * (len(states) - 1) + [partial(in_each_state, change) for change in changes]
    return [step for step in steps if step(scenario) != scenario]


def replay(test, candidates):
    """Takes a list of scenarios for each property. Returns lists with the violation of that property, or None."""
    scenarios = list(dict.fromkeys(itertools.chain(*candidates.values())))
    violations = Trial(test, scenarios).violations if scenarios else {}
    return {name: [violations[name].get(scenarios.index(each)) for each in group] for name, group in candidates.items()}


def shrink(test, violations, seconds):
    """Takes and returns one violation for each property. Stops early when the time has passed."""
    violations, active, deadline = dict(violations), list(violations), time.monotonic() + seconds
    while active and time.monotonic() < deadline:
        scenarios = {name: violations[name].scenario for name in active}
        steps = {name: simplifications(scenario) for name, scenario in scenarios.items()}
        results = replay(test, {name: [step(scenarios[name]) for step in steps[name]] for name in active})
        # Starting servers is slow, so try the steps that worked alone together: the first, the first two, and so on.
        combined = {}
        for name in active:
            working = itertools.compress(steps[name], results[name])
            _, *combined[name] = itertools.accumulate(working, lambda each, step: step(each), initial=scenarios[name])
        for name, found in replay(test, combined).items():
            violations[name] = min([violations[name], *filter(None, found)], key=lambda each: size(each.scenario))
        active = [name for name in active if violations[name].scenario != scenarios[name]]
    return violations
