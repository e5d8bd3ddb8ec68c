import Basics
import HTTPServer
import JSON
package import RegistryStore

/// Encodes traced requests as OTLP JSON (opentelemetry-proto, trace/v1), in which IDs are hexadecimal.
struct TraceSpans: Sendable {
    /// A completed request.
    struct Request: Sendable {
        let request: TracedRequest
        /// The completion time, in nanoseconds since the Unix epoch.
        let end: Int64

        init(_ request: TracedRequest, end: Int64) {
            self.request = request
            self.end = end
        }
    }

    /// OTLP's `SpanKind`. `internalOperation` is `SPAN_KIND_INTERNAL`.
    private enum Kind: Int {
        case internalOperation = 1
        case server
    }

    let service: String
    let node: String

    /// Returns the body of an export request.
    func document(_ requests: [Request]) -> JSONValue {
        let resource = attributes([
            ("service.name", .string(service)), ("service.version", .string(BuildInfo.version)),
            ("service.instance.id", .string(node)),
        ])
        let scope = JSONValue.object([("name", .string("regdns")), ("version", .string(BuildInfo.version))])
        let spans = JSONValue.object([("scope", scope), ("spans", .array(requests.flatMap(spans)))])
        return .object([
            (
                "resourceSpans",
                .array([.object([("resource", .object([("attributes", resource)])), ("scopeSpans", .array([spans]))])])
            )
        ])
    }

    /// Returns the request's span, and a child span for each operation that it waited for.
    private func spans(_ ended: Request) -> [JSONValue] {
        let (request, trace) = (ended.request, ended.request.trace)
        // The end time is read after the duration, so the difference is too late if the thread was preempted between.
        let latestStart = ended.end - Int64(request.duration / .nanoseconds(1))
        let start = trace.waits.map(\.start).reduce(latestStart, min)
        var fields: [(String, JSONValue)] = [
            ("http.request.method", .string(request.method)), ("http.response.status_code", .integer(request.status)),
        ]
        if let client = request.client { fields.append(("client.address", .string(client))) }
        if let namespace = request.namespace { fields.append(("regdns.namespace", .string(namespace))) }
        // By the OpenTelemetry conventions, a 4xx status is not an error for a server span.
        let isFailure = request.status >= 500
        if isFailure { fields.append(("error.type", .string("\(request.status)"))) }
        if let error = request.error { fields.append(("regdns.error", .string(error))) }
        let requestSpan = span(
            trace, trace.span, parent: trace.parent, request.operation, .server, start, ended.end, fields,
            error: isFailure ? request.error ?? "" : nil)
        return [requestSpan]
            + trace.waits.map { wait in
                span(
                    trace, .random(in: 1 ... .max), parent: trace.span, wait.name, .internalOperation, wait.start,
                    wait.end, [],
                    error: wait.error)
            }
    }

    private func span(
        _ trace: RequestTrace, _ id: UInt64, parent: UInt64?, _ name: String, _ kind: Kind, _ start: Int64,
        _ end: Int64, _ fields: [(String, JSONValue)], error: String?
    ) -> JSONValue {
        var spanFields: [(String, JSONValue)] = [
            ("traceId", .string(trace.traceText)), ("spanId", .string(RequestTrace.text(id))),
        ]
        if let parent { spanFields.append(("parentSpanId", .string(RequestTrace.text(parent)))) }
        if let state = trace.state { spanFields.append(("traceState", .string(state))) }
        spanFields += [
            ("name", .string(name)), ("kind", .integer(kind.rawValue)), ("startTimeUnixNano", .string("\(start)")),
            ("endTimeUnixNano", .string("\(end)")), ("attributes", attributes(fields)),
        ]
        // 2 is OTLP's `STATUS_CODE_ERROR`.
        if let error { spanFields.append(("status", .object([("code", .integer(2)), ("message", .string(error))]))) }
        return .object(spanFields)
    }

    private func attributes(_ fields: [(String, JSONValue)]) -> JSONValue {
        .array(
            fields.map { key, value in
                let kind = if case .string = value { "stringValue" } else { "intValue" }
                return .object([("key", .string(key)), ("value", .object([(kind, value)]))])
            })
    }
}

/// Wraps a writer and records in the request's trace how long each call waited for the disk or the external store.
package struct TracedWriter: RegistryWriter {
    let writer: any RegistryWriter

    package init(writer: any RegistryWriter) { self.writer = writer }

    private func traced<Result>(
        _ name: String, _ body: () async throws(RegistryError) -> Result
    ) async throws(RegistryError) -> Result {
        guard let trace = RequestTrace.current, trace.isSampled else { return try await body() }
        let start = SystemTime.unixNanoseconds()
        do {
            let result = try await body()
            trace.add(.init(name, from: start, until: SystemTime.unixNanoseconds(), error: nil))
            return result
        } catch {
            trace.add(.init(name, from: start, until: SystemTime.unixNanoseconds(), error: "\(error)"))
            throw error
        }
    }

    package func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        try await traced("store write") { () async throws(RegistryError) in try await writer.apply(intents) }
    }

    package func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        try await traced("store renewal") { () async throws(RegistryError) in
            try await writer.renew(namespace: namespace, id: id)
        }
    }

    package func tryRenew(namespace: Namespace, id: String) throws(RegistryError) -> Bool {
        try writer.tryRenew(namespace: namespace, id: id)
    }

    package var hasContent: Bool { writer.hasContent }
    package var takesSingleWrites: Bool { writer.takesSingleWrites }

    package func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError) {
        try await traced("store read") { () async throws(RegistryError) in
            try await writer.fetchMissing(namespace: namespace, id: id)
        }
    }

    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace
    ) async throws(RegistryError) -> LeaseInfo {
        try await writer.grantLease(id: id, milliseconds: milliseconds, in: namespace)
    }

    package func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
        try await writer.revokeLease(id, in: namespace)
    }

    package func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
        try await writer.keepAlive(id, in: namespace)
    }
}
