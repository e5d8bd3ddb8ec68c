import DNSServer
import DNSWire

/// Finds the conflicts between zone files and the registry, for reporting.
extension DNSView {
    /// Whether the registry supplies the names of a zone. Its file then cannot be served as a pre-signed zone.
    func isRegistryZone(_ apex: OwnerName) -> Bool {
        domains.isDomain(apex.wire) || configuration.nameScheme(of: apex.wire) != nil
    }

    /// Returns a registered name that a pre-signed zone hides, or an ancestor of one.
    func hiddenName(in zone: ServedZone) -> OwnerName? {
        let (zones, apex) = (base.zones, zone.authority.apex)
        let number = zones.number(of: apex, table)
        func search(_ node: NameNode, _ tree: inout ViewTree) -> [UInt8]? {
            let name = node.name
            guard zones.number(of: name, table) == number else { return nil }
            // The apex and the ancestors of other zones may be in the tree only because of the names below them.
            guard name == apex || zones.isAboveZone(name) else { return name }
            if tree.isLeaf(node) { return name }
            for child in tree.children(of: node).elements {
                if let found = search(child, &tree) { return found }
            }
            return nil
        }
        let found = readTree { tree in table.find(apex).flatMap { search($0, &tree) } }
        return found.flatMap { try? OwnerName(wire: $0) }
    }

    /// Returns a name that has both a CNAME in `zone` and a registration, if there is one.
    func conflict(of zone: ServedZone) -> OwnerName? {
        let aliases = zone.aliases
        for start in stride(from: 0, to: aliases.count, by: Self.namesPerLock) {
            let part = aliases[start..<min(start + Self.namesPerLock, aliases.count)]
            let found = readTree { tree in
                part.first { name in tree.exactNode(of: name).map { !tree[$0].leaf.isEmpty } ?? false }
            }
            if let found { return try? OwnerName(wire: found) }
        }
        return nil
    }

    /// The number of names checked per acquisition of the lock.
    private static let namesPerLock = 256
}
