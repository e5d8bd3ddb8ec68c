import APISupport
import Basics
import FeatureAPI
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// Converts a snapshot of the registry to the entries of a backup or an export.
struct RegistryReader: Sendable {
    enum Purpose: Equatable {
        /// Only permanent entries, with their keys as they are stored.
        case backup
        case export(includesSources: Bool)
    }

    private typealias Directory = (path: [UInt8], marker: DirectoryMarker)
    private typealias Emit = (SavedEntry?) async throws -> Void

    /// How long to wait for an external store to report the length of a lease.
    private static let leaseTimeout: Duration = .seconds(45)

    /// The selected namespace, or else the default one and every one that has entries.
    let tenants: [Namespace]
    private let api: BackupAPI
    private let purpose: Purpose
    private let snapshot: RegistrySnapshot
    /// The etcd store's keys outside the SkyDNS prefix, which belong to the default namespace. Nil for other stores.
    private let outside: (registry: Registry, snapshot: RegistrySnapshot)?

    private var registry: Registry { api.registry }
    private var isBackup: Bool { purpose == .backup }

    /// Throws if the file would lack the data of an API that this build does not have.
    init(_ api: BackupAPI, only: Namespace?, for purpose: Purpose) async throws(APIError) {
        let external: Registry? = (only ?? .default) == .default ? try await api.externalKeys()?.registry : nil
        (self.api, self.purpose) = (api, purpose)
        snapshot = api.registry.snapshot()
        outside = external.map { ($0, $0.snapshot()) }
        if let only {
            tenants = [only]
        } else {
            let others = Set(snapshot.namespaces.filter { $0.kind != nil }.map { $0.with(.registrations) })
            tenants = [.default] + others.subtracting([.default]).sorted()
        }
        for absent in StoredAPI.all where api.sections[absent] == nil {
            for tenant in tenants {
                guard let entry = entryThatNeedsSection(of: absent, in: tenant) else { continue }
                let key: String = PlainText.quoted(String(decoding: entry.key.prefix(128), as: UTF8.self))
                // A scoped token may not learn the keys of other services.
                let example: String = ScopedAccess.current == nil ? ", such as \(key)," : ""
                throw .notInThisBuild(absent, location: " in the namespace \(tenant.tenant)\(example)")
            }
        }
    }

    private func entryThatNeedsSection(of owner: StoredAPI, in tenant: Namespace) -> Entry? {
        guard let kind = owner.recordKind else { return nil }
        let owned: [Entry] = snapshot.entries(in: tenant).filter {
            owner == ($0.storedValue == nil ? .owner(ofOrigin: $0.instance?.origin) : StoredAPI.owner(ofKey: $0.key))
        }
        return (owned + snapshot.entries(in: tenant.with(kind))).first { !isBackup || $0.lease == nil }
    }

    /// Produces the entries in the order in which they must be written: definitions, the records of APIs, drains,
    /// policies, dynamic records, instances and keys. A drained instance therefore never resolves.
    ///
    /// Entries are decoded one at a time, because all of them together are as large as the registry.
    func forEachEntry(in tenant: Namespace, _ body: (SavedEntry) async throws -> Void) async throws {
        func emit(_ entry: SavedEntry?) async throws {
            if let entry, !isBackup || entry.isPermanent, isInScope(entry) { try await body(entry) }
        }
        let sections = StoredAPI.all.compactMap { owner in api.sections[owner].map { (owner: owner, section: $0) } }
        func listRecords(of kind: Namespace.Kind) async throws {
            guard kind != .policies else {
                for (service, policy) in RoutingPolicy.list(snapshot.entries(in: tenant.with(kind))) {
                    try await emit(SavedEntry(kind: .policy(service: service, policy)))
                }
                return
            }
            let section = sections.first { $0.owner.recordKind == kind }?.section
            for entry in snapshot.entries(in: tenant.with(kind)) { try await emit(record(entry, section)) }
        }
        // With a scoped token, releases up to 0.3.0 can import only the drain of a registered instance.
        let listsDrainsLast: Bool = ScopedAccess.current != nil && !isBackup
        for kind in Namespace.Kind.backupRecords where kind != .health || !listsDrainsLast {
            try await listRecords(of: kind)
        }
        let keyNamespaces: [Namespace] = sections.map { $0.section.keyNamespace(of: tenant) }
        if isBackup {
            try await listPermanent(in: tenant, apiKeysIn: keyNamespaces, emit)
        } else {
            try await listAll(in: tenant, apiKeysIn: keyNamespaces.filter { $0 != tenant }, emit)
        }
        if listsDrainsLast { try await listRecords(of: .health) }
    }

    /// Lists the directories, instances and keys of a backup.
    private func listPermanent(in tenant: Namespace, apiKeysIn namespaces: [Namespace], _ emit: Emit) async throws {
        let directories: [Directory] = directories(of: tenant)
        var expiries: [[UInt8]: DirectoryMarker.Expiry] = [:]
        for (path, marker) in directories { expiries[path] = marker.expiry }
        func expires(_ path: [UInt8], isOwned: (TokenScope) -> Bool) -> Bool {
            !expiries.isEmpty && DirectoryMarker.expires(path, isOwned: isOwned) { expiries[$0] }
        }
        func isPermanent(_ entry: Entry) -> Bool {
            entry.lease == nil && !entry.isFromSource && !expires(entry.key) { registry.belongs(entry, to: $0) }
        }

        for saved in directories
        where !expires(saved.path, isOwned: { registry.belongs(directory: saved.path, in: tenant, to: $0) }) {
            try await emit(directory(saved))
        }
        for entry in registrations(of: tenant).joined() where isPermanent(entry) {
            // Instances have no stored value. Entries that were written as keys do.
            if entry.storedValue == nil {
                try await emit(instance(entry))
            } else if !entry.isKeyOfAPI {
                try await emit(key(entry, of: registry, in: tenant))
            }
        }
        let keys: [Entry] = outsideKeys(of: tenant).filter { !$0.isKeyOfAPI } + apiKeys(in: namespaces)
        for entry in keys where isPermanent(entry) { try await emit(key(entry, of: registry, in: tenant)) }
    }

    /// Lists the instances, keys and directories of an export.
    private func listAll(in tenant: Namespace, apiKeysIn namespaces: [Namespace], _ emit: Emit) async throws {
        func list(keys: [Entry], of store: Registry) async throws {
            let granted = Set(store.leases(in: tenant))
            for entry in keys { try await emit(key(entry, of: store, granted: granted, in: tenant)) }
        }
        // etcd v3 allows a key at or above a directory. The v2 API can create such a directory only before the key.
        func isShadowed(_ directory: Directory) -> Bool {
            DirectoryMarker.ancestors(of: directory.path).contains {
                snapshot.entry(namespace: tenant, key: $0) != nil
                    || keyspace(of: tenant).entry(namespace: tenant, key: $0) != nil
            }
        }

        let directories: [Directory] = directories(of: tenant)
        for saved in directories where isShadowed(saved) { try await emit(directory(saved)) }
        for entries in registrations(of: tenant) {
            for entry in entries where entry.storedValue == nil { try await emit(instance(entry)) }
            try await list(keys: entries.filter { $0.storedValue != nil }, of: registry)
        }
        if let outside { try await list(keys: outsideKeys(of: tenant), of: outside.registry) }
        try await list(keys: apiKeys(in: namespaces), of: registry)
        for saved in directories where !isShadowed(saved) { try await emit(directory(saved)) }
    }

    /// Returns the instances and keys in two groups. When entries share an instance ID, the last one written owns it,
    /// so the first group has those that lost theirs.
    private func registrations(of tenant: Namespace) -> [[Entry]] {
        let entries: [Entry] = snapshot.entries(in: tenant).filter { !isAlias($0) }
        return [entries.filter(\.isIDOwnedByAnotherEntry), entries.filter { !$0.isIDOwnedByAnotherEntry }]
    }

    /// The files of a scoped token have only the services and keys that it names.
    private func isInScope(_ entry: SavedEntry) -> Bool {
        guard let current = ScopedAccess.current else { return true }
        let scope = TokenScope(
            services: current.scope.services, keyPrefixes: current.scope.keyPrefixes, isReadOnly: false)
        let access = ScopedAccess(scope, in: current.namespace, of: current.registry)
        switch entry.kind {
        case .instance(_, let details):
            let instance: InstanceAttributes? = (try? entry.registration(details))?.instance
            return instance.map { scope.includes(service: $0.service, origin: $0.origin) } ?? false
        case .definition(let service, _): return scope.includes(service: service)
        case .policy(let service, _): return (try? access.check(policyOf: service)) != nil
        case .key(let key):
            let shown: [UInt8] = section(ofKey: key.key)?.expanded(key: key.key, value: key.value).key ?? key.key
            return (try? access.checkWrite(key: shown)) != nil
        case .directory(let path): return (try? access.checkWrite(KeyRange(prefix: path + "/".utf8))) != nil
        case .drain(let record):
            guard case .instance(let id) = record.target else { return false }
            return access.registry.entry(namespace: access.namespace, id: id).map(scope.includes) ?? false
        case .apiRecord, .record: return false
        }
    }

    /// Converts an entry of an internal namespace. Returns nil for those that files omit, such as the reports of TTL
    /// checks, and for invalid ones, which other clients can write to an external store.
    private func record(_ entry: Entry, _ section: (any BackupSection)?) -> SavedEntry? {
        if let section {
            guard let (field, value) = section.exportedRecord(entry) else { return nil }
            return EntryID.Kind(rawValue: field).map { SavedEntry(kind: .apiRecord($0, value)) }
        }
        if let record = DrainRecord(entry) { return SavedEntry(kind: .drain(record)) }
        if let record = DynamicRecord(entry) { return SavedEntry(kind: .record(record)) }
        guard entry.namespace.kind == .definitions, SavedEntry.isDefinition(registry.value(of: entry)) else {
            return nil
        }
        return SavedEntry(kind: .definition(service: KeyLayout.decode(entry.key), text: registry.value(of: entry)))
    }

    // MARK: Keys

    private func section(ofKey key: [UInt8]) -> (any BackupSection)? {
        StoredAPI.owner(ofKey: key).flatMap { api.sections[$0] }
    }

    private func apiKeys(in namespaces: [Namespace]) -> [Entry] {
        namespaces.flatMap { snapshot.entries(in: $0) }.filter(\.isKeyOfAPI)
    }

    /// Returns the snapshot that has all of a tenant's directories, and its keys outside the SkyDNS prefix.
    private func keyspace(of tenant: Namespace) -> RegistrySnapshot {
        tenant == .default ? outside?.snapshot ?? snapshot : snapshot
    }

    private func outsideKeys(of tenant: Namespace) -> [Entry] {
        guard let outside, tenant == .default else { return [] }
        return outside.snapshot.entries(in: tenant).filter { !$0.key.starts(with: registry.layout.prefixBytes) }
    }

    private func directories(of tenant: Namespace) -> [Directory] {
        keyspace(of: tenant).entries(in: tenant.with(.directories)).compactMap { entry in
            DirectoryMarker.path(of: entry.key).map { ($0, DirectoryMarker(entry)) }
        }
    }

    /// Whether the etcd store derived the key from an instance, for CoreDNS.
    private func isAlias(_ entry: Entry) -> Bool {
        registry.isMirror && entry.content == .opaque && SkyDNSMessage.aliasedKey(registry.value(of: entry)) != nil
    }

    /// Returns nil if the key has expired since it was listed, or if it is locked and so not permanent.
    ///
    /// - Parameter granted: The explicitly granted (etcd v3) leases. Only those keep their ID in an export.
    private func key(
        _ entry: Entry, of store: Registry, granted: Set<LeaseID> = [], in tenant: Namespace
    ) async throws -> SavedEntry? {
        let lease = try await Self.lease(of: entry, in: store)
        guard lease != nil || !Self.hasExpired(entry, in: store) else { return nil }
        var key = SavedEntry.Key(key: entry.key, value: store.value(of: entry))
        if let id = lease?.id, granted.contains(id) { key.leaseID = id.rawValue }
        if entry.isVisibleInstance {
            let record = snapshot.entry(namespace: tenant.with(.health), key: ConfinedKey.recordKey(of: entry.key))
            key.scopedLevels = record.flatMap(ConfinedKey.init)?.levels
        }
        if let section = section(ofKey: entry.key) {
            let attributes = section.attributes(ofKey: entry.key, in: tenant, snapshot)
            if isBackup, attributes.isLocked { return nil }
            key.consul = attributes.saved
            if !isBackup { (key.key, key.value) = section.expanded(key: key.key, value: key.value) }
        }
        return SavedEntry(kind: .key(key), lease: .init(seconds: lease.map { Self.seconds($0.lengthMilliseconds) }))
    }

    private func directory(_ directory: Directory) -> SavedEntry {
        let seconds: Int64? = directory.marker.end.map { Self.seconds($0 &- api.clock.unixMilliseconds()) }
        var saved = SavedEntry(kind: .directory(directory.path), lease: .init(seconds: seconds))
        if seconds != nil { saved.scopedServices = directory.marker.services }
        return saved
    }

    // MARK: Instances

    /// Converts a stored instance. Returns nil if it has expired since it was listed.
    private func instance(_ entry: Entry) async throws -> SavedEntry? {
        guard !entry.isFromSource || purpose == .export(includesSources: true) else { return nil }
        guard let registration = entry.registration, let instance = registration.instance else { return nil }
        var details = InstanceDetails()
        // An imported instance does not belong to the source that discovered it.
        var seconds = entry.mirroredLeaseSeconds
        if !entry.isFromSource {
            let lease = try await Self.lease(of: entry, in: registry)
            guard lease != nil || !Self.hasExpired(entry, in: registry) else { return nil }
            // The Consul and etcd APIs grant longer leases than the `ttl` of an instance can express.
            seconds = lease.map { min(Self.seconds($0.lengthMilliseconds), Int64(UInt32.max)) }
            if let lease, lease.isSuspended != instance.suspendsLease { details.isSuspended = lease.isSuspended }
            details.origin = instance.origin
            details.extra =
                try api.section(of: .owner(ofOrigin: instance.origin))?.exportedExtra(of: entry) ?? instance.extra
            details.claims = api.scopeRules.flatMap { $0.savedClaims(of: entry, in: snapshot) }
        }
        let metadata = instance.metadata.flatMap(InstanceDetails.losslessValue)
        if metadata == nil || metadata == .null { details.metadata = instance.metadata }
        let dns = Registration(
            host: registration.host, port: registration.port, mail: registration.mail,
            targetStrip: registration.targetStrip, group: registration.group)
        var implied = Registration(host: .none)
        if case .parsed(let host, let port) = EndpointAddress(instance.endpoint) {
            (implied.host, implied.port) = (host, port)
        }
        if dns != implied { details.dns = dns }

        let checks = Self.checks(of: entry)
        let fields = JSONValue.object([
            ("service_name", .string(instance.service)),
            ("endpoint", .object([("type", .string(instance.endpointType)), ("value", .string(instance.endpoint))])),
            ("status", .string(Self.status(of: instance, entry, checks: checks))),
            ("tags", .array(instance.tags.map(JSONValue.string))),
            ("metadata", metadata ?? .null), ("priority", .integer(registration.priority)),
            ("weight", .integer(registration.weight)), ("text", .string(registration.text)),
            ("ttl_answer", .integer(Int(registration.ttl))), ("checks", .array(checks.map(\.json))),
            // Other instances have it in their `extra` or their metadata.
            ("locality", .string(entry.isFromSource ? instance.locality?.description ?? "" : "")),
        ])
        // A line needs no details if its endpoint and status pass the validation of the HTTP API unchanged.
        let status: String = instance.ownerStatus
        let isPlain =
            details == InstanceDetails() && RegistrationBody.endpointTypes.contains(instance.endpointType)
            && !instance.endpoint.isEmpty && !status.isEmpty && status == status.uppercased()
        var exported = try SavedEntry(
            instance: fields, id: instance.id, details: isPlain ? nil : details, lease: .init(seconds: seconds))
        if let health = entry.health, !checks.isEmpty, !health.node.isEmpty,
            health.localRegistrant != nil || registration.hasLoopbackTarget(among: checks)
        {
            exported.checkNode = health.node
        } else if let health = entry.health, checks.contains(where: \.isActive), api.health.membership.isShared {
            exported.checkHome = health.node.isEmpty ? nil : health.home ?? health.node
        }
        return exported
    }

    /// Returns the owner's status, or `DOWN` if a source's check fails that the file omits, such as a container's.
    /// No node would probe the imported instance.
    private static func status(of instance: InstanceAttributes, _ entry: Entry, checks: [HealthCheck]) -> String {
        let hasOmittedFailure = (entry.health?.results ?? []).contains { result in
            result.state == .critical && result.type != CheckResult.nodeType && !checks.contains { $0.id == result.id }
        }
        return entry.isFromSource && hasOmittedFailure && instance.ownerStatus == "UP" ? "DOWN" : instance.ownerStatus
    }

    /// Returns the checks to export. Those of a source are omitted if they have headers, which may hold the operator's
    /// credentials.
    private static func checks(of entry: Entry) -> [HealthCheck] {
        (entry.health?.checks ?? []).filter { !entry.isFromSource || $0.headers.isEmpty }
    }

    // MARK: Leases

    /// Returns the entry's lease, or nil if it has none or has expired.
    ///
    /// An etcd store loads lease lengths one by one after it connects, so this may wait.
    private static func lease(of entry: Entry, in registry: Registry) async throws -> LeaseInfo? {
        guard entry.lease != nil else { return nil }
        let deadline = ContinuousClock.now + leaseTimeout
        // The entry may have been written again, with another lease.
        while let current = registry.entry(namespace: entry.namespace, key: entry.key) {
            guard let id = current.lease else { return nil }
            if let lease = registry.lease(id) { return lease }
            guard ContinuousClock.now < deadline else { throw StreamAbortedError() }
            try await Task.sleep(for: .milliseconds(50))
        }
        return nil
    }

    private static func hasExpired(_ entry: Entry, in registry: Registry) -> Bool {
        entry.lease != nil && registry.entry(namespace: entry.namespace, key: entry.key) == nil
    }

    /// Converts milliseconds to seconds, rounding up to at least 1.
    private static func seconds(_ milliseconds: Int64) -> Int64 { (max(1, milliseconds) - 1) / 1_000 + 1 }
}

extension Entry {
    fileprivate var isKeyOfAPI: Bool { StoredAPI.owner(ofKey: key) != nil }

    /// Whether the value has an instance ID that another entry owns.
    fileprivate var isIDOwnedByAnotherEntry: Bool {
        derivedIdentity != nil && registration?.instance?.id.isEmpty == false
    }
}

extension InstanceAttributes {
    /// Whether the HTTP API suspends the lease of an instance with this status. A drain does not suspend it.
    var suspendsLease: Bool { ownerStatus == "OUT_OF_SERVICE" }
}
