package import RegistryStore

/// Tree reads for composing responses. They block writers, so each visits a limited number of names and leaves all
/// other work to its caller.
///
/// Readers refer to names by `NameNode`. A node stays readable until they leave their epoch, even if it is removed from
/// the tree.
extension ViewTree {
    /// The maximum number of names visited by one read.
    static let maxNamesPerRead = 16_384
    /// The same limit below a name that hides a tag's entries, which are skipped cheaply.
    package static let maxNamesPerReadWithHidden = 16 * maxNamesPerRead
    /// The number of registrations in a sample, enough to fill a 65,535-byte message with addresses.
    package static let sampleMembers = 4096
    /// Sets above this size are answered from a sample.
    package static let maxUnsampledMembers = 1000

    /// An entry at a name.
    package struct Found: Sendable {
        package let entry: Entry
        let name: NameNode
    }

    /// The result of a limited read, which may be incomplete.
    package struct Part<Element: Sendable>: Sendable {
        package var elements: [Element] = []
        var isWhole = true
        /// Whether the set is large. Its response is then recomposed after a short time, even if it is complete.
        var isLarge = false
        /// Whether changes outside the name's subtree can change the result.
        var dependsOnOthers = false
    }

    /// Returns a node's index, or nil if it has been removed.
    func index(of node: NameNode) -> Index? {
        guard Int(node.number) < slotCount else { return nil }
        let treeNode = self[node.number]
        return treeNode.published == node || derivedNodes(node.number).contains(node) ? node.number : nil
    }

    func hasMembers(_ node: NameNode) -> Bool { index(of: node).map { members(of: $0) > 0 } ?? false }

    /// The number of registrations that a name returns.
    package func memberCount(of node: NameNode) -> Int { scope(of: node).map { memberCount(in: $0) } ?? 0 }

    /// Whether any registration below a name has an explicit SRV weight.
    func hasExplicitWeights(below node: NameNode) -> Bool {
        scope(of: node).map { counts(below: $0.top).weighted > 0 } ?? false
    }

    /// Whether a node's subtree is unchanged since the view had change count `count`.
    func isUnchanged(_ node: NameNode, since count: UInt64) -> Bool {
        index(of: node).map { self[$0].changed <= count } ?? false
    }

    /// The registrations in the scope of a name, each with the name where it is. Nil if the name has been removed.
    ///
    /// For a large set, or one that is spread over very many names, this is a sample; the next one continues after it.
    package mutating func members(below node: NameNode, filter: MemberFilter = MemberFilter()) -> Part<Found>? {
        // The name may belong to another node by now.
        let found = scope(of: node, filter: filter) ?? table.find(node.name).flatMap { scope(of: $0, filter: filter) }
        guard let found else { return nil }
        return members(in: found)
    }

    /// The registrations below a name that its scope hides, or a sample of them. Nil if it hides nothing.
    mutating func hiddenMembers(below node: NameNode, filter: MemberFilter) -> (members: [Found], scope: Scope)? {
        guard let index = index(of: node), let scope = scope(of: node, filter: filter), !scope.hidesNothing else {
            return nil
        }
        let all = members(in: Scope(top: index)).elements
        return (all.filter { hides($0.entry, at: $0.name.number, in: scope) }, scope)
    }

    private mutating func members(in scope: Scope) -> Part<Found> {
        let top = scope.top
        let total = memberCount(in: scope)
        var part = Part<Found>(isLarge: total > Self.maxUnsampledMembers, dependsOnOthers: scope.dependsOnOthers)
        guard total > 0 else { return part }
        var start = cursor(of: top) == Self.none ? top : cursor(of: top)
        // The walk ends when it is back at the start, so it must not start in a subtree that it skips.
        var above = start
        while above != top {
            above = parent(of: above)
            if skipsChildren(of: above, in: scope) { start = above }
        }
        var at = start
        // Even a complete set may not fit in a message, so start a quarter further on next time.
        var next = start
        // Names without members cost steps too. Hidden ones must not crowd out a service's own instances.
        let last =
            steps + (scope.hidesNothing && !scope.isOwnOnly ? Self.maxNamesPerRead : Self.maxNamesPerReadWithHidden)
        repeat {
            append(at, in: scope, to: &part.elements)
            at = successor(of: at, below: top, skippingChildren: skipsChildren(of: at, in: scope)) ?? top
            if next == start, part.elements.count > total / 4 { next = at }
        } while part.elements.count < Self.sampleMembers && at != start && steps < last
        part.isWhole = at == start
        // `total` includes the entries of the names below.
        if scope.isOwnOnly, part.isWhole { part.isLarge = part.elements.count > Self.maxUnsampledMembers }
        if part.isLarge || !part.isWhole { setCursor(of: top, to: part.isWhole ? next : at) }
        return part
    }

    func skipsChildren(of index: Index, in scope: Scope) -> Bool {
        hidesAll(below: index, scope.hidden) || (scope.isOwnOnly && !mayHaveOwn(of: scope.top, below: index))
    }

    mutating func append(_ index: Index, in scope: Scope, to found: inout [Found]) {
        steps += 1
        guard let name = self[index].published else { return }
        for entry in self[index].leaf.entries where !hides(entry, at: index, in: scope) {
            if scope.isOwnOnly, !isOwn(entry, at: index, of: scope.top) { continue }
            found.append(Found(entry: entry, name: name))
        }
    }

    /// An estimate of the steps that a walk below a node takes. It also visits the entries that the name hides.
    package func walkCost(below node: NameNode) -> Int {
        guard let index = index(of: node) else { return 0 }
        return max(members(of: index), members(of: scope(of: node, at: index).top))
    }

    /// Whether a name returns anything other than its whole subtree.
    func isRestricted(_ node: NameNode) -> Bool { scope(of: node).map { !$0.hidesNothing } ?? false }

    /// Returns the tree name at the root of a name's scope (`Scope.top`).
    package func ownName(of node: NameNode) -> [UInt8]? { scope(of: node).map { name(of: $0.top) } }

    package func isLeaf(_ node: NameNode) -> Bool { index(of: node).map { firstChild(of: $0) == Self.none } ?? false }

    /// Returns the registrations at a node, or none if it has children.
    func entries(atLeaf node: NameNode) -> [Entry] {
        guard let index = index(of: node), firstChild(of: index) == Self.none else { return [] }
        return self[index].leaf.entries
    }

    /// Returns a node's children, up to the limit.
    package mutating func children(of node: NameNode) -> Part<NameNode> {
        var part = Part<NameNode>()
        var child = index(of: node).map { firstChild(of: $0) } ?? Self.none
        while child != Self.none, part.elements.count < Self.maxNamesPerRead {
            steps += 1
            if let name = self[child].published { part.elements.append(name) }
            child = self[child].next
        }
        part.isWhole = child == Self.none
        return part
    }

    /// Returns the child with the given label, which may be exact or derived.
    func child(of node: NameNode, _ label: [UInt8]) -> NameNode? {
        index(of: node).flatMap { child(of: $0, label) }.flatMap { self[$0].published }
    }

    /// Returns the instances two labels below a node, each with its service's node.
    mutating func instances(below node: NameNode) -> Part<Found> {
        var part = Part<Found>()
        let last = steps + Self.sampleMembers
        var child = index(of: node).map { firstChild(of: $0) } ?? Self.none
        while child != Self.none {
            steps += 1
            var instance = firstChild(of: child)
            while instance != Self.none, steps < last {
                steps += 1
                if let name = self[child].published {
                    for entry in self[instance].leaf.entries { part.elements.append(Found(entry: entry, name: name)) }
                }
                instance = self[instance].next
            }
            guard steps < last else {
                part.isWhole = false
                break
            }
            child = self[child].next
        }
        return part
    }
}
