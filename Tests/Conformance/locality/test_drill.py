"""Three zones with one node each lose one zone's instances and then its node, while clients query in every zone."""

import threading
from concurrent.futures import ThreadPoolExecutor

from changes.support import ChangeTest
from servers import wait_for
from zones import NETWORKS, ZONES, add, zones_for


class ZoneOutage(ChangeTest):
    def test_clients_get_their_own_zone_before_and_after_and_never_nothing(self):
        nodes, flags = {}, ("--gossip", "127.0.0.1:0", "--gossip-profile", "local", "--lease-min", "1s", *NETWORKS)
        for zone, locality in ZONES.items():
            seeds = [word for node in nodes.values() for word in ("--join", node.gossip)]
            nodes[zone] = self.server(*flags, *seeds, "--locality", locality, "--node", f"n{zone}", persistent=True)
        nodes[1].table("policy", "web", "--prefer-local", "--min-local", "50")
        running, lock, is_over = dict(nodes), threading.Lock(), threading.Event()

        def deploy(zone, numbers=(1, 2, 3), lease="never"):
            for number in numbers:
                add(nodes[zone], zone, number, locality=ZONES[zone].split("/")[1], lease=lease)

        def answers():
            with lock:
                return {(zone, *sorted(zones_for(node, zone))) for node in running.values() for zone in ZONES}

        def await_zone_2(*zones):
            wait_for(lambda: answers() == {(1, 1), (2, *zones), (3, 3)}, f"zone 2 gets {zones}", 60)

        def observe():
            seen = set()
            while not is_over.wait(0.005):
                seen |= answers()
            return seen

        for zone in ZONES:
            deploy(zone)
        await_zone_2(2)
        with ThreadPoolExecutor(1) as pool:
            observed = pool.submit(observe)
            try:
                deploy(2, (1, 2), lease=1)
                await_zone_2(1, 2)
                deploy(2, (3,), lease=1)
                await_zone_2(1)
                with lock:
                    running.pop(2).kill()
                wait_for(lambda: "2 alive" in str(nodes[1].request("GET", "/healthz")), "the failure is noticed", 60)
                await_zone_2(1)
                nodes[2].start()
                with lock:
                    running[2] = nodes[2]
                deploy(2)
                await_zone_2(2)
            finally:
                is_over.set()
        self.assertEqual(observed.result() - {(2, 2), (2, 1, 2)}, {(1, 1), (2, 1), (3, 3)})
