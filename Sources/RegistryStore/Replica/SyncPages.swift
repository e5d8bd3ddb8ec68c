/// One page of a sync session, in which a node sends another the operations that it lacks. The session completes only
/// when all pages have arrived (see `Registry.receive`).
package struct SyncPage: Hashable, Sendable {
    /// The page number, starting at 0.
    package var number: Int
    /// The kind of session. Set only in page 0.
    package var opening: SyncOpening?
    /// In a reset session, dots of the sender's live entries.
    package var live: [DotRange] = []
    package var operations: [RemoteOperation] = []
    /// The session's result. Set only in the last page.
    package var end: SyncEnd?

    package init(number: Int) { self.number = number }
}

/// The kind of a sync session.
package enum SyncOpening: Hashable, Sendable {
    /// The sender has tombstones for all removals that the receiver lacks.
    case delta
    /// The sender has discarded tombstones that the receiver lacks. An entry at the receiver has been removed if this
    /// context contains it and no page's `live` lists it.
    case reset([SyncOrigin])
    /// A reset that the receiver requested as a repair. All of the sender's entries and tombstones follow, regardless
    /// of the receiver's context.
    case repair([SyncOrigin])

    /// The sender's context for a reset or repair, or nil for a delta.
    package var context: [SyncOrigin]? {
        switch self {
        case .delta: nil
        case .reset(let rows), .repair(let rows): rows
        }
    }
}

/// The result of a sync session, as reported by the sender.
package enum SyncEnd: Hashable, Sendable {
    /// The sender's final context. A receiver that has applied all pages may merge it into its own.
    case complete([SyncOrigin])
    /// The session is invalid, for example because the sender discarded a tombstone that the receiver lacks. Start a
    /// new one.
    case void
}

/// One origin of a causal context, as sent between nodes.
package struct SyncOrigin: Hashable, Sendable {
    package var origin: UInt64
    /// The highest applied sequence number.
    package var head: UInt64
    /// The missing sequence ranges, ascending and below the head.
    package var gaps: [ClosedRange<UInt64>]
    /// The sender may have discarded tombstones with sequence numbers up to this.
    package var floor: UInt64
    /// How long the origin has had no entries or tombstones at the sender, or nil if it has any.
    package var idleMilliseconds: Int64?

    package init(
        origin: UInt64, head: UInt64, gaps: [ClosedRange<UInt64>], floor: UInt64, idleMilliseconds: Int64? = nil
    ) {
        self.origin = origin
        self.head = head
        self.gaps = gaps
        self.floor = floor
        self.idleMilliseconds = idleMilliseconds
    }
}

extension CausalContext {
    /// Builds a context from a peer's rows. Fails if a row is invalid. Origins beyond the limit are dropped.
    package init?(checking rows: [SyncOrigin], limits: RegistryLimits) {
        self.init(limits: limits)
        for row in rows {
            guard let known = Origin(head: row.head, checking: row.gaps) else { return nil }
            join(row.origin, known)
        }
    }
}

extension RemoteOperation: Hashable {
    package static func == (a: RemoteOperation, b: RemoteOperation) -> Bool {
        a.version == b.version && a.key == b.key && a.namespace == b.namespace && a.lease == b.lease
            && a.wasLeased == b.wasLeased && a.base == b.base && a.hasSameValue(as: b)
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(version) }

    private func hasSameValue(as other: RemoteOperation) -> Bool {
        switch (value, other.value) {
        case (nil, nil): true
        case (.bytes(let a)?, .bytes(let b)?): a == b
        case (.registration(let a)?, .registration(let b)?): a.hasSameBytes(as: b)
        default: false
        }
    }
}
