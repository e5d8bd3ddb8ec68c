"""A small strict API server of Kubernetes. It begins with the recorded answers of a real one, and notes every request
that a real one would not like, or that nobody needs."""
import copy
import http.server
import itertools
import json
import os
import queue
import random
import socketserver
import threading
import time
import urllib.parse

random.seed(os.environ.get("REGDNS_SEED", "1"))
here = os.path.dirname(os.path.abspath(__file__))
KINDS = {
    "endpoints": ("v1", "Endpoints"), "services": ("v1", "Service"), "pods": ("v1", "Pod"),
    "endpointslices": (None, "EndpointSlice"), "namespaces": ("v1", "Namespace")}


def recorded(name):
    with open(f"{here}/recorded/{name}.json", encoding="utf-8") as file:
        return json.load(file)


def as_v1(item):
    """An EndpointSlice as v1 has it."""
    item = copy.deepcopy(item)
    for endpoint in item.get("endpoints") or []:
        topology = endpoint.pop("topology", {})
        if "kubernetes.io/hostname" in topology:
            endpoint["nodeName"] = topology["kubernetes.io/hostname"]
    return item


class ApiServer:
    def __init__(self, slices=(), tls=None):
        """`slices`: which versions there are of EndpointSlices; `tls`: an ssl.SSLContext."""
        self.slices, self.tls = list(slices), tls
        self.port = 0
        self.tokens = {"admin": set(KINDS)}  # What a token may read.
        self.objects = {kind: {} for kind in KINDS}
        self.changes = []  # (revision, kind, type, object)
        self.revision, self.forgotten = 100, 0
        self.names = {}  # Revisions by what clients know them by. Nobody can compare these.
        self.pages = {}
        self.watches, self.told = [], {}
        self.requests, self.violations = [], []
        self.busy = None  # (status, seconds)
        self.delay, self.pieces = 0, 1 << 20
        self.on_page = lambda: None
        self.lock = threading.RLock()
        self.server = None
        for name in ["list-endpoints", "list-services", "list-pods-default", "list-slices"]:
            kind = name.split("-")[1].replace("slices", "endpointslices")
            for item in recorded(name)["body"]["items"]:
                self.put(kind, item)

    # Objects

    def put(self, kind, item):
        with self.lock:
            name = (item["metadata"]["namespace"], item["metadata"]["name"])
            self.say(kind, "MODIFIED" if name in self.objects[kind] else "ADDED", name, item)

    def drop(self, kind, namespace, name):
        with self.lock:
            self.say(kind, "DELETED", (namespace, name), self.objects[kind][namespace, name])

    def say(self, kind, event, name, item):
        # Revisions are shared by all kinds, so that each of them sees gaps.
        self.revision += random.randint(1, 3)
        item = copy.deepcopy(item)
        item["metadata"]["resourceVersion"] = self.version(self.revision)
        if event == "DELETED":
            del self.objects[kind][name]
        else:
            self.objects[kind][name] = item
        change = (self.revision, kind, event, item)
        self.changes.append(change)
        for watch in self.watches:
            watch.queue.put(change)

    def version(self, revision):
        for name, known in self.names.items():
            if known == revision:
                return name
        name = f"{random.randrange(1 << 40)}"
        self.names[name] = revision
        return name

    # Trouble

    def forget(self):
        """As after a compaction: neither old versions nor pages of old lists can be asked for."""
        with self.lock:
            self.revision += 1
            self.forgotten = self.revision
            self.pages = {token: None for token in self.pages}

    def end_watches(self, how="bookmark"):
        """`bookmark`: as when their time is over; `cut`: in the middle of a line; `forgotten`: by an error."""
        with self.lock:
            ended, self.watches = self.watches, []
        for watch in ended:
            watch.queue.put(how)

    def start(self):
        class Server(socketserver.ThreadingMixIn, socketserver.TCPServer):
            daemon_threads = True
            allow_reuse_address = True
            request_queue_size = 64
            api = self

            def handle_error(self, request, client_address):
                """Clients go away when they like."""

        self.server = Server(("127.0.0.1", self.port), Handler)
        self.port = self.server.server_address[1]
        if self.tls:
            self.server.socket = self.tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()
        return self

    def stop(self):
        self.server.shutdown()
        self.server.server_close()
        self.end_watches("cut")

    @property
    def url(self):
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.port}"

    def count(self, text):
        with self.lock:
            return sum(text in path for path in self.requests)


class Watch:
    def __init__(self, kind, namespace):
        self.kind, self.namespace, self.queue = kind, namespace, queue.Queue()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def do_GET(self):
        api = self.server.api
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True, strict_parsing=bool(url.query)))
        with api.lock:
            api.requests.append(self.path)
        if api.busy:
            status, seconds = api.busy
            return self.answer(status, self.status(status, "TooManyRequests", "too many requests"), seconds)
        time.sleep(api.delay)
        may = self.rights()
        if may is None:
            return self.answer(401, recorded("refused-unknown-token")["body"])
        if url.path == "/apis/discovery.k8s.io":
            return self.discover(may)
        return self.find(url.path, query, may)

    def rights(self):
        """What the client may read; nil for a token that nobody knows."""
        words = (self.headers.get("Authorization") or "").split(" ")
        if words == [""]:
            return set()
        if len(words) != 2 or words[0] != "Bearer":
            return self.violate("no bearer token")
        return self.server.api.tokens.get(words[1])

    def discover(self, may):
        if not may:
            return self.answer(403, self.status(403, "Forbidden", "forbidden: User cannot get path"))
        if not self.server.api.slices:
            return self.answer(404, recorded("slices-v1-unknown")["body"])
        group = recorded("groups-discovery")["body"]
        group["versions"] = [
            {"groupVersion": f"discovery.k8s.io/{one}", "version": one} for one in self.server.api.slices]
        return self.answer(200, group)

    def find(self, path, query, may):
        parts = path.strip("/").split("/")
        group = "/".join(parts[1:3]) if parts[0] == "apis" else parts[1]
        rest = parts[3:] if parts[0] == "apis" else parts[2:]
        namespace = rest[1] if rest[0] == "namespaces" and len(rest) > 1 else None
        kind = rest[-1]
        groups = [f"discovery.k8s.io/{one}" for one in self.server.api.slices] if kind == "endpointslices" else ["v1"]
        if kind not in KINDS or group not in groups or len(rest) != (1 if namespace is None else 3):
            self.violate("there is no such path")
            return self.answer(404, recorded("slices-v1-unknown")["body"])
        if kind not in may and f"{namespace}/{kind}" not in may:
            place = f'in the namespace "{namespace}"' if namespace else "at the cluster scope"
            body = recorded("refused-no-role")["body"]
            body["message"] = body["message"].replace("endpoints", kind).replace("at the cluster scope", place)
            return self.answer(403, body)
        if query.pop("watch", None):
            return self.watch(kind, group, namespace, query)
        return self.list(kind, group, namespace, query)

    # Lists

    def list(self, kind, group, namespace, query):
        api = self.server.api
        limit, token = int(query.pop("limit", 0)), query.pop("continue", "")
        if query or not 0 < limit <= 500:
            self.violate("lists are asked for in pages, and by nothing else")
        with api.lock:
            if token and token not in api.pages:
                self.violate("a page that nobody offered")
                return self.answer(400, recorded("refused-page-token")["body"])
            if token and api.pages[token] is None:
                return self.answer(410, recorded("list-page-token-gone")["body"])
            if token:
                revision, items = api.pages.pop(token)
            else:
                revision = api.revision
                items = [one for (place, _), one in sorted(api.objects[kind].items()) if namespace in (None, place)]
            data = {"resourceVersion": api.version(revision)}
            page, rest = items[:limit], items[limit:]
            if rest:
                data |= {"continue": f"{random.randrange(1 << 60):x}+/=", "remainingItemCount": len(rest)}
                api.pages[data["continue"]] = (revision, rest)
            else:
                api.told[kind, namespace] = {revision}
        convert = as_v1 if group.endswith("/v1") else dict
        self.answer(200, {
            "kind": f"{KINDS[kind][1]}List", "apiVersion": group, "metadata": data,
            "items": [{key: value for key, value in convert(one).items() if key != "kind"} for one in page]})
        return api.on_page()

    # Watches

    def watch(self, kind, group, namespace, query):
        api = self.server.api
        version, seconds = query.pop("resourceVersion", None), int(query.pop("timeoutSeconds", 0))
        if query.pop("allowWatchBookmarks", None) != "true" or query or not 300 <= seconds <= 600:
            self.violate("watches take bookmarks, end after five to ten minutes, and are asked for by nothing else")
        with api.lock:
            start = api.names.get(version)
            if start is None:
                self.violate("a version that nobody told")
                return self.answer(400, self.status(400, "BadRequest", "invalid resource version"))
            if start < api.forgotten and random.random() < 0.5:
                return self.answer(410, self.status(410, "Gone", "too old resource version"))
            if start < api.forgotten:
                watch = Watch(kind, namespace)
                watch.queue.put("forgotten")
            else:
                if start not in api.told.get((kind, namespace), ()):
                    self.violate("a watch goes on where the last one ended")
                watch = Watch(kind, namespace)
                for change in api.changes:
                    if change[0] > start:
                        watch.queue.put(change)
                api.watches.append(watch)
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self.close_connection = True
        return self.tell(watch, group)

    def tell(self, watch, group):
        api = self.server.api
        while isinstance(change := watch.queue.get(), tuple):
            revision, kind, event, item = change
            if kind != watch.kind or watch.namespace not in (None, item["metadata"]["namespace"]):
                continue
            item = as_v1(item) if group.endswith("/v1") else item
            with api.lock:
                api.told[watch.kind, watch.namespace] = {revision}
            self.line({"type": event, "object": {"kind": KINDS[kind][1], "apiVersion": group, **item}})
        if change == "cut":
            self.wfile.write(b"20\r\n{\"type\":\"MODIFIED\",\"obj")
            return self.connection.close()
        if change == "forgotten":
            self.line(recorded("watch-revision-gone")["lines"][0]["line"])
        else:
            with api.lock:
                revision = api.revision
                # The client may have gone before it read this.
                api.told.setdefault((watch.kind, watch.namespace), set()).add(revision)
                version = api.version(revision)
            data = {"resourceVersion": version, "creationTimestamp": None}
            self.line({"type": "BOOKMARK", "object": {"kind": KINDS[watch.kind][1], "metadata": data}})
        return self.wfile.write(b"0\r\n\r\n")

    def line(self, value):
        text = json.dumps(value).encode() + b"\n"
        # In pieces, as it may come.
        for piece in (text[:30], text[30:]):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
            self.wfile.flush()

    # Answers

    def violate(self, why):
        with self.server.api.lock:
            self.server.api.violations.append(f"{self.path}: {why}")

    @staticmethod
    def status(code, reason, message):
        return {"kind": "Status", "status": "Failure", "message": message, "reason": reason, "code": code}

    def answer(self, status, body, pause=None):
        octets = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(octets)))
        if pause is not None:
            self.send_header("Retry-After", str(pause))
        self.end_headers()
        size = self.server.api.pieces
        for start in itertools.count(0, size):
            if start >= len(octets):
                break
            self.wfile.write(octets[start:start + size])
