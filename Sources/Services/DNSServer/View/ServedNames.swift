import DNSWire
package import RegistryStore
import Synchronization

/// Reports the DNS names under which registrations are served, for display.
package struct ServedNames: Sendable {
    let view: DNSView

    package init(_ view: DNSView) { self.view = view }

    /// Whether a namespace has a domain.
    package func isServed(_ namespace: Namespace) -> Bool {
        view.read { $0.names.domains.number(of: namespace) != nil }
    }

    /// Returns the names that currently resolve to an entry, without trailing dots. For each path to the entry, the
    /// shared name precedes its own. Empty if the entry is not served.
    package func of(_ entry: Entry) -> [String] {
        let ownOnly = !view.configuration.subtreeAnswers
        return text(view.read { $0.servedNames(of: entry, ownOnly: ownOnly) })
    }

    /// Returns the names that resolve to all instances of a service. Empty if its namespace has no domain.
    package func of(service: String, in namespace: Namespace = .default) -> [String] {
        text(view.read { $0.servedNames(ofService: service, in: namespace) })
    }

    /// The instances that have local results at the moment.
    package var withheld: WithheldInstances { view.withheld.withLock { $0 } }

    /// Changes whenever any name may have changed. It takes no lock.
    package var version: UInt64 { view.changeCount }

    /// Returns true only if each entry resolves as `SERVICE.DOMAIN`, or its namespace has no domain. It is much faster
    /// than listing their names.
    ///
    /// - Parameter mayWait: If false, the result is also false when a lock is busy.
    package func areUsual(for entries: [Entry], mayWait: Bool) -> Bool {
        view.read(mayWait: mayWait) { state in
            var confirmed: (service: String, name: [UInt8]) = ("", [])
            for entry in entries where !state.hasUsualName(entry, confirmed: &confirmed) { return false }
            return true
        } ?? false
    }

    /// Formats the names, and omits the repeated ones.
    private func text(_ names: [[UInt8]]) -> [String] {
        var known: Set<[UInt8]> = []
        return names.filter { known.insert($0).inserted }.compactMap { try? OwnerName(wire: $0).textWithoutFinalDot }
    }
}

extension ViewState {
    fileprivate func servedNames(of entry: Entry, ownOnly: Bool) -> [[UInt8]] {
        var found: [[UInt8]] = []
        for name in serves(entry) ? names.possibleNames(of: entry) : [] {
            guard let index = tree.exactNode(of: name), tree[index].leaf.contains(entry) else { continue }
            if let above = TreeName.parent(of: name), !names.domains.isDomain(above),
                !ownOnly || tree.isOwn(entry, at: index, of: tree.parent(of: index)),
                !tree.hidesKey(entry, at: index, in: tree.hidingConfinedKeys(in: .init(top: tree.parent(of: index))))
            {
                add(above, for: names.role(of: entry, at: name), to: &found)
            }
            // Clients that wrote a key query it by its literal name.
            if entry.storedValue != nil, tree.derivedNames.isQueryable(name) { add(queried: name, to: &found) }
            add(name, for: names.role(of: entry, at: name), to: &found)
        }
        return found
    }

    /// - Parameter confirmed: The last service that was found to resolve, with its name in the tree.
    fileprivate func hasUsualName(_ entry: Entry, confirmed: inout (service: String, name: [UInt8])) -> Bool {
        guard let tenant = names.domains.number(of: entry.namespace) else { return true }
        guard serves(entry), entry.derivedIdentity == nil, let instance = entry.instance,
            let name = names.name(instance.id, instance.service, nil, under: names.domains.tenants[tenant].domain.wire),
            let index = tree.exactNode(of: name), tree[index].leaf.contains(entry),
            let above = TreeName.parent(of: name)
        else { return false }
        if above == confirmed.name, instance.service == confirmed.service { return true }
        var found: [[UInt8]] = []
        if !names.domains.isDomain(above) { add(above, to: &found) }
        let prefix: String = instance.service.lowercased() + "."
        guard found.contains(where: { (try? OwnerName(wire: $0).textWithoutFinalDot.hasPrefix(prefix)) == true }) else {
            return false
        }
        confirmed = (instance.service, above)
        return true
    }

    fileprivate func servedNames(ofService service: String, in namespace: Namespace) -> [[UInt8]] {
        guard let tenant = names.domains.number(of: namespace) else { return [] }
        let label = TreeLabel.make(service)
        guard !label.isEmpty else { return [] }
        let name = TreeName.join([label], under: names.domains.tenants[tenant].domain.wire)
        var found: [[UInt8]] = []
        // The name may be another tenant's domain.
        if names.domains.mayHave(tenant, name) { add(name, to: &found) }
        return found
    }

    /// Adds the names that return the entries which have a role at or below a name of the tree.
    private func add(_ name: [UInt8], for role: NameRole = .own, to found: inout [[UInt8]]) {
        guard let index = tree.exactNode(of: name) else { return }
        // A service keeps its derived name even if a tag has that exact spelling.
        let plain = tree.derivedNames.kind(of: name) == .host ? nil : tree.derivedNames.plain(name)
        for case let shown? in [plain, tree.names.plainName(of: name), tree.names.hostName(of: name)] {
            let queried = TreeName.folded(shown)
            guard let scope = tree.table.find(queried).flatMap({ tree.scope(of: $0) }), scope.top == index,
                !scope.hidden.includes(role), tree.memberCount(in: scope) > 0
            else { continue }
            if role == .tag, hasExplicitAddress(queried) { continue }
            add(queried: queried, to: &found)
        }
    }

    private func hasExplicitAddress(_ name: [UInt8]) -> Bool {
        let file = zones.zone(containing: name, tree.table)?.find(name, tree.table)
        return zones.hosts?.contains(name) == true
            || NameLocation(file: file, dynamic: tree.dynamic[name]).overridesTags(for: Resolver.addressTypes)
    }

    private func add(queried name: [UInt8], to found: inout [[UInt8]]) {
        if zones.number(of: name, tree.table) != nil { found.append(name) }
    }
}
