"""HTTP backends for the health suite."""

import http.server
import threading

from servers import ServerTest


class Backend:
    """An HTTP server that responds with `status` and records the requested `paths`. It can restart on its port."""

    def __init__(self, host="127.0.0.1"):
        self.host, self.port, self.status, self.paths, self.server = host, 0, 200, [], None
        # The client addresses that can connect, and then get no response.
        self.ignored = set()

    @property
    def endpoint(self):
        return f"{self.host}:{self.port}"

    def next_status(self):
        return self.status

    def start(self):
        backend = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                backend.paths.append(self.path)
                if self.client_address[0] in backend.ignored:
                    self.rfile.read()
                    return
                self.send_response(backend.next_status())
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        class QuietServer(http.server.ThreadingHTTPServer):
            def server_bind(self):
                # The base class would look up the host's name.
                http.server.socketserver.TCPServer.server_bind(self)

            def handle_error(self, *_):
                # TCP probes reset their connections.
                pass

        self.server = QuietServer((self.host, self.port), Handler)
        self.port = self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def stop(self):
        if self.server:
            self.server.shutdown()
            self.server.server_close()
            self.server = None


class HealthTest(ServerTest):
    store_host = "127.0.0.1"

    def backend(self, host="127.0.0.1"):
        backend = Backend(host).start()
        self.addCleanup(backend.stop)
        return backend
