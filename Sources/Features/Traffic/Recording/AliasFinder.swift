import DNSServer
import DNSWire
import RegistryStore

/// Finds the names in our zones that a name leads to, through CNAMEs and through instances whose host is a name.
struct AliasFinder {
    /// The most instances that are read at one name, and the most names that are returned.
    private static let limit: Int = 16

    let view: DNSView
    let deadlines: LeaseDeadlines

    /// Returns the nearest targets first. All names are lowercased, and in wire format.
    func targets(of name: [UInt8]) -> [[UInt8]] {
        view.withEpoch {
            let inputs = LookupInputs(client: .unspecified, deadlines: deadlines, now: 0, unixSeconds: 0)
            var lookup = Lookup(queryName: name, type: .a, tenant: view.domains.tenant(ofName: name), inputs: inputs)
            let resolver: Resolver = view.resolver(view.base, &lookup)
            var (names, next): ([[UInt8]], Int) = ([name], 0)
            while next < names.count, names.count <= Self.limit {
                for target in directTargets(of: names[next], resolver).map(TreeName.folded)
                where !names.contains(target) {
                    // The client has to resolve another tenant's name itself.
                    guard resolver.zone(of: target) != nil, view.domains.mayShow(target, lookup.tenant) else {
                        continue
                    }
                    names.append(target)
                }
                next += 1
            }
            return Array(names.dropFirst().prefix(Self.limit))
        } ?? []
    }

    private func directTargets(of name: [UInt8], _ resolver: Resolver) -> [[UInt8]] {
        let registered: [UInt8]? = resolver.servedZone(of: name)?.authority.scheme?
            .registryName(for: name, in: view.domains)
        guard let location = resolver.location(of: registered ?? name) else { return [] }
        if let file = location.file, let alias = file[.cname] { return [file.zone.rdata(alias, 0)] }
        if let alias = location.dynamic?.alias { return [alias.rdata] }
        guard let node = location.node else { return [] }
        let members: [ViewTree.Found] = view.readTree { tree in
            tree.walkCost(below: node) > Self.limit ? [] : tree.members(below: node)?.elements ?? []
        }
        return members.compactMap {
            if case .name(let host)? = $0.entry.host { TreeName.make(text: host) } else { nil }
        }
    }
}
