#!/usr/bin/env python3
"""Runs cases.json against a server.
usage: run_cases.py http://127.0.0.1:8500 [dns-host:port] [--cases FILE] [--only SUBSTR] [--skip-level optional]
       [--patience SECONDS]   how much later than after a sleep_ms its GET may be right: etcd ends no lease before 2 s

Step forms
  {method, path, headers?, body?(JSON, or text with raw:true), body_repeat?:[text,n], capture?:{var:"header:H"|"json:a.0.b"}, expect}
  {..., background: NAME}   start without waiting      {join: NAME, expect}   wait for it
  {sleep_ms: N}             {dns: {name,type}, expect:{rcode, answers?, additional?, count?, authority_soa?}}
expect: status | status_in, headers {name: value | "/regex/" | {$gt: n}}, text_contains, empty_body, json_exact, json_length,
  json_subset (objects: listed keys; arrays: every listed item must match some element; {"$set":[...]} same members; {"$gt": n}),
  json_absent [keys], elapsed_ms [min,max].   ${var} is replaced everywhere; ${base} is the server.
"""
import json, re, socket, struct, sys, threading, time, urllib.request, urllib.error, os, random
base = sys.argv[1].rstrip("/"); args = sys.argv[2:]
def opt(n, d=None): return args[args.index(n) + 1] if n in args else d
dnsaddr = args[0] if args and not args[0].startswith("--") else None
cases = json.load(open(opt("--cases", os.path.join(os.path.dirname(os.path.abspath(__file__)), "cases.json"))))

class Fail(Exception): pass
def sub(o, v):
    if isinstance(o, str):
        m = re.fullmatch(r"\$\{(\w+)\}", o)
        if m: return v[m.group(1)]
        return re.sub(r"\$\{(\w+)\}", lambda m: str(v[m.group(1)]), o)
    if isinstance(o, list): return [sub(x, v) for x in o]
    if isinstance(o, dict): return {k: sub(x, v) for k, x in o.items()}
    return o
def match(want, got, p="$"):
    if isinstance(want, dict):
        if "$gt" in want:
            if not int(got) > int(want["$gt"]): raise Fail(f"{p}: {got} not > {want['$gt']}")
            return
        if "$set" in want:
            if sorted(got) != sorted(want["$set"]): raise Fail(f"{p}: {got} is not the set {want['$set']}")
            return
        if not isinstance(got, dict): raise Fail(f"{p}: {got!r} is not an object")
        for k, x in want.items():
            if k not in got: raise Fail(f"{p}.{k} missing")
            match(x, got[k], f"{p}.{k}")
    elif isinstance(want, list):
        if not isinstance(got, list): raise Fail(f"{p}: {got!r} is not an array")
        for i, x in enumerate(want):
            for g in got:
                try: match(x, g, f"{p}[{i}]"); break
                except Fail as e: last = e
            else: raise Fail(f"{p}[{i}]: nothing matches {json.dumps(x)[:120]} in {json.dumps(got)[:200]}")
    elif str(want) != str(got) and want != got: raise Fail(f"{p}: wanted {want!r}, got {got!r}")
def http(s, began=None):
    body = s.get("body"); data = None
    if "body_repeat" in s: data = (s["body_repeat"][0] * s["body_repeat"][1]).encode()
    elif body is not None: data = body.encode() if s.get("raw") else json.dumps(body).encode()
    h = dict(s.get("headers", {}))
    if data is not None and not s.get("raw"): h.setdefault("Content-Type", "application/json")
    r = urllib.request.Request(base + s["path"], data=data, method=s["method"], headers=h); t = began or time.time()
    try: f = urllib.request.urlopen(r, timeout=30)
    except urllib.error.HTTPError as e: f = e
    b = f.read(); return f.status if hasattr(f, "status") else f.code, {k.lower(): x for k, x in f.headers.items()}, b, (time.time() - t) * 1000
def check(e, res):
    st, h, b, ms = res; show = f" body={b[:160]!r}"
    if "status" in e and st != e["status"]: raise Fail(f"status {st}, wanted {e['status']}{show}")
    if "status_in" in e and st not in e["status_in"]: raise Fail(f"status {st} not in {e['status_in']}{show}")
    for k, w in e.get("headers", {}).items():
        g = h.get(k.lower())
        if g is None: raise Fail(f"header {k} missing")
        if isinstance(w, str) and len(w) > 1 and w[0] == w[-1] == "/":
            if not re.search(w[1:-1], g): raise Fail(f"header {k}: {g} !~ {w}")
        elif isinstance(w, dict): match(w, g, k)
        elif str(w) not in g: raise Fail(f"header {k}: {g} != {w}")
    if "text_contains" in e and e["text_contains"].lower() not in b.decode("utf-8", "replace").lower(): raise Fail(f"text {e['text_contains']!r} not in{show}")
    if e.get("empty_body") and b.strip(): raise Fail("body not empty:" + show)
    js = [k for k in ("json_exact", "json_length", "json_subset", "json_absent") if k in e]
    if js:
        try: j = json.loads(b)
        except Exception: raise Fail("not JSON:" + show)
        if "json_exact" in e and j != e["json_exact"]: raise Fail(f"json {j!r:.200} != {e['json_exact']!r}")
        if "json_length" in e and len(j) != e["json_length"]: raise Fail(f"length {len(j)} != {e['json_length']}{show}")
        if "json_subset" in e: match(e["json_subset"], j)
        for k in e.get("json_absent", []):
            if k in j: raise Fail(f"{k} still there")
    if "elapsed_ms" in e and not e["elapsed_ms"][0] <= ms <= e["elapsed_ms"][1]: raise Fail(f"took {ms:.0f} ms, wanted {e['elapsed_ms']}")
def answered(s, patience):
    end = time.time() + patience
    while True:
        res = http(s)
        try: check(s["expect"], res); return res
        except Fail:
            if s["method"] != "GET" or time.time() > end: raise
            time.sleep(0.05)
T = {"A": 1, "NS": 2, "CNAME": 5, "SOA": 6, "TXT": 16, "AAAA": 28, "SRV": 33, "ANY": 255}; R = {0: "NOERROR", 1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 4: "NOTIMP", 5: "REFUSED"}
def dname(m, o):
    ls = []; end = None
    while True:
        n = m[o]
        if n & 0xC0: end = end or o + 2; o = ((n & 63) << 8) | m[o + 1]; continue
        o += 1
        if n == 0: break
        ls.append(m[o:o + n].decode("latin1")); o += n
    return ".".join(ls) + ".", end or o
def dq(name, typ):
    q = struct.pack(">HHHHHH", random.randrange(65536), 0x0100, 1, 0, 0, 1) + b"".join(bytes([len(l)]) + l.encode() for l in name.rstrip(".").split(".")) + b"\0" + struct.pack(">HH", T[typ], 1) + b"\0\0\x29\x10\0\0\0\0\0\0\0"
    h, p = dnsaddr.rsplit(":", 1); s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.settimeout(30); s.sendto(q, (h, int(p))); m = s.recv(65535)
    _, fl, qd, an, ns, ar = struct.unpack(">HHHHHH", m[:12]); o = 12
    for _ in range(qd): _, o = dname(m, o); o += 4
    secs = []
    for n in (an, ns, ar):
        L = []
        for _ in range(n):
            nm, o = dname(m, o); t, c, ttl, rl = struct.unpack(">HHIH", m[o:o + 10]); o += 10; d = m[o:o + rl]
            if t == 1: v = socket.inet_ntoa(d)
            elif t == 28: v = socket.inet_ntop(socket.AF_INET6, d)
            elif t == 33: v = "%d %d %d %s" % (*struct.unpack(">HHH", d[:6]), dname(m, o + 6)[0])
            elif t in (2, 5): v = dname(m, o)[0]
            elif t == 16: v = " ".join('"%s"' % x for x in [d[1:1 + d[0]].decode()])
            else: v = ""
            if t != 41: L.append((t, v))
            o += rl
        secs.append(L)
    return R.get(fl & 15, fl & 15), secs
def dcheck(d, e):
    rc, (an, ns, ar) = dq(d["name"], d["type"])
    if rc != e["rcode"]: raise Fail(f"rcode {rc} != {e['rcode']}")
    if "answers" in e and sorted(v for _, v in an) != sorted(e["answers"]): raise Fail(f"answers {an} != {e['answers']}")
    if "count" in e and len(an) != e["count"]: raise Fail(f"{len(an)} answers, wanted {e['count']}")
    if "additional" in e and not set(e["additional"]) <= {v for _, v in ar}: raise Fail(f"additional {ar} lacks {e['additional']}")
    if e.get("authority_soa") and not any(t == 6 for t, _ in ns): raise Fail("no SOA in authority")
ok = bad = skip = 0
for c in cases:
    if opt("--only") and opt("--only") not in c["name"]: continue
    if c["level"] == opt("--skip-level") or False: skip += 1; continue
    if c["area"] == "dns" and not dnsaddr: skip += 1; continue
    v = {"base": base}; bg = {}
    try:
        for n, raw in enumerate(c["steps"]):
            s = sub({k: x for k, x in raw.items() if k != "capture"}, v)
            if "sleep_ms" in s: time.sleep(s["sleep_ms"] / 1000); continue
            if "dns" in s: dcheck(s["dns"], s["expect"]); continue
            if "join" in s: th, box = bg[s["join"]]; th.join(60); check(s["expect"], box[0]); continue
            if "background" in s:
                box = []; th = threading.Thread(target=lambda s=s, box=box, t=time.time(): box.append(http(s, t)), daemon=True); th.start(); bg[s["background"]] = (th, box); continue
            waited = n > 0 and "sleep_ms" in c["steps"][n - 1]
            res = answered(s, float(opt("--patience", 0)) if waited else 0)
            for k, w in raw.get("capture", {}).items():
                kind, path = w.split(":", 1)
                if kind == "header": v[k] = res[1][path.lower()]
                else:
                    x = json.loads(res[2])
                    for f in path.split("."): x = x[int(f)] if f.isdigit() else x[f]
                    v[k] = x
        ok += 1; print("ok  ", c["name"])
    except Exception as e:
        bad += 1; print("FAIL", c["name"], f"(step {n + 1}: {raw.get('method', '')} {raw.get('path', raw.get('dns', ''))}): {e!r}")
        for s in c["steps"]:
            if "deregister" in s.get("path", "") and "${" not in s["path"]:
                try: http(s)
                except Exception: pass
if skip: print(f"left out: {skip}")
print(f"{ok} passed, {bad} failed"); sys.exit(bad > 0)
