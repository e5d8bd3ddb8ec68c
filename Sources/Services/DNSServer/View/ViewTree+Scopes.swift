package import RegistryStore

/// Services, Kubernetes namespaces and tags share one name space. This decides which of them a name means: a service
/// wins over a Kubernetes namespace, and both win over a tag. Names further down are not affected, and neither are the
/// etcd keys in a name's subtree, unless they are confined (`ViewTree+ConfinedKeys`).
extension ViewTree {
    /// The entries that a name returns.
    package struct Scope: Equatable, Sendable {
        /// The root of their subtree. It differs from the name's own node if a tag has the exact spelling of a name
        /// that is derived from a service's: the tag `redis` and the service `REDIS`.
        package let top: Index
        package var hidden = Hidden.nothing
        package var hiddenKeys = HiddenKeys.none
        /// Whether changes outside the name's own subtree can change the result.
        package var dependsOnOthers = false
        /// Whether the scope is limited to the entries that belong to `top` itself. See `isOwn(_:at:of:)`.
        var isOwnOnly = false
        /// Whether the name's own records are the reason why it hides a tag's entries.
        package var isOverridden = false

        /// Whether the name returns its whole subtree.
        var hidesNothing: Bool { hidden == .nothing && hiddenKeys == .none }
    }

    /// Narrows a name's scope for one lookup.
    package struct MemberFilter: Sendable {
        /// Omits the registrations that belong to the names below it (`--subtree-answers false`).
        package var isOwnOnly: Bool
        /// Omits the registrations that are there because of a tag. See `NameLocation.overridesTags(for:)`.
        package var omitsTags: Bool

        package init(isOwnOnly: Bool = false, omitsTags: Bool = false) {
            self.isOwnOnly = isOwnOnly
            self.omitsTags = omitsTags
        }
    }

    /// The entries of a subtree that a name does not return.
    package enum Hidden: Sendable {
        case nothing
        case tags
        case tagsAndNamespaces
        /// The name is only derived from the subtree's, and a service without healthy instances has reserved it.
        case everything

        package func includes(_ role: NameRole) -> Bool {
            switch self {
            case .nothing: false
            case .tags: role == .tag
            case .tagsAndNamespaces: role != .own
            case .everything: true
            }
        }
    }

    /// Returns the entries that a query for the name of `node` selects.
    ///
    /// - Parameter index: the index that `node` leads to.
    func scope(of node: NameNode, at index: Index) -> Scope {
        var byRole = scopeByRole(of: node, at: index)
        guard !confined.counts.isEmpty, byRole.hidden != .everything else { return byRole }
        if hasConfinedKeys(at: byRole.top), isGenerated(node.name) {
            byRole.hiddenKeys = .allAndOwn
            return byRole
        }
        var scope = hidingConfinedKeys(in: byRole)
        guard scope.hiddenKeys != .none, memberCount(in: scope) == 0,
            !reserved.contains(Reservation(.service, node.name))
        else { return scope }
        // A directory of confined keys must not take a name that is derived from another service's either.
        let claimants = claimants(of: node.name).lazy.compactMap { claimant in
            self[claimant].published.map { hidingConfinedKeys(in: scopeByRole(of: $0, at: claimant)) }
        }
        scope = claimants.first { memberCount(in: $0) > 0 } ?? scope
        scope.dependsOnOthers = true
        return scope
    }

    private func scopeByRole(of node: NameNode, at index: Index) -> Scope {
        let counts = counts(below: index)
        guard counts.qualified > 0 || node.isDerived else { return Scope(top: index) }
        let name = node.name
        let isExact = reserved.contains(Reservation(.service, name))
        if isExact, node.isDerived { return Scope(top: index, hidden: .everything) }
        guard counts.qualified > 0 else { return Scope(top: index) }
        let names = node.isDerived ? [name, self.name(of: index)] : [name]
        if names.contains(where: { reserved.covers(Reservation(.service, $0)) }) {
            let own = Scope(top: index, hidden: .tagsAndNamespaces)
            if isExact || memberCount(in: own) > 0 { return own }
            let claimants = claimants(of: name).lazy.map { Scope(top: $0, hidden: own.hidden) }
            var scope = claimants.first { memberCount(in: $0) > 0 } ?? own
            scope.dependsOnOthers = true
            return scope
        }
        // `ID.SERVICE` can be spelled like `SERVICE.TAG`, and an SRV target must resolve to its instance alone.
        let isTaken =
            names.contains { reserved.covers(Reservation(.namespace, $0)) }
            || self[index].leaf.entries.contains { $0.instance != nil }
        return Scope(top: index, hidden: isTaken && counts.tagged > 0 ? .tags : .nothing)
    }

    /// Nil if the name has been removed.
    package func scope(of node: NameNode, filter: MemberFilter = MemberFilter()) -> Scope? {
        guard var scope = index(of: node).map({ scope(of: node, at: $0) }) else { return nil }
        scope.isOwnOnly = filter.isOwnOnly
        if filter.omitsTags {
            scope.isOverridden = scope.hidesNothing
            if scope.hiddenKeys != .allAndOwn { scope.hiddenKeys = .all }
            if scope.hidden == .nothing { scope.hidden = .tags }
        }
        return scope
    }

    /// Whether a scope hides an entry of its subtree, which is at `index`.
    package func hides(_ entry: Entry, at index: Index, in scope: Scope) -> Bool {
        scope.hidden != .nothing && scope.hidden.includes(entryNames.role(of: entry, at: name(of: index)))
            || hidesKey(entry, at: index, in: scope)
    }

    /// Unlike `memberCount(in:)`, this also considers the roles of the entries at the name itself.
    func hasMembers(in scope: Scope) -> Bool {
        // The count has already omitted the confined keys.
        memberCount(in: scope)
            > self[scope.top].leaf.entries.count {
                hides($0, at: scope.top, in: scope) && !hidesKey($0, at: scope.top, in: scope)
            }
    }

    /// The number of entries in a scope.
    func memberCount(in scope: Scope) -> Int {
        let total = members(of: scope.top) - hiddenKeyCount(in: scope)
        switch scope.hidden {
        case .nothing: return total
        case .tags: return total - Int(counts(below: scope.top).tagged)
        case .tagsAndNamespaces: return total - counts(below: scope.top).qualified
        case .everything: return 0
        }
    }

    /// Whether all entries below a node are hidden, so that a walk can skip its children.
    func hidesAll(below index: Index, _ hidden: Hidden) -> Bool {
        hidden != .nothing && memberCount(in: Scope(top: index, hidden: hidden)) <= self[index].leaf.count
    }

    /// Invalidates the responses for names that have become reserved or free. Returns whether there are any such names.
    mutating func reservationsDidChange(_ names: [[UInt8]]) -> Bool {
        changeLog?.names.formUnion(names)
        for name in names {
            invalidate(ChangeScope(name: name))
            if let node = self.names.node(of: name), node.isDerived || counts(below: node.number).qualified > 0 {
                dropAnswers(from: node.number)
            }
        }
        return !names.isEmpty
    }
}
