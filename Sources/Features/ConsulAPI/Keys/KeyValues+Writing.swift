import APISupport
import HTTPServer
import RegistryStore

extension KeyValues {
    /// The maximum size of a value, and of the body of a transaction, in bytes. It is Consul's default for both.
    static let maxBodyBytes = 512 << 10

    func put(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        try checkPath(request, isPrefix: false)
        guard !request.name.isEmpty else { throw Self.missingName }
        try Self.rejectConflict(among: ["acquire", "cas", "release"], request)
        var verb = KeyOperation.Verb.set
        if request.has("cas") { verb = .cas }
        if request.has("acquire") { verb = .lock }
        if request.has("release") { verb = .unlock }
        let operation = KeyOperation(
            verbText: verb.rawValue, key: request.name, value: request.body, flags: try Self.number("flags", request),
            index: try Self.number("cas", request), session: request.value("acquire") ?? request.value("release") ?? "")
        try Self.checkSize(of: request)
        return try await run(operation, request)
    }

    func delete(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        try checkPath(request, isPrefix: request.has("recurse"))
        try Self.rejectConflict(among: ["cas", "recurse"], request)
        let verb: KeyOperation.Verb = request.has("recurse") ? .deleteTree : request.has("cas") ? .deleteCAS : .delete
        guard !request.name.isEmpty || verb == .deleteTree else { throw Self.missingName }
        return try await run(
            KeyOperation(verbText: verb.rawValue, key: request.name, index: try Self.number("cas", request)), request)
    }

    private func run(_ operation: KeyOperation, _ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        try checkScope(of: [operation], in: request.namespace)
        try Self.checkNames(of: [operation])
        if operation.verb?.isCondition == true { try requireConditionalWrites() }
        let failure: KeyOperation.Failure? = try await transact(request.namespace) {
            (transaction) throws(APIError) in
            // If the key was deleted after `checkPath`, other clients are already being redirected to a different lock.
            if request.hasUncleanKey, operation.verb != .deleteTree, transaction.get(Array(operation.key.utf8)) == nil {
                throw ConsulPath.notClean
            }
            do throws(KeyOperation.Failure) {
                try operation.validate(in: &transaction)
                _ = try operation.run(in: &transaction)
                return nil
            } catch {
                return error
            }
        }.result
        if case .invalid(let text)? = failure { throw APIError(.internalServerError, text, detail: "") }
        return .boolean(failure == nil)
    }

    // MARK: Parameters

    private static func rejectConflict(among names: [String], _ request: ConsulRequest) throws(APIError) {
        let given = names.filter(request.has)
        guard given.count > 1 else { return }
        let query = given.map { "\($0)=\(URLText.encodePathSegment(request.value($0) ?? ""))" }
        throw APIError(.badRequest, "Conflicting flags", detail: query.joined(separator: "&"))
    }

    /// Returns 0 for a missing parameter. An empty one is an error, so that `?cas=` never writes unconditionally.
    private static func number(_ name: String, _ request: ConsulRequest) throws(APIError) -> UInt64 {
        guard let text = request.value(name) else { return 0 }
        let isDigits = !text.isEmpty && text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        if isDigits, let number = UInt64(text) { return number }
        throw APIError(
            .internalServerError, "strconv.ParseUint: parsing \(KeyOperation.quoted(text))",
            detail: isDigits ? "value out of range" : "invalid syntax")
    }

    static func checkSize(of request: ConsulRequest) throws(APIError) {
        guard request.body.count > maxBodyBytes else { return }
        throw APIError(
            .contentTooLarge, "Request body(\(request.body.count) bytes) too large, max size",
            detail: "\(maxBodyBytes) bytes")
    }

    /// Throws if an operation would create a key whose name is too long. Others treat it as a missing key.
    static func checkNames(of operations: [KeyOperation]) throws(APIError) {
        for operation in operations where [.set, .cas, .lock].contains(operation.verb) {
            try checkName(byteCount: operation.key.utf8.count)
        }
    }

    static func checkName(byteCount: Int) throws(APIError) {
        guard byteCount > LongKey.maxBytes else { return }
        throw APIError(
            .badRequest, "The key name is too long",
            detail: "\(byteCount) bytes, expected at most \(LongKey.maxBytes)")
    }

    /// Throws in a gossip cluster, where nodes accept writes independently and clients on two nodes could both win.
    func requireConditionalWrites() throws(APIError) {
        guard !supportsConditionalWrites else { return }
        throw APIError(
            .internalServerError, "Comparisons and locks need --store etcd",
            detail: "the nodes of a gossip cluster accept writes independently")
    }

    // MARK: Committing

    /// Commits the draft that `body` makes, and calls it again with a new draft after a conflict.
    ///
    /// A draft without writes is committed too. That confirms a result which came from a lagging mirror, and waits
    /// until the data that it saw is on disk.
    ///
    /// - Parameter usesSnapshot: Whether all reads of one draft must see the same revision even if it is not committed.
    /// - Returns: The result of `body`, and the revision of the writes.
    @discardableResult
    func transact<Value>(
        _ tenant: Namespace, usesSnapshot: Bool = false, failing message: String = "The key was not changed",
        _ body: (inout KeyTransaction) throws(APIError) -> Value
    ) async throws(APIError) -> (result: Value, revision: Int64) {
        func convert(_ error: RegistryError) -> APIError {
            guard case .limitExceeded("intents", let count, let limit) = error else {
                return APIError(ofConsul: error, failing: message)
            }
            return APIError(
                .contentTooLarge, "Transaction is too large for the store",
                detail: "it needs \(count) writes or comparisons, and the limit is \(limit)")
        }
        var result: Value?
        let receipt: Receipt? = try await registry.update(through: writer, mappingErrors: convert) {
            () throws(APIError) in
            // The draft ends here, because a snapshot that outlived it would make the store copy what it writes.
            var draft = KeyTransaction(self, tenant: tenant, snapshot: usesSnapshot ? registry.snapshot() : nil)
            result = .some(try body(&draft))
            // Redis stores no keys, so there is nothing to confirm.
            return draft.writes.isEmpty && writer.takesSingleWrites ? [] : draft.requirements + draft.writes
        }
        guard let result else { preconditionFailure("update plans at least once") }
        return (result, receipt?.revision ?? registry.revision)
    }
}
