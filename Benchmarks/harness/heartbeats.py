"""CPU time of a heartbeat over HTTP, beside nginx answering the same requests with an empty 200."""
import base64
import contextlib
import hmac
import json
import secrets
import time
import urllib.request

from . import data, peers
from .context import Context
from .filling import register
from .load import Heartbeats, Tools
from .process import Server
from .report import Spread, Target

INSTANCES = 10_000
REVOCATIONS = 10_000    # on the server with a JWT
RATE = 1000     # a second, in the first form
TOGETHER = 100  # in one request, in a form that nginx has not
FORMS = {"at rate": f"{RATE:,} a second", "flat out": "as fast as they are answered"}
OVER_NGINX = {"at rate": Target(limit=2.4, goal=1.5), "flat out": Target(limit=1.5, goal=1.5)}
WITH_JWT = Target(limit=1.6, goal=1.15)  # over a heartbeat without authentication


def heartbeats(context: Context) -> None:
    """Section `heartbeats`."""
    seconds, each = (0.5, 4000) if context.quick else (2, 40_000)
    instances = data.spread(INSTANCES)
    once = data.write(context.file("heartbeats-once"), (i.heartbeat for i in instances))
    flat = data.write(context.file("heartbeats-flat"), (instances[n % INSTANCES].heartbeat for n in range(each)))
    ids = [instances[n % INSTANCES].id for n in range(each)]
    together = data.write(context.file("heartbeats-together"), (
        f"POST /api/v1/heartbeats 200 {json.dumps({'ids': ids[first:first + TOGETHER]})}\n"
        for first in range(0, each, TOGETHER)))
    costs: dict[tuple, list[float]] = {}
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(regdns_with_jwt(context))]
        for tls in (False, True):
            servers += [stack.enter_context(context.starter.regdns(tls=tls)),
                        stack.enter_context(peers.nginx(context.starter, tls))]
        for server in servers:
            if server.kind == "regdns":
                register(context, server, instances)
            flat_out(context.tools, server, flat, each)     # not counted: buffers grow
        for index in range(context.rounds):
            context.say(f"heartbeats: round {index + 1} of {context.rounds}")
            for server in servers if index % 2 else servers[::-1]:
                measured = {"at rate": at_rate(context.tools, server, once, seconds),
                            "flat out": flat_out(context.tools, server, flat, each)}
                if server.kind == "regdns":
                    measured["together"] = flat_out(context.tools, server, together, each)
                kind = "regdns with JWT" if server.token else server.kind
                for form, cost in measured.items():
                    costs.setdefault((form, server.speaks_tls, kind), []).append(cost)
                context.report.line(
                    "heartbeats", server=kind, tls=server.speaks_tls, round=index, **measured)
    rows = []
    for tls in (False, True):
        for form, title in FORMS.items():
            own, nginx = costs[form, tls, "regdns"], costs[form, tls, "nginx"]
            ratio = Spread.ratio(own, nginx)
            rows.append([title + (", TLS" if tls else ""), Spread.of(own), Spread.of(nginx), ratio])
            if not tls:
                context.report.check(f"CPU per heartbeat over nginx's empty answer, {title}", ratio, OVER_NGINX[form])
        rows.append([f"{TOGETHER} in each request" + (", TLS" if tls else ""),
                     Spread.of(costs["together", tls, "regdns"]), "", ""])
    context.report.table(f"CPU time of a heartbeat over HTTP, us ({INSTANCES:,} instances)",
                         ["", "regdns", "nginx", "over nginx"], rows)
    rows = []
    for form, title in FORMS.items():
        with_jwt, without = costs[form, False, "regdns with JWT"], costs[form, False, "regdns"]
        ratio = Spread.ratio(with_jwt, without)
        rows.append([title, Spread.of(with_jwt), Spread.of(without), ratio])
        context.report.check(f"CPU per heartbeat with a JWT over one without, {title}", ratio, WITH_JWT)
    context.report.table("CPU time of a heartbeat with a JWT, us", ["", "with", "without", "ratio"], rows)


def regdns_with_jwt(context: Context) -> Server:
    """Starts regdns with `--auth jwt`, and signs a scoped HS256 token, which costs more than one without a scope."""
    def encode(part: bytes) -> bytes:
        return base64.urlsafe_b64encode(part).rstrip(b"=")

    secret, file = secrets.token_hex(32), context.file("jwt.secret")
    file.touch(0o600)
    file.write_text(secret)
    header = {"alg": "HS256", "typ": "JWT", "crit": ["regdns_scope"], "regdns_scope": True}
    scope = {"services": ["other", "other-*", "*"]}
    claims = {"namespace": "default", "sub": "bench", "exp": int(time.time()) + 86_400, "regdns_scope": scope}
    signed = b".".join(encode(json.dumps(part).encode()) for part in (header, claims))
    server = context.starter.regdns("--auth", "jwt", "--jwt-secret-file", str(file))
    server.token = (signed + b"." + encode(hmac.digest(secret.encode(), signed, "sha256"))).decode()
    for first in range(0, REVOCATIONS, 50):
        batch = [{"namespace": "default", "subject": f"job-{n}", "revoked": "2026-01-01T00:00:00Z"}
                 | ({"token_sha256": secrets.token_hex(32)} if n % 2 else {}) for n in range(first, first + 50)]
        request = urllib.request.Request(
            f"http://127.0.0.1:{server.http}/api/v1/revocations/restore", json.dumps({"revocations": batch}).encode(),
            {"Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=60).close()
    return server


def at_rate(tools: Tools, server: Server, requests, seconds: float) -> float:
    """Microseconds of the server's CPU time for each request of four connections that come at a fixed rate."""
    before = server.quiet_cpu_ns()
    with Heartbeats(tools, server, requests, RATE) as beating:
        time.sleep(seconds)
        beating.pause()
        spent = server.cpu_ns() - before
    return spent / 1000 / beating.answered


def flat_out(tools: Tools, server: Server, requests, count: int) -> float:
    """The same for four connections with up to sixteen requests in flight each, as an agent of many instances has."""
    before = server.quiet_cpu_ns()
    tools.http(server, requests)
    return (server.quiet_cpu_ns() - before) / 1000 / count
