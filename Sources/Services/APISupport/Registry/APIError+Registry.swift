package import HTTPServer
package import RegistryStore

extension APIError {
    /// The message for a request that a token's scope does not allow.
    package static let permissionDenied = "Permission denied"

    /// The error detail for an unknown instance ID.
    package static let unknownInstanceDetail =
        "id: no such instance; it has expired, was deregistered, or never existed"

    /// Returns the error detail for an attempt to change an instance that a discovery source manages.
    package static func managedInstanceDetail(origin: SourceOrigin) -> String {
        "this instance is managed by the source \(origin.source); change it there"
    }

    /// Maps a store error to the HTTP status that Amalgam8's registry uses. The native HTTP API is based on that API.
    ///
    /// - Parameter message: The operation's failure message.
    package init(_ error: RegistryError, failing message: String) {
        switch error {
        case .notFound:
            self.init(.gone, message, detail: Self.unknownInstanceDetail)
        case .unknownLease(let lease):
            self.init(.gone, message, detail: "lease \(lease.rawValue) does not exist")
        case .leaseExists(let lease):
            self.init(.conflict, message, detail: "lease \(lease.rawValue) already exists")
        case .preconditionFailed(_, .exists, _):
            self.init(.gone, message, detail: Self.unknownInstanceDetail)
        case .preconditionFailed:
            self.init(.conflict, message, detail: "the entry was modified concurrently; read it again and retry")
        case .limitExceeded(let limit, let value, let maximum):
            // An oversized request is 400. A full namespace is 403, and a full node is 503.
            let detail = error.memoryLimitText ?? "\(limit): \(value) exceeds the limit of \(maximum)"
            switch limit {
            case "key_bytes", "value_bytes", "registration_bytes", "tags", "namespace_bytes", "lease_milliseconds":
                self.init(.badRequest, message, detail: detail)
            case "namespace_capacity", "drains": self.init(.forbidden, message, detail: detail)
            default: self.init(.serviceUnavailable, message, detail: detail)
            }
        case .invalid(let field, let value, let expected):
            self.init(.badRequest, message, detail: "\(field): \"\(value)\", expected \(expected)")
        case .compacted(let oldest):
            self.init(.gone, message, detail: "revisions before \(oldest) have been compacted")
        case .futureRevision(let current):
            self.init(
                .badRequest, message, detail: "that revision is in the future; the current revision is \(current)")
        case .unavailable(let reason, let seconds):
            self.init(.serviceUnavailable, message, detail: reason, retryAfterSeconds: seconds)
        case .denied(let reason):
            self.init(.forbidden, Self.permissionDenied, detail: reason)
        }
    }

    /// Throws Amalgam8's error if a registration field is longer than `maximum` bytes.
    package static func check(_ what: String, _ byteCount: Int, limit maximum: Int) throws(APIError) {
        guard byteCount > maximum else { return }
        throw APIError(
            .badRequest, "Failed to register the instance because \(what) exceeded \(maximum) bytes",
            detail: "\(what): \(byteCount) bytes, expected at most \(maximum)")
    }
}

extension Registry {
    /// Runs an `update` for a request, and converts a failure of the store to an error with `message`.
    @discardableResult
    package func update(
        through writer: any RegistryWriter, failing message: String, _ plan: () async throws(APIError) -> [Intent]
    ) async throws(APIError) -> Receipt? {
        try await update(through: writer, mappingErrors: { APIError($0, failing: message) }, plan)
    }
}

extension RegistryWriter {
    /// Applies writes for a request, and converts a failure to an error with `message`.
    package func apply(_ intents: [Intent], failing message: String) async throws(APIError) {
        do throws(RegistryError) {
            try await apply(intents)
        } catch {
            throw APIError(error, failing: message)
        }
    }
}
