import APISupport
import Backup
import ConsulAPI
import EtcdAPI
import HTTPAdmin
import HTTPServer
import JSON
import RegistryStore

/// Applies restore operations to one namespace as ordinary writes, which replicate with new versions.
///
/// Each write is conditional on the entry that was inspected, so an entry that gains a lease or a lock in the meantime
/// is not overwritten.
struct NamespaceRestorer: Sendable {
    let transfer: TransferAPI
    let tenant: Namespace
    let isDryRun: Bool
    /// Whether the client connected from this machine.
    let isLocalClient: Bool

    /// Concurrent writes share a disk sync or a round trip to the external store.
    private static let concurrency = 32
    private static let maxAttempts = 8
    private static let restoreError = APIError(.badRequest, "Failed to restore", detail: "")

    private var registry: Registry { transfer.registry }

    /// Throws if the store cannot accept writes at all. A problem with one entry is reported in its result.
    func run(_ operations: [RestoreOperation]) async throws(APIError) -> [RestoreResult] {
        var results: [RestoreResult] = []
        var group: [Request] = []
        for request in operations.map({ Request($0) }) {
            if group.count == Self.concurrency || group.contains(where: { request.mustFollow($0) }) {
                results += try await runConcurrently(group)
                group = []
            }
            group.append(request)
        }
        results += try await runConcurrently(group)
        return results
    }

    /// A parsed operation.
    private enum Request: Sendable {
        case put(BackupEntry, claimedID: String?)
        case delete(EntryID)
        case invalid(String)

        init(_ operation: RestoreOperation) {
            switch operation {
            case .delete(let id): self = .delete(id)
            case .put(let line):
                do throws(TransferEntry.ParseError) {
                    let parsed = try BackupEntry(line: line)
                    self = .put(parsed, claimedID: parsed.entry.claimedID)
                } catch {
                    self = .invalid(error.why)
                }
            }
        }

        /// Whether this request must wait for an earlier one. Consul services depend on their nodes, and the later of
        /// two writes with the same instance ID owns that ID.
        func mustFollow(_ earlier: Request) -> Bool {
            switch (self, earlier) {
            case (.put(let new, let newClaim), .put(let old, let oldClaim)):
                new.id.kind != old.id.kind || new.id == old.id || (newClaim != nil && newClaim == oldClaim)
            case (.delete(let new), .delete(let old)): new.kind != old.kind
            default: true
            }
        }
    }

    private func runConcurrently(_ requests: [Request]) async throws(APIError) -> [RestoreResult] {
        var results = [Result<RestoreResult, APIError>](repeating: .success(RestoreResult(.ok)), count: requests.count)
        await withTaskGroup(of: (Int, Result<RestoreResult, APIError>).self) { group in
            for (index, request) in requests.enumerated() {
                group.addTask { (index, await result(of: request)) }
            }
            for await (index, result) in group { results[index] = result }
        }
        return try results.map { result throws(APIError) in try result.get() }
    }

    private func result(of request: Request) async -> Result<RestoreResult, APIError> {
        do throws(APIError) {
            switch request {
            case .put(let parsed, let claimedID): return .success(try await put(parsed.entry, claimedID: claimedID))
            case .delete(let id): return .success(try await delete(id))
            case .invalid(let reason): return .success(RestoreResult(.failed, reason: reason))
            }
        } catch {
            // A full disk or an unreachable store would fail every other entry too.
            if error.retryAfterSeconds != nil { return .failure(error) }
            return .success(RestoreResult(.failed, reason: error.detail.isEmpty ? error.message : error.detail))
        }
    }

    // MARK: Writes

    private func put(_ entry: TransferEntry, claimedID: String?) async throws(APIError) -> RestoreResult {
        switch entry.kind {
        case .definition(let service, let text):
            if let reason = BodyValidator.refusal(ofDefinition: text, of: service) {
                throw Self.restoreError.with(detail: reason)
            }
            let key = KeyLayout.definitionKey(of: service)
            return try await commit(to: transfer.writer) {
                .write([.put(namespace: tenant.with(.definitions), key: key, value: .bytes(text), lease: .permanent)])
            }
        case .instance(_, let details):
            let registration = try TransferAPI.registration(of: entry, details)
            return try await commit(to: transfer.writer) { () throws(APIError) in
                try planPut(registration, of: entry)
            }
        case .drain(let record):
            if !isDryRun { try await transfer.write(record, in: tenant) }
            return RestoreResult(.ok)
        case .policy(let service, let policy):
            let put = try transfer.policies.put(policy, of: service, in: tenant, checksCapacity: !isDryRun)
            return try await commit(to: transfer.writer) { .write([put]) }
        case .record(let record):
            let put = try transfer.put(record, in: tenant)
            return try await commit(to: transfer.writer) { .write([put]) }
        case .key(let key):
            guard key.consul == nil || ConsulAPI.isKV(key.key) else {
                throw Self.restoreError.with(detail: "consul: expected a key below /consul/kv/")
            }
            let location = try await location(ofKey: key.key)
            return try await commit(to: location.writer) { planPut(key, claimedID: claimedID, at: location) }
        case .directory(let path):
            let location = try await location(ofDirectory: path)
            let key = ExplicitDirectory.storeKey(of: path)
            return try await commit(to: location.writer) {
                if expires(path, in: location.registry) { return .skip(Self.expiringDirectoryReason) }
                return .write([location.put(key, .bytes(ExplicitDirectory.permanentValue), over: location.entry(key))])
            }
        case .consulNode(let node):
            try requireKeyStore()
            let warning = try await transfer.consul.restoreNode(
                node, isDryRun: isDryRun, isLocalClient: isLocalClient, in: tenant)
            return RestoreResult(.ok, reason: warning)
        case .consulSession: throw Self.restoreError.with(detail: "sessions are never restored")
        }
    }

    private func planPut(_ saved: Registration, of entry: TransferEntry) throws(APIError) -> Decision {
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
        let admitted: Registration
        let warning: String?
        switch try transfer.admit(entry, as: saved, in: tenant, isLocalClient: isLocalClient) {
        case .write(let registration, let text): (admitted, warning) = (registration, text)
        case .requiresNode(let node): return .skip(TransferAPI.Admission.reason(requiring: node, command: "restore"))
        }
        var service: ConsulAPI.RestoredService?
        if instance.origin == ConsulAPI.origin {
            service = try transfer.consul.restoredService(saved, isLocalClient: isLocalClient, in: tenant)
        }
        if let node = service?.requiredNode {
            return .skip(TransferAPI.Admission.reason(requiring: node, command: "restore"))
        }
        let value = PutValue.registration(service?.registration ?? admitted)
        var intents = [mainLocation(tenant).put(key, value, over: current)]
        if current == nil, let holder, holder.derivedIdentity == nil {
            // The instance has moved to another service. Redis treats both as one key and allows one condition.
            intents = [
                mainLocation(tenant).delete(holder), .put(namespace: tenant, key: key, value: value, lease: .permanent),
            ]
        }
        return .write(intents + (service?.checkIntents ?? []), warning: service?.warning ?? warning)
    }

    private func planPut(_ key: TransferEntry.Key, claimedID: String?, at location: Location) -> Decision {
        let current = location.entry(key.key)
        if let reason = skipReason(of: current, in: location.registry) { return .skip(reason) }
        if expires(key.key, in: location.registry) { return .skip(Self.expiringDirectoryReason) }
        if let claimedID, key.key.starts(with: registry.layout.prefixBytes),
            let reason = skipReason(of: registry.entry(namespace: tenant, id: claimedID), in: registry)
        {
            return .skip(reason)
        }
        guard
            let attributes = transfer.consul.attributeIntents(
                ofKV: key.key, restoring: key.consul, isDeleting: false, in: tenant)
        else { return .skip(Self.lockedReason) }
        return .write([location.put(key.key, .bytes(key.value), over: current)] + attributes)
    }

    // MARK: Deletions

    private func delete(_ id: EntryID) async throws(APIError) -> RestoreResult {
        let name = String(decoding: id.name, as: UTF8.self)
        switch id.kind {
        case .definition:
            let location = mainLocation(tenant.with(.definitions))
            return try await commit(to: location.writer) {
                planDelete(location.entry(KeyLayout.definitionKey(of: name)), at: location)
            }
        case .instance:
            let location = mainLocation(tenant)
            let instanceID = String(decoding: id.instance, as: UTF8.self)
            let key = registry.layout.primaryKey(service: name, id: instanceID)
            return try await commit(to: location.writer) {
                let candidates = [location.entry(key), registry.entry(namespace: tenant, id: instanceID)]
                // The writes of this restore may have put a key, or the instance of another service, in its place.
                let entry = candidates.compactMap { $0 }.first { $0.storedValue == nil && $0.instance?.service == name }
                return planDelete(entry, at: location)
            }
        case .key:
            let location = try await location(ofKey: id.name)
            return try await commit(to: location.writer) {
                guard let entry = location.entry(id.name), entry.storedValue != nil else { return .write([]) }
                guard
                    let attributes = transfer.consul.attributeIntents(
                        ofKV: id.name, restoring: nil, isDeleting: true, in: tenant)
                else { return .skip(Self.lockedReason) }
                return planDelete(entry, at: location, with: attributes)
            }
        case .directory:
            let location = try await location(ofDirectory: id.name)
            return try await commit(to: location.writer) {
                if expires(id.name, in: location.registry) { return .skip(Self.expiringDirectoryReason) }
                return planDelete(location.entry(ExplicitDirectory.storeKey(of: id.name)), at: location)
            }
        case .drain:
            guard let target = DrainRecord.Target(entryName: id.name) else {
                throw Self.restoreError.with(detail: "name: expected instance/<ID> or host/<address>")
            }
            if !isDryRun { try await transfer.undrain(target, in: tenant) }
            return RestoreResult(.ok)
        case .policy:
            let location = mainLocation(tenant.with(.policies))
            return try await commit(to: location.writer) {
                planDelete(location.entry(RoutingPolicy.key(of: name)), at: location)
            }
        case .record:
            guard let key = DynamicRecord.key(entryName: id.name) else {
                throw Self.restoreError.with(detail: "name: expected the name, type and data of a record")
            }
            let location = mainLocation(tenant.with(.records))
            return try await commit(to: location.writer) { planDelete(location.entry(key), at: location) }
        case .consulNode:
            if !isDryRun { try await transfer.consul.pruneNode(name, in: tenant) }
            return RestoreResult(.ok)
        }
    }

    private func planDelete(_ entry: Entry?, at location: Location, with others: [Intent] = []) -> Decision {
        guard let entry else { return .write([]) }
        guard location.registry === registry else {
            return .skip("it is outside --path-prefix, where other applications may use the etcd cluster")
        }
        if let reason = skipReason(of: entry, in: registry) { return .skip(reason) }
        return .write([location.delete(entry)] + others)
    }

    // MARK: Protected entries

    private static let lockedReason = "it is used as a Consul lock"
    private static let expiringDirectoryReason = "it expires with an etcd directory that has a TTL"

    /// Why a restore must leave an entry alone; nil if it is permanent or missing.
    private func skipReason(of entry: Entry?, in registry: Registry) -> String? {
        guard let entry else { return nil }
        if let origin = entry.catalogOrigin { return "it belongs to the \(origin.source) source" }
        if entry.lease != nil { return "it has a lease on the server" }
        return expires(entry.key, in: registry) ? Self.expiringDirectoryReason : nil
    }

    private func expires(_ path: [UInt8], in registry: Registry) -> Bool {
        let directories = tenant.with(.directories)
        return ExplicitDirectory.expires(path) { registry.entry(namespace: directories, key: $0) }
    }

    // MARK: The store

    /// Where an entry is read and written.
    private struct Location {
        let registry: Registry
        let writer: any RegistryWriter
        let namespace: Namespace

        func entry(_ key: [UInt8]) -> Entry? { registry.entry(namespace: namespace, key: key) }

        func put(_ key: [UInt8], _ value: PutValue, over current: Entry?) -> Intent {
            let condition = current.map { Precondition.modRevision($0.modRevision) } ?? .absent
            return .put(namespace: namespace, key: key, value: value, lease: .permanent, preconditions: [condition])
        }

        func delete(_ entry: Entry) -> Intent {
            .delete(namespace: namespace, key: entry.key, preconditions: [.modRevision(entry.modRevision)])
        }
    }

    private func mainLocation(_ namespace: Namespace) -> Location {
        Location(registry: registry, writer: transfer.writer, namespace: namespace)
    }

    private func location(ofKey key: [UInt8]) async throws(APIError) -> Location {
        guard ConsulAPI.isKV(key) else { return try await location(of: key, in: tenant) }
        try requireKeyStore()
        return mainLocation(transfer.consul.kvNamespace(of: tenant))
    }

    private func location(ofDirectory path: [UInt8]) async throws(APIError) -> Location {
        try await location(of: path, in: tenant.with(.directories))
    }

    private func location(of path: [UInt8], in namespace: Namespace) async throws(APIError) -> Location {
        try requireKeyStore()
        guard registry.isMirror, tenant == .default, !path.starts(with: registry.layout.prefixBytes) else {
            return mainLocation(namespace)
        }
        guard let fullKeyspace = transfer.fullKeyspace, path.first == UInt8(ascii: "/") else {
            throw Self.restoreError.with(detail: "this server cannot write to that part of its etcd cluster")
        }
        let store = try await fullKeyspace.store()
        return Location(registry: store.registry, writer: store.writer, namespace: namespace)
    }

    /// Throws with the Redis store, which cannot hold keys, directories or Consul nodes.
    private func requireKeyStore() throws(APIError) {
        guard transfer.writer.takesSingleWrites else { return }
        throw Self.restoreError.with(
            detail: "--store redis holds only instances and definitions, with their drains and policies")
    }

    private enum Decision {
        case write([Intent], warning: String? = nil)
        case skip(String)
    }

    /// Applies what `decide` returns, and decides again if the entry changed in between.
    private func commit(
        to writer: any RegistryWriter, _ decide: () throws(APIError) -> Decision
    ) async throws(APIError) -> RestoreResult {
        for _ in 0..<Self.maxAttempts {
            switch try decide() {
            case .skip(let reason): return RestoreResult(.skipped, reason: reason)
            case .write(let intents, let warning):
                do throws(RegistryError) {
                    if !isDryRun, !intents.isEmpty { try await writer.apply(intents) }
                    return RestoreResult(.ok, reason: warning)
                } catch .preconditionFailed, .notFound {
                    continue
                } catch {
                    throw APIError(error, failing: Self.restoreError.message)
                }
            }
        }
        return RestoreResult(.failed, reason: "another client keeps changing it")
    }
}
