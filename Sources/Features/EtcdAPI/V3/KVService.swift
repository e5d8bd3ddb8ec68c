import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import RegistryStore

/// etcd's `KV` service: reads, writes, transactions and compaction.
struct KVService: Sendable {
    let context: V3Context
    /// The maximum size of a write request: 1.5 MiB including `wrapperBytes` of overhead, as in etcd.
    static let maxRequestBytes = 1_572_864
    private static let wrapperBytes = 17

    private var registry: Registry { context.registry }
    private var namespace: Namespace { context.namespace }

    // MARK: Reading

    func range(_ request: EtcdRangeRequest) throws(GRPCStatus) -> EtcdRangeResponse {
        let (selection, revision) = try find(try RangeQuery(request, context))
        var budget = ResponseSizeBudget(context)
        return try response(selection, header: context.header(revision), &budget)
    }

    /// Returns the matching entries and the store's revision at the time of the read.
    func find(_ query: RangeQuery) throws(GRPCStatus) -> (RangeQuery.Selection, revision: Int64) {
        let found: RangeResult
        if let pastRevision = query.pastRevision {
            do throws(RegistryError) {
                found = try registry.range(
                    namespace: namespace, lower: query.keys.lower, upper: query.keys.upper, limit: query.storeLimit,
                    at: pastRevision)
            } catch {
                throw GRPCStatus(error)
            }
        } else {
            found = registry.range(
                namespace: namespace, lower: query.keys.lower, upper: query.keys.upper, limit: query.storeLimit)
        }
        return (query.selection(found, context), found.revision)
    }

    func response(
        _ selection: RangeQuery.Selection, header: EtcdResponseHeader, _ budget: inout ResponseSizeBudget
    ) throws(GRPCStatus) -> EtcdRangeResponse {
        var response = EtcdRangeResponse()
        response.header = header
        response.kvs = try keyValues(selection.entries, withValues: selection.withValues, &budget)
        response.more = selection.more
        response.count = Int64(selection.count)
        return response
    }

    // MARK: Writing

    /// - Parameter bytes: The request size, which is checked against the limit.
    func put(_ request: EtcdPutRequest, bytes: Int = 0) throws(GRPCStatus) -> EtcdPutResponse {
        let receipt = try write(WirePut(request), bytes: bytes)
        var response = EtcdPutResponse()
        response.header = context.header(receipt.revision)
        if request.prevKv, let previous = receipt.changes.last?.previous {
            response.prevKv = context.keyValue(previous)
        }
        return response
    }

    func write(_ request: WirePut, bytes: Int) throws(GRPCStatus) -> Receipt {
        try request.check()
        try Self.check(bytes: bytes)
        // etcd checks the lease before the key.
        if request.ignoreValue, request.lease != 0, registry.lease(context.leaseID(request.lease), in: namespace) == nil
        {
            throw .leaseNotFound
        }
        do throws(RegistryError) {
            return try registry.apply([intent(request)])
        } catch {
            let status = GRPCStatus(error)
            context.keyspace.logRejection(of: request.key, operation: "EtcdPut", reason: status.message)
            throw status
        }
    }

    /// - Parameter bytes: The request size, which is checked against the limit.
    func deleteRange(_ request: EtcdDeleteRangeRequest, bytes: Int = 0) throws(GRPCStatus) -> EtcdDeleteRangeResponse {
        guard !request.key.isEmpty else { throw .emptyKey }
        try Self.check(bytes: bytes)
        let receipt: Receipt
        do throws(RegistryError) {
            receipt = try registry.apply([intent(request)])
        } catch {
            throw GRPCStatus(error)
        }
        var budget = ResponseSizeBudget(context)
        return try response(to: request, receipt.changes, header: context.header(receipt.revision), &budget)
    }

    func response(
        to request: EtcdDeleteRangeRequest, _ changes: [Change], header: EtcdResponseHeader,
        _ budget: inout ResponseSizeBudget
    ) throws(GRPCStatus) -> EtcdDeleteRangeResponse {
        var response = EtcdDeleteRangeResponse()
        response.header = header
        response.deleted = Int64(changes.count)
        if request.prevKv {
            response.prevKvs = try keyValues(changes.compactMap(\.previous), withValues: true, &budget)
        }
        return response
    }

    private func keyValues(
        _ entries: [Entry], withValues: Bool, _ budget: inout ResponseSizeBudget
    ) throws(GRPCStatus) -> [EtcdKeyValue] {
        var keyValues: [EtcdKeyValue] = []
        keyValues.reserveCapacity(entries.count)
        for entry in entries {
            let keyValue = context.keyValue(entry, withValue: withValues)
            try budget.take(keyValue.key.count + keyValue.value.count)
            keyValues.append(keyValue)
        }
        return keyValues
    }

    func compact(_ request: EtcdCompactionRequest) throws(GRPCStatus) -> EtcdCompactionResponse {
        try context.compact(through: request.revision)
        var response = EtcdCompactionResponse()
        response.header = context.header()
        return response
    }

    // MARK: Requests

    static func check(bytes: Int) throws(GRPCStatus) {
        if bytes > maxRequestBytes - wrapperBytes { throw .requestTooLarge }
    }

    /// Converts a put to an `Intent`, the store's description of one write.
    func intent(_ request: WirePut) -> Intent {
        let lease: LeaseRequest
        if request.ignoreLease {
            lease = .keep
        } else {
            lease = request.lease == 0 ? .permanent : .shared(context.leaseID(request.lease))
        }
        return .put(
            namespace: namespace, key: request.key, value: request.ignoreValue ? nil : .bytes(request.value),
            lease: lease,
            preconditions: request.ignoreValue || request.ignoreLease ? [.exists] : [])
    }

    func intent(_ request: EtcdDeleteRangeRequest) -> Intent {
        let keys = KeyRange(key: request.key, end: request.rangeEnd)
        if request.rangeEnd.isEmpty { return .delete(namespace: namespace, key: keys.lower) }
        return .deleteRange(namespace: namespace, lower: keys.lower, upper: keys.upper)
    }
}
