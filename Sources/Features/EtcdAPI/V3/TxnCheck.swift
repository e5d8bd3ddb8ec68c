import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// The validation that etcd performs on a transaction before reading any key (etcdserver/api/v3rpc/key.go).
enum TxnCheck {
    /// The maximum number of operations or comparisons in one list, including those of enclosing transactions.
    static let maxOperations = 128

    static func check(_ request: EtcdTxnRequest) throws(GRPCStatus) {
        try checkForm(request, remaining: maxOperations)
        _ = try WriteSet(request.success)
        _ = try WriteSet(request.failure)
    }

    /// Checks that keys are not empty, flags are consistent and the operation limit is met. `remaining` shrinks at each
    /// level, which bounds the recursion, as does the decoder's depth limit.
    private static func checkForm(_ request: EtcdTxnRequest, remaining: Int) throws(GRPCStatus) {
        let count = max(request.compare.count, request.success.count, request.failure.count)
        guard count <= remaining else { throw .tooManyOperations }
        for compare in request.compare where compare.key.isEmpty { throw .emptyKey }
        for operation in request.success { try checkForm(operation, remaining: remaining - count) }
        for operation in request.failure { try checkForm(operation, remaining: remaining - count) }
    }

    private static func checkForm(_ operation: EtcdRequestOp, remaining: Int) throws(GRPCStatus) {
        switch operation.request {
        case .requestRange(let request): if request.key.isEmpty { throw .emptyKey }
        case .requestPut(let request): try WirePut(request).check()
        case .requestDeleteRange(let request): if request.key.isEmpty { throw .emptyKey }
        case .requestTxn(let request): try checkForm(request, remaining: remaining)
        case nil: throw .keyNotFound
        }
    }

    /// Whether a transaction only reads. The request size limit does not apply to such a transaction.
    static func isReadOnly(_ request: EtcdTxnRequest) -> Bool {
        (request.success + request.failure).allSatisfy { operation in
            switch operation.request {
            case .requestRange: true
            case .requestTxn(let inner): isReadOnly(inner)
            case .requestPut, .requestDeleteRange, nil: false
            }
        }
    }

    /// The keys that a list of operations writes. The initializer throws if a key would be written twice.
    private struct WriteSet {
        var puts: Set<[UInt8]> = []
        var deletes = KeyRangeSet()

        init(_ operations: [EtcdRequestOp]) throws(GRPCStatus) {
            var branchRanges: [KeyRange] = []
            for case .requestDeleteRange(let request)? in operations.map(\.request) {
                let (key, end) = (Array(request.key), Array(request.rangeEnd))
                // In this check a range end of one zero byte is an ordinary key, so `[a, \0)` is empty.
                branchRanges.append(KeyRange(lower: key, upper: end.isEmpty ? key + [0] : end))
            }
            deletes.add(branchRanges)
            for case .requestTxn(let request)? in operations.map(\.request) {
                let then = try WriteSet(request.success)
                let otherwise = try WriteSet(request.failure)
                for key in then.puts { try add(key) }
                // The two branches may put the same key: only one of them runs.
                for key in otherwise.puts where !then.puts.contains(key) { try add(key) }
                deletes.add(then.deletes.ranges + otherwise.deletes.ranges)
            }
            for case .requestPut(let request)? in operations.map(\.request) { try add(Array(request.key)) }
        }

        private mutating func add(_ key: [UInt8]) throws(GRPCStatus) {
            guard !deletes.contains(key), puts.insert(key).inserted else { throw .duplicateKey }
        }
    }
}

/// A set of keys, stored as sorted ranges that neither overlap nor touch.
struct KeyRangeSet {
    private(set) var ranges: [KeyRange] = []

    /// Adds ranges in O(n log n). It is called only a few times per list of operations.
    mutating func add(_ more: [KeyRange]) {
        let all = (ranges + more.filter { !$0.isEmpty }).sorted { $0.lower.lexicographicallyPrecedes($1.lower) }
        ranges = []
        for range in all {
            if let joined = ranges.last?.joined(with: range) {
                ranges[ranges.count - 1] = joined
            } else {
                ranges.append(range)
            }
        }
    }

    func contains(_ key: [UInt8]) -> Bool {
        var low = 0
        var high = ranges.count
        while low < high {
            let middle = (low + high) / 2
            if key.lexicographicallyPrecedes(ranges[middle].lower) { high = middle } else { low = middle + 1 }
        }
        return low > 0 && ranges[low - 1].contains(key)
    }
}
