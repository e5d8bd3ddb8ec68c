/// Bulk operations on runs of nearby elements, using one tree traversal instead of one per element.
///
/// Nodes that hold part of the run are rebuilt and all others are reused, so snapshots of the tree are unaffected. A
/// *run* is a sorted array of elements, and a *level* is a sequence of adjacent nodes at the same depth.
extension OrderedTree {
    /// Builds a tree from sorted, distinct elements.
    init(sorted elements: [Element]) { self.init(over: TreeNode.leaves(of: elements)) }

    /// Removes sorted elements, which must all be in the tree.
    mutating func remove(all run: [Element]) {
        guard isDense(run) else {
            for element in run { remove(Order.sortBytes(of: element).joined) }
            return
        }
        self = OrderedTree(
            over: root.rebuilt(for: run[...], isRemoval: true) { leaf, run in
                var next = run.startIndex
                return leaf.filtered(by: { element in
                    guard next < run.endIndex, element === run[next] else { return true }
                    next += 1
                    return false
                })
            })
    }

    /// Removes elements given in any order, which must all be in the tree.
    mutating func remove(scattered elements: [Element]) {
        // A full scan beats individual lookups only if a large share of the elements is removed.
        guard elements.count >= NodeContent<Order>.minCount, count < 8 * elements.count else {
            for element in elements { remove(Order.sortBytes(of: element).joined) }
            return
        }
        let removed = Set(elements.map { ObjectIdentifier($0) })
        self = OrderedTree(over: root.filtered(by: { !removed.contains(ObjectIdentifier($0)) }))
    }

    /// Inserts sorted, distinct elements and returns the elements that they replaced.
    mutating func insert(all run: [Element]) -> [Element] {
        if isEmpty {
            self = OrderedTree(sorted: run)
            return []
        }
        guard isDense(run) else { return run.compactMap { insert($0) } }
        var replaced: [Element] = []
        self = OrderedTree(
            over: root.rebuilt(for: run[...]) { leaf, run in
                var merged: [Element] = []
                merged.reserveCapacity(leaf.content.elements.count + run.count)
                var rest = run
                for element in leaf.content.elements {
                    let part = TreeNode<Order>.part(of: rest, before: element)
                    merged += part
                    rest = rest[part.endIndex...]
                    if let first = rest.first, !Order.isBefore(element, first) {
                        replaced.append(element)
                    } else {
                        merged.append(element)
                    }
                }
                return TreeNode.leaves(of: merged + rest)
            })
        return replaced
    }

    /// Returns a copy of the tree with sorted, distinct elements inserted.
    func with(all run: [Element]) -> OrderedTree {
        var tree = self
        _ = tree.insert(all: run)
        return tree
    }

    /// Returns whether the run is dense enough that rebuilding its nodes is cheaper than changing each element
    /// individually.
    private func isDense(_ run: [Element]) -> Bool {
        guard run.count >= NodeContent<Order>.minCount, let first = run.first, let last = run.last else { return false }
        let span = rank(Order.sortBytes(of: last).joined) - rank(Order.sortBytes(of: first).joined)
        return span < 4 * run.count
    }
}

extension TreeNode {
    /// Returns the nodes that replace this one after `change` is applied to each leaf and its part of the run. If there
    /// are several, each has at least `minCount` elements.
    ///
    /// - Parameter isRemoval: Whether the run is being removed. A subtree that holds nothing else is then dropped
    ///   without being visited.
    fileprivate func rebuilt(
        for run: ArraySlice<Order.Element>, isRemoval: Bool = false,
        _ change: (_ leaf: TreeNode, _ run: ArraySlice<Order.Element>) -> [TreeNode]
    ) -> [TreeNode] {
        if isRemoval, run.count == content.total { return [] }
        if content.isLeaf { return change(self, run) }
        var children: [TreeNode] = []
        children.reserveCapacity(content.children.count)
        var rest = run
        for (position, child) in content.children.enumerated() {
            let isLast = position == content.children.count - 1
            let part = isLast || rest.isEmpty ? rest : Self.part(of: rest, before: content.elements[position + 1])
            rest = rest[part.endIndex...]
            if part.isEmpty {
                child.join(&children)
            } else {
                for node in child.rebuilt(for: part, isRemoval: isRemoval, change) { node.join(&children) }
            }
        }
        return Self.parents(of: children)
    }

    /// Returns the nodes that replace this one when only the elements matching `isIncluded` are retained.
    fileprivate func filtered(by isIncluded: (Order.Element) -> Bool) -> [TreeNode] {
        guard !content.isLeaf else {
            let rest = content.filter(isIncluded)
            return rest.elements.isEmpty ? [] : [TreeNode(rest)]
        }
        var children: [TreeNode] = []
        for child in content.children { for node in child.filtered(by: isIncluded) { node.join(&children) } }
        return Self.parents(of: children)
    }

    /// Appends this node to `level`, merging it with the previous node if either is underfull.
    private func join(_ level: inout [TreeNode]) {
        let minCount = NodeContent<Order>.minCount
        guard let last = level.last, min(last.content.elements.count, content.elements.count) < minCount else {
            return level.append(self)
        }
        level.removeLast()
        guard !content.isLeaf else {
            level += Self.leaves(of: last.content.elements + content.elements)
            return
        }
        var children = last.content.children
        for child in content.children { child.join(&children) }
        level += Self.parents(of: children)
    }

    /// Builds the leaves for sorted elements.
    fileprivate static func leaves(of elements: [Order.Element]) -> [TreeNode] {
        parts(elements.count).map { TreeNode(NodeContent(elements: Array(elements[$0]), children: [])) }
    }

    /// Builds the parent nodes for a level of nodes.
    static func parents(of children: [TreeNode]) -> [TreeNode] {
        parts(children.count).map { part in
            TreeNode(
                NodeContent(
                    elements: children[part].map { $0.content.elements[0] }, children: Array(children[part])))
        }
    }

    /// Divides `count` items among as few nodes as possible while leaving each room to grow.
    private static func parts(_ count: Int) -> [Range<Int>] {
        let maxCount = NodeContent<Order>.maxCount
        guard count > maxCount else { return count == 0 ? [] : [0..<count] }
        let wanted = maxCount * 3 / 4
        let parts = (count + wanted - 1) / wanted
        return (0..<parts).map { $0 * count / parts..<($0 + 1) * count / parts }
    }

    /// Returns the prefix of a sorted run that comes before `element`.
    fileprivate static func part(
        of run: ArraySlice<Order.Element>, before element: Order.Element
    ) -> ArraySlice<Order.Element> {
        var low = run.startIndex
        var high = run.endIndex
        while low < high {
            let middle = (low + high) / 2
            if Order.isBefore(run[middle], element) { low = middle + 1 } else { high = middle }
        }
        return run[..<low]
    }
}
