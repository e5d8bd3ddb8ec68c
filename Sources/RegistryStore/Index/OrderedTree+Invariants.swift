extension OrderedTree {
    /// Returns a description of the first violated invariant, or nil if there is none. O(n). For tests.
    func checkInvariants() -> String? {
        var leafDepth: Int?
        return check(root.content, depth: 0, leafDepth: &leafDepth)
    }

    private func check(_ node: borrowing NodeContent<Order>, depth: Int, leafDepth: inout Int?) -> String? {
        let isRoot = depth == 0
        let count = node.elements.count
        if count > NodeContent<Order>.maxCount || (!isRoot && count < NodeContent<Order>.minCount) {
            return "a node has \(count) elements"
        }
        let bytes = node.elements.map { Order.sortBytes(of: $0).joined }
        for index in bytes.indices.dropFirst() where ByteOrder.compare(bytes[index - 1], bytes[index]) >= 0 {
            return "elements are out of order"
        }
        if !bytes.allSatisfy({ $0.starts(with: node.prefix) }) { return "an element lacks the prefix" }
        if node.digests != bytes.map({ ByteOrder.digest($0, at: node.prefix.count) }) { return "a digest is wrong" }
        if node.isLeaf {
            if let leafDepth, leafDepth != depth { return "leaves are at depths \(leafDepth) and \(depth)" }
            leafDepth = depth
            return node.total == count ? nil : "the total of a leaf is wrong"
        }
        if isRoot, node.children.count < 2 { return "the inner root has \(node.children.count) children" }
        if node.children.count != count { return "children and elements differ in number" }
        let total = node.children.reduce(0) { $0 + $1.content.total }
        if node.total != total { return "the total of an inner node is wrong" }
        for (element, child) in zip(node.elements, node.children) {
            if child.content.elements.first !== element { return "an inner element is not the smallest of its child" }
            if let problem = check(child.content, depth: depth + 1, leafDepth: &leafDepth) { return problem }
        }
        return nil
    }
}
