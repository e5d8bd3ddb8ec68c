import APISupport
import JSON
import RegistryStore

/// The latest operation on a directory. It is written in the same transaction as the operation, to inform the other
/// nodes that share an etcd cluster.
///
/// Without it they would see only key changes. They could not detect that a directory was deleted, that it expired, or
/// that a directory without a marker was updated. It also advances the cluster's revision when no other key changes.
struct DirectoryOperation: Sendable, Hashable {
    struct Directory: Sendable, Hashable {
        /// The `createdIndex`, or 0 if this operation created the directory.
        var created: Int64
        /// The expiry time in Unix milliseconds.
        var end: Int64?
    }

    var action: KeyspaceEvent.Action
    var path: [UInt8]
    var isRefresh = false
    var directory: Directory
    /// The directory before the operation, or nil if the path was not a directory.
    var previous: Directory?

    /// Returns nil if `writeContext` is not about a directory.
    init?(_ writeContext: V2WriteContext) {
        guard let directory = writeContext.directory else { return nil }
        action = writeContext.action
        path = writeContext.key
        isRefresh = writeContext.isRefresh
        self.directory = Directory(created: directory.createdIndex, end: directory.expiry?.expiration)
        if let before = writeContext.previous, case .directory = before.kind {
            previous = Directory(created: before.createdIndex, end: before.expiry?.expiration)
        }
    }

    // MARK: Serialization

    var value: [UInt8] {
        func object(_ directory: Directory) -> JSONValue {
            .object(
                [("created", .number(String(directory.created)))]
                    + (directory.end.map { [("ends", .number(String($0)))] } ?? []))
        }
        return JSONValue.object(
            [
                ("action", .string(action.rawValue)), ("directory", .string(PercentEncoding.encodePath(path))),
                ("refresh", .bool(isRefresh)), ("now", object(directory)),
            ] + (previous.map { [("before", object($0))] } ?? [])
        ).serialized()
    }

    /// Decodes a stored value. Returns nil if it is malformed.
    init?(_ bytes: [UInt8]) {
        guard let value = try? JSONValue.parse(bytes),
            let action = value.member("action")?.stringValue.flatMap({ KeyspaceEvent.Action(rawValue: $0) }),
            let text = value.member("directory")?.stringValue,
            let path = try? Array(PercentEncoding.decode(Array(text.utf8)[...], plusIsSpace: false)),
            EventHistory.isPath(path), let now = value.member("now")
        else { return nil }
        func directory(_ value: JSONValue) -> Directory {
            Directory(created: value.member("created")?.int64Value ?? 0, end: value.member("ends")?.int64Value)
        }
        self.action = action
        self.path = path
        isRefresh = value.member("refresh")?.boolValue ?? false
        self.directory = directory(now)
        previous = value.member("before").map(directory)
    }

    /// Extracts the directory operation that `batch` represents. The operation key must be the last change. Returns nil
    /// for a batch that also has unrelated changes, such as a relist.
    init?(in batch: ChangeBatch, of namespace: Namespace) {
        // Fast path: most batches write a single key.
        if batch.changes.count == 1, batch.concerns(namespace) { return nil }
        guard let last = batch.changes.last(where: { !$0.isSideEffect }),
            last.namespace.isDirectories(of: namespace),
            last.key.starts(with: DirectoryMarker.operationKey), let entry = last.current,
            entry.modRevision == batch.revision,
            let value = entry.storedValue, let operation = DirectoryOperation(value),
            batch.changes.allSatisfy({
                $0.namespace != namespace || $0.isSideEffect || $0.key == operation.path
                    || EventHistory.isBelow($0.key, operation.path)
            })
        else { return nil }
        self = operation
    }

    /// Whether the operation removed the directory and its contents.
    var removes: Bool { action == .delete || action == .expire }

    /// Reconstructs the `V2WriteContext` of the node that performed the operation.
    func writeContext(expiry: (Int64) -> KeyspaceExpiry) -> V2WriteContext {
        func node(_ directory: Directory) -> KeyspaceNode {
            KeyspaceNode(
                key: path, kind: .directory(nodes: nil), expiry: directory.end.map(expiry),
                modifiedIndex: directory.created, createdIndex: directory.created)
        }
        let directory = node(directory)
        return V2WriteContext(
            action: action, key: path, isRefresh: isRefresh, previous: previous.map(node),
            directory: removes ? directory.removed : directory)
    }
}

extension Namespace {
    /// Whether this namespace holds the directory markers of `namespace`.
    func isDirectories(of namespace: Namespace) -> Bool { kind == .directories && hasSameTenant(as: namespace) }
}
