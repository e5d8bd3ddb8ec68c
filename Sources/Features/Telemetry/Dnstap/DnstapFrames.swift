import DNSServer
import DNSWire

/// Encodes queries and responses as dnstap messages (dnstap.proto) in Frame Streams.
struct DnstapFrames: Sendable {
    /// The content type negotiated in the handshake.
    static let contentType = Array("protobuf:dnstap.Dnstap".utf8)

    /// The control frame types.
    enum Control: UInt32, Sendable {
        case accept = 1
        case start, stop, ready, finish
    }

    private let identity: [UInt8]
    private let version: [UInt8]

    /// - Parameters:
    ///   - identity: The server's name.
    ///   - version: The server's software version.
    init(identity: String, version: String) {
        self.identity = Array(identity.utf8)
        self.version = Array(version.utf8)
    }

    /// Encodes a control frame: a zero-length escape, the frame length, the type and, where required, the content type.
    static func control(_ type: Control) -> [UInt8] {
        var body: [UInt8] = []
        body.append(bigEndian: type.rawValue)
        if type == .ready || type == .accept || type == .start {
            // Field type 1 is the content type.
            body.append(bigEndian: UInt32(1))
            body.append(bigEndian: UInt32(contentType.count))
            body += contentType
        }
        var frame: [UInt8] = [0, 0, 0, 0]
        frame.append(bigEndian: UInt32(body.count))
        return frame + body
    }

    // MARK: Messages

    /// Appends a frame for the query and, if it got a response, one for the response.
    func append(_ tapped: TappedQuery, to frames: inout [UInt8]) {
        let isForwarded = tapped.metadata.isForwarded
        // CLIENT_QUERY is 5, CLIENT_RESPONSE 6, FORWARDER_QUERY 7 and FORWARDER_RESPONSE 8.
        append(tapped, type: isForwarded ? 7 : 5, to: &frames)
        if !tapped.answer.isEmpty { append(tapped, type: isForwarded ? 8 : 6, to: &frames) }
    }

    /// Returns the dnstap `SocketProtocol`.
    private static func socketProtocol(_ transport: AnswerEngine.Transport) -> UInt64 {
        switch transport {
        case .udp: 1
        case .tcp: 2
        case .tls: 3
        case .https: 4
        }
    }

    /// - Parameter type: A dnstap `Message.Type`. Odd values are queries and even values are responses.
    private func append(_ tapped: TappedQuery, type: UInt64, to frames: inout [UInt8]) {
        let metadata = tapped.metadata
        let isAnswer = type & 1 == 0
        // The fields of `Message`: 1 type, 2 address family, 3 protocol, 4 and 5 addresses, 6 and 7 ports, 8 query
        // time, 10 query, 12 response time, 14 response.
        var message = ProtobufMessage()
        message.add(1, type)
        let peer = metadata.endpoints.client.bits == 0 ? metadata.endpoints.server : metadata.endpoints.client
        message.add(2, peer.isIPv4 ? 1 : 2)
        message.add(3, Self.socketProtocol(metadata.transport))
        if metadata.endpoints.client.bits != 0 { message.add(4, metadata.endpoints.client.octets) }
        if metadata.endpoints.server.bits != 0 { message.add(5, metadata.endpoints.server.octets) }
        if metadata.endpoints.clientPort != 0 { message.add(6, UInt64(metadata.endpoints.clientPort)) }
        if metadata.endpoints.serverPort != 0 { message.add(7, UInt64(metadata.endpoints.serverPort)) }
        message.add(8, time: metadata.queryTime)
        if isAnswer {
            message.add(12, time: metadata.answeredAt)
            message.add(14, tapped.answer)
        } else {
            message.add(10, tapped.query)
        }
        // The fields of `Dnstap`: 1 identity, 2 version, 14 message, 15 type.
        var whole = ProtobufMessage()
        whole.add(1, identity)
        whole.add(2, version)
        whole.add(14, message.bytes)
        // `Dnstap.type` is MESSAGE.
        whole.add(15, 1)
        frames.append(bigEndian: UInt32(truncatingIfNeeded: whole.bytes.count))
        frames += whole.bytes
    }
}

/// A minimal Protocol Buffers encoder.
private struct ProtobufMessage {
    private(set) var bytes: [UInt8] = []

    init() { bytes.reserveCapacity(256) }

    private mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }

    mutating func add(_ field: UInt64, _ value: UInt64) {
        varint(field << 3)
        varint(value)
    }

    mutating func add(_ field: UInt64, _ value: some Collection<UInt8>) {
        varint(field << 3 | 2)
        varint(UInt64(value.count))
        bytes += value
    }

    /// Adds a timestamp as seconds in `field` and fixed32 nanoseconds in the following field.
    mutating func add(_ field: UInt64, time: Int64) {
        add(field, UInt64(max(0, time) / 1_000_000_000))
        varint((field + 1) << 3 | 5)
        let nanoseconds = UInt32(max(0, time) % 1_000_000_000)
        for shift in stride(from: 0, to: 32, by: 8) { bytes.append(UInt8(truncatingIfNeeded: nanoseconds >> shift)) }
    }
}

/// Parses the control frames that a Frame Streams receiver sends.
struct FrameStreamReplies: Sendable {
    /// Longer control frames are treated as malformed.
    private static let maxLength = 512

    struct Malformed: Error {}

    private var pending: [UInt8] = []

    init() {}

    /// Buffers received bytes and returns the control frames that they complete.
    mutating func take(_ bytes: some Sequence<UInt8>) throws(Malformed) -> [DnstapFrames.Control] {
        pending += bytes
        var controls: [DnstapFrames.Control] = []
        while pending.count >= 8 {
            let length = Int(Self.number(pending[4..<8]))
            guard Self.number(pending[0..<4]) == 0, 4...Self.maxLength ~= length else { throw Malformed() }
            guard pending.count >= 8 + length else { break }
            let body = pending[8..<(8 + length)]
            guard let control = DnstapFrames.Control(rawValue: Self.number(body.prefix(4))) else { throw Malformed() }
            if control == .accept, !Self.accepts(body.dropFirst(4)) { throw Malformed() }
            controls.append(control)
            pending.removeFirst(8 + length)
        }
        return controls
    }

    /// Whether the content types include dnstap. An empty list accepts everything.
    private static func accepts(_ fields: ArraySlice<UInt8>) -> Bool {
        var rest = fields
        while rest.count >= 8 {
            let length = Int(number(rest.dropFirst(4).prefix(4)))
            if rest.dropFirst(8).prefix(length).elementsEqual(DnstapFrames.contentType) { return true }
            rest = rest.dropFirst(8).dropFirst(length)
        }
        return fields.isEmpty
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt32 { bytes.reduce(0) { $0 << 8 | UInt32($1) } }
}
