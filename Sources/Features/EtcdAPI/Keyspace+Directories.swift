import APISupport
package import RegistryStore
import Synchronization

/// Explicitly created directories.
///
/// Each has a marker entry (`DirectoryMarker`) in a separate namespace. Creating, updating or deleting a directory is
/// therefore an ordinary store batch: it has a revision, is atomic with the keys it removes, and is replicated and
/// persisted. Other APIs never see that namespace, because a marker among the keys would look like a service without a
/// host. Reads use `DirectoryTree`, which also holds implicit directories. It learns about markers from the store's
/// changes (`DirectoryChangeQueue`), whichever node wrote them.
///
/// A marker has no lease, because the store would then expire the marker alone. Its value holds the expiry time, and
/// `expireDirectories` removes the directory and its contents in one revision. With an external cluster every node
/// attempts this, on the condition that the marker is unchanged. The first node wins, a newly started node can do it
/// too, and clock skew shifts the expiry by the same amount. An etcd lease would need a running node to observe its
/// expiry, and has a minimum length of seconds.
extension Keyspace {
    /// Returns where an external etcd cluster stores directory markers, for the store's configuration.
    ///
    /// - Parameter prefix: The prefix of all mirrored keys, including the trailing slash.
    package static func keyMappings(below prefix: [UInt8]) -> [MirrorKeyMapping] {
        DirectoryMarker.keyMappings(below: prefix)
    }

    private func marker(_ path: [UInt8]) -> Entry? {
        registry.entry(namespace: markers, key: DirectoryMarker.key(of: path))
    }

    /// Returns the intent that records the `DirectoryOperation` for other nodes. Empty without an external cluster.
    private func operationIntents(_ writeContext: V2WriteContext) -> [Intent] {
        guard writer != nil, let operation = DirectoryOperation(writeContext) else { return [] }
        return [
            .put(
                namespace: markers, key: DirectoryMarker.operationKey,
                value: .bytes(operation.value), lease: .permanent)
        ]
    }

    /// Plans creating a directory, replacing the key in `writeContext.existing` if there is one, or updating a
    /// directory's TTL.
    func putDirectory(_ path: [UInt8], _ write: KeyspaceWrite, _ writeContext: V2WriteContext) throws(V2Error)
        -> PlannedKeyspaceWrite
    {
        try checkDirectories(above: path)
        guard withDirectoryTree({ $0.hasRoom(for: path[...], hasKeys: { hasKeys(below: $0) }) }) else {
            let capacity = withDirectoryTree { $0.capacity }
            throw V2Error(.storeFull, cause: "directories: at most \(capacity)", index: index)
        }
        try checkCapacity(forDirectory: path)
        let now = clock.now
        let end = write.ttl.map { now.unix &+ $0 &* 1000 }
        var writeContext = writeContext
        let created = writeContext.action == .update ? writeContext.previous?.createdIndex ?? 0 : 0
        writeContext.directory = KeyspaceNode(
            key: path, kind: .directory(nodes: nil), expiry: end.map { expiry(until: $0) }, modifiedIndex: 0,
            createdIndex: created)
        var intents: [Intent] = []
        if let existing = writeContext.existing {
            intents.append(
                .delete(
                    namespace: namespace, key: path, preconditions: [.modRevision(existing.modRevision)]))
        }
        let services: [String]? =
            path.starts(with: registry.layout.prefixBytes) ? write.scope?.services ?? write.importedServices : nil
        let value = DirectoryMarker(end: end, ttlMilliseconds: write.ttl.map { $0 &* 1000 }, services: services).value
        // The caller has found no directory unless it updates one, but a mirror may have received the marker since.
        let current: Entry? = writeContext.action == .update || writeContext.existing != nil ? marker(path) : nil
        intents.append(
            .put(
                namespace: markers, key: DirectoryMarker.key(of: path), value: .bytes(value), lease: .permanent,
                preconditions: [current.map { .modRevision($0.modRevision) } ?? .absent]))
        return PlannedKeyspaceWrite(intents: intents + operationIntents(writeContext), writeContext: writeContext) {
            [self, writeContext] receipt throws(V2Error) in
            if writeContext.existing != nil { dropCreatedIndex(of: path) }
            let index = index(of: receipt.revision)
            var node = writeContext.directory ?? directoryNode(path)
            node.modifiedIndex = index
            if node.createdIndex == 0 { node.createdIndex = index }
            return KeyspaceEvent(action: writeContext.action, node: node, previous: writeContext.previous, index: index)
        }
    }

    /// Applies the namespace capacity to explicitly created directories. The store cannot do this itself, because
    /// deleting a directory writes markers too.
    private func checkCapacity(forDirectory path: [UInt8]) throws(V2Error) {
        let capacity = registry.namespaceCapacity
        guard capacity >= 0, marker(path) == nil else { return }
        let keys = KeyRange(prefix: DirectoryMarker.key(of: []))
        let count = registry.range(namespace: markers, lower: keys.lower, upper: keys.upper, limit: 0).totalCount
        if count >= capacity {
            throw v2Error(.limitExceeded(limit: "namespace_capacity", value: count + 1, bound: capacity))
        }
    }

    /// Plans deleting a directory and its contents in one revision.
    ///
    /// - Parameter isEmpty: The directory was seen to be empty, so no keys below it may be deleted.
    func deleteDirectory(_ path: [UInt8], _ action: KeyspaceEvent.Action, isEmpty: Bool = false) -> PlannedKeyspaceWrite
    {
        let before = directoryNode(path)
        let treeNode = withDirectoryTree { $0.directory(at: path[...]) }
        // Another node may have extended the directory and written below it, so an expiry spares unseen keys.
        let isExpiry = action == .expire
        var intents: [Intent] = []
        if !isEmpty {
            let bounds = Self.bounds(below: path)
            // This must come first, so that the history finds the deleted keys in key order.
            intents.append(
                .deleteRange(namespace: namespace, lower: bounds.lower, upper: bounds.upper, includesUnseen: !isExpiry))
            if registry.entry(namespace: namespace, key: path) != nil {
                intents.append(.delete(namespace: namespace, key: path))
            }
        }
        let writeContext = V2WriteContext(
            action: action, key: path, previous: before, directory: before.removed, treeNode: treeNode)
        intents += markerIntents(path, isConditional: isExpiry) + operationIntents(writeContext)
        return PlannedKeyspaceWrite(intents: intents, writeContext: writeContext) { [self] receipt throws(V2Error) in
            // With an external cluster, the `DirectoryOperation` reports the removal in revision order.
            if writer == nil { withDirectoryTree { $0.removeSubtree(path[...]) } }
            return removal(of: before, action, revision: receipt.revision)
        }
    }

    /// Returns the intents that delete the markers at and below a directory.
    ///
    /// - Parameter isConditional: Whether to require that the directory's own marker is unchanged.
    private func markerIntents(_ path: [UInt8], isConditional: Bool) -> [Intent] {
        let key = DirectoryMarker.key(of: path)
        let below = Self.bounds(below: key)
        var intents: [Intent] = []
        if let marker = marker(path) {
            intents.append(
                .delete(
                    namespace: markers, key: key,
                    preconditions: isConditional ? [.modRevision(marker.modRevision)] : []))
        } else if writer == nil {
            // An implicit directory may have no keys left. Put and delete a marker so that the index still advances.
            intents = [
                .put(namespace: markers, key: key, value: .bytes([]), lease: .permanent),
                .delete(namespace: markers, key: key),
            ]
        }
        return intents + [
            .deleteRange(namespace: markers, lower: below.lower, upper: below.upper, includesUnseen: !isConditional)
        ]
    }

    // MARK: Expiry

    func expiry(until unix: Int64) -> KeyspaceExpiry {
        KeyspaceExpiry(expiresAt: unix, millisecondsLeft: unix &- clock.unixMilliseconds())
    }

    /// The maximum number of directories that one call to `expireDirectories` removes.
    private static let maxExpiriesPerCall = 256

    /// Removes expired directories and their contents. Call it several times a second. With an external cluster, use
    /// `expireDirectories(through:)` instead.
    ///
    /// - Parameter now: The cutoff in monotonic milliseconds, or nil for the current time.
    /// - Returns: False if more directories may have expired, in which case call it again immediately.
    @discardableResult
    package func expireDirectories(at now: Int64? = nil) -> Bool {
        guard writer == nil else { return true }
        let now = now ?? clock.monotonicMilliseconds()
        for _ in 0..<Self.maxExpiriesPerCall {
            guard let path = firstExpired(now: now) else { return true }
            // If the delete fails, a later call retries it.
            guard (try? planAndApply({ () throws(V2Error) in try planExpiry(path, now: now) })) != nil else {
                return true
            }
        }
        return false
    }

    /// Resets every directory's TTL after a process pause, like `Registry.extendLeases`. Does nothing with an external
    /// store, which is authoritative for expiry.
    package func extendDirectories(afterPause milliseconds: Int64) {
        guard writer == nil else { return }
        withDirectoryTree { $0.extend(afterPause: milliseconds, now: clock.now) }
    }

    /// Gives clients time to refresh their directories after a `DirectoryHold`.
    func restartLateDirectories() { withDirectoryTree { $0.restartLateDirectories(now: clock.now) } }

    /// Removes expired directories from an external cluster. Call from a single task. Returns false if a removal
    /// failed, in which case the caller should back off.
    package func expireDirectories(through writer: any RegistryWriter) async -> Bool {
        for _ in 0..<withDirectoryTree({ $0.capacity }) {
            let now = clock.monotonicMilliseconds()
            guard let path = firstExpired(now: now) else { return true }
            // Read first, because a delete would wait in a hung cluster and be applied after the outage.
            let key = DirectoryMarker.key(of: path)
            do throws(RegistryError) {
                try await (writer as? any ExternalStore)?
                    .catchUp(with: KeyRange(lower: key, upper: key + [0]), in: markers)
            } catch {
                restartLateDirectories()
                return false
            }
            do throws(V2Error) {
                _ = try await plannedWrite(through: writer) { () throws(V2Error) in try planExpiry(path, now: now) }
            } catch {
                if error.code != .keyNotFound { return false }
            }
        }
        return true
    }

    /// Whether this key space has a directory to expire.
    var hasDirectoriesToExpire: Bool { withDirectoryTree { $0.hasExpiringDirectories } }

    private func firstExpired(now: Int64) -> [UInt8]? {
        let path: [UInt8]? = withDirectoryTree { $0.firstExpired(now: now) }
        if path == nil { scopedExpiry.withLock { $0 = nil } }
        return path
    }

    /// Plans the removal of an expired directory.
    private func planExpiry(_ path: [UInt8], now: Int64) throws(V2Error) -> PlannedKeyspaceWrite {
        // The directory may have been refreshed or deleted in the meantime.
        guard firstExpired(now: now) == path else { throw V2Error(.keyNotFound, cause: path) }
        return marker(path).flatMap { planScopedExpiry(path, marker: $0) } ?? deleteDirectory(path, .expire)
    }

    // MARK: Applying marker changes

    /// Applies the queued directory changes to `tree`.
    func updateTree(_ directoryChanges: DirectoryChangeQueue.PendingChanges, _ tree: inout DirectoryTree) {
        if directoryChanges.mustReload {
            tree.reset()
            updateTree(DirectoryMarker.all(in: registry, of: markers), &tree)
        }
        for item in directoryChanges.items { updateTree(item, &tree) }
    }

    private func updateTree(_ markers: [Entry], _ tree: inout DirectoryTree) {
        for marker in markers {
            guard let path = DirectoryMarker.path(of: marker.key) else { continue }
            updateTree(self.directoryChanges.put(path, marker), &tree)
        }
    }

    private func isExpiredExternally(_ path: [UInt8]) -> Bool {
        externallyExpiredPrefix.map { path.starts(with: $0) } ?? false
    }

    private func updateTree(_ item: DirectoryChangeQueue.Item, _ tree: inout DirectoryTree) {
        switch item {
        case .put(let path, let markerIndex, let end):
            tree.record(
                path[...], hasKeys: { hasKeys(below: $0) },
                createdIndex: { path in
                    min(markerIndex, firstEntry(below: Array(path)).map { index(of: $0.createRevision) } ?? markerIndex)
                })
            tree.markExplicit(path, until: end, expiresLocally: !isExpiredExternally(path))
        case .markerRemoved(let path): tree.markImplicit(path)
        case .subtreeRemoved(let path):
            tree.removeSubtree(path[...])
            // Any client of the cluster can write a false operation record, so restore the directories that still have
            // markers.
            updateTree(DirectoryMarker.all(in: registry, of: markers, at: path), &tree)
        }
    }
}
