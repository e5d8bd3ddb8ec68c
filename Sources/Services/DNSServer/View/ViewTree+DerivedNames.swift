/// Assigns derived names to nodes. A node with exactly that name always wins. Otherwise the first claimant does, in an
/// order that is independent of arrival time so that all servers in a cluster agree.
///
/// Each name is assigned independently of its ancestors and descendants, so a change costs O(depth). An assigned name
/// has its own `NameNode` in the table, which points to the claimant's node. For most names, that is the only
/// record of the claim.
extension ViewTree {
    /// The nodes that claim one derived name.
    struct Claim {
        /// The claimants, best first.
        fileprivate(set) var claimants: [Claimant] = []
        /// The table entry for the derived name, or nil while a node has exactly that name.
        fileprivate(set) var derivedNode: NameNode?
    }

    struct Claimant {
        /// See `DerivedNames.claimed(by:)`.
        let rank: UInt8
        let index: Index
    }

    /// Returns the child of `parent` with the given exact or derived label.
    func child(of parent: Index, _ label: [UInt8]) -> Index? {
        let name = name(of: parent)
        if let child = exactNode(of: TreeName.join([label], under: name)) {
            return self.parent(of: child) == parent ? child : nil
        }
        guard let plain = derivedNames.plain(name), let queried = TreeName.make(labels: [label], under: plain) else {
            return nil
        }
        return index(of: queried).flatMap { self.parent(of: $0) == parent ? $0 : nil }
    }

    // MARK: Claims

    /// Returns the nodes that claim a derived name, best first.
    package func claimants(of name: [UInt8]) -> [Index] {
        if let claim = claims[name] { return claim.claimants.map(\.index) }
        return table.find(name).flatMap { $0.isDerived ? [$0.number] : nil } ?? []
    }

    /// The memory of `claims` and the fallback names, rounded up from measurements. The store cannot predict it.
    var conflictBytes: Int { claims.count * 320 + fallbackCount * 250 }

    /// Returns a name followed by those derived from it, and its host name form.
    func family(of name: NewName) -> (members: [NameFamily.Member], host: [UInt8]?) {
        guard name.kind != .host else { return ([.init(name: name, flags: NameNode.Flag.host)], nil) }
        let original: [UInt8] = name.name
        let forms: DerivedNames.Forms = derivedNames.forms(of: original)
        let derived: [NameFamily.Member] = derivedNames.claimed(by: original, forms).map {
            .init(name: names.make($0.name), flags: NameNode.Flag.derived | UInt16($0.rank) << NameNode.Flag.rankShift)
        }
        return ([.init(name: name)] + derived, forms.host)
    }

    /// Claims the derived names of a new node.
    mutating func claimNames(_ members: ArraySlice<NameFamily.Member>, of index: Index, host: [UInt8]?) {
        for (member, node) in zip(members, NameFamily(self[index].published).derived) {
            guard table.find(member.name)?.isPlaceholder ?? true else {
                claim(member.name.name, Claimant(rank: node.rank, index: index))
                continue
            }
            table.insert(node, member.name.hash, &retired, epochs)
            removePlaceholder(member.name.name)
        }
        ensureHostName(of: index, host: host)
    }

    /// Adds the claim of a table entry to `claims`, if it is a derived name. Call this before another node wants the
    /// name.
    mutating func recordClaim(of node: NameNode) {
        guard node.isDerived, case let name = node.name, claims[name] == nil else { return }
        claims[name] = Claim(claimants: [Claimant(rank: node.rank, index: node.number)], derivedNode: node)
    }

    /// Releases everything that `claimNames` claimed.
    mutating func releaseNames(of index: Index) {
        for node in NameFamily(self[index].published).derived {
            let name: [UInt8] = node.name
            guard claims[name] == nil else {
                release(name, Claimant(rank: node.rank, index: index))
                continue
            }
            addPlaceholder(name)
            unassign(node)
        }
        guard hasFallbackName(index), let fallbackName = derivedNames.fallbackName(name(of: index)) else { return }
        release(fallbackName, Claimant(rank: 0, index: index))
        setFallbackName(of: index, false)
    }

    /// Gives a node a fallback host name if another node has its regular one, so that SRV and PTR targets resolve to
    /// it. The fallback is permanent because clients may have cached it.
    private mutating func ensureHostName(of index: Index, host: [UInt8]?) {
        guard !hasFallbackName(index), let host, self.index(of: host) != index,
            let fallbackName = derivedNames.fallbackName(name(of: index))
        else { return }
        setFallbackName(of: index, true)
        claim(fallbackName, Claimant(rank: 0, index: index))
    }

    private mutating func claim(_ name: [UInt8], _ claimant: Claimant) {
        if let holder = table.find(name) { recordClaim(of: holder) }
        if let slot = claims.index(forKey: name) {
            let position: Int = position(of: claimant, in: claims.values[slot].claimants)
            guard claims.values[slot].claimants.dropFirst(position).first?.index != claimant.index else { return }
            claims.values[slot].claimants.insert(claimant, at: position)
        } else {
            claims[name] = Claim(claimants: [claimant])
        }
        assignToBestClaimant(name, hasExactNode: exactNode(of: name) != nil)
    }

    private mutating func release(_ name: [UInt8], _ claimant: Claimant) {
        guard var claimants = claims[name]?.claimants else { return }
        let position = position(of: claimant, in: claimants)
        guard position < claimants.count, claimants[position].index == claimant.index else { return }
        claims[name]?.claimants = []
        claimants.remove(at: position)
        claims[name]?.claimants = claimants
        assignToBestClaimant(name, hasExactNode: exactNode(of: name) != nil, leaving: claimant.index)
        if claimants.isEmpty { claims[name] = nil }
    }

    /// Returns the index of the first claimant that does not precede `claimant`.
    private func position(of claimant: Claimant, in claimants: [Claimant]) -> Int {
        guard !claimants.isEmpty else { return 0 }
        let name = name(of: claimant.index)
        var low = 0
        var high = claimants.count
        while low < high {
            let middle = (low + high) / 2
            let other = claimants[middle]
            let isBefore =
                other.rank == claimant.rank
                ? self.name(of: other.index).lexicographicallyPrecedes(name) : other.rank < claimant.rank
            if isBefore { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Assigns a derived name to its best claimant, or to none if `hasExactNode` says that a node has exactly that
    /// name.
    ///
    /// - Parameter leaving: A node that is releasing its names.
    mutating func assignToBestClaimant(_ name: [UInt8], hasExactNode: Bool, leaving: Index? = nil) {
        guard let slot = claims.index(forKey: name) else { return }
        let claim: Claim = claims.values[slot]
        let next = hasExactNode ? nil : claim.claimants.first?.index
        let last = claim.derivedNode
        guard next != last?.number else { return }
        // Insert the new entry before removing the old one, so that readers never see NXDOMAIN in between.
        let derivedNode = next.map { assign(name, to: $0) }
        claims.values[slot].derivedNode = derivedNode
        if derivedNode != nil { removePlaceholder(name) } else if !hasExactNode { addPlaceholder(name) }
        guard let last else { return }
        // Read this first, because `unassign` may free the node immediately.
        let owner = last.number
        unassign(last)
        guard owner != leaving else { return }
        ensureHostName(of: owner, host: derivedNames.host(self.name(of: owner)))
    }

    /// Points a derived name to a node and invalidates the responses that contain the node's names.
    private mutating func assign(_ name: [UInt8], to index: Index) -> NameNode {
        let member = NameFamily.Member(name: names.make(name), flags: NameNode.Flag.derived)
        let regular: NameNode? = NameFamily(self[index].published).derived.first { $0.name == name }
        let derived: NameNode = regular ?? NameFamily.make([member], number: index, retired.pages)
        if regular == nil { setFallbackNode(of: index, derived) }
        table.insert(derived, member.name.hash, &retired, epochs)
        dropAnswers(from: index)
        return derived
    }

    /// Undoes `assign`. A fallback name may be freed when this returns.
    private mutating func unassign(_ derived: NameNode) {
        dropAnswers(from: derived.number)
        table.remove(derived)
        guard fallbackNode(of: derived.number) == derived else { return }
        setFallbackNode(of: derived.number, nil)
        NameFamily(derived).retire(&retired, epochs)
    }
}
