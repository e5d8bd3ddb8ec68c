import EtcdMessages
import GRPC
import NIOCore
import RegistryStore
import SwiftProtobuf

/// The `KV` methods on serialized messages. Operations on many keys run off the connection's event loop.
extension KVService {
    /// `Put`, with the response encoded directly instead of through a message object.
    var putMethod: GRPCMethod {
        context.durably { buffer, _ throws(GRPCStatus) in
            let request = try WirePut.read(buffer)
            let receipt = try write(request, bytes: buffer.readableBytes)
            var response = ByteBufferAllocator().buffer(capacity: 64)
            context.wireHeader(receipt.revision).write(into: &response)
            if request.prevKv, let previous = receipt.changes.last?.previous {
                // Field 2 of `PutResponse` is `prev_kv`.
                context.wireKeyValue(previous).write(2, into: &response)
            }
            return response
        }
    }

    /// `Range`, with the keys encoded directly instead of through message objects.
    var rangeMethod: GRPCMethod {
        .immediateOrLater { buffer, _ throws(GRPCStatus) in
            let query = try RangeQuery(try Messages.read(buffer), context)
            return try context.respond(isLarge: isLarge(query)) { () throws(GRPCStatus) in try bytes(of: query) }
        }
    }

    var deleteRangeMethod: GRPCMethod {
        .immediateOrLater { buffer, _ throws(GRPCStatus) in
            let request: EtcdDeleteRangeRequest = try Messages.read(buffer)
            let isLarge = hasManyKeys(KeyRange(key: request.key, end: request.rangeEnd))
            return try context.respond(isLarge: isLarge, mayWrite: true) { () throws(GRPCStatus) in
                try Messages.write(try deleteRange(request, bytes: buffer.readableBytes))
            }
        }
    }

    var txnMethod: GRPCMethod {
        .immediateOrLater { buffer, _ throws(GRPCStatus) in
            let request: EtcdTxnRequest = try Messages.read(buffer)
            return try context.respond(isLarge: isLarge(request), mayWrite: !TxnCheck.isReadOnly(request)) {
                () throws(GRPCStatus) in
                try Messages.write(try txn(request, bytes: buffer.readableBytes))
            }
        }
    }

    /// Runs the query and encodes a `RangeResponse`, whose fields are `kvs` (2), `more` (3) and `count` (4).
    private func bytes(of query: RangeQuery) throws(GRPCStatus) -> ByteBuffer {
        let (found, revision) = try find(query)
        var budget = ResponseSizeBudget(context)
        var response = ByteBuffer()
        context.wireHeader(revision).write(into: &response)
        for entry in found.entries {
            let keyValue = context.wireKeyValue(entry, withValue: found.withValues)
            try budget.take(keyValue.bytes)
            keyValue.write(2, into: &response)
        }
        response.writeField(3, found.more)
        response.writeField(4, Int64(found.count))
        return response
    }

    // MARK: Cost estimates

    /// Whether the read may take too long to run on the event loop.
    private func isLarge(_ query: RangeQuery) -> Bool {
        // A historical read may have to scan every change since that revision, even for a single key.
        query.pastRevision != nil || query.storeLimit > LargeResponseBuilder.keys && hasManyKeys(query.keys)
    }

    /// Whether a range currently has enough keys to count as large.
    private func hasManyKeys(_ keys: KeyRange) -> Bool { count(keys) > LargeResponseBuilder.keys }

    private func count(_ keys: KeyRange) -> Int {
        guard !keys.isOneKey else { return 1 }
        return context.registry.range(
            namespace: context.namespace, lower: keys.lower, upper: keys.upper, limit: 0
        ).totalCount
    }

    private func isLarge(_ request: EtcdTxnRequest) -> Bool {
        var budget = LargeResponseBuilder.keys
        subtractCost(request, from: &budget)
        return budget < 0
    }

    /// Subtracts a transaction's worst-case cost from `budget`, stopping once it is negative. Every lookup costs at
    /// least 1, even if it finds nothing.
    private func subtractCost(_ request: EtcdTxnRequest, from budget: inout Int) {
        for compare in request.compare where budget >= 0 {
            budget -= 1 + count(KeyRange(key: compare.key, end: compare.rangeEnd))
        }
        for operation in request.success + request.failure where budget >= 0 { subtractCost(operation, from: &budget) }
    }

    private func subtractCost(_ operation: EtcdRequestOp, from budget: inout Int) {
        budget -= 1
        switch operation.request {
        case .requestRange(let request):
            let keys = KeyRange(key: request.key, end: request.rangeEnd)
            budget -= request.revision > 0 ? LargeResponseBuilder.keys + 1 : request.countOnly ? 0 : count(keys)
        case .requestDeleteRange(let request): budget -= count(KeyRange(key: request.key, end: request.rangeEnd))
        case .requestTxn(let request): subtractCost(request, from: &budget)
        case .requestPut, nil: break
        }
    }
}

/// Tracks the remaining size budget of a response.
struct ResponseSizeBudget {
    private let maxBytes: Int
    private var left: Int

    init(_ context: V3Context) {
        maxBytes = context.keyspace.shared.v3ResponseBytes
        left = maxBytes
    }

    mutating func take(_ bytes: Int) throws(GRPCStatus) {
        left -= bytes
        if left < 0 {
            throw GRPCStatus(
                .resourceExhausted,
                "regdns: the response exceeds \(maxBytes) bytes; request fewer keys or raise --memory-limit")
        }
    }
}
