import RegistryStore
import Synchronization

/// A v2 watch event. Its JSON is rendered on first delivery and shared by all watches.
final class HistoryEvent: Sendable {
    /// The current or previous node of an event: either a ready-made node, or an entry that is rendered lazily.
    enum NodeSource: Sendable {
        case node(KeyspaceNode)
        case entry(Entry, KeyspaceExpiry?, createdIndex: Int64)
    }

    let action: KeyspaceEvent.Action
    let key: [UInt8]
    let index: Int64
    let isRefresh: Bool
    /// Whether the event removed a directory and its contents.
    let removedDirectory: Bool
    /// The approximate memory that the event retains.
    let bytes: Int
    private let node: NodeSource
    private let previous: NodeSource?
    private let rendered = Mutex<[UInt8]?>(nil)

    init(
        action: KeyspaceEvent.Action, key: [UInt8], index: Int64, node: NodeSource, previous: NodeSource?,
        isRefresh: Bool = false
    ) {
        self.action = action
        self.key = key
        self.index = index
        self.node = node
        self.previous = previous
        self.isRefresh = isRefresh
        // 256 bytes is the estimate for the event itself, and for an entry's value that is not stored as bytes.
        bytes = 256 + Self.bytes(of: node) + Self.bytes(of: previous)
        if case .node(let node) = node, case .removed(wasDirectory: true) = node.kind {
            removedDirectory = true
        } else {
            removedDirectory = false
        }
    }

    private static func bytes(of nodeSource: NodeSource?) -> Int {
        switch nodeSource {
        case .entry(let entry, _, _)?: return entry.key.count + (entry.storedValue?.count ?? 256)
        case .node(let node)?:
            guard case .file(let value) = node.kind else { return node.key.count }
            return node.key.count + value.count
        case nil: return 0
        }
    }

    /// Returns the event as JSON with a trailing newline.
    ///
    /// - Parameter keyspace: Used to render the values of entries.
    func json(in keyspace: Keyspace) -> [UInt8] {
        rendered.withLock { rendered in
            if let rendered { return rendered }
            let event = KeyspaceEvent(
                action: action, node: Self.node(of: node, in: keyspace),
                previous: previous.map { Self.node(of: $0, in: keyspace) }, index: index)
            let json = event.json()
            rendered = json
            return json
        }
    }

    private static func node(of nodeSource: NodeSource, in keyspace: Keyspace) -> KeyspaceNode {
        switch nodeSource {
        case .node(let node): node
        case .entry(let entry, let expiry, let createdIndex):
            KeyspaceNode(
                key: entry.key, kind: .file(value: keyspace.registry.value(of: entry)), expiry: expiry,
                modifiedIndex: keyspace.index(of: entry.modRevision), createdIndex: createdIndex)
        }
    }
}
