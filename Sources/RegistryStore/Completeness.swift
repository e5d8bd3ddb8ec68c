import Synchronization

/// Whether the registry may lack data that its cluster or external store has.
///
/// Replication and the external stores set it. The DNS view, the request paths of the APIs, zone transfers and backups
/// read it, so that an incomplete node never speaks for the cluster. Reads do not lock.
package final class Completeness: Sendable {
    /// A reason why data may be missing, the most serious first.
    package enum Gap: UInt8, CaseIterable, Sendable {
        /// Replicated entries did not fit. The node serves what it has, but lists nothing and denies nothing.
        case refusedEntries = 1
        /// The initial state has not been loaded. The node serves no registry data.
        case loading = 2
        /// The node started empty or with a damaged database, and has not reached the peers that it expects. It is
        /// restricted as with `unconfirmed`, and gives out no backup or export.
        case neverSynced = 4
        /// No node has read a discovery source yet. This concerns only the services of the default namespace, so `gap`
        /// omits it. The node serves those that have instances, and denies no other.
        case unreadSource = 8
        /// The node loaded an external store that accepts no heartbeats, and may have expired live instances. It is
        /// restricted as with `refusedEntries`.
        case expiredEntries = 16
        /// The node has not synced with a peer since it started. It accepts writes and serves what it has, but denies
        /// nothing and gives out no zone. Its data is still worth a backup, so `gap` omits it.
        case unconfirmed = 32
        /// The node has stopped waiting for a peer. Only its negative TTLs are shorter, so `gap` omits it.
        case soleSurvivor = 64

        /// The name in the status, in HTTP headers and in the data directory.
        package var name: String {
            switch self {
            case .refusedEntries: "refused-entries"
            case .loading: "loading"
            case .neverSynced: "never-synced"
            case .unreadSource: "unread-source"
            case .expiredEntries: "expired-entries"
            case .unconfirmed: "unconfirmed"
            case .soleSurvivor: "sole-survivor"
            }
        }

        /// The cause and the remedy, for error messages.
        package var explanation: String {
            switch self {
            case .refusedEntries:
                "this node lacks entries that did not fit in its memory; use another node, or raise --memory-limit"
            case .loading: "this node has not loaded its initial state yet; retry or use another node"
            case .neverSynced:
                "this node has never synced with a peer since it started empty or with a damaged database; if no peer "
                    + "has the data, as in a new cluster, run 'regdns members --declare-complete'"
            case .unreadSource: "a discovery source has not been read yet; 'regdns status' shows why"
            case .expiredEntries:
                "this node started while its store refused heartbeats, and may lack instances that expired there; use "
                    + "another node, or repair the store"
            case .unconfirmed, .soleSurvivor:
                "this node has not synced with a peer since it started; use another node or, if no peer will return, "
                    + "run 'regdns members --declare-complete'"
            }
        }
    }

    private let gaps = Atomic<UInt8>(0)
    private let observers = Mutex<[@Sendable (Completeness) -> Void]>([])

    /// Creates a state without gaps.
    package init() {}

    /// The most serious gap that concerns the whole node, or nil if there is none.
    package var gap: Gap? {
        let omitted: UInt8 = Gap.unreadSource.rawValue | Gap.unconfirmed.rawValue | Gap.soleSurvivor.rawValue
        let bits: UInt8 = gaps.load(ordering: .acquiring) & ~omitted
        return bits == 0 ? nil : Gap(rawValue: 1 << bits.trailingZeroBitCount)
    }

    /// The gap because of which the node serves what it has, but lists nothing and denies nothing.
    package var missingEntries: Gap? {
        has(.refusedEntries) ? .refusedEntries : has(.expiredEntries) ? .expiredEntries : nil
    }

    /// The gap because of which the node serves what it has, including lists, but denies nothing.
    package var missingConfirmation: Gap? { has(.neverSynced) ? .neverSynced : has(.unconfirmed) ? .unconfirmed : nil }

    package func has(_ gap: Gap) -> Bool { gaps.load(ordering: .acquiring) & gap.rawValue != 0 }

    /// Opens or closes a gap. Do not call it while holding the registry's lock.
    package func set(_ gap: Gap, to isOpen: Bool) {
        guard has(gap) != isOpen else { return }
        observers.withLock { observers in
            let others = gaps.load(ordering: .relaxed) & ~gap.rawValue
            gaps.store(isOpen ? others | gap.rawValue : others, ordering: .releasing)
            for observer in observers { observer(self) }
        }
    }

    /// Calls `observer` now and after every change. It must not call `set`.
    package func observe(_ observer: @escaping @Sendable (Completeness) -> Void) {
        observers.withLock { observers in
            observers.append(observer)
            observer(self)
        }
    }
}
