"""The rules of the ranking, written from docs/guides/routing-policies.md and not from the product's code."""

from model import FAMILIES, HOME, NODE_LOCALITY, PEERS

EVERYWHERE = ""


def fails_open(state):
    """The threshold is for the whole service, whichever name is queried. Preserved instances do not count."""
    healthy = sum(each.is_healthy for each in state.at(HOME))
    failing = sum(each.is_failing for each in state.at(HOME))
    if not healthy and any(each.is_preserved for each in state.at(HOME)):
        return False
    return 100 * healthy < (state.policy.fail_open or 0) * (healthy + failing)


def is_in(instance, area):
    """An area is a zone such as `eu/a`, a region such as `eu/`, or EVERYWHERE."""
    locality = instance.locality or ""
    return locality.startswith(area) if area.endswith("/") else area in (locality, EVERYWHERE)


def region_of(locality):
    return locality.partition("/")[0] + "/"


class Ranking:
    """The site, priority and areas for one view. Transfers and lists are `local_only`, and transfers have no zones."""

    def __init__(self, state, view, local_only=False, prefer_local=None):
        policy = self.policy = state.policy
        self.client = view.client or NODE_LOCALITY
        self.prefers_local = (policy.prefer_local or view.names_zone) if prefer_local is None else prefer_local
        self.is_open = fails_open(state)
        self.members = [each for each in state.instances if view.covers(each)]
        self.local = [each for each in self.members if each.site == HOME]
        self.listed_sites = [site for site in policy.site_failover if site in PEERS and not local_only]
        self.healthy_sites = [site for site in self.listed_sites if self.healthy_at(site)]

        self.site = self.choose_site()
        here = [each for each in self.members if each.site == self.site]
        self.failing = [each for each in here if each.is_failing and self.is_open and self.site == HOME]
        self.healthy = self.healthy_at(self.site)
        self.preserved = self.preserved_at(self.site)
        # Only these can make a priority or an area eligible.
        self.voters = self.healthy or self.preserved or self.failing

        has_failover = policy.failover or self.site in state.peer_failover
        self.priority = min(each.priority for each in self.voters) if has_failover and self.voters else None
        self.pool = [each for each in here if self.priority in (None, each.priority)]

    def choose_site(self):
        if self.healthy_at(HOME) and not (self.is_open and any(each.is_failing for each in self.local)):
            return HOME
        preserved_sites = filter(self.preserved_at, [HOME, *self.listed_sites])
        return [*self.healthy_sites, *filter(self.healthy_at, [HOME]), *preserved_sites, HOME][0]

    def healthy_at(self, site):
        return [each for each in self.members if each.site == site and each.is_healthy]

    def preserved_at(self, site):
        return [each for each in self.members if each.site == site and each.is_preserved]

    def area(self, kind, weights=True, unlabelled=True, failing_vote=False, preserved_vote=False):
        """Each flag changes one rule, which shows whether that rule decides the result."""
        if not self.prefers_local:
            return EVERYWHERE
        pool = [each for each in self.pool if each.family in FAMILIES[kind]]
        # The unhealthy instances of another site do not count toward min-local.
        if self.site != HOME:
            pool = [each for each in pool if each.is_healthy or each.is_preserved]
        voters = self.voters + self.failing * failing_vote + self.preserved * preserved_vote
        voters = [each for each in pool if each in voters]
        if weights:
            weighted = {each.priority for each in voters if each.weight}
            pool = [each for each in pool if each.weight or each.priority not in weighted]
            voters = [each for each in voters if each in pool]
        for area in dict.fromkeys([self.client, region_of(self.client)]):
            up = sum(is_in(each, area) for each in voters)
            total = sum(is_in(each, area) for each in pool)
            if unlabelled:
                total += sum(each.locality in (None, region_of(area)) and not is_in(each, area) for each in voters)
            if up and 100 * up >= (self.policy.min_local or 0) * total:
                return area
        return EVERYWHERE

    def selection(self, kind, **flags):
        """Returns the numbers of the instances that a response has before max-answers samples it."""
        area = self.area(kind, **flags)
        usable = (each for each in self.healthy + self.preserved + self.failing if each in self.pool)
        return {each.number for each in usable if each.family in FAMILIES[kind] and is_in(each, area)}

    def acceptable_selections(self, kind):
        """The rules for weight 0 and for instances without a zone do not say whether they apply if none is healthy."""
        choices = (True,) if self.healthy else (True, False)
        return [self.selection(kind, weights=first, unlabelled=second) for first in choices for second in choices]
