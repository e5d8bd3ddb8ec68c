import APISupport
import FeatureAPI
import HTTPServer
import RegistryStore

/// Unlike a restore, an import replaces whatever the server has, and writes leases.
extension NamespaceWriter {
    func importEntry(_ entry: SavedEntry) async throws(APIError) {
        switch entry.kind {
        case .instance(_, let details): try await importInstance(entry, details)
        case .key(let key): try await importKey(key, lease: entry.lease)
        case .apiRecord(let kind, let value):
            try await api.section(of: .consul)?
                .importRecord(field: kind.rawValue, value: value, isLocalClient: isLocalClient, in: tenant)
        case .drain(let record): try await write(record)
        case .policy(let service, let policy):
            try await api.writer.apply(put(policy, of: service), failing: Self.failure.message)
        case .record(let record): try await apply(put(record))
        case .definition: throw Self.failure.with(detail: "definition: use PUT /api/v1/definitions/{service}")
        case .directory: throw Self.failure.with(detail: "directory: use PUT /v2/keys/{path}?dir=true")
        }
    }

    private func importInstance(_ entry: SavedEntry, _ details: InstanceDetails?) async throws(APIError) {
        let registration: Registration
        switch try admit(entry, as: entry.registration(details)) {
        case .write(let admitted, _, _): registration = admitted
        case .requiresNode(let node): throw Self.failure.with(detail: Self.reason(requiring: node, command: "import"))
        }
        guard let instance = registration.instance else { throw Self.failure }
        let section = try section(of: instance)
        let checks: [HealthCheck] = instance.health?.checks ?? []
        let length: Int64? =
            switch entry.lease {
            case .never: nil
            // Consul's DeregisterCriticalServiceAfter is not subject to --lease-min and --lease-max.
            case .seconds(let seconds) where section != nil && seconds > 0: seconds * 1_000
            case .seconds(let seconds):
                api.leases.milliseconds(requestedSeconds: UInt32(clamping: seconds), checks: checks)
            case .serverDefault: api.leases.milliseconds(requestedSeconds: 0, checks: checks)
            }
        let isSuspended = details?.isSuspended ?? instance.suspendsLease
        let lease: LeaseRequest =
            length.map { isSuspended ? .suspended(milliseconds: $0) : .own(milliseconds: $0) } ?? .permanent
        try await write(claims: claims(in: details, of: registration))
        if let section {
            return try await section.importInstance(
                registration, lease: lease, isLocalClient: isLocalClient, in: tenant)
        }
        let key = registry.layout.primaryKey(service: instance.service, id: instance.id)
        try await apply(.put(namespace: tenant, key: key, value: .registration(registration), lease: lease))
    }

    private func importKey(_ key: SavedEntry.Key, lease: SavedEntry.Lease) async throws(APIError) {
        let section = try section(of: key)
        var request = LeaseRequest.permanent
        if case .seconds(let seconds) = lease {
            request = .own(milliseconds: seconds * 1_000)
            if let id = key.leaseID.map({ LeaseID($0) }), await grant(id, milliseconds: seconds * 1_000) {
                request = .shared(id)
            }
        }
        if let section {
            return try await section.importKey(
                key.key, value: key.value, attributes: key.consul, lease: request, in: tenant)
        }
        let isOutside: Bool = tenant == .default && !key.key.starts(with: registry.layout.prefixBytes)
        let outside: ExternalKeys? = isOutside ? try await api.externalKeys() : nil
        let writer: any RegistryWriter = outside.map { ScopedWriter($0.writer) } ?? api.writer
        try await writer.apply(
            confinement(of: key) + [.put(namespace: tenant, key: key.key, value: .bytes(key.value), lease: request)],
            failing: Self.failure.message)
    }

    /// Grants an etcd v3 lease under its exported ID, or renews it if an earlier key did so. Returns false if the ID is
    /// not available; the key then gets a lease of its own.
    private func grant(_ id: LeaseID, milliseconds: Int64) async -> Bool {
        if (try? await api.writer.grantLease(id: id, milliseconds: milliseconds, in: tenant)) != nil { return true }
        // Without keys, nothing shows that the lease is the token's.
        if ScopedAccess.current != nil, registry.keyCount(of: id) == 0 { return false }
        return (try? await api.writer.keepAlive(id, in: tenant))?.lengthMilliseconds == milliseconds
    }

    private func apply(_ intent: Intent) async throws(APIError) {
        try await api.writer.apply([intent], failing: Self.failure.message)
    }
}
