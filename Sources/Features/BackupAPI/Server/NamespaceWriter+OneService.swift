import APISupport
import Basics
import HTTPServer
import RegistryStore

/// Limits a restore to one service.
extension NamespaceWriter {
    /// Returns why an operation must be skipped, or nil if it concerns only `service` or that is not set.
    ///
    /// - Parameter saved: The entry to write, or nil for a delete.
    func exclusion(of id: EntryID, writing saved: SavedEntry?) -> String? {
        guard let service else { return nil }
        let foreign: String = "it is not part of the service"
        var affected: [Entry?] = [saved?.claimedID.flatMap { registry.entry(namespace: tenant, id: $0) }]
        switch id.kind {
        case .instance, .definition, .policy: guard id.isNamed(after: service) else { return foreign }
        case .key:
            let current: Entry? = registry.entry(namespace: tenant, key: id.name)
            var owner: String? = current?.indexedService
            if case .key(let key)? = saved?.kind {
                owner = registry.reader.service(of: key.value, key: key.key, in: tenant)
            }
            guard owner?.isExactly(service) == true else { return foreign }
            affected.append(current)
        case .drain:
            guard case .instance(let instance)? = DrainRecord.Target(entryName: id.name) else { return foreign }
            affected.append(registry.entry(namespace: tenant, id: instance))
        // The client sends only the missing nodes of the service's instances.
        case .consulNode where saved != nil:
            return ScopedAccess.current == nil ? nil : "a scoped token cannot restore a node"
        case .consulNode, .consulSession, .directory, .record: return foreign
        }
        let other: String? = affected.compactMap { $0?.indexedService }.first { !$0.isExactly(service) }
        return other.map { "its ID now belongs to the service \(PlainText.quoted($0))" }
    }
}
