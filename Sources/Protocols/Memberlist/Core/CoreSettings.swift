package import DNSWire

/// The application protocol that the other members run on top of memberlist.
package enum Dialect: Hashable, Sendable {
    /// Plain memberlist.
    case plain
    /// Compatible with serf agents: sends leave intents, acks without a payload and user state in serf's format, and
    /// relays serf messages.
    case serf

    package var versions: ProtocolVersions { self == .plain ? .plain : .serf }
}

/// Memory limits of a `MembershipCore`. At a limit, the new item is dropped and counted unless noted otherwise.
package struct CoreLimits: Hashable, Sendable {
    package var members = 4_096
    /// Known peers to redial. The least recently seen is evicted.
    package var candidates = 64
    /// Seed addresses.
    package var seeds = 64
    /// Bytes of queued memberlist messages. The most often transmitted are evicted.
    package var broadcastBytes = 4_194_304
    /// Bytes of queued application messages. The most often transmitted are evicted.
    package var userBroadcastBytes = 8_388_608
    /// Concurrent indirect pings on behalf of other nodes.
    package var relays = 1_024
    /// Concurrent outbound push/pulls.
    package var dials = 64
    /// Concurrent pings over streams. Only one probe runs at a time, but streams of earlier probes may still be open.
    package static let pingDials = 8
    /// Hashes of relayed serf messages. The oldest is evicted.
    package var seenMessages = 8_192

    package init() {}
}

/// The configuration of a `MembershipCore`.
package struct CoreSettings: Hashable, Sendable {
    /// memberlist's limit for metadata.
    package static let maxMetaBytes = 512

    package let name: NodeName
    /// The address advertised to other nodes.
    package internal(set) var address: GossipAddress
    package var meta: [UInt8]
    package var dialect: Dialect
    package var timing: GossipTiming
    /// The initial incarnation. It should exceed any that this name has used before.
    package var incarnation: UInt32 = 1
    /// How long after its death a node's name may be reused at another address. With 0, the node must be forgotten
    /// first.
    package var reclaimAfter: Milliseconds = 0
    /// Whether a member may move as soon as its old address is silent, and this node tracks its own `Standing`.
    /// memberlist does neither.
    package var followsAddresses: Bool = false
    /// The maximum packet size in bytes.
    package var packetBytes = 1_400
    /// The bytes that the label and encryption add to a packet (`GossipSecurity.packetOverhead`).
    package var packetOverhead = 0
    /// Whether a failed UDP probe falls back to a stream.
    package var probesByStream = true
    /// The offset from the driver's clock to Unix time in milliseconds. If set, nodes with synchronised clocks spread
    /// their probes evenly over the members. If nil, targets are probed in random order, as in memberlist.
    package var unixOffset: Milliseconds?
    /// Whether acks carry a digest of the member list, which lets regdns nodes detect missed gossip. Ignored in the
    /// serf dialect.
    package var sharesView = true
    /// How long a leave waits for its message to be gossiped.
    package var leaveTimeout: Milliseconds = 5_000
    /// The networks that member addresses must belong to. An empty list allows all.
    package var admitted: [IPNetwork] = []
    /// If set, members with another mark are ignored.
    package var mark: ClusterMark?
    package var limits = CoreLimits()

    package init(
        name: NodeName, address: GossipAddress, meta: [UInt8] = [], dialect: Dialect = .plain,
        timing: GossipTiming = .lan
    ) {
        self.name = name
        self.address = address
        self.meta = Array(meta.prefix(Self.maxMetaBytes))
        self.dialect = dialect
        self.timing = timing
    }

    func admits(_ address: GossipAddress) -> Bool {
        admitted.isEmpty || address.isInside(admitted)
    }
}
