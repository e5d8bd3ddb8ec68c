import ConsulAPI
import EtcdAPI
import HTTPAdmin
import HTTPServer
import JSON
import RegistryStore
import SourceAttributes

/// Converts everything in one namespace to export entries.
///
/// Entries are produced in the order that `import` needs: definitions, Consul nodes and sessions, drains,
/// policies, dynamic records, instances, keys, directories. Drains precede instances, so that a drained instance never
/// resolves.
struct NamespaceExport {
    let registry: Registry
    /// The etcd store's keys outside the SkyDNS prefix, or nil for other stores.
    let outsideKeyspace: Registry?
    let consul: ConsulAPI
    let namespace: Namespace
    /// Whether to include the instances that sources discovered.
    let includesSources: Bool
    let clock: RegistryClock

    /// How long to wait for an external store to report the length of a lease.
    private static let leaseTimeout: Duration = .seconds(45)

    func run(_ emit: (TransferEntry) async throws -> Void) async throws {
        // Read all lists first, so that a slow client still gets the entries as of one point in time.
        let definitions = Self.entries(registry, namespace.with(.definitions))
        let consulEntries = Self.entries(registry, namespace.with(.consul))
        let records = [Namespace.Kind.health, .policies, .records].flatMap {
            Self.entries(registry, namespace.with($0))
        }
        let registrations = Self.entries(registry, namespace)
        let outsideKeys = outsideKeyspace.map { Self.entries($0, namespace) } ?? []
        let directories = Keyspace.explicitDirectories(in: outsideKeyspace ?? registry, of: namespace)

        // Entries are decoded one at a time, because all of them together are as large as the registry.
        for entry in definitions.lazy.compactMap(definition) { try await emit(entry) }
        for node in consulEntries.lazy.compactMap(consul.exportedNode) {
            try await emit(TransferEntry(kind: .consulNode(node)))
        }
        for session in consulEntries.lazy.compactMap(consul.exportedSession) {
            try await emit(TransferEntry(kind: .consulSession(session)))
        }
        for entry in records.lazy.compactMap(TransferEntry.init(record:)) { try await emit(entry) }
        // When entries share an instance ID, the last one written owns it, so export the others first.
        try await instancesAndKeys(registrations.filter(\.isIDOwnedByAnotherEntry), emit)
        try await instancesAndKeys(registrations.filter { !$0.isIDOwnedByAnotherEntry }, emit)
        if let outsideKeyspace {
            try await keys(
                outsideKeys.filter { !$0.key.starts(with: registry.layout.prefixBytes) }, in: outsideKeyspace, emit)
        }
        try await keys(consulEntries.filter { ConsulAPI.isKV($0.key) }, in: registry, emit)
        for (path, expiry) in directories {
            let seconds = expiry.map { Self.seconds($0 &- clock.unixMilliseconds()) }
            try await emit(TransferEntry(kind: .directory(path), lease: .init(seconds: seconds)))
        }
    }

    /// Converts a stored definition. Returns nil if it is not a JSON object, which is possible because other clients
    /// can write to an external store.
    func definition(_ entry: Entry) -> TransferEntry? {
        let text = registry.value(of: entry)
        guard case .object? = TransferEntry.parseDefinition(text) else { return nil }
        return TransferEntry(kind: .definition(service: KeyLayout.decode(entry.key), text: text))
    }

    private func instancesAndKeys(_ entries: [Entry], _ emit: (TransferEntry) async throws -> Void) async throws {
        for entry in entries where entry.storedValue == nil && (includesSources || !entry.isFromCatalog) {
            if let instance = try await instance(entry) { try await emit(instance) }
        }
        try await keys(entries.filter { $0.storedValue != nil && !isAlias($0) }, in: registry, emit)
    }

    private static func entries(_ registry: Registry, _ namespace: Namespace) -> [Entry] {
        registry.range(namespace: namespace, lower: [], upper: nil).entries
    }

    /// Whether the etcd store derived the key from an instance, for CoreDNS.
    func isAlias(_ entry: Entry) -> Bool {
        registry.isMirror && entry.content == .opaque && SkyDNSMessage.aliasedKey(registry.value(of: entry)) != nil
    }

    // MARK: Keys

    private func keys(
        _ entries: [Entry], in registry: Registry, _ emit: (TransferEntry) async throws -> Void
    ) async throws {
        // Only explicitly granted (etcd v3) leases keep their ID in the export.
        let granted = Set(registry.leases(in: namespace))
        for entry in entries {
            let lease = try await Self.lease(of: entry, in: registry)
            guard lease != nil || !Self.hasExpired(entry, in: registry) else { continue }
            var key = TransferEntry.Key(key: entry.key, value: registry.value(of: entry))
            if let id = lease?.id, granted.contains(id) { key.leaseID = id.rawValue }
            key.consul = consul.exportedAttributes(ofKV: entry.key, in: namespace)
            let seconds = lease.map { Self.seconds($0.lengthMilliseconds) }
            try await emit(TransferEntry(kind: .key(key), lease: .init(seconds: seconds)))
        }
    }

    // MARK: Instances

    /// Converts a stored instance. Returns nil if it has expired since it was listed.
    func instance(_ entry: Entry) async throws -> TransferEntry? {
        guard let registration = entry.registration, let instance = registration.instance else { return nil }
        var details = InstanceDetails()
        // An imported instance does not belong to the source that discovered it.
        var seconds = entry.mirroredLeaseSeconds
        if !entry.isFromCatalog {
            let lease = try await Self.lease(of: entry, in: registry)
            guard lease != nil || !Self.hasExpired(entry, in: registry) else { return nil }
            seconds = lease.map { Self.seconds($0.lengthMilliseconds) }
            if let lease, lease.isSuspended != instance.suspendsLease { details.isSuspended = lease.isSuspended }
            details.origin = instance.origin
            details.extra = instance.origin == ConsulAPI.origin ? consul.exportedExtra(of: entry) : instance.extra
        }
        let metadata = instance.metadata.flatMap(InstanceDetails.embeddable)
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
        ])
        let isPlain = details == InstanceDetails() && ImportedInstance.isPlain(instance.withHealth(nil))
        var exported = try TransferEntry(
            instance: fields, id: instance.id, details: isPlain ? nil : details, lease: .init(seconds: seconds))
        if let health = entry.health, !checks.isEmpty, !health.node.isEmpty,
            health.localRegistrant != nil || registration.hasLoopbackTarget(among: checks)
        {
            exported.checkNode = health.node
        }
        return exported
    }

    /// Returns the owner's status, or `DOWN` if a source's check fails that the file omits, such as a container's.
    /// No node would probe the imported instance.
    private static func status(of instance: InstanceAttributes, _ entry: Entry, checks: [HealthCheck]) -> String {
        let hasOmittedFailure = (entry.health?.results ?? []).contains { result in
            result.state == .critical && result.type != CheckResult.nodeType && !checks.contains { $0.id == result.id }
        }
        return entry.isFromCatalog && hasOmittedFailure && instance.ownerStatus == "UP" ? "DOWN" : instance.ownerStatus
    }

    /// Returns the checks to export. Those of a source are omitted if they have headers, which may hold the operator's
    /// credentials.
    private static func checks(of entry: Entry) -> [HealthCheck] {
        (entry.health?.checks ?? []).filter { !entry.isFromCatalog || $0.headers.isEmpty }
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
    /// Whether the value has an instance ID that another entry owns.
    var isIDOwnedByAnotherEntry: Bool { derivedIdentity != nil && registration?.instance?.id.isEmpty == false }
}

extension InstanceAttributes {
    /// Whether the HTTP API suspends the lease of an instance with this status. A drain does not suspend it.
    var suspendsLease: Bool { ownerStatus == "OUT_OF_SERVICE" }
}
