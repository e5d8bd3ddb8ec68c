import Basics

/// Buffers a sync session's operations for an empty store, then loads them in bulk, which is much faster than merging
/// them one by one.
///
/// The store's lock is held only for the final step (`StoreCore.fill`).
struct BulkLoadBuffer: Sendable {
    /// The most entries to buffer; `RegistryLimits.bulkLoadBytes` limits their size. The rest of the session is merged
    /// normally. At this size, the final step takes about a second.
    static let maxEntries = 1 << 18
    /// The number of entries from which building the indexes in parallel is faster.
    private static let longCount = 10_000

    /// The revision that the loaded batch will have, the store's revision before it, and this process's origin.
    let revision: Int64
    let revisionBefore: Int64
    let origin: UInt64
    private let entryBuilder: EntryBuilder
    private let limits: RegistryLimits
    /// The pages whose entries are being built in the background, in order.
    private var pages: [BackgroundResult<BuiltPage>] = []
    private var parts: [Part] = []
    private var partIndexes: [Namespace: Int] = [:]
    /// The index in `parts` of the most recently used namespace.
    private var partIndex = 0
    private(set) var leases: [Lease] = []
    private var slots: [LeaseID: UInt32] = [:]
    private var skipped: [ObjectIdentifier: SkippedValue] = [:]
    /// The entries' hash sums for the replica index.
    private var sums = ReplicaIndex.Sums()
    /// Removals and invalid operations, which go through a normal merge afterwards.
    private var others: [RemoteOperation] = []
    private var bases: [Dot: Dot] = [:]
    private var context: CausalContext
    /// The greatest hybrid timestamp of the buffered writes.
    private var latestTime: UInt64 = 0
    private var count = 0
    /// The size of the entries in bytes: an upper bound known in advance, and the actual total once they are built.
    private var estimatedEntryBytes = 0
    private var bytes = 0
    /// Whether the operations are inconsistent, which only a misbehaving peer can cause. They must then be merged
    /// normally.
    private var isInconsistent = false

    /// The buffered entries of one namespace.
    private struct Part {
        let namespaceBox: NamespaceBox
        /// The entries in arrival order.
        var entries: [Entry] = []
        /// The entries of each page sorted by key, concatenated in page order.
        var sorted: [Entry] = []
    }

    /// A lease as described by its operation with the greatest version. Its index in `leases` is its slot.
    struct Lease {
        var lease: RemoteOperation.RemoteLease
        var version: Version
        let namespace: Namespace
    }

    /// Creates a buffer for the current state of `core`, which must be blank.
    init(_ core: borrowing StoreCore) {
        revision = core.nextRevision
        revisionBefore = core.revision
        origin = core.clock.origin
        entryBuilder = EntryBuilder(reader: core.reader, replicaKey: core.replica?.key, revision: core.nextRevision)
        limits = core.limits
        context = CausalContext(limits: core.limits)
    }

    var isFull: Bool { count >= Self.maxEntries || estimatedEntryBytes >= limits.bulkLoadBytes }

    // MARK: Buffering

    /// Buffers the operations of one page. Their entries are built in the background while the next page is in transit.
    mutating func add(_ operations: [RemoteOperation], now: Moment) {
        var drafts: [EntryBuilder.Draft] = []
        drafts.reserveCapacity(operations.count)
        for index in operations.indices {
            guard operations[index].value != nil, operations[index].version.origin != origin,
                limits.accept(operations[index])
            else {
                others.append(operations[index])
                continue
            }
            findPart(of: operations[index].namespace)
            let slot = operations[index].lease.map { leaseSlot($0, of: operations[index]) }
            drafts.append(
                EntryBuilder.Draft(
                    operation: index, partIndex: partIndex, namespaceBox: parts[partIndex].namespaceBox,
                    slot: slot ?? LeaseDeadlines.none))
            estimatedEntryBytes += Entry.cost(of: operations[index].value ?? .bytes([]), key: operations[index].key)
            let version = operations[index].version
            if let base = operations[index].base { bases[version.dot] = base }
            latestTime = max(latestTime, version.hlc)
            context.insert(origin: version.origin, sequence: version.sequence)
        }
        count += drafts.count
        guard !drafts.isEmpty else { return }
        pages.append(
            BackgroundResult(isLong: drafts.count >= Self.longPage) { [entryBuilder, drafts] in
                entryBuilder.page(of: operations, drafts, now: now)
            })
    }

    /// The number of entries in a page from which they are built on a background thread.
    private static let longPage = 128

    /// Sets `partIndex` to the namespace's part, adding one if necessary.
    private mutating func findPart(of namespace: Namespace) {
        if partIndex < parts.count, parts[partIndex].namespaceBox.namespace == namespace { return }
        partIndex = partIndexes[namespace] ?? parts.count
        guard partIndex == parts.count else { return }
        partIndexes[namespace] = partIndex
        parts.append(Part(namespaceBox: NamespaceBox(namespace)))
    }

    private mutating func leaseSlot(_ lease: RemoteOperation.RemoteLease, of operation: RemoteOperation) -> UInt32 {
        guard let slot = slots[lease.id] else {
            slots[lease.id] = UInt32(leases.count)
            leases.append(Lease(lease: lease, version: operation.version, namespace: operation.namespace))
            return UInt32(leases.count - 1)
        }
        if leases[Int(slot)].lease.isShared != lease.isShared { isInconsistent = true }
        if !leases[Int(slot)].namespace.hasSameTenant(as: operation.namespace) { isInconsistent = true }
        if leases[Int(slot)].version < operation.version {
            leases[Int(slot)].lease = lease
            leases[Int(slot)].version = operation.version
        }
        return slot
    }

    /// Waits until the entries of all pages are built. Call this before using `operations` or `buildContent()`.
    mutating func settle() {
        for page in pages {
            let page = page.take()
            for run in page.runs {
                parts[run.partIndex].entries += run.entries
                parts[run.partIndex].sorted += run.sorted
            }
            skipped.merge(page.skipped) { _, last in last }
            sums.add(page.sums)
            bytes += page.bytes
        }
        pages = []
    }

    // MARK: Finishing

    /// All buffered operations, for falling back to a normal merge.
    var operations: [RemoteOperation] {
        parts.flatMap { $0.entries.map { operation(of: $0) } } + others
    }

    private func operation(of entry: Entry) -> RemoteOperation {
        RemoteOperation(
            namespace: entry.namespace, key: entry.key, version: entry.version, value: entry.putValue,
            lease: entry.lease.map { _ in leases[Int(entry.deadlineSlot)].lease }, base: bases[entry.version.dot])
    }

    /// Builds the indexes for a bulk load. Returns nil if the operations must be merged normally instead.
    func buildContent() -> BulkLoadContent? {
        guard !isInconsistent, count > 0 else { return nil }
        var bulkContent = BulkLoadContent(
            revision: revision, revisionBefore: revisionBefore, origin: origin, leases: leases, context: context,
            latestTime: latestTime, bytes: bytes, bases: bases, rest: others)
        bulkContent.changes.reserveCapacity(count)
        var hasKey = [Bool](repeating: false, count: leases.count)
        // Build the replica index in the background while the other indexes are built here.
        let all = parts.count == 1 ? parts[0].entries : parts.flatMap(\.entries)
        let pendingReplica = entryBuilder.replicaKey.map { _ in
            BackgroundResult(isLong: count >= Self.longCount) { [sums] in ReplicaIndex.Content(all, sums) }
        }
        for part in parts.sorted(by: { $0.namespaceBox.namespace < $1.namespaceBox.namespace }) {
            let index = NamespaceIndex(namespace: part.namespaceBox.namespace)
            let (sorted, hasEqual) = KeyOrder.sort(part.sorted)
            let latest = hasEqual ? Self.latest(sorted) : sorted
            var addition = index.addition
            addition.add(latest)
            index.take(addition)
            bulkContent.contested += addition.contested
            // Give up if two keys use the same single-entry lease.
            let isValid = latest.allSatisfy { entry in
                guard entry.lease != nil else { return true }
                let slot = Int(entry.deadlineSlot)
                defer { hasKey[slot] = true }
                return !hasKey[slot] || leases[slot].lease.isShared
            }
            guard isValid else { return nil }
            index.byKey.forEach { entry in
                if !skipped.isEmpty {
                    bulkContent.skipped[bulkContent.changes.count] = skipped[ObjectIdentifier(entry)]
                }
                bulkContent.changes.append(Change(added: entry))
                return true
            }
            if !index.isEmpty { bulkContent.indexes.append(index) }
        }
        guard let pendingReplica, let replicaKey = entryBuilder.replicaKey else { return bulkContent }
        let content =
            bulkContent.changes.count == count
            ? pendingReplica.take() : ReplicaIndex.Content(bulkContent.changes.compactMap(\.current), key: replicaKey)
        guard let content else { return nil }
        bulkContent.replica = ReplicaIndex(key: replicaKey, content)
        return bulkContent
    }

    /// Returns the latest version of each key. `entries` must be sorted by key.
    private static func latest(_ entries: [Entry]) -> [Entry] {
        var latest: [Entry] = []
        for entry in entries {
            if let last = latest.last, last.key == entry.key {
                if last.version < entry.version { latest[latest.count - 1] = entry }
            } else {
                latest.append(entry)
            }
        }
        return latest
    }
}

/// Builds entries from remote operations. Usable from any thread.
struct EntryBuilder: Sendable {
    let reader: ValueReader
    /// The key for the replica hash sums, or nil to skip them.
    let replicaKey: KeyedHash.Key?
    let revision: Int64

    /// The local data that an entry needs in addition to its operation.
    struct Draft: Sendable {
        /// The operation's index in its page.
        let operation: Int
        /// The index of the entry's namespace in `BulkLoadBuffer.parts`.
        let partIndex: Int
        let namespaceBox: NamespaceBox
        let slot: UInt32
    }

    func page(of operations: [RemoteOperation], _ drafts: [Draft], now: Moment) -> BuiltPage {
        var page = BuiltPage()
        for index in drafts.indices {
            let draft = drafts[index]
            let previous = page.runs.last?.entries.last
            let entry = entry(of: operations[draft.operation], draft, beside: previous, &page, now: now)
            if page.runs.last?.partIndex != draft.partIndex {
                page.runs.append(BuiltPage.Run(partIndex: draft.partIndex))
            }
            page.runs[page.runs.count - 1].entries.append(entry)
            page.bytes += entry.cost
            if let replicaKey { page.sums.add(entry, key: replicaKey) }
        }
        for index in page.runs.indices { page.runs[index].sorted = KeyOrder.sorted(page.runs[index].entries) }
        return page
    }

    private func entry(
        of operation: RemoteOperation, _ draft: Draft, beside previous: Entry?, _ page: inout BuiltPage, now: Moment
    ) -> Entry {
        let (namespace, key) = (draft.namespaceBox.namespace, operation.key)
        var read =
            switch operation.value {
            case .bytes(let bytes): reader.draft(bytes, key: key, in: namespace)
            case .registration(let registration): StoreCore.Draft(content: .service(registration), storedValue: nil)
            case nil: StoreCore.Draft(content: .opaque, storedValue: [])
            }
        read.shareStrings(with: previous?.instance)
        let entry = Entry(
            in: draft.namespaceBox, key: key, content: read.content, storedValue: read.storedValue,
            lease: operation.lease?.id, deadlineSlot: draft.slot, version: operation.version,
            createRevision: revision, modRevision: revision, putCount: 1, registeredAt: now.unix,
            derivedIdentity: reader.identity(of: read.content, key: key, in: namespace))
        if let reason = read.skipReason {
            page.skipped[ObjectIdentifier(entry)] = SkippedValue(namespace: namespace, key: key, reason: reason)
        }
        return entry
    }
}

/// The entries built from one page.
struct BuiltPage: Sendable {
    /// Consecutive entries of one namespace.
    struct Run: Sendable {
        let partIndex: Int
        var entries: [Entry] = []
        /// The same entries, sorted by key.
        var sorted: [Entry] = []
    }

    var runs: [Run] = []
    var skipped: [ObjectIdentifier: SkippedValue] = [:]
    var sums = ReplicaIndex.Sums()
    var bytes = 0
}

/// Entries with prebuilt indexes, ready to be loaded into an empty store.
struct BulkLoadContent {
    let revision: Int64
    let revisionBefore: Int64
    let origin: UInt64
    /// The leases, indexed by slot.
    let leases: [BulkLoadBuffer.Lease]
    let context: CausalContext
    let latestTime: UInt64
    /// The estimated size of all entries.
    let bytes: Int
    let bases: [Dot: Dot]
    /// Removals and invalid operations, to be merged after the load.
    var rest: [RemoteOperation]
    /// Entries whose instance ID another key claims too. They are inserted individually after all the others.
    var contested: [Entry] = []
    var indexes: [NamespaceIndex] = []
    /// The changes, sorted by namespace and key.
    var changes: [Change] = []
    /// Values that could not be decoded, keyed by their change's index.
    var skipped: [Int: SkippedValue] = [:]
    var replica: ReplicaIndex?
}

extension StoreCore {
    /// Whether the store has been empty since the process started.
    var isBlank: Bool {
        entryCount == 0 && tombstones.count == 0 && leases.slotCount == 0 && context.origins.isEmpty && !isMirror
            && clock.sequence == 0
    }

    /// Loads prebuilt entries as one batch. Returns nil if they exceed a limit or the store has changed since they were
    /// prepared.
    mutating func fill(with bulkContent: BulkLoadContent, now: Moment) -> Outcome? {
        // If nothing has happened since, the revision chosen in advance is still unused.
        guard isBlank, revision == bulkContent.revisionBefore, clock.origin == bulkContent.origin,
            (replica == nil) == (bulkContent.replica == nil), bulkContent.leases.count <= leases.maxSlots,
            bulkContent.changes.count + bulkContent.contested.count <= limits.remoteEntries,
            bulkContent.bytes <= min(limits.remoteMemoryBytes, limits.ceilings?.replicatedBytes ?? .max)
        else { return nil }
        for buffered in bulkContent.leases {
            let lease = buffered.lease
            guard
                let slot = leases.allocate(
                    id: lease.id, shared: lease.isShared, length: lease.milliseconds,
                    ownerNode: leases.ownerNodeNumber(lease.ownerNode), of: buffered.namespace)
            else { continue }
            _ = leases.claimOwnership(slot, of: buffered.version)
            leases.start(slot, length: lease.milliseconds, suspended: lease.isSuspended, now: now)
        }
        // Disable the replica index during the loop: the prebuilt one already includes these entries.
        replica = nil
        for index in bulkContent.indexes {
            add(index)
            serviceCount += index.serviceCount
            index.byKey.forEach { entry in
                leases.attach(entry)
                count(nil, for: entry)
                return true
            }
        }
        replica = bulkContent.replica
        context.join(bulkContent.context)
        clock.observe(bulkContent.latestTime, unix: now.unix)
        var batch = beginBatch(revision: bulkContent.revision)
        // A blank store has no tombstones to update.
        batch.hasTombstones = true
        batch.changes = bulkContent.changes
        batch.skipped = bulkContent.skipped
        for entry in bulkContent.contested { add(entry, to: ensureIndex(for: entry.namespace), &batch) }
        bases.load(bulkContent.bases, of: batch.changes)
        // Release leases that only a superseded version of an entry used.
        for slot in 0..<UInt32(bulkContent.leases.count) where leases.attached(slot).isEmpty { leases.release(slot) }
        return commit(batch, now: now)
    }
}

extension Registry {
    /// Whether the store has been empty since the process started.
    package var isBlank: Bool { locked { $0.core.isBlank } }

    /// Applies the operations that a session has buffered (see `beginSession(mayBuffer:)`). Call this when abandoning a
    /// session.
    ///
    /// - Returns: The merge result, and the number of entries loaded in bulk. Those are not included in the result's
    ///   `fresh` operations.
    @discardableResult
    package func applyBuffered(of session: inout SyncSession) -> (receipt: MergeReceipt, filled: Int) {
        guard var bulkLoad = session.bulkLoad else { return (.empty(revision: revision), 0) }
        session.bulkLoad = nil
        bulkLoad.settle()
        guard let bulkContent = bulkLoad.buildContent() else { return (merge(inParts: bulkLoad.operations), 0) }
        let notifications = locked { state in
            state.core.fill(with: bulkContent, now: clock.now).map { state.publish([$0]) }
        }
        guard let notifications else { return (merge(inParts: bulkLoad.operations), 0) }
        finish(notifications)
        var receipt = merge(inParts: bulkContent.rest)
        let filled = notifications.outcomes[0].receipt.changes
        receipt.receipt = Receipt(
            revision: receipt.revision, changes: receipt.changes.isEmpty ? filled : filled + receipt.changes)
        BackgroundResult.free(consume bulkLoad)
        return (receipt, bulkContent.changes.count)
    }

    /// The number of operations merged per lock hold.
    private static let operationsPerHold = 1024

    private func merge(inParts operations: [RemoteOperation]) -> MergeReceipt {
        var (changes, fresh, refused): ([Change], [RemoteOperation], Int) = ([], [], 0)
        for start in stride(from: 0, to: operations.count, by: Self.operationsPerHold) {
            let part = merge(Array(operations[start..<min(start + Self.operationsPerHold, operations.count)]))
            changes += part.changes
            fresh += part.fresh
            refused += part.refused
            state.yieldToWaiters()
        }
        return MergeReceipt(
            receipt: Receipt(revision: revision, changes: changes), fresh: fresh, refused: refused)
    }
}
