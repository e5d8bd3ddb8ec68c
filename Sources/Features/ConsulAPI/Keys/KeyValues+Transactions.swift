import APISupport
import HTTPServer
import JSON
import RegistryStore

/// `PUT /v1/txn`.
extension KeyValues {
    private struct Outcome {
        var results: [KeyRecord] = []
        var errors: [JSONValue] = []
        /// Whether an operation ran and returned no key.
        var hasMiss: Bool = false
    }

    /// The approximate size of a result without its key and value.
    private static let resultOverhead = 100

    func transaction(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        try Self.checkSize(of: request)
        let operations = try TransactionBody.operations(in: request.body)
        try checkScope(of: operations, in: request.namespace)
        try Self.checkNames(of: operations)
        let verbs = operations.compactMap(\.verb)
        guard verbs.contains(where: \.isWrite) else { return try await read(operations, request) }
        if verbs.contains(where: \.isCondition) { try requireConditionalWrites() }
        let (outcome, revision) = try await transact(
            request.namespace, usesSnapshot: true, failing: "The transaction failed"
        ) { (transaction) throws(APIError) in try Self.run(operations, in: &transaction) }
        return try Self.response(outcome, committed: revision, request)
    }

    /// Runs a transaction without writes. It reads one revision, so it never conflicts.
    private func read(_ operations: [KeyOperation], _ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        var transaction = KeyTransaction(self, tenant: request.namespace, snapshot: registry.snapshot())
        var outcome = try Self.run(operations, in: &transaction)
        // A client may rely on `check-session` to learn that it still holds a lock.
        if hasRemoteStore, !request.has("stale"), try await !confirm(transaction.requirements) {
            transaction = KeyTransaction(self, tenant: request.namespace, snapshot: registry.snapshot())
            outcome = try Self.run(operations, in: &transaction)
        }
        let completeness: Completeness = registry.completeness
        if outcome.hasMiss, let gap = completeness.missingEntries ?? completeness.missingConfirmation {
            throw APIError(gap)
        }
        let metadata: [(String, JSONValue)] = [
            ("Index", .number("0")), ("LastContact", .number("0")), ("KnownLeader", .bool(true)),
            ("ConsistencyLevel", .string("")),
        ]
        var response = try Self.response(outcome, committed: 0, metadata: metadata, request)
        response.headers[.knownLeader] = "true"
        response.headers[.lastContact] = "0"
        return response
    }

    /// Runs all operations, even after one has failed, because Consul reports every failure.
    private static func run(_ operations: [KeyOperation], in transaction: inout KeyTransaction) throws(APIError)
        -> Outcome
    {
        var outcome = Outcome()
        func failure(_ error: KeyOperation.Failure, at position: Int) -> JSONValue {
            .object([("OpIndex", .number("\(position)")), ("What", .string(error.text))])
        }
        for (position, operation) in operations.enumerated() {
            do { try operation.validate(in: &transaction) } catch {
                outcome.errors.append(failure(error, at: position))
            }
        }
        guard outcome.errors.isEmpty else { return outcome }
        var size = 0
        for (position, operation) in operations.enumerated() {
            do {
                let results = try operation.run(in: &transaction)
                size += results.reduce(0) { $0 + resultOverhead + $1.name.count + $1.value.count / 3 * 4 }
                outcome.results += results
                if results.isEmpty { outcome.hasMiss = true }
            } catch {
                outcome.hasMiss = true
                outcome.errors.append(failure(error, at: position))
            }
            try ResponseLimit.check(size)
        }
        if !outcome.errors.isEmpty { transaction.rollBack() }
        return outcome
    }

    private static func response(
        _ outcome: Outcome, committed revision: Int64, metadata: [(String, JSONValue)] = [], _ request: ConsulRequest
    ) throws(APIError) -> HTTPResponse {
        var fields: [(String, JSONValue)] = [("Results", .null), ("Errors", .array(outcome.errors))]
        if outcome.errors.isEmpty {
            let results = outcome.results.map { JSONValue.object([("KV", $0.rendered(committed: revision))]) }
            fields = [("Results", .array(results)), ("Errors", .null)]
        }
        var response = try HTTPResponse.consul(.object(fields + metadata), request)
        if !outcome.errors.isEmpty { response.status = .conflict }
        return response
    }
}
