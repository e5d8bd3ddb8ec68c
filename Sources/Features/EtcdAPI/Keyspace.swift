import Basics
package import RegistryStore
import ServerRuntime
import Synchronization

/// Presents one namespace of the registry as an etcd key space.
///
/// The v2 API shows it as a tree. A directory is any proper prefix of a stored key that ends before a `/`, or any
/// directory in `DirectoryTree`. Only keys that are clean paths (`/a/b`) have a node. If another API has put both a
/// key and keys below it, the node is the directory. Keys and values are opaque bytes.
///
/// v2 indices and v3 revisions are both this node's store revisions.
///
/// The tree's rules (a file has no children, a directory has no value) are enforced only among v2 writers, which are
/// serialized by one lock. Preconditions on each batch guard against writes through other APIs. Registry observers run
/// under that lock and must not call the key space.
package final class Keyspace: Sendable {
    let registry: Registry
    /// The writer for the external store that the registry mirrors, or nil to write to the registry directly.
    let writer: (any RegistryWriter)?
    /// Persists the registry across restarts. Nil without persistence.
    let durability: (any RegistryDurability)?
    let namespace: Namespace
    /// The namespace that holds a `DirectoryMarker` for each explicitly created directory.
    let markers: Namespace
    /// The prefix of the directories that another key space on this node expires, or nil if this one expires all of
    /// them.
    let externallyExpiredPrefix: [UInt8]?
    /// This node's starting revision and revision tag.
    package let numbers: RevisionNumbers
    /// The cluster ID that this node reports. Each node is its own cluster, so a client that switches nodes sees a
    /// different ID.
    let clusterID: UInt64
    /// The cluster ID in v2's hexadecimal format.
    let clusterIDText: String
    /// The recent v2 events and the v2 watches.
    let history: EventHistory
    /// The limits on memory and watches that this key space shares with those of other tenants.
    let shared: SharedLimits
    let clock: RegistryClock
    let statistics = OperationCounts()
    let largeResponseBuilder: LargeResponseBuilder
    /// Held by a v2 writer from planning until its batch is applied.
    private let writerLock = Mutex<Void>(())
    /// Serializes the creation of in-order keys (v2 `POST`, named by the next index) in an external cluster.
    let inOrderWriteLock = WriterQueue()
    /// The expiry of a scoped token's directory that is in progress.
    let scopedExpiry = Mutex<ScopedExpiry?>(nil)
    /// Hold this lock only for short lookups, which may call the store.
    private let tree: Mutex<DirectoryTree>
    /// The directory changes that have not been applied to `tree` yet.
    let directoryChanges: DirectoryChangeQueue
    /// The `createdIndex` of updated keys. Hold this lock only for short lookups. Observers take it too, so the holder
    /// must not call the store.
    private let createdIndexTable: LockedCreatedIndexTable

    private final class LockedCreatedIndexTable: Sendable {
        let table: Mutex<CreatedIndexTable>
        init(capacity: Int) { table = Mutex(CreatedIndexTable(capacity: capacity)) }
    }

    /// - Parameters:
    ///   - registry: The store, shared by all APIs.
    ///   - writer: The writer to use if the registry mirrors an etcd cluster. `numbers` must then be
    ///     `.clusters`, and the store must be configured with `keyMappings(below:)` for directories.
    ///   - durability: Persists the registry. If set, responses wait until the write is durable.
    ///   - namespace: The namespace to present.
    ///   - externallyExpiredPrefix: The prefix of the directories that another key space expires.
    ///   - numbers: Where revisions start, unless they already have. Nil for a single node's default.
    ///   - rememberedDirectories: The limit for `DirectoryTree` and, separately, for `CreatedIndexTable`.
    ///   - watches: The maximum number of concurrent v2 watches.
    ///   - shared: For other tenants, the limits of the default tenant's key space. Nil creates new limits.
    package init(
        registry: Registry, writer: (any RegistryWriter)? = nil, durability: (any RegistryDurability)? = nil,
        namespace: Namespace = .default, externallyExpiredPrefix: [UInt8]? = nil, numbers: RevisionNumbers? = nil,
        rememberedDirectories: Int = 65_536,
        watches: Int = 16_384, shared: SharedLimits? = nil,
        clock: RegistryClock = .system
    ) {
        let numbers = numbers ?? RevisionNumbers(startUnixMilliseconds: clock.unixMilliseconds())
        let shared = shared ?? SharedLimits(registry.limits)
        let createdIndexTable = LockedCreatedIndexTable(capacity: rememberedDirectories)
        let deadlines = registry.deadlines
        var historyLimits = EventHistory.Limits()
        historyLimits.watches = shared.memory.scaled(watches, like: .connections)
        let lookups = EventHistory.Lookups(
            namespace: namespace,
            expiry: { Self.expiry(of: $0, by: deadlines, now: clock.now) },
            grantedExpiry: { writeContext in
                writeContext.seconds.map {
                    KeyspaceExpiry(expiresAt: clock.unixMilliseconds() &+ $0 &* 1000, millisecondsLeft: $0 &* 1000)
                }
            },
            directoryExpiry: { KeyspaceExpiry(expiresAt: $0, millisecondsLeft: $0 &- clock.unixMilliseconds()) },
            createdIndex: { key, modified in
                createdIndexTable.table.withLock { $0.createdIndex(of: key, modifiedIndex: modified) }
            })
        self.registry = registry
        self.writer = writer
        self.durability = durability
        self.namespace = namespace
        largeResponseBuilder = LargeResponseBuilder(namespace: namespace)
        markers = namespace.with(.directories)
        self.externallyExpiredPrefix = externallyExpiredPrefix
        self.numbers = numbers
        self.clock = clock
        self.clusterID = Self.identifier(of: registry.node)
        clusterIDText = String(clusterID, radix: 16)
        self.tree = Mutex(DirectoryTree(capacity: rememberedDirectories))
        self.createdIndexTable = createdIndexTable
        self.shared = shared
        self.history = EventHistory(limits: historyLimits, lookups: lookups, budget: shared.history)
        directoryChanges = DirectoryChangeQueue(namespace: namespace, clock: clock, index: { $0 })
        loadCreatedIndices()
        // All tenants share one revision counter, and the default tenant's key space is always created first.
        if namespace == .default { numbers.begin(in: registry) }
        registry.addObserver(history, of: namespace)
        history.rebuild(from: registry)
        registry.addObserver(directoryChanges, of: namespace)
    }

    /// The store's current index, which is at least that of any node in the tree.
    var index: Int64 { index(of: registry.revision) }

    /// Returns the etcd index for a store revision, which is the same number.
    func index(of revision: Int64) -> Int64 { revision }

    /// Returns a stable 64-bit ID: the FNV-1a hash of `text` with the top bit set, so that it has 16 hex digits.
    static func identifier(of text: String) -> UInt64 {
        FNV1a(text.utf8).value | 1 << 63
    }

    /// Runs `body` with exclusive access to `DirectoryTree`, after applying any queued changes.
    func withDirectoryTree<Result>(_ body: (inout DirectoryTree) -> Result) -> Result {
        tree.withLock { tree in
            if let directoryChanges = directoryChanges.take() { updateTree(directoryChanges, &tree) }
            return body(&tree)
        }
    }

    /// Returns the `createdIndex` of the version of `key` that was written at `modifiedIndex`.
    func createdIndex(of key: [UInt8], modifiedIndex: Int64) -> Int64 {
        createdIndexTable.table.withLock { $0.createdIndex(of: key, modifiedIndex: modifiedIndex) }
    }

    /// Records that an update preserved a key's `createdIndex`. The caller must hold `writerLock`.
    func save(createdIndex: Int64, of key: [UInt8], modifiedIndex: Int64) {
        let recordsToPrune = createdIndexTable.table.withLock { $0.needsPruning(for: key) ? $0.records : nil }
        let current = recordsToPrune?.filter { key, record in
            registry.entry(namespace: namespace, key: key).map { index(of: $0.modRevision) } == record.modifiedIndex
        }
        let record = CreatedIndexTable.Record(modifiedIndex: modifiedIndex, createdIndex: createdIndex)
        let (droppedKeys, isStored) = createdIndexTable.table.withLock { table -> ([[UInt8]], Bool) in
            let droppedKeys = current.map { table.prune(to: $0) } ?? []
            return (droppedKeys, table.insert(record, of: key))
        }
        for key in droppedKeys { durability?.persist(note: nil, of: storageKey(ofRecord: key)) }
        if isStored { durability?.persist(note: record.bytes, of: storageKey(ofRecord: key)) }
    }

    /// Removes the recorded `createdIndex` of a key that was recreated or deleted.
    func dropCreatedIndex(of key: [UInt8]) {
        let isKnown = createdIndexTable.table.withLock { $0.drop(key) }
        if isKnown { durability?.persist(note: nil, of: storageKey(ofRecord: key)) }
    }

    /// Returns the persistence key of a record. All tenants share one table: the default tenant uses the key itself,
    /// which is a path, and other tenants prefix it with their namespace between zero bytes.
    private func storageKey(ofRecord key: [UInt8]) -> [UInt8] { storageKeyPrefix + key }

    private var storageKeyPrefix: [UInt8] { namespace == .default ? [] : [0] + Array(namespace.text.utf8) + [0] }

    private static func parseStorageKey(at storageKey: [UInt8]) -> (namespace: Namespace, key: [UInt8]) {
        guard storageKey.first == 0 else { return (.default, storageKey) }
        let text = storageKey.dropFirst().prefix { $0 != 0 }
        return (Namespace(text: String(decoding: text, as: UTF8.self)), Array(storageKey.dropFirst(text.count + 2)))
    }

    /// Loads the persisted `CreatedIndexTable` records that are still valid.
    ///
    /// The default tenant's key space, which is created first, also deletes other tenants' stale records, because those
    /// tenants may never send another request.
    private func loadCreatedIndices() {
        let start = storageKeyPrefix
        for (storageKey, bytes) in durability?.persistedNotes ?? [:] where storageKey.starts(with: start) {
            let (owner, key) = Self.parseStorageKey(at: storageKey)
            let record = CreatedIndexTable.Record(bytes).flatMap { record in
                registry.entry(namespace: owner, key: key)?.modRevision == record.modifiedIndex ? record : nil
            }
            let isStored = record.map { record in
                owner != namespace || createdIndexTable.table.withLock { $0.insert(record, of: key) }
            }
            if isStored != true { durability?.persist(note: nil, of: storageKey) }
        }
    }

    /// The number of records in `CreatedIndexTable`, and the number dropped because of its limit.
    var createdIndexCounts: (records: Int, forgotten: Int) {
        createdIndexTable.table.withLock { ($0.records.count, $0.forgotten) }
    }

    /// Runs `body` under `writerLock`.
    func whileWriterLocked<Result>(_ body: () -> Result) -> Result { writerLock.withLock { _ in body() } }

    // MARK: The tree

    /// The kind of node at a path.
    enum Found {
        case file(Entry)
        case directory
    }

    /// Looks up a clean path. The root is the empty path.
    func find(_ path: [UInt8]) -> Found? {
        if path.isEmpty || hasKeys(below: path) { return .directory }
        if let entry = registry.entry(namespace: namespace, key: path) { return .file(entry) }
        return withDirectoryTree { $0.directory(at: path[...]) } == nil ? nil : .directory
    }

    /// Returns the error for a nonexistent path. It names the first missing component, or the ancestor that is a file.
    func notFoundError(_ path: [UInt8], index: Int64) -> V2Error {
        for end in path.indices.dropFirst() where path[end] == UInt8(ascii: "/") {
            let ancestor = Array(path[..<end])
            switch find(ancestor) {
            case .directory: continue
            case .file: return V2Error(.notADirectory, cause: ancestor, index: index)
            case nil: return V2Error(.keyNotFound, cause: ancestor, index: index)
            }
        }
        return V2Error(.keyNotFound, cause: path, index: index)
    }

    /// Throws if an ancestor of `path` is a file.
    func checkDirectories(above path: [UInt8]) throws(V2Error) {
        guard let slash = path.lastIndex(of: UInt8(ascii: "/")), slash > 0, !hasKeys(below: Array(path[..<slash]))
        else {
            return
        }
        let error = notFoundError(path, index: index)
        if error.code == .notADirectory { throw error }
    }

    func hasKeys(below path: [UInt8]) -> Bool { firstEntry(below: path) != nil }

    func firstEntry(below path: [UInt8]) -> Entry? {
        var prefix: [UInt8] = []
        prefix.reserveCapacity(path.count + 1)
        prefix += path
        prefix.append(UInt8(ascii: "/"))
        return registry.firstEntry(namespace: namespace, keyPrefix: prefix)
    }

    /// The range of the keys below a directory.
    static func bounds(below path: [UInt8]) -> KeyRange { KeyRange(prefix: path + [UInt8(ascii: "/")]) }

    /// Returns a directory's node. Its index is the recorded `createdIndex` if known, or else the create revision of
    /// its first key.
    ///
    /// - Parameter nodes: The children, or nil if they were not requested.
    func directoryNode(_ path: [UInt8], nodes: [KeyspaceNode]? = nil) -> KeyspaceNode {
        let treeNode = path.isEmpty ? nil : withDirectoryTree { $0.directory(at: path[...]) }
        let created =
            if path.isEmpty { Int64(0) } else {
                treeNode?.createdIndex ?? firstEntry(below: path).map { index(of: $0.createRevision) } ?? index
            }
        return KeyspaceNode(
            key: path, kind: .directory(nodes: nodes), expiry: expiry(of: treeNode), modifiedIndex: created,
            createdIndex: created)
    }

    func expiry(of directory: DirectoryTreeNode?) -> KeyspaceExpiry? {
        directory?.end?.expiry(now: clock.monotonicMilliseconds())
    }

    // MARK: Nodes

    /// The node of a stored key.
    func node(_ entry: Entry) -> KeyspaceNode {
        node(entry, expiry: expiry(of: entry))
    }

    func node(_ entry: Entry, expiry: KeyspaceExpiry?) -> KeyspaceNode {
        let modified = index(of: entry.modRevision)
        let created = createdIndex(of: entry.key, modifiedIndex: modified)
        return KeyspaceNode(
            key: entry.key, kind: .file(value: registry.value(of: entry)), expiry: expiry, modifiedIndex: modified,
            createdIndex: created)
    }

    /// Returns an entry's expiry, or nil if it is permanent or its lease is not running.
    func expiry(of entry: Entry) -> KeyspaceExpiry? {
        guard let lease = registry.leaseInfo(of: entry), let left = lease.remainingMilliseconds else { return nil }
        return KeyspaceExpiry(expiresAt: lease.renewedAt &+ lease.lengthMilliseconds, millisecondsLeft: left)
    }

    /// Like `expiry(of:)`, but safe in observers because it does not call the store. It also works for a removed entry.
    private static func expiry(of entry: Entry, by deadlines: LeaseDeadlines, now: Moment) -> KeyspaceExpiry? {
        guard entry.lease != nil else { return nil }
        if deadlines.isPreserved(entry.deadlineSlot) { return KeyspaceExpiry(expiresAt: now.unix, millisecondsLeft: 0) }
        let deadline = deadlines.deadline(entry.deadlineSlot)
        // The lease is suspended or owned by another node, so the deadline is unknown.
        guard deadline >= 0, deadline != .max else { return nil }
        let left = deadline &- now.monotonic
        return KeyspaceExpiry(expiresAt: now.unix &+ left, millisecondsLeft: left)
    }

    /// Reads a path, as for `GET`.
    ///
    /// - Parameter recursive: Whether to include the contents of subdirectories.
    func read(_ path: [UInt8], recursive: Bool) throws(V2Error) -> KeyspaceEvent {
        // Read the index first: a client that watches from the next index may then see a change twice, but misses none.
        let index = self.index
        switch find(path) {
        case nil:
            throw notFoundError(path, index: index)
        case .file(let entry):
            return KeyspaceEvent(action: .get, node: node(entry), index: index)
        case .directory:
            guard mayFitResponse(path, recursive: recursive) else {
                throw .responseTooLarge(limit: shared.responseBytes, index: index)
            }
            let node = directoryNode(path, nodes: list(path, recursive: recursive))
            return KeyspaceEvent(action: .get, node: node, index: index)
        }
    }
}
