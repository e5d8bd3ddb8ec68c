/// Keeps what a cut-off node assumed about health from replacing what another node saw. Correcting that after the merge
/// would be too late, because DNS and watchers would have seen it.
extension StoreCore {
    /// The shortest process pause after which this node's copies may be outdated, and for how long they may be.
    static let stalePauseMilliseconds: Int64 = 3_000
    private static let catchUpMilliseconds: Int64 = 15_000

    /// Applies a peer's winning operation without its outdated health, as an amendment of it. Observers never see the
    /// original. Returns false, and does nothing, if the operation stands.
    mutating func heal(
        _ operation: RemoteOperation, over current: Entry, in index: NamespaceIndex, _ batch: inout Batch, now: Moment
    ) -> Bool {
        guard seniority.isKnown else { return false }
        if case .registration(let incoming)? = operation.value {
            guard let (value, keepsResults) = correction(of: incoming, in: operation, over: current, now: now) else {
                return false
            }
            var corrected: RemoteOperation = operation
            corrected.value = .registration(value)
            // A deregistration lease comes and goes with a failure, so it stays with the results.
            let keepsEntry: Bool =
                keepsResults && operation.version.isSameClientWrite(as: current.version)
                && !hasSameLeaseTerms(operation, as: current)
            let isSame: Bool =
                isEquivalent(corrected, to: current) && (operation.lease == nil || keepsLease(operation, of: current))
            if !keepsEntry, !isSame {
                write(corrected, .registration(value), over: current, in: index, &batch, now: now)
            }
        } else if !isUnfounded(operation, over: current, now: now), !bypassesOwner(operation, of: current, now: now) {
            return false
        }
        guard let entry = index.byKey.find(operation.key) else { return true }
        let version: Version = clock.successor(.write, over: max(operation.version.hlc, entry.version.hlc))
        let source: Dot = operation.value == nil ? current.version.dot : operation.version.dot
        batch.bases[version.dot] = operation.base ?? bases.dots[source] ?? source
        if entry.lease != nil { _ = leases.claimOwnership(entry.deadlineSlot, of: version) }
        restamp(entry, as: version, &batch)
        return true
    }

    /// Returns whether a cut-off node has expired a lease whose owner stayed in contact with this one. The owner would
    /// write the entry again, but until that arrived, a live instance would be missing here.
    private func bypassesOwner(_ operation: RemoteOperation, of current: Entry, now: Moment) -> Bool {
        let slot: UInt32 = current.deadlineSlot
        guard operation.version.kind == .expiry, operation.version.isSameClientWrite(as: current.version),
            current.lease != nil, !leases.isOwnedLocally(slot), !leases.isSuspended(slot), !isCatchingUp(now),
            case let owner = leases.ownerNodeName(slot), let since = seniority.byName[owner]
        else { return false }
        // If the owner has only just returned, this node may be the one that was cut off.
        return seniority.hasSeen(owner, without: operation.version.origin)
            && (since == 0 || now.monotonic - since >= Self.catchUpMilliseconds)
    }

    /// Returns the value to store instead of a peer's registration, or nil if that stands.
    private func correction(
        of incoming: Registration, in operation: RemoteOperation, over current: Entry, now: Moment
    ) -> (Registration, keepsResults: Bool)? {
        guard current.storedValue == nil, incoming.instance?.hasHealth == true || current.health != nil,
            let kept = current.registration
        else { return nil }
        let (own, theirs) = (current.health ?? InstanceHealth(), incoming.instance?.health ?? InstanceHealth())
        let isAmendment: Bool = operation.version.isSameClientWrite(as: current.version)
        let keepsResults: Bool =
            prevails(own, over: theirs, from: operation.version.origin, now: now)
            && (isAmendment || incoming.differsOnlyInHealth(from: kept))
        let recorded: Drain? = drains.drain(for: current)
        let keepsDrain: Bool =
            seniority.hasMissed(operation.version.origin) && theirs.drain != recorded && own.drain == recorded
            && incoming.host.canonical == kept.host.canonical
        guard keepsResults || keepsDrain else { return nil }
        var health: InstanceHealth = keepsResults ? own : theirs
        health.drain = keepsDrain ? recorded : theirs.drain
        return ((keepsResults ? kept : incoming).withHealth(health), keepsResults)
    }

    /// Returns whether an operation fails a check in an API's record, or deregisters a healthy instance, only because
    /// its writer was cut off.
    private func isUnfounded(_ operation: RemoteOperation, over current: Entry, now: Moment) -> Bool {
        let origin: UInt64 = operation.version.origin
        guard seniority.hasMissed(origin), current.lease == nil, operation.lease == nil,
            operation.version.isSameClientWrite(as: current.version), !isCatchingUp(now)
        else { return false }
        if operation.version.kind == .expiry {
            guard current.storedValue == nil, let id = current.instance?.id, current.health?.isFailing != true else {
                return false
            }
            // A service without checks names its agent only in its ID.
            return seniority.hasSeen(current.health?.node ?? NodeServiceID.node(of: id), without: origin)
        }
        guard let own = current.storedValue.flatMap({ limits.apis.health(of: $0, at: current) }),
            let theirs = operation.value?.bytes.flatMap({ limits.apis.health(of: $0, at: current) })
        else { return false }
        return prevails(own, over: theirs, from: origin, now: now)
    }

    /// Returns whether the two disagree, and this node has the better evidence for every check on which they do.
    ///
    /// The writer must never conclude the same about the corrected value, or the two would correct each other forever.
    private func prevails(_ own: InstanceHealth, over theirs: InstanceHealth, from origin: UInt64, now: Moment) -> Bool
    {
        let disputes: [(own: CheckResult?, theirs: CheckResult)] = theirs.results.compactMap { result in
            let known: CheckResult? = own.results.first { $0.id == result.id && $0.type == result.type }
            let isHealthyHere: Bool = known?.state.isHealthy ?? true
            return isHealthyHere == result.state.isHealthy ? nil : (known, result)
        }
        guard !disputes.isEmpty, !own.hasNodeFailure else { return false }
        // That the node is alive does not show that its agent is.
        if theirs.hasAgentFailure, seniority.withoutAgent.contains(theirs.node) { return false }
        let sawRunnerWithoutWriter: Bool = seniority.hasSeen(own.node, without: origin)
        // Each side of a partition had its own runner, so compare what the two could see.
        guard own.node == theirs.node else {
            // A writer that started during the partition does not know that it is cut off from this node.
            // This node's own probe therefore also beats any failure that is not a response from the backend.
            let isProbing: Bool = own.node == leases.node && !isCatchingUp(now)
            return sawRunnerWithoutWriter
                && disputes.allSatisfy { own, theirs in
                    theirs.evidence < (own?.evidence ?? .observed)
                        || isProbing && own?.evidence == .observed && theirs.failure ?? .response != .response
                }
        }
        // An outage can end before this node has missed the runner, which then asks for confirmation again.
        if disputes.allSatisfy({ $0.theirs.isolation == .complete }) { return !isCatchingUp(now) }
        let isOnRunnersSide: Bool = sawRunnerWithoutWriter || own.node == leases.node
        guard isOnRunnersSide, !disputes.contains(where: { $0.own?.isolation == .complete }) else { return false }
        // The writer did not run the checks. It has only copies, apart from the types that clients report to any node.
        if theirs.hasNodeFailure { return true }
        let areCopies: Bool = disputes.allSatisfy { HealthCheck.Kind(rawValue: $0.theirs.type) != nil }
        return areCopies && seniority.byName[own.node] == 0
    }

    private func isCatchingUp(_ now: Moment) -> Bool {
        resumedAt.map { now.monotonic - $0 < Self.catchUpMilliseconds } ?? false
    }
}

extension InstanceHealth {
    fileprivate var hasNodeFailure: Bool { results.contains { $0.type == CheckResult.nodeType } }

    /// Whether an API has reported a node failure, which it does under a check ID of its own.
    fileprivate var hasAgentFailure: Bool {
        results.contains { $0.type == CheckResult.nodeType && $0.id != CheckResult.nodeType }
    }
}
