import Basics
import Synchronization

/// A request's span in a distributed trace (W3C Trace Context), and the waits recorded within it.
package final class RequestTrace: Sendable {
    /// A period during which the request waited for something.
    package struct Wait: Sendable {
        package let name: String
        /// Nanoseconds since 1970-01-01 UTC.
        package let start: Int64
        package let end: Int64
        package let error: String?
    }

    /// The trace of the request that the current task is handling, or nil if tracing is off.
    @TaskLocal package static var current: RequestTrace?

    /// The maximum number of waits per request. Further ones are dropped.
    private static let maxWaits = 16

    package let trace: UInt128
    /// The ID of this request's span. `parent` is the ID of the caller's span.
    package let span: UInt64
    package let parent: UInt64?
    /// The `tracestate` header, passed on unchanged.
    package let state: String?
    /// Whether the span is exported. Log lines carry the IDs either way.
    package let isSampled: Bool
    private let recordedWaits = Mutex<[Wait]>([])

    package init(trace: UInt128, span: UInt64, parent: UInt64?, state: String?, isSampled: Bool) {
        self.trace = trace
        self.span = span
        self.parent = parent
        self.state = state
        self.isSampled = isSampled
    }

    package var traceText: String { Self.text(trace) }

    /// Formats an ID as zero-padded hexadecimal.
    package static func text(_ id: some FixedWidthInteger) -> String {
        let digits = String(id, radix: 16)
        return String(repeating: "0", count: max(0, id.bitWidth / 4 - digits.utf8.count)) + digits
    }

    package var waits: [Wait] { recordedWaits.withLock { $0 } }

    package func add(_ wait: Wait) { recordedWaits.withLock { if $0.count < Self.maxWaits { $0.append(wait) } } }
}

extension RequestTrace.Wait {
    package init(_ name: String, from start: Int64, until end: Int64, error: String?) {
        self.init(name: name, start: start, end: end, error: error)
    }
}

/// A parsed `traceparent` header (W3C Trace Context §3.2).
package struct TraceParent: Equatable, Sendable {
    package let trace: UInt128
    package let span: UInt64
    package let isSampled: Bool

    /// Returns nil if the header is malformed. The request then starts a new trace.
    package init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard parts.count >= 4, [2, 32, 16, 2] == parts.prefix(4).map(\.count),
            // Version ff is invalid, and only versions after 00 may append fields.
            let version: UInt8 = Self.number(parts[0]), version < 0xff, version > 0 || parts.count == 4,
            let trace: UInt128 = Self.number(parts[1]), trace != 0, let span: UInt64 = Self.number(parts[2]), span != 0,
            let flags: UInt8 = Self.number(parts[3])
        else { return nil }
        self.trace = trace
        self.span = span
        isSampled = flags & 1 == 1
    }

    /// Parses lowercase hexadecimal digits.
    private static func number<Number: FixedWidthInteger>(_ digits: Substring.UTF8View) -> Number? {
        var number: Number = 0
        for digit in digits {
            // The header does not allow the uppercase digits `A` to `F`.
            guard let value = HexText.value(digit), !(0x41...0x46 ~= digit) else { return nil }
            number = number << 4 | Number(value)
        }
        return number
    }
}

/// A completed request, as reported to the tracer.
package struct TracedRequest: Sendable {
    package let trace: RequestTrace
    package let operation: String
    package let method: String
    package let client: String?
    /// Nil if the request was rejected before authentication.
    package let namespace: String?
    package let status: Int
    /// The error detail, if the response has one.
    package let error: String?
    package let duration: Duration

    package init(
        trace: RequestTrace, operation: String, method: String, client: String?, namespace: String?, status: Int,
        error: String?, duration: Duration
    ) {
        self.trace = trace
        self.operation = operation
        self.method = method
        self.client = client
        self.namespace = namespace
        self.status = status
        self.error = error
        self.duration = duration
    }
}

/// Creates and exports a span for each request.
package protocol RequestTracer: Sendable {
    /// Starts the span for a request.
    func begin(_ head: HTTPCall) -> RequestTrace
    /// Ends the span of a sampled request. Must not block.
    func end(_ request: TracedRequest)
}

extension HeaderName {
    package static let traceParent = HeaderName("traceparent")
    package static let traceState = HeaderName("tracestate")
}
