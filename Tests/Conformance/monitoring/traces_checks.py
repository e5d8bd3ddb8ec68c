"""Traces of HTTP requests, as OpenTelemetry's own messages read what a collector is sent."""
import base64
import http.server
import json
import threading

import kit
from google.protobuf import json_format
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status
from watching import until, value

PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-"


class Collector(http.server.ThreadingHTTPServer):
    """Takes OTLP over HTTP in its JSON form."""

    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        self.url = "http://127.0.0.1:%d" % self.server_port
        self.resources, self.spans, self.status, self.wrong = {}, [], 200, []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take(self, body):
        document = json.loads(body, object_hook=self.octets)
        request = json_format.ParseDict(document, ExportTraceServiceRequest())
        for resource in request.resource_spans:
            self.resources = {one.key: one.value.string_value for one in resource.resource.attributes}
            for scope in resource.scope_spans:
                self.spans += scope.spans

    @staticmethod
    def octets(members):
        """OTLP writes ids as hexadecimal digits, where Protocol Buffers' JSON has base64."""
        for name in ("traceId", "spanId", "parentSpanId"):
            if name in members:
                members[name] = base64.b64encode(bytes.fromhex(members[name])).decode()
        return members

    def named(self, name):
        return [span for span in list(self.spans) if span.name == name]


class Request(http.server.BaseHTTPRequestHandler):
    def do_POST(self):  # noqa: N802 - the library's name
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path != "/v1/traces" or self.headers["Content-Type"] != "application/json":
            self.server.wrong.append(self.path)
        if self.server.status == 200:
            self.server.take(body)
        self.send_response(self.server.status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"{}")

    def log_message(self, *_):
        pass


def facts(span):
    return {one.key: one.value.string_value or one.value.int_value for one in span.attributes}


def register(server, flags):
    """The status, with this end of `traceparent`."""
    body = {"service_name": "web", "endpoint": {"type": "tcp", "value": "192.0.2.1:80"}, "ttl": 30}
    return kit.http_call(server.http, "POST", "/api/v1/instances", body, {"traceparent": PARENT + flags})[0]


def run(check, folder):
    collector = Collector()
    environment = {"OTEL_EXPORTER_OTLP_ENDPOINT": collector.url + "/", "OTEL_SERVICE_NAME": "names",
                   "OTEL_TRACES_SAMPLER_ARG": "0"}
    flags = ["--data-dir", f"{folder}/data", "--sync", "always", "--log-level", "debug", "--log-format", "json"]
    with kit.Server(*flags, env=environment, node="traced") as server:
        register(server, "00")
        check("a registration works", register(server, "01") == 201)
        kit.http_call(server.http, "GET", "/no/such/page", headers={"traceparent": PARENT + "01"})
        # With a share of 0, what begins here is not told.
        kit.http_call(server.http, "GET", "/api/v1/services")
        until(lambda: collector.named("NotFound"))
        again(check, server, collector)
    sampled(check, server, collector)
    with kit.Server("--traces", collector.url) as server:
        kit.http_call(server.http, "GET", "/api/v1/services")
        check("without a parent a request begins a trace",
              until(lambda: [one for one in collector.named("ListServices") if not one.parent_span_id]),
              [one.name for one in collector.spans])
    check("the collector is spoken to as OTLP says", not collector.wrong, collector.wrong)
    collector.shutdown()


def again(check, server, collector):
    """The collector refuses for a while."""
    collector.status = 503
    kit.http_call(server.http, "GET", "/api/v1/services", headers={"traceparent": PARENT + "01"})
    status = lambda: kit.http_call(server.http, "GET", "/readyz")[2].decode()  # noqa: E731
    check("a collector that takes nothing is told of", until(lambda: "is unavailable" in status()), status())
    collector.status = 200
    check("it gets everything later", until(lambda: collector.named("ListServices")))
    check("nothing was left out", value(server.http, "regdns_traces_left_out_total") == 0)


def sampled(check, server, collector):
    spans = collector.named("Register")
    check("only what its parent has sampled is told", len(spans) == 1, [one.name for one in collector.spans])
    span = spans[0]
    parent = PARENT.split("-")
    check("it is in the trace of its parent",
          (span.trace_id.hex(), span.parent_span_id.hex()) == (parent[1], parent[2]), span)
    found = facts(span)
    wanted = {"http.request.method": "POST", "http.response.status_code": 201, "client.address": "127.0.0.1",
              "regdns.namespace": "default"}
    check("it says what was asked and answered", found.items() >= wanted.items(), found)
    check("it took some time", span.kind == Span.SPAN_KIND_SERVER and
          0 < span.end_time_unix_nano - span.start_time_unix_nano < 10**10, span)
    inner = [one for one in collector.named("store write") if one.parent_span_id == span.span_id]
    check("the wait for the disk is a part of it", inner and
          inner[0].start_time_unix_nano >= span.start_time_unix_nano - 10**6 and
          inner[0].end_time_unix_nano <= span.end_time_unix_nano + 10**6, collector.spans)
    missing = collector.named("NotFound")[0]
    check("what a client does wrong is no error of the server",
          missing.status.code == Status.STATUS_CODE_UNSET and facts(missing)["http.response.status_code"] == 404)
    wanted = {"service.name": "names", "service.instance.id": "traced"}
    check("it says which service it is", collector.resources.items() >= wanted.items(), collector.resources)
    lines = [json.loads(line) for line in server.errors().splitlines() if '"trace_id"' in line]
    check("log lines of the request name its trace",
          any((line["trace_id"], line["span_id"]) == (parent[1], span.span_id.hex()) for line in lines), lines[:3])
