import APISupport
import Basics
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import ServerRuntime
import Settings

extension BackupClient {
    /// Adds the revocations of a backup to the server's, and reports the result on standard error. A tenant and an
    /// older server get a warning, because they can still restore the entries.
    func restore(_ revocations: [Revocation]) async throws(UserError) {
        var added: Int64 = 0
        let progress = ProgressLine()
        defer { progress.clear() }
        for start in stride(from: 0, to: revocations.count, by: Revocation.batchLimit) {
            progress.show("restoring: \(start) of \(revocations.count) revocations")
            let batch: [JSONValue] = revocations[start...].prefix(Revocation.batchLimit).map(\.json)
            let reply: HTTPReply = try await server.send(
                .POST, Revocation.restorePath, type: "application/json",
                body: JSONValue.object([("revocations", .array(batch))]).serialized())
            guard ![401, 403, 404].contains(reply.status) else {
                progress.clear()
                let why: String = reply.status == 404 ? "the server is too old" : "that needs the operator token"
                return StandardStreams.printError("regdns: warning: the backup's revocations were not restored: \(why)")
            }
            added += try server.api.document(reply).member("added")?.int64Value ?? 0
        }
        progress.clear()
        if added > 0 { StandardStreams.printError("restored \(Revocation.text(count: Int(added)))") }
    }
}

extension Revocation {
    static func text(count: Int) -> String { "\(count) \(count == 1 ? "revocation" : "revocations")" }
}
