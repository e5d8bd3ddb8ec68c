/// One server-sent event.
package struct ServerSentEvent: Hashable, Sendable {
    /// The last event ID seen on the stream, or nil if there has been none.
    package let id: String?
    package let name: String
    package let data: String

    package init(id: String?, name: String, data: String) {
        self.id = id
        self.name = name
        self.data = data
    }
}

/// An incremental parser for `text/event-stream` (WHATWG HTML, section 9.2).
package struct EventStreamParser: Sendable {
    /// The maximum size of an event. Larger events are dropped.
    package static let maxEventBytes = 4 << 20

    private var line: [UInt8] = []
    /// Whether the current line is non-empty, even if its bytes were dropped for size. Only an empty line ends an
    /// event.
    private var isWithinLine = false
    private var sawCarriageReturn = false
    private var id: String?
    /// The ID to resume the stream from: the last one seen, even if it came without an event.
    package var lastID: String? { id }
    private var name = ""
    private var data: [String] = []
    /// The size of the current event so far, without line endings.
    private var bytes = 0

    package init() {}

    /// Parses a chunk and returns the events that it completes.
    package mutating func feed(_ chunk: some Sequence<UInt8>) -> [ServerSentEvent] {
        var events: [ServerSentEvent] = []
        for byte in chunk {
            if byte == UInt8(ascii: "\n"), sawCarriageReturn {
                sawCarriageReturn = false
                continue
            }
            sawCarriageReturn = byte == UInt8(ascii: "\r")
            guard sawCarriageReturn || byte == UInt8(ascii: "\n") else {
                isWithinLine = true
                bytes += 1
                if bytes <= Self.maxEventBytes { line.append(byte) }
                continue
            }
            if let event = endLine() { events.append(event) }
        }
        return events
    }

    private mutating func endLine() -> ServerSentEvent? {
        defer {
            line.removeAll(keepingCapacity: true)
            isWithinLine = false
        }
        guard isWithinLine else {
            defer {
                name = ""
                data = []
                bytes = 0
            }
            let complete = bytes <= Self.maxEventBytes && !data.isEmpty
            return complete
                ? ServerSentEvent(id: id, name: name.isEmpty ? "message" : name, data: data.joined(separator: "\n"))
                : nil
        }
        let text = String(decoding: line, as: UTF8.self)
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard let field = parts.first, !field.isEmpty else { return nil }  // A comment line, such as a keep-alive.
        var value = parts.count == 2 ? parts[1] : ""
        if value.first == " " { value = value.dropFirst() }
        switch field {
        case "id": if !value.contains("\0") { id = String(value) }
        case "event": name = String(value)
        case "data": data.append(String(value))
        default: break
        }
        return nil
    }
}
