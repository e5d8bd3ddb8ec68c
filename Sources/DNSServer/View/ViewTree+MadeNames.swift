/// Names besides a node's own. Who bears a name exactly has it alone; while nobody does, one of those has it from whose
/// names it is made: the first in an order that does not depend on who came first, so that all servers of a cluster
/// agree.
///
/// Each name is given by itself, whatever is above or below it, so a change costs as much as the name is deep. A name
/// that is given has a `NameNode` of its own in the table, which leads to the node that has it.
extension ViewTree {
    /// Who would have a made name.
    struct Claim {
        /// In order.
        fileprivate(set) var claimants: [Claimant] = []
        /// Nil while a node bears the name.
        fileprivate(set) var given: NameNode?
    }

    struct Claimant {
        /// See `MadeNames.claimed(by:)`.
        let rank: UInt8
        let index: Index
    }

    /// The node of a name right below another one in the same tree: who bears it, or has it.
    func child(of parent: Index, _ label: [UInt8]) -> Index? {
        let name = name(of: parent)
        if let child = bearer(of: TreeName.join([label], under: name)) {
            return self.parent(of: child) == parent ? child : nil
        }
        guard let plain = made.plain(name), let asked = TreeName.make(labels: [label], under: plain) else { return nil }
        return index(of: asked).flatMap { self.parent(of: $0) == parent ? $0 : nil }
    }

    // MARK: claims

    /// Claims the names that are made from a node's own.
    mutating func claimNames(of index: Index) {
        let name = name(of: index)
        for (rank, made) in self.made.claimed(by: name) { claim(made, Claimant(rank: rank, index: index)) }
        keepHostName(of: index, name)
    }

    /// Gives up all that `claimNames` claimed.
    mutating func releaseNames(of index: Index) {
        let name = name(of: index)
        for (rank, made) in self.made.claimed(by: name) { release(made, Claimant(rank: rank, index: index)) }
        guard hasSpare(index), let spare = made.spare(name) else { return }
        release(spare, Claimant(rank: 0, index: index))
        setSpare(of: index, false)
    }

    /// What SRV and PTR records call a node must lead there: without the host name of its own it has a spare one, and
    /// keeps it, since answers that say it may be cached.
    private mutating func keepHostName(of index: Index, _ name: [UInt8]) {
        guard !hasSpare(index), let host = made.host(name), self.index(of: host) != index,
            let spare = made.spare(name)
        else { return }
        setSpare(of: index, true)
        claim(spare, Claimant(rank: 0, index: index))
    }

    private mutating func claim(_ name: [UInt8], _ claimant: Claimant) {
        var claimants = claims[name]?.claimants ?? []
        let place = place(of: claimant, in: claimants)
        guard place == claimants.count || claimants[place].index != claimant.index else { return }
        // Taken out, so that a long list is changed where it is.
        claims[name]?.claimants = []
        claimants.insert(claimant, at: place)
        claims[name, default: Claim()].claimants = claimants
        settle(name, isBorne: bearer(of: name) != nil)
    }

    private mutating func release(_ name: [UInt8], _ claimant: Claimant) {
        guard var claimants = claims[name]?.claimants else { return }
        let place = place(of: claimant, in: claimants)
        guard place < claimants.count, claimants[place].index == claimant.index else { return }
        claims[name]?.claimants = []
        claimants.remove(at: place)
        claims[name]?.claimants = claimants
        settle(name, isBorne: bearer(of: name) != nil, leaving: claimant.index)
        if claimants.isEmpty { claims[name] = nil }
    }

    /// The first place that is not before a claimant's.
    private func place(of claimant: Claimant, in claimants: [Claimant]) -> Int {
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

    /// Gives a made name to whom it is due: to nobody while a node bears it.
    ///
    /// - Parameter leaving: a node that is giving up its names.
    mutating func settle(_ name: [UInt8], isBorne: Bool, leaving: Index? = nil) {
        guard let claim = claims[name] else { return }
        let next = isBorne ? nil : claim.claimants.first?.index
        let last = claim.given
        guard next != last?.number else { return }
        // The name is in the table all the time: readers say of one that is not there that it does not exist.
        let given = next.map { give(name, to: $0) }
        claims[name]?.given = given
        guard let last else { return }
        // Looked at before: what is taken may be freed at once.
        let owner = last.number
        take(last)
        guard owner != leaving else { return }
        keepHostName(of: owner, self.name(of: owner))
    }
}
