import Basics

/// Charges each request for its parsed form under a memory limit, before its handler runs.
///
/// A request that may wait is charged to the budget of the connections, and a large one to the listener's buffers. If
/// the buffers have no room, large requests run one at a time, in the memory that the plan sets aside.
final class RequestAdmission: Sendable {
    enum Decision {
        /// Run the request, and retain the reservation until it is done.
        case run(MemoryBudget.Reservation?)
        /// The same, but only while holding `turn`.
        case runAlone(MemoryBudget.Reservation)
        case reject(HTTPResponse)
    }

    /// The tasks, timer and bookkeeping of a waiting request.
    private static let waitingBytes = 14 << 10
    /// Requests up to these sizes are not charged, because they hold little memory and only briefly.
    private static let smallTargetBytes = 1 << 10
    private static let smallRequestBytes = 4 << 10

    let turn = AsyncSemaphore(1)
    private let memory: ListenerMemory
    private let buffers: MemoryBudget
    /// The requests that await `turn`. The buffers stop counting a request if its client disconnects.
    private let queued: MemoryBudget
    private let errorResponse: @Sendable (RequestRejection, HTTPCall) -> HTTPResponse

    init(
        _ memory: ListenerMemory, buffers: MemoryBudget,
        errorResponse: @escaping @Sendable (RequestRejection, HTTPCall) -> HTTPResponse
    ) {
        self.memory = memory
        self.buffers = buffers
        queued = MemoryBudget(limit: buffers.limit)
        self.errorResponse = errorResponse
    }

    func decide(_ call: HTTPCall) -> Decision {
        let (mayWait, targetBytes) = (memory.mayWait(call), call.target.utf8.count)
        let bytes = targetBytes + call.headers.receivedBytes + call.body.count
        guard mayWait || targetBytes > Self.smallTargetBytes || bytes > Self.smallRequestBytes else { return .run(nil) }
        var values = ValueCount(call.target.utf8)
        if !memory.hasOpaqueBody(call) { values.add(body: call.body) }
        let maxValues = memory.maxParsedBytes / ValueCount.bytesPerValue
        guard values.direct <= maxValues else {
            return .reject(errorResponse(.tooManyValues(values.direct, limit: maxValues), call))
        }
        // The text is copied when it is decoded, and again when it is stored.
        let size = 2 * bytes + (values.direct + values.quoted) * ValueCount.bytesPerValue
        if mayWait {
            // Clients must still be able to connect, for example to send heartbeats.
            let spare = memory.connections.limit / 8
            if let held = memory.connections.reservation(of: Self.waitingBytes + size, leaving: spare) {
                return .run(held)
            }
        } else if let held = buffers.reservation(of: size, leaving: buffers.limit / (call.body.isEmpty ? 8 : 2)) {
            return .run(held)
        } else if call.method != .get, let held = queued.reservation(of: bytes) {
            // A read could occupy the turn for as long as its client takes to receive a stream.
            return .runAlone(held)
        }
        return .reject(errorResponse(.noMemory(bytes: size), call))
    }
}

/// Estimates from their separators how many values a parser builds from a query, a form, JSON or XML.
private struct ValueCount {
    /// A value in an array that has just doubled its capacity.
    static let bytesPerValue = 64

    private(set) var direct: Int
    /// The separators inside strings, which count only if the API parses those strings too, as a restore does.
    private(set) var quoted = 0

    init(_ target: String.UTF8View) { direct = target.count { $0 == UInt8(ascii: "&") } }

    mutating func add(body: [UInt8]) {
        var (index, isQuoted, fields) = (0, false, 0)
        while index < body.count {
            switch body[index] {
            case UInt8(ascii: ","), UInt8(ascii: ":"), UInt8(ascii: "["), UInt8(ascii: "{"), UInt8(ascii: "<"):
                if isQuoted { quoted += 1 } else { direct += 1 }
            case UInt8(ascii: "&"): fields += 1
            case UInt8(ascii: "\""): isQuoted.toggle()
            case UInt8(ascii: "\\"): index += 1
            default: break
            }
            index += 1
        }
        // Quotes mean nothing in a form.
        if body.first == UInt8(ascii: "{") { quoted += fields } else { direct += fields }
    }
}
