package import APISupport
import Backup
import Basics
import EtcdAPI
import HTTPServer
import JSON
import RegistryStore

/// The routes behind `regdns backup` and `regdns restore`.
package struct BackupAPI: Sendable {
    package static let backupPath = "/api/v1/backup"
    package static let restorePath = "/api/v1/restore"
    package static let restoreBodyLimit = RestoreOperation.bodyLimit
    private static let chunkSize = 64 << 10
    private static let backupFailure = "Failed to read the registry"
    private static let restoreFailure = "Failed to restore"

    /// Provides the store and the other APIs.
    let transfer: TransferAPI
    /// Whether the server runs without authentication, which makes every client an operator.
    let isOpen: Bool

    package init(transfer: TransferAPI, isOpen: Bool) {
        self.transfer = transfer
        self.isOpen = isOpen
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        let download = Operation("Backup", access: .tenant, handle: { call throws(APIError) in try await backup(call) })
        let upload = Operation("Restore", access: .tenant, handle: { call throws(APIError) in try await restore(call) })
        routes.add(.get, Self.backupPath, download.alsoForOperators)
        routes.add(.post, Self.restorePath, upload.alsoForOperators)
    }

    private func backup(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let query = try Self.query(of: invocation, allowing: ["ns"], failing: Self.backupFailure)
        let only = try namespace(query["ns"], for: invocation, failing: Self.backupFailure)
        try transfer.writer.checkContent(failing: Self.backupFailure)
        var outsideKeyspace: Registry?
        if only == nil || only == .default { outsideKeyspace = try await transfer.fullKeyspace?.store().registry }
        let snapshot = BackupSnapshot(
            transfer.registry, outsideKeyspace: outsideKeyspace, consul: transfer.consul, clock: transfer.clock)
        let header = BackupHeader(
            created: CivilTime(unixMilliseconds: transfer.clock.unixMilliseconds() / 1_000 * 1_000).rfc3339,
            node: transfer.registry.node, hasAllNamespaces: only == nil)
        return HTTPResponse(
            status: .ok, headers: [.contentType: "application/x-ndjson"],
            body: .stream { send in
                var encoder = BackupEncoder(header: header)
                for tenant in only.map({ [$0] }) ?? snapshot.tenants {
                    encoder.beginNamespace(tenant.tenant)
                    try await snapshot.forEachEntry(in: tenant) { entry in
                        encoder.addEntry(TerminalSafeJSON.escaped(entry.line))
                        if encoder.bufferedBytes >= Self.chunkSize { try await send(encoder.flush()) }
                    }
                }
                try await send(encoder.finish())
            })
    }

    private func restore(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = APIError(.badRequest, Self.restoreFailure, detail: "")
        let query = try Self.query(of: invocation, allowing: ["ns", "dry_run"], failing: failure.message)
        guard let isDryRun = Bool(query["dry_run"] ?? "false") else {
            throw failure.with(detail: "dry_run: expected true or false")
        }
        let tenant = try namespace(query["ns"], for: invocation, failing: failure.message) ?? .default
        let call = invocation.call
        guard let operations = RestoreOperation.decode(call.body) else {
            throw failure.with(
                detail: "body: expected \"operations\" with at most \(RestoreOperation.batchLimit) puts and deletes")
        }
        try transfer.writer.checkContent(failing: failure.message)
        let restorer = NamespaceRestorer(
            transfer: transfer, tenant: tenant, isDryRun: isDryRun,
            isLocalClient: call.isFromLocalProgram)
        let results = try await restorer.run(operations)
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

    private static func query(
        of invocation: Invocation, allowing names: [String], failing message: String
    ) throws(APIError) -> [String: String] {
        guard let query = invocation.call.query, !query.isEmpty else { return [:] }
        guard let items = URLText.queryItems(query), items.allSatisfy({ names.contains($0.name) }) else {
            throw APIError(.badRequest, message, detail: "query: expected only \(names.joined(separator: " and "))")
        }
        return Dictionary(items.map { ($0.name, $0.value) }) { _, last in last }
    }
}
