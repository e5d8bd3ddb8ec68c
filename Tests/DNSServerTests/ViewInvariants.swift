import DNSWire
import RegistryStore
import Synchronization

@testable import DNSServer

extension DNSView {
    /// Returns the violated invariants of the tree.
    func invariantViolations() -> [String] { read { $0.tree.invariantViolations() } }

    /// The size of the cached responses, computed by walking them all.
    var countedAnswerBytes: Int {
        parts.withLock { parts in
            read { state in
                var total = 0
                for table in [table, synthesizedNames.table] {
                    table.forEach { total += $0.responseBytes }
                }
                // A built-in zone retains its responses while a file replaces it.
                let served = state.zones.zones.compactMap { $0 }
                for zone in served + parts.own.filter({ own in !served.contains { $0 === own } }) {
                    zone.names.forEach { total += $0.responseBytes }
                }
                return total
            }
        }
    }
}

extension ViewTree {
    /// Checks every node and returns the violated invariants.
    func invariantViolations() -> [String] {
        let freeSlots = Set(free)
        var invariantViolations: [String] = freeSlots.count == free.count ? [] : ["a slot is on the free list twice"]
        var live = 0
        for (slot, node) in nodes.enumerated() {
            let index = Index(slot)
            guard node.published != nil else {
                if !freeSlots.contains(index) { invariantViolations.append("slot \(slot) is neither free nor live") }
                continue
            }
            live += 1
            if freeSlots.contains(index) { invariantViolations.append("slot \(slot) is both free and live") }
            if let violation = violation(at: index) { invariantViolations.append(violation) }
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
            if counts != self.counts(below: index) {
                invariantViolations.append("node \(slot) has wrong member counts")
            }
            if members != self.members(of: index) {
                invariantViolations.append("slot \(slot) has \(members) members, not \(self.members(of: index))")
            }
        }
        if nodes.count(where: { $0.branch != Self.none }) != branchCount {
            invariantViolations.append("a branch has no owner or two owners")
        }
        if live != nameCount { invariantViolations.append("\(live) live slots, not \(nameCount)") }
        return invariantViolations + dynamicInvariantViolations()
    }

    /// Checks the dynamic names and returns the violated invariants.
    private func dynamicInvariantViolations() -> [String] {
        var violations: [String] = []
        var children: [[UInt8]: Int] = [:]
        for case let parent? in dynamic.names.keys.map(TreeName.parent) { children[parent, default: 0] += 1 }
        var nodes: [[UInt8]: [NameNode]] = [:]
        table.forEach {
            if $0.isPlaceholder || dynamic.names[$0.name] != nil { nodes[$0.name, default: []].append($0) }
        }
        for (name, found) in dynamic.names {
            let (own, placeholder) = (nodes[name] ?? [], found.placeholder.map { dynamic.placeholders[$0] })
            if own.count != 1 || own.first(where: \.isPlaceholder) != placeholder {
                violations.append("the dynamic name \(name) has \(own.count) nodes or a wrong placeholder")
            }
            if found.children != children[name] ?? 0 || found.children == 0 && found.records.isEmpty {
                violations.append("the dynamic name \(name) is empty or has a wrong number of children")
            }
        }
        if nodes.count != dynamic.names.count { violations.append("a placeholder has no dynamic name") }
        return violations
    }
}
