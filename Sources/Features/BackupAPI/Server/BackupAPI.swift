import APISupport
import Basics
import FeatureAPI
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// The routes behind `regdns backup`, `restore`, `export` and `import`. The other APIs each expose only part of an
/// entry; these read and write all of it.
struct BackupAPI: Sendable {
    static let backupPath: String = "/api/v1/backup"
    static let restorePath: String = "/api/v1/restore"
    static let exportPath: String = "/api/v1/export"
    static let importPath: String = "/api/v1/import"
    /// Marks a file that has only the services of the token's scope.
    static let scopedHeader: String = "X-Regdns-Scoped"
    private static let chunkBytes: Int = 64 << 10

    let registry: Registry
    let writer: any RegistryWriter
    let health: HealthService
    let leases: LeasePolicy
    let clock: RegistryClock
    /// Whether the server runs without authentication, which makes every client an operator.
    let isOpen: Bool
    /// The sections of the APIs that this build has.
    var sections: [StoredAPI: any BackupSection] = [:]
    /// The rules of the APIs that this build has, which know the claims of their instances.
    var scopeRules: [any ScopedAccess.Rule] = []
    /// Returns the etcd store's keys outside the SkyDNS prefix, or nil for other stores.
    var externalKeys: @Sendable () async throws(APIError) -> ExternalKeys? = { nil }
    var externalStore: (any ExternalStore)?

    func addRoutes(to routes: inout RouteTable<Operation>) {
        func operation(
            _ name: String, _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) -> Operation {
            Operation(name, access: .tenant, handle: handle).alsoForScopedTokens
        }
        routes.add(.get, Self.exportPath, operation("Export", export).reading(.snapshot))
        routes.add(.post, Self.importPath, operation("Import", importEntry))
        routes.add(.get, Self.backupPath, operation("Backup", backup).alsoForOperators.reading(.snapshot))
        routes.add(.post, Self.restorePath, operation("Restore", restore).alsoForOperators.reading(.list))
    }

    /// Returns an API's section, or nil if its data needs none. Throws if this build lacks the section.
    func section(of api: StoredAPI?) throws(APIError) -> (any BackupSection)? {
        guard let api, api.recordKind != nil else { return nil }
        guard let section = sections[api] else { throw .notInThisBuild(api) }
        return section
    }

    // MARK: Reading

    private func export(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let query = invocation.call.query ?? ""
        guard ["", "sources=true", "sources=false"].contains(query) else {
            throw APIError(.badRequest, "Failed to export", detail: "query: expected sources=true or sources=false")
        }
        try writer.checkContent(failing: "Failed to export")
        let (tenant, gap) = (invocation.namespace, registry.completeness.gap)
        let reader = try await RegistryReader(
            self, only: tenant, for: .export(includesSources: query == "sources=true"))
        return lines(of: tenant, gap: gap) { send in
            var chunk: [UInt8] = []
            try await reader.forEachEntry(in: tenant) { entry in
                chunk += entry.line + [UInt8(ascii: "\n")]
                guard chunk.count >= Self.chunkBytes else { return }
                try await Self.send(chunk, to: send)
                chunk = []
            }
            try await send(chunk + ExportFormat.endLine + [UInt8(ascii: "\n")])
        }
    }

    private func backup(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure: String = "Failed to read the registry"
        let query = try Self.query(of: invocation, allowing: ["ns"], failing: failure)
        let only = try namespace(query["ns"], for: invocation, failing: failure)
        try writer.checkContent(failing: failure)
        let gap = registry.completeness.gap
        let reader = try await RegistryReader(self, only: only, for: .backup)
        let isOperator: Bool = (isOpen || invocation.visibility != .tenant) && ScopedAccess.current == nil
        let revocations: [Revocation] = isOperator ? Revocation.all(in: registry) : []
        let header = BackupHeader(
            created: CivilTime(unixMilliseconds: clock.unixMilliseconds() / 1_000 * 1_000).rfc3339,
            node: registry.node, hasAllNamespaces: only == nil, isIncomplete: gap != nil || ScopedAccess.current != nil,
            revocations: revocations.filter { [nil, Namespace($0.tenant)].contains(only) })
        return lines(of: only, gap: gap) { send in
            var encoder = BackupEncoder(header: header)
            if encoder.bufferedBytes >= Self.chunkBytes { try await Self.send(encoder.flush(), to: send) }
            for tenant in reader.tenants {
                encoder.beginNamespace(tenant.tenant)
                try await reader.forEachEntry(in: tenant) { entry in
                    encoder.addEntry(TerminalSafeJSON.escaped(entry.line))
                    if encoder.bufferedBytes >= Self.chunkBytes { try await Self.send(encoder.flush(), to: send) }
                }
            }
            try await send(encoder.finish())
        }
    }

    /// - Parameter tenant: Nil for all.
    private func lines(
        of tenant: Namespace?, gap: Completeness.Gap?,
        _ body: @escaping @Sendable (HTTPResponse.Send) async throws -> Void
    ) -> HTTPResponse {
        var headers: HTTPFields = [.contentType: "application/x-ndjson"]
        headers[IncompleteHeader.gap] = gap?.name
        if ScopedAccess.current != nil { headers[HeaderName(Self.scopedHeader)] = "true" }
        let isShared: Bool = registry.isMirror && !writer.takesSingleWrites && tenant == .default
        KeySpace(
            ownPrefix: isShared ? registry.layout.prefixBytes : nil,
            serviceDirectories: tenant.map(registry.layout.serviceDirectories) ?? []
        ).add(to: &headers)
        return HTTPResponse(status: .ok, headers: headers, body: .stream(body))
    }

    /// Sends bytes in chunks, because one line can be larger than the listener's buffers.
    private static func send(_ bytes: [UInt8], to send: HTTPResponse.Send) async throws {
        guard bytes.count > 2 * chunkBytes else { return try await send(bytes) }
        for start in stride(from: 0, to: bytes.count, by: chunkBytes) {
            try await send(Array(bytes[start...].prefix(chunkBytes)))
        }
    }

    // MARK: Writing

    private func importEntry(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let entry: SavedEntry
        do throws(SavedEntry.ParseError) {
            entry = try SavedEntry(line: invocation.call.body)
        } catch {
            throw NamespaceWriter.failure.with(detail: "body: \(error.why)")
        }
        try writer.checkContent(failing: NamespaceWriter.failure.message)
        WriteAuthor.current?.note = "import"
        try await NamespaceWriter(
            api: self, tenant: invocation.namespace, isLocalClient: invocation.call.isFromLocalProgram
        )
        .importEntry(entry)
        return .done(warnings: entry.warnings)
    }

    private func restore(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = NamespaceWriter.restoreError
        let query = try Self.query(
            of: invocation, allowing: ["ns", "dry_run", "service", "skip_shared"], failing: failure.message)
        guard let isDryRun = Bool(query["dry_run"] ?? "false") else {
            throw failure.with(detail: "dry_run: expected true or false")
        }
        guard let skipsSharedKeys = Bool(query["skip_shared"] ?? "false") else {
            throw failure.with(detail: "skip_shared: expected true or false")
        }
        let tenant = try namespace(query["ns"], for: invocation, failing: failure.message) ?? .default
        let call = invocation.call
        guard let operations = RestoreOperation.decode(call.body) else {
            throw failure.with(
                detail: "body: expected \"operations\" with at most \(RestoreOperation.batchLimit) puts and deletes")
        }
        try writer.checkContent(failing: failure.message)
        WriteAuthor.current?.note = "restore"
        let results = try await NamespaceWriter(
            api: self, tenant: tenant, isLocalClient: call.isFromLocalProgram, isDryRun: isDryRun,
            isOperator: isOpen || invocation.visibility == .all, service: query["service"],
            skipsSharedKeys: skipsSharedKeys
        )
        .restore(operations)
        return HTTPResponse(
            status: .ok, headers: [.contentType: HTTPResponse.jsonType], body: .bytes(RestoreResult.encode(results)))
    }

    /// The namespace that a request is limited to; nil for an operator who did not select one.
    private func namespace(
        _ selected: String?, for invocation: Invocation, failing message: String
    ) throws(APIError) -> Namespace? {
        let isOperator = isOpen || invocation.visibility == .all
        // The router has already checked that the header names the client's own namespace.
        guard let selected = selected ?? invocation.call.headers[NamespaceHeader.name] else {
            return isOperator ? nil : invocation.namespace
        }
        let namespace = Namespace(selected)
        do throws(RegistryError) {
            try namespace.checkName()
        } catch {
            throw APIError(error, failing: message)
        }
        guard isOperator || namespace == invocation.namespace else {
            throw APIError(
                .forbidden, message, detail: "namespace \"\(selected.prefix(64))\" requires the operator token")
        }
        return namespace
    }

    static func query(
        of invocation: Invocation, allowing names: [String], failing message: String
    ) throws(APIError) -> [String: String] {
        guard let query = invocation.call.query, !query.isEmpty else { return [:] }
        guard let items = URLText.queryItems(query), items.allSatisfy({ names.contains($0.name) }) else {
            throw APIError(.badRequest, message, detail: "query: expected only \(names.joined(separator: " and "))")
        }
        return Dictionary(items.map { ($0.name, $0.value) }) { _, last in last }
    }
}

extension APIError {
    static func notInThisBuild(_ api: StoredAPI, location: String = "") -> APIError {
        APIError(
            .notImplemented, "Cannot save or load \(api.name) data",
            detail: "\(api.name) data\(location) needs the trait \(api.name), which this build of regdns lacks; "
                + "use a full build")
    }
}
