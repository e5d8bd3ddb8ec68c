/// The acknowledged writes to one resource, and the values that a converged cluster may therefore return.
///
/// It knows only what clients saw and which disks were lost. It never looks at versions, so it also catches a write
/// that a node acknowledged without recording it.
struct WriteHistory {
    struct Write {
        /// Nil for a delete.
        let value: Int?
        let node: Int
        /// Microseconds.
        let at: Int64
        /// The nodes that must have this write or a later one, and since when. Once this is empty, the write may be
        /// lost for good.
        var holders: [Int: Int64]
        /// Whether all nodes have converged since the write.
        var isSettled = false
        /// Whether this is a delete whose tombstone may have expired before it reached every node.
        var isForgettable = false

        var text: String { "\(value.map { "put \($0)" } ?? "delete") at n\(node) at \(at / 1_000) ms" }
    }

    private(set) var writes: [Write] = []

    var isSettled: Bool { writes.allSatisfy(\.isSettled) }

    mutating func acknowledge(_ value: Int?, by node: Int, at now: Int64) {
        writes.append(Write(value: value, node: node, at: now, holders: [node: now]))
    }

    /// Records that these nodes have converged.
    mutating func settle(on nodes: [Int], at now: Int64) {
        for index in writes.indices where !writes[index].isSettled {
            writes[index].isSettled = true
            guard !writes[index].holders.isEmpty else { continue }
            for node in nodes where writes[index].holders[node] == nil { writes[index].holders[node] = now }
        }
    }

    /// Records that a node has lost everything that it received since a time.
    mutating func lose(on node: Int, since time: Int64) {
        for index in writes.indices where writes[index].holders[node].map({ $0 >= time }) ?? true {
            writes[index].holders[node] = nil
            writes[index].isSettled = false
        }
    }

    /// Records that tombstones from before a time may have expired.
    ///
    /// - Parameter evenIfSettled: for runs in which old messages are replayed.
    mutating func expireTombstones(before time: Int64, evenIfSettled: Bool) {
        for index in writes.indices where writes[index].value == nil && writes[index].at <= time {
            if evenIfSettled || !writes[index].isSettled { writes[index].isForgettable = true }
        }
    }

    /// Whether every put after a forgotten delete may have only repeated an earlier one, which needs no new version if
    /// the entry has a lease. Without the time of the delete, no node can detect that such a put came later.
    private var mayLoseToForgottenDelete: Bool {
        guard let delete = writes.lastIndex(where: \.isForgettable) else { return false }
        return writes[(delete + 1)...].allSatisfy { put in
            let mayLackDelete = writes[delete].holders[put.node] ?? .max > put.at
            return mayLackDelete && writes[..<delete].contains { $0.value == put.value }
        }
    }

    /// Whether the cluster may converge on a value; nil stands for an absent resource.
    ///
    /// The last write that cannot have been lost wins, unless a later one survived too. Writes closer together than the
    /// clock skew (in microseconds) may win in either order.
    func allows(_ value: Int?, skew: Int64, isLeased: Bool) -> Bool {
        let lastDurable = writes.last { !$0.holders.isEmpty }
        let candidates = writes.filter { write in lastDurable.map { write.at >= $0.at - skew } ?? true }
        if value == nil, lastDurable == nil || isLeased && mayLoseToForgottenDelete { return true }
        return (candidates.contains(where: \.isForgettable) ? writes : candidates).contains { $0.value == value }
    }
}
