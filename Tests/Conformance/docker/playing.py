"""The cases of cases.json: containers as Registrator saw them, and what it registered."""
import itertools
import json
import os
import time

from following import line

MARK = "f" * 64
rounds = itertools.count(1)


def cases(part=""):
    with open(f"{os.path.dirname(os.path.abspath(__file__))}/cases.json", encoding="utf-8") as file:
        return [one for one in json.load(file) if part in one["name"]]


def here(case, port):
    """The same case where the machine is this one and a server listens at the port: its checks ask nobody else."""
    text = json.dumps(case).replace("192.168.1.102", "127.0.0.1")
    return json.loads(text.replace("8000", str(port)))


def put(engine, case):
    """Has the engine forget its containers and run those of the case; returns their ids by name."""
    for old in list(engine.containers):
        engine.drop(old)
        engine.say("destroy", old)
    ids = {}
    for place, container in enumerate(case["containers"], 1):
        # Containers that use the network of another name it by such an id.
        ids[container["Name"].strip("/")] = str(place) * 64
        engine.put(str(place) * 64, container)
        if container.get("_not_listed"):
            engine.containers[str(place) * 64]["State"]["Running"] = False
        else:
            engine.say("start", str(place) * 64)
    return ids


def act(engine, ids, action):
    if "event" not in action:
        return time.sleep(action.get("sleep", 0))
    container = ids[action["container"]]
    if action.get("vanish"):
        engine.drop(container)
    elif action["event"] in ("start", "die"):
        state = {"Running": action["event"] == "start", **action.get("set_state", {})}
        engine.put(container, {**engine.containers[container], "State": state})
    return engine.say(action["event"], container)


def outcome(case):
    """What is registered in the end, in its order."""
    if "expect" in case:
        return case["expect"]
    last = {}
    for what, item in case["expect_sequence"]:
        if what == "register":
            last[item["ID"]] = item
        else:
            last.pop(item, None)
    return list(last.values())


def play(engine, case, settle):
    """`settle`: waits until what was said so far is heard."""
    ids = put(engine, case)
    if "actions" in case:
        settle()
        for action in case["actions"]:
            act(engine, ids, action)
    settle()


def mark(engine):
    """Starts a container by which it is seen that all before it was heard; returns the id that it registers."""
    name = f"mark-{next(rounds)}"
    engine.put(MARK, {
        "Name": "/mark",
        "Config": {
            "Image": "mark", "Env": [f"SERVICE_ID={name}", "SERVICE_NAME=mark"], "ExposedPorts": {"1/tcp": {}}},
        "HostConfig": {"NetworkMode": "host"}, "NetworkSettings": {}})
    engine.say("start", MARK)
    return name


def described(item):
    return line(item["ID"], item["Name"], f"{item['IP']}:{item['Port']}", item["Tags"], item["Attrs"])


def consul_registration(service):
    """Converts a service as Consul lists it to the body that registers it."""
    return {"Name" if field == "Service" else field: value for field, value in service.items()}
