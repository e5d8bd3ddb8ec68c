import DNSWire
package import RegistryStore

/// The tree of registered names, with the registrations at each and the table that readers use. Requires the view's
/// lock.
///
/// A change costs O(depth): ancestors only lose their cached responses, which are recomposed on demand. A node can also
/// have derived names (`ViewTree+DerivedNames`).
///
/// A domain nested in another tenant's has its own permanent root, so that nothing in it is reachable from above
/// (`Domains.cuts`).
///
/// A node is live from `add` until `prune`. A free slot has no published name, so it cannot be read or freed twice.
/// `ViewInvariants.swift` in the tests checks the invariants that hold between changes.
package struct ViewTree {
    package typealias Index = UInt32
    /// The index that stands for no node.
    static let none = Index.max
    /// The index of the main root.
    static let root: Index = 0

    /// One name in the tree. It is packed into 32 bytes because most registrations have two.
    package struct Node {
        /// The low 48 bits are the published node's address (see `NameTable`), or 0 for a free slot. The rest are the
        /// high bits of `changed`.
        private var word: UInt
        package fileprivate(set) var leaf = Leaf.none
        /// The low 32 bits of `changed`.
        private var lowChanged: UInt32 = 0
        /// The parent's index or, with `branchMark` set, the index of the node's `Branch`, which then holds the parent.
        fileprivate var up: Index
        /// The next sibling, or `none`. `previous` links in the other direction.
        fileprivate(set) var next = ViewTree.none
        fileprivate(set) var previous = ViewTree.none

        private static let addressBits: UInt = 48

        fileprivate init(_ published: NameNode?, parent: Index) {
            word = published?.address ?? 0
            up = parent
        }

        /// The `NameNode` that lock-free readers find in the table, or nil for a free slot.
        package var published: NameNode? {
            let address = word & ((1 << Self.addressBits) - 1)
            // SAFETY: a node is retired only after its slot in the tree has been cleared.
            return unsafe address == 0 ? nil : NameNode(address: address)
        }

        /// The view's change count when this subtree last changed.
        fileprivate(set) var changed: UInt64 {
            get { UInt64(word >> Self.addressBits) << 32 | UInt64(lowChanged) }
            set {
                lowChanged = UInt32(truncatingIfNeeded: newValue)
                word = word & ((1 << Self.addressBits) - 1) | UInt(newValue >> 32) << Self.addressBits
            }
        }

        /// The index of the node's `Branch`, or `none` if it has none.
        var branch: Index {
            up & ViewTree.branchMark == 0 || up == ViewTree.none ? ViewTree.none : up ^ ViewTree.branchMark
        }
    }

    private static let branchMark: Index = 1 << 31
    /// If an instance's tags repeat no more of its ID than this, a `SharedLabel` saves nothing.
    private static let maxRepeatedBytes: Int = 24

    /// The extra data of a node that has children or a fallback host name.
    private struct Branch {
        /// `none` for a root.
        let parent: Index
        var firstChild = ViewTree.none
        /// Where the next sample of a large set begins: a live node at or below this one, or none.
        var cursor = ViewTree.none
        /// Registrations below this name, without those at it.
        var below: UInt32 = 0
        var counts = MemberCounts()
        /// Whether the node claims a fallback host name.
        var hasFallbackName = false
        /// The table entry of that name, while it points to this node.
        var fallbackNode: NameNode?
    }

    private(set) var nodes: [Node] = []
    private(set) var free: [Index] = []
    private var branches: [Branch] = []
    private var freeBranches: [Index] = []
    /// Nodes that lost their last registration. See `removeEmptied`.
    private var emptied: [Index] = []
    /// The two most recently used parents, cached because consecutive names are usually siblings.
    private var lastParents = (ViewTree.root, ViewTree.root)
    /// The leaf that was last written. An entry's names are written in a row, so the next one can share its labels.
    private var lastLeaf: Index = ViewTree.root
    var retired: RetiredBlocks
    /// The position of the next response eviction.
    var hand = EvictionHand()
    /// The view's change count after the changes in progress.
    var upcomingChange: UInt64 = 0
    /// The number of names visited by the current read (`ViewTree+Reads`).
    var steps = 0
    /// The cached member lists of large services.
    var memberCache = MemberCache()
    var largeSets: LargeSets
    /// The claims on the fallback names, and on the derived names that more than one node has wanted.
    var claims: [[UInt8]: Claim] = [:]
    private(set) var fallbackCount: Int = 0
    package var reserved: ReservedNames
    package var dynamic = DynamicNames()
    var confined = ConfinedKeys()
    /// Nil unless this is the tree of a `ViewReplica`.
    package var changeLog: TreeChangeLog?
    /// The number of failing or drained instances that would have each name. Only a replica fills it, which must
    /// enumerate them and has no `UnavailableNames`.
    package var unavailableCounts: [[UInt8]: Int] = [:]
    /// The routing policies (`ViewTree+Policies`).
    package var policies: [ServiceKey: RoutingPolicy] = [:]
    /// The sites in the policies of the default namespace.
    var siteFailovers = ServiceTable<[String]>()
    /// The services whose responses must be invalidated at the end of the current batch.
    var changedPolicies: Set<ServiceKey> = []
    /// Whether any entry has ever been inserted at the name that its key spells.
    private(set) var hasKeyNames = false
    package let entryNames: EntryNames
    /// Lock-free access to the names.
    let names: RegisteredNames
    let epochs: Epochs
    let scopeChanges: ScopeChanges
    /// The record defaults of the configuration that the current zones were built with.
    var defaults: RecordDefaults

    init(
        entryNames: EntryNames, table: NameTable, epochs: Epochs, scopeChanges: ScopeChanges, defaults: RecordDefaults,
        retainedNames: Int
    ) {
        self.scopeChanges = scopeChanges
        largeSets = LargeSets(maxBytes: table.answers.limit / 2)
        let domains = entryNames.domains
        self.entryNames = entryNames
        self.defaults = defaults
        reserved = ReservedNames(derivedNames: DerivedNames(domains: domains), limit: retainedNames)
        names = RegisteredNames(table: table, derivedNames: DerivedNames(domains: domains))
        self.epochs = epochs
        retired = RetiredBlocks(table.answers)
        for name in [TreeName.root] + domains.cuts {
            let root = NameNode.make(name: name, hash: table.hash(name), number: Index(nodes.count))
            nodes.append(Node(root, parent: Self.none))
            table.insert(root, root.hash, &retired, epochs)
        }
    }

    package var derivedNames: DerivedNames { names.derivedNames }
    var table: NameTable { names.table }

    /// The number of node slots, including free ones.
    package var slotCount: Int { nodes.count }

    /// Names in the trees, the roots included.
    var nameCount: Int { nodes.count - free.count }

    /// The number of `Branch` values in use.
    var branchCount: Int { branches.count - freeBranches.count }
    /// The nodes that have children.
    var parents: [Index] { branches.compactMap { $0.firstChild == Self.none ? nil : parent(of: $0.firstChild) } }

    /// Returns the node for an exact or derived name.
    package func index(of name: [UInt8]) -> Index? { names.node(of: name)?.number }

    /// Returns the node that has exactly this name, ignoring derived names.
    package func exactNode(of name: [UInt8]) -> Index? {
        guard let found = table.find(name), nodes[Int(found.number)].published == found else { return nil }
        return found.number
    }

    package func name(of index: Index) -> [UInt8] { nodes[Int(index)].published?.name ?? [] }

    package subscript(index: Index) -> Node { nodes[Int(index)] }

    /// Returns the number of registrations at and below a node.
    func members(of index: Index) -> Int {
        let node = nodes[Int(index)]
        return node.leaf.count + (node.branch == Self.none ? 0 : Int(branches[Int(node.branch)].below))
    }

    /// Counts the entries below a name, without those at it.
    func counts(below index: Index) -> MemberCounts { branch(of: index)?.counts ?? MemberCounts() }

    func firstChild(of index: Index) -> Index { branch(of: index)?.firstChild ?? Self.none }

    /// Where the next sample of a large set begins.
    func cursor(of index: Index) -> Index { branch(of: index)?.cursor ?? Self.none }

    func hasFallbackName(_ index: Index) -> Bool { branch(of: index)?.hasFallbackName ?? false }

    func fallbackNode(of index: Index) -> NameNode? { branch(of: index)?.fallbackNode }

    /// Returns the nodes of a node's derived names, including those that another node has a better claim on.
    package func derivedNodes(_ index: Index) -> [NameNode] {
        var derived = Array(NameFamily(self[index].published).derived)
        if let fallback = fallbackNode(of: index) { derived.append(fallback) }
        return derived
    }

    /// Returns a node's parent, or `none` for a root.
    func parent(of index: Index) -> Index {
        let node = nodes[Int(index)]
        let branch = node.branch
        return branch == Self.none ? node.up : branches[Int(branch)].parent
    }

    private func branch(of index: Index) -> Branch? {
        let slot = nodes[Int(index)].branch
        return slot == Self.none ? nil : branches[Int(slot)]
    }

    /// Modifies a node's `Branch`, creating it if necessary.
    private mutating func changeBranch(of index: Index, _ change: (inout Branch) -> Void) {
        if nodes[Int(index)].branch == Self.none {
            let branch = Branch(parent: nodes[Int(index)].up)
            let slot = freeBranches.popLast() ?? Index(branches.count)
            if slot == branches.count { branches.append(branch) } else { branches[Int(slot)] = branch }
            nodes[Int(index)].up = slot | Self.branchMark
        }
        change(&branches[Int(nodes[Int(index)].branch)])
    }

    // MARK: Names

    /// Returns the node for a name, creating it and its ancestors if necessary.
    ///
    /// - Parameter entry: Nil if the node is created as an ancestor. It then stores its full name for descendants to
    ///   share.
    private mutating func ensure(_ name: NewName, for entry: Entry?) -> Index {
        if let found = table.find(name) {
            if nodes[Int(found.number)].published == found { return found.number }
            recordClaim(of: found)
        }
        return add(name, below: ensureParent(of: name), for: entry)
    }

    private mutating func ensureParent(of child: NewName) -> Index {
        func isParent(_ index: Index) -> Bool { nodes[Int(index)].published?.isParent(of: child) ?? false }
        if isParent(lastParents.0) { return lastParents.0 }
        if isParent(lastParents.1) { return lastParents.1 }
        guard let name = TreeName.parent(of: child.name) else { return Self.root }
        let parent = exactNode(of: name) ?? ensure(names.make(name), for: nil)
        lastParents = (parent, lastParents.0)
        return parent
    }

    private mutating func add(_ name: NewName, below parent: Index, for entry: Entry?) -> Index {
        let index = free.popLast() ?? Index(nodes.count)
        let (members, host) = family(of: name)
        let repeatedBytes: Int = (entry?.instance?.tags.count ?? 0) * Int(name.bytes[0])
        let published = NameFamily.make(
            members, number: index, below: entry == nil ? nil : self[parent].published,
            sharingWith: repeatedBytes > Self.maxRepeatedBytes ? NameFamily(self[lastLeaf].published) : nil,
            retired.pages)
        var node = Node(published, parent: parent)
        node.next = firstChild(of: parent)
        if node.next != Self.none { nodes[Int(node.next)].previous = index }
        if index == nodes.count { nodes.append(node) } else { nodes[Int(index)] = node }
        changeBranch(of: parent) { $0.firstChild = index }
        table.insert(published, name.hash, &retired, epochs)
        removePlaceholder(name.name)
        if !claims.isEmpty { assignToBestClaimant(published.name, hasExactNode: true) }
        if name.kind != .host { claimNames(members.dropFirst(), of: index, host: host) }
        return index
    }

    /// Reserves capacity for `count` more names.
    mutating func reserve(_ count: Int) {
        nodes.reserveCapacity(nodes.count + count + count / 4)
        table.reserve(count, &retired, epochs)
    }

    /// Removes an empty node and any ancestors that become empty, and returns the lowest remaining one. Does nothing
    /// for a free slot.
    private mutating func prune(_ start: Index) -> Index {
        var index = start
        while parent(of: index) != Self.none, firstChild(of: index) == Self.none,
            nodes[Int(index)].leaf.isEmpty, let published = nodes[Int(index)].published
        {
            moveCursors(from: index)
            largeSets.removeSets(of: index)
            let name = published.name
            if !published.isHost { releaseNames(of: index) }
            if !claims.isEmpty { assignToBestClaimant(name, hasExactNode: false) }
            if !dynamic.isEmpty, claims[name]?.derivedNode == nil { addPlaceholder(name) }
            published.dropAnswers(&retired, epochs)
            table.remove(published)
            NameFamily(published).retire(&retired, epochs)
            let (parent, next, previous) = (parent(of: index), nodes[Int(index)].next, nodes[Int(index)].previous)
            if previous != Self.none { nodes[Int(previous)].next = next }
            if next != Self.none { nodes[Int(next)].previous = previous }
            if firstChild(of: parent) == index { changeBranch(of: parent) { $0.firstChild = next } }
            let branch = nodes[Int(index)].branch
            if branch != Self.none {
                branches[Int(branch)] = Branch(parent: Self.none)
                freeBranches.append(branch)
            }
            nodes[Int(index)] = Node(nil, parent: Self.none)
            free.append(index)
            index = parent
        }
        return index
    }

    /// Advances the cursors of samples and scans that point to a node that is being removed.
    private mutating func moveCursors(from index: Index) {
        var above = parent(of: index)
        while above != Self.none {
            if cursor(of: above) == index { setCursor(of: above, to: successor(of: index, below: above) ?? Self.none) }
            if largeSets.hasSets(of: above) {
                largeSets.moveCursors(of: above, from: index, to: successor(of: index, below: above) ?? Self.none)
            }
            above = parent(of: above)
        }
    }

    // MARK: Registrations

    mutating func insert(_ entry: Entry, at name: NewName) {
        let index = ensure(name, for: entry)
        lastLeaf = index
        if !hasKeyNames { hasKeyNames = entry.isNamedByKey }
        let counts = entryNames.counts(of: entry, at: name.name)
        nodes[Int(index)].leaf.insert(entry)
        countConfined(entry, at: index, by: 1)
        walkUp(index) {
            $0.below &+= 1
            $0.counts.add(counts)
        }
        assert(satisfiesInvariants(from: index))
    }

    mutating func remove(_ entry: Entry, at name: [UInt8]) {
        guard let index = exactNode(of: name), nodes[Int(index)].leaf.remove(entry) else { return }
        changeLog?.removed.append(entry)
        countConfined(entry, at: index, by: -1)
        let counts = entryNames.counts(of: entry, at: name)
        walkUp(index) {
            $0.below &-= 1
            $0.counts.subtract(counts)
        }
        if nodes[Int(index)].leaf.isEmpty { emptied.append(index) }
    }

    /// Prunes empty nodes at the end of a batch. Readers don't take the lock, so pruning earlier could hide a service
    /// whose instances are being replaced.
    mutating func removeEmptied() {
        for slot in emptied.indices { emptied[slot] = prune(emptied[slot]) }
        assert(emptied.allSatisfy { self[$0].published == nil || satisfiesInvariants(from: $0) })
        emptied.removeAll(keepingCapacity: true)
    }

    /// Replaces an entry. If `retainsResponses` is true, the cached responses stay valid.
    mutating func replace(_ previous: Entry, by current: Entry, at name: [UInt8], retainsResponses: Bool) {
        guard let index = exactNode(of: name), nodes[Int(index)].leaf.remove(previous) else { return }
        nodes[Int(index)].leaf.insert(current)
        lastLeaf = index
        guard !retainsResponses else {
            var above: Index = index
            while above != Self.none {
                largeSets.recordChange(index, for: above)
                above = parent(of: above)
            }
            return
        }
        changeLog?.removed.append(previous)
        if !hasKeyNames { hasKeyNames = current.isNamedByKey }
        let (before, after) = (entryNames.counts(of: previous, at: name), entryNames.counts(of: current, at: name))
        let renewed = renewedAnswer(at: index, current)
        guard before != after else { return walkUp(index, renewed: renewed) }
        walkUp(index, renewed: renewed) {
            $0.counts.subtract(before)
            $0.counts.add(after)
        }
    }

    /// Invalidates the responses for a name and for the names above it.
    mutating func dropAnswers(from index: Index) { walkUp(index) }

    /// Invalidates the responses of a node and its ancestors, and applies `change` to the ancestors.
    ///
    /// - Parameter renewed: A replacement response for the starting node.
    private mutating func walkUp(
        _ start: Index, renewed: AnswerBlock? = nil, _ change: ((inout Branch) -> Void)? = nil
    ) {
        var index = start
        while index != Self.none {
            nodes[Int(index)].changed = upcomingChange
            if changeLog != nil { logChange(at: index) }
            let answer = index == start ? renewed : nil
            if let name = nodes[Int(index)].published { invalidate(name, renewed: answer) }
            for name in NameFamily(nodes[Int(index)].published).derived { invalidate(name) }
            memberCache.recordChange(start, for: index, hasMoved: change != nil)
            largeSets.recordChange(start, for: index)
            let branch = nodes[Int(index)].branch
            if branch != Self.none {
                if index != start { change?(&branches[Int(branch)]) }
                if let name = branches[Int(branch)].fallbackNode { invalidate(name) }
            }
            index = parent(of: index)
        }
    }

    // MARK: Derived names

    mutating func setFallbackName(of index: Index, _ hasFallbackName: Bool) {
        changeBranch(of: index) { $0.hasFallbackName = hasFallbackName }
        fallbackCount += hasFallbackName ? 1 : -1
    }

    mutating func setFallbackNode(of index: Index, _ node: NameNode?) {
        changeBranch(of: index) { $0.fallbackNode = node }
    }

    /// Remembers where the next sample below `top` begins: at a node at or below it.
    mutating func setCursor(of top: Index, to index: Index) {
        if cursor(of: top) != index { changeBranch(of: top) { $0.cursor = index } }
    }

    /// Frees the retired blocks that no reader can see any more.
    mutating func reclaim() { if retired.count > 0 { retired.reclaim(epochs) } }

    // MARK: Walking

    /// The next node in pre-order below `top`, nil at the end.
    package func successor(of index: Index, below top: Index, skippingChildren: Bool = false) -> Index? {
        let child = skippingChildren ? Self.none : firstChild(of: index)
        if child != Self.none { return child }
        var at = index
        while at != top && at != Self.none {
            let next = nodes[Int(at)].next
            if next != Self.none { return next }
            at = parent(of: at)
        }
        return nil
    }
}
