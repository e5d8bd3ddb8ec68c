import EtcdMessages
import GRPC
import RegistryStore

extension KVService {
    /// - Parameter bytes: The request size, which is limited if the transaction writes.
    func txn(_ request: EtcdTxnRequest, bytes: Int = 0) throws(GRPCStatus) -> EtcdTxnResponse {
        try TxnCheck.check(request)
        if !TxnCheck.isReadOnly(request) { try Self.check(bytes: bytes) }
        if let rejection = context.comparisons.rejection(of: request) {
            context.metrics.count { $0.locksRefused += 1 }
            throw rejection
        }
        let steps = [try step(request)]
        let (results, receipt): ([StepResult], Receipt)
        do throws(RegistryError) {
            (results, receipt) = try context.registry.transact(steps)
        } catch {
            let status = GRPCStatus(error)
            context.keyspace.logRejection(of: request, reason: status.message)
            throw status
        }
        guard case .branch(let succeeded, let inner)? = results.first else {
            throw GRPCStatus(.internalError, "regdns: the transaction produced no result")
        }
        var progress = TxnProgress(
            before: receipt.changes.isEmpty ? receipt.revision : receipt.revision &- 1,
            budget: ResponseSizeBudget(context))
        var response = EtcdTxnResponse()
        response.header = context.header(receipt.revision)
        response.succeeded = succeeded
        response.responses = try responses(succeeded ? request.success : request.failure, inner, &progress)
        return response
    }

    // MARK: Converting requests to steps

    private func step(_ request: EtcdTxnRequest) throws(GRPCStatus) -> Step {
        .branch(
            conditions: request.compare.map { CompareRule($0).condition(context) },
            then: try request.success.map { operation throws(GRPCStatus) in try step(operation) },
            otherwise: try request.failure.map { operation throws(GRPCStatus) in try step(operation) })
    }

    private func step(_ operation: EtcdRequestOp) throws(GRPCStatus) -> Step {
        switch operation.request {
        case .requestRange(let request):
            let query = try RangeQuery(request, context)
            return .range(
                namespace: context.namespace, lower: query.keys.lower, upper: query.keys.upper,
                limit: query.storeLimit, at: query.pastRevision)
        case .requestPut(let request): return .intent(intent(WirePut(request)))
        case .requestDeleteRange(let request): return .intent(intent(request))
        case .requestTxn(let request): return try step(request)
        case nil: throw .keyNotFound
        }
    }

    // MARK: Converting results to responses

    /// Tracks the revision that operations inside a transaction see. It increases by one at the first write.
    private struct TxnProgress {
        let before: Int64
        var hasWritten = false
        /// The size budget shared by the responses of all operations.
        var budget: ResponseSizeBudget
        var revision: Int64 { hasWritten ? before + 1 : before }
    }

    private func responses(
        _ operations: [EtcdRequestOp], _ results: [StepResult], _ progress: inout TxnProgress
    ) throws(GRPCStatus) -> [EtcdResponseOp] {
        var responses: [EtcdResponseOp] = []
        responses.reserveCapacity(results.count)
        for (operation, result) in zip(operations, results) {
            var response = EtcdResponseOp()
            switch (operation.request, result) {
            case (.requestRange(let request), .range(let found)):
                let selection = try RangeQuery(request, context).selection(found, context)
                response.responseRange = try self.response(selection, header: innerHeader(progress), &progress.budget)
            case (.requestPut(let request), .changes(let changes)):
                progress.hasWritten = true
                var put = EtcdPutResponse()
                put.header = innerHeader(progress)
                if request.prevKv, let previous = changes.last?.previous { put.prevKv = context.keyValue(previous) }
                response.responsePut = put
            case (.requestDeleteRange(let request), .changes(let changes)):
                if !changes.isEmpty { progress.hasWritten = true }
                response.responseDeleteRange = try self.response(
                    to: request, changes, header: innerHeader(progress), &progress.budget)
            case (.requestTxn(let request), .branch(let succeeded, let inner)):
                var txn = EtcdTxnResponse()
                txn.header = EtcdResponseHeader()
                txn.succeeded = succeeded
                txn.responses = try self.responses(succeeded ? request.success : request.failure, inner, &progress)
                response.responseTxn = txn
            default:
                throw GRPCStatus(.internalError, "regdns: a transaction's results do not match its operations")
            }
            responses.append(response)
        }
        return responses
    }

    /// Returns the header for a response inside a transaction, which contains only the revision.
    private func innerHeader(_ progress: TxnProgress) -> EtcdResponseHeader {
        var header = EtcdResponseHeader()
        header.revision = context.keyspace.index(of: progress.revision)
        return header
    }
}
