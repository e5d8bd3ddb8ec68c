/// The invariants that debug builds and the tests check.
extension ViewTree {
    /// Returns the first violated invariant of a node and its links, if any.
    func violation(at index: Index) -> String? {
        let node = nodes[Int(index)]
        guard let published = node.published else { return "slot \(index) is free but in use" }
        guard published.number == index, table.find(published.name) == published else {
            return "the table has a different node for slot \(index)"
        }
        if cursor(of: index) != Self.none && !isAt(cursor(of: index), orBelow: index) {
            return "the sample cursor of slot \(index) is outside its subtree"
        }
        for derived in derivedNodes(index) {
            guard derived.number != index || table.find(derived.name) != derived else { continue }
            if claims[derived.name]?.derivedNode == derived || !claimants(of: derived.name).contains(index) {
                return "a derived name of slot \(index) points to another node"
            }
        }
        let parent = parent(of: index)
        guard parent != Self.none else { return nil }
        if published.isShort, !hasName(published.suffix, above: index) {
            return "the name suffix of slot \(index) is not an ancestor"
        }
        if members(of: index) == 0 { return "slot \(index) is empty" }
        let before = node.previous == Self.none ? firstChild(of: parent) : nodes[Int(node.previous)].next
        let isLinked = before == index && (node.next == Self.none || nodes[Int(node.next)].previous == index)
        return isLinked ? nil : "slot \(index) is not linked to its siblings"
    }

    /// Whether a node and its ancestors satisfy the invariants. Debug builds check this after every change.
    func satisfiesInvariants(from start: Index) -> Bool {
        var index = start
        while index != Self.none {
            if violation(at: index) != nil { return false }
            index = parent(of: index)
        }
        return true
    }

    private func hasName(_ name: NameNode, above index: Index) -> Bool {
        var at = parent(of: index)
        while at != Self.none, nodes[Int(at)].published != name { at = parent(of: at) }
        return at != Self.none && !name.isShort
    }

    package func isAt(_ index: Index, orBelow top: Index) -> Bool {
        var at = index
        while at != Self.none && at != top { at = parent(of: at) }
        return at == top
    }
}
