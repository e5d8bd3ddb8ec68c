import RegistryStore

/// An invariant violation found by a simulation run.
package struct ClusterViolation: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Invariant: String, CaseIterable, Sendable {
        /// All nodes converge within the time limit.
        case convergence = "I3"
        /// A deleted entry does not come back.
        case resurrection = "I4"
        /// An expiry removes the write it was created for, never a newer one.
        case expiry = "I5"
        /// An instance that sends heartbeats resolves.
        case absence = "I6"
        /// An instance that stopped sending heartbeats disappears.
        case staleness = "I7"
        /// A node's causal context covers only operations that it has applied.
        case context = "I8"
        /// Dots and incarnations are never reused.
        case identity = "I9"
        /// Resource limits hold.
        case bounds = "I10"
        /// A ready node has the state of two peers.
        case readiness = "I12"
        /// Every node ends up with the highest version of each key.
        case lastWriter = "C5"
        /// Overdue leases are preserved and expired according to the preservation rules.
        case preservation = "C8"
        /// A converged cluster returns the last acknowledged write.
        case acknowledgedWrite = "C9"
        /// Clock skew leaves a node that accepts writes.
        case availability = "C10"
        /// Every node gets the true health of each instance within the time limit.
        case health = "H1"
        /// A backend that fails in a healthy cluster is withheld within the documented time.
        case detection = "H2"
        /// One node without a route to a backend does not fail it.
        case confirmation = "H3"
        /// A returning node's failures and drains do not replace current ones.
        case healing = "H4"
        /// A backend that recovers is served within the documented time.
        case recovery = "H5"
        /// Every node follows Consul's TTL checks, node checks and deregistration within the time limit.
        case consul = "H6"
        /// A failure that a cut-off node inferred changes nothing on a node that still saw the instance.
        case inference = "H7"
        /// Every node agrees with a shared source within the time limit.
        case source = "S1"
        /// A change of the source's writer undoes nothing.
        case handover = "S2"
    }

    package let invariant: Invariant
    /// Milliseconds since the start of the run.
    package let at: Int64
    package let text: String

    package var description: String { "\(invariant.rawValue) at \(at) ms: \(text)" }
}

/// The checker's ledger: every operation ever created, and the versions that each node has seen of each key.
struct ClusterLedger {
    struct Made {
        let key: Int
        let version: Version
        let value: PutValue?
        /// For an expiry, the version that it removed.
        let expired: Version?
        /// The client's write that this one is or derives from, or nil if that is unknown.
        var clientWrite: Dot?
        let node: Int
        let boot: Int
        /// Microseconds.
        let at: Int64
    }

    private(set) var made: [Dot: Made] = [:]
    /// The operations of each key, in creation order.
    private(set) var byKey: [[Made]] = []
    private var numbers: [EntryKey: Int] = [:]
    private(set) var keys: [EntryKey] = []
    /// The process behind each origin.
    private var processes: [UInt64: (node: Int, boot: Int)] = [:]
    /// The highest version that each node has seen of each key.
    private(set) var known: [[Version?]]
    /// The writes that each node has seen since it last started empty.
    private var had: [Set<Dot>]
    /// The keys for which an operation arrived after the tombstone retention time. No guarantees apply to them.
    private(set) var late: Set<Int> = []
    /// When the last operation was created, in microseconds.
    private(set) var lastMade: Int64 = 0
    /// The milliseconds from the creation of each operation to its arrival at a peer.
    private(set) var delays: [Int64] = []
    private(set) var reasserted = 0
    /// Operations up to this time, in microseconds, are on a month-old disk.
    private var agedAt = Int64.min
    let tombstoneMilliseconds: Int64

    init(nodes: Int, tombstoneMilliseconds: Int64) {
        known = Array(repeating: [], count: nodes)
        had = Array(repeating: [], count: nodes)
        self.tombstoneMilliseconds = tombstoneMilliseconds
    }

    mutating func number(of bytes: [UInt8], in namespace: Namespace = .default) -> Int {
        let key = EntryKey(namespace, bytes)
        if let number = numbers[key] { return number }
        let number = keys.count
        numbers[key] = number
        keys.append(key)
        byKey.append([])
        for node in known.indices { known[node].append(nil) }
        return number
    }

    func name(_ key: Int) -> String { String(decoding: keys[key].key.suffix(12), as: UTF8.self) }

    /// Records that a process started, either restored from disk or empty.
    mutating func begin(_ node: Int, boot: Int, _ registry: Registry, isEmpty: Bool) {
        processes[registry.origin] = (node, boot)
        if isEmpty { had[node] = [] }
        for key in keys.indices {
            known[node][key] = registry.operation(keys[key])?.version
        }
    }

    /// Records that the tombstones on a disk have expired. A key whose removal has not reached every node may return.
    mutating func age(at now: Int64) {
        agedAt = now
        for key in keys.indices where known.contains(where: { $0[key] != known[0][key] }) { late.insert(key) }
    }

    /// Records a change at a node and checks the safety invariants.
    ///
    /// - Parameter isRequested: Whether the node was handling a client's request.
    mutating func note(
        _ change: Change, at node: Int, boot: Int, origin: UInt64, isRequested: Bool, now: Int64
    ) throws(ClusterViolation) {
        let key = number(of: change.key, in: change.namespace)
        let version = change.version
        if version.origin == origin { try noteMade(change, key, node, boot, isRequested, now) }
        noteSilentExpiry(version, of: key, now: now)
        if change.kind == .expiry, let previous = change.previous {
            guard let finished = made[version.dot]?.expired else {
                throw violation(
                    .expiry, now, "n\(node) took an expiry of \(name(key)) that no node made: \(version.brief)")
            }
            if previous.version.hlc > finished.hlc {
                throw violation(
                    .expiry, now,
                    "an expiry of \(name(key)), made for \(finished.brief), removed the later "
                        + "\(previous.version.brief) at n\(node)"
                )
            }
        }
        if change.current != nil, !had[node].contains(version.dot) {
            // An amendment is as late as the write that it derives from, if that is new to the node too.
            let write = made[version.dot]?.clientWrite.flatMap { made[$0]?.version }
            if let write, !hasHad(write, of: key, at: node) { _ = isLate(write, key, now) }
            _ = isLate(version, key, now)
            had[node].insert(version.dot)
        }
        if let before = known[node][key], Self.goesBack(version, before), !isLate(version, key, now),
            // A node cannot order its own write after a tombstone that has expired. That matters only if the clock of
            // the delete was further ahead than tombstones are retained.
            !(version.origin == origin && before.kind != .write && isLate(before, key, now))
        {
            throw violation(
                .resurrection, now, "\(name(key)) went back at n\(node) from \(before.brief) to \(version.brief)")
        }
        known[node][key] = max(version, known[node][key] ?? version)
        if version.origin != origin, let made = made[version.dot] { delays.append((now - made.at) / 1_000) }
    }

    /// Returns whether a change stems from the same client write as the entry that it replaces. This depends on what
    /// the clients did, and not on the versions.
    func isAmendment(_ change: Change, isRequested: Bool) -> Bool {
        guard let replaced = change.previous.flatMap({ made[$0.version.dot]?.clientWrite }) else { return false }
        return replaced == made[change.version.dot]?.clientWrite ?? clientWrite(of: change, isRequested: isRequested)
    }

    /// Returns the client's write behind an operation that a node has just made.
    private func clientWrite(of change: Change, isRequested: Bool) -> Dot? {
        if isRequested, !change.isRenewal { return change.version.dot }
        return change.previous.flatMap { made[$0.version.dot]?.clientWrite }
    }

    /// Returns whether a version regresses. Of two removals, a node may validly remember only the older one.
    private static func goesBack(_ version: Version, _ before: Version) -> Bool {
        version < before && (version.kind == .write || before.kind == .write)
    }

    /// Returns whether an operation is older than the tombstone retention time, and if so exempts its key from the
    /// checks.
    private mutating func isLate(_ version: Version, _ key: Int, _ now: Int64) -> Bool {
        if late.contains(key) { return true }
        guard let made = made[version.dot], made.at <= agedAt || (now - made.at) / 1_000 > tombstoneMilliseconds else {
            return false
        }
        late.insert(key)
        return true
    }

    private mutating func noteMade(
        _ change: Change, _ key: Int, _ node: Int, _ boot: Int, _ isRequested: Bool, _ now: Int64
    ) throws(ClusterViolation) {
        let version = change.version
        if let other = made[version.dot] {
            // A reset removes an entry under the entry's own version.
            let isSame = other.key == key && other.version.hlc == version.hlc
            if isSame, other.version.kind == version.kind || version.kind == .delete { return }
            throw violation(
                .identity, now,
                "n\(node) made \(version.brief) of \(name(key)) by the dot of \(other.version.brief) of "
                    + name(other.key)
            )
        }
        if change.kind == .expiry, let previous = change.previous, version.hlc != previous.version.hlc {
            throw violation(
                .expiry, now,
                "the expiry \(version.brief) of \(name(key)) is not of the time of \(previous.version.brief)")
        }
        if let previous = change.previous, version < previous.version {
            throw violation(
                .resurrection, now, "n\(node) wrote \(version.brief) over \(previous.version.brief) of \(name(key))")
        }
        if change.isRenewal, change.previous?.lease != nil { reasserted += 1 }
        let made = Made(
            key: key, version: version, value: change.current?.putValue, expired: change.previous?.version,
            clientWrite: clientWrite(of: change, isRequested: isRequested), node: node, boot: boot, at: now)
        record(made)
    }

    /// Records the expiry of an amendment that reached its lease's owner too late. That node's observers see no change.
    private mutating func noteSilentExpiry(_ version: Version, of key: Int, now: Int64) {
        guard version.kind == .expiry, made[version.dot] == nil, let (maker, boot) = processes[version.origin],
            let write = byKey[key].last(where: { $0.version.kind == .write && $0.version.hlc == version.hlc })
        else { return }
        record(Made(key: key, version: version, value: nil, expired: write.version, node: maker, boot: boot, at: now))
    }

    private mutating func record(_ operation: Made) {
        made[operation.version.dot] = operation
        byKey[operation.key].append(operation)
        lastMade = operation.at
    }

    /// Records that a replay reintroduced an operation that no node had any more.
    mutating func noteRevived(at now: Int64) { lastMade = now }

    /// Checks a node's versions of all keys, including tombstones for keys it never had.
    mutating func look(at node: Int, _ registry: Registry, now: Int64) throws(ClusterViolation) {
        for key in keys.indices {
            guard let version = registry.operation(keys[key])?.version else { continue }
            noteSilentExpiry(version, of: key, now: now)
            // Observers do not see the tombstone of a key that the node did not have.
            if version.kind == .delete, made[version.dot] == nil, let (maker, boot) = processes[version.origin] {
                record(Made(key: key, version: version, value: nil, expired: nil, node: maker, boot: boot, at: now))
            }
            if let before = known[node][key], Self.goesBack(version, before), !isLate(version, key, now) {
                throw violation(
                    .resurrection, now, "\(name(key)) is \(version.brief) at n\(node), where \(before.brief) was")
            }
            known[node][key] = max(version, known[node][key] ?? version)
        }
    }

    /// Checks that the node has every operation that its context covers, or a newer one for the same key.
    func checkContext(of node: Int, _ registry: Registry, now: Int64) throws(ClusterViolation) {
        let context = registry.context()
        for key in byKey.indices where !late.contains(key) {
            let claimed = byKey[key].filter {
                context.contains(origin: $0.version.origin, sequence: $0.version.sequence)
            }
            guard let last = claimed.max(by: { $0.version < $1.version }) else { continue }
            let here = registry.operation(keys[key])?.version
            if last.version.kind == .write {
                guard let here, here >= last.version else {
                    throw violation(
                        .context, now,
                        "n\(node) claims \(last.version.brief) of \(name(key)) and has \(here?.brief ?? "nothing")")
                }
            } else if let here, here.kind == .write, here < last.version, !willBeLate(here, for: last, now) {
                throw violation(
                    .context, now,
                    "n\(node) claims the removal \(last.version.brief) of \(name(key)) and shows \(here.brief)")
            }
        }
    }

    /// Returns whether a write has yet to reach the node that removed its key, whose tombstone has expired.
    private func willBeLate(_ write: Version, for removal: Made, _ now: Int64) -> Bool {
        (now - removal.at) / 1_000 > tombstoneMilliseconds && !hasHad(write, of: removal.key, at: removal.node)
    }

    /// Returns whether a node has seen a client's write, or any amendment of it.
    private func hasHad(_ write: Version, of key: Int, at node: Int) -> Bool {
        byKey[key].contains { $0.version.isSameClientWrite(as: write) && had[node].contains($0.version.dot) }
    }

    func violation(_ invariant: ClusterViolation.Invariant, _ now: Int64, _ text: String) -> ClusterViolation {
        ClusterViolation(invariant: invariant, at: now / 1_000, text: text)
    }
}

extension Registry {
    func entry(_ key: EntryKey) -> Entry? { entry(namespace: key.namespace, key: key.key) }

    func operation(_ key: EntryKey) -> RemoteOperation? { operation(namespace: key.namespace, key: key.key) }
}

extension Version {
    /// A short form for messages: time, counter, kind, low bits of the origin and sequence number.
    var brief: String {
        let sign = kind == .write ? "w" : kind == .expiry ? "x" : "d"
        return "\(hlc >> 16).\(hlc & 0xffff)\(sign)\(origin & 0xffff):\(sequence)"
    }
}
