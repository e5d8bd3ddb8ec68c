import Basics
import CommandSupport
import HTTPClient
import NIOCore
import NIOHTTP1
import RegistryClient
import Settings

/// Calls the routes of `BackupAPI` on one server.
struct BackupClient: Sendable {
    let server: PinnedServer
    var api: APIClient { server.api }

    /// Connects to the first server that responds.
    init(_ api: APIClient, connections: Int = 1) async throws {
        try await api.selectServer()
        server = PinnedServer(api, connections: connections)
    }

    /// For the backup and restore routes, which select a namespace with a query parameter.
    init(_ options: ClientOptions) async throws { try await self.init(options.api().selecting(namespace: nil)) }

    /// Streams the entries of one namespace.
    ///
    /// - Parameter opened: Called before the first entry, with the response's headers.
    /// - Returns: False if the server has no export route. The entries are then limited to what its other APIs show.
    func export(
        includesSources: Bool, incomplete: IncompleteData = .ofNewCluster,
        opened: (HTTPHeaders) throws -> Void = { _ in },
        _ handle: (SavedEntry) async throws -> Void
    ) async throws -> Bool {
        var isComplete = false
        let path = BackupAPI.exportPath + "?sources=\(includesSources)"
        let isLossless = try await lines(path, incomplete: incomplete, opened: opened) { line in
            isComplete = line == ExportFormat.endLine
            if !isComplete { try await handle(Self.entry(on: line)) }
        }
        if !isLossless {
            try await readOtherAPIs(includesSources: includesSources, handle)
        } else if !isComplete {
            throw UserError(
                .refused, what: "the server", why: "ended the response before the last entry",
                remedy: "check the server's log and try again")
        }
        return isLossless
    }

    /// Parses a line that the server sent.
    static func entry(on line: [UInt8]) throws(UserError) -> SavedEntry {
        do throws(SavedEntry.ParseError) {
            return try SavedEntry(line: line)
        } catch {
            throw UserError(
                .refused, what: "an entry from the server", why: error.why,
                remedy: "use the same version of regdns as the server")
        }
    }

    /// Streams a backup and verifies it.
    ///
    /// - Parameters:
    ///   - namespace: nil for every namespace that the credentials allow.
    ///   - receive: gets each line, and whether it is an entry.
    @discardableResult
    func download(
        namespace: String?, incomplete: IncompleteData = .ofNewCluster, opened: (HTTPHeaders) -> Void = { _ in },
        _ receive: (_ line: [UInt8], _ isEntry: Bool) throws -> Void
    ) async throws -> BackupDecoder.Summary {
        var decoder = BackupDecoder()
        let path = BackupAPI.backupPath + (namespace.map { "?ns=" + PercentEncoding.part($0) } ?? "")
        do {
            let isSupported = try await lines(path, incomplete: incomplete, opened: opened) { line in
                let isEntry = try decoder.decode(line) != nil
                try receive(line, isEntry)
            }
            guard isSupported else { throw unsupported }
            return try decoder.finish()
        } catch let error as BackupFormatError {
            let cause = UserError(error, file: "the backup from \(api.http.server.address)")
            throw UserError(.refused, what: cause.what, why: cause.why, remedy: "check the server's log and try again")
        }
    }

    /// Returns one result for each operation.
    func send(
        _ operations: [RestoreOperation], to namespace: String, service: String? = nil, skipsSharedKeys: Bool = false,
        isDryRun: Bool, ticket: String?
    ) async throws(UserError) -> [RestoreResult] {
        var server: PinnedServer = server
        server.link.historyTicket = ticket
        let path =
            BackupAPI.restorePath + "?ns=\(PercentEncoding.part(namespace))&dry_run=\(isDryRun)"
            + (service.map { "&service=" + PercentEncoding.part($0) } ?? "")
            + (skipsSharedKeys ? "&skip_shared=true" : "")
        let reply = try await server.send(
            .POST, path, type: "application/json", body: RestoreOperation.encode(operations))
        guard reply.status != 404 else { throw unsupported }
        // Invalid entries are reported in the results, so the server has rejected the parameter.
        if reply.status == 400, service != nil || skipsSharedKeys {
            throw UserError(
                .refused, what: service == nil ? "--skip-shared-keys" : "--service",
                why:
                    "the server runs an earlier release, which cannot restore "
                    + (service == nil ? "without those keys" : "one service"),
                remedy: "use an upgraded node")
        }
        try server.accept(reply)
        guard let results = RestoreResult.decode(reply.body, count: operations.count) else {
            throw api.unexpected(reply, "does not have a result for each entry")
        }
        return results
    }

    /// Streams a backup or an export, which consist of newline-terminated lines.
    ///
    /// - Parameter opened: Called before the first line, with the response's headers.
    /// - Returns: false if the server does not have the route.
    private func lines(
        _ path: String, incomplete: IncompleteData, opened: (HTTPHeaders) throws -> Void = { _ in },
        _ handle: ([UInt8]) async throws -> Void
    ) async throws -> Bool {
        var (head, body) = try await server.open(path, headers: incomplete.requestHeaders)
        defer { body.finish() }
        for other in api.http.clients.map(\.link) where other.address != server.link.address {
            guard incomplete == .refused, head.status == .serviceUnavailable else { break }
            guard var response = try? await other.open(path, headers: [:], readTimeout: PinnedServer.idleTimeout) else {
                continue
            }
            if response.0.status == .ok { (head, body, response.1) = (response.0, response.1, body) }
            response.1.finish()
        }
        if head.status != .notFound {
            do throws(UserError) {
                try await server.accept(head, &body)
            } catch {
                guard incomplete == .refused, head.status == .serviceUnavailable else { throw error }
                throw error.with(remedy: IncompleteData.remedy)
            }
        }
        try opened(head.headers)
        if head.status == .notFound { return false }
        var line: [UInt8] = []
        while let chunk = try await server.next(&body) {
            let parts = Array(chunk.readableBytesView).split(separator: 0x0A, omittingEmptySubsequences: false)
            for part in parts.dropLast() {
                try await handle(line + part)
                line = []
            }
            line += parts.last ?? []
        }
        return true
    }

    private var unsupported: UserError {
        UserError(
            .refused, what: "server \(api.http.server.address)", why: "does not support backup and restore",
            remedy: "upgrade the server, or use 'regdns export' and 'regdns import'")
    }
}

extension UserError {
    init(_ error: BackupFormatError, file: String) {
        let anotherCopy = "use another copy of the backup"
        switch error {
        case .notABackup(let format) where format == ExportFormat.format:
            self.init(what: file, why: "is an export file, not a backup", remedy: "load it with 'regdns import'")
        case .notABackup:
            self.init(
                what: file, why: "is not a regdns backup",
                remedy: "use a file written by 'regdns backup', and decompress it first if it is compressed")
        case .unsupportedVersion(let version):
            self.init(
                what: file, why: "has backup format version \(version), expected \(BackupHeader.version)",
                remedy: "use the version of regdns that wrote it")
        case .truncated:
            self.init(what: file, why: "is truncated: the checksum line at the end is missing", remedy: anotherCopy)
        case .corrupted(let line, let reason):
            self.init(what: line.map { "\(file):\($0)" } ?? file, why: "is corrupted: \(reason)", remedy: anotherCopy)
        }
    }
}
