package import RegistryStore

/// The result of a sync session in which this node fetched operations from a peer.
///
/// An ordinary session sends only the operations that this node lacks. In a *reset*, the peer no longer has all the
/// tombstones that this node needs, so it also lists its entries and this node removes the others. A *repair* is a
/// reset that this node requested, and it sends every entry.
package struct SyncReport: Sendable {
    /// The peer's hello, with its identity and its digest at the start of the stream.
    package let peer: HelloFrame
    /// How the session ended. It is `open` only while the report is being built.
    package internal(set) var state = SyncProgress.State.open
    package internal(set) var wasReset = false
    /// Whether the peer honoured the repair request.
    package internal(set) var wasRepair = false
    package internal(set) var pages = 0
    /// The number of operations received.
    package internal(set) var operations = 0
    /// The number of local entries that changed.
    package internal(set) var changes = 0
    /// The number of operations that won against the local version of their key. Unlike `changes`, it includes deletes
    /// of keys that this node did not have.
    package internal(set) var fresh = 0
    /// The number of operations rejected. If there are any, the next session sends them again.
    package internal(set) var refused = 0
    /// The number of entries that a reset removed.
    package internal(set) var dropped = 0
    /// The number of entries that a reset would have removed but that were rewritten because their leases are active
    /// here.
    package internal(set) var reasserted = 0
    /// Record bytes received and sent, excluding the hellos.
    package internal(set) var bytesIn = 0
    package internal(set) var bytesOut = 0
    /// The duration, including connection setup.
    package internal(set) var milliseconds: Int64 = 0

    package var isComplete: Bool { state == .complete }
    package var seconds: Double { Double(milliseconds) / 1_000 }

    init(peer: HelloFrame) { self.peer = peer }

    /// Adds the result of one page.
    mutating func add(_ page: SyncPage, _ progress: SyncProgress) {
        switch page.opening {
        case .reset: wasReset = true
        case .repair: (wasReset, wasRepair) = (true, true)
        case .delta, nil: break
        }
        pages += 1
        operations += page.operations.count
        changes += progress.receipt.changes.count
        fresh += progress.receipt.fresh.count + progress.filled
        refused += progress.receipt.refused
        dropped += progress.dropped
        reasserted += progress.reasserted
        state = progress.state
    }
}
