#!/usr/bin/env python3
"""1,000 clients that wait for 1,000 services, keys and nodes of Consul's API: each hears of its change, and of no other.

  waiting_check.py HTTP [PID]        (HTTP: HOST:PORT; PID: that of the server, to tell what it needs)

Every client asks again as soon as it is answered, as Consul's clients do. Each thing changes twice, so that a client
which was answered in between shows it: what it has heard must be the state before and the two after, each once.
Ends with `N passed, N failed`.
"""
import asyncio
import json
import os
import random
import resource
import sys
import time

random.seed(os.environ.get("REGDNS_SEED", "1"))
CLIENTS = 1000
PATIENCE = 240
HOST, PORT = sys.argv[1].rsplit(":", 1)
PID = sys.argv[2] if len(sys.argv) > 2 else None


class Connection:
    """One kept connection."""

    async def open(self):
        self.reader, self.writer = await asyncio.open_connection(HOST, int(PORT))
        return self

    async def ask(self, method, path, body=b""):
        head = "%s %s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n" % (method, path, len(body))
        self.writer.write(head.encode() + body)
        lines = (await self.reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")
        fields = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines[1:])}
        return int(lines[0].split()[1]), fields, await self.reader.readexactly(int(fields.get("content-length", 0)))

    async def put(self, path, body):
        status, _, text = await self.ask("PUT", path, body if isinstance(body, bytes) else json.dumps(body).encode())
        assert status == 200, "%s: %d %s" % (path, status, text.decode())


class Thing:
    """A service, a key or a node, with the client that waits for it."""

    def __init__(self, number):
        self.number = number
        self.name = "wait%d" % number
        self.kind = ["service", "key", "node"][number % 3]
        self.heard = []

    async def change(self, connection, state):
        if self.kind == "service":
            await connection.put("/v1/agent/service/register",
                                 {"Name": self.name, "Address": "10.8.0.1", "Port": 80, "Meta": {"state": state}})
        elif self.kind == "key":
            await connection.put("/v1/kv/%s" % self.name, state.encode())
        else:
            await connection.put("/v1/catalog/register",
                                 {"Node": self.name, "Address": "10.8.0.2", "NodeMeta": {"state": state}})

    async def remove(self, connection):
        if self.kind == "service":
            await connection.put("/v1/agent/service/deregister/%s" % self.name, b"")
        elif self.kind == "key":
            await connection.ask("DELETE", "/v1/kv/%s" % self.name)
        else:
            await connection.put("/v1/catalog/deregister", {"Node": self.name})

    def state(self, answer):
        if self.kind == "service":
            return json.loads(answer)[0]["Service"]["Meta"]["state"]
        return answer.decode() if self.kind == "key" else json.loads(answer)["Node"]["Meta"]["state"]

    async def wait(self):
        """Hears of everything until the task is cancelled."""
        path = {"service": "/v1/health/service/%s?", "key": "/v1/kv/%s?raw&", "node": "/v1/catalog/node/%s?"}
        connection, index = await Connection().open(), 0
        while True:
            status, fields, answer = await connection.ask(
                "GET", path[self.kind] % self.name + "index=%s&wait=10m" % index)
            assert status == 200, "%s: %d %s" % (self.name, status, answer.decode())
            self.heard.append(self.state(answer))
            index = fields["x-consul-index"]


async def until(holds, what, tasks):
    end = time.monotonic() + PATIENCE
    while not await holds():
        for task in tasks:
            if task.done():
                task.result()
        assert time.monotonic() < end, "never: " + what
        await asyncio.sleep(0.02)


def used():
    """Seconds of the processor and MiB of memory that the server has used."""
    if not PID:
        return 0, 0
    with open("/proc/%s/stat" % PID) as file:
        fields = file.read().rsplit(")", 1)[1].split()
    with open("/proc/%s/statm" % PID) as file:
        pages = int(file.read().split()[1])
    return sum(map(int, fields[11:13])) / os.sysconf("SC_CLK_TCK"), pages * resource.getpagesize() / 2**20


async def main():
    things = [Thing(number) for number in range(CLIENTS)]
    other = await Connection().open()

    async def waiting():
        _, _, text = await other.ask("GET", "/metrics")
        return next(int(line.split()[1]) for line in text.decode().splitlines()
                    if line.startswith("regdns_consul_waiting "))

    async def all_wait():
        return await waiting() == CLIENTS

    async def change_all(state):
        before, start = used(), time.monotonic()
        for thing in random.sample(things, len(things)):
            await thing.change(other, state)

        async def have_all_heard():
            return all(state in thing.heard for thing in things)
        await until(have_all_heard, "all have heard of %s" % state, tasks)
        await until(all_wait, "all wait again", tasks)
        print("%s: %.2f s, %.2f s of the processor, %.0f MiB" %
              (state, time.monotonic() - start, used()[0] - before[0], used()[1]))

    for thing in things:
        await thing.change(other, "first")
    print("before: %.0f MiB" % used()[1])
    tasks = [asyncio.create_task(thing.wait()) for thing in things]
    await until(all_wait, "all wait", tasks)
    before = used()
    await asyncio.sleep(1)
    print("waiting: %.2f s of the processor in a second, %.0f MiB" % (used()[0] - before[0], used()[1]))
    await change_all("second")
    await change_all("third")
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
    for thing in things:
        await thing.remove(other)

    async def nobody_waits():
        return await waiting() == 0
    await until(nobody_waits, "nobody waits", [])
    failed = 0
    for kind in ["service", "key", "node"]:
        wrong = [thing for thing in things if thing.kind == kind and thing.heard != ["first", "second", "third"]]
        failed += bool(wrong)
        print("%s each %s wakes its client once%s" % (
            "FAIL" if wrong else "ok  ", kind,
            ", and not %d of them: %s has heard %s" % (len(wrong), wrong[0].name, wrong[0].heard) if wrong else ""))
    print("%d passed, %d failed" % (3 - failed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
