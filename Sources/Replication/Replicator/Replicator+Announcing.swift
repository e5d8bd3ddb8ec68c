import RegistryStore

/// Announces changes to peers immediately, in best-effort UDP packets.
extension Replicator {
    /// The maximum number of changes examined per step. Peers find the rest through digests.
    private static let maxChangesPerStep = 20_000
    private static let changeBatchSize = 4_096

    /// Queues the local changes since the last call: writes through any API, and lease expiries.
    mutating func collectLocalChanges() {
        collectSilentOperations()
        let revision = registry.revision
        guard revision != seenRevision else { return }
        speedUpDigests()
        guard !peers.isEmpty else {
            seenRevision = revision
            return
        }
        let origin = registry.origin
        var seen = 0
        while seenRevision < revision {
            guard seen < Self.maxChangesPerStep,
                let batches = try? registry.changes(after: seenRevision, limit: Self.changeBatchSize)
            else {
                // There are too many changes, or the history no longer reaches back that far.
                counters.announcementsBeyondLimit += 1
                needsDigests = true
                seenRevision = revision
                return
            }
            // The revision can advance without any changes.
            seenRevision = batches.last?.revision ?? revision
            for batch in batches {
                for change in batch.changes where change.hasNewVersion && change.version.origin == origin {
                    queue(change.namespace, change.key, change.version)
                }
                seen += batch.changes.count
            }
        }
    }

    /// Queues the local operations that are not in the change feed, such as new versions of unchanged entries.
    private mutating func collectSilentOperations() {
        let silent = registry.takeSilentOperations()
        guard !silent.operations.isEmpty else { return }
        speedUpDigests()
        guard !peers.isEmpty else { return }
        for (key, version) in silent.operations { queue(key.namespace, key.key, version) }
        if silent.hasOverflowed {
            counters.announcementsBeyondLimit += 1
            needsDigests = true
        }
    }

    private mutating func queue(_ namespace: Namespace, _ key: [UInt8], _ version: Version) {
        let isQueued = queue.add(
            AnnouncementQueue.Key(namespace: namespace, key: key), version, now: now.monotonic)
        if !isQueued { counters.announcementsBeyondLimit += 1 }
    }

    /// How many times an announcement is sent: `sendsPerDigit` times the number of digits in the cluster size.
    var maxSends: Int {
        var digits = 1
        var size = 10
        while size < peers.count + 2 {
            digits += 1
            size *= 10
        }
        return digits * settings.sendsPerDigit
    }

    /// Sends queued announcements to random peers, within the rate limit.
    mutating func announce() {
        refillAnnounceBudget()
        guard !peers.isEmpty else { return }
        counters.announcementsLate += queue.dropUnsent(before: now.monotonic &- settings.announcedWithin)
        let maxSends = maxSends
        let last = queue.lastSerial
        while queue.count > 0 {
            let targets = randomPeers(settings.fanout)
            guard announceBudget >= min(settings.maxPayloadBytes * targets.count, settings.announcedBytesPerSecond)
            else {
                return
            }
            guard let message = nextAnnouncement(sends: targets.count, limit: maxSends, through: last) else { return }
            for target in targets { effects.append(.send(message, to: target)) }
            counters.announcementsSent += targets.count
            announceBudget -= message.count * targets.count
        }
    }

    /// Refills the token bucket that limits announced bytes. It holds at most one second's worth.
    private mutating func refillAnnounceBudget() {
        let elapsed = min(max(now.monotonic &- budgetRefilledAt, 0), 1_000)
        budgetRefilledAt = now.monotonic
        let refill = Int(elapsed) * settings.announcedBytesPerSecond / 1_000
        announceBudget = min(announceBudget + refill, settings.announcedBytesPerSecond)
    }

    /// Returns up to `count` distinct random peers.
    mutating func randomPeers(_ count: Int) -> [String] {
        guard count < peers.count else { return peers }
        var drawn: [String] = []
        while drawn.count < count {
            let name = peers[Int.random(in: 0..<peers.count, using: &generator)]
            if !drawn.contains(where: { sameName($0, name) }) { drawn.append(name) }
        }
        return drawn
    }

    /// Encodes as many due operations as fit in one message, or returns nil if none are due.
    private mutating func nextAnnouncement(sends: Int, limit: Int, through last: UInt64) -> [UInt8]? {
        var operations: [RemoteOperation] = []
        var message: [UInt8]?
        var tooLong = 0
        let registry = registry
        let maxBytes = settings.maxPayloadBytes
        queue.take(sends: sends, limit: limit, through: last) { key in
            guard let operation = registry.operation(namespace: key.namespace, key: key.key) else { return .discarded }
            // Operations share tables within a frame, so the size is known only after encoding all of them.
            let longer = Frame(.delta(operations + [operation])).encoded()
            guard longer.count <= maxBytes else {
                guard operations.isEmpty else { return .full }
                tooLong += 1
                return .discarded
            }
            operations.append(operation)
            message = longer
            return .included
        }
        if tooLong > 0 {
            counters.announcementsTooLong += tooLong
            needsDigests = true
        }
        return message
    }

    /// Merges announced operations and queues the new ones to be forwarded.
    mutating func merge(announced operations: [RemoteOperation]) {
        let receipt = registry.merge(operations)
        counters.applied += receipt.fresh.count
        counters.refused += receipt.refused
        counters.known += operations.count - receipt.fresh.count - receipt.refused
        if !receipt.fresh.isEmpty { speedUpDigests() }
        let limit = maxSends
        for operation in receipt.fresh {
            // The upper 48 bits of a hybrid timestamp are Unix milliseconds.
            counters.staleness.add(now.unix &- Int64(clamping: operation.version.hlc >> 16))
            queue(operation.namespace, operation.key, operation.version)
        }
        let fresh = Set(receipt.fresh.map(\.version))
        for operation in operations where !fresh.contains(operation.version) {
            queue.recordDuplicate(
                AnnouncementQueue.Key(namespace: operation.namespace, key: operation.key), operation.version,
                limit: limit)
        }
    }
}
