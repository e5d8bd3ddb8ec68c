/// An ordered set of object references, implemented as a copy-on-write B+tree with subtree counts.
///
/// Insert, remove, find and rank take O(log n) comparisons; iteration takes O(log n) plus one step per element. Lookups
/// use a *probe*, a search key that is an element's `SortBytes.joined` or any other bytes. A node holds up to 64
/// references, so an element costs about 25 bytes. Keys often arrive in order, so a split at the right end leaves the
/// left node nearly full.
///
/// A copy is an O(1) snapshot, which is how the store is read concurrently with writes. The next change to either tree
/// copies the nodes on its path, about four.
struct OrderedTree<Order: TreeOrder>: Sendable {
    typealias Element = Order.Element
    private(set) var root = TreeNode<Order>(NodeContent())

    init() {}

    /// Builds a tree on top of one level of nodes, as returned by `TreeNode.leaves` or `TreeNode.parents`.
    init(over level: [TreeNode<Order>]) {
        var level = level
        while level.count > 1 { level = TreeNode.parents(of: level) }
        root = level.first ?? root
        while root.content.children.count == 1 { root = root.content.children[0] }
    }

    var count: Int { root.content.total }
    var isEmpty: Bool { root.content.total == 0 }

    /// All elements in order. O(n).
    var elements: [Element] {
        var elements: [Element] = []
        elements.reserveCapacity(count)
        forEach { element in
            elements.append(element)
            return true
        }
        return elements
    }

    /// The element equal to the probe.
    func find(_ probe: [UInt8]) -> Element? { root.content.find(probe) }

    /// Returns the element equal to the probe or, if there is none, an adjacent element.
    func nearest(to probe: [UInt8]) -> Element? { root.content.nearest(to: probe) }

    /// Inserts an element and returns the equal element that it replaced, if any.
    @discardableResult
    mutating func insert(_ element: Element) -> Element? {
        insert(element, probe: Order.sortBytes(of: element).joined)
    }

    /// Like `insert(_:)`, for a caller that already has the element's joined sort bytes.
    @discardableResult
    mutating func insert(_ element: Element, probe: [UInt8]) -> Element? {
        makeUnique()
        let (replaced, split) = root.insert(element, probe)
        if let split {
            let children = [root, split]
            root = TreeNode(NodeContent(elements: children.map { $0.content.elements[0] }, children: children))
        }
        return replaced
    }

    /// Removes and returns the element equal to the probe.
    @discardableResult
    mutating func remove(_ probe: [UInt8]) -> Element? {
        makeUnique()
        let removed = root.remove(probe)
        while root.content.children.count == 1 { root = root.content.children[0] }
        return removed
    }

    private mutating func makeUnique() {
        if !isKnownUniquelyReferenced(&root) { root = root.copy() }
    }

    /// The number of elements before the probe.
    func rank(_ probe: [UInt8]) -> Int { root.content.rank(probe) }

    /// The first element at or after the probe.
    func first(atOrAfter probe: [UInt8]) -> Element? {
        var result: Element?
        forEach(from: probe) { element in
            result = element
            return false
        }
        return result
    }

    /// The last element before the probe.
    func last(before probe: [UInt8]) -> Element? { root.content.last(before: probe) }

    /// Visits elements in order until `body` returns false, starting at the first element at or after the probe, or at
    /// the beginning if it is nil.
    func forEach(from probe: [UInt8]? = nil, _ body: (Element) -> Bool) {
        if let probe {
            _ = root.forEach(from: probe, body)
        } else {
            _ = root.forEach(body)
        }
    }
}
