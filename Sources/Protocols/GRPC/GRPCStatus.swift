/// The outcome of a call, as carried by the `grpc-status` and `grpc-message` trailers.
package struct GRPCStatus: Error, Sendable, Hashable, CustomStringConvertible {
    package let code: GRPCStatusCode
    /// A human-readable message, percent-encoded on the wire.
    package let message: String

    package init(_ code: GRPCStatusCode, _ message: String) {
        self.code = code
        self.message = message
    }

    package static let ok = GRPCStatus(.ok, "")

    package var description: String { "\(code): \(message)" }
}

/// The status codes of gRPC (statuscodes.md of the gRPC project).
package enum GRPCStatusCode: Int, Sendable, Hashable {
    case ok = 0
    case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists, permissionDenied
    case resourceExhausted, failedPrecondition, aborted, outOfRange, unimplemented, internalError, unavailable
    case dataLoss, unauthenticated
}
