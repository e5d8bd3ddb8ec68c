package import DNSWire
package import Memberlist

/// The configuration of a `GossipNode`.
package struct GossipSettings: Sendable {
    package var name: NodeName
    /// The address to listen on. Port 0 picks a port that is free for both UDP and TCP. `0.0.0.0` or `::` binds all
    /// interfaces.
    package var bind: GossipAddress
    /// The descriptors of already open UDP and TCP sockets for that address. If nil, the node opens its own.
    package var openDatagrams: Int32?
    package var openStreams: Int32?
    /// The address to advertise. If nil, the bound address is used, or an interface address when bound to all
    /// interfaces.
    package var advertise: GossipAddress?
    /// The node metadata that is gossiped to all members.
    package var meta: [UInt8] = []
    package var dialect = Dialect.plain
    package var timing = GossipTiming.lan
    package var keys = KeyChain()
    /// The gossip label of at most 255 bytes, or empty for none.
    package var label: [UInt8] = []
    /// An alternative to `label` that admits nodes without one. `meta` must have its tag.
    package var mark: ClusterMark?
    /// If false, plaintext input is accepted even with keys. Used while rolling out encryption.
    package var verifiesIncoming = true
    /// If false, output is sent in plaintext even with keys. Used while rolling out encryption.
    package var sealsOutgoing = true
    package var compresses = true
    /// Whether to allow unencrypted gossip on public addresses.
    package var isInsecure = false
    /// The networks that members and senders must belong to. An empty list allows all, or only private networks if
    /// there are no keys (`Exposure`).
    package var admitted: [IPNetwork] = []
    /// The initial incarnation. It should exceed any that this name has used before.
    package var incarnation: UInt32 = 1
    package var coreLimits = CoreLimits()
    package var limits = TransportLimits()

    package init(name: NodeName, bind: GossipAddress) {
        self.name = name
        self.bind = bind
    }

    /// The effective list of allowed networks.
    var networks: [IPNetwork] {
        guard admitted.isEmpty, keys.isEmpty, !isInsecure else { return admitted }
        return IPNetwork.privateUse
    }

    func security() throws(GossipNodeError) -> GossipSecurity {
        guard
            var security = GossipSecurity(
                keys: keys.ring, label: label, verifiesIncoming: verifiesIncoming, sealsOutgoing: sealsOutgoing)
        else { throw .labelTooLong(label.count) }
        security.mark = mark
        return security
    }

    /// Returns the settings for the `MembershipCore`. `overhead` is the number of bytes to reserve in each packet.
    func core(at address: GossipAddress, overhead: Int) -> CoreSettings {
        var core = CoreSettings(name: name, address: address, meta: meta, dialect: dialect, timing: timing)
        core.packetOverhead = overhead
        core.incarnation = incarnation
        core.admitted = networks
        core.limits = coreLimits
        // Dead members are forgotten only after a whole pass of probes, which takes minutes in a large cluster. A node
        // that restarts at another address must not wait for that.
        core.reclaimAfter = timing.gossipToDead
        core.followsAddresses = true
        core.mark = mark
        return core
    }
}

/// Limits of the gossip transport. At a limit, the new item is dropped and counted unless noted otherwise.
package struct TransportLimits: Hashable, Sendable {
    /// Concurrent inbound streams. At the limit, the stream idle for longest is closed if it has been idle for more
    /// than `idleMilliseconds`.
    package var streams = 128
    package var idleMilliseconds: Milliseconds = 1_000
    /// Total bytes buffered by incomplete streams, limited separately for inbound and outbound streams.
    package var streamBytes = 67_108_864
    /// Established application streams, inbound and outbound together.
    package var ownStreams = 32
    /// Bytes queued on the UDP socket.
    package var unsentPacketBytes = 1_048_576
    /// The size of one frame on an application stream.
    package var frameBytes = 1_048_576
    /// Events buffered per subscriber.
    package var events = 1_024
    /// Event subscribers.
    package var readers = 64

    package init() {}
}

/// An error in starting or using a `GossipNode`.
package enum GossipNodeError: Error, Hashable, Sendable {
    case cannotBind(GossipAddress, reason: String)
    /// The address is public and there is no key, so anyone who can reach it could join.
    case publicWithoutKey(GossipAddress)
    /// The label is longer than 255 bytes.
    case labelTooLong(Int)
    case metaTooLong(Int)
    /// The node has been shut down.
    case stopped
    case timedOut
    case unreachable(GossipAddress, reason: String)
    /// The peer sent an unexpected response or closed the stream.
    case badAnswer
    case unknownMember(NodeName)
    /// One of the `TransportLimits` is reached.
    case busy
    case message(GossipWireError)
    case keys(KeyRingError)
}

extension GossipNodeError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .cannotBind(let address, let reason): "gossip cannot listen on \(address): \(reason)"
        case .publicWithoutKey(let address):
            "refusing unencrypted gossip on the public address \(address); set a gossip key or passphrase, "
                + "listen on a private address, or pass --insecure"
        case .labelTooLong(let count): "the gossip label is \(count) bytes long, expected at most 255"
        case .metaTooLong(let count):
            "the node metadata is \(count) bytes long, expected at most \(CoreSettings.maxMetaBytes)"
        case .stopped: "the gossip node has been shut down"
        case .timedOut: "timed out waiting for a response"
        case .unreachable(let address, let reason): "\(address) cannot be reached: \(reason)"
        case .badAnswer: "the peer closed the stream or sent an unexpected response"
        case .unknownMember(let name): "no member is named \(name)"
        case .busy: "too many concurrent gossip streams"
        case .message(let error): "failed to send the message: \(error)"
        case .keys(.unknownKey): "the key is not installed"
        case .keys(.isPrimary): "cannot remove the primary key; switch to another key first"
        case .keys(.full(let limit)): "at most \(limit) keys can be installed"
        }
    }
}
