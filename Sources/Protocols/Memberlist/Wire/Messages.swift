/// The reply address of a ping. Old peers omit it.
package struct PingSource: Hashable, Sendable {
    /// 4 or 16 bytes, or empty if the sender omitted it.
    package var address: [UInt8]
    package var port: UInt16
    package var node: NodeName

    package init(address: [UInt8] = [], port: UInt16 = 0, node: NodeName = "") {
        self.address = address
        self.port = port
        self.node = node
    }

    /// The address to reply to, or nil to use the packet's source address.
    package var replyAddress: GossipAddress? { port == 0 ? nil : GossipAddress(ip: address, port: port) }
}

/// A liveness probe for `node`, which responds with an ack that has the same sequence number.
package struct Ping: Hashable, Sendable {
    package var sequence: UInt32
    /// The expected receiver. An empty name matches any node.
    package var node: NodeName
    package var source: PingSource

    package init(sequence: UInt32, node: NodeName, source: PingSource = PingSource()) {
        self.sequence = sequence
        self.node = node
        self.source = source
    }
}

/// A request to ping `node` on the sender's behalf.
package struct IndirectPing: Hashable, Sendable {
    package var sequence: UInt32
    /// 4 or 16 bytes.
    package var target: [UInt8]
    package var port: UInt16
    package var node: NodeName
    /// Whether to send a nack if `node` does not respond.
    package var wantsNack: Bool
    package var source: PingSource

    package init(
        sequence: UInt32, target: [UInt8], port: UInt16, node: NodeName, wantsNack: Bool,
        source: PingSource = PingSource()
    ) {
        self.sequence = sequence
        self.target = target
        self.port = port
        self.node = node
        self.wantsNack = wantsNack
        self.source = source
    }
}

package struct Ack: Hashable, Sendable {
    package var sequence: UInt32
    /// The application's payload. Nil and empty are equivalent.
    package var payload: [UInt8]?

    package init(sequence: UInt32, payload: [UInt8]? = nil) {
        self.sequence = sequence
        self.payload = payload
    }
}

/// Reports that the target of an indirect ping has not responded yet.
package struct Nack: Hashable, Sendable {
    package var sequence: UInt32

    package init(sequence: UInt32) { self.sequence = sequence }
}

/// The body of a suspect or dead message, in which `from` accuses `node`. A dead message with `from` equal to `node` is
/// a graceful leave.
package struct Accusation: Hashable, Sendable {
    package var incarnation: UInt32
    package var node: NodeName
    package var from: NodeName

    package init(incarnation: UInt32, node: NodeName, from: NodeName) {
        self.incarnation = incarnation
        self.node = node
        self.from = from
    }
}

/// Announces that `node` is alive, with its address, metadata and versions.
package struct Alive: Hashable, Sendable {
    package var incarnation: UInt32
    package var node: NodeName
    /// 4 or 16 bytes if valid. Decoding does not check the length.
    package var address: [UInt8]?
    package var port: UInt16
    /// At most 512 bytes if valid. Go writes nil or empty, depending on how it learned of the node.
    package var meta: [UInt8]?
    /// Nil unless the field had exactly six bytes. The message must then be rejected.
    package var versions: ProtocolVersions?

    package init(
        incarnation: UInt32, node: NodeName, address: [UInt8]?, port: UInt16, meta: [UInt8]?,
        versions: ProtocolVersions?
    ) {
        self.incarnation = incarnation
        self.node = node
        self.address = address
        self.port = port
        self.meta = meta
        self.versions = versions
    }
}

/// One unwrapped message from a packet.
package enum Message: Hashable, Sendable {
    case ping(Ping)
    case indirectPing(IndirectPing)
    case ack(Ack)
    case nack(Nack)
    case suspect(Accusation)
    case alive(Alive)
    case dead(Accusation)
    /// An application message.
    case user([UInt8])
}
