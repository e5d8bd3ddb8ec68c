/// Encodes a stream message. The layers, outermost first: label, encryption, compression, message.
package struct StreamEncoder: Sendable {
    package var security: GossipSecurity
    /// Whether to compress every message, even one that grows as a result.
    package var compresses: Bool

    package init(security: GossipSecurity = GossipSecurity(), compresses: Bool = true) {
        self.security = security
        self.compresses = compresses
    }

    /// - Parameter side: Only the dialling side writes the label, but both sides authenticate it.
    package func encode(
        _ message: StreamMessage, side: StreamSide, random: inout some RandomNumberGenerator
    ) throws(GossipWireError) -> [UInt8] {
        var bytes = message.encoded
        if compresses { bytes = Compression.encode(bytes) }
        if let key = security.sealingKey { bytes = try seal(bytes, key, &random) }
        return (side == .dialler ? security.labelHeader : []) + bytes
    }

    private func seal(
        _ bytes: [UInt8], _ key: GossipKey, _ random: inout some RandomNumberGenerator
    ) throws(GossipWireError) -> [UInt8] {
        let count = Sealing.sealedCount(bytes.count, security.sealVersion)
        guard count <= StreamLimits.sealedBytes else {
            throw .limitExceeded(.sealedBytes, limit: StreamLimits.sealedBytes)
        }
        let head = [MessageType.encrypt.rawValue] + UInt32(count).bigEndianBytes
        return head
            + (try Sealing.seal(
                bytes, key: key, version: security.sealVersion, data: head + security.label, random: &random))
    }
}

/// The side of a stream that wrote a message.
package enum StreamSide: Sendable {
    case dialler
    case answerer
}

/// Size limits for incoming streams.
package struct StreamLimits: Hashable, Sendable {
    /// The maximum size in bytes of an encrypted message (type 10), as in memberlist.
    package static let sealedBytes = 20_971_520

    /// The maximum number of members per push/pull. Current memberlist allows 1,048,576, but each costs a few hundred
    /// bytes here.
    package var nodes = 65_536
    package var userStateBytes = 20_971_520
    package var userBytes = 20_971_520
    /// The maximum decompressed size, as in current memberlist.
    package var plainBytes = 41_943_040
    /// The maximum size of a message on the wire.
    package var streamBytes = 41_943_040
    /// The type bytes of custom stream messages, chosen far above the ones that memberlist uses.
    package var customTypes: Set<UInt8> = [208]

    package init() {}
}
