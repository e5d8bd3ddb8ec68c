import Basics

// Compatibility with serf agents, which expect members to relay their messages, announce a leave and send user state in
// serf's format.

/// The type byte of a serf message.
enum SerfType: UInt8 {
    case leave = 0
    case join = 1
    case pushPull = 2
    case userEvent = 3
    case query = 4

    /// Whether every member rebroadcasts this type of message once.
    var isRelayed: Bool { self != .pushPull }
}

/// serf's Lamport clock and the set of messages already relayed.
struct SerfState: Sendable {
    /// The delay between the leave intent and the memberlist leave.
    static let leaveDelay: Milliseconds = 1_000

    /// The highest Lamport time (`LTime`) seen in any intent.
    private(set) var clock: UInt64 = 0
    var seen: SeenMessages

    init(seen: SeenMessages) { self.seen = seen }

    /// Advances the clock and returns the new time.
    mutating func tick() -> UInt64 {
        clock = min(clock, .max - 1) + 1
        return clock
    }

    /// Raises the clock to a time received from a peer.
    mutating func witness(_ time: UInt64) { clock = max(clock, time) }

    static func leaveIntent(_ name: NodeName, time: UInt64) -> [UInt8] {
        var writer = MessagePackWriter(type: SerfType.leave.rawValue)
        writer.map(3)
        writer.field(.lTime, number: time)
        writer.field(.node, text: name.bytes)
        writer.field(.prune, bool: false)
        return writer.bytes
    }

    static func joinIntent(_ name: NodeName, time: UInt64) -> [UInt8] {
        var writer = MessagePackWriter(type: SerfType.join.rawValue)
        writer.map(2)
        writer.field(.lTime, number: time)
        writer.field(.node, text: name.bytes)
        return writer.bytes
    }

    /// Parses a join or leave intent. Returns nil if it is malformed.
    static func intent(_ message: [UInt8]) -> (name: NodeName, time: UInt64)? {
        var reader = MessagePackReader(message, at: 1)
        var name: NodeName = ""
        var time: UInt64 = 0
        do {
            try reader.fields { (field, reader) throws(GossipWireError) in
                switch field {
                case .node: name = NodeName(bytes: try reader.text(field))
                case .lTime: time = try reader.number(field)
                default: try reader.skip()
                }
            }
        } catch {
            return nil
        }
        return (name, time)
    }

    // MARK: User state

    /// Encodes a serf push/pull state without events. `state` goes under an extra key, which serf ignores.
    func encodedState(carrying state: [UInt8]) -> [UInt8] {
        var writer = MessagePackWriter(type: SerfType.pushPull.rawValue)
        writer.map(state.isEmpty ? 6 : 7)
        writer.field(.eventLTime, number: UInt64(0))
        writer.key(.events)
        writer.array(0)
        writer.field(.lTime, number: clock)
        writer.key(.leftMembers)
        writer.array(0)
        writer.field(.queryLTime, number: UInt64(0))
        if !state.isEmpty { writer.field(.regdns, bytes: state) }
        writer.key(.statusLTimes)
        writer.map(0)
        return writer.bytes
    }

    /// Parses a peer's serf state and witnesses its clock.
    ///
    /// - Returns: The application state if the peer is a regdns node, otherwise nil.
    mutating func readState(_ bytes: [UInt8]) -> [UInt8]? {
        guard bytes.first == SerfType.pushPull.rawValue else { return nil }
        var reader = MessagePackReader(bytes, at: 1)
        var time: UInt64 = 0
        var state: [UInt8]?
        do {
            try reader.fields { (field, reader) throws(GossipWireError) in
                switch field {
                case .lTime: time = try reader.number(field)
                case .regdns: state = try reader.bytes(field)
                default: try reader.skip()
                }
            }
        } catch {
            return nil
        }
        witness(time)
        return state
    }
}

/// A bounded set of hashes of recent messages.
struct SeenMessages: Sendable {
    private let limit: Int
    private var hashes: Set<UInt64> = []
    /// A ring buffer in arrival order, starting at `oldest`.
    private var order: [UInt64] = []
    private var oldest = 0

    init(limit: Int) { self.limit = max(limit, 1) }

    /// Records a message and returns whether it is new.
    mutating func insert(_ message: [UInt8]) -> Bool {
        // Unlike `Hasher`, FNV-1a is stable across runs.
        let hash = FNV1a(message).value
        guard hashes.insert(hash).inserted else { return false }
        if order.count < limit {
            order.append(hash)
        } else {
            hashes.remove(order[oldest])
            order[oldest] = hash
            oldest = (oldest + 1) % limit
        }
        return true
    }
}

extension MembershipCore {
    /// Handles a user message: relays serf's messages and passes all others to the application.
    mutating func receive(user bytes: [UInt8], from sender: GossipAddress) {
        guard settings.dialect == .serf, let type = bytes.first.flatMap(SerfType.init) else {
            notify(.userMessage(bytes, from: sender))
            return
        }
        guard type.isRelayed else {
            counters.foreignUserMessages += 1
            return
        }
        guard serf.seen.insert(bytes) else { return }
        counters.relayedUserMessages += 1
        broadcast(user: bytes)
        guard type == .leave || type == .join, let intent = SerfState.intent(bytes) else { return }
        applyIntent(type, intent.name, intent.time)
    }

    /// Applies a join or leave intent.
    private mutating func applyIntent(_ type: SerfType, _ member: NodeName, _ time: UInt64) {
        serf.witness(time)
        switch type {
        case .leave where !isOwn(member):
            table.update(member) { $0.leaveTime = max($0.leaveTime ?? 0, time) }
            markLeft(member)
        case .leave where phase == .running:
            // Refute a leave intent about this node.
            broadcastJoinIntent()
        case .join:
            table.update(member) { if let left = $0.leaveTime, left < time { $0.leaveTime = nil } }
        default: break
        }
    }

    /// Broadcasts a join intent that supersedes every known leave intent for this node.
    mutating func broadcastJoinIntent() {
        let join = SerfState.joinIntent(name, time: serf.tick())
        _ = serf.seen.insert(join)
        broadcast(user: join)
    }

    mutating func broadcastLeaveIntent(of name: NodeName) {
        let intent = SerfState.leaveIntent(name, time: serf.tick())
        _ = serf.seen.insert(intent)
        broadcast(user: intent)
    }
}
