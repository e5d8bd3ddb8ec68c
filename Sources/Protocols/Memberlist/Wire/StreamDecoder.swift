/// Incrementally decodes the single message in one direction of a stream. Trailing bytes are ignored, except after a
/// custom message, where the stream may continue and they are retained in `rest`.
package struct StreamDecoder: Sendable {
    private let security: GossipSecurity
    private let limits: StreamLimits
    private var phase: Phase
    private var input: [UInt8] = []
    /// The length that `input` must reach before parsing is retried.
    private var needed = 1
    private var collector: PushPullCollector?
    /// The end offset of a custom message in `input`.
    private var end: Int?
    /// The bytes received after a complete custom message (`StreamMessage.own`).
    package private(set) var rest: [UInt8] = []

    private enum Phase {
        case label
        /// Waiting for the first type byte, which shows whether the message is encrypted, or for the rest of an
        /// encrypted message.
        case first
        /// Reading an unencrypted message.
        case message
        case done
    }

    /// - Parameter side: The side that wrote the input. Only the dialling side writes a label.
    package init(side: StreamSide, security: GossipSecurity = GossipSecurity(), limits: StreamLimits = StreamLimits()) {
        self.security = security
        self.limits = limits
        phase = side == .dialler ? .label : .first
    }

    /// The number of bytes buffered for the incomplete message.
    package var buffered: Int { input.count }

    /// Whether the message is complete. Further input is ignored.
    package var isDone: Bool { phase == .done }

    /// After an error, whether the input starts like a memberlist node's rejection, and not like another protocol.
    package var isRejection: Bool {
        [MessageType.encrypt, .compress, .error].contains { $0.rawValue == input.first }
    }

    /// After `decryptionFailed`, the message.
    package var sealedMessage: SealedMessage? {
        guard input.first == MessageType.encrypt.rawValue, let end else { return nil }
        return SealedMessage(bytes: Array(input.prefix(end).dropFirst(5)), data: input.prefix(5) + security.label)
    }

    /// Appends input.
    ///
    /// - Returns: The message once it is complete, or nil if more input is needed.
    /// - Throws: If the input is invalid. The decoder must then be discarded.
    package mutating func append(_ bytes: some Collection<UInt8>) throws(GossipWireError) -> StreamMessage? {
        guard phase != .done else { return nil }
        guard bytes.count <= limits.streamBytes - input.count else {
            throw .limitExceeded(.streamBytes, limit: limits.streamBytes)
        }
        input += bytes
        while input.count >= needed, phase != .done {
            do {
                if let message = try advance() {
                    phase = .done
                    if case .own = message { rest = Array(input.dropFirst(end ?? input.count)) }
                    input = []
                    return message
                }
            } catch .truncated(let count) {
                guard count <= limits.streamBytes else {
                    throw .limitExceeded(.streamBytes, limit: limits.streamBytes)
                }
                needed = max(count, input.count + 1)
            }
        }
        return nil
    }

    /// Advances by one phase, or throws `truncated` if that needs more input.
    private mutating func advance() throws(GossipWireError) -> StreamMessage? {
        switch phase {
        case .label:
            // The first byte shows whether there is a label header.
            input = Array(try security.stripLabel(input[...]))
            phase = .first
            needed = 1
            return nil
        case .first:
            return try readFirstType()
        case .message:
            return try plainMessage(input, isComplete: false)
        case .done:
            return nil
        }
    }

    private mutating func readFirstType() throws(GossipWireError) -> StreamMessage? {
        switch input.first {
        case MessageType.encrypt.rawValue:
            guard !security.keys.isEmpty else { throw .sealedWithoutKeys }
            return try completeMessage(try unseal())
        case nil:
            throw .truncated(needed: 1)
        default:
            guard security.keys.isEmpty || !security.verifiesIncoming else { throw .plainRefused }
            phase = .message
            return nil
        }
    }

    /// Decrypts the message, or throws `truncated` if it is incomplete.
    private mutating func unseal() throws(GossipWireError) -> [UInt8] {
        // The header is the type byte and a four-byte length.
        let head = input.prefix(5)
        guard let length = UInt32(bigEndianBytes: head.dropFirst()) else { throw .truncated(needed: 5) }
        guard length <= StreamLimits.sealedBytes else {
            throw .limitExceeded(.sealedBytes, limit: StreamLimits.sealedBytes)
        }
        let sealed = input.dropFirst(5).prefix(Int(length))
        guard sealed.count == Int(length) else { throw .truncated(needed: 5 + Int(length)) }
        end = 5 + Int(length)
        return try Sealing.open(sealed, keys: security.keys, data: head + security.label).plain
    }

    private mutating func completeMessage(_ plain: [UInt8]) throws(GossipWireError) -> StreamMessage {
        guard !plain.isEmpty else { throw .empty }
        do {
            collector = nil
            return try plainMessage(plain, isComplete: true)
        } catch .truncated {
            // Decrypted or decompressed data is final, so more input cannot complete it.
            throw .truncatedContent
        }
    }

    /// - Parameter isComplete: Whether `bytes` is final because it came from decryption or decompression.
    private mutating func plainMessage(_ bytes: [UInt8], isComplete: Bool) throws(GossipWireError) -> StreamMessage {
        guard let type = bytes.first else { throw .truncated(needed: 1) }
        var reader = MessagePackReader(bytes, at: 1)
        switch MessageType(rawValue: type) {
        case .compress:
            let plain = try Compression.decode(&reader, limit: limits.plainBytes)
            guard plain.first != MessageType.compress.rawValue else { throw .unknownType(type) }
            if !isComplete { end = reader.offset }
            return try completeMessage(plain)
        case .ping: return .ping(try Ping(reading: &reader))
        case .ack: return .ack(try Ack(reading: &reader))
        case .error: return .error(try errorText(&reader))
        case .user: return .user(try userBytes(&reader))
        case .pushPull:
            var state = collector ?? PushPullCollector()
            // Keep the collector uniquely referenced, or each append would copy all nodes parsed so far.
            collector = nil
            defer { collector = isComplete ? nil : state }
            return .pushPull(try state.collect(bytes, limits))
        default:
            guard limits.customTypes.contains(type) else { throw .unknownType(type) }
            let body = try customBody(bytes)
            if !isComplete { end = 5 + body.count }
            return .own(type: type, body: body)
        }
    }

    private func errorText(_ reader: inout MessagePackReader) throws(GossipWireError) -> [UInt8] {
        var text: [UInt8] = []
        try reader.fields { (field, reader) throws(GossipWireError) in
            if field == .error { text = try reader.text(field) } else { try reader.skip() }
        }
        return text
    }

    private func userBytes(_ reader: inout MessagePackReader) throws(GossipWireError) -> [UInt8] {
        var count = 0
        try reader.fields { (field, reader) throws(GossipWireError) in
            if field == .userMsgLen { count = try reader.number(field) } else { try reader.skip() }
        }
        guard (0...limits.userBytes).contains(count) else { throw .limitExceeded(.userBytes, limit: limits.userBytes) }
        return try reader.rawBytes(count)
    }

    private func customBody(_ bytes: [UInt8]) throws(GossipWireError) -> [UInt8] {
        guard let count = UInt32(bigEndianBytes: bytes.dropFirst().prefix(4)) else { throw .truncated(needed: 5) }
        guard count <= limits.userBytes else { throw .limitExceeded(.userBytes, limit: limits.userBytes) }
        guard bytes.count >= 5 + Int(count) else { throw .truncated(needed: 5 + Int(count)) }
        return Array(bytes[5..<5 + Int(count)])
    }
}
