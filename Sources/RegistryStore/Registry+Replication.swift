import Synchronization

/// The registry as one of a cluster's. Nothing here waits or talks: values go in and come out.
extension Registry {
    // MARK: Begin

    /// Begins to keep what replication asks for: about 20 bytes per entry and one hash per write. O(n log n), at once;
    /// before the node talks to others.
    ///
    /// - Parameter hashKey: the same on all nodes of the cluster.
    package func startReplicating(hashKey: KeyedHash.Key = .shared) {
        state.withLock { $0.core.startReplicating(hashKey: hashKey) }
    }

    /// Whether this registry belongs to a gossip cluster.
    package var isReplicating: Bool { locked { $0.core.replica != nil } }

    /// The origin of this process's operations.
    package var origin: UInt64 { locked { $0.core.clock.origin } }

    // MARK: Operations

    /// Takes over operations of other nodes; the greatest version of each key stays.
    @discardableResult
    package func merge(_ operations: [RemoteOperation]) -> MergeReceipt {
        let values = LongValues(
            operations.lazy.compactMap { operation in
                operation.value?.bytes.map {
                    WrittenBytes(namespace: operation.namespace, key: operation.key, bytes: $0)
                }
            }, reader)
        let told = locked { state in
            state.core.longValues = values
            defer { state.core.longValues = LongValues() }
            return state.tell([state.core.merge(operations, now: clock.now)])
        }
        finish(told)
        return told.outcomes[0].mergeReceipt
    }

    /// The last word on a key, as others take it over: its entry, or the tombstone of it.
    package func operation(namespace: Namespace, key: [UInt8]) -> RemoteOperation? {
        locked { $0.core.operation(namespace, key) }
    }

    /// The operations that this node has taken over, and its own.
    package func context() -> CausalContext { locked { $0.core.wholeContext } }

    // MARK: Digests

    /// In two numbers what this node has. O(origins).
    package func summary() -> ReplicaSummary { locked { $0.core.summary() } }

    /// By origin what this node has. O(origins).
    package func digest() -> ReplicaDigest { locked { $0.core.digest() } }

    /// Whether a peer has what this node has.
    package func agrees(with summary: ReplicaSummary) -> Bool {
        locked { state in
            let agrees = state.core.summary() == summary
            if agrees { state.core.lastSync = clock.monotonicMilliseconds() }
            return agrees
        }
    }

    /// What a peer's digest says about this node.
    package func compare(with digest: ReplicaDigest) -> DigestVerdict {
        locked { state in
            let verdict = state.core.compare(with: digest)
            if verdict == .covered { state.core.lastSync = clock.monotonicMilliseconds() }
            return verdict
        }
    }

    // MARK: Sessions

    /// Begins to tell a peer what it lacks.
    ///
    /// - Parameter isRepair: as the peer's session says: everything that is shown and remembered here.
    package func openSync(to peer: CausalContext, isRepair: Bool = false) -> SyncSource {
        locked { $0.core.openSync(to: peer, isRepair: isRepair) }
    }

    /// The next page of a session: at most `operationsMax` operations and about `bytesMax` bytes. Nil after the last.
    package func nextPage(
        of source: inout SyncSource, operationsMax: Int = 1024, bytesMax: Int = 256 << 10
    ) -> SyncPage? {
        var copy = source
        let page = locked { state in
            state.core.nextPage(of: &copy, operationsMax: operationsMax, bytesMax: bytesMax)
        }
        source = copy
        return page
    }

    /// Begins to take over what a peer has: `context` of the session is what to ask it with.
    ///
    /// - Parameters:
    ///   - isRepair: for `DigestVerdict.diverged`: the sender is asked for everything, and it is taken over even where
    ///     this node's context says that it is known. Do so on one of two nodes at a time: when both repair themselves
    ///     at once, they may only change places.
    ///   - mayHold: whether a store that never had anything may wait for the last page, to be filled at once. Who gives
    ///     such a session up calls `takeHeld`.
    package func beginSession(isRepair: Bool = false, mayHold: Bool = false) -> SyncSession {
        locked { state in
            var session = SyncSession(context: state.core.wholeContext, isRepair: isRepair, limits: limits)
            session.isRejoining = state.core.isRejoining
            if mayHold, !isRepair, state.core.isBlank { session.filling = StoreFilling(state.core) }
            return session
        }
    }

    /// Takes over a page. With the last missing one the session ends: entries that the sender of a reset session knew
    /// and does not have go, then its whole context is joined. A page that was there before does nothing.
    @discardableResult
    package func receive(_ page: SyncPage, in session: inout SyncSession) throws(SyncError) -> SyncProgress {
        guard try session.admit(page) else { return SyncProgress(receipt: .nothing(revision: revision), state: .open) }
        var progress: SyncProgress
        if session.filling != nil {
            session.filling?.add(page.operations, now: clock.now)
            progress = SyncProgress(receipt: .nothing(revision: revision), state: .open)
            if session.isWhole || session.filling?.isFull == true {
                (progress.receipt, progress.filled) = takeHeld(of: &session)
            }
        } else {
            guard let receipt = take(page, in: session) else {
                session.close()
                return SyncProgress(receipt: .nothing(revision: revision), state: .void)
            }
            progress = SyncProgress(receipt: receipt, state: .open)
        }
        session.refused += progress.receipt.refused
        guard session.isWhole, let end = session.end else { return progress }
        defer { session.close() }
        guard case .complete(let rows) = end, let joined = session.endContext else {
            progress.state = .void
            return progress
        }
        guard session.refused == 0 else {
            progress.state = .refused(session.refused)
            return progress
        }
        if let context = session.resetContext, !discard(seenIn: context, live: DotSet(session.live), &progress) {
            progress.state = .void
            return progress
        }
        let isReset = session.resetContext != nil
        locked { $0.core.join(rows, joined, isReset: isReset, now: clock.now) }
        progress.state = .complete
        return progress
    }

    /// Nil for a repair by somebody who lacks removals that are forgotten here: what was removed would come back.
    private func take(_ page: SyncPage, in session: SyncSession) -> MergeReceipt? {
        guard session.isRepairing, !session.isRejoining, let heard = session.resetContext else {
            return merge(page.operations)
        }
        let told = locked { state -> Told? in
            guard page.opening == nil || state.core.remembersAll(heard) else { return nil }
            let last = state.core.clock.sequence
            let told = state.tell([state.core.repair(page.operations, heard: heard, now: clock.now)])
            // A number that was given must be kept, also where no entry shows it.
            if state.core.clock.sequence != last { state.journal?.noteOther() }
            return told
        }
        guard let told else { return nil }
        finish(told)
        return told.outcomes[0].mergeReceipt
    }

    // MARK: Rules of time

    /// Refuses what would make versions, with `unavailable`, or allows it again (nil).
    package func setFence(_ fence: WriteFence?) { locked { $0.core.fence = fence } }

    /// How many instances a namespace may hold from now on; -1 sets no bound. What is there stays.
    package func setNamespaceCapacity(_ capacity: Int) { locked { $0.core.limits.namespaceCapacity = capacity } }
}

extension StoreCore {
    mutating func startReplicating(hashKey: KeyedHash.Key) {
        replica = ReplicaIndex(key: hashKey, of: snapshot().changes.compactMap(\.current))
        tombstones.startReplicating()
    }
}

extension StoreCore.Outcome {
    var mergeReceipt: MergeReceipt { MergeReceipt(receipt: receipt, fresh: fresh, refused: refused) }
}

extension MergeReceipt {
    static func nothing(revision: Int64) -> MergeReceipt {
        MergeReceipt(receipt: .nothing(at: revision), fresh: [], refused: 0)
    }

    /// Takes in what a further step did.
    mutating func add(_ other: Receipt) {
        receipt = Receipt(revision: other.revision, changes: receipt.changes + other.changes)
    }
}
