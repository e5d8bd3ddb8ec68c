import APISupport
import JSON
import RegistryStore
import Synchronization

/// The expiry of a scoped token's directory that also holds the keys or directories of other services. The token's keys
/// expire individually, in several steps, and then the directory loses its TTL.
struct ScopedExpiry: Sendable {
    /// The keys in one step. An external cluster limits the size of a transaction.
    fileprivate static let stepSize: Int = 16
    private static let field: String = "expires_below"

    /// The directory's marker when its keys were listed.
    fileprivate let marker: Entry
    /// The token's keys that no step has taken yet.
    fileprivate var remaining: ArraySlice<Entry>

    /// Returns the value of `DirectoryMarker.operationKey` that tells the nodes of an external cluster why the keys of
    /// a step are deleted. It is not a valid `DirectoryOperation`, which would remove the whole directory.
    fileprivate static func announcement(of path: [UInt8], index: Int64) -> [UInt8] {
        JSONValue.object([(field, .string(PercentEncoding.encodePath(path))), ("after", .integer(Int(index)))])
            .serialized()
    }

    /// Returns the directory whose keys expire in a batch of an external cluster, or nil if it is not such a step.
    static func directory(announcedIn batch: ChangeBatch, of namespace: Namespace) -> [UInt8]? {
        guard let last = batch.changes.last(where: { !$0.isSideEffect }), last.namespace.isDirectories(of: namespace),
            last.key.starts(with: DirectoryMarker.operationKey), last.current?.modRevision == batch.revision,
            let text = last.current?.storedValue.flatMap({ try? JSONValue.parse($0) })?.member(field)?.stringValue
        else { return nil }
        return try? Array(PercentEncoding.decode(Array(text.utf8)[...], plusIsSpace: false))
    }
}

extension Keyspace {
    /// Plans the next step of a `ScopedExpiry`. Nil for a directory that expires as a whole.
    func planScopedExpiry(_ path: [UInt8], marker: Entry) -> PlannedKeyspaceWrite? {
        var intents: [Intent] = [.require(ReadKeys(namespace: markers, key: marker.key, entry: marker))]
        var step: [Entry] = nextListedKeys(of: marker)
        if step.isEmpty {
            // The last step always follows a listing, which also finds the keys that were written in the meantime.
            guard let own = ownKeys(below: path, marker: marker) else { return nil }
            step = Array(own.prefix(ScopedExpiry.stepSize))
            scopedExpiry.withLock { $0 = ScopedExpiry(marker: marker, remaining: own.dropFirst(step.count)) }
            if step.count == own.count { intents.append(.delete(namespace: markers, key: marker.key)) }
        }
        intents += step.map {
            .delete(namespace: namespace, key: $0.key, preconditions: [.modRevision($0.modRevision)])
        }
        if writer != nil {
            let value: PutValue = .bytes(ScopedExpiry.announcement(of: path, index: index))
            intents.append(.put(namespace: markers, key: DirectoryMarker.operationKey, value: value, lease: .permanent))
        }
        let before = directoryNode(path)
        return PlannedKeyspaceWrite(intents: intents, writeContext: V2WriteContext(action: .expire, key: path)) {
            [self] receipt throws(V2Error) in removal(of: before, .expire, revision: receipt.revision)
        }
    }

    /// Takes the next step's keys from the last listing, and skips those that have changed since.
    private func nextListedKeys(of marker: Entry) -> [Entry] {
        guard var expiry = scopedExpiry.withLock({ $0 }), expiry.marker.key == marker.key,
            expiry.marker.modRevision == marker.modRevision
        else { return [] }
        var step: [Entry] = []
        while step.count < ScopedExpiry.stepSize, let listed = expiry.remaining.popFirst() {
            let current: Entry? = registry.entry(namespace: namespace, key: listed.key)
            if current?.modRevision == listed.modRevision { step.append(listed) }
        }
        scopedExpiry.withLock { [expiry] in $0 = expiry }
        return step
    }

    /// Lists the keys of the token that set a directory's TTL. Nil if it has no scope, or owns all of the directory.
    private func ownKeys(below path: [UInt8], marker: Entry) -> [Entry]? {
        guard let scope = DirectoryMarker(marker).scope else { return nil }
        let bounds = Self.bounds(below: path)
        let entries = registry.range(namespace: namespace, lower: bounds.lower, upper: bounds.upper).entries
        let own = entries.filter { registry.belongs($0, to: scope) }
        let directories = DirectoryMarker.all(in: registry, of: markers, at: path).compactMap {
            DirectoryMarker.path(of: $0.key)
        }
        let ownsDirectories: Bool = directories.allSatisfy { registry.belongs(directory: $0, in: namespace, to: scope) }
        return own.count < entries.count || !ownsDirectories ? own : nil
    }
}
