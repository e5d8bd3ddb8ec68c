import EtcdMessages
import RegistryStore

/// Evaluates one comparison of a transaction. Another node's revision is just a number that never equals a local one.
struct CompareRule: Sendable {
    private let compare: EtcdCompare

    init(_ compare: EtcdCompare) { self.compare = compare }

    func condition(_ context: V3Context) -> StepCondition {
        let keys = KeyRange(key: compare.key, end: compare.rangeEnd)
        return StepCondition(namespace: context.namespace, lower: keys.lower, upper: keys.upper) { entries in
            if entries.isEmpty { return holdsForAbsent }
            return entries.allSatisfy { holds($0, context) }
        }
    }

    /// Whether the comparison holds for an absent key. Its version, revisions and lease are 0, and every value
    /// comparison fails.
    private var holdsForAbsent: Bool { compare.target != .value && holds(0, number) }

    private func holds(_ entry: Entry, _ context: V3Context) -> Bool {
        switch compare.target {
        case .version: return holds(entry.putCount, number)
        case .create: return holds(context.keyspace.index(of: entry.createRevision), number)
        case .mod: return holds(context.keyspace.index(of: entry.modRevision), number)
        case .lease: return holds(context.leaseNumber(entry.lease), number)
        case .value:
            let value = context.registry.value(of: entry)
            guard case .value(let requested)? = compare.targetUnion else { return holds(value.count, 0) }
            // The number pairs stand for the byte order: (0, 0) is equal, (0, 1) is less and (1, 0) is greater.
            if value.elementsEqual(requested) { return holds(0, 0) }
            return value.lexicographicallyPrecedes(requested) ? holds(0, 1) : holds(1, 0)
        case .UNRECOGNIZED: return holds(0, 0)
        }
    }

    /// The number to compare with, or 0 if the request does not set the field that matches its target.
    var number: Int64 {
        switch (compare.target, compare.targetUnion) {
        case (.version, .version(let number)?), (.create, .createRevision(let number)?),
            (.mod, .modRevision(let number)?), (.lease, .lease(let number)?):
            return number
        default: return 0
        }
    }

    private func holds<Number: Comparable>(_ actual: Number, _ requested: Number) -> Bool {
        switch compare.result {
        case .equal: actual == requested
        case .notEqual: actual != requested
        case .greater: actual > requested
        case .less: actual < requested
        case .UNRECOGNIZED: true
        }
    }
}
