/// Assigns derived names to nodes. A node with exactly that name always wins. Otherwise the first claimant does, in an
/// order that is independent of arrival time so that all servers in a cluster agree.
///
/// Each name is assigned independently of its ancestors and descendants, so a change costs O(depth). An assigned name
/// has its own `NameNode` in the table, which points to the claimant's node.
extension ViewTree {
    /// The nodes that claim one derived name.
    package struct Claim {
        /// The claimants, best first.
        package fileprivate(set) var claimants: [Claimant] = []
        /// The table entry for the derived name, or nil while a node has exactly that name.
        fileprivate(set) var derivedNode: NameNode?
    }

    package struct Claimant {
        /// See `DerivedNames.claimed(by:)`.
        let rank: UInt8
        package let index: Index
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

    /// Claims all names derived from a node's name.
    mutating func claimNames(of index: Index) {
        let name = name(of: index)
        let host: [UInt8]? = derivedNames.host(name)
        for (rank, derived) in derivedNames.claimed(by: name, host: host) {
            claim(derived, Claimant(rank: rank, index: index))
        }
        ensureHostName(of: index, host: host)
    }

    /// Releases everything that `claimNames` claimed.
    mutating func releaseNames(of index: Index) {
        let name = name(of: index)
        for (rank, derived) in derivedNames.claimed(by: name) { release(derived, Claimant(rank: rank, index: index)) }
        guard hasFallbackName(index), let fallbackName = derivedNames.fallbackName(name) else { return }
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
}
