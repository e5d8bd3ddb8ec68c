/// A node of an `OrderedTree`. A leaf holds elements; an inner node holds its children and the smallest element of
/// each.
///
/// For each element the node stores a *digest*: the eight bytes after the prefix that all its elements share. A search
/// compares digests and dereferences an element only on a tie. This avoids cache misses, which would otherwise make
/// writes slower as the store outgrows the CPU caches.
///
/// Invariants (checked in tests by `OrderedTree.checkInvariants`):
/// - Elements are in ascending order.
/// - In an inner node, `elements[i]` is the smallest element of `children[i]`.
/// - All leaves are at the same depth.
/// - Every node except the root has between `minCount` and `maxCount` elements.
/// - `total` is the number of elements in the leaves below.
/// - All elements start with `prefix`, and `digests[i]` holds the bytes of `elements[i]` that follow it.
///
/// Copies of a tree share nodes, so a node may be mutated only while it is uniquely referenced, like an array's
/// storage. Call `makeUnique` before mutating a child.
// SAFETY: `@unchecked Sendable`: elements are Sendable, and a node that two trees can reach is never written.
final class TreeNode<Order: TreeOrder>: @unchecked Sendable {
    /// A struct, so that exclusive access is checked once per call instead of once per array.
    fileprivate(set) var content: NodeContent<Order>

    init(_ content: consuming NodeContent<Order>) { self.content = content }

    /// Returns a uniquely referenced shallow copy.
    func copy() -> TreeNode { TreeNode(content.copy()) }

    /// Inserts an element whose joined sort bytes are `probe`. Returns the equal element that it replaced, and the new
    /// right sibling if this node was split.
    func insert(_ element: Order.Element, _ probe: [UInt8]) -> (replaced: Order.Element?, split: TreeNode?) {
        content.insert(element, probe)
    }

    /// Removes and returns the element equal to the probe.
    func remove(_ probe: [UInt8]) -> Order.Element? { content.remove(probe) }

    func forEach(from probe: [UInt8], _ body: (Order.Element) -> Bool) -> Bool {
        content.forEach(from: probe, body)
    }

    func forEach(_ body: (Order.Element) -> Bool) -> Bool { content.forEach(body) }
}

/// The contents of a `TreeNode`. Noncopyable, because an implicit copy would retain and release four arrays on every
/// access.
struct NodeContent<Order: TreeOrder>: ~Copyable {
    typealias Node = TreeNode<Order>

    static var maxCount: Int { 64 }
    static var minCount: Int { 8 }

    private(set) var elements: [Order.Element]
    /// Empty in a leaf.
    private(set) var children: [Node]
    private(set) var total: Int
    private(set) var prefix: [UInt8] = []
    private(set) var digests: [UInt64] = []

    /// Creates an empty leaf.
    init() {
        elements = []
        children = []
        total = 0
    }

    /// Creates an inner node, or a leaf if `children` is empty.
    init(elements: [Order.Element], children: [Node]) {
        self.elements = elements
        self.children = children
        total = children.isEmpty ? elements.count : children.reduce(0) { $0 + $1.content.total }
        updateSummary()
    }

    func copy() -> NodeContent {
        var copy = NodeContent()
        (copy.elements, copy.children, copy.total) = (elements, children, total)
        (copy.prefix, copy.digests) = (prefix, digests)
        return copy
    }

    var isLeaf: Bool { children.isEmpty }

    /// Makes a child uniquely referenced, so that it can be mutated.
    private mutating func makeUnique(_ position: Int) {
        if !isKnownUniquelyReferenced(&children[position]) { children[position] = children[position].copy() }
    }

    /// The position of a probe within a node.
    struct Position {
        /// The index of the first element at or after the probe.
        var index: Int
        /// Whether that element equals the probe.
        var isFound: Bool
        /// Whether the probe starts with the node's prefix.
        var sharesPrefix: Bool

        /// The index of the child that may contain the probe, or nil if the probe sorts before all children.
        var child: Int? { isFound ? index : index > 0 ? index - 1 : nil }
    }

    func search(_ probe: [UInt8]) -> Position {
        let skipped = prefix.count
        if skipped > 0 {
            let order = ByteOrder.compare(probe.span.extracting(first: skipped), prefix.span)
            if order != 0 {
                return Position(index: order < 0 ? 0 : elements.count, isFound: false, sharesPrefix: false)
            }
        }
        let digest = ByteOrder.digest(probe, at: skipped)
        var low = 0
        var high = digests.count
        while low < high {
            let middle = (low + high) / 2
            let other = digests[middle]
            var order = digest < other ? -1 : 1
            if digest == other {
                order = Order.compare(probe, with: elements[middle], skipping: skipped)
                if order == 0 { return Position(index: middle, isFound: true, sharesPrefix: true) }
            }
            if order < 0 { high = middle } else { low = middle + 1 }
        }
        return Position(index: low, isFound: false, sharesPrefix: true)
    }

    func find(_ probe: [UInt8]) -> Order.Element? {
        let found = search(probe)
        // An inner node's elements are also in its leaves, so there is no need to descend.
        if found.isFound { return elements[found.index] }
        return isLeaf || found.index == 0 ? nil : children[found.index - 1].content.find(probe)
    }

    /// Returns the element equal to the probe or, if there is none, an adjacent element.
    func nearest(to probe: [UInt8]) -> Order.Element? {
        let found = search(probe)
        if found.isFound { return elements[found.index] }
        guard isLeaf else { return children[max(0, found.index - 1)].content.nearest(to: probe) }
        return elements.isEmpty ? nil : elements[max(0, found.index - 1)]
    }

    /// The number of elements before the probe.
    func rank(_ probe: [UInt8]) -> Int {
        let found = search(probe)
        if isLeaf { return found.index }
        guard let child = found.child else { return 0 }
        return children[..<child].reduce(children[child].content.rank(probe)) { $0 + $1.content.total }
    }

    /// The last element before the probe.
    func last(before probe: [UInt8]) -> Order.Element? {
        let index = search(probe).index
        if index == 0 { return nil }
        // The element at `index - 1` is before the probe, so the child that starts with it contains the result.
        return isLeaf ? elements[index - 1] : children[index - 1].content.last(before: probe)
    }

    // MARK: Elements with their digests

    /// Recomputes the shared prefix and the digests after the node's first or last element has changed. O(elements).
    ///
    /// - Parameter hasDigests: Whether the current prefix and digests are valid for all elements. They are then reused
    ///   unless the prefix can be extended.
    private mutating func updateSummary(hasDigests: Bool = false) {
        var shared = prefix[..<0]
        // With fewer than two elements, use no prefix: a single element would be all prefix.
        if let first = elements.first, let last = elements.last, elements.count > 1 {
            let low = Order.sortBytes(of: first).joined
            let high = Order.sortBytes(of: last).joined
            var count = hasDigests ? prefix.count : 0
            while count < min(low.count, high.count), low[count] == high[count] { count += 1 }
            shared = low[..<count]
        }
        if hasDigests, shared.count == prefix.count { return }
        prefix = Array(shared)
        digests = elements.map { Order.digest(of: $0, at: shared.count) }
    }

    private mutating func insert(_ element: Order.Element, _ probe: [UInt8], at found: Position) {
        // Doubling would leave a third of the capacity unused.
        let step: Int = min(elements.count, Self.minCount)
        if elements.count == elements.capacity { elements.reserveCapacity(elements.count + step) }
        if digests.count == digests.capacity { digests.reserveCapacity(digests.count + step) }
        elements.insert(element, at: found.index)
        guard found.sharesPrefix else { return updateSummary() }
        digests.insert(ByteOrder.digest(probe, at: prefix.count), at: found.index)
        // A node that grows from one element starts without a prefix, so recompute it at each power of two.
        if elements.count & (elements.count - 1) == 0 { updateSummary(hasDigests: true) }
    }

    /// Updates `elements[position]` to the smallest element of its child.
    private mutating func refreshSmallest(_ position: Int) {
        let smallest = children[position].content.elements[0]
        if smallest === elements[position] { return }
        elements[position] = smallest
        let bytes = Order.sortBytes(of: smallest).joined
        if bytes.starts(with: prefix) {
            digests[position] = ByteOrder.digest(bytes, at: prefix.count)
        } else {
            updateSummary()
        }
    }

    // MARK: Insertion

    mutating func insert(_ element: Order.Element, _ probe: [UInt8]) -> (replaced: Order.Element?, split: Node?) {
        let found = search(probe)
        if isLeaf {
            if found.isFound {
                let replaced = elements[found.index]
                elements[found.index] = element
                return (replaced, nil)
            }
            insert(element, probe, at: found)
            total += 1
            return (nil, splitWhenFull(insertedAt: found.index))
        }
        let position = found.child ?? 0
        makeUnique(position)
        let (replaced, split) = children[position].insert(element, probe)
        if found.isFound { elements[position] = element }
        if replaced != nil { return (replaced, nil) }
        total += 1
        if found.child == nil { refreshSmallest(position) }
        guard let split else { return (nil, nil) }
        children.insert(split, at: position + 1)
        let smallest = split.content.elements[0]
        let bytes = Order.sortBytes(of: smallest).joined
        insert(
            smallest, bytes, at: Position(index: position + 1, isFound: false, sharesPrefix: bytes.starts(with: prefix))
        )
        return (nil, splitWhenFull(insertedAt: position + 1))
    }

    private mutating func splitWhenFull(insertedAt index: Int) -> Node? {
        guard elements.count > Self.maxCount else { return nil }
        let isAppend = index == elements.count - 1
        return cut(at: isAppend ? elements.count - Self.minCount : elements.count / 2)
    }

    /// Splits the node, retaining the first `count` elements and returning the rest as a new node.
    private mutating func cut(at count: Int) -> Node {
        var rest = NodeContent()
        rest.prefix = prefix
        rest.elements = Array(elements[count...])
        rest.digests = Array(digests[count...])
        elements = Array(elements[..<count])
        digests = Array(digests[..<count])
        if isLeaf {
            rest.total = rest.elements.count
        } else {
            rest.children = Array(children[count...])
            children = Array(children[..<count])
            rest.total = rest.children.reduce(0) { $0 + $1.content.total }
        }
        total -= rest.total
        rest.updateSummary(hasDigests: true)
        updateSummary(hasDigests: true)
        return Node(rest)
    }

    // MARK: Removal

    /// Returns a leaf with the elements for which `isIncluded` is true, reusing their digests.
    func filter(_ isIncluded: (Order.Element) -> Bool) -> NodeContent {
        var rest = NodeContent()
        rest.prefix = prefix
        for (position, element) in elements.enumerated() where isIncluded(element) {
            rest.elements.append(element)
            rest.digests.append(digests[position])
        }
        rest.total = rest.elements.count
        return rest
    }

    mutating func remove(_ probe: [UInt8]) -> Order.Element? {
        let found = search(probe)
        if isLeaf {
            guard found.isFound else { return nil }
            total -= 1
            digests.remove(at: found.index)
            return elements.remove(at: found.index)
        }
        guard let position = found.child else { return nil }
        makeUnique(position)
        guard let removed = children[position].remove(probe) else { return nil }
        total -= 1
        // The child held at least `minCount` elements, so it is not empty now.
        refreshSmallest(position)
        if children[position].content.elements.count < Self.minCount { refill(position) }
        return removed
    }

    /// Merges an underfull child with a sibling, or redistributes their elements evenly. Every inner node, including
    /// the root, has at least two children.
    private mutating func refill(_ position: Int) {
        let at = position > 0 ? position - 1 : 0
        makeUnique(at)
        if let rest = children[at].content.join(children[at + 1].content) {
            children[at + 1] = rest
            refreshSmallest(at + 1)
        } else {
            children.remove(at: at + 1)
            elements.remove(at: at + 1)
            digests.remove(at: at + 1)
        }
    }

    /// Appends the right sibling's contents. If the result is too full, splits it and returns the right half.
    private mutating func join(_ right: borrowing NodeContent) -> Node? {
        elements += right.elements
        children += right.children
        total += right.total
        updateSummary()
        return elements.count > Self.maxCount * 3 / 4 ? cut(at: elements.count / 2) : nil
    }

    // MARK: Iteration

    /// Returns false if `body` stopped the iteration.
    func forEach(from probe: [UInt8], _ body: (Order.Element) -> Bool) -> Bool {
        let found = search(probe)
        if isLeaf {
            for position in found.index..<elements.count where !body(elements[position]) { return false }
            return true
        }
        let start = found.child ?? 0
        guard children[start].forEach(from: probe, body) else { return false }
        for child in children[(start + 1)...] where !child.forEach(body) { return false }
        return true
    }

    /// Returns false if `body` stopped the iteration.
    func forEach(_ body: (Order.Element) -> Bool) -> Bool {
        if isLeaf {
            for element in elements where !body(element) { return false }
            return true
        }
        for child in children where !child.forEach(body) { return false }
        return true
    }
}
