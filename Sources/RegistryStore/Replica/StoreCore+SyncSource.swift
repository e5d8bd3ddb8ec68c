/// The sender's state in a sync session: the receiver's context and the position of the scan. It is a value, so the
/// store is locked only while a page is built.
///
/// The scan runs in rounds. The first sends what the receiver lacks, and each later one sends what was written since
/// the previous round began. A round that starts and ends within one page is the last. The sender's context is added to
/// that page under the same lock, so it covers no unsent operation.
package struct SyncSource: Sendable {
    /// The receiver's context when the session began.
    let peer: CausalContext
    /// Whether the session also lists all live entries, so that the receiver can detect removals without their
    /// tombstones (see `SyncOpening.reset`).
    let isReset: Bool
    /// Whether everything is sent, regardless of the receiver's context.
    let isRepair: Bool
    /// `StoreCore.resetsJoined` when the session began.
    let resetsJoined: Int
    /// The operations that this round can skip.
    var covered: CausalContext
    /// The sender's context when the round began.
    var atStart: CausalContext
    var stage: Stage
    /// The number of the next page.
    var nextNumber = 0
    /// The number of rounds started.
    var rounds = 1

    /// The maximum number of rounds per session.
    ///
    /// A round only covers the writes made during the previous one, so few are normally needed. The limit matters if
    /// some entries are missing from this node's own context, because every round sends those again.
    static let maxRounds = 64

    /// The most tree elements visited for the last page of a session.
    static let maxFinalSteps = 32_768

    /// The phase of the scan, with the dot at which it resumes.
    enum Stage: Sendable {
        /// Listing the dots of live entries, for a reset.
        case live(Dot)
        case entries(Dot)
        case tombstones(Dot)
        case finished
    }

    /// Whether the last page has been built.
    package var isFinished: Bool {
        if case .finished = stage { return true }
        return false
    }
}

extension Dot {
    static let first = Dot(origin: 0, sequence: 0)
}

extension StoreCore {
    /// Opens the sending side of a sync session.
    ///
    /// - Parameters:
    ///   - isRepair: Whether to reset the peer and also send the operations that it has already seen.
    ///   - delta: For tests: forces a delta (true) or a reset (false), regardless of discarded tombstones.
    func openSync(to peer: CausalContext, isRepair: Bool = false, delta: Bool? = nil) -> SyncSource {
        // Reset even a peer with an empty context: during the session, other nodes may send it entries that were
        // removed long ago.
        let isReset = isRepair || !(delta ?? remembersAll(peer))
        return SyncSource(
            peer: peer, isReset: isReset, isRepair: isRepair, resetsJoined: resetsJoined,
            covered: isRepair ? CausalContext(limits: limits) : peer, atStart: fullContext,
            stage: isReset ? .live(.first) : .entries(.first))
    }

    /// Returns whether this node still has the tombstone of every removal that the peer lacks.
    func remembersAll(_ peer: CausalContext) -> Bool {
        guard !tombstones.hasLostFloors else { return false }
        return tombstones.floors.allSatisfy { origin, floor in peer.completeHead(origin: origin) >= floor }
    }

    /// Returns the next page, or nil after the last. A page has at most `maxOperations` operations and exceeds
    /// `maxBytes` by at most one operation. O(page size), plus one lookup per gap in the receiver's context.
    func nextPage(of source: inout SyncSource, maxOperations: Int, maxBytes: Int) -> SyncPage? {
        guard !source.isFinished else { return nil }
        var page = SyncPage(number: source.nextNumber)
        var budget = SyncBudget(operations: max(maxOperations, 1), bytes: max(maxBytes, 1))
        var isFirstPage = source.nextNumber == 0
        if isFirstPage { page.opening = opening(of: source) }
        source.nextNumber += 1
        while true {
            switch source.stage {
            case .live(let dot):
                let next = listLiveDots(from: dot, in: &page, &budget)
                source.stage = next.map { .live($0) } ?? .entries(.first)
            case .entries(let dot):
                let next = collectEntries(from: dot, lackedBy: source.covered, in: &page, &budget)
                source.stage = next.map { .entries($0) } ?? .tombstones(.first)
            case .tombstones(let dot):
                if let next = collectTombstones(from: dot, lackedBy: source.covered, in: &page, &budget) {
                    source.stage = .tombstones(next)
                } else if isFirstPage {
                    return finish(&source, page)
                } else if source.rounds >= SyncSource.maxRounds {
                    source.stage = .finished
                    page.end = .void
                    return page
                } else {
                    source.rounds += 1
                    source.covered.join(source.atStart)
                    source.atStart = fullContext
                    source.stage = .entries(.first)
                    isFirstPage = true
                    // This round can end the session only if it fits in this page. Allow enough steps for two visits
                    // per known origin in each of the two trees.
                    budget.steps = SyncSource.maxFinalSteps
                }
            case .finished: return nil
            }
            if budget.isSpent { return page }
        }
    }

    private func opening(of source: SyncSource) -> SyncOpening {
        guard source.isReset else { return .delta }
        let rows = rows(of: source.atStart)
        return source.isRepair ? .repair(rows) : .reset(rows)
    }

    private func finish(_ source: inout SyncSource, _ page: SyncPage) -> SyncPage {
        var page = page
        source.stage = .finished
        // A reset's live list is stale if this node was itself reset during the session.
        let isValid = source.isReset ? source.resetsJoined == resetsJoined : remembersAll(source.peer)
        page.end = isValid ? .complete(rows(of: fullContext)) : .void
        return page
    }

    private func rows(of context: CausalContext) -> [SyncOrigin] {
        context.sorted.filter { !isRetiring($0.origin) }.map { origin, known in
            SyncOrigin(
                origin: origin, head: known.head, gaps: known.gaps, floor: tombstones.floors[origin] ?? 0,
                idleMilliseconds: idleOrigins[origin].map { max(0, lastSweep &- $0) })
        }
    }

    // MARK: Scanning

    /// The remaining capacity of a page.
    private struct SyncBudget {
        var operations: Int
        var bytes: Int
        /// The remaining tree visits. This limits the lock hold even when the scan finds nothing to send.
        var steps = 4096

        var isSpent: Bool { operations <= 0 || bytes <= 0 || steps <= 0 }
    }

    /// Adds the dots of live entries to the page, starting at `dot`. Returns the dot to resume from, or nil at the end.
    private func listLiveDots(from dot: Dot, in page: inout SyncPage, _ budget: inout SyncBudget) -> Dot? {
        var resume: Dot?
        var live: [DotRange] = []
        var budgetLeft = budget
        replica?.forEach(from: dot) { entry in
            let dot = entry.version.dot
            if budgetLeft.isSpent {
                resume = dot
                return false
            }
            if let last = live.last, last.origin == dot.origin, last.sequences.upperBound == dot.sequence &- 1 {
                live[live.count - 1].sequences = last.sequences.lowerBound...dot.sequence
                // Extending a range adds almost nothing to the encoded size.
                budgetLeft.steps -= 1
            } else {
                live.append(DotRange(origin: dot.origin, sequences: dot.sequence...dot.sequence))
                budgetLeft.bytes -= 4
                budgetLeft.steps -= 1
            }
            return true
        }
        page.live += live
        steps.add(budget.steps - budgetLeft.steps)
        budget = budgetLeft
        return resume
    }

    private func collectEntries(
        from dot: Dot, lackedBy peer: CausalContext, in page: inout SyncPage, _ budget: inout SyncBudget
    ) -> Dot? {
        guard let replica else { return nil }
        return collect(from: dot, lackedBy: peer, in: &page, &budget) { start, body in
            replica.forEach(from: start) { entry in body(entry.version.dot, { operation(of: entry) }) }
        }
    }

    private func collectTombstones(
        from dot: Dot, lackedBy peer: CausalContext, in page: inout SyncPage, _ budget: inout SyncBudget
    ) -> Dot? {
        collect(from: dot, lackedBy: peer, in: &page, &budget) { start, body in
            tombstones.forEach(from: start) { tombstone in
                body(tombstone.version.dot, { Self.operation(of: tombstone) })
            }
        }
    }

    /// Collects the operations that the peer lacks, skipping each range that it already has with a single lookup.
    /// Returns the dot to resume from, or nil at the end.
    private func collect(
        from start: Dot, lackedBy peer: CausalContext, in page: inout SyncPage, _ budget: inout SyncBudget,
        walk: (Dot, (Dot, () -> RemoteOperation) -> Bool) -> Void
    ) -> Dot? {
        var position: Dot? = start
        var found: [RemoteOperation] = []
        var left = budget
        while let from = position {
            position = nil
            walk(from) { dot, operation in
                if left.isSpent {
                    position = dot
                    return false
                }
                left.steps -= 1
                if peer.contains(origin: dot.origin, sequence: dot.sequence) {
                    let next = peer.firstMissing(origin: dot.origin, from: dot.sequence)
                    position =
                        next.map { Dot(origin: dot.origin, sequence: $0) }
                        ?? Dot(origin: dot.origin, sequence: .max).following
                    return false
                }
                let operation = operation()
                left.operations -= 1
                left.bytes -= operation.estimatedBytes
                found.append(operation)
                return true
            }
            if left.isSpent { break }
        }
        page.operations += found
        steps.add(budget.steps - left.steps)
        budget = left
        return position
    }

    // MARK: Operations

    /// Returns a key's entry or tombstone as an operation.
    func operation(_ namespace: Namespace, _ key: [UInt8]) -> RemoteOperation? {
        if let entry = entry(namespace, key: key) { return operation(of: entry) }
        return tombstones.find(namespace, key).map { Self.operation(of: $0) }
    }

    func operation(of entry: Entry) -> RemoteOperation {
        var lease: RemoteOperation.RemoteLease?
        if let id = entry.lease {
            let slot = entry.deadlineSlot
            lease = RemoteOperation.RemoteLease(
                id: id, milliseconds: max(0, leases.length(slot)), isShared: leases.isShared(slot),
                isSuspended: leases.isSuspended(slot), ownerNode: leases.ownerNodeName(slot))
        }
        return RemoteOperation(
            namespace: entry.namespace, key: entry.key, version: entry.version, value: entry.putValue, lease: lease,
            base: bases.dots[entry.version.dot])
    }

    private static func operation(of tombstone: Tombstone) -> RemoteOperation {
        RemoteOperation(
            namespace: tombstone.namespace, key: tombstone.key, version: tombstone.version, value: nil,
            wasLeased: tombstone.wasLeased)
    }
}
