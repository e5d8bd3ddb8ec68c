import EtcdMessages
import GRPC
import RegistryStore

/// A parsed range request: the read to perform on the store, and how to filter, sort and limit its result.
struct RangeQuery {
    let keys: KeyRange
    /// The revision to read at, or nil for the current one.
    let pastRevision: Int64?
    /// The maximum number of entries to read from the store.
    let storeLimit: Int
    private let request: EtcdRangeRequest

    init(_ request: EtcdRangeRequest, _ context: V3Context) throws(GRPCStatus) {
        guard !request.key.isEmpty else { throw .emptyKey }
        self.request = request
        keys = KeyRange(key: request.key, end: request.rangeEnd)
        pastRevision = request.revision > 0 ? try context.storeRevision(ofPast: request.revision) : nil
        // Sorting and revision filters need the whole range before the limit can be applied.
        let selects =
            request.sortOrder != .none || request.minModRevision != 0 || request.maxModRevision != 0
            || request.minCreateRevision != 0 || request.maxCreateRevision != 0
        if request.countOnly {
            storeLimit = 0
        } else if selects || request.limit <= 0 || request.limit >= Int64(Int.max) {
            storeLimit = .max
        } else {
            // etcd reads one extra entry to compute `more`, and sorts by a non-key field only after that.
            storeLimit = Int(request.limit) + 1
        }
    }

    /// The result after filtering, sorting and limiting. `count` is the number of keys in the whole range.
    struct Selection {
        var entries: [Entry]
        var more = false
        let count: Int
        let withValues: Bool
    }

    func selection(_ found: RangeResult, _ context: V3Context) -> Selection {
        var entries = found.entries
        if request.countOnly { return Selection(entries: [], count: found.totalCount, withValues: false) }
        select(&entries, context.keyspace)
        sort(&entries, context.registry)
        var more = false
        if request.limit > 0, entries.count > request.limit {
            entries.removeLast(entries.count - Int(request.limit))
            more = true
        }
        return Selection(entries: entries, more: more, count: found.totalCount, withValues: !request.keysOnly)
    }

    private func select(_ entries: inout [Entry], _ keyspace: Keyspace) {
        func filter(_ limit: Int64, _ holds: (Entry) -> Bool) {
            if limit != 0 { entries.removeAll { !holds($0) } }
        }
        filter(request.maxModRevision) { keyspace.index(of: $0.modRevision) <= request.maxModRevision }
        filter(request.minModRevision) { keyspace.index(of: $0.modRevision) >= request.minModRevision }
        filter(request.maxCreateRevision) { keyspace.index(of: $0.createRevision) <= request.maxCreateRevision }
        filter(request.minCreateRevision) { keyspace.index(of: $0.createRevision) >= request.minCreateRevision }
    }

    /// Sorts the entries. Ties stay in key order, even when descending, because Swift's sort is stable.
    private func sort(_ entries: inout [Entry], _ registry: Registry) {
        let descends = request.sortOrder == .descend
        func order<Value>(_ value: (Entry) -> Value, _ precedes: (Value, Value) -> Bool) {
            entries.sort { a, b in descends ? precedes(value(b), value(a)) : precedes(value(a), value(b)) }
        }
        switch request.sortTarget {
        case .key where request.sortOrder == .none: break
        case .key: if descends { entries.reverse() }
        case .version: order(\.putCount, <)
        case .create: order(\.createRevision, <)
        case .mod: order(\.modRevision, <)
        case .value:
            var rendered = entries.map { (entry: $0, value: registry.value(of: $0)) }
            rendered.sort { a, b in
                descends ? b.value.lexicographicallyPrecedes(a.value) : a.value.lexicographicallyPrecedes(b.value)
            }
            entries = rendered.map(\.entry)
        case .UNRECOGNIZED: break
        }
    }
}
