import APISupport
import Basics
import FeatureAPI
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// Each write of a restore is conditional on the entry that was inspected, so an entry that gains a lease or a lock in
/// the meantime is not overwritten.
extension NamespaceWriter {
    /// Concurrent writes share a disk sync or a round trip to the external store.
    private static let concurrency = 32
    static let restoreError = APIError(.badRequest, "Failed to restore", detail: "")

    /// Throws if the store cannot accept writes at all. A problem with one entry is reported in its result.
    func restore(_ operations: [RestoreOperation]) async throws(APIError) -> [RestoreResult] {
        var results: [RestoreResult] = []
        var group: [Request] = []
        var groupBytes = 0
        func finishGroup() async throws(APIError) {
            results += try await runConcurrently(group)
            (group, groupBytes) = ([], 0)
        }
        for operation in operations {
            // A parsed line can take 30 times its size, so only one group is held in that form.
            if groupBytes + operation.lineBytes > SavedEntry.largeBytes { try await finishGroup() }
            let request = Request(operation)
            if group.count == Self.concurrency || group.contains(where: { request.mustFollow($0) }) {
                try await finishGroup()
            }
            group.append(request)
            groupBytes += operation.lineBytes
        }
        try await finishGroup()
        return results
    }

    /// A parsed operation.
    private enum Request: Sendable {
        case put(SavedEntry, EntryID, claimedID: String?)
        case delete(EntryID)
        case invalid(String)

        init(_ operation: RestoreOperation) {
            switch operation {
            case .delete(let id): self = .delete(id)
            case .put(let line):
                do throws(SavedEntry.ParseError) {
                    let entry = try SavedEntry(backupLine: line)
                    self = .put(entry, entry.id, claimedID: entry.claimedID)
                } catch {
                    self = .invalid(error.why)
                }
            }
        }

        /// Whether this request must wait for an earlier one. Consul services depend on their nodes, and the later of
        /// two writes with the same instance ID owns that ID.
        func mustFollow(_ earlier: Request) -> Bool {
            switch (self, earlier) {
            case (.put(_, let new, let newClaim), .put(_, let old, let oldClaim)):
                new.kind != old.kind || new == old || (newClaim != nil && newClaim == oldClaim)
            case (.delete(let new), .delete(let old)): new.kind != old.kind
            default: true
            }
        }
    }

    private func runConcurrently(_ requests: [Request]) async throws(APIError) -> [RestoreResult] {
        let results: [Result<RestoreResult, APIError>] = await requests.concurrentMap { request in
            await OperatorRestore.$isActive.withValue(isOperator) { await result(of: request) }
        }
        return try results.map { result throws(APIError) in try result.get() }
    }

    private func result(of request: Request) async -> Result<RestoreResult, APIError> {
        do throws(APIError) {
            switch request {
            case .put(let entry, let id, let claimedID):
                if let reason = exclusion(of: id, writing: entry) { return .success(.init(.skipped, reason: reason)) }
                let result: RestoreResult = try await put(entry, claimedID: claimedID)
                guard result.status == .ok, !entry.warnings.isEmpty else { return .success(result) }
                let reasons: [String] = [result.reason].compactMap(\.self) + entry.warnings
                return .success(RestoreResult(.ok, reason: reasons.joined(separator: "; ")))
            case .delete(let id):
                if let reason = exclusion(of: id, writing: nil) { return .success(.init(.skipped, reason: reason)) }
                return .success(try await delete(id))
            case .invalid(let reason): return .success(RestoreResult(.failed, reason: reason))
            }
        } catch {
            // A full disk or an unreachable store would fail every other entry too.
            // A token without the right to one entry gets 403, as it does on every other route.
            if error.retryAfterSeconds != nil || error.message == APIError.permissionDenied { return .failure(error) }
            return .success(RestoreResult(.failed, reason: error.detail.isEmpty ? error.message : error.detail))
        }
    }

    // MARK: Writes

    private func put(_ entry: SavedEntry, claimedID: String?) async throws(APIError) -> RestoreResult {
        switch entry.kind {
        case .definition(let service, let text):
            if let reason = entry.validationFailure() { throw Self.restoreError.with(detail: reason) }
            let (namespace, key) = (tenant.with(.definitions), KeyLayout.definitionKey(of: service))
            return try await commit {
                .write([.put(namespace: namespace, key: key, value: .bytes(text), lease: .permanent)])
            }
        case .instance(_, let details):
            let registration = try entry.registration(details)
            let claims: [Intent] = try claims(in: details, of: registration)
            let result = try await commit { () throws(APIError) in try planPut(registration, of: entry) }
            if result.status == .ok { try await write(claims: claims) }
            return result
        case .drain(let record):
            guard !isDryRun else { return RestoreResult(.ok) }
            // The drain may be that of another service's leased instance, or from a file that names no service.
            let put = Intent.put(
                namespace: tenant.with(.health), key: record.target.key, value: .bytes(record.value), lease: .permanent)
            if let access = ScopedAccess.current, case .instance(let id) = record.target,
                registry.entry(namespace: tenant, id: id) == nil, (try? access.check([put])) == nil
            {
                return RestoreResult(.skipped, reason: "a scoped token can drain only a registered instance")
            }
            try await write(record)
            return RestoreResult(.ok)
        case .policy(let service, let policy):
            return try await commit { () throws(APIError) in .write(try put(policy, of: service)) }
        case .record(let record): return try await commit { () throws(APIError) in .write([try put(record)]) }
        case .key(let key):
            let location = try await location(ofKey: key.key, section(of: key))
            let changes: Bool = location.entry(key.key).map { location.registry.value(of: $0) } != key.value
            return try await commit(at: location, changes: changes) { planPut(key, claimedID: claimedID, at: location) }
        case .directory(let path):
            let location = try await location(of: path, in: tenant.with(.directories))
            let (key, value) = (DirectoryMarker.key(of: path), DirectoryMarker(end: nil).value)
            return try await commit(at: location, changes: location.entry(key) == nil) {
                if expires(directory: path, in: location.registry) { return .skip(Self.expiringDirectoryReason) }
                return .write(location.put(key, value, over: location.entry(key)))
            }
        case .apiRecord(_, let value):
            try requireKeyStore()
            let warning = try await api.section(of: .consul)?
                .restoreRecord(value, isDryRun: isDryRun, isLocalClient: isLocalClient, in: tenant)
            return RestoreResult(.ok, reason: warning)
        }
    }

    private func planPut(_ saved: Registration, of entry: SavedEntry) throws(APIError) -> Decision {
        guard let instance = saved.instance else { throw Self.restoreError }
        // The entry that currently owns the instance ID, which may be under another key.
        let holder = registry.entry(namespace: tenant, id: instance.id)
        var key = registry.layout.primaryKey(service: instance.service, id: instance.id)
        // The etcd store moves an instance to its hidden key while it must not resolve.
        if let holder, holder.storedValue == nil, registry.entry(namespace: tenant, key: key) == nil,
            holder.key == registry.layout.hiddenKey(service: instance.service, id: instance.id)
        {
            key = holder.key
        }
        let current = registry.entry(namespace: tenant, key: key)
        if let reason = skipReason(of: current, in: registry) ?? skipReason(of: holder, in: registry) {
            return .skip(reason)
        }
        var restored: RestoredInstance = try admit(entry, as: saved)
        if let section = try section(of: instance) {
            restored = try section.restoredInstance(saved, isLocalClient: isLocalClient, in: tenant)
        }
        switch restored {
        case .requiresNode(let node): return .skip(Self.reason(requiring: node, command: "restore"))
        case .write(let registration, let others, let warning):
            let replaced: Entry? = current ?? (holder?.derivedIdentity == nil ? holder : nil)
            let put = Intent.put(.registration(registration), at: key, in: tenant, lease: .permanent, over: replaced)
            return .write(put + others, warning: warning)
        }
    }

    private func planPut(_ key: SavedEntry.Key, claimedID: String?, at location: Location) -> Decision {
        let current = location.entry(key.key)
        if let reason = skipReason(of: current, in: location.registry) { return .skip(reason) }
        if expires(key.key, in: location.registry, isOwned: { registry.belongs(key: key.key, in: tenant, to: $0) }) {
            return .skip(Self.expiringDirectoryReason)
        }
        if let claimedID, key.key.starts(with: registry.layout.prefixBytes),
            let reason = skipReason(of: registry.entry(namespace: tenant, id: claimedID), in: registry)
        {
            return .skip(reason)
        }
        guard let attributes = attributeIntents(of: key, isDeleting: false, at: location) else {
            return .skip(Self.lockedReason)
        }
        return .write(confinement(of: key) + location.put(key.key, key.value, over: current) + attributes)
    }

    /// Returns nil if a lock protects the key.
    private func attributeIntents(of key: SavedEntry.Key, isDeleting: Bool, at location: Location) -> [Intent]? {
        guard let section = location.section else { return [] }
        return section.attributeIntents(
            ofKey: key.key, value: key.value, restoring: key.consul, isDeleting: isDeleting, in: tenant)
    }

    // MARK: Deletions

    private func delete(_ id: EntryID) async throws(APIError) -> RestoreResult {
        let name = String(decoding: id.name, as: UTF8.self)
        switch id.kind {
        case .definition: return try await delete(KeyLayout.definitionKey(of: name), in: .definitions)
        case .policy: return try await commit { .write(RoutingPolicy.delete(of: name, in: tenant)) }
        case .record:
            guard let key = DynamicRecord.key(entryName: id.name) else {
                throw Self.restoreError.with(detail: "name: expected the name, type and data of a record")
            }
            return try await delete(key, in: .records)
        case .instance:
            let location = mainLocation(tenant)
            let instanceID = String(decoding: id.instance, as: UTF8.self)
            let key = registry.layout.primaryKey(service: name, id: instanceID)
            return try await commit { () throws(APIError) in
                let candidates = [location.entry(key), registry.entry(namespace: tenant, id: instanceID)]
                // The writes of this restore may have put a key, or the instance of another service, in its place.
                let entry = candidates.compactMap { $0 }.first { $0.storedValue == nil && $0.instance?.service == name }
                // A build without the API must not delete what its backups could not contain.
                _ = try api.section(of: .owner(ofOrigin: entry?.instance?.origin))
                return planDelete(entry, at: location)
            }
        case .key:
            let location = try await location(ofKey: id.name, api.section(of: .owner(ofKey: id.name)))
            return try await commit(to: location.writer) {
                guard let entry = location.entry(id.name), let value = entry.storedValue else { return .write([]) }
                let key = SavedEntry.Key(key: entry.key, value: value)
                guard let attributes = attributeIntents(of: key, isDeleting: true, at: location) else {
                    return .skip(Self.lockedReason)
                }
                return planDelete(entry, at: location, with: attributes)
            }
        case .directory:
            let location = try await location(of: id.name, in: tenant.with(.directories))
            return try await commit(to: location.writer) {
                if expires(directory: id.name, in: location.registry) { return .skip(Self.expiringDirectoryReason) }
                return planDelete(location.entry(DirectoryMarker.key(of: id.name)), at: location)
            }
        case .drain:
            guard let target = DrainRecord.Target(entryName: id.name) else {
                throw Self.restoreError.with(detail: "name: expected instance/<ID> or host/<address>")
            }
            if !isDryRun { try await delete(target) }
        case .consulNode, .consulSession:
            let section = try api.section(of: .consul)
            if !isDryRun { try await section?.pruneRecord(named: name, in: tenant) }
        }
        return RestoreResult(.ok)
    }

    private func delete(_ key: [UInt8], in kind: Namespace.Kind) async throws(APIError) -> RestoreResult {
        let location = mainLocation(tenant.with(kind))
        return try await commit { planDelete(location.entry(key), at: location) }
    }

    func delete(_ drain: DrainRecord.Target) async throws(APIError) {
        do throws(RegistryError) {
            try await api.health.undrain(drain, in: tenant)
        } catch {
            throw APIError(error, failing: "Failed to delete the drain")
        }
    }

    private func planDelete(_ entry: Entry?, at location: Location, with others: [Intent] = []) -> Decision {
        guard let entry else { return .write([]) }
        guard location.registry === registry else { return .skip(Self.sharedReason) }
        if let reason = skipReason(of: entry, in: registry) { return .skip(reason) }
        return .write([.delete(entry)] + others)
    }

    // MARK: Protected entries

    private static let sharedReason = "it is outside --path-prefix, where other applications may use the etcd cluster"
    private static let lockedReason = "it is used as a Consul lock"
    private static let expiringDirectoryReason = "it expires with an etcd directory that has a TTL"

    /// Why a restore must leave an entry alone; nil if it is permanent or missing.
    private func skipReason(of entry: Entry?, in registry: Registry) -> String? {
        guard let entry else { return nil }
        if let origin = entry.sourceOrigin { return "it belongs to the \(origin.source) source" }
        if entry.lease != nil { return "it has a lease on the server" }
        return expires(entry.key, in: registry) { self.registry.belongs(entry, to: $0) }
            ? Self.expiringDirectoryReason : nil
    }

    private func expires(directory path: [UInt8], in registry: Registry) -> Bool {
        expires(path, in: registry) { self.registry.belongs(directory: path, in: tenant, to: $0) }
    }

    private func expires(_ path: [UInt8], in registry: Registry, isOwned: (TokenScope) -> Bool) -> Bool {
        let directories = tenant.with(.directories)
        return DirectoryMarker.expires(path, isOwned: isOwned) {
            registry.entry(namespace: directories, key: DirectoryMarker.key(of: $0)).map(DirectoryMarker.init)?.expiry
        }
    }

    // MARK: The store

    /// Where an entry is read and written.
    private struct Location {
        let registry: Registry
        let writer: any RegistryWriter
        let namespace: Namespace
        /// Set for the keys of an API.
        var section: (any BackupSection)?

        func entry(_ key: [UInt8]) -> Entry? { registry.entry(namespace: namespace, key: key) }

        func put(_ key: [UInt8], _ value: [UInt8], over current: Entry?) -> [Intent] {
            Intent.put(.bytes(value), at: key, in: namespace, lease: .permanent, over: current)
        }
    }

    private func mainLocation(_ namespace: Namespace) -> Location {
        Location(registry: registry, writer: api.writer, namespace: namespace)
    }

    private func location(ofKey key: [UInt8], _ section: (any BackupSection)?) async throws(APIError) -> Location {
        guard let section else { return try await location(of: key, in: tenant) }
        try requireKeyStore()
        return Location(
            registry: registry, writer: api.writer, namespace: section.keyNamespace(of: tenant), section: section)
    }

    private func location(of path: [UInt8], in namespace: Namespace) async throws(APIError) -> Location {
        try requireKeyStore()
        guard registry.isMirror, tenant == .default, !path.starts(with: registry.layout.prefixBytes) else {
            return mainLocation(namespace)
        }
        guard path.first == UInt8(ascii: "/"), let store = try await api.externalKeys() else {
            throw Self.restoreError.with(detail: "this server cannot write to that part of its etcd cluster")
        }
        return Location(registry: store.registry, writer: ScopedWriter(store.writer), namespace: namespace)
    }

    /// Throws with the Redis store, which cannot hold keys, directories or Consul nodes.
    private func requireKeyStore() throws(APIError) {
        guard api.writer.takesSingleWrites else { return }
        throw Self.restoreError.with(
            detail: "--store redis holds only instances and definitions, with their drains and policies")
    }

    private enum Decision {
        case write([Intent], warning: String? = nil)
        case skip(String)
    }

    /// Like `commit(to:_:)`, for a key that may belong to another application of the etcd store.
    private func commit(at location: Location, changes: Bool, _ decide: () -> Decision) async throws(APIError)
        -> RestoreResult
    {
        let isShared: Bool = location.registry !== registry
        if isShared, skipsSharedKeys {
            return RestoreResult(.skipped, reason: changes ? Self.sharedReason : nil, changesSharedKey: changes)
        }
        let result: RestoreResult = try await commit(to: location.writer) { () throws(APIError) in decide() }
        guard isShared, changes, result.status == .ok else { return result }
        return RestoreResult(.ok, reason: Self.sharedReason, changesSharedKey: true)
    }

    /// Applies what `decide` returns, and decides again if the entry changed in between.
    private func commit(
        to writer: (any RegistryWriter)? = nil, _ decide: () throws(APIError) -> Decision
    ) async throws(APIError) -> RestoreResult {
        func convert(_ error: RegistryError) -> APIError {
            // Unlike an outage, this concerns only one entry.
            error == .contended
                ? Self.restoreError.with(detail: "another client keeps changing it")
                : APIError(error, failing: Self.restoreError.message)
        }
        var result = RestoreResult(.ok)
        try await registry.update(through: writer ?? api.writer, mappingErrors: convert) { () throws(APIError) in
            switch try decide() {
            case .skip(let reason): result = RestoreResult(.skipped, reason: reason)
            case .write(let intents, let warning):
                result = RestoreResult(.ok, reason: warning)
                guard isDryRun else { return intents }
                try ScopedAccess.require { access throws(RegistryError) in try access.check(intents) }
            }
            return []
        }
        return result
    }
}
