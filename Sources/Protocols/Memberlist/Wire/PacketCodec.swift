/// Encodes and decodes packets. The layers, outermost first: label, encryption, checksum, compression, compound,
/// message.
package struct PacketCodec: Sendable {
    /// The maximum nesting depth of wrappers. Real peers use two.
    package static let maxDepth = 8
    /// The maximum number of messages per packet, including dropped ones.
    package static let maxMessages = 1_024

    package var security: GossipSecurity
    /// Whether to compress packets when that makes them shorter. Compressed input is always accepted.
    package var compresses: Bool

    package init(security: GossipSecurity = GossipSecurity(), compresses: Bool = true) {
        self.security = security
        self.compresses = compresses
    }

    // MARK: Reading

    /// The decoded contents of a packet.
    package struct Contents: Hashable, Sendable {
        package var messages: [Message] = []
        /// The errors of parts that were dropped. The other parts are valid.
        package var problems: [GossipWireError] = []
        /// The number of parts that a compound message declared but did not contain.
        package var lostParts = 0
    }

    /// Decodes a packet. Errors in single parts are reported in `problems`.
    ///
    /// - Throws: If the label, encryption or checksum of the whole packet is invalid.
    package func decode(_ bytes: [UInt8]) throws(GossipWireError) -> Contents {
        let plain = try open(try security.stripLabel(bytes[...]))
        let message = try Checksum.decode(plain) ?? plain
        guard !message.isEmpty else { throw .empty }
        return unwrap(message)
    }

    private func open(_ bytes: ArraySlice<UInt8>) throws(GossipWireError) -> [UInt8] {
        guard !bytes.isEmpty else { throw .empty }
        guard !security.keys.isEmpty else { return Array(bytes) }
        do {
            return try Sealing.open(bytes, keys: security.keys, data: security.label).plain
        } catch {
            guard !security.verifiesIncoming else { throw error }
            return Array(bytes)
        }
    }

    /// Removes compound and compression wrappers, which can nest in any order. Uses an explicit stack instead of
    /// recursion.
    private func unwrap(_ message: [UInt8]) -> Contents {
        var contents = Contents()
        var decompressionBudget = Compression.packetLimit
        var stack = [(bytes: message, depth: 0)]
        while let (bytes, depth) = stack.popLast() {
            guard contents.messages.count + contents.problems.count < Self.maxMessages else {
                contents.problems.append(.limitExceeded(.messages, limit: Self.maxMessages))
                break
            }
            do {
                for part in try unwrapLayer(bytes, depth, &decompressionBudget, &contents).reversed() {
                    stack.append((part, depth + 1))
                }
            } catch {
                contents.problems.append(error)
            }
        }
        return contents
    }

    /// Returns the parts inside one wrapper. A plain message is appended to `contents` instead.
    private func unwrapLayer(
        _ bytes: [UInt8], _ depth: Int, _ decompressionBudget: inout Int, _ contents: inout Contents
    ) throws(GossipWireError) -> [[UInt8]] {
        switch bytes.first.flatMap(MessageType.init) {
        case .compound:
            guard depth < Self.maxDepth else { throw .tooDeep(limit: Self.maxDepth) }
            let (parts, lost) = try Compound.decode(bytes.dropFirst())
            contents.lostParts += lost
            return parts.map(Array.init)
        case .compress:
            guard depth < Self.maxDepth else { throw .tooDeep(limit: Self.maxDepth) }
            var reader = MessagePackReader(bytes, at: 1)
            let plain = try Compression.decode(&reader, limit: decompressionBudget)
            decompressionBudget -= plain.count
            return [plain]
        default:
            contents.messages.append(try Message(reading: bytes))
            return []
        }
    }

    // MARK: Writing

    /// Builds one packet from 1 to `Compound.maxPartsWritten` encoded messages.
    ///
    /// - Parameter checksum: Whether the receiver supports checksums (protocol 5).
    package func encode(
        _ messages: [[UInt8]], checksum: Bool, random: inout some RandomNumberGenerator
    ) throws(GossipWireError) -> [UInt8] {
        guard let first = messages.first else { throw .empty }
        var bytes = messages.count == 1 ? first : try Compound.encode(messages)
        if compresses {
            let compressed = Compression.encode(bytes)
            if compressed.count < bytes.count { bytes = compressed }
        }
        if checksum { bytes = Checksum.encode(bytes) }
        if let key = security.sealingKey {
            bytes = try Sealing.seal(
                bytes, key: key, version: security.sealVersion, data: security.label, random: &random)
        }
        return security.labelHeader + bytes
    }
}
