import Backup
import Basics
import HTTPClient
import NIOHTTP1
import Settings
import Transfer

/// Calls the backup and restore routes of one server.
struct BackupClient: Sendable {
    private let api: APIClient
    private let server: PinnedServer

    /// Connects to the first server that responds.
    init(_ options: ClientOptions) async throws {
        // These routes select a namespace with a query parameter.
        let api = try options.api().selecting(namespace: nil)
        // This request only selects the first reachable server. Its response is ignored.
        _ = try await api.http.send(.GET, "/api/v1/services/-")
        self.api = api
        server = PinnedServer(api, connections: 1)
    }

    /// Streams a backup and verifies it.
    ///
    /// - Parameters:
    ///   - namespace: nil for every namespace that the credentials allow.
    ///   - receive: gets each line, and whether it is an entry.
    @discardableResult
    func download(
        namespace: String?, _ receive: (_ line: [UInt8], _ isEntry: Bool) throws -> Void
    ) async throws -> BackupDecoder.Summary {
        var decoder = BackupDecoder()
        let path = BackupAPI.backupPath + (namespace.map { "?ns=" + PercentEncoding.part($0) } ?? "")
        do {
            let isSupported = try await server.lines(path) { line in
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
        _ operations: [RestoreOperation], to namespace: String, isDryRun: Bool
    ) async throws(UserError) -> [RestoreResult] {
        let path = BackupAPI.restorePath + "?ns=\(PercentEncoding.part(namespace))&dry_run=\(isDryRun)"
        let reply = try await server.send(
            .POST, path, type: "application/json", body: RestoreOperation.encode(operations))
        guard reply.status != 404 else { throw unsupported }
        try server.accept(reply)
        guard let results = RestoreResult.decode(reply.body, count: operations.count) else {
            throw api.unexpected(reply, "does not have a result for each entry")
        }
        return results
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
        case .notABackup(let format) where format == TransferEntry.Header.format:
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
