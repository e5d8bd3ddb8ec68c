import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

extension FollowerCore {
    /// A paginated list in progress. All pages are read at the first page's revision.
    struct Listing {
        var values: [MirroredValue] = []
        var bytes = 0
        /// 0 until the first page.
        var revision: Int64 = 0
        var isSerializable = false
        var isAudit = false
        /// The first key of the next page.
        var next: Data
        /// When the last page arrived, or nil until then.
        var completedAt: Int64?
        /// The keys deleted during an audit, with the revision of each deletion.
        var deletions: [[UInt8]: Int64] = [:]
    }

    /// Makes a new connection start with a list at a recovery's revision, so that later deletes arrive as events.
    mutating func requireList(at revision: Int64?) {
        guard let revision else { return }
        needsList = true
        listRevision = hasContent && !historyChanged && revision >= position ? revision : 0
    }

    mutating func startList(now: Int64) -> [Effect] {
        enterListing()
        var listing = Listing(next: Data(range.requestKey))
        // If that revision has been compacted, the next attempt reads the latest.
        listing.revision = exchange(&listRevision, with: 0)
        listing.isSerializable = !hasContent && now - startedAt >= timings.coldSerializable
        self.listing = listing
        return [.list(request(for: listing), isAudit: false, epoch: epoch)]
    }

    private func request(for listing: Listing) -> EtcdRangeRequest {
        var request = EtcdRangeRequest()
        request.key = listing.next
        request.rangeEnd = Data(range.requestEnd)
        request.limit = pageLimit
        request.revision = listing.revision
        request.serializable = listing.isSerializable
        return request
    }

    func skippedRange(of key: Data) -> KeyRange? { skippedRanges.first { $0.contains(Array(key)) } }

    /// Adds a page to the list in progress, then requests the next page or completes the list.
    mutating func take(
        _ page: EtcdRangeResponse, isAudit: Bool, now: Int64, random: inout some RandomNumberGenerator
    ) -> [Effect] {
        guard var listing, listing.isAudit == isAudit, listing.completedAt == nil else { return [] }
        // A later page, or an audit's first page, may come from a member of a different cluster.
        if listing.revision != 0 || isAudit, isForeign(page.header) {
            historyChanged = true
            return [.note(.historyChanged("the cluster ID changed to \(page.header.clusterID)"))]
                + restartList(now: now)
        }
        if listing.revision == 0 { listing.revision = page.header.revision }
        let pairs: [EtcdKeyValue] = page.kvs.filter { skippedRange(of: $0.key) == nil }
        listing.values += pairs.map { MirroredValue($0) }
        listing.bytes += pairs.reduce(0) { $0 + $1.key.count + $1.value.count }
        if page.count > maxKeys && skippedRanges.isEmpty || listing.values.count > maxKeys || listing.bytes > maxBytes {
            let status = GRPCStatus(.resourceExhausted, "more than \(maxKeys) keys or \(maxBytes) bytes")
            lackRoom(now: now)
            // The watch continues after a failed audit, so that deletes still make room.
            guard !isAudit else { return [.note(.sizeLimitExceeded)] + abandonAudit(status, now: now) }
            return [.note(.sizeLimitExceeded)] + fail(status, now: now, random: &random)
        }
        if page.more, let last = page.kvs.last {
            // Appending a zero byte gives the smallest key after the last one.
            listing.next = skippedRange(of: last.key)?.upper.map { Data($0) } ?? last.key + [0]
            self.listing = listing
            return [.list(request(for: listing), isAudit: isAudit, epoch: epoch)]
        }
        guard !isAudit else {
            listing.completedAt = now
            self.listing = listing
            return [.wake(milliseconds: timings.auditGrace)]
        }
        self.listing = nil
        return finish(listing, page.header, now: now)
    }

    private mutating func finish(_ listing: Listing, _ header: EtcdResponseHeader, now: Int64) -> [Effect] {
        var effects: [Effect] = []
        if isForeign(header), !historyChanged {
            effects.append(.note(.historyChanged("the cluster ID changed from \(clusterID) to \(header.clusterID)")))
            historyChanged = true
        } else if hasContent, listing.revision < position {
            // A linearizable list is never stale, so the history has changed, for example through a restore.
            let text = "the revision went back from \(position) to \(listing.revision)"
            effects.append(.note(.historyChanged(text)))
            historyChanged = true
        }
        lastListWasSerializable = listing.isSerializable
        if lastListWasSerializable { effects.append(.note(.staleList)) }
        effects.append(
            .replace(listing.values, revision: listing.revision, restarts: historyChanged || !hasContent))
        adopt(header, position: listing.revision)
        return effects + openWatch(now: now, confirmed: true)
    }

    mutating func listFailed(
        _ status: GRPCStatus, isAudit: Bool, now: Int64, random: inout some RandomNumberGenerator
    ) -> [Effect] {
        guard let listing, listing.isAudit == isAudit else { return [] }
        if status.code == .resourceExhausted, pageLimit > 1 {
            // The page was too large for one message.
            pageLimit /= 2
            return [.list(request(for: listing), isAudit: isAudit, epoch: epoch)]
        }
        if isAudit { return abandonAudit(status, now: now) }
        if status.code == .outOfRange {
            // The first page's revision was compacted in the meantime.
            return [.note(.relisting("\(status)"))] + startList(now: now)
        }
        return fail(status, now: now, random: &random)
    }

    // MARK: Audit

    /// How many grace periods an audit waits for a watch that has not reached the listed writes.
    private static let maxAuditGracePeriods: Int64 = 10

    mutating func scheduleAudit(now: Int64, random: inout some RandomNumberGenerator) {
        let tenth = timings.audit / 10
        nextAudit = now + timings.audit + Int64.random(in: -tenth...tenth, using: &random)
        hastenAudit(now: now)
    }

    private mutating func abandonAudit(_ status: GRPCStatus, now: Int64) -> [Effect] {
        listing = nil
        nextAudit = now + timings.audit / 10
        hastenAudit(now: now)
        return [.note(.auditFailed("\(status)"))]
    }

    /// Records that keys were skipped for lack of room. Frequent audits then fetch them until they fit.
    mutating func lackRoom(now: Int64) {
        lackedRoomAt = position
        hastenAudit(now: now)
    }

    /// Records that all keys of a list have been stored. Keys that were skipped after its revision are still missing.
    mutating func storedList(revision: Int64, restarts: Bool = false) {
        if restarts || lackedRoomAt ?? 0 <= revision { lackedRoomAt = nil }
    }

    private mutating func hastenAudit(now: Int64) {
        if lackedRoomAt != nil { nextAudit = min(nextAudit, now + timings.auditWithoutRoom) }
    }

    /// Periodically lists all keys while the watch runs, because some etcd versions lose events on compaction.
    mutating func audit(now: Int64, random: inout some RandomNumberGenerator) -> [Effect] {
        guard let listing else {
            guard now >= nextAudit else { return [] }
            var audit = Listing(next: Data(range.requestKey))
            audit.isAudit = true
            self.listing = audit
            return [.list(request(for: audit), isAudit: true, epoch: epoch)]
        }
        guard let completedAt = listing.completedAt, now - completedAt >= timings.auditGrace else { return [] }
        // A resumed watch may still be delivering its backlog.
        let isBehind = listing.values.contains { $0.modRevision > position }
        if isBehind, now - completedAt < timings.auditGrace * Self.maxAuditGracePeriods { return [] }
        self.listing = nil
        scheduleAudit(now: now, random: &random)
        return [.repair(listing.values, revision: listing.revision, deletedSince: listing.deletions)]
    }
}

extension MirroredValue {
    init(_ kv: EtcdKeyValue) {
        self.init(
            key: Array(kv.key), value: Array(kv.value), lease: kv.lease == 0 ? nil : LeaseID(kv.lease),
            createRevision: kv.createRevision, modRevision: kv.modRevision, putCount: kv.version)
    }
}
