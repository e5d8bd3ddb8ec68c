import DNSWire
package import RegistryStore

/// Why an entry is at a name of the tree.
package enum NameRole {
    /// `ID.SERVICE.DOMAIN`, or the name that an etcd key spells.
    case own
    /// `ID.SERVICE.TAG.DOMAIN`
    case tag
    /// `ID.SERVICE.NAMESPACE.DOMAIN`, for a Kubernetes namespace.
    case namespace
}

/// Counts of the entries below a name, so that a query can decide what to return without visiting all of them.
struct MemberCounts: Equatable {
    /// Entries in the role `.tag`.
    private(set) var tagged: UInt32 = 0
    /// Entries in the role `.namespace`.
    private(set) var namespaced: UInt32 = 0
    /// Entries with an explicit SRV weight.
    private(set) var weighted: UInt32 = 0

    init() {}

    /// The counts of a single entry.
    init(role: NameRole, hasExplicitWeight: Bool) {
        tagged = role == .tag ? 1 : 0
        namespaced = role == .namespace ? 1 : 0
        weighted = hasExplicitWeight ? 1 : 0
    }

    /// Entries that are there because of a tag or a Kubernetes namespace.
    var qualified: Int { Int(tagged) + Int(namespaced) }

    mutating func add(_ other: MemberCounts) {
        tagged &+= other.tagged
        namespaced &+= other.namespaced
        weighted &+= other.weighted
    }

    mutating func subtract(_ other: MemberCounts) {
        tagged &-= other.tagged
        namespaced &-= other.namespaced
        weighted &-= other.weighted
    }
}

extension EntryNames {
    /// Returns why an entry is at a name.
    ///
    /// - Parameter name: one of the entry's names; evaluated only if the entry can have more than one role.
    package func role(of entry: Entry, at name: @autoclosure () -> [UInt8]) -> NameRole {
        guard let instance = entry.instance, !instance.tags.isEmpty || instance.extra != nil,
            let tenant = domains.number(of: entry.namespace)
        else { return .own }
        let name = name()
        // Only a name with three labels before the domain can contain a tag or a Kubernetes namespace.
        guard TreeName.labelCount(name) == TreeName.labelCount(domains.tenants[tenant].domain.wire) + 3,
            entry.storedValue == nil || layout.ownerName(ofKey: entry.key) != name
        else { return .own }
        guard let namespace = instance.kubernetesNamespace else { return .tag }
        return TreeName.labels(of: name)[2].elementsEqual(TreeLabel.make(namespace)) ? .namespace : .tag
    }

    /// What an entry at one of its names adds to the counts of the names above.
    func counts(of entry: Entry, at name: @autoclosure () -> [UInt8]) -> MemberCounts {
        MemberCounts(
            role: role(of: entry, at: name()), hasExplicitWeight: entry.registration?.hasExplicitWeight == true)
    }
}
