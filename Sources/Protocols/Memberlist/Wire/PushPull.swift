/// The membership state of a node.
package enum NodeState: UInt8, Hashable, Sendable, CaseIterable {
    case alive = 0
    case suspect = 1
    case dead = 2
    case left = 3

    /// Whether the node is dead or has left. Such nodes are not probed.
    package var isDeadOrLeft: Bool { self == .dead || self == .left }
}

/// One member entry in a push/pull.
package struct PushPullNode: Hashable, Sendable {
    package var incarnation: UInt32
    package var name: NodeName
    package var address: [UInt8]?
    package var port: UInt16
    package var meta: [UInt8]?
    /// Nil for an unknown state, in which case the entry is ignored.
    package var state: NodeState?
    /// Nil unless the field had exactly six bytes. The entry is then ignored.
    package var versions: ProtocolVersions?

    package init(
        incarnation: UInt32, name: NodeName, address: [UInt8]?, port: UInt16, meta: [UInt8]?, state: NodeState?,
        versions: ProtocolVersions?
    ) {
        self.incarnation = incarnation
        self.name = name
        self.address = address
        self.port = port
        self.meta = meta
        self.state = state
        self.versions = versions
    }
}

/// A node's full member list and application state. Both sides of a push/pull send one.
package struct PushPull: Hashable, Sendable {
    /// Set by a joining node and echoed in the response.
    package var join: Bool
    package var nodes: [PushPullNode]
    package var userState: [UInt8]

    package init(join: Bool, nodes: [PushPullNode], userState: [UInt8] = []) {
        self.join = join
        self.nodes = nodes
        self.userState = userState
    }
}

/// A stream message. Each direction of a stream carries exactly one.
package enum StreamMessage: Hashable, Sendable {
    case ping(Ping)
    case ack(Ack)
    case pushPull(PushPull)
    case user([UInt8])
    /// The response to an undecodable request, with the reason.
    case error([UInt8])
    /// A custom message type (`StreamLimits.customTypes`): the type byte, a four-byte length and the body.
    case own(type: UInt8, body: [UInt8])
}
