import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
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

    /// The most compares and operations at all levels of a transaction. Each can take 100 times its encoded size.
    private static let maxDecodedItems = 32_768

    /// Rejects a transaction that would take too much memory to decode. Malformed bytes are left to the decoder.
    static func checkSize(ofEncoded request: ByteBuffer) throws(GRPCStatus) {
        // An item takes at least two bytes.
        guard request.readableBytes > 2 * maxDecodedItems else { return }
        var pending = [(message: request, isOperation: false)]
        var count = 0
        while let (encoded, isOperation) = pending.popLast() {
            var message = encoded
            while let tag = message.readVarint() {
                // Wire types 1 and 5 have a fixed size, 3 and 4 have no content, and 2 has a length.
                let type = tag & 7
                let number = type == 0 || type == 2 ? message.readVarint() ?? 0 : type == 1 ? 8 : type == 5 ? 4 : 0
                guard type != 0, let field = message.readSlice(length: Int(clamping: number)), type == 2 else {
                    continue
                }
                guard !isOperation || tag >> 3 == 4 else { continue }
                count += 1
                guard count <= maxDecodedItems else { throw .tooManyOperations }
                if isOperation || tag >> 3 == 2 || tag >> 3 == 3 { pending.append((field, !isOperation)) }
            }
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
