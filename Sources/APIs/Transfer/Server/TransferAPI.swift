package import APISupport
package import ConsulAPI
package import EtcdAPI
import HTTPAdmin
import HTTPServer
package import HealthChecks
import JSON
package import RegistryStore

/// The server side of `regdns export` and `regdns import`. The other APIs each expose only part of an entry; these two
/// routes read and write all of it.
package struct TransferAPI: Sendable {
    package static let exportPath = "/api/v1/export"
    package static let importPath = "/api/v1/import"
    /// Room for the largest value of the store, even if JSON has to escape every byte.
    package static let importBodyLimit = 10 << 20
    /// The last line of a complete export.
    package static let endLine = Array(#"{"end":true}"#.utf8)
    private static let chunkSize = 64 << 10
    static let failure = APIError(.badRequest, "Failed to import the entry", detail: "")

    let registry: Registry
    let writer: any RegistryWriter
    /// The etcd store's keys outside the SkyDNS prefix, or nil for other stores.
    let fullKeyspace: FullKeyspace?
    let consul: ConsulAPI
    let health: HealthService
    let leases: LeasePolicy
    let clock: RegistryClock

    package init(
        registry: Registry, writer: any RegistryWriter, fullKeyspace: FullKeyspace?, consul: ConsulAPI,
        health: HealthService, leases: LeasePolicy, clock: RegistryClock
    ) {
        self.registry = registry
        self.writer = writer
        self.fullKeyspace = fullKeyspace
        self.consul = consul
        self.health = health
        self.leases = leases
        self.clock = clock
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ path: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            routes.add(method, path, Operation(name, access: .tenant, handle: handle))
        }
        add(.get, Self.exportPath, "Export") { invocation throws(APIError) in try await export(invocation) }
        add(.post, Self.importPath, "Import") { invocation throws(APIError) in
            try await write(invocation)
            return HTTPResponse(status: .ok)
        }
    }

    // MARK: Export

    private func export(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let query = invocation.call.query ?? ""
        guard ["", "sources=true", "sources=false"].contains(query) else {
            throw APIError(.badRequest, "Failed to export", detail: "query: expected sources=true or sources=false")
        }
        try writer.checkContent(failing: "Failed to export")
        let namespace = invocation.namespace
        let export = NamespaceExport(
            registry: registry, outsideKeyspace: namespace == .default ? try await fullKeyspace?.store().registry : nil,
            consul: consul, namespace: namespace, includesSources: query == "sources=true", clock: clock)
        return HTTPResponse(
            status: .ok, headers: [.contentType: "application/x-ndjson"],
            body: .stream { send in
                var chunk: [UInt8] = []
                try await export.run { entry in
                    chunk += entry.line + [UInt8(ascii: "\n")]
                    guard chunk.count >= Self.chunkSize else { return }
                    try await send(chunk)
                    chunk = []
                }
                try await send(chunk + Self.endLine + [UInt8(ascii: "\n")])
            })
    }

    // MARK: Import

    private func write(_ invocation: Invocation) async throws(APIError) {
        let entry: TransferEntry
        do throws(TransferEntry.ParseError) {
            entry = try TransferEntry(line: invocation.call.body)
        } catch {
            throw Self.failure.with(detail: "body: \(error.why)")
        }
        try writer.checkContent(failing: Self.failure.message)
        let namespace = invocation.namespace
        switch entry.kind {
        case .instance(_, let details): try await write(instance: entry, details, invocation)
        case .key(let key): try await write(key, lease: entry.lease, in: namespace)
        case .consulNode(let node):
            let call = invocation.call
            let isLocalRequest = call.isFromLocalProgram
            try await consul.importNode(node, isLocalRequest: isLocalRequest, in: namespace)
        case .consulSession(let session): try await consul.importSession(session, in: namespace)
        case .drain(let record): try await write(record, in: namespace)
        case .policy(let service, let policy):
            try await Self.apply(policies.put(policy, of: service, in: namespace), writer)
        case .record(let record): try await Self.apply(put(record, in: namespace), writer)
        case .definition: throw Self.failure.with(detail: "definition: use PUT /api/v1/definitions/{service}")
        case .directory: throw Self.failure.with(detail: "directory: use PUT /v2/keys/{path}?dir=true")
        }
    }

    /// The registration that an instance line describes, without its checks.
    static func registration(of entry: TransferEntry, _ details: InstanceDetails?) throws(APIError)
        -> Registration
    {
        let plain = try ImportedInstance.registration((entry.body ?? .null).serialized(), isPlain: details == nil)
        return details?.applied(to: plain) ?? plain
    }

    private func write(
        instance entry: TransferEntry, _ details: InstanceDetails?, _ invocation: Invocation
    ) async throws(APIError) {
        let (call, namespace) = (invocation.call, invocation.namespace)
        let isLocalRequest = call.isFromLocalProgram
        let registration: Registration
        switch try admit(entry, as: Self.registration(of: entry, details), in: namespace, isLocalClient: isLocalRequest)
        {
        case .write(let admitted, _): registration = admitted
        case .requiresNode(let node):
            throw Self.failure.with(detail: Admission.reason(requiring: node, command: "import"))
        }
        guard let instance = registration.instance else { throw Self.failure }
        let isConsulService = instance.origin == ConsulAPI.origin
        let length: Int64? =
            switch entry.lease {
            case .never: nil
            // DeregisterCriticalServiceAfter is not subject to --lease-min and --lease-max.
            case .seconds(let seconds) where isConsulService && seconds > 0: seconds * 1_000
            case .seconds(let seconds): leases.milliseconds(requestedSeconds: UInt32(clamping: seconds))
            case .serverDefault: leases.milliseconds(requestedSeconds: 0)
            }
        let isSuspended = details?.isSuspended ?? instance.suspendsLease
        let lease: LeaseRequest =
            length.map { isSuspended ? .suspended(milliseconds: $0) : .own(milliseconds: $0) } ?? .permanent
        if isConsulService {
            return try await consul.importService(
                registration, lease: lease, isLocalRequest: isLocalRequest, in: namespace)
        }
        let key = registry.layout.primaryKey(service: instance.service, id: instance.id)
        try await Self.apply(
            .put(namespace: namespace, key: key, value: .registration(registration), lease: lease), writer)
    }

    private func write(_ key: TransferEntry.Key, lease: TransferEntry.Lease, in namespace: Namespace)
        async throws(APIError)
    {
        var request = LeaseRequest.permanent
        if case .seconds(let seconds) = lease {
            request = .own(milliseconds: seconds * 1_000)
            if let id = key.leaseID.map({ LeaseID($0) }),
                await restore(id, milliseconds: seconds * 1_000, in: namespace)
            {
                request = .shared(id)
            }
        }
        if ConsulAPI.isKV(key.key) {
            return try await consul.importKV(
                key.key, value: key.value, attributes: key.consul, lease: request, in: namespace)
        }
        guard key.consul == nil else { throw Self.failure.with(detail: "consul: expected a key below /consul/kv/") }
        var writer = writer
        if let fullKeyspace, namespace == .default, !key.key.starts(with: registry.layout.prefixBytes) {
            writer = try await fullKeyspace.store().writer
        }
        try await Self.apply(.put(namespace: namespace, key: key.key, value: .bytes(key.value), lease: request), writer)
    }

    /// Grants an etcd v3 lease under its exported ID, or renews it if an earlier key did so. Returns false if the ID is
    /// not available; the key then gets a lease of its own.
    private func restore(_ id: LeaseID, milliseconds: Int64, in namespace: Namespace) async -> Bool {
        if (try? await writer.grantLease(id: id, milliseconds: milliseconds, in: namespace)) != nil { return true }
        return (try? await writer.keepAlive(id, in: namespace))?.lengthMilliseconds == milliseconds
    }

    private static func apply(_ intent: Intent, _ writer: any RegistryWriter) async throws(APIError) {
        do throws(RegistryError) {
            try await writer.apply([intent])
        } catch {
            throw APIError(error, failing: failure.message)
        }
    }
}
