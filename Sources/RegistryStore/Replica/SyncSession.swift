/// The receiver's state in a sync session, created by `Registry.beginSession`.
///
/// The sender's context is merged only after every page has been applied. There is deliberately no way to merge part of
/// it.
package struct SyncSession: Sendable {
    /// How far ahead of the next expected page a page may arrive.
    static let maxPagesAhead = 64
    /// The most dot ranges that a reset may list, equal to the default entry limit.
    static let maxLiveRanges = 1 << 22

    /// All pages below this number have been applied.
    private(set) var nextNumber = 0
    /// The numbers of the pages that arrived before an earlier page.
    private var ahead: Set<Int> = []
    /// The number of the final page, once it has arrived.
    private var lastNumber: Int?
    /// The receiver's context when the session began, which is sent as the request.
    package let context: CausalContext
    /// Whether the receiver was rejoining when the session began (`Registry.setRejoining`).
    var isRejoining = false
    /// Whether a repair was requested. Its pages must arrive in order.
    package let isRepair: Bool
    private let limits: RegistryLimits
    /// The sender's context at the start of a reset, or nil in a delta session.
    private(set) var resetContext: CausalContext?
    /// Whether the sender is performing the requested repair. An older version sends an ordinary session instead.
    package private(set) var isRepairing = false
    /// In a reset, the dots of the sender's live entries that have been listed so far.
    private(set) var live: [DotRange] = []
    /// In a repair, the amended entries of which the sender has seen only the base, and has sent no operation so far.
    var orphans: [EntryKey: Dot] = [:]
    private(set) var end: SyncEnd?
    /// The sender's final context, or nil if the session is void.
    private(set) var endContext: CausalContext?
    /// The number of operations that this node rejected.
    var refused = 0
    private(set) var isClosed = false
    /// The buffer for bulk-loading a blank store, until it is applied.
    var bulkLoad: BulkLoadBuffer?

    init(context: CausalContext, isRepair: Bool = false, limits: RegistryLimits) {
        self.context = context
        self.isRepair = isRepair
        self.limits = limits
    }

    /// The context in the form that is sent to the peer.
    package var rows: [SyncOrigin] {
        context.sorted.map { SyncOrigin(origin: $0.origin, head: $0.known.head, gaps: $0.known.gaps, floor: 0) }
    }

    /// Validates and records a page. Returns false for a duplicate. If it throws, the session is unchanged.
    mutating func admit(_ page: SyncPage) throws(SyncError) -> Bool {
        guard !isClosed else { throw .sessionIsOver }
        guard page.number >= 0, (page.number == 0) == (page.opening != nil) else { throw .malformed }
        if let lastNumber, page.number > lastNumber || (page.end != nil && page.number != lastNumber) {
            throw .malformed
        }
        guard page.number >= nextNumber, !ahead.contains(page.number) else { return false }
        guard page.number - nextNumber <= (isRepair ? 0 : Self.maxPagesAhead) else { throw .pageTooFarAhead }
        guard live.count + page.live.count <= Self.maxLiveRanges else { throw .malformed }
        var (opened, joined) = (resetContext, endContext)
        var isRepairing = isRepairing
        if case .repair = page.opening {
            guard isRepair else { throw .malformed }
            isRepairing = true
        }
        if let rows = page.opening?.context { opened = try read(rows) }
        if case .complete(let rows) = page.end { joined = try read(rows) }
        if page.end != nil {
            guard ahead.allSatisfy({ $0 < page.number }) else { throw .malformed }
            lastNumber = page.number
            end = page.end
        }
        (resetContext, endContext, self.isRepairing) = (opened, joined, isRepairing)
        live += page.live
        ahead.insert(page.number)
        while ahead.remove(nextNumber) != nil { nextNumber += 1 }
        return true
    }

    /// Exempts entries from a reset's discard. The sender has replaced them, and their absence would mean a removal.
    mutating func retain(_ dots: [Dot]) {
        live += dots.map { DotRange(origin: $0.origin, sequences: $0.sequence...$0.sequence) }
    }

    private func read(_ rows: [SyncOrigin]) throws(SyncError) -> CausalContext {
        guard let context = CausalContext(checking: rows, limits: limits) else { throw .malformed }
        return context
    }

    /// In a reset, the writes that the sender has removed unless they are `live`.
    var discardContext: CausalContext? {
        var context: CausalContext? = resetContext
        for dot in orphans.values.sorted() { context?.insert(origin: dot.origin, sequence: dot.sequence) }
        return context
    }

    /// Whether all pages have arrived.
    var hasAllPages: Bool { lastNumber.map { nextNumber == $0 + 1 } ?? false }

    mutating func close() {
        isClosed = true
        live = []
    }
}

/// Why a page was rejected. The session can continue with a valid page.
package enum SyncError: Error, Hashable, Sendable {
    /// The page contradicts another page or has an invalid context.
    case malformed
    /// Too many earlier pages are still missing.
    case pageTooFarAhead
    /// The session has already ended.
    case sessionIsOver
}

/// The result of applying one page of a sync session.
package struct SyncProgress: Sendable {
    /// The merged changes. They remain in effect even if the session later fails.
    package var receipt: MergeReceipt
    package var state: State
    /// The number of entries loaded in bulk into a blank store. They are not among the receipt's `fresh` operations.
    package var filled = 0
    /// The number of entries that a reset removed.
    package var dropped = 0
    /// The number of entries that a reset rewrote instead of removing, because their leases are still being renewed
    /// here.
    package var reasserted = 0

    package enum State: Hashable, Sendable {
        /// Pages are missing.
        case open
        /// All pages have arrived and the sender's context has been merged.
        case complete
        /// Ended without joining the context: the sender forgot a tombstone meanwhile, or the discard handler refused.
        case void
        /// Ended without joining the context, because this node rejected this many operations. Joining would mark them
        /// as applied, and they would never be sent again.
        case refused(Int)
    }

    package var isComplete: Bool { state == .complete }
}
