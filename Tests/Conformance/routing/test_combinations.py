"""Every combination of routing options gives clients what they need. $REGDNS_SEED sets the seed."""

import os

import generator
import situations
from servers import ServerTest
from shrink import shrink, size
from trial import Trial

SEED = os.environ.get("REGDNS_SEED", "1")
SERVICES = int(os.environ.get("ROUTING_SERVICES", 2 ** len(generator.OPTIONS)))
SHRINK_SECONDS = int(os.environ.get("ROUTING_SHRINK_SECONDS", 120))


class Combinations(ServerTest):
    def test_every_property_holds(self):
        scenarios = situations.covering(generator.scenarios(SEED, changes=2), SERVICES)
        trial = Trial(self, scenarios)
        print(f"\nmeasured: REGDNS_SEED={SEED}: {len(scenarios)} services, {trial.resolvers.count} queries")
        if not trial.violations:
            return
        failures = {
            name: min(found.values(), key=lambda each: size(each.scenario)) for name, found in trial.violations.items()
        }
        wrong = {index for found in trial.violations.values() for index in found}
        lines = [f"REGDNS_SEED={SEED}: {len(wrong)} of {len(scenarios)} services violate a property"]
        for name, (scenario, details) in sorted(shrink(self, failures, SHRINK_SECONDS).items()):
            lines += ["", f"violated by {len(trial.violations[name])}: {name}", scenario.describe(), details]
        self.fail("\n".join(lines))
