import APISupport
import RegistryStore

/// The payload of a v2 write.
struct KeyspaceWrite {
    var value: [UInt8]
    /// The TTL in seconds of a lease for this key alone. Nil makes the key permanent and removes any existing lease.
    var ttl: Int64?
    /// Whether to keep the current value and only set the TTL.
    var refresh = false
    /// Whether to create a directory, in which case `value` is ignored.
    var directory = false
    /// Nil unless the writer has a scoped token.
    var scope: TokenScope?
    /// The services of a directory that is being imported. `scope` overrides them.
    var importedServices: [String]?

    var lease: LeaseRequest { ttl.map { .own(milliseconds: $0 * 1000) } ?? .permanent }
}

/// The `prevValue` and `prevIndex` conditions of a v2 write.
struct KeyspaceComparison {
    /// Empty when the value is not compared.
    var value: [UInt8]
    /// 0 when the index is not compared.
    var index: UInt64

    /// Returns the error cause, `[expected != actual]` for each mismatch, or nil if the comparison succeeds.
    func failure(value actual: [UInt8], index actualIndex: Int64) -> [UInt8]? {
        let valueDiffers = !value.isEmpty && value != actual
        let indexDiffers = index != 0 && index != UInt64(max(actualIndex, 0))
        var causes: [[UInt8]] = []
        if valueDiffers { causes.append(Array("[".utf8) + value + Array(" != ".utf8) + actual + Array("]".utf8)) }
        if indexDiffers { causes.append(Array("[\(index) != \(actualIndex)]".utf8)) }
        return causes.isEmpty ? nil : Array(causes.joined(separator: [UInt8(ascii: " ")]))
    }
}

/// A write of the v2 API.
enum KeyspaceOperation {
    /// Creates or replaces a key: an unconditional `PUT`. A directory may replace a key.
    case set([UInt8], KeyspaceWrite)
    /// Creates a key or a directory that must not exist: `PUT` with `prevExist=false`.
    case create([UInt8], KeyspaceWrite)
    /// Creates a key or a directory below a directory, named by the next index in 20 digits: `POST`.
    case append(below: [UInt8], KeyspaceWrite)
    /// Updates an existing key, or the TTL of a directory: `PUT` with `prevExist=true`.
    case update([UInt8], KeyspaceWrite)
    /// Writes a key if the comparison succeeds.
    case compareAndSwap([UInt8], KeyspaceComparison, KeyspaceWrite)
    /// Deletes a key if the comparison succeeds.
    case compareAndDelete([UInt8], KeyspaceComparison)
    /// Deletes a key, an empty directory (with `directory`), or a directory and its contents in one revision (with
    /// `recursive`).
    case delete([UInt8], directory: Bool, recursive: Bool)
}

/// A write planned against the current tree: the intents to apply, and a closure that builds the event from the store's
/// receipt.
struct PlannedKeyspaceWrite {
    let intents: [Intent]
    let writeContext: V2WriteContext
    let finish: (Receipt) throws(V2Error) -> KeyspaceEvent
}

extension Keyspace {
    /// The maximum number of attempts when another API changes the key between planning and applying.
    private static let maxAttempts = 64
    /// The maximum number of attempts with an external cluster, whose writer also retries.
    private static let maxRemoteAttempts = 8

    /// Writes to the registry synchronously.
    func write(_ operation: KeyspaceOperation) throws(V2Error) -> KeyspaceEvent {
        try planAndApply { () throws(V2Error) in try plan(operation) }
    }

    /// Writes to the external store that the registry mirrors. If another client writes between planning and applying,
    /// the preconditions fail and the write is planned again.
    ///
    /// The name of an in-order key equals its revision unless another client writes concurrently. Names are unique and
    /// increasing in either case. In-order writes on this node are serialized, because otherwise they would pick the
    /// same name and only the first would succeed.
    func write(
        _ operation: KeyspaceOperation, through writer: any RegistryWriter
    ) async throws(V2Error) -> KeyspaceEvent {
        func write() async throws(V2Error) -> KeyspaceEvent {
            try await plannedWrite(through: writer) { () throws(V2Error) in try plan(operation) }
        }
        guard case .append = operation else { return try await write() }
        guard await inOrderWriteLock.enter() else {
            throw V2Error(.overloaded, cause: "too many concurrent in-order key creations; retry", index: index)
        }
        defer { inOrderWriteLock.leave() }
        return try await write()
    }

    /// Plans and sends a write, and retries if it conflicts with a concurrent write.
    func plannedWrite(
        through writer: any RegistryWriter, _ plan: () throws(V2Error) -> PlannedKeyspaceWrite
    ) async throws(V2Error) -> KeyspaceEvent {
        for _ in 0..<Self.maxRemoteAttempts {
            let planned = try withWriterLock(plan)
            let token = history.registerPendingWrite(planned.writeContext)
            defer { history.unregisterPendingWrite(token) }
            let receipt: Receipt
            do throws(RegistryError) {
                receipt = try await writer.apply(planned.intents)
            } catch {
                let error = v2Error(error)
                if Self.isWriteConflict(error) { continue }
                throw error
            }
            return try withWriterLock { () throws(V2Error) in try planned.finish(receipt) }
        }
        throw V2Error(.overloaded, cause: "the key is being modified concurrently; retry", index: index)
    }

    /// Plans an operation against the current tree. The caller must hold `writerLock`.
    private func plan(_ operation: KeyspaceOperation) throws(V2Error) -> PlannedKeyspaceWrite {
        switch operation {
        case .set(let path, let write): try set(path, write)
        case .create(let path, let write):
            try create(path, write)
        case .append(let path, let write): try append(below: path, write)
        case .update(let path, let write): try update(path, write)
        case .compareAndSwap(let path, let comparison, let write): try compareAndSwap(path, comparison, write)
        case .compareAndDelete(let path, let comparison):
            try delete(comparedEntry(path, comparison), .compareAndDelete, isCompared: true)
        case .delete(let path, let directory, let recursive):
            try delete(path, directory: directory, recursive: recursive)
        }
    }

    private func set(_ path: [UInt8], _ write: KeyspaceWrite) throws(V2Error) -> PlannedKeyspaceWrite {
        try checkNotRoot(path)
        let existing = try file(at: path)
        if existing == nil && write.refresh { throw notFoundError(path, index: index) }
        var writeContext = V2WriteContext(action: .set, key: path, isRefresh: write.refresh)
        writeContext.existing = existing
        writeContext.previous = existing.map { node($0) }
        if write.directory { return try putDirectory(path, write, writeContext) }
        return try put(path, write, writeContext, preconditions: write.refresh ? [.exists] : [])
    }

    private func create(_ path: [UInt8], _ write: KeyspaceWrite) throws(V2Error) -> PlannedKeyspaceWrite {
        try checkNotRoot(path)
        guard find(path) == nil else { throw V2Error(.keyExists, cause: path, index: index) }
        return try create(new: path, write)
    }

    private func append(below path: [UInt8], _ write: KeyspaceWrite) throws(V2Error) -> PlannedKeyspaceWrite {
        if case .file = find(path) { throw V2Error(.notADirectory, cause: path, index: index) }
        let digits = String(index &+ 1)
        let name = String(repeating: "0", count: max(0, 20 - digits.utf8.count)) + digits
        return try create(new: path + Array("/\(name)".utf8), write)
    }

    private func create(new path: [UInt8], _ write: KeyspaceWrite) throws(V2Error) -> PlannedKeyspaceWrite {
        let writeContext = V2WriteContext(action: .create, key: path)
        if write.directory { return try putDirectory(path, write, writeContext) }
        return try put(path, write, writeContext, preconditions: [.absent])
    }

    private func update(_ path: [UInt8], _ write: KeyspaceWrite) throws(V2Error) -> PlannedKeyspaceWrite {
        try checkNotRoot(path)
        guard let found = find(path) else { throw notFoundError(path, index: index) }
        var writeContext = V2WriteContext(action: .update, key: path, isRefresh: write.refresh)
        guard case .file(let entry) = found else {
            guard write.value.isEmpty else { throw V2Error(.notAFile, cause: path, index: index) }
            writeContext.previous = directoryNode(path)
            return try putDirectory(path, write, writeContext)
        }
        guard write.importedServices == nil else { throw V2Error(.notADirectory, cause: path, index: index) }
        writeContext.existing = entry
        writeContext.previous = node(entry)
        writeContext.preservedCreatedIndex = writeContext.previous?.createdIndex
        return try put(path, write, writeContext, preconditions: [.exists])
    }

    private func compareAndSwap(
        _ path: [UInt8], _ comparison: KeyspaceComparison, _ write: KeyspaceWrite
    ) throws(V2Error) -> PlannedKeyspaceWrite {
        try checkNotRoot(path)
        let entry = try comparedEntry(path, comparison)
        var writeContext = V2WriteContext(action: .compareAndSwap, key: path, isRefresh: write.refresh)
        writeContext.existing = entry
        writeContext.previous = node(entry)
        writeContext.preservedCreatedIndex = writeContext.previous?.createdIndex
        return try put(path, write, writeContext, preconditions: [.modRevision(entry.modRevision)])
    }

    private func delete(_ path: [UInt8], directory: Bool, recursive: Bool) throws(V2Error) -> PlannedKeyspaceWrite {
        try checkNotRoot(path)
        switch find(path) {
        case nil: throw notFoundError(path, index: index)
        case .file(let entry): return delete(entry, .delete, isCompared: false)
        case .directory:
            guard directory || recursive else { throw V2Error(.notAFile, cause: path, index: index) }
            guard recursive || isEmpty(path) else { throw V2Error(.directoryNotEmpty, cause: path, index: index) }
            return deleteDirectory(path, .delete, isEmpty: !recursive)
        }
    }

    // MARK: Steps

    /// Plans and applies a write under `writerLock`, and retries if it conflicts with a write through another
    /// API.
    func planAndApply(_ plan: () throws(V2Error) -> PlannedKeyspaceWrite) throws(V2Error) -> KeyspaceEvent {
        try withWriterLock { () throws(V2Error) in
            for _ in 1..<Self.maxAttempts {
                do throws(V2Error) {
                    let planned = try plan()
                    return try planned.finish(try apply(planned))
                } catch {
                    if !Self.isWriteConflict(error) { throw error }
                }
            }
            throw V2Error(.overloaded, cause: "the key is being modified concurrently; retry", index: index)
        }
    }

    /// Runs `body` under `writerLock`.
    private func withWriterLock<Outcome>(_ body: () throws(V2Error) -> Outcome) throws(V2Error) -> Outcome {
        let result: Result<Outcome, V2Error> = whileWriterLocked {
            do throws(V2Error) { return .success(try body()) } catch { return .failure(error) }
        }
        return try result.get()
    }

    /// Whether the error means that the key changed after the write was planned.
    private static func isWriteConflict(_ error: V2Error) -> Bool {
        error.code == .compareFailed && error.cause.isEmpty
    }

    func checkNotRoot(_ path: [UInt8]) throws(V2Error) {
        if path.isEmpty { throw V2Error(.rootReadOnly, cause: "/", index: index) }
    }

    /// Returns the file at a path that is about to be set, or nil if there is none. Throws for a directory.
    private func file(at path: [UInt8]) throws(V2Error) -> Entry? {
        switch find(path) {
        case .directory: throw V2Error(.notAFile, cause: path, index: index)
        case .file(let entry): return entry
        case nil: return nil
        }
    }

    /// Returns the file at `path`. Throws if it is missing or the comparison fails.
    private func comparedEntry(_ path: [UInt8], _ comparison: KeyspaceComparison) throws(V2Error) -> Entry {
        guard let entry = try file(at: path) else { throw notFoundError(path, index: index) }
        let failure = comparison.failure(value: registry.value(of: entry), index: index(of: entry.modRevision))
        if let failure { throw V2Error(.compareFailed, cause: failure, index: index) }
        return entry
    }

    private func isEmpty(_ path: [UInt8]) -> Bool {
        !hasKeys(below: path) && withDirectoryTree { $0.directory(at: path[...]) }?.children.isEmpty != false
    }

    /// Plans a put.
    private func put(
        _ path: [UInt8], _ write: KeyspaceWrite, _ writeContext: V2WriteContext, preconditions: [Precondition]
    ) throws(V2Error) -> PlannedKeyspaceWrite {
        if writeContext.existing == nil { try checkDirectories(above: path) }
        let parent = path[..<(path.lastIndex(of: UInt8(ascii: "/")) ?? 0)]
        // An existing key prevents its directory from being pruned meanwhile.
        let isRecorded: Bool = writeContext.existing != nil && withDirectoryTree { $0.directory(at: parent) != nil }
        let knownIndices: [[UInt8]: Int64]? = isRecorded ? nil : createdIndices(above: parent)
        let intent = Intent.put(
            namespace: namespace, key: path, value: value(of: write, over: writeContext.existing), lease: write.lease,
            preconditions: preconditions)
        var writeContext = writeContext
        writeContext.seconds = write.ttl
        // A refresh without a scope does not make the value its own.
        let record: Intent? =
            write.refresh && write.scope == nil
            ? nil : registry.confinement(ofKey: path, in: namespace, writtenWith: write.scope)
        return PlannedKeyspaceWrite(intents: record.map { [$0, intent] } ?? [intent], writeContext: writeContext) {
            [self, writeContext] receipt throws(V2Error) in
            guard let change = receipt.changes.first(where: { $0.key == path && $0.current != nil }),
                let entry = change.current
            else {
                throw V2Error(
                    .internalError, cause: "the key is missing after the write", index: index(of: receipt.revision))
            }
            let index = index(of: receipt.revision)
            if knownIndices != nil || change.previous == nil { recordDirectories(parent, knownIndices ?? [:], index) }
            if let createdIndex = writeContext.preservedCreatedIndex {
                save(createdIndex: createdIndex, of: path, modifiedIndex: index)
            } else {
                dropCreatedIndex(of: path)
            }
            let node = KeyspaceNode(
                key: entry.key, kind: .file(value: registry.value(of: entry)), expiry: expiry(of: entry),
                modifiedIndex: self.index(of: entry.modRevision),
                createdIndex: writeContext.preservedCreatedIndex ?? index)
            let previous = change.previous.map {
                $0 === writeContext.existing ? writeContext.previous ?? self.node($0) : self.node($0)
            }
            return KeyspaceEvent(
                action: writeContext.action, node: node, previous: writeContext.action == .create ? nil : previous,
                index: index)
        }
    }

    /// Records a directory and its ancestors in `DirectoryTree`. Their `createdIndex` is taken from `knownIndices`, or
    /// else is `index`.
    func recordDirectories(_ path: ArraySlice<UInt8>, _ knownIndices: [[UInt8]: Int64], _ index: Int64) {
        withDirectoryTree {
            $0.record(path, hasKeys: { hasKeys(below: $0) }, createdIndex: { knownIndices[Array($0)] ?? index })
        }
    }

    /// Returns the `createdIndex` of `path` and its ancestors, for those that contain keys but are not in
    /// `DirectoryTree`.
    func createdIndices(above path: ArraySlice<UInt8>) -> [[UInt8]: Int64] {
        var knownIndices: [[UInt8]: Int64] = [:]
        var path = path
        while !path.isEmpty, withDirectoryTree({ $0.directory(at: path) }) == nil {
            if let entry = firstEntry(below: Array(path)) {
                knownIndices[Array(path)] = index(of: entry.createRevision)
            }
            path = path[..<(path.lastIndex(of: UInt8(ascii: "/")) ?? path.startIndex)]
        }
        return knownIndices
    }

    /// The value to put. A refresh keeps the current one, including a registration that was made through another API.
    private func value(of write: KeyspaceWrite, over existing: Entry?) -> PutValue? {
        guard write.refresh, let existing else { return .bytes(write.value) }
        // In a cluster, writing the value again would undo an earlier change that is still on its way to this node.
        if registry.isReplicating { return nil }
        if let stored = existing.storedValue { return .bytes(stored) }
        return existing.registration.map { .registration($0) } ?? .bytes(registry.value(of: existing))
    }

    private func delete(_ entry: Entry, _ action: KeyspaceEvent.Action, isCompared: Bool) -> PlannedKeyspaceWrite {
        let before = node(entry)
        let writeContext = V2WriteContext(action: action, key: entry.key, existing: entry, previous: before)
        let intent = Intent.delete(
            namespace: namespace, key: entry.key,
            preconditions: isCompared ? [.modRevision(entry.modRevision)] : [.exists])
        return PlannedKeyspaceWrite(intents: [intent], writeContext: writeContext) { [self] receipt throws(V2Error) in
            dropCreatedIndex(of: entry.key)
            return removal(of: before, action, revision: receipt.revision)
        }
    }

    /// Returns the event for a node that was deleted or expired at `revision`.
    func removal(of before: KeyspaceNode, _ action: KeyspaceEvent.Action, revision: Int64) -> KeyspaceEvent {
        let index = index(of: revision)
        var node = before.removed
        node.modifiedIndex = index
        return KeyspaceEvent(action: action, node: node, previous: before, index: index)
    }

    /// Applies a planned write to the registry.
    private func apply(_ planned: PlannedKeyspaceWrite) throws(V2Error) -> Receipt {
        let result = V2WriteContext.$current.withValue(planned.writeContext) { () -> Result<Receipt, RegistryError> in
            do throws(RegistryError) {
                return .success(try registry.apply(planned.intents))
            } catch {
                return .failure(error)
            }
        }
        switch result {
        case .success(let receipt): return receipt
        case .failure(let error): throw v2Error(error)
        }
    }

    /// Converts a store error to a v2 error. This is the only place that does so.
    func v2Error(_ error: RegistryError) -> V2Error {
        switch error {
        case .preconditionFailed, .notFound:
            // An empty cause means that the key changed after planning, which triggers a retry.
            V2Error(.compareFailed, cause: [])
        case .limitExceeded(let limit, let value, let maximum):
            V2Error(
                ["key_bytes", "value_bytes", "namespace_bytes", "lease_milliseconds", "intents"].contains(limit)
                    ? .tooLarge : .storeFull,
                cause: error.memoryLimitText ?? "\(limit): \(value), at most \(maximum)", index: index)
        case .invalid(let field, let value, let expected):
            V2Error(.invalidForm, cause: "\(field): \(value): expected \(expected)", index: index)
        case .unavailable(let reason, _):
            V2Error(writer == nil ? .notPersisted : .internalError, cause: reason, index: index)
        case .denied(let reason): V2Error(.denied, cause: reason, index: index)
        default:
            V2Error(.internalError, cause: "\(error)", index: index)
        }
    }
}
