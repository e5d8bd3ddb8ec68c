import CommandSupport
import JSON
import RegistryStore
import Settings

extension BackupClient {
    /// Reads what a server without the export route shows through its other APIs: definitions, then instances by
    /// service, then the keys that are not instances.
    func readOtherAPIs(includesSources: Bool, _ handle: (SavedEntry) async throws -> Void) async throws {
        for (service, definition) in try await server.api.definitions() {
            try await handle(SavedEntry(kind: .definition(service: service, text: definition.serialized())))
        }
        // The full lease lengths of instances that were written as etcd keys. These are exported as keys below.
        var leases: [String: Int64] = [:]
        // The hashed IDs of all other instances, so that their copies in the etcd API can be skipped.
        var known: Set<Int> = []
        try await server.objects(Self.instances, fallbackPath: Self.legacyInstancesPath, .within(1)) { record in
            let source = record.member("source")?.stringValue
            if let key = record.member("key")?.stringValue, source == nil || source == SkyDNSMessage.etcdOrigin {
                if let seconds = record.member("ttl")?.int64Value { leases[key] = seconds }
                return
            }
            let lease = SavedEntry.Lease(seconds: record.member("ttl")?.int64Value)
            guard let id = record.member("id")?.stringValue,
                let entry = try? SavedEntry(instance: record, id: id, details: nil, lease: lease)
            else { return }
            known.insert(entry.id.hashValue)
            // The `source` of a discovered instance contains `@`.
            if includesSources || source?.contains("@") != true { try await handle(entry) }
        }
        try await server.objects("/v2/keys/?recursive=true", .innermost) { node in
            guard let key = node.member("key")?.stringValue, let value = node.member("value")?.stringValue,
                !Self.isInstance(value, known)
            else { return }
            let seconds = leases[key] ?? node.member("ttl")?.int64Value
            let pair = SavedEntry.Key(key: Array(key.utf8), value: Array(value.utf8))
            try await handle(SavedEntry(kind: .key(pair), lease: .init(seconds: seconds)))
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
        return known.contains(EntryID(.instance, service, instance: id).hashValue)
    }
}
