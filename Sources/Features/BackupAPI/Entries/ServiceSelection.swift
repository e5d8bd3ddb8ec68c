import APISupport
import HTTPServer
import RegistryStore

/// Selects the entries of one service from a backup, for `regdns restore --service`.
///
/// Only the server knows which keys are SkyDNS keys, so this includes every key that could be one of the service's.
struct ServiceSelection: Sendable {
    let service: String
    private var instanceIDs: Set<String> = []
    private var consulNodes: Set<String> = []

    /// - Parameter entries: The entries of one namespace of the backup.
    init(_ service: String, in entries: some Sequence<SavedEntry>) {
        self.service = service
        for entry in entries where entry.id.kind == .instance && entry.id.isNamed(after: service) {
            guard case .instance(_, let details) = entry.kind, let id = entry.claimedID else { continue }
            instanceIDs.insert(id)
            if details?.origin == StoredAPI.consul.origin { consulNodes.insert(NodeServiceID.node(of: id)) }
        }
    }

    func includes(_ entry: SavedEntry) -> Bool {
        switch entry.kind {
        case .instance, .definition, .policy: return entry.id.isNamed(after: service)
        case .drain(let record):
            guard case .instance(let id) = record.target else { return false }
            return (record.owner ?? record.service)?.isExactly(service) ?? instanceIDs.contains(id)
        case .apiRecord(let kind, _): return kind == .consulNode && consulNodes.contains(entry.id.displayName)
        case .key(let key):
            guard StoredAPI.owner(ofKey: key.key) == nil, let value = try? SkyDNSMessage.decode(key.value) else {
                return false
            }
            let segments: [String] = key.key.split(separator: UInt8(ascii: "/")).suffix(2).map { KeyLayout.decode($0) }
            return value.instance?.service.isExactly(service) ?? segments.contains(service)
        case .directory, .record: return false
        }
    }
}

extension EntryID {
    /// Whether this is an instance, the definition or the policy of a service.
    func isNamed(after service: String) -> Bool {
        switch kind {
        case .instance, .definition: name.elementsEqual(service.utf8)
        case .policy: name.elementsEqual(service.lowercased().utf8)
        default: false
        }
    }
}
