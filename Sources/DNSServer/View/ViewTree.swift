import DNSWire
import RegistryStore

/// The names that registrations have: a tree, what is registered at each name, and the published table.
///
/// Work per change is bounded by the depth of the name: ancestors only lose their composed answers and are composed
/// again when somebody asks. Used under the view's lock only. A node may have more names than its own
/// (`ViewTree+MadeNames`).
///
/// A domain within what is another tenant's begins a tree of its own, so that nothing below it is found from the names
/// above (`Domains.cuts`). These trees have a root that always is there.
///
/// A node is live from `add` until `prune`, which takes its published name out of it; a place that is free has none, so
/// that it can neither be read nor freed again. `faults()` says what must hold between two changes.
struct ViewTree {
    typealias Index = UInt32
    static let none = Index.max
    /// That of the names that have no other.
    static let root: Index = 0

    /// A name: 32 octets, since most registrations have two.
    struct Node {
        /// The address of what is published, 0 where this place is free. It has 48 bits (see `NameTable`); above them
        /// are the upper bits of `changed`.
        private var word: UInt
        fileprivate(set) var leaf = Leaf.none
        private var lowChanged: UInt32 = 0
        /// The parent, or with `branchMark` the place of what only few names have, which then has the parent.
        fileprivate var up: Index
        fileprivate(set) var next = ViewTree.none
        fileprivate(set) var previous = ViewTree.none

        private static let addressBits: UInt = 48

        fileprivate init(_ published: NameNode?, parent: Index) {
            word = published?.address ?? 0
            up = parent
        }

        /// nil: this place is free.
        var published: NameNode? {
            let address = word & ((1 << Self.addressBits) - 1)
            // SAFETY: a node is retired only after its place in the tree has been cleared.
            return unsafe address == 0 ? nil : NameNode(address: address)
        }

        /// The view's count of changes when something here or below has changed last.
        fileprivate(set) var changed: UInt64 {
            get { UInt64(word >> Self.addressBits) << 32 | UInt64(lowChanged) }
            set {
                lowChanged = UInt32(truncatingIfNeeded: newValue)
                word = word & ((1 << Self.addressBits) - 1) | UInt(newValue >> 32) << Self.addressBits
            }
        }

        fileprivate var branch: Index {
            up & ViewTree.branchMark == 0 || up == ViewTree.none ? ViewTree.none : up ^ ViewTree.branchMark
        }
    }

    private static let branchMark: Index = 1 << 31

    /// What names have that others lie below, or that have more names than their own.
    private struct Branch {
        /// None: it is the root of a tree.
        let parent: Index
        var firstChild = ViewTree.none
        /// Where the next sample of a large set begins: a live node at or below this one, or none.
        var cursor = ViewTree.none
        /// Registrations below this name, without those at it.
        var below: UInt32 = 0
        var counts = MemberCounts()
        /// Whether it claims a spare host name.
        var hasSpare = false
        /// Names in the table that lead here, besides its own.
        var given: [NameNode] = []
    }

    private var nodes: [Node] = []
    private var free: [Index] = []
    private var branches: [Branch] = []
    private var freeBranches: [Index] = []
    /// Names whose last registration has gone: see `removeEmptied`.
    private var emptied: [Index] = []
    /// Nodes that others were put below last: most names lie beside one that came just before.
    private var lastParents = (ViewTree.root, ViewTree.root)
    var retired: RetiredBlocks
    /// Whose answers go next when others need room.
    var hand = AnswerHand()
    /// What the view's count of changes will be when those under way are done.
    var upcomingChange: UInt64 = 0
    /// Names that were looked at under this hold of the lock (`ViewTree+Looks`).
    var steps = 0
    var known = KnownMembers()
    /// Made names, and who would have them.
    var claims: [[UInt8]: Claim] = [:]
    var reserved: ReservedNames
    let entryNames: EntryNames
    /// The names, for readers.
    let names: RegisteredNames
    let epochs: Epochs
    /// Those of the configuration with which the zones were made.
    var defaults: RecordDefaults

    init(entryNames: EntryNames, table: NameTable, epochs: Epochs, defaults: RecordDefaults) {
        let domains = entryNames.domains
        self.entryNames = entryNames
        self.defaults = defaults
        reserved = ReservedNames(made: MadeNames(domains: domains))
        names = RegisteredNames(table: table, made: MadeNames(domains: domains))
        self.epochs = epochs
        retired = RetiredBlocks(table.answers)
        for name in [TreeName.root] + domains.cuts {
            let root = NameNode.make(name: name, hash: table.hash(name), number: Index(nodes.count))
            nodes.append(Node(root, parent: Self.none))
            table.insert(root, root.hash, &retired, epochs)
        }
    }

    var made: MadeNames { names.made }
    var table: NameTable { names.table }

    /// Places that nodes have, or had.
    var placeCount: Int { nodes.count }

    /// Names in the trees, the roots included.
    var nameCount: Int { nodes.count - free.count }

    /// The node that answers at a name.
    func index(of name: [UInt8]) -> Index? { table.find(name)?.number }

    /// The node whose own name it is.
    func bearer(of name: [UInt8]) -> Index? {
        guard let found = table.find(name), nodes[Int(found.number)].published == found else { return nil }
        return found.number
    }

    func name(of index: Index) -> [UInt8] { nodes[Int(index)].published?.name ?? [] }

    subscript(index: Index) -> Node { nodes[Int(index)] }

    /// Registrations at a name and below.
    func members(of index: Index) -> Int {
        let node = nodes[Int(index)]
        return node.leaf.count + (node.branch == Self.none ? 0 : Int(branches[Int(node.branch)].below))
    }

    /// Counts the entries below a name, without those at it.
    func counts(below index: Index) -> MemberCounts { branch(of: index)?.counts ?? MemberCounts() }

    func firstChild(of index: Index) -> Index { branch(of: index)?.firstChild ?? Self.none }

    /// Where the next sample of a large set begins.
    func cursor(of index: Index) -> Index { branch(of: index)?.cursor ?? Self.none }

    func hasSpare(_ index: Index) -> Bool { branch(of: index)?.hasSpare ?? false }

    /// The names that lead to a node, besides its own.
    func given(_ index: Index) -> [NameNode] { branch(of: index)?.given ?? [] }

    /// The name right above in the same tree; none: it is the root.
    func parent(of index: Index) -> Index {
        let node = nodes[Int(index)]
        let branch = node.branch
        return branch == Self.none ? node.up : branches[Int(branch)].parent
    }

    private func branch(of index: Index) -> Branch? {
        let place = nodes[Int(index)].branch
        return place == Self.none ? nil : branches[Int(place)]
    }

    /// Changes what only few names have.
    private mutating func changeBranch(of index: Index, _ change: (inout Branch) -> Void) {
        if nodes[Int(index)].branch == Self.none {
            let branch = Branch(parent: nodes[Int(index)].up)
            let place = freeBranches.popLast() ?? Index(branches.count)
            if place == branches.count { branches.append(branch) } else { branches[Int(place)] = branch }
            nodes[Int(index)].up = place | Self.branchMark
        }
        change(&branches[Int(nodes[Int(index)].branch)])
    }

    // MARK: names

    /// The node of a name, made with its ancestors when it is new.
    ///
    /// - Parameter isAbove: whether it is made for a name below it. So are most that have any.
    private mutating func ensure(_ name: NewName, isAbove: Bool = false) -> Index {
        if let found = table.find(name), nodes[Int(found.number)].published == found { return found.number }
        return add(name, below: ensureParent(of: name), isAbove: isAbove)
    }

    private mutating func ensureParent(of child: NewName) -> Index {
        func isParent(_ index: Index) -> Bool { nodes[Int(index)].published?.isParent(of: child) ?? false }
        if isParent(lastParents.0) { return lastParents.0 }
        if isParent(lastParents.1) { return lastParents.1 }
        guard let name = TreeName.parent(of: child.name) else { return Self.root }
        let parent = bearer(of: name) ?? ensure(names.make(name), isAbove: true)
        lastParents = (parent, lastParents.0)
        return parent
    }

    private mutating func add(_ name: NewName, below parent: Index, isAbove: Bool) -> Index {
        let index = free.popLast() ?? Index(nodes.count)
        let above = isAbove ? nil : nodes[Int(parent)].published
        let published = NameNode.make(name, number: index, below: above, retired.pages)
        if name.kind == .host { published.set(flag: NameNode.Flag.host) }
        var node = Node(published, parent: parent)
        node.next = firstChild(of: parent)
        if node.next != Self.none { nodes[Int(node.next)].previous = index }
        if index == nodes.count { nodes.append(node) } else { nodes[Int(index)] = node }
        changeBranch(of: parent) { $0.firstChild = index }
        table.insert(published, name.hash, &retired, epochs)
        if !claims.isEmpty { settle(published.name, isBorne: true) }
        if name.kind != .host { claimNames(of: index) }
        return index
    }

    /// Makes room for names, so that nothing needs to grow on the way.
    mutating func reserve(_ count: Int) {
        nodes.reserveCapacity(nodes.count + count + count / 4)
        table.reserve(count, &retired, epochs)
    }

    /// Removes a name that holds nothing any more, and its ancestors that then hold nothing. Returns the lowest that
    /// stays. Does nothing for a place that is free by now.
    private mutating func prune(_ start: Index) -> Index {
        var index = start
        while parent(of: index) != Self.none, firstChild(of: index) == Self.none,
            nodes[Int(index)].leaf.isEmpty, let published = nodes[Int(index)].published
        {
            moveCursors(from: index)
            let name = published.name
            if made.kind(of: name) != .host { releaseNames(of: index) }
            if !claims.isEmpty { settle(name, isBorne: false) }
            published.dropAnswers(&retired, epochs)
            table.remove(published)
            retired.retire(name: published, epochs)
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

    /// Samples that would begin at a name that goes begin at the next one.
    private mutating func moveCursors(from index: Index) {
        var above = parent(of: index)
        while above != Self.none {
            if cursor(of: above) == index { setCursor(of: above, to: successor(of: index, below: above) ?? Self.none) }
            above = parent(of: above)
        }
    }

    // MARK: registrations

    mutating func insert(_ entry: Entry, at name: NewName) {
        let index = ensure(name)
        let counts = entryNames.counts(of: entry, at: name.name)
        nodes[Int(index)].leaf.insert(entry)
        walkUp(index) {
            $0.below &+= 1
            $0.counts.add(counts)
        }
        assert(isSound(from: index))
    }

    mutating func remove(_ entry: Entry, at name: [UInt8]) {
        guard let index = bearer(of: name), nodes[Int(index)].leaf.remove(entry) else { return }
        let counts = entryNames.counts(of: entry, at: name)
        walkUp(index) {
            $0.below &-= 1
            $0.counts.subtract(counts)
        }
        if nodes[Int(index)].leaf.isEmpty { emptied.append(index) }
    }

    /// Removes the names that hold nothing any more, once all changes are made that belong together. Readers of the
    /// table do not wait for them: they must find a service all the time whose instances others replace.
    mutating func removeEmptied() {
        for place in emptied.indices { emptied[place] = prune(emptied[place]) }
        assert(emptied.allSatisfy { self[$0].published == nil || isSound(from: $0) })
        emptied.removeAll(keepingCapacity: true)
    }

    /// Puts an entry in the place of another one. Composed answers stay when they say the same.
    mutating func replace(_ previous: Entry, by current: Entry, at name: [UInt8], keepsAnswers: Bool) {
        guard let index = bearer(of: name), nodes[Int(index)].leaf.remove(previous) else { return }
        nodes[Int(index)].leaf.insert(current)
        guard !keepsAnswers else { return }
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

    /// Drops the composed answers of a node and its ancestors, and changes the latter.
    ///
    /// - Parameter renewed: what the first one answers from now on.
    private mutating func walkUp(
        _ start: Index, renewed: AnswerBlock? = nil, _ change: ((inout Branch) -> Void)? = nil
    ) {
        var index = start
        while index != Self.none {
            nodes[Int(index)].changed = upcomingChange
            let answer = index == start ? renewed : nil
            nodes[Int(index)].published?.dropAnswers(&retired, epochs, renewed: answer)
            known.note(start, for: index, hasMoved: change != nil)
            let branch = nodes[Int(index)].branch
            if branch != Self.none {
                if index != start { change?(&branches[Int(branch)]) }
                for name in branches[Int(branch)].given { name.dropAnswers(&retired, epochs) }
            }
            index = parent(of: index)
        }
    }

    // MARK: made names

    mutating func setSpare(of index: Index, _ hasSpare: Bool) { changeBranch(of: index) { $0.hasSpare = hasSpare } }

    /// Lets a name lead to a node. Answers that show the node's names are composed again.
    mutating func give(_ name: [UInt8], to index: Index) -> NameNode {
        let given = NameNode.make(names.make(name), number: index, below: nil, retired.pages)
        given.set(flag: NameNode.Flag.given)
        table.insert(given, given.hash, &retired, epochs)
        changeBranch(of: index) { $0.given.append(given) }
        walkUp(index)
        return given
    }

    /// Undoes `give`. The name may be freed when this returns.
    mutating func take(_ given: NameNode) {
        changeBranch(of: given.number) { $0.given.removeAll { $0 == given } }
        walkUp(given.number)
        given.dropAnswers(&retired, epochs)
        table.remove(given)
        retired.retire(name: given, epochs)
    }

    /// Remembers where the next sample below `top` begins: at a node at or below it.
    mutating func setCursor(of top: Index, to index: Index) {
        if cursor(of: top) != index { changeBranch(of: top) { $0.cursor = index } }
    }

    /// Frees what no reader can see any more.
    mutating func reclaim() { if retired.count > 0 { retired.reclaim(epochs) } }

    // MARK: walking

    /// The next node in pre-order below `top`, nil at the end.
    func successor(of index: Index, below top: Index, skippingChildren: Bool = false) -> Index? {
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

extension ViewTree {
    /// What does not hold of the tree's rules; empty when all is well. Looks at every node.
    func faults() -> [String] {
        let places = Set(free)
        var faults: [String] = places.count == free.count ? [] : ["a slot is on the free list twice"]
        var live = 0
        for (place, node) in nodes.enumerated() {
            let index = Index(place)
            guard node.published != nil else {
                if !places.contains(index) { faults.append("slot \(place) is neither free nor live") }
                continue
            }
            live += 1
            if places.contains(index) { faults.append("slot \(place) is both free and live") }
            if let fault = fault(at: index) { faults.append(fault) }
            var members = node.leaf.count
            var counts = MemberCounts()
            var child = firstChild(of: index)
            var steps = 0
            while child != Self.none, steps <= nodes.count {
                members += self.members(of: child)
                counts.add(self.counts(below: child))
                for entry in self[child].leaf.entries { counts.add(entryNames.counts(of: entry, at: name(of: child))) }
                (child, steps) = (nodes[Int(child)].next, steps + 1)
            }
            if counts != self.counts(below: index) { faults.append("node \(place) has wrong member counts") }
            if members != self.members(of: index) {
                faults.append("slot \(place) has \(members) members, not \(self.members(of: index))")
            }
        }
        if nodes.count(where: { $0.branch != Self.none }) + freeBranches.count != branches.count {
            faults.append("a branch has no owner or two owners")
        }
        if live != nameCount { faults.append("\(live) live slots, not \(nameCount)") }
        return faults
    }

    /// What is wrong with a name and its links to those around it, if anything.
    private func fault(at index: Index) -> String? {
        let node = nodes[Int(index)]
        guard let published = node.published else { return "slot \(index) is free but in use" }
        guard published.number == index, table.find(published.name) == published else {
            return "the table has a different node for slot \(index)"
        }
        if cursor(of: index) != Self.none && !isAt(cursor(of: index), orBelow: index) {
            return "the sample cursor of slot \(index) is outside its subtree"
        }
        if !given(index).allSatisfy({ $0.number == index && table.find($0.name) == $0 }) {
            return "an alternative name of slot \(index) points to another node"
        }
        let parent = parent(of: index)
        guard parent != Self.none else { return nil }
        if published.isShort, !hasName(published.end, above: index) {
            return "the name suffix of slot \(index) is not an ancestor"
        }
        if members(of: index) == 0 { return "slot \(index) is empty" }
        let before = node.previous == Self.none ? firstChild(of: parent) : nodes[Int(node.previous)].next
        let isLinked = before == index && (node.next == Self.none || nodes[Int(node.next)].previous == index)
        return isLinked ? nil : "slot \(index) is not linked to its siblings"
    }

    /// Whether all is well with a name and those above it: asked after every change in debug builds.
    private func isSound(from start: Index) -> Bool {
        var index = start
        while index != Self.none {
            if fault(at: index) != nil { return false }
            index = parent(of: index)
        }
        return true
    }

    private func hasName(_ name: NameNode, above index: Index) -> Bool {
        var at = parent(of: index)
        while at != Self.none, nodes[Int(at)].published != name { at = parent(of: at) }
        return at != Self.none && !name.isShort
    }

    private func isAt(_ index: Index, orBelow top: Index) -> Bool {
        var at = index
        while at != Self.none && at != top { at = parent(of: at) }
        return at == top
    }
}
