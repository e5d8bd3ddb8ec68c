import Basics
import HTTPAdmin
import HTTPClient
import JSON
import NIOHTTP1
import Settings
import Transfer

/// Sends one entry of an export file to a server.
struct EntryUpload: Sendable {
    let server: PinnedServer
    /// False for a server that predates `TransferAPI`.
    let hasTransferAPI: Bool

    private static let json = "application/json"

    /// Why the server would reject the entry, as far as the client can tell without sending it.
    func rejectionReason(of entry: TransferEntry, isDryRun: Bool) -> String? {
        if !hasTransferAPI, Self.needsTransferAPI(entry) {
            return "the server is too old to store every field of this entry; upgrade the server"
        }
        guard isDryRun else { return nil }
        switch entry.kind {
        case .instance where !hasTransferAPI:
            return BodyValidator.refusal(ofInstance: (entry.body ?? .null).serialized())
        case .instance(_, let details):
            return BodyValidator.refusal(ofImported: (entry.body ?? .null).serialized(), isPlain: details == nil)
        case .definition(let service, let text): return BodyValidator.refusal(ofDefinition: text, of: service)
        case .key, .directory, .consulNode, .consulSession, .drain, .policy, .record: return nil
        }
    }

    private static func needsTransferAPI(_ entry: TransferEntry) -> Bool {
        switch entry.kind {
        case .instance(_, let details): details != nil || !entry.checks.isEmpty
        case .key(let key): key.key.first != UInt8(ascii: "/") || key.consul != nil
        case .consulNode, .consulSession, .drain, .policy, .record: true
        case .definition, .directory: false
        }
    }

    func send(_ entry: TransferEntry) async throws(UserError) -> HTTPReply {
        switch entry.kind {
        case .definition(let service, let text):
            let path = "/api/v1/definitions/\(PercentEncoding.part(service))"
            return try await server.send(.PUT, path, type: Self.json, body: text)
        case .directory(let path):
            let reply = try await putV2(path, form: "dir=true", entry.lease)
            // The directory exists already, for example because its keys were imported.
            guard reply.status == 403 else { return reply }
            return try await putV2(path, form: "dir=true&prevExist=true", entry.lease)
        case .instance where !hasTransferAPI:
            let body = (entry.body ?? .null).serialized()
            return try await server.send(.POST, "/api/v1/instances", type: Self.json, body: body)
        case .key(let key) where !hasTransferAPI:
            return try await putV2(key.key, form: "value=" + Self.encoded(key.value), entry.lease)
        case .instance, .key, .consulNode, .consulSession, .drain, .policy, .record:
            return try await server.send(.POST, TransferAPI.importPath, type: Self.json, body: entry.line)
        }
    }

    private func putV2(_ key: [UInt8], form: String, _ lease: TransferEntry.Lease) async throws(UserError) -> HTTPReply
    {
        let parts = key.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        var form = form
        if case .seconds(let seconds) = lease { form += "&ttl=\(seconds)" }
        return try await server.send(
            .PUT, "/v2/keys" + parts.map { Self.encoded(Array($0)) }.joined(separator: "/"),
            type: "application/x-www-form-urlencoded", body: Array(form.utf8))
    }

    private static func encoded(_ bytes: [UInt8]) -> String {
        String(decoding: PercentText.encode(bytes, where: PercentText.isUnreserved), as: UTF8.self)
    }
}
