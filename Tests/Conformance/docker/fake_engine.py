"""A small strict Docker engine: it answers what regdns may ask, in the words of a real one, and notes all else."""
import http.server
import json
import queue
import socketserver
import ssl
import threading
import urllib.parse


class FakeEngine:
    def __init__(self, place, tls=None, is_podman=False):
        """`place`: the path of a unix socket, or a port on 127.0.0.1; `tls`: an ssl.SSLContext."""
        self.place, self.tls, self.is_podman = place, tls, is_podman
        self.containers = {}
        self.answers = {}  # Other answers: by path a status and a body.
        self.violations = []
        self.listeners = []
        self.lock = threading.Lock()
        self.server = None

    def start(self):
        kind = socketserver.UnixStreamServer if isinstance(self.place, str) else socketserver.TCPServer

        class Server(socketserver.ThreadingMixIn, kind):
            daemon_threads = True
            allow_reuse_address = True
            engine = self

            def handle_error(self, request, client_address):
                """Clients go away when they like."""

        place = self.place if isinstance(self.place, str) else ("127.0.0.1", self.place)
        self.server = Server(place, Handler)
        if self.tls:
            self.server.socket = self.tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()
        self.cut()

    def cut(self):
        """Ends all streams of events."""
        with self.lock:
            for listener in self.listeners:
                listener.put(None)
            self.listeners = []

    def put(self, container_id, description):
        state = {"Running": True, "Paused": False, "Restarting": False, "ExitCode": 0}
        with self.lock:
            self.containers[container_id] = {
                **description, "Id": container_id, "State": {**state, **description.get("State", {})}}

    def drop(self, container_id):
        with self.lock:
            self.containers.pop(container_id, None)

    def say(self, action, container_id):
        event = {"Type": "container", "Action": action, "Actor": {"ID": container_id, "Attributes": {}}}
        if action in ("connect", "disconnect"):
            event["Type"] = "network"
            if not self.is_podman:
                event["Actor"] = {"ID": "network-id", "Attributes": {"container": container_id}}
        with self.lock:
            for listener, names in [(one, one.names) for one in self.listeners]:
                if action.split(":")[0] in names:
                    listener.put(event)


def state_of(container):
    state = container["State"]
    return "exited" if not state["Running"] else "paused" if state["Paused"] else "running"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *arguments):
        pass

    def do_GET(self):
        engine = self.server.engine
        url = urllib.parse.urlsplit(self.path)
        parts = url.path.strip("/").split("/")
        query = urllib.parse.parse_qs(url.query, keep_blank_values=True, strict_parsing=bool(url.query))
        if not self.headers.get("Host"):
            return self.refuse(400, "no Host")
        if url.path in engine.answers:
            return self.answer(*engine.answers[url.path])
        if parts == ["events"]:
            return self.events(query)
        with engine.lock:
            containers = dict(engine.containers)
            hears = bool(engine.listeners)
        if parts == ["containers", "json"] and set(query) == {"filters"}:
            return self.list_by_state(containers.values(), json.loads(query["filters"][0])["status"])
        if query:
            return self.refuse(400, f"parameters that nobody needs: {url.query}")
        if parts == ["containers", "json"]:
            if not hears:
                return self.refuse(400, "containers are listed before somebody listens for changes")
            states = ["running"] if engine.is_podman else ["running", "paused"]
            running = [one for one in containers.values() if state_of(one) in states]
            return self.answer(200, [{"Id": one["Id"], "Names": [one["Name"]]} for one in running])
        if len(parts) == 3 and parts[0] == "containers" and parts[2] == "json":
            if parts[1] not in containers:
                return self.answer(404, {"message": f"No such container: {parts[1]}"})
            return self.answer(200, containers[parts[1]])
        return self.refuse(404, "page not found")

    def list_by_state(self, containers, states):
        if self.server.engine.is_podman and "dead" in states:
            return self.answer(500, {"message": "unknown container state: dead: invalid argument"})
        return self.answer(200, [
            {"Id": one["Id"], "Status": "Up" if one["State"]["Running"] else f"Exited ({one['State']['ExitCode']})"}
            for one in containers if state_of(one) in states])

    def refuse(self, status, why):
        self.server.engine.violations.append(f"{self.command} {self.path}: {why}")
        self.answer(status, {"message": why})

    def answer(self, status, body):
        octets = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(octets)))
        if self.server.engine.is_podman:
            self.send_header("Libpod-Api-Version", "5.8.2")
        self.end_headers()
        self.wfile.write(octets)

    def events(self, query):
        engine = self.server.engine
        filters = json.loads(query.get("filters", ["{}"])[0])
        if set(query) - {"filters", "since"} or set(filters) != {"type", "event"}:
            return self.refuse(400, "events are asked for by since and filters of type and event")
        listener = queue.Queue()
        listener.names = set(filters["event"])
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Transfer-Encoding", "chunked")
        with engine.lock:
            engine.listeners.append(listener)
        self.end_headers()
        self.wfile.flush()
        self.close_connection = True
        while (event := listener.get()) is not None:
            line = json.dumps(event).encode() + b"\n"
            # In two pieces, as it may come.
            for piece in (line[:20], line[20:]):
                self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
                self.wfile.flush()
        self.wfile.write(b"0\r\n\r\n")
        return None


def context(certificate, key, authority):
    """TLS that asks clients for a certificate."""
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    made.load_cert_chain(certificate, key)
    made.load_verify_locations(authority)
    made.verify_mode = ssl.CERT_REQUIRED
    return made
