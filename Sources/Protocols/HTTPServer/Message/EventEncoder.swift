package import JSON

/// Encodes server-sent events (WHATWG HTML, section 9.2).
package enum EventEncoder {
    package static let headers: HTTPFields = [
        .contentType: "text/event-stream; charset=utf-8", .cacheControl: "no-store",
    ]

    /// Encodes an event whose data is a JSON object.
    package static func event(_ name: String, id: Int64?, members: (inout JSONWriter) -> Void) -> [UInt8] {
        var json = JSONWriter()
        json.object(members)
        var text = Array("event: \(name)\n".utf8)
        if let id { text += Array("id: \(id)\n".utf8) }
        return text + Array("data: ".utf8) + json.bytes + Array("\n\n".utf8)
    }

    /// A comment that keeps an idle connection open.
    package static let heartbeat = Array(": heartbeat\n\n".utf8)
}

/// Holds one of the limited event stream slots. It is released on deinit, so also if the stream never starts.
package final class StreamSlot: Sendable {
    private let counters: HTTPCounters

    package init(_ counters: HTTPCounters, limit: Int) throws(APIError) {
        guard counters.openStream(limit: limit) else {
            throw APIError(
                .serviceUnavailable, "Too many event streams", detail: "the limit of \(limit) open streams is reached")
        }
        self.counters = counters
    }

    deinit { counters.closeStream() }
}
