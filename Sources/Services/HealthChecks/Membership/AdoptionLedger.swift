package import RegistryStore
import Synchronization

/// What a gossip node has taken over from the name in its data directory, and must give back if it is a clone.
///
/// It has at most one row for each entry of that name, so the store's limits apply.
package final class AdoptionLedger: Sendable {
    package struct FormerNode: Hashable, Sendable {
        package let name: String
        /// The origin of the process that wrote the data directory under that name.
        package let origin: UInt64?

        package init(name: String, origin: UInt64?) {
            self.name = name
            self.origin = origin
        }
    }

    package enum Kind: String, Sendable {
        /// This node has become the home of the entry's checks.
        case checks
        /// An API has registered a copy of the entry under this node's name.
        case copy
    }

    package struct Row: Hashable, Sendable {
        package let kind: Kind
        /// The entry's version when it was adopted.
        package let version: Version
        package let instanceID: String?

        package init(kind: Kind, version: Version, instanceID: String?) {
            self.kind = kind
            self.version = version
            self.instanceID = instanceID
        }
    }

    /// Nil if the node has never had another name. The ledger then stays empty.
    package let formerNode: FormerNode?
    /// Whether an earlier process began the ledger. This one then adopts nothing more.
    let isResumed: Bool
    /// Yields after the rows have changed.
    package let changes: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let state: Mutex<[EntryKey: Row]>

    package init(formerNode: FormerNode? = nil, resuming rows: [EntryKey: Row]? = nil) {
        self.formerNode = formerNode
        isResumed = rows != nil
        state = Mutex(rows ?? [:])
        (changes, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    package var rows: [EntryKey: Row] { state.withLock { $0 } }

    package func row(_ kind: Kind, at key: EntryKey) -> Row? {
        state.withLock { $0[key] }.flatMap { $0.kind == kind ? $0 : nil }
    }

    package func record(_ kind: Kind, of entry: Entry) {
        guard formerNode != nil else { return }
        let row = Row(kind: kind, version: entry.version, instanceID: entry.instance?.id)
        let key = EntryKey(entry.namespace, entry.key)
        if state.withLock({ $0.updateValue(row, forKey: key) }) != row { continuation.yield() }
    }

    package func remove(_ key: EntryKey) {
        if state.withLock({ $0.removeValue(forKey: key) }) != nil { continuation.yield() }
    }

    func removeAll() {
        if !state.withLock({ exchange(&$0, with: [:]) }).isEmpty { continuation.yield() }
    }
}
