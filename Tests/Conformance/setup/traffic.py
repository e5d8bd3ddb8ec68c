"""traffic.py CA TOKEN ADDRESS…: queries the nodes until standard input closes, and prints the failures as JSON.

Each round uses a new TLS connection, a connection that stays open, and DNS. The service `web` must exist.
It is a program of its own, so that a test can shift its clock.
"""

import http.client
import json
import select
import sys

import dnsraw
from support import strict_context


def main(ca, token, *addresses):
    def connect(address):
        return http.client.HTTPSConnection(address, 8080, timeout=60, context=strict_context(ca))

    def get(connection):
        connection.request("GET", "/api/v1/instances", headers={"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        body = response.read()
        assert response.status == 200 and b'"web"' in body, (response.status, body)

    def new(address):
        connection = connect(address)
        try:
            get(connection)
        finally:
            connection.close()

    def dns(address):
        response = dnsraw.udp((address, 5354), dnsraw.query("web.skydns.local"), timeout=60)
        assert response and dnsraw.parse(response)["an"], response

    kept = {address: connect(address) for address in addresses}
    requests = {"new": new, "open": lambda address: get(kept[address]), "dns": dns}
    count, failures, is_last = 0, [], False
    while True:
        for address in addresses:
            for kind, send in requests.items():
                count += 1
                try:
                    send(address)
                except (AssertionError, OSError, http.client.HTTPException) as error:
                    failures.append([kind, address, repr(error)])
        if is_last:
            break
        if count == len(addresses) * len(requests):
            print("started", flush=True)
        is_last = bool(select.select([sys.stdin], [], [], 0.05)[0])
    print(json.dumps({"count": count, "failures": failures}))


if __name__ == "__main__":
    main(*sys.argv[1:])
