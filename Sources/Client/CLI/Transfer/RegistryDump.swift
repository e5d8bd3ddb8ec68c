import JSON
import RegistryStore
import Settings
import Transfer

/// Reads all entries that a server holds for one namespace.
struct RegistryDump {
    private let api: APIClient
    private let server: PinnedServer
    /// Whether to include instances discovered by sources such as Docker.
    private let includesSources: Bool

    init(_ api: APIClient, _ server: PinnedServer, includesSources: Bool = false) {
        self.api = api
        self.server = server
        self.includesSources = includesSources
    }

    /// Passes each entry to `handle`.
    ///
    /// - Returns: False if the server predates `TransferAPI`. The entries are then limited to what its other APIs show.
    func run(_ handle: (TransferEntry) async throws -> Void) async throws -> Bool {
        var isComplete = false
        let hasTransferAPI = try await server.lines(TransferAPI.exportPath + "?sources=\(includesSources)") { line in
            isComplete = line == TransferAPI.endLine
            guard !isComplete else { return }
            let entry: TransferEntry
            do throws(TransferEntry.ParseError) {
                entry = try TransferEntry(line: line)
            } catch {
                throw UserError(.refused, what: "an entry from the server", why: error.why, remedy: Self.sameVersion)
            }
            try await handle(entry)
        }
        if !hasTransferAPI {
            try await readOtherAPIs(handle)
        } else if !isComplete {
            throw UserError(
                .refused, what: "the server", why: "ended the response before the last entry",
                remedy: "check the server's log and try again")
        }
        return hasTransferAPI
    }

    private static let sameVersion = "use the same version of regdns as the server"

    /// Reads definitions, then instances by service, then the keys that are not instances.
    private func readOtherAPIs(_ handle: (TransferEntry) async throws -> Void) async throws {
        for (service, definition) in try await api.definitions() {
            try await handle(TransferEntry(kind: .definition(service: service, text: definition.serialized())))
        }
        // The full lease lengths of instances that were written as etcd keys. These are exported as keys below.
        var leases: [String: Int64] = [:]
        // The identities of all other instances, so that their copies in the etcd API can be skipped.
        var known: Set<Int> = []
        try await server.objects(Self.instances, fallbackPath: Self.legacyInstancesPath, .within(1)) { record in
            let source = record.member("source")?.stringValue
            if let key = record.member("key")?.stringValue, source == nil || source == SkyDNSMessage.etcdOrigin {
                if let seconds = record.member("ttl")?.int64Value { leases[key] = seconds }
                return
            }
            let lease = TransferEntry.Lease(seconds: record.member("ttl")?.int64Value)
            guard let id = record.member("id")?.stringValue,
                let entry = try? TransferEntry(instance: record, id: id, details: nil, lease: lease)
            else { return }
            known.insert(entry.fingerprint.identity)
            // The `source` of a discovered instance contains `@`.
            if includesSources || source?.contains("@") != true { try await handle(entry) }
        }
        try await server.objects("/v2/keys/?recursive=true", .innermost) { node in
            guard let key = node.member("key")?.stringValue, let value = node.member("value")?.stringValue,
                !Self.isInstance(value, known)
            else { return }
            let seconds = leases[key] ?? node.member("ttl")?.int64Value
            let pair = TransferEntry.Key(key: Array(key.utf8), value: Array(value.utf8))
            try await handle(TransferEntry(kind: .key(pair), lease: .init(seconds: seconds)))
        }
    }

    private static let legacyInstancesPath = "/api/v1/instances?status=ALL"
    private static let instances =
        legacyInstancesPath
        + "&fields=service_name,ttl,status,metadata,tags,priority,weight,text,ttl_answer,key,source"

    /// Returns whether a key's value represents an instance that has already been read.
    private static func isInstance(_ value: String, _ known: Set<Int>) -> Bool {
        // The prefix check avoids parsing most other values.
        guard value.hasPrefix("{"), let json = try? JSONValue.parse(Array(value.utf8)) else { return false }
        // With an etcd store, each tag has its own alias key.
        if json.member("alias_of") != nil { return true }
        guard let service = json.member("service")?.stringValue, let id = json.member("id")?.stringValue else {
            return false
        }
        return known.contains(TransferEntry.identity(service: service, id: id))
    }
}
