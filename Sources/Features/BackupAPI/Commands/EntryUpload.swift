import APISupport
import Basics
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import Settings

/// Sends one entry of an export file to a server.
struct EntryUpload: Sendable {
    var server: PinnedServer
    /// False for a server without the import route.
    let isLossless: Bool

    private static let json = "application/json"

    /// Why the server would reject the entry, as far as the client can tell without sending it.
    func rejectionReason(of entry: SavedEntry, isDryRun: Bool) -> String? {
        if !isLossless, Self.needsImportRoute(entry) {
            return "the server is too old to store every field of this entry; upgrade the server"
        }
        return isDryRun ? entry.validationFailure(isLossless: isLossless) : nil
    }

    private static func needsImportRoute(_ entry: SavedEntry) -> Bool {
        switch entry.kind {
        case .instance(_, let details): details != nil || !entry.checks.isEmpty
        case .key(let key): key.key.first != UInt8(ascii: "/") || key.consul != nil
        case .apiRecord, .drain, .policy, .record: true
        case .definition, .directory: false
        }
    }

    /// Returns why the server refused the entry, or nil if it accepted it. Throws if the import cannot continue.
    func send(_ entry: SavedEntry) async throws(UserError) -> String? {
        var status: Int?
        do throws(UserError) {
            let reply: HTTPReply = try await request(entry)
            status = reply.status
            try server.accept(reply)
            return nil
        } catch {
            // An authentication failure or an unavailable server would affect every later entry too.
            if let status, status != 401, status != 503 { return error.why }
            throw error.with(remedy: "\(error.remedy), then run the same command again to resume")
        }
    }

    private func request(_ entry: SavedEntry) async throws(UserError) -> HTTPReply {
        switch entry.kind {
        case .definition(let service, let text):
            let path = "/api/v1/definitions/\(PercentEncoding.part(service))"
            return try await server.send(.PUT, path, type: Self.json, body: text)
        case .directory(let path):
            var form: String = "dir=true"
            if let services = entry.scopedServices {
                let list: [UInt8] = JSONValue.array(services.map(JSONValue.string)).serialized()
                form += "&\(DirectoryMarker.servicesField)=\(Self.encoded(list))"
            }
            let reply = try await putV2(path, form: form, entry.lease)
            // The directory exists already, for example because its keys were imported.
            guard reply.status == 403 else { return reply }
            return try await putV2(path, form: form + "&prevExist=true", entry.lease)
        case .instance where !isLossless:
            let body = (entry.body ?? .null).serialized()
            return try await server.send(.POST, "/api/v1/instances", type: Self.json, body: body)
        case .key(let key) where !isLossless:
            return try await putV2(key.key, form: "value=" + Self.encoded(key.value), entry.lease)
        case .instance, .key, .apiRecord, .drain, .policy, .record:
            return try await server.send(.POST, BackupAPI.importPath, type: Self.json, body: entry.line)
        }
    }

    private func putV2(_ key: [UInt8], form: String, _ lease: SavedEntry.Lease) async throws(UserError) -> HTTPReply {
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
